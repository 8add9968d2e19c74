#!/usr/bin/python3
"""scripts/lib/run_tests.py and times.py, on a small project whose tests name their targets as Baton's do."""
import subprocess
import tempfile
import unittest
from pathlib import Path

LIB = Path(__file__).resolve().parents[3] / "scripts/lib"
PROJECT = r"""
cmake_minimum_required(VERSION 3.25)
project(small NONE)
enable_testing()
file(WRITE "${CMAKE_BINARY_DIR}/compile_commands.json" "[]")
foreach(name one two)
  add_custom_command(OUTPUT ${name}.made COMMAND touch ${name}.made)
  add_custom_target(${name} DEPENDS ${name}.made)
  add_test(unit/${name} sh -c "test -e ${name}.made && echo '1.500 s: a case'")
  set_tests_properties(unit/${name} PROPERTIES FIXTURES_REQUIRED ${name})
endforeach()
add_test(other/skips sh -c "echo 'skipped: a case: no root' && exit 77")
set_tests_properties(other/skips PROPERTIES SKIP_RETURN_CODE 77)
add_test(other/fails false)
"""


class RunTests(unittest.TestCase):
    def setUp(self):
        source = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="baton-test-")))
        (source / "CMakeLists.txt").write_text(PROJECT)
        self.build = source / "build"
        subprocess.run(["cmake", "-G", "Ninja", "-S", source, "-B", self.build], check=True, capture_output=True)

    def call(self, script, *arguments):
        return subprocess.run([LIB / script, self.build, *arguments], capture_output=True, text=True, check=False)

    def test_only_what_the_chosen_tests_run_is_built(self):
        done = self.call("run_tests.py", "-R", "unit/one")
        self.assertEqual(done.returncode, 0, done)
        self.assertEqual([file.name for file in self.build.glob("*.made")], ["one.made"])

    def test_a_failure_and_a_name_that_matches_nothing_are_errors(self):
        self.assertNotEqual(self.call("run_tests.py", "-R", "fails").returncode, 0)
        self.assertNotEqual(self.call("run_tests.py", "-R", "misspelt").returncode, 0)

    def test_the_reason_for_a_skip_stands_before_the_summary(self):
        before, _, after = self.call("run_tests.py", "-R", "skips|one").stdout.partition("100% tests passed")
        self.assertIn("other/skips skipped: a case: no root", before)
        self.assertIn("other/skips (Skipped)", after)

    def test_the_times_of_steps_tests_and_cases_are_kept(self):
        self.call("run_tests.py", "-R", "unit")
        shown = self.call("times.py").stdout
        self.assertRegex(shown, r"(?s)2 build steps.*one\.made.*2 tests.*unit/two.*1\.5 s  unit/one: a case")


if __name__ == "__main__":
    unittest.main()
