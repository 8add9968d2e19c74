#!/usr/bin/python3
"""A program that was written against the library of a release is built against today's, and does the same.

Usage: library_test.py VERSION BUILD COMPILER SANITIZERS.
"""
import re
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
from tests.harness.cluster import Cluster
from tests.harness.installed import build_program, install, run

VERSION, BUILD, COMPILER, SANITIZERS = [*sys.argv, ""][1:5]  # CMake drops an empty argument.
RELEASE = VERSION.replace(".", "_")


def call_it_later(prefix: Path) -> None:
    """Gives the package the number of a later release: programs that ask for theirs must find that, too."""
    [file] = prefix.rglob("baton-config-version.cmake")
    text = file.read_text()
    [version] = re.findall(r'^set\(PACKAGE_VERSION "([^"]+)"\)', text, re.MULTILINE)
    file.write_text(text.replace(version, f"{version.split('.')[0]}.99.0"))


def main() -> None:
    with tempfile.TemporaryDirectory(prefix="baton-releases-") as temporary, Cluster(managers=2) as cluster:
        prefix = Path(temporary) / "prefix"
        install(BUILD, prefix)
        call_it_later(prefix)
        build_program(HERE / f"library_{RELEASE}", Path(temporary) / "build", prefix, COMPILER, SANITIZERS)
        run(Path(temporary) / f"build/user_of_{RELEASE}", cluster.addresses(), timeout=120)
    print("it does what it did")


main()
