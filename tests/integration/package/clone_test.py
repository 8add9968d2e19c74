"""Builds Baton from a git URL, as a user without a checkout would."""
import subprocess

import pytest

from tests.harness.installed import compiler_options, run
from tests.harness.paths import ROOT, build_setting
from tests.integration.package import scratch_root

WORDS = ["baton", "broker"]
PROJECT = """cmake_minimum_required(VERSION 4.4)
project(stranger LANGUAGES CXX)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
include(FetchContent)
FetchContent_Declare(baton GIT_REPOSITORY "{url}" GIT_TAG main)
FetchContent_MakeAvailable(baton)
add_executable(count_letters "${{baton_SOURCE_DIR}}/client/example/count_letters.cc")
target_link_libraries(count_letters PRIVATE baton::client)
if(TARGET baton_test_main)
  message(FATAL_ERROR "Baton's tests are part of the project")
endif()
"""


@pytest.fixture
def url(tmp_path):
    """The URL of a repository with the tree as it is now, committed or not."""
    if subprocess.run(["git", "-C", ROOT, "rev-parse"], capture_output=True, check=False).returncode:
        pytest.skip("needs a git checkout")
    files = run("git", "-C", ROOT, "ls-files", "-z", "--cached", "--others", "--exclude-standard")
    there = "\0".join(name for name in files.split("\0") if (ROOT / name).is_file())
    run("tar", "-C", ROOT, "--null", "--files-from=-", "-cf", tmp_path / "tree.tar", input=there)
    (tmp_path / "origin").mkdir()
    run("tar", "-C", tmp_path / "origin", "-xf", tmp_path / "tree.tar")
    git = ["git", "-C", tmp_path / "origin", "-c", "user.name=test", "-c", "user.email=test@localhost"]
    run(*git, "init", "-q", "-b", "main")
    run(*git, "add", "--all")
    run(*git, "commit", "-q", "-m", "the tree")
    return f"file://{tmp_path}/origin"


@pytest.mark.timeout(900)
@pytest.mark.cluster(managers=1)
def test_a_project_takes_it_in(cluster, tmp_path, url):
    compiler = build_setting("CMAKE_CXX_COMPILER")
    (tmp_path / "stranger").mkdir()
    (tmp_path / "stranger/CMakeLists.txt").write_text(PROJECT.format(url=url))
    run("cmake", "-G", "Ninja", "-S", tmp_path / "stranger", "-B", tmp_path / "build", *compiler_options(compiler),
        "-DCMAKE_UNITY_BUILD=ON", "-DBATON_SHARED_HEADERS=ON")
    run("cmake", "--build", tmp_path / "build", "--target", "count_letters", timeout=550)
    printed = run(tmp_path / "build/count_letters", cluster.addresses(), *WORDS)
    wanted = "".join(f"{word} {len(word)}\n" for word in WORDS)
    assert printed == wanted, f"{printed!r} instead of {wanted!r}"


@pytest.mark.slow
@pytest.mark.timeout(3600)
def test_a_clone_is_installed(tmp_path, url):
    if reason := scratch_root.why_not():
        pytest.skip(reason)
    run("git", "clone", "-q", url, tmp_path / "clone")
    run("cmake", "--preset", "release", cwd=tmp_path / "clone")
    run("cmake", "--build", "--preset", "release", "--target", "baton_product", timeout=3000, cwd=tmp_path / "clone")
    run("cmake", "--install", tmp_path / "clone/build/release", "--prefix", tmp_path / "kept/baton")
    job = f"BATON_BIN={tmp_path}/kept/baton/bin {tmp_path}/kept/baton/share/doc/baton/examples/main_job.py --limit 40"
    run(scratch_root.__file__, f"{ROOT},{tmp_path}/clone,{tmp_path}/origin", tmp_path / "kept", "sh", "-c", job)
