#!/usr/bin/python3
"""Two copies of a small project with Baton's options share one ccache, for units of several sources too."""
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
FILES = {
    "CMakeLists.txt": """cmake_minimum_required(VERSION 3.25)
project(small CXX)
include(cmake/BatonOptions.cmake)
add_executable(small part/main.cc part/name.cc)
""",
    "part/main.cc": 'extern "C" int puts(const char*);\nconst char* name();\nint main() { puts(name()); }\n',
    "part/name.cc": "const char* name() { return __FILE__; }\n",
}


class SharedCache(unittest.TestCase):
    def run_in(self, tree, *command):
        environment = os.environ | {"CCACHE_DIR": str(tree.parent / "cache")}
        return subprocess.run(command, cwd=tree, env=environment, stdout=subprocess.PIPE, text=True, check=True).stdout

    def built(self, tree):
        shutil.copytree(ROOT / "cmake", tree / "cmake")
        (tree / "part").mkdir()
        for name, text in FILES.items():
            (tree / name).write_text(text)
        self.run_in(tree, "cmake", "-G", "Ninja", "-B", "build/ci", "-DCMAKE_CXX_COMPILER=clang++-19", "-DCMAKE_UNITY_BUILD=ON")
        self.run_in(tree, "ninja", "-C", "build/ci")
        return tree

    def test_a_second_tree_compiles_nothing_until_it_differs(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="baton-test-")))
        self.built(folder / "first")
        second = self.built(folder / "second & last")
        self.assertRegex(self.run_in(second, "ccache", "--print-stats"), r"(?m)^direct_cache_hit\s+1$")
        self.assertEqual(self.run_in(second, "build/ci/bin/small"), "part/name.cc\n")
        self.assertIn("no work to do", self.run_in(second, "ninja", "-C", "build/ci"))

        (second / "part/name.cc").write_text('const char* name() { return "changed"; }\n')
        self.run_in(second, "ninja", "-C", "build/ci")
        self.assertEqual(self.run_in(second, "build/ci/bin/small"), "changed\n")


if __name__ == "__main__":
    if not shutil.which("ccache"):
        print("skipped: needs ccache")
        sys.exit(77)
    unittest.main()
