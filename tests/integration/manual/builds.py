"""The manual's commands that build or install. A reader's machines cannot run them, so other tests run their equivalents."""
from tests.integration.manual.reader import Reader

BUILDS = {
    "scripts/run.sh",  # `scripts/dev fresh`
    "cmake -B build && cmake --build build --parallel 2",  # the suite that builds with g++
    'sudo "$(command -v cmake)" --install build/release',  # package/clone_test.py
    "scripts/package.sh --tar",  # package/tar_test.py
    "scripts/package.sh", "apt-get install ./baton_*.deb",  # package/package_test.py
    "scripts/image.sh", "../scripts/image.sh", "scripts/image.sh --agent docker.io/library/python:3-slim",  # deployment/engine.py
}


def leave_builds(reader: Reader) -> None:
    """Takes the blocks that have only such commands out of the reader's page."""
    reader.blocks = [block for block in reader.blocks
                     if block.language != "sh" or any(command.strip() not in BUILDS for command, _ in block.commands())]
    reader.untyped &= set(reader.blocks)
