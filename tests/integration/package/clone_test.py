#!/usr/bin/python3
"""Builds Baton from a git URL, as a user without a checkout would.

Usage: clone_test.py COMPILER [--whole]. A project takes it in with FetchContent and builds the example of the client
library, which does its work against real daemons. --whole: a clone is built and installed as well, and does the main
job on a machine without any checkout.
"""
import subprocess
import sys
import tempfile
from pathlib import Path

from tests.harness.cluster import Cluster

HERE = Path(__file__).resolve().parent
TREE = HERE.parents[2]
WORDS = ["baton", "broker"]
PROJECT = """cmake_minimum_required(VERSION 3.25)
project(stranger LANGUAGES CXX)
include(FetchContent)
FetchContent_Declare(baton GIT_REPOSITORY "{url}" GIT_TAG main)
FetchContent_MakeAvailable(baton)
add_executable(count_letters "${{baton_SOURCE_DIR}}/client/example/count_letters.cc")
target_link_libraries(count_letters PRIVATE baton::client)
if(TARGET baton_test_main)
  message(FATAL_ERROR "Baton's tests are part of the project")
endif()
"""


def run(*command: object, seconds: int = 280, **options) -> str:
    done = subprocess.run([str(part) for part in command], capture_output=True, text=True, timeout=seconds, check=False,
                          **options)
    if done.returncode != 0:
        sys.exit(f"{' '.join(map(str, command))}: exit {done.returncode}\n{done.stdout[-3000:]}\n{done.stderr[-3000:]}")
    return done.stdout


def repository(folder: Path) -> str:
    """The URL of a repository with the tree as it is now, committed or not."""
    files = run("git", "-C", TREE, "ls-files", "-z", "--cached", "--others", "--exclude-standard")
    there = "\0".join(name for name in files.split("\0") if (TREE / name).is_file())
    run("tar", "-C", TREE, "--null", "--files-from=-", "-cf", folder / "tree.tar", input=there)
    (folder / "origin").mkdir()
    run("tar", "-C", folder / "origin", "-xf", folder / "tree.tar")
    git = ["git", "-C", folder / "origin", "-c", "user.name=test", "-c", "user.email=test@localhost"]
    run(*git, "init", "-q", "-b", "main")
    run(*git, "add", "--all")
    run(*git, "commit", "-q", "-m", "the tree")
    return f"file://{folder}/origin"


def a_project_takes_it_in(folder: Path, url: str, compiler: str) -> None:
    (folder / "stranger").mkdir()
    (folder / "stranger/CMakeLists.txt").write_text(PROJECT.format(url=url))
    run("cmake", "-G", "Ninja", "-S", folder / "stranger", "-B", folder / "build", f"-DCMAKE_CXX_COMPILER={compiler}",
        "-DCMAKE_UNITY_BUILD=ON", "-DBATON_SHARED_HEADERS=ON")
    run("cmake", "--build", folder / "build", "--target", "count_letters", seconds=550)
    with Cluster(managers=1) as cluster:
        printed = run(folder / "build/count_letters", cluster.addresses(), *WORDS)
    wanted = "".join(f"{word} {len(word)}\n" for word in WORDS)
    assert printed == wanted, f"{printed!r} instead of {wanted!r}"


def a_clone_is_installed(folder: Path, url: str) -> int:
    run("git", "clone", "-q", url, folder / "clone")
    run("cmake", "--preset", "release", cwd=folder / "clone")
    run("cmake", "--build", "--preset", "release", "--target", "baton_product", seconds=3000, cwd=folder / "clone")
    run("cmake", "--install", folder / "clone/build/release", "--prefix", folder / "kept/baton")
    job = f"BATON_BIN={folder}/kept/baton/bin {folder}/kept/baton/share/doc/baton/examples/main_job.py --limit 40"
    return subprocess.run([HERE / "scratch_root.py", f"{TREE},{folder}/clone,{folder}/origin", folder / "kept", "sh", "-c", job],
                          check=False).returncode


def main() -> int:
    if subprocess.run(["git", "-C", TREE, "rev-parse"], capture_output=True, check=False).returncode:
        print("skipped: not a git checkout")
        return 77
    with tempfile.TemporaryDirectory(prefix="baton-clone-") as temporary:
        folder = Path(temporary)
        url = repository(folder)
        a_project_takes_it_in(folder, url, sys.argv[1])
        return a_clone_is_installed(folder, url) if "--whole" in sys.argv else 0


if __name__ == "__main__":
    sys.exit(main())
