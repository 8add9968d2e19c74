"""The campaign of planted bugs refuses malformed patches and false finds, and mends outdated patches. Uses a tiny tree."""
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.harness.paths import ROOT
from tests.planted.building import Unit
from tests.planted.patches import Broken
from tests.planted.searching import search_tests

pytestmark = pytest.mark.skipif(not shutil.which("git"), reason="needs git to apply patches")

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


class Tree:
    def __init__(self, folder):
        self.root = folder
        shutil.copytree(ROOT / "tests/planted", self.root / "tests/planted", ignore=shutil.ignore_patterns("*.patch"))
        self.write("tests/__init__.py", "")
        self.write("docs/internals/models/README.md", "")
        self.write("center/a.cc", SOURCE)

    def write(self, name: str, text: str) -> None:
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def check(self, patch: str, status: int, *options: str) -> str:
        self.write("tests/planted/bug.patch", patch)
        done = subprocess.run([sys.executable, "-m", "tests.planted.plant", "--check", *options], cwd=self.root,
                              capture_output=True, text=True)
        assert done.returncode == status, done.stdout + done.stderr
        return done.stdout

    def mended(self, patch: str, file: str) -> str:
        self.check(patch, 0, "--mend")
        subprocess.run(["git", "apply", "tests/planted/bug.patch"], cwd=self.root, check=True)
        return (self.root / file).read_text()

    def program(self, name: str, script: str) -> Path:
        self.write(name, f"#!/bin/sh\n{script}\n")
        (self.root / name).chmod(0o755)
        return self.root / name


@pytest.fixture
def tree(tmp_path):
    return Tree(tmp_path)


def test_a_good_patch_is_accepted(tree):
    assert "1 planted bugs apply" in tree.check(PATCH, 0)


@pytest.mark.parametrize("old, new, cause", [
    ("!= token", "!= gone", "does not apply"), ("Breaks: ", "It breaks ", "does not begin with the lines"),
    ("Seed: 7", "Seed: about 7", "'about 7' is not a seed"), ("center/", "tests/", "is not product code"),
    ("Any token is accepted.\n\n", "", "has no description")])
def test_a_malformed_patch_is_refused_with_the_cause(tree, old, new, cause):
    assert cause in tree.check(PATCH.replace(old, new), 1)


def test_two_patches_of_one_bug_are_refused(tree):
    tree.write("tests/planted/also.patch", PATCH)
    assert "is the bug of also.patch" in tree.check(PATCH, 1)


def test_a_patch_follows_code_that_was_moved_and_reformatted(tree):
    tree.write("center/a.cc", "int other;\n")
    tree.write("center/b.cc", "bool fits() {\n  if (row.token != token)  // fenced\n    return false;\n  return true;\n}\n")
    assert tree.mended(PATCH, "center/b.cc") == "bool fits() {\n  return true;\n}\n"


def test_an_insertion_is_placed_by_its_context(tree):
    tree.write("center/a.cc", SOURCE.replace("accept", "fits"))
    patch = PATCH.replace("+1,3", "+1,5").replace("-  if", "+  token = row.token;\n   if")
    assert "token) {\n  token = row.token;\n  if" in tree.mended(patch, "center/a.cc")


def test_code_that_is_gone_or_there_twice_is_left_to_a_person(tree):
    for source in ("int other;\n", 2 * SOURCE.replace("accept", "fits")):
        tree.write("center/a.cc", source)
        assert "mend by hand" in tree.check(PATCH, 1, "--mend")
        assert (tree.root / "tests/planted/bug.patch").read_text() == PATCH


def test_a_change_within_a_line_keeps_the_line_whole(tree):
    source = SOURCE.replace(";\n  return true", "; return true")
    tree.write("center/a.cc", source)
    patch = PATCH.replace("+1,3", "+1,4").replace("false;\n", "false;\n+  if (row.token < token) return false;\n")
    assert tree.mended(patch, "center/a.cc") == source.replace("!=", "<")


def test_a_program_finds_a_bug_only_if_it_passes_without_it(tree):
    passes, fails = tree.program("passes", "exit 0"), tree.program("fails", "exit 1")
    assert search_tests(fails, passes, []).failures
    assert not search_tests(passes, passes, []).failures
    with pytest.raises(Broken, match="fails without the bug"):
        search_tests(fails, fails, [])
    with pytest.raises(Broken, match="has no test that matches"):
        search_tests(fails, tree.program("empty", "echo No tests ran"), ["renamed"])


@pytest.mark.parametrize("launcher", ["", "env LD_PRELOAD=/lib/libmimalloc.so.2",
                                      "env CCACHE_IGNOREOPTIONS=-Xclang bash relative_unit.sh /tree /usr/bin/ccache"])
def test_the_compiler_is_found_behind_each_of_our_launchers(launcher):
    unit = Unit(f"{launcher} /usr/bin/clang++-22 -I/tree -O2 -MD -MT a.o -MF a.o.d -o a.o -c /tree/a.cc")
    assert (unit.compiler, unit.options) == ("/usr/bin/clang++-22", ["-I/tree", "-O2"])
