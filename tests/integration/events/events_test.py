"""`baton events` with real daemons: a follower misses nothing through kill -9, and the command ends as it should."""
import contextlib
import json
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import IO, Any

import pytest

from tests.harness.cluster import Cluster
from tests.harness.paths import BIN
from tests.harness.waiting import await_condition

Event = dict[str, Any]


@contextlib.contextmanager
def following(cluster: Cluster, out: IO[str] | int, *flags: str) -> Iterator[subprocess.Popen[str]]:
    with open(cluster.folder / "notes", "w") as notes, subprocess.Popen(
            cluster.command("events", "-f", "--from", 1, *flags), stdout=out, stderr=notes, text=True) as process:
        try:
            yield process
        finally:
            process.kill()


def tasks_with(cause: str, events: list[Event]) -> list[str]:
    return sorted(event["task"] for event in events if event["cause"] == cause)


@pytest.mark.cluster(managers=2)
def test_a_follower_misses_nothing_when_manager_and_center_are_killed(cluster):
    with open(cluster.folder / "events", "w") as out, following(cluster, out, "-o", "jsonl") as follower:
        def seen() -> list[Event]:
            return [json.loads(line) for line in Path(out.name).read_text().split("\n")[:-1]]

        second = cluster.managers[1].address
        ids = cluster.produce("q", range(200), managers=second)
        await_condition(seen, 60, "the first events")
        cluster.managers[0].kill()
        ids += cluster.produce("q", range(200), managers=second)
        cluster.consume("q", 100)
        cluster.center.kill()
        ids += cluster.produce("q", range(200), managers=second)
        await_condition(lambda: "still trying" in (cluster.folder / "notes").read_text(), 60, "a word about the lost center")
        cluster.center.start()
        cluster.consume("q", 500)
        await_condition(lambda: len(tasks_with("ack", seen())) >= len(ids), 60, "all acks")
        await_condition(lambda: ("manager", "m1", "down") in [(e["kind"], e["manager"], e["cause"]) for e in seen()], 60,
                        "the end of m1")
        follower.send_signal(signal.SIGINT)
        assert follower.wait(60) == 130

        events = seen()
        assert tasks_with("created", events) == tasks_with("ack", events) == sorted(ids), "not each task once"
        assert [event["cause"] for event in events if event["kind"] == "center"] == ["up", "up"]
        assert cluster.rows("events")[:len(events)] == events, "the archive tells another story"
        assert cluster.rows("events", "--from", events[50]["cursor"])[0] == events[51]
        assert cluster.center.terminate() == 0
        for verb in (["audit", "verify"], ["fsck"]):
            subprocess.run([BIN / "baton", *verb, "--data", cluster.center.data], check=True, capture_output=True)


@pytest.mark.cluster(managers=1)
def test_it_filters_prints_for_people_and_ends_well(cluster):
    plain = cluster.produce("a", range(3))
    typed = cluster.baton("produce", "-q", "b", "--type", "mail\x1b[2J", stdin="x\n").split()
    cluster.queue("b")  # the ledger knows them now
    assert tasks_with("created", cluster.rows("events", "-q", "a", "--from", "1h")) == plain
    [event] = cluster.rows("events", "--type", "mail\x1b[2J")
    assert [event["task"]] == typed
    assert event in cluster.rows("events", "--from", event["time"])
    assert cluster.rows("events", "-q", "a", "--from", "2199-01-01T00:00:00Z") == []
    line = cluster.baton("events", "--task", typed[0])
    assert line == f"{event['time']} {event['cursor']} task {typed[0]} created none->ready queue=b type=mail [2J manager=m1\n", line

    with following(cluster, subprocess.PIPE) as follower:
        assert follower.stdout and "center up" in follower.stdout.readline()
        follower.stdout.close()
        assert follower.wait(60) == 0
    with open("/dev/full", "w") as full, following(cluster, full) as follower:
        assert follower.wait(60) == 1
    cluster.baton("events", "--from", "yesterday", code=2)
    cluster.baton("events", "--from", 10**9, code=2)
    cluster.center.kill()
    cluster.baton("events", "-f", "--timeout", "1s", code=5)
    cluster.managers[0].kill()
    cluster.baton("events", "--timeout", "200ms", code=5)
