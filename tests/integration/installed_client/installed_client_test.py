"""Installs the client library, finds it with CMake and runs the example program."""
import shutil

import pytest

from tests.harness.installed import GCC, RPATH, build_program, install, library_flags, run
from tests.harness.paths import BUILD, ROOT, build_setting

pytestmark = pytest.mark.cluster(managers=2)
WORDS = ["", "a", "baton", "broker", "Donaudampfschifffahrt"]


def need_gcc(sanitizers):
    if sanitizers or not GCC.exists():
        pytest.skip("the program built with g++ needs a library without sanitizers" if sanitizers else f"needs {GCC}")


def check_example(cluster, folder, compiler):
    prefix, sanitizers = folder / "prefix", build_setting("BATON_SANITIZE")
    install(BUILD, prefix)
    assert (prefix / "include/baton/baton.h").is_file(), "baton.h is not installed"
    build_program(ROOT / "client/example", folder / "build", prefix, compiler, sanitizers)
    # The link line of client/README.md, on the object that CMake has compiled.
    run(compiler, *library_flags(compiler), RPATH, *folder.rglob("count_letters.cc.o"), f"-L{next(prefix.rglob('libbaton.a')).parent}",
        "-lbaton", "-lprotobuf", "-pthread", "-o", folder / "by_hand", *([f"-fsanitize={sanitizers}"] if sanitizers else []))
    # Nothing that the program runs with may come from the installed folder.
    shutil.rmtree(prefix)
    for program in ("build/count_letters", "by_hand"):
        assert run(folder / program, cluster.addresses(), *WORDS, timeout=120) == "".join(f"{word} {len(word)}\n" for word in WORDS)


def test_the_example_works_with_clang(cluster, tmp_path):
    compiler = build_setting("CMAKE_CXX_COMPILER")
    check_example(cluster, tmp_path, compiler if "clang" in compiler else "clang++-22")


def test_the_example_works_with_gcc(cluster, tmp_path):
    need_gcc(build_setting("BATON_SANITIZE"))
    check_example(cluster, tmp_path, GCC)


def test_a_sanitized_build_names_the_compiler_that_it_leaves_out():
    with pytest.raises(pytest.skip.Exception, match=r"g\+\+.*sanitize"):
        need_gcc("address")
