#!/usr/bin/python3
"""The campaign of planted bugs refuses malformed patches and false finds, and mends outdated patches. Uses a tiny tree."""
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

PLANTED = Path(__file__).resolve().parents[2] / "planted"
sys.path.insert(0, str(PLANTED))
from patches import Broken
from searching import search_tests

SOURCE = "bool accept(Row row, int token) {\n  if (row.token != token) return false;\n  return true;\n}\n"
PATCH = """Bug: tokens are not compared
Breaks: I1
Found by: C1
Seed: 7

Any token is accepted.

--- a/center/a.cc
+++ b/center/a.cc
@@ -1,4 +1,3 @@
 bool accept(Row row, int token) {
-  if (row.token != token) return false;
   return true;
 }
"""


class PlantedBugs(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="baton_planted_")))
        shutil.copytree(PLANTED, self.root / "tests/planted", ignore=shutil.ignore_patterns("*.patch"))
        self.write("docs/internals/models/README.md", "")
        self.write("center/a.cc", SOURCE)

    def write(self, name: str, text: str) -> None:
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def check(self, patch: str, status: int, *options: str) -> str:
        self.write("tests/planted/bug.patch", patch)
        done = subprocess.run([self.root / "tests/planted/plant.py", "--check", *options], capture_output=True, text=True)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout

    def mended(self, patch: str, file: str) -> str:
        self.check(patch, 0, "--mend")
        subprocess.run(["git", "apply", "tests/planted/bug.patch"], cwd=self.root, check=True)
        return (self.root / file).read_text()

    def test_a_good_patch_is_accepted(self) -> None:
        self.assertIn("1 planted bugs apply", self.check(PATCH, 0))

    def test_a_malformed_patch_is_refused_with_the_cause(self) -> None:
        for old, new, cause in (("!= token", "!= gone", "does not apply"), ("Breaks: ", "It breaks ", "does not begin with the lines"),
                                ("Seed: 7", "Seed: about 7", "'about 7' is not a seed"), ("center/", "tests/", "is not product code"),
                                ("Any token is accepted.\n\n", "", "has no description")):
            with self.subTest(cause):
                self.assertIn(cause, self.check(PATCH.replace(old, new), 1))

    def test_two_patches_of_one_bug_are_refused(self) -> None:
        self.write("tests/planted/also.patch", PATCH)
        self.assertIn("is the bug of also.patch", self.check(PATCH, 1))

    def test_a_patch_follows_code_that_was_moved_and_reformatted(self) -> None:
        self.write("center/a.cc", "int other;\n")
        self.write("center/b.cc", "bool fits() {\n  if (row.token != token)  // fenced\n    return false;\n  return true;\n}\n")
        self.assertEqual(self.mended(PATCH, "center/b.cc"), "bool fits() {\n  return true;\n}\n")

    def test_an_insertion_is_placed_by_its_context(self) -> None:
        self.write("center/a.cc", SOURCE.replace("accept", "fits"))
        patch = PATCH.replace("+1,3", "+1,5").replace("-  if", "+  token = row.token;\n   if")
        self.assertIn("token) {\n  token = row.token;\n  if", self.mended(patch, "center/a.cc"))

    def test_code_that_is_gone_or_there_twice_is_left_to_a_person(self) -> None:
        for source in ("int other;\n", 2 * SOURCE.replace("accept", "fits")):
            self.write("center/a.cc", source)
            self.assertIn("mend by hand", self.check(PATCH, 1, "--mend"))
            self.assertEqual((self.root / "tests/planted/bug.patch").read_text(), PATCH)

    def test_a_change_within_a_line_keeps_the_line_whole(self) -> None:
        source = SOURCE.replace(";\n  return true", "; return true")
        self.write("center/a.cc", source)
        patch = PATCH.replace("+1,3", "+1,4").replace("false;\n", "false;\n+  if (row.token < token) return false;\n")
        self.assertEqual(self.mended(patch, "center/a.cc"), source.replace("!=", "<"))

    def program(self, name: str, script: str) -> Path:
        self.write(name, f"#!/bin/sh\n{script}\n")
        (self.root / name).chmod(0o755)
        return self.root / name

    def test_a_program_finds_a_bug_only_if_it_passes_without_it(self) -> None:
        passes, fails = self.program("passes", "exit 0"), self.program("fails", "exit 1")
        self.assertTrue(search_tests(fails, passes, []).failures)
        self.assertFalse(search_tests(passes, passes, []).failures)
        with self.assertRaisesRegex(Broken, "fails without the bug"):
            search_tests(fails, fails, [])
        with self.assertRaisesRegex(Broken, "has no test that matches"):
            search_tests(fails, self.program("empty", "echo No tests ran"), ["renamed"])


if __name__ == "__main__":
    if shutil.which("git") is None:
        print("skipped: needs git to apply patches")
        sys.exit(77)
    unittest.main()
