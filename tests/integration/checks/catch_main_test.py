#!/usr/bin/python3
"""What a Catch program exits with, since ctest sees nothing else. Usage: catch_main_test.py BASE_TEST"""
import subprocess
import sys
import unittest


def run(cases):
    return subprocess.run([sys.argv[1], cases], capture_output=True, text=True, check=False)


class CatchMain(unittest.TestCase):
    def test_77_failed_assertions_are_a_failure_and_no_skip(self):
        done = run("[77]")
        self.assertIn("77 failed", done.stdout)
        self.assertEqual(done.returncode, 1)

    def test_a_name_that_matches_no_case_is_an_error(self):
        self.assertEqual(run("misspelt").returncode, 1)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
