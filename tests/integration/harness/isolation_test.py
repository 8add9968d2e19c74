"""The markers `own_process` and `rig` run cases in a second pytest, and lose none of its verdicts."""
import os

import pytest

from tests.rig import enter


def test_the_chosen_cases_of_a_file_share_one_process_and_keep_their_own_verdicts(check_run, tmp_path):
    check_run(1, ["[a b] PASSED", "[::] FAILED", "test_skips SKIPPED", "no fish", "center ended unasked", "last words of center",
                  "\nhello a b", "2 failed, 1 passed, 1 skipped"], """
        pytestmark = pytest.mark.own_process
        @pytest.fixture(autouse=True)
        def noted():
            with open("parents", "a") as file:
                print(os.getppid(), os.getpid(), file=file)
        @pytest.mark.parametrize("word", ["a b", "::", "unwanted"])
        def test_word(word):
            print("hello", word)
            assert word == "a b"
        def test_skips():
            pytest.skip("no fish")
        @pytest.mark.cluster(managers=0)
        def test_crash(cluster):
            crash(cluster.center)""", "-k", "not unwanted", "-rA")
    first, *others = (tmp_path / "parents").read_text().splitlines()
    assert others == [first] * 3 and int(first.split()[0]) != os.getpid()


@pytest.mark.parametrize("body, phrase", [
    ("os._exit(0)", "broke off"),
    ("import atexit; atexit.register(os._exit, 66)", "exit code was 66"),
    ("import atexit; atexit.register(os._exit, 1)", "exit code was 1"),
    ("request.addfinalizer(lambda: 1 / 0)", "ZeroDivisionError"),
    ("pytest.skip('no fish')", "--no-skips makes this a failure"),
    ("signal.pause()", "Timeout")])
def test_an_isolated_case_that_does_not_end_well_fails_alone(check_run, body, phrase):
    check_run(1, [phrase, "1 failed, 1 passed in"], f"""
        @pytest.mark.own_process
        def test_isolated(request):
            {body}
        @pytest.mark.timeout(0)
        def test_other():
            pass""", "--no-skips", *(["--timeout=1"] if phrase == "Timeout" else []))


def test_every_case_of_a_file_in_the_rig_has_other_namespaces(check_run):
    if reason := enter.why_not():
        pytest.skip(reason)
    outside = {kind: os.readlink(f"/proc/self/ns/{kind}") for kind in ("net", "mnt", "pid")}
    check_run(0, ["2 passed"], f"""
        pytestmark = pytest.mark.rig
        @pytest.mark.parametrize("number", [1, pytest.param(2, marks=pytest.mark.own_process)])
        def test_it(number):
            assert all(os.readlink("/proc/self/ns/" + kind) != link for kind, link in {outside}.items())""", "-n1")


def test_a_case_for_the_rig_never_runs_outside_of_it(check_run, monkeypatch):
    case = """
        @pytest.mark.rig
        def test_it():
            pass"""
    check_run(4, ["need the rig"], case, "--isolated")
    monkeypatch.setenv("PATH", os.devnull)
    check_run(0, ["1 skipped", "needs "], case)
