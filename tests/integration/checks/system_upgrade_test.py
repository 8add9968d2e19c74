#!/usr/bin/python3
"""A build follows an upgrade of a system header, although the new file has an old modification time."""
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
PROJECT = f"""cmake_minimum_required(VERSION 3.25)
project(small CXX)
include("{ROOT}/cmake/BatonSystemUpgrades.cmake")
foreach(name plain precompiled)
  add_executable(${{name}} main.cc)
endforeach()
target_precompile_headers(precompiled PRIVATE <library.h>)
"""


class SystemUpgrade(unittest.TestCase):
    def run_here(self, *command):
        done = subprocess.run(command, cwd=self.system / "tree", capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def install(self, version):
        header = self.system / "library.h"
        header.write_text(f'#pragma once\n#define VERSION "{version}"\n')
        os.utime(header, (version, version))
        (self.system / "status").write_text(str(version))

    def test_what_included_an_upgraded_header_is_rebuilt_and_nothing_else(self):
        self.system = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="baton-test-")))
        (self.system / "tree").mkdir()
        (self.system / "tree/CMakeLists.txt").write_text(PROJECT)
        (self.system / "tree/main.cc").write_text(
            '#include <library.h>\nextern "C" int puts(const char*);\nint main() { puts(VERSION); }\n')
        self.install(1000)
        self.run_here("cmake", "-G", "Ninja", "-B", "build", "-DCMAKE_CXX_COMPILER=clang++-19", f"-DCMAKE_CXX_FLAGS=-isystem {self.system}",
                      f"-DPython3_EXECUTABLE={sys.executable}", f"-DBATON_PACKAGE_DATABASE={self.system}/status")
        self.run_here("ninja", "-C", "build")

        self.install(2000)
        self.run_here("ninja", "-C", "build")
        self.assertEqual([self.run_here("build/plain"), self.run_here("build/precompiled")], ["2000\n", "2000\n"])

        (self.system / "status").write_text("another package")
        self.assertIn("no work to do", self.run_here("ninja", "-C", "build"))


if __name__ == "__main__":
    unittest.main()
