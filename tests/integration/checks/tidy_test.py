#!/usr/bin/python3
"""scripts/tidy.py finds mistakes in new and changed files, and leaves the others alone."""
import json
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

TREE = Path(__file__).resolve().parents[3]


class Tidy(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="baton-tidy-"))).resolve()
        shutil.copy(TREE / ".clang-tidy", self.root)
        unit = str(self.root / "unity.cxx")
        self.write("compile_commands.json", json.dumps([{"directory": str(self.root), "file": unit, "arguments": ["clang++", "-c", unit]}]))
        self.write("unity.cxx", f'#include "{self.root}/old.cc"\n#include "{self.root}/good.cc"\n')
        self.write("old.cc", "class old_mistake {};\n")
        self.write("good.cc", "class Good {};\n")
        self.git("init")
        self.commit()

    def write(self, name: str, text: str) -> None:
        (self.root / name).write_text(text)

    def git(self, *arguments: str) -> None:
        subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@example.org", *arguments], cwd=self.root,
                       capture_output=True, check=True)

    def commit(self) -> None:
        self.git("add", ".")
        self.git("commit", "--allow-empty", "-m", "step")

    def found(self, *options: str) -> set[str]:
        done = subprocess.run([TREE / "scripts/tidy.py", "--root", self.root, *options, self.root], capture_output=True, text=True)
        names = set(re.findall(r"([\w.]+):\d+:\d+: error", done.stdout))
        self.assertEqual(done.returncode, 1 if names else 0, done.stdout + done.stderr)
        return names

    def test_without_history_every_file_is_new(self) -> None:
        self.assertEqual(self.found(), {"old.cc"})

    def test_a_new_header_is_checked_and_an_unchanged_source_of_its_unit_is_not(self) -> None:
        self.commit()
        self.assertEqual(self.found(), set())
        self.write("good.cc", '#include "new.h"\n')
        self.write("new.h", "class new_mistake {};\n")
        self.assertEqual(self.found(), {"new.h"})
        self.assertEqual(self.found("--all"), {"new.h", "old.cc"})

    def test_every_commit_of_a_branch_counts(self) -> None:
        self.git("update-ref", "refs/remotes/origin/main", "HEAD")
        self.write("good.cc", "class bad {};\n")
        self.commit()
        self.commit()
        self.assertEqual(self.found(), {"good.cc"})


if __name__ == "__main__":
    if not shutil.which("clang-tidy-19"):
        print("skipped: needs clang-tidy-19")
        sys.exit(77)
    unittest.main()
