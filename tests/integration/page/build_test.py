"""Without npm, or without its packages, the page's library still builds and its page says what is missing."""
import os
import shutil
import subprocess

import pytest

from tests.harness.paths import ROOT, build_setting

PROJECT = f"""
cmake_minimum_required(VERSION 4.4)
project(show LANGUAGES CXX)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
include_directories("{ROOT}")
add_subdirectory("{ROOT}/web" web)
add_executable(show show.cc)
target_link_libraries(show baton_page)
"""
SHOW = """
#include <cstdio>
#include "gateway/http/page_files.h"
int main() {
  for (auto file : baton::http::page_files())
    if (file.path == "/index.html") std::fwrite(file.bytes.data(), 1, file.bytes.size(), stdout);
}
"""


class Project:
    def __init__(self, folder):
        self.folder = folder
        (self.folder / "CMakeLists.txt").write_text(PROJECT)
        (self.folder / "show.cc").write_text(SHOW)

    def output(self, *command: str, **variables: str) -> str:
        done = subprocess.run(command, cwd=self.folder, env={**os.environ, **variables}, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        assert done.returncode == 0, done.stdout
        return done.stdout

    def configure(self) -> None:
        self.output("cmake", "-S", ".", "-B", "build", "-G", "Ninja", f"-DCMAKE_CXX_COMPILER={build_setting('CMAKE_CXX_COMPILER')}")

    def build(self, **variables: str) -> str:
        return self.output(build_setting("CMAKE_COMMAND"), "--build", "build", **variables)


@pytest.fixture
def project(tmp_path):
    return Project(tmp_path)


def check_build_without_npm(project):
    only_the_linker = project.folder / "bin"
    only_the_linker.mkdir()
    (only_the_linker / "ld").symlink_to(shutil.which("ld"))
    project.configure()
    assert "warning: npm was not found" in project.build(PATH=str(only_the_linker))
    assert "npm was not found" in project.output("build/show")
    assert "no work to do" in project.build()


def test_the_page_says_that_npm_is_missing(project):
    check_build_without_npm(project)


def test_the_page_says_that_node_is_too_old(project):
    (tools := project.folder / "bin").mkdir()
    for name in ("node", "npm"):
        (tools / name).write_text("#!/bin/sh\necho 18.20.4\n")
        (tools / name).chmod(0o755)
    project.configure()
    assert "warning: Node.js 26 or later was not found" in project.build(PATH=f"{tools}:{os.environ['PATH']}")
    assert "Node.js 26 or later was not found" in project.output("build/show")


@pytest.mark.skipif(not shutil.which("npm"), reason="needs npm")
def test_the_page_says_what_is_missing_until_it_is_there(project):
    check_build_without_npm(project)
    project.configure()
    project.build(npm_config_offline="true", npm_config_cache=str(project.folder / "empty-cache"))
    assert "npm could not fetch" in project.output("build/show")

    project.configure()
    project.build()
    assert project.output("build/show") == (project.folder / "build/web/page/dist/index.html").read_text()
    assert not (project.folder / "build/web/page/node_modules/typescript").exists()
    project.configure()
    assert "no work to do" in project.build()
