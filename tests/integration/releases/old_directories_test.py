#!/usr/bin/python3
"""Today's programs open each release's data directories, find the recorded state and finish the work.

tests/formats/directories has them, and the program that made them, which says what is in them.
"""
import json
import subprocess
import sys
import tarfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent))
from trio import BIN, Trio, await_condition, run_cases  # noqa: E402  (the path must be set first)

DIRECTORIES = HERE.parents[1] / "formats/directories"
Told = dict[str, Any]


def releases() -> list[Path]:
    found = sorted(path.parent for path in DIRECTORIES.glob("*/told.json"))
    assert found, f"nothing in {DIRECTORIES}"
    return found


def unpack(release: Path, folder: Path) -> Told:
    """Unpacks a release's directories and returns the state that its cluster last reported."""
    with tarfile.open(release / "directories.tar.xz") as tar:
        tar.extractall(folder)
    return json.loads((release / "told.json").read_text())


@contextmanager
def opened(release: Path) -> Iterator[tuple[Trio, Told]]:
    """Today's center and managers on the directories."""
    with Trio(managers=0, start=False) as trio:
        told = unpack(release, trio.folder)
        check_on_disk(trio.folder)
        trio.center.start()
        for name in ("m1", "m2", "m3"):
            trio.add_manager(name).start()
        await_condition(lambda: up(trio) == {"m1", "m2", "m3"}, 30, "all managers are up, and have told all they have")
        yield trio, told


def up(trio: Trio) -> set[str]:
    return {row["name"] for row in trio.rows("manager", "ls") if row["state"] == "up" and row["lag"] == 0}


def check_on_disk(folder: Path) -> None:
    for name in ("center", "m1", "m2", "m3"):
        looked = subprocess.run([BIN / "baton", "fsck", "--data", folder / name], capture_output=True, text=True,
                                check=False)
        assert looked.returncode == 0, f"fsck of {name}: {looked.stdout}{looked.stderr}"
    proved = subprocess.run([BIN / "baton", "audit", "verify", "--data", folder / "center"], capture_output=True, text=True,
                            check=False)
    assert proved.returncode == 0, f"audit verify: {proved.stdout}{proved.stderr}"


def check_same(was: Any, now: Any, what: str) -> None:
    """Checks that `now` contains everything in `was`."""
    if isinstance(was, dict):
        for key, value in was.items():
            assert key in now, f"{what}: {key} is missing in {now}"
            check_same(value, now[key], f"{what}, {key}")
    elif isinstance(was, list):
        assert len(was) <= len(now), f"{what}: {now} instead of {was}"
        for i, value in enumerate(was):
            check_same(value, now[i], f"{what}, {i}")
    else:
        assert was == now, f"{what}: {now!r} instead of {was!r}"


def answer(trio: Trio, *arguments: str) -> Any:
    return json.loads(trio.baton(*arguments, "-o", "json"))


def in_state(told: Told, *states: str) -> list[str]:
    return [task["show"]["id"] for task in told["tasks"] if task["show"]["state"] in states]


def of_queue(told: Told, queue: str) -> list[str]:
    return [task["show"]["id"] for task in told["tasks"] if task["show"]["queue"] == queue]


def all_is_as_it_was_told() -> None:
    for release in releases():
        with opened(release) as (trio, told):
            # Their leases go on.
            for task in sorted(told["tasks"], key=lambda task: task["show"]["state"] not in ("claimed", "pending")):
                name = task["show"]["id"]
                check_same(task["show"], answer(trio, "task", "show", name), f"task {name}")
            for task in told["tasks"]:
                name = task["show"]["id"]
                check_same(task["history"], trio.rows("task", "history", name), f"history of {name}")
                if "payload" in task:
                    assert trio.baton("task", "payload", name, "-o", "json") == task["payload"], f"payload of {name}"
            for queue in told["queues"]:
                check_same(queue["settings"], answer(trio, "queue", "show", queue["name"])["settings"], queue["name"])


def work_goes_on() -> None:
    for release in releases():
        with opened(release) as (trio, told):
            newest = max(int(event["token"] or 0) for task in told["tasks"] for event in task["history"])
            check_keys(trio, told)
            decide(trio, told)
            done = work_off(trio)
            assert all(int(row["token"]) > newest for row in done.values()), "tokens grow"
            check_what_was_left(trio, told, done)
            for daemon in trio.daemons():
                assert daemon.terminate() == 0, daemon.said()
            check_on_disk(trio.folder)


def check_keys(trio: Trio, told: Told) -> None:
    """Checks that a used key still names its task and is refused with another payload."""
    line = {"payload": "42 EUR", "key": "order-4711"}
    again = json.loads(trio.baton("produce", "-q", "mail", "--json-lines", "-o", "jsonl", stdin=json.dumps(line)))
    assert again["duplicate"] and again["id"] in of_queue(told, "mail"), again
    trio.baton("produce", "-q", "mail", "--json-lines", stdin=json.dumps({**line, "payload": "42000 EUR"}), code=4)


def decide(trio: Trio, told: Told) -> None:
    """Frees the tasks that wait for an operator or for a distant time."""
    trio.baton("dead", "redrive", *in_state(told, "dead"), "--yes")
    trio.baton("task", "resume", *in_state(told, "held"))
    trio.baton("task", "cancel", *in_state(told, "delayed"), "--yes")
    trio.baton("queue", "resume", "asleep")


def work_off(trio: Trio) -> dict[str, dict[str, Any]]:
    """Consumes all tasks, including those whose leases must first expire. Returns them by id."""
    done: dict[str, dict[str, Any]] = {}
    queues = [flag for queue in trio.rows("queue", "ls", "--all") for flag in ("-q", queue["name"])]

    def finished() -> bool:
        echo = 'cat; cat "$BATON_CHECKPOINT_FILE" 2> /dev/null || true'
        rows = trio.rows("consume", *queues, "--wait", "1s", "--exec", echo, code=None)
        done.update((row["id"], row) for row in rows)
        return all(row["ready"] + row["claimed"] + row["blocked"] == 0 for row in trio.rows("queue", "ls", "--all"))
    await_condition(finished, 120, "all tasks are done")
    return done


def check_what_was_left(trio: Trio, told: Told, done: dict[str, dict[str, Any]]) -> None:
    waited = in_state(told, "ready", "claimed", "dead", "held") + told["unreported"]
    assert set(waited) <= set(done), f"never came: {set(waited) - set(done)}"
    assert not set(in_state(told, "done", "cancelled", "quarantined")) & set(done), "what had ended ran again"
    for task in in_state(told, "claimed"):
        assert done[task]["attempt"] == 2 and done[task]["expiries"] == 1, done[task]
    for task in in_state(told, "pending"):  # the claim that spawned it has ended
        assert answer(trio, "task", "show", task)["state"] == "void", task
    book, = of_queue(told, "books")
    assert done[book]["result"] == "a long bookpage 4", done[book]
    line = [int(done[task]["token"]) for task in of_queue(told, "line")]
    assert line == sorted(line), f"out of order: {line}"


run_cases([all_is_as_it_was_told, work_goes_on])
