"""A program that was written against the library of a release is built against today's, and does the same."""
import re
from pathlib import Path

import pytest

from tests.harness.installed import build_program, install, run
from tests.harness.paths import BUILD, build_setting
from tests.integration.releases.levels import VERSIONS, folder_of


def call_it_later(prefix: Path) -> None:
    """Gives the package the number of a later release: programs that ask for theirs must find that, too."""
    [file] = prefix.rglob("baton-config-version.cmake")
    text = file.read_text()
    [version] = re.findall(r'^set\(PACKAGE_VERSION "([^"]+)"\)', text, re.MULTILINE)
    file.write_text(text.replace(version, f"{version.split('.')[0]}.99.0"))


@pytest.mark.cluster(managers=2)
@pytest.mark.parametrize("version", VERSIONS)
def test_the_program_does_what_it_did(cluster, tmp_path, version):
    prefix, build = tmp_path / "prefix", tmp_path / "build"
    install(BUILD, prefix)
    call_it_later(prefix)
    build_program(folder_of("library", version), build, prefix, build_setting("CMAKE_CXX_COMPILER"), build_setting("BATON_SANITIZE"))
    run(build / f"user_of_{version.replace('.', '_')}", cluster.addresses(), timeout=120)
