#!/usr/bin/python3
"""A manager frees disk space once a backlog is finished, even after kill -9."""
from tests.harness.cluster import Cluster
from tests.harness.waiting import await_condition
from tests.integration.cases import run_cases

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


def work_off(cluster):
    cluster.produce("backlog", [f"{number:06}{'x' * PAYLOAD_BYTES}" for number in range(TASKS)])
    full = room_of(cluster.managers[0])
    assert full > TASKS * PAYLOAD_BYTES, f"{full} bytes keep {TASKS} payloads of {PAYLOAD_BYTES}"
    cluster.baton("consume", "-q", "backlog", "-n", str(TASKS), timeout=120)


def await_room(cluster):
    await_condition(lambda: room_of(cluster.managers[0]) < ROOM, 180, "the room is given back")


def a_backlog_that_was_worked_off_gives_its_room_back():
    with Cluster(managers=1) as cluster:
        work_off(cluster)
        await_room(cluster)


def a_manager_that_was_killed_gives_it_back_after_its_start():
    with Cluster(managers=1) as cluster:
        work_off(cluster)
        cluster.managers[0].kill()
        cluster.managers[0].start()
        await_room(cluster)
        cluster.produce("after", ["x"])


if __name__ == "__main__":
    run_cases([a_backlog_that_was_worked_off_gives_its_room_back,
               a_manager_that_was_killed_gives_it_back_after_its_start])
