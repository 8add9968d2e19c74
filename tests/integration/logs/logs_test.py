"""Tests `baton task logs` with a real agent: limits, attempts, control characters and lost daemons."""
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.harness.agent_process import AgentProcess
from tests.harness.cluster import Cluster
from tests.harness.paths import BIN
from tests.harness.waiting import await_condition

pytestmark = pytest.mark.cluster(shared=True)


@pytest.fixture(scope="module", autouse=True)
def agent(shared_cluster):
    with AgentProcess(shared_cluster, "worker", "-q", "default", "-q", "small"):
        shared_cluster.baton("queue", "set", "small", "--log-bytes", "28")
        yield


def script(cluster: Cluster, text: str, queue: str = "default") -> str:
    return cluster.baton("produce", "-q", queue, "--type", "SHELL", stdin=text, managers=cluster.addresses(2)).strip()


def gate(cluster: Cluster, name: str) -> str:
    """Returns a shell command that waits until the test creates this file."""
    return f"until [ -e {cluster.folder / name} ]; do sleep 0.05; done"


def numbers(last: int) -> str:
    return "".join(f"{number}\n" for number in range(1, last + 1))


@contextmanager
def following(cluster: Cluster, task: str) -> Iterator[Path]:
    """Runs `task logs -f` into a file. Leaving the block waits for its end."""
    path = cluster.folder / f"{task}.out"
    with path.open("wb") as out, subprocess.Popen(cluster.command("task", "logs", task, "-f"), stdout=out) as process:
        try:
            yield path
            assert process.wait(90) == 0
        finally:
            process.kill()


def await_text(path: Path, text: str) -> None:
    await_condition(lambda: text in path.read_text(), 60, f"the follower prints {text!r}")


def test_colours_are_kept_on_request_and_other_controls_are_harmless(cluster):
    task = script(cluster, r"printf '\033[31mred\033[2J\033]0;x\007\r\n1%%\r2%%\t\302\233\342\202'; sleep 0.2; printf '\254'")
    plain = "red^[]0;x^G\n1%\n2%\t\ufffd€"
    assert cluster.baton("task", "logs", task, "-f") == plain + "\n"
    assert cluster.baton("task", "logs", task, "--color", "always") == f"\033[31m{plain}\033[0m\n"
    assert cluster.baton("task", "logs", task, "--raw").startswith("\033[31mred\033[2J\033]0;x\007")
    assert "\n  | red^[]0;x^G\n" in cluster.baton("events", "--task", task, "--logs")
    assert "output" not in cluster.baton("events", "--task", task) + cluster.baton("task", "history", task)


def test_a_follower_goes_through_all_attempts_and_a_log_without_a_result_is_kept(cluster):
    task = script(cluster, "printf try$BATON_ATTEMPT >&2; [ $BATON_ATTEMPT = 2 ]")
    assert cluster.baton("task", "logs", task, "-f") == "try1\n--- attempt 2 ---\ntry2\n"
    assert cluster.rows("task", "logs", task)[1] == {"attempt": 2, "stream": "stderr", "text": "try2"}
    assert cluster.baton("task", "logs", script(cluster, "true"), "-f") == ""
    cluster.baton("task", "logs", "seven", code=2)


def test_a_follower_sees_everything_and_head_and_tail_are_kept(cluster):
    task = script(cluster, f"echo 1 >&2; {gate(cluster, 'flood')}; seq 2 250000 >&2", "small")
    with following(cluster, task) as out:
        await_text(out, "1\n")
        (cluster.folder / "flood").touch()
    whole = numbers(250000)
    assert out.read_text() == whole
    events = cluster.rows("events", "--task", task, "--logs")
    pieces = [piece for event in events for piece in event.get("pieces", [])]
    assert sum(piece.get("omitted_bytes") or len(piece["text"]) for piece in pieces) == len(whole)
    assert cluster.baton("task", "logs", task) == f"{whole[:14]}--- {len(whole) - 28} bytes omitted ---\n{whole[-14:]}"


def test_no_line_is_lost_or_doubled_when_the_agents_manager_and_the_center_die(cluster):
    earlier = script(cluster, "echo earlier")
    cluster.baton("task", "wait", earlier)
    task = script(cluster, f"i=50000; seq $i; until [ -e {cluster.folder}/stop ]; do echo $((i += 1)); sleep 0.02; done; echo end")
    with following(cluster, task) as out:
        await_text(out, "\n50020\n")
        for fault in (cluster.managers[0].kill, cluster.center.restart):
            fault()
            await_text(out, f"\n{len(out.read_text().split()) + 30}\n")
        (cluster.folder / "stop").touch()
    text = out.read_text()
    assert text == numbers(text.count("\n") - 1) + "end\n", [line for line in text.split("\n") if not line.isdigit()]
    for manager in cluster.managers[1:]:
        assert cluster.baton("task", "logs", task, managers=manager.address) == text

    assert "8 bytes unavailable: manager m1 is down" in cluster.baton("task", "logs", earlier, code=8)
    subprocess.run([BIN / "baton", "fsck", "--data", cluster.managers[0].data], check=True, capture_output=True)
    cluster.managers[0].start()
    await_condition(lambda: cluster.baton("task", "logs", earlier, code=None) == "earlier\n", 60, "the log is back")
    cluster.center.terminate()
    subprocess.run([BIN / "baton", "audit", "verify", "--data", cluster.center.data], check=True, capture_output=True)


@pytest.mark.cluster(managers=1)
def test_dropped_output_frees_the_disk_although_small_tasks_around_it_live(cluster):
    with AgentProcess(cluster, "loud", "-q", "loud"):
        cluster.baton("queue", "set", "loud", "--log-bytes", "1KiB")
        for _ in range(12):
            cluster.produce("waiting", range(100))
            cluster.baton("produce", "-q", "loud", "--type", "SHELL", "--wait", "60s", stdin="head -c 3000000 /dev/urandom >&2")
        store = cluster.managers[0].data

        def mebibytes() -> int:
            return int(subprocess.run(["du", "-sm", "--exclude=ballast", store], capture_output=True, check=False).stdout.split()[0])

        # What stays is five files of 4 MiB (the two newest, two prepared ones and a spare), and under 3 MiB of live records.
        await_condition(lambda: time.sleep(0.5) or mebibytes() < 25, 90, "most of the 36 MB are freed")
        assert len(cluster.consume("waiting", 1200)) == 1200
