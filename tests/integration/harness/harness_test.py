#!/usr/bin/python3
"""A test fails when one of its daemons or agents has met with a misfortune, and it names what it skips.

Each case writes a small test script, runs it with the real programs, and looks at its verdict.
"""
import os
import subprocess
import sys
import tempfile
import textwrap
from pathlib import Path

from tests.integration.cases import run_cases

PRELUDE = """
import os, signal, sys
from agent_process import AgentProcess
from cases import run_cases, skip, skip_part
from trio import Trio

def crash(one):
    os.kill(one.process.pid, signal.SIGKILL)
    one.process.wait()

def logs(one, line):
    with open(f"/proc/{one.process.pid}/fd/2", "a") as stderr:
        print(line, file=stderr)
"""
REPORTS = ["==7==ERROR: AddressSanitizer: heap-use-after-free on address 0x502000000010",
           "==7==ERROR: LeakSanitizer: detected memory leaks",
           "WARNING: ThreadSanitizer: data race (pid=7)",
           "ledger.cc:12:3: runtime error: signed integer overflow",
           "ledger.cc:12: check failed: claims > 0",
           '2026-01-01T00:00:00.000Z ERROR audit violation index=7 what="a token did not grow"']


def expect(code: int, words: list[str], script: str, *arguments: str) -> str:
    done = subprocess.run([sys.executable, "-c", PRELUDE + textwrap.dedent(script), *arguments], text=True, timeout=200,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False,
                          env={**os.environ, "PYTHONPATH": str(Path(__file__).resolve().parents[1])})
    assert done.returncode == code and all(word in done.stdout for word in words), f"exit {done.returncode}:\n{done.stdout}"
    return done.stdout


def a_manager_that_ends_unasked_fails_a_test_that_got_all_its_answers() -> None:
    expect(1, ["answered", "m1 ended unasked, with code -9"], """
        with Trio(managers=2) as trio:
            crash(trio.managers[0])
            trio.produce("q", ["x"])
            print("answered")""")


def a_restart_or_a_late_kill_does_not_hide_an_end() -> None:
    expect(1, ["center ended unasked, with code 0", "m1 ended unasked", "a ended unasked"], """
        with Trio(managers=1) as trio:
            with AgentProcess(trio, "a") as agent:
                crash(agent)
            crash(trio.managers[0])
            trio.managers[0].kill()
            trio.center.process.terminate()
            trio.center.process.wait()
            trio.center.start()""")


def ends_that_the_test_asked_for_pass_but_only_for_that_life() -> None:
    script = """
        with Trio(managers=0) as trio:
            center = trio.center
            center.restart().terminate()
            center.arguments.append("--no-such-flag")
            center.launch()
            center.await_exit(2)
            center.arguments.pop()
            center.start().kill()
            if sys.argv[1:]:
                crash(center.start())"""
    expect(0, [], script)
    expect(1, ["center ended unasked"], script, "and once more")


def a_stop_that_does_not_end_well_fails() -> None:
    expect(1, ["center ended unasked, with code 66"], """
        with Trio(managers=0, start=False) as trio:
            trio.center.command = lambda: ["sh", "-c", "trap 'exit 66' TERM; echo listening address=x; while sleep 0.05; do :; done"]
            trio.center.start().terminate()""")


def every_kind_of_report_fails_its_case_and_no_other_even_from_an_earlier_life() -> None:
    said = expect(1, [f"center logged: {line}" for line in REPORTS], f"""
        lines = {REPORTS}
        def reported():
            logs(trio.center, lines.pop())
            trio.center.restart()
        def sound():
            logs(trio.center, "INFO audit violations=0")
        with Trio(managers=0) as trio:
            run_cases([reported, sound] * len(lines))""")
    assert said.count("reported: FAILED") == said.count("sound: ok") == len(REPORTS), said


def a_report_after_the_last_case_fails_the_script() -> None:
    expect(1, ["idle: ok", "center logged"], f"""
        def idle():
            pass
        with Trio(managers=0) as trio:
            try:
                run_cases([idle])
            finally:
                logs(trio.center, {REPORTS[0]!r})""")


CASES = """
    def passes():
        pass
    def cannot_run():
        skip("no fish")
        assert False
    def runs_in_part():
        skip_part("no zsh")
    def fails():
        sys.exit("broken")
    run_cases([fails, cannot_run, runs_in_part, passes])"""


def a_skip_is_named_and_hides_neither_a_failure_nor_a_later_case() -> None:
    expect(0, ["passes: ok"], CASES, "passes")
    expect(77, ["skipped: cannot run: no fish", "passes: ok"], CASES, "cannot_run", "passes")
    expect(77, ["skipped: runs in part: no zsh"], CASES, "runs_in_part")
    expect(1, ["fails: FAILED", "broken", "passes: ok"], CASES)


def what_ctest_hides_of_a_skip_is_listed_afterwards() -> None:
    with tempfile.TemporaryDirectory(prefix="baton-test-") as build:
        Path(build, "CTestTestfile.cmake").write_text('add_test(whole true)\nadd_test(partly echo "skipped: cannot run: no fish")\n')
        subprocess.run(["ctest", "--parallel", "2"], cwd=build, capture_output=True, check=True)
        listed = subprocess.check_output([Path(__file__).resolve().parents[3] / "scripts/lib/skipped.py", build], text=True)
    assert listed == "partly skipped: cannot run: no fish\n", listed


def an_unknown_name_is_an_error() -> None:
    assert ": ok" not in expect(1, ["no case is called pases", "runs_in_part"], CASES, "passes", "pases")


run_cases([a_manager_that_ends_unasked_fails_a_test_that_got_all_its_answers, a_restart_or_a_late_kill_does_not_hide_an_end,
           ends_that_the_test_asked_for_pass_but_only_for_that_life, a_stop_that_does_not_end_well_fails,
           every_kind_of_report_fails_its_case_and_no_other_even_from_an_earlier_life,
           a_report_after_the_last_case_fails_the_script, a_skip_is_named_and_hides_neither_a_failure_nor_a_later_case,
           what_ctest_hides_of_a_skip_is_listed_afterwards, an_unknown_name_is_an_error])
