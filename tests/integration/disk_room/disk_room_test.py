"""A manager frees disk space once a backlog is finished, even after kill -9."""
import pytest

from tests.harness.waiting import await_condition
from tests.integration.disk_room.room import ROOM, room_of

TASKS = 400
PAYLOAD_BYTES = 200_000


def work_off(cluster):
    cluster.produce("backlog", [f"{number:06}{'x' * PAYLOAD_BYTES}" for number in range(TASKS)])
    full = room_of(cluster.managers[0])
    assert full > TASKS * PAYLOAD_BYTES, f"{full} bytes keep {TASKS} payloads of {PAYLOAD_BYTES}"
    cluster.baton("consume", "-q", "backlog", "-n", str(TASKS), timeout=120)


def await_room(cluster):
    await_condition(lambda: room_of(cluster.managers[0]) < ROOM, 180, "the room is given back")


@pytest.mark.cluster(managers=1)
def test_a_backlog_that_was_worked_off_gives_its_room_back(cluster):
    work_off(cluster)
    await_room(cluster)


@pytest.mark.cluster(managers=1)
def test_a_manager_that_was_killed_gives_it_back_after_its_start(cluster):
    work_off(cluster)
    cluster.managers[0].kill()
    cluster.managers[0].start()
    await_room(cluster)
    cluster.produce("after", ["x"])
