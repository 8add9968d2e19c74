"""On a disk of 400 MiB, a manager collects before it refuses, and its refusal names what takes the room."""
import shutil
import subprocess
from pathlib import Path
from types import SimpleNamespace

import pytest

from tests.harness.rest import ask
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.disk_room.room import MIB, ROOM, room_of

BALLAST = 16 * MIB
MOUNT = 'mount -t tmpfs -o size=400M none "$0"; exec "$@"'
REPORTS = ["x" * 500_000] * 40
ONE_COPY = {"managers": 1, "copies": 1, "start": False, "disk_floor": ()}


def start_on_small_disks(cluster):
    """Gives each manager a disk in a mount namespace of its own. Returns the paths under which the test sees these disks."""
    for manager in cluster.managers:
        (disk := cluster.folder / f"disk-{manager.name}").mkdir()
        manager.data = disk / "data"
        manager.prefix = ["unshare", "--map-root-user", "--mount", "sh", "-ec", MOUNT, str(disk)]
        if subprocess.run([*manager.prefix, "true"], check=False).returncode != 0:
            pytest.skip("may not mount a file system")
    cluster.start()
    return [Path(f"/proc/{manager.process.pid}/root{manager.data.parent}") for manager in cluster.managers]


def await_refusal(manager, words):
    def is_refused():
        status, text = ask(manager.http, "/api/v1/tasks", {"queue": "reports", "payload": "x"})
        return status >= 400 and "nearly full" in text and words in text

    await_condition(is_refused, PATIENCE, f"a refusal says '{words}'")


@pytest.mark.parametrize("cluster", [ONE_COPY, {**ONE_COPY, "managers": 3, "copies": 3}], indirect=True, ids=["one copy", "three copies"])
def test_finished_tasks_with_small_results_never_fill_the_disk(cluster):
    disks = start_on_small_disks(cluster)
    for _ in range(22):
        tasks = cluster.produce("reports", REPORTS)
        cluster.baton("consume", "-q", "reports", "-n", len(tasks), "--exec", "wc -c")

    assert not any("disk almost full" in manager.said() for manager in cluster.managers)
    most = BALLAST + len(disks) * ROOM
    await_condition(lambda: all(room_of(SimpleNamespace(data=disk)) < most for disk in disks), 60, "the room is given back")
    assert cluster.baton("task", "result", tasks[0]).strip() == "500000"


@pytest.mark.parametrize("cluster", [ONE_COPY], indirect=True, ids=["one copy"])
def test_a_refusal_names_a_backlog_and_then_the_files_of_another_program(cluster):
    [disk], [manager] = start_on_small_disks(cluster), cluster.managers
    while cluster.run("produce", "-q", "reports", "--timeout", "5s", stdin="".join(f"{report}\n" for report in REPORTS))[0] == 0:
        pass
    await_refusal(manager, "the room is taken by waiting or dead tasks (3")

    cluster.baton("queue", "purge", "reports", "--yes")
    await_condition(lambda: room_of(SimpleNamespace(data=disk)) < BALLAST + ROOM, 60, "the room is given back")
    # Even if the manager frees all that it still has, the free space stays below its floor of 64 MiB.
    (disk / "film").write_bytes(bytes(shutil.disk_usage(disk).free - 20 * MIB))
    await_refusal(manager, "the room is taken by other programs' files (3")
