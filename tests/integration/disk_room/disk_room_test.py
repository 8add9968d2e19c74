#!/usr/bin/python3
"""A manager frees disk space once a backlog is finished, even after kill -9."""
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from trio import Trio, await_condition, run_cases  # noqa: E402  (the path must be set first)

TASKS = 400
PAYLOAD_BYTES = 200_000
MIB = 1 << 20
# The open log segment, the prepared one, a spare, the stretch of the last task, and LevelDB.
ROOM = 24 * MIB


def room_of(daemon):
    """Returns the total size of the files."""
    total = 0
    for path in daemon.data.rglob("*"):
        try:
            total += path.stat().st_size if path.is_file() else 0
        except FileNotFoundError:
            pass  # just removed by a compaction
    return total


def work_off(trio):
    trio.produce("backlog", [f"{number:06}{'x' * PAYLOAD_BYTES}" for number in range(TASKS)])
    full = room_of(trio.managers[0])
    assert full > TASKS * PAYLOAD_BYTES, f"{full} bytes keep {TASKS} payloads of {PAYLOAD_BYTES}"
    trio.baton("consume", "-q", "backlog", "-n", str(TASKS), timeout=120)


def await_room(trio):
    await_condition(lambda: room_of(trio.managers[0]) < ROOM, 180, "the room is given back")


def a_backlog_that_was_worked_off_gives_its_room_back():
    with Trio(managers=1) as trio:
        work_off(trio)
        await_room(trio)


def a_manager_that_was_killed_gives_it_back_after_its_start():
    with Trio(managers=1) as trio:
        work_off(trio)
        trio.managers[0].kill()
        trio.managers[0].start()
        await_room(trio)
        trio.produce("after", ["x"])


if __name__ == "__main__":
    run_cases([a_backlog_that_was_worked_off_gives_its_room_back,
               a_manager_that_was_killed_gives_it_back_after_its_start])
