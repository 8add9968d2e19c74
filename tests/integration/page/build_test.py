#!/usr/bin/python3
"""Without npm, or without its packages, the page's library still builds and its page says what is missing.

build_test.py CMAKE COMPILER
"""
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from tests.integration.cases import skip_part

ROOT = Path(__file__).resolve().parents[3]
CMAKE, COMPILER = sys.argv[1:3]

PROJECT = f"""
cmake_minimum_required(VERSION 3.25)
project(show LANGUAGES CXX)
set(CMAKE_CXX_STANDARD 20)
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


class BuildTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="baton-test-")))
        (self.folder / "CMakeLists.txt").write_text(PROJECT)
        (self.folder / "show.cc").write_text(SHOW)

    def output(self, *command: str, **variables: str) -> str:
        done = subprocess.run(command, cwd=self.folder, env={**os.environ, **variables}, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        self.assertEqual(done.returncode, 0, done.stdout)
        return done.stdout

    def configure(self) -> None:
        self.output(CMAKE, "-S", ".", "-B", "build", "-G", "Ninja", f"-DCMAKE_CXX_COMPILER={COMPILER}")

    def build(self, **variables: str) -> str:
        return self.output(CMAKE, "--build", "build", **variables)

    def test_the_page_says_what_is_missing_until_it_is_there(self) -> None:
        only_the_linker = self.folder / "bin"
        only_the_linker.mkdir()
        (only_the_linker / "ld").symlink_to(shutil.which("ld"))
        self.configure()
        self.assertIn("warning: npm was not found", self.build(PATH=str(only_the_linker)))
        self.assertIn("npm was not found", self.output("build/show"))
        self.assertIn("no work to do", self.build())
        if not shutil.which("npm"):
            skip_part("no npm, so the page itself is not built")
            return

        self.configure()
        self.build(npm_config_offline="true", npm_config_cache=str(self.folder / "empty-cache"))
        self.assertIn("npm could not fetch", self.output("build/show"))

        self.configure()
        self.build()
        self.assertEqual(self.output("build/show"), (self.folder / "build/web/page/dist/index.html").read_text())
        self.assertFalse((self.folder / "build/web/page/node_modules/typescript").exists())
        self.configure()
        self.assertIn("no work to do", self.build())


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
