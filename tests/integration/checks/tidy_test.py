"""scripts/lint/tidy.py finds mistakes in new files and changed lines, leaves the rest alone, and passes nothing unchecked."""
import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path
from unittest import mock

import pytest

from scripts.lib.releases import RELEASES
from tests.harness.paths import ROOT

pytestmark = pytest.mark.skipif(not shutil.which("clang-tidy-22") or not Path("/usr/lib/llvm-22/include/clang").is_dir(),
                                reason="needs clang-tidy-22 and libclang-22-dev")
OLD = '#include "a.h"\n#include "b.h"\n\nclass old_mistake {};\nclass One {};\nclass Two {};\n'


class Tree:
    def __init__(self, folder):
        self.folder = folder
        self.root = self.folder / "tree"
        for config in (".clang-tidy", "tests/.clang-tidy"):
            self.write(config, (ROOT / config).read_text())
        self.write(".gitignore", "build\n")
        self.write("a.h", "#pragma once\nclass A {};\n")
        self.write("b.h", "#pragma once\nclass B {};\n")
        self.write("old.cc", OLD)
        self.configure("old.cc")
        self.git("init")
        self.commit()
        self.git("tag", "release")

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def configure(self, *sources, flags=""):
        """As a unity build with a precompiled header that has not been built."""
        self.write("build/Unity/unity_0_cxx.cxx", "".join(f'#include "{self.root / name}"\n' for name in sources))
        unit = self.root / "build/Unity/unity_0_cxx.cxx"
        command = f"clang++ -I{self.root} -isystem {self.folder} {flags} -std=c++23 -Xclang -include-pch -Xclang no.pch -c {unit}"
        self.write("build/compile_commands.json", json.dumps([{"directory": str(unit.parents[1]), "file": str(unit), "command": command}]))

    def git(self, *arguments):
        subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@example.org", *arguments], cwd=self.root,
                       capture_output=True, check=True)

    def commit(self):
        self.git("add", ".")
        self.git("commit", "--allow-empty", "-m", "step")

    def tidy(self, *arguments):
        return subprocess.run([sys.executable, "-m", "scripts.lint.tidy", "--root", self.root, "--cache", self.folder / "cache",
                               self.root / "build", *arguments], capture_output=True, text=True)

    def found(self, *arguments):
        """The places of the errors: FILE:LINE, or FILE if it was not checked."""
        done = self.tidy("--since", "release", *arguments)
        self.said = done.stdout
        places = set(re.findall(r"([\w.]+(?::\d+)?)(?::\d+)?: error", done.stdout))
        assert done.returncode == (1 if places else 0), done.stdout + done.stderr
        return places


@pytest.fixture
def tree(tmp_path):
    return Tree(tmp_path)


def test_new_files_and_changed_lines_count_in_every_commit_since_the_release(tree):
    tree.write("old.cc", OLD.replace("Two", "two") + '#include "new.h"\n')
    tree.commit()
    tree.commit()
    tree.write("new.h", "class new_mistake {};\n")
    assert tree.found() == {"old.cc:6", "new.h:1"}


def test_a_named_file_is_checked_whole(tree):
    assert tree.found() == set()
    assert tree.found(tree.root / "old.cc") == {"old.cc:4"}


def test_a_move_with_other_includes_is_no_change_but_an_edit_on_the_way_is(tree):
    (tree.root / "z").mkdir()
    (tree.root / "a.h").rename(tree.root / "z/a.h")
    (tree.root / "old.cc").unlink()
    moved = OLD.replace('"a.h"\n#include "b.h"', '"b.h"\n\n#include "z/a.h"')
    tree.write("z/moved.cc", moved)
    tree.configure("z/moved.cc")
    assert tree.found() == set()
    assert "0 of 0 files" in tree.said
    tree.write("z/moved.cc", moved.replace("Two", "two"))
    assert tree.found() == {"moved.cc:7"}


def test_a_copy_is_a_new_file(tree):
    tree.write("copy.cc", OLD)
    tree.configure("old.cc", "copy.cc")
    assert tree.found() == {"copy.cc:4"}


def test_programs_recorded_from_a_release_are_left_alone(tree):
    tree.write("tests/integration/releases/library_9/usage.cc", "class mistake {};\n")
    assert tree.found() == set()


def test_a_file_that_nothing_compiles_is_an_error(tree):
    tree.write("stray.cc", "class Fine {};\n")
    tree.write("stray.h", "class Fine {};\n")
    tree.write("hidden.h", "class Fine {};\n")
    tree.write("old.cc", OLD + '#if 0\n#include "hidden.h"\n#endif\n')
    assert tree.found() == {"stray.cc", "stray.h", "hidden.h", "old.cc"}


def test_sources_share_a_unit_even_if_their_names_clash_and_only_a_broken_one_is_unchecked(tree):
    for name in ("c", "d"):
        tree.write(f"{name}.cc", f"namespace {{ class Same {{}}; }}\nclass {name}_mistake {{}};\n")
    tree.write("e.cc", "class Broken : Unknown {};\n")
    tree.configure("c.cc", "d.cc", "e.cc")
    assert tree.found() == {"c.cc:2", "d.cc:2", "e.cc:1", "e.cc"}


def test_mistakes_with_the_types_of_a_library_are_found_in_tests_too(tree):
    text = "#include <utility>\nstruct T { T(T&& other) noexcept; int n; };\nint f(T t) {\n  T u = std::move(t);\n  return t.n;\n}\n"
    tree.write("tests/a_test.cc", text + "int g(int n) {\n  if (n > 0) return 1; else return 1;\n}\n")
    tree.configure("tests/a_test.cc")
    assert tree.found() == {"a_test.cc:5", "a_test.cc:8"}


def test_a_header_of_the_product_gets_its_checks_even_if_a_smaller_test_includes_it(tree):
    tree.root = Path(shutil.copytree(tree.root, tree.folder / "tests/tree"))
    tree.write("new.h", "inline bool f(int a, int b, int c) { return a == b == c; }\n")
    tree.write("old.cc", OLD + '#include "new.h"\n')
    tree.write("tests/a_test.cc", '#include "new.h"\n')
    tree.configure("old.cc", "tests/a_test.cc")
    assert tree.found() == {"new.h:1"}


def test_mistakes_are_found_under_a_path_with_an_emoji(tree):
    tree.root = tree.root.rename(tree.folder / "tree\N{ROCKET}")
    tree.configure("old.cc")
    assert tree.found(tree.root / "old.cc") == {"old.cc:4"}


def test_a_broken_configuration_passes_nothing(tree):
    tree.write("old.cc", OLD + "class Three {};\n")
    tree.write(".clang-tidy", "Chekcs: bugprone-*\n")
    assert "old.cc" in tree.found()


def test_a_pass_is_cached_until_something_that_it_depends_on_changes(tree):
    def cached():
        assert tree.found() == set()
        return "1 of 1 files pass, 1 of them from the cache" in tree.said
    (tree.folder / "library.h").write_text("class Library {};\n")
    tree.write("new.cc", "#include <library.h>\n")
    tree.configure("new.cc")
    assert [cached(), cached()] == [False, True]
    tree.root = Path(shutil.copytree(tree.root, tree.folder / "other"))
    tree.configure("new.cc")
    assert cached()
    (tree.folder / "library.h").write_text("class Changed {};\n")
    assert not cached()
    tree.configure("new.cc", flags="-DOTHER")
    assert not cached()
    tree.write(".clang-tidy", (ROOT / ".clang-tidy").read_text() + "# changed\n")
    assert not cached()


def test_neither_a_finding_nor_a_pass_of_other_lines_is_taken_from_the_cache(tree):
    tree.write("old.cc", OLD + "class Three {};\n")
    assert tree.found() == set()
    for _ in range(2):
        assert tree.found(tree.root / "old.cc") == {"old.cc:4"}


def test_a_file_that_changes_during_the_run_does_not_pass(tree):
    real, old = shutil.which("clang-tidy-22"), tree.root / "old.cc"
    editor = tree.folder / "clang-tidy-22"
    editor.write_text(f'#!/bin/sh\n[ "$1" = --version ] || sed -i s/old_mistake/Mended/ {old}\nexec {real} "$@"\n')
    shutil.copystat(real, editor)  # with another time, the plugin would be built again
    with mock.patch.dict(os.environ, PATH=f"{tree.folder}:{os.environ['PATH']}"):
        assert tree.found(old) == {"old.cc"}
    tree.write("old.cc", OLD)
    assert tree.found(old) == {"old.cc:4"}


def test_without_the_history_it_is_skipped_and_says_why(tree):
    def reason():
        done = tree.tidy()
        assert done.returncode == 77, done.stderr
        return done.stdout.removeprefix(f"skipped: needs commit {RELEASES[-1].commit} to tell what is new, but ")
    assert reason() == "this repository has another history\n"
    tree.commit()
    tree.git("clone", "--depth=1", tree.root.as_uri(), tree.folder / "shallow")
    tree.root = tree.folder / "shallow"
    tree.configure("old.cc")
    assert reason() == "this clone is shallow (git fetch --unshallow)\n"
    shutil.rmtree(tree.root / ".git")
    assert reason() == "this is no git checkout\n"


def test_a_checkout_that_git_refuses_is_an_error(tree):
    with mock.patch.dict(os.environ, GIT_TEST_ASSUME_DIFFERENT_OWNER="1", GIT_CONFIG_GLOBAL=os.devnull, GIT_CONFIG_NOSYSTEM="1"):
        done = tree.tidy()
    assert done.returncode == 1, done.stdout
    assert "dubious ownership" in done.stderr
