#!/usr/bin/python3
"""Installs the client library, finds it with CMake and runs the example program.

Usage: installed_client_test.py BUILD EXAMPLE COMPILER SANITIZERS. Installs from BUILD into a temporary folder,
builds EXAMPLE against that with COMPILER (and with Debian's g++, when the library is not sanitized), and runs it
against real daemons.
"""
import shutil
import sys
import tempfile
from pathlib import Path

from tests.harness.cluster import Cluster
from tests.harness.installed import build_program, compilers, install, run

BUILD, EXAMPLE, COMPILER, SANITIZERS = sys.argv[1:5]
WORDS = ["", "a", "baton", "broker", "Donaudampfschifffahrt"]


def main():
    built_with = compilers(COMPILER, SANITIZERS)
    with tempfile.TemporaryDirectory(prefix="baton-installed-") as temporary:
        prefix = Path(temporary) / "prefix"
        install(BUILD, prefix)
        assert (prefix / "include/baton/baton.h").is_file(), "baton.h is not installed"
        programs = []
        for i, compiler in enumerate(built_with):
            build_program(EXAMPLE, Path(temporary) / f"build{i}", prefix, compiler, SANITIZERS)
            programs.append(Path(temporary) / f"build{i}" / "count_letters")
        # The link line of client/README.md, on the object that CMake has compiled.
        programs.append(Path(temporary) / "by_hand")
        run(COMPILER, *(Path(temporary) / "build0").rglob("count_letters.cc.o"), f"-L{next(prefix.rglob('libbaton.a')).parent}",
            "-lbaton", "-lprotobuf", "-pthread", "-o", programs[-1], *([f"-fsanitize={SANITIZERS}"] if SANITIZERS else []))
        # Nothing that the program runs with may come from the installed folder.
        shutil.rmtree(prefix)
        with Cluster(managers=2) as cluster:
            for program in programs:
                printed = run(program, cluster.addresses(), *WORDS, timeout=120)
                wanted = "".join(f"{word} {len(word)}\n" for word in WORDS)
                assert printed == wanted, f"{printed!r} instead of {wanted!r}"
    print(f"built with {' and '.join(built_with)}: all words counted")


main()
