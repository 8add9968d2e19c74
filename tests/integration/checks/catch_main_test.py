"""What a Catch program exits with, since ctest sees nothing else."""
import subprocess

from tests.harness.paths import BIN


def run(cases):
    return subprocess.run([BIN / "base_test", cases], capture_output=True, text=True, check=False)


def test_77_failed_assertions_are_a_failure_and_no_skip():
    done = run("[77]")
    assert "77 failed" in done.stdout
    assert done.returncode == 1


def test_a_name_that_matches_no_case_is_an_error():
    assert run("misspelt").returncode == 1
