#!/usr/bin/python3
"""`baton events` with real daemons: a follower misses nothing through kill -9, and the command ends as it should."""
import contextlib
import json
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import IO, Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from trio import BIN, Trio, await_condition, run_cases  # noqa: E402  (the path must be set first)

Event = dict[str, Any]


@contextlib.contextmanager
def following(trio: Trio, out: IO[str] | int, *flags: str) -> Iterator[subprocess.Popen[str]]:
    with open(trio.folder / "notes", "w") as notes, subprocess.Popen(
            trio.command("events", "-f", "--from", 1, *flags), stdout=out, stderr=notes, text=True) as process:
        try:
            yield process
        finally:
            process.kill()


def tasks_with(cause: str, events: list[Event]) -> list[str]:
    return sorted(event["task"] for event in events if event["cause"] == cause)


def a_follower_misses_nothing_when_manager_and_center_are_killed() -> None:
    with Trio(managers=2) as trio, open(trio.folder / "events", "w") as out, following(trio, out, "-o", "jsonl") as follower:
        def seen() -> list[Event]:
            return [json.loads(line) for line in Path(out.name).read_text().split("\n")[:-1]]

        second = trio.managers[1].address
        ids = trio.produce("q", range(200), managers=second)
        await_condition(seen, 60, "the first events")
        trio.managers[0].kill()
        ids += trio.produce("q", range(200), managers=second)
        trio.consume("q", 100)
        trio.center.kill()
        ids += trio.produce("q", range(200), managers=second)
        await_condition(lambda: "still trying" in (trio.folder / "notes").read_text(), 60, "a word about the lost center")
        trio.center.start()
        trio.consume("q", 500)
        await_condition(lambda: len(tasks_with("ack", seen())) >= len(ids), 60, "all acks")
        await_condition(lambda: ("manager", "m1", "down") in [(e["kind"], e["manager"], e["cause"]) for e in seen()], 60,
                        "the end of m1")
        follower.send_signal(signal.SIGINT)
        assert follower.wait(60) == 130

        events = seen()
        assert tasks_with("created", events) == tasks_with("ack", events) == sorted(ids), "not each task once"
        assert [event["cause"] for event in events if event["kind"] == "center"] == ["up", "up"]
        assert trio.rows("events")[:len(events)] == events, "the archive tells another story"
        assert trio.rows("events", "--from", events[50]["cursor"])[0] == events[51]
        assert trio.center.terminate() == 0
        for verb in (["audit", "verify"], ["fsck"]):
            subprocess.run([BIN / "baton", *verb, "--data", trio.center.data], check=True, capture_output=True)


def it_filters_prints_for_people_and_ends_well() -> None:
    with Trio(managers=1) as trio:
        plain = trio.produce("a", range(3))
        typed = trio.baton("produce", "-q", "b", "--type", "mail\x1b[2J", stdin="x\n").split()
        trio.queue("b")  # the ledger knows them now
        assert tasks_with("created", trio.rows("events", "-q", "a", "--from", "1h")) == plain
        [event] = trio.rows("events", "--type", "mail\x1b[2J")
        assert [event["task"]] == typed
        assert event in trio.rows("events", "--from", event["time"])
        assert trio.rows("events", "-q", "a", "--from", "2199-01-01T00:00:00Z") == []
        line = trio.baton("events", "--task", typed[0])
        assert line == f"{event['time']} {event['cursor']} task {typed[0]} created none->ready queue=b type=mail [2J manager=m1\n", line

        with following(trio, subprocess.PIPE) as follower:
            assert follower.stdout and "center up" in follower.stdout.readline()
            follower.stdout.close()
            assert follower.wait(60) == 0
        with open("/dev/full", "w") as full, following(trio, full) as follower:
            assert follower.wait(60) == 1
        trio.baton("events", "--from", "yesterday", code=2)
        trio.baton("events", "--from", 10**9, code=2)
        trio.center.kill()
        trio.baton("events", "-f", "--timeout", "1s", code=5)
        trio.managers[0].kill()
        trio.baton("events", "--timeout", "200ms", code=5)


if __name__ == "__main__":
    run_cases([a_follower_misses_nothing_when_manager_and_center_are_killed, it_filters_prints_for_people_and_ends_well])
