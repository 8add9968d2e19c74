#!/usr/bin/python3
"""scripts/lib/run_tests.py, daemon_cases.py and times.py, on a small project whose tests name their targets as Baton's do."""
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

LIB = Path(__file__).resolve().parents[3] / "scripts/lib"
sys.path.insert(0, str(LIB))
import daemon_cases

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
add_test(integration/copies_some "${CMAKE_SOURCE_DIR}/copies/some_test.py")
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

    def test_the_cases_that_ran_and_those_left_to_the_campaign_stand_before_the_summary(self):
        script = self.build.parent / "copies/some_test.py"
        script.parent.mkdir()
        script.write_text(f"#!/usr/bin/python3 -B\nimport sys\nsys.path.append('{daemon_cases.INTEGRATION}')\nimport cases\n"
                          "def passes(): pass\ndef fails(): assert False\ndef skips(): cases.skip('no root')\n"
                          "cases.run_cases([passes, fails, skips])\n")
        script.chmod(0o755)
        before = self.call("run_tests.py", "-R", "copies").stdout.partition("0% tests passed")[0]
        self.assertRegex(before, r"\ncenters +0 +[1-9]\d*\ncopies +2 +[1-9]\d*\n")

    def test_the_times_of_steps_tests_and_cases_are_kept(self):
        self.call("run_tests.py", "-R", "unit")
        shown = self.call("times.py").stdout
        self.assertRegex(shown, r"(?s)2 build steps.*one\.made.*2 tests.*unit/two.*1\.5 s  unit/one: a case")


class DaemonCases(unittest.TestCase):
    def test_slow_cases_and_scripts_that_ctest_lacks_are_left_to_the_campaign(self):
        area = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="baton-test-")), "area")
        area.mkdir()
        (area / "CMakeLists.txt").write_text("# Not unknown_test.py.\nforeach(name mixed slow)\n")
        for name, text in {"mixed": "run([a], slow=[b, c])", "slow": "run([], slow=[d])", "unknown": "run_cases([e])"}.items():
            (area / f"{name}_test.py").write_text(text)
        self.assertEqual([(script.in_ci, script.left) for script in daemon_cases.scripts(area.parent)],
                         [(["a"], ["b", "c"]), (["d"], []), ([], ["e"])])
        (area / "unknown_test.py").write_text("run_cases(computed())")
        self.assertRaisesRegex(ValueError, "cannot count", daemon_cases.scripts, area.parent)

    def test_the_docs_have_the_current_table(self):
        table = daemon_cases.table()
        self.assertTrue(table in (LIB.parents[1] / "docs/internals/testing.md").read_text(), f"testing.md should say:\n{table}")


if __name__ == "__main__":
    unittest.main()
