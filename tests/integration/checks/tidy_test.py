#!/usr/bin/python3
"""scripts/tidy.py finds mistakes in new files and changed lines, leaves the rest alone, and passes nothing unchecked."""
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

TREE = Path(__file__).resolve().parents[3]
sys.path.insert(0, str(TREE / "scripts/lib"))
from releases import RELEASES

OLD = '#include "a.h"\n#include "b.h"\n\nclass old_mistake {};\nclass One {};\nclass Two {};\n'


class Tidy(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="baton-tidy-"))).resolve()
        self.root = self.folder / "tree"
        for config in (".clang-tidy", "tests/.clang-tidy"):
            self.write(config, (TREE / config).read_text())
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
        command = f"clang++ -I{self.root} -isystem {self.folder} {flags} -std=c++20 -Xclang -include-pch -Xclang no.pch -c {unit}"
        self.write("build/compile_commands.json", json.dumps([{"directory": str(unit.parents[1]), "file": str(unit), "command": command}]))

    def git(self, *arguments):
        subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@example.org", *arguments], cwd=self.root,
                       capture_output=True, check=True)

    def commit(self):
        self.git("add", ".")
        self.git("commit", "--allow-empty", "-m", "step")

    def tidy(self, *arguments):
        return subprocess.run([TREE / "scripts/tidy.py", "--root", self.root, "--cache", self.folder / "cache", self.root / "build",
                               *arguments], capture_output=True, text=True)

    def found(self, *arguments):
        """The places of the errors: FILE:LINE, or FILE if it was not checked."""
        done = self.tidy("--since", "release", *arguments)
        self.said = done.stdout
        places = set(re.findall(r"([\w.]+(?::\d+)?)(?::\d+)?: error", done.stdout))
        self.assertEqual(done.returncode, 1 if places else 0, done.stdout + done.stderr)
        return places

    def test_new_files_and_changed_lines_count_in_every_commit_since_the_release(self):
        self.write("old.cc", OLD.replace("Two", "two") + '#include "new.h"\n')
        self.commit()
        self.commit()
        self.write("new.h", "class new_mistake {};\n")
        self.assertEqual(self.found(), {"old.cc:6", "new.h:1"})

    def test_a_named_file_is_checked_whole(self):
        self.assertEqual(self.found(), set())
        self.assertEqual(self.found(self.root / "old.cc"), {"old.cc:4"})

    def test_a_move_with_other_includes_is_no_change_but_an_edit_on_the_way_is(self):
        (self.root / "z").mkdir()
        (self.root / "a.h").rename(self.root / "z/a.h")
        (self.root / "old.cc").unlink()
        moved = OLD.replace('"a.h"\n#include "b.h"', '"b.h"\n\n#include "z/a.h"')
        self.write("z/moved.cc", moved)
        self.configure("z/moved.cc")
        self.assertEqual(self.found(), set())
        self.assertIn("0 of 0 files", self.said)
        self.write("z/moved.cc", moved.replace("Two", "two"))
        self.assertEqual(self.found(), {"moved.cc:7"})

    def test_a_copy_is_a_new_file(self):
        self.write("copy.cc", OLD)
        self.configure("old.cc", "copy.cc")
        self.assertEqual(self.found(), {"copy.cc:4"})

    def test_programs_recorded_from_a_release_are_left_alone(self):
        self.write("tests/integration/releases/library_9/usage.cc", "class mistake {};\n")
        self.assertEqual(self.found(), set())

    def test_a_file_that_nothing_compiles_is_an_error(self):
        self.write("stray.cc", "class Fine {};\n")
        self.write("stray.h", "class Fine {};\n")
        self.write("hidden.h", "class Fine {};\n")
        self.write("old.cc", OLD + '#if 0\n#include "hidden.h"\n#endif\n')
        self.assertEqual(self.found(), {"stray.cc", "stray.h", "hidden.h", "old.cc"})

    def test_sources_share_a_unit_even_if_their_names_clash_and_only_a_broken_one_is_unchecked(self):
        for name in ("c", "d"):
            self.write(f"{name}.cc", f"namespace {{ class Same {{}}; }}\nclass {name}_mistake {{}};\n")
        self.write("e.cc", "class Broken : Unknown {};\n")
        self.configure("c.cc", "d.cc", "e.cc")
        self.assertEqual(self.found(), {"c.cc:2", "d.cc:2", "e.cc:1", "e.cc"})

    def test_mistakes_with_the_types_of_a_library_are_found_in_tests_too(self):
        text = "#include <utility>\nstruct T { T(T&& other) noexcept; int n; };\nint f(T t) {\n  T u = std::move(t);\n  return t.n;\n}\n"
        self.write("tests/a_test.cc", text + "int g(int n) {\n  if (n > 0) return 1; else return 1;\n}\n")
        self.configure("tests/a_test.cc")
        self.assertEqual(self.found(), {"a_test.cc:5", "a_test.cc:8"})

    def test_a_header_of_the_product_gets_its_checks_even_if_a_smaller_test_includes_it(self):
        self.root = Path(shutil.copytree(self.root, self.folder / "tests/tree"))
        self.write("new.h", "inline bool f(int a, int b, int c) { return a == b == c; }\n")
        self.write("old.cc", OLD + '#include "new.h"\n')
        self.write("tests/a_test.cc", '#include "new.h"\n')
        self.configure("old.cc", "tests/a_test.cc")
        self.assertEqual(self.found(), {"new.h:1"})

    def test_mistakes_are_found_under_a_path_with_an_emoji(self):
        self.root = self.root.rename(self.folder / "tree\N{ROCKET}")
        self.configure("old.cc")
        self.assertEqual(self.found(self.root / "old.cc"), {"old.cc:4"})

    def test_a_broken_configuration_passes_nothing(self):
        self.write("old.cc", OLD + "class Three {};\n")
        self.write(".clang-tidy", "Chekcs: bugprone-*\n")
        self.assertIn("old.cc", self.found())

    def test_a_pass_is_cached_until_something_that_it_depends_on_changes(self):
        def cached():
            self.assertEqual(self.found(), set())
            return "1 of 1 files pass, 1 of them from the cache" in self.said
        (self.folder / "library.h").write_text("class Library {};\n")
        self.write("new.cc", "#include <library.h>\n")
        self.configure("new.cc")
        self.assertEqual([cached(), cached()], [False, True])
        self.root = Path(shutil.copytree(self.root, self.folder / "other"))
        self.configure("new.cc")
        self.assertTrue(cached())
        (self.folder / "library.h").write_text("class Changed {};\n")
        self.assertFalse(cached())
        self.configure("new.cc", flags="-DOTHER")
        self.assertFalse(cached())
        self.write(".clang-tidy", (TREE / ".clang-tidy").read_text() + "# changed\n")
        self.assertFalse(cached())

    def test_neither_a_finding_nor_a_pass_of_other_lines_is_taken_from_the_cache(self):
        self.write("old.cc", OLD + "class Three {};\n")
        self.assertEqual(self.found(), set())
        for _ in range(2):
            self.assertEqual(self.found(self.root / "old.cc"), {"old.cc:4"})

    def test_a_file_that_changes_during_the_run_does_not_pass(self):
        real, old = shutil.which("clang-tidy-19"), self.root / "old.cc"
        editor = self.folder / "clang-tidy-19"
        editor.write_text(f'#!/bin/sh\n[ "$1" = --version ] || sed -i s/old_mistake/Mended/ {old}\nexec {real} "$@"\n')
        shutil.copystat(real, editor)  # with another time, the plugin would be built again
        with mock.patch.dict(os.environ, PATH=f"{self.folder}:{os.environ['PATH']}"):
            self.assertEqual(self.found(old), {"old.cc"})
        self.write("old.cc", OLD)
        self.assertEqual(self.found(old), {"old.cc:4"})

    def test_without_the_history_it_is_skipped_and_says_why(self):
        def reason():
            done = self.tidy()
            self.assertEqual(done.returncode, 77, done.stderr)
            return done.stdout.removeprefix(f"skipped: needs commit {RELEASES[-1].commit} to tell what is new, but ")
        self.assertEqual(reason(), "this repository has another history\n")
        self.commit()
        self.git("clone", "--depth=1", self.root.as_uri(), self.folder / "shallow")
        self.root = self.folder / "shallow"
        self.configure("old.cc")
        self.assertEqual(reason(), "this clone is shallow (git fetch --unshallow)\n")
        shutil.rmtree(self.root / ".git")
        self.assertEqual(reason(), "this is no git checkout\n")

    def test_a_checkout_that_git_refuses_is_an_error(self):
        with mock.patch.dict(os.environ, GIT_TEST_ASSUME_DIFFERENT_OWNER="1", GIT_CONFIG_GLOBAL=os.devnull, GIT_CONFIG_NOSYSTEM="1"):
            done = self.tidy()
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertIn("dubious ownership", done.stderr)


if __name__ == "__main__":
    if not shutil.which("clang-tidy-19") or not Path("/usr/lib/llvm-19/include/clang").is_dir():
        print("skipped: needs clang-tidy-19 and libclang-19-dev")
        sys.exit(77)
    unittest.main()
