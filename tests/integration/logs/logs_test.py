#!/usr/bin/python3
"""Tests `baton task logs` with a real agent: limits, attempts, control characters and lost daemons."""
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.harness.agent_process import AgentProcess
from tests.harness.cluster import Cluster
from tests.harness.paths import BIN
from tests.harness.waiting import await_condition
from tests.integration.cases import run_cases


def script(text: str, queue: str = "default") -> str:
    return TRIO.baton("produce", "-q", queue, "--type", "SHELL", stdin=text, managers=TRIO.addresses(2)).strip()


def gate(name: str) -> str:
    """Returns a shell command that waits until the test creates this file."""
    return f"until [ -e {TRIO.folder / name} ]; do sleep 0.05; done"


def numbers(last: int) -> str:
    return "".join(f"{number}\n" for number in range(1, last + 1))


@contextmanager
def following(task: str) -> Iterator[Path]:
    """Runs `task logs -f` into a file. Leaving the block waits for its end."""
    path = TRIO.folder / f"{task}.out"
    with path.open("wb") as out, subprocess.Popen(TRIO.command("task", "logs", task, "-f"), stdout=out) as process:
        try:
            yield path
            assert process.wait(90) == 0
        finally:
            process.kill()


def await_text(path: Path, text: str) -> None:
    await_condition(lambda: text in path.read_text(), 60, f"the follower prints {text!r}")


def colours_are_kept_on_request_and_other_controls_are_harmless() -> None:
    task = script(r"printf '\033[31mred\033[2J\033]0;x\007\r\n1%%\r2%%\t\302\233\342\202'; sleep 0.2; printf '\254'")
    plain = "red^[]0;x^G\n1%\n2%\t\ufffd€"
    assert TRIO.baton("task", "logs", task, "-f") == plain + "\n"
    assert TRIO.baton("task", "logs", task, "--color", "always") == f"\033[31m{plain}\033[0m\n"
    assert TRIO.baton("task", "logs", task, "--raw").startswith("\033[31mred\033[2J\033]0;x\007")
    assert "\n  | red^[]0;x^G\n" in TRIO.baton("events", "--task", task, "--logs")
    assert "output" not in TRIO.baton("events", "--task", task) + TRIO.baton("task", "history", task)


def a_follower_goes_through_all_attempts_and_a_log_without_a_result_is_kept() -> None:
    task = script("printf try$BATON_ATTEMPT >&2; [ $BATON_ATTEMPT = 2 ]")
    assert TRIO.baton("task", "logs", task, "-f") == "try1\n--- attempt 2 ---\ntry2\n"
    assert TRIO.rows("task", "logs", task)[1] == {"attempt": 2, "stream": "stderr", "text": "try2"}
    assert TRIO.baton("task", "logs", script("true"), "-f") == ""
    TRIO.baton("task", "logs", "seven", code=2)


def a_follower_sees_everything_and_head_and_tail_are_kept() -> None:
    task = script(f"echo 1 >&2; {gate('flood')}; seq 2 250000 >&2", "small")
    with following(task) as out:
        await_text(out, "1\n")
        (TRIO.folder / "flood").touch()
    whole = numbers(250000)
    assert out.read_text() == whole
    events = TRIO.rows("events", "--task", task, "--logs")
    pieces = [piece for event in events for piece in event.get("pieces", [])]
    assert sum(piece.get("omitted_bytes") or len(piece["text"]) for piece in pieces) == len(whole)
    assert TRIO.baton("task", "logs", task) == f"{whole[:14]}--- {len(whole) - 28} bytes omitted ---\n{whole[-14:]}"


def dropped_output_frees_the_disk_although_small_tasks_around_it_live() -> None:
    with Cluster(managers=1) as cluster, AgentProcess(cluster, "loud", "-q", "loud"):
        cluster.baton("queue", "set", "loud", "--log-bytes", "1KiB")
        for _ in range(12):
            cluster.produce("waiting", range(100))
            cluster.baton("produce", "-q", "loud", "--type", "SHELL", "--wait", "60s", stdin="head -c 3000000 /dev/urandom >&2")
        store = cluster.managers[0].data

        def mebibytes() -> int:
            return int(subprocess.run(["du", "-sm", "--exclude=ballast", store], capture_output=True, check=False).stdout.split()[0])

        await_condition(lambda: time.sleep(0.5) or mebibytes() < 22, 90, "most of the 36 MB are freed")
        assert len(cluster.consume("waiting", 1200)) == 1200


def no_line_is_lost_or_doubled_when_the_agents_manager_and_the_center_die() -> None:
    earlier = script("echo earlier")
    TRIO.baton("task", "wait", earlier)
    task = script(f"i=50000; seq $i; until [ -e {TRIO.folder}/stop ]; do echo $((i += 1)); sleep 0.02; done; echo end")
    with following(task) as out:
        await_text(out, "\n50020\n")
        for fault in (TRIO.managers[0].kill, TRIO.center.restart):
            fault()
            await_text(out, f"\n{len(out.read_text().split()) + 30}\n")
        (TRIO.folder / "stop").touch()
    text = out.read_text()
    assert text == numbers(text.count("\n") - 1) + "end\n", [line for line in text.split("\n") if not line.isdigit()]
    for manager in TRIO.managers[1:]:
        assert TRIO.baton("task", "logs", task, managers=manager.address) == text

    assert "8 bytes unavailable: manager m1 is down" in TRIO.baton("task", "logs", earlier, code=8)
    subprocess.run([BIN / "baton", "fsck", "--data", TRIO.managers[0].data], check=True, capture_output=True)
    TRIO.managers[0].start()
    await_condition(lambda: TRIO.baton("task", "logs", earlier, code=None) == "earlier\n", 60, "the log is back")
    TRIO.center.terminate()
    subprocess.run([BIN / "baton", "audit", "verify", "--data", TRIO.center.data], check=True, capture_output=True)


with Cluster() as TRIO, AgentProcess(TRIO, "worker", "-q", "default", "-q", "small"):
    TRIO.baton("queue", "set", "small", "--log-bytes", "28")
    run_cases([
        colours_are_kept_on_request_and_other_controls_are_harmless,
        a_follower_goes_through_all_attempts_and_a_log_without_a_result_is_kept,
        a_follower_sees_everything_and_head_and_tail_are_kept,
        no_line_is_lost_or_doubled_when_the_agents_manager_and_the_center_die,
        dropped_output_frees_the_disk_although_small_tasks_around_it_live,
    ])
