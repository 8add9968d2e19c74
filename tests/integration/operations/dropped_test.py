"""What a start cuts from the end of a log stays in a file, of which fsck and a metric tell until it is removed."""
import json
import shutil
import subprocess

import pytest

from tests.harness.paths import BIN
from tests.harness.rest import await_metrics, await_ready, metrics
from tests.harness.waiting import PATIENCE
from tests.integration.operations.log_damage import SECTOR, end_of_log, overwrite

METRIC = "baton_dropped_writes"


def notes(daemon):
    """The files that fsck has a note on, but for the open segment of an archive. It must find no damage."""
    done = subprocess.run([BIN / "baton", "fsck", "--data", daemon.data, "-o", "jsonl"], capture_output=True, text=True,
                          timeout=PATIENCE, check=False)
    rows = [json.loads(line) for line in done.stdout.splitlines()]
    assert done.returncode == 0 and rows[-1]["clean"], done.stdout + done.stderr
    return [row["file"] for row in rows if row["found"] == "note" and "/archive/" not in row["file"]]


def is_kept_and_told_until_removed(daemon, segment, text):
    assert notes(daemon) == [str(segment)]
    daemon.start()
    kept, = (daemon.data / "dropped").iterdir()
    assert kept.name.startswith(segment.name + ".from-") and text in kept.read_bytes(), kept
    assert "unfinished write dropped" in daemon.said() and str(kept) in daemon.said(), daemon.said()
    assert metrics(daemon.http)[METRIC] == 1
    assert daemon.terminate() == 0
    assert notes(daemon) == [str(kept)]
    daemon.start()
    assert metrics(daemon.http)[METRIC] == 1

    kept.unlink()

    await_metrics(daemon, {METRIC: 0})
    assert daemon.terminate() == 0
    assert notes(daemon) == []


@pytest.mark.cluster(managers=1, http=True)
def test_a_confirmed_task_that_damage_takes_from_a_manager_is_kept(cluster):
    manager = cluster.managers[0]
    await_ready(*cluster.daemons())
    cluster.produce("q", ["before"])
    assert metrics(manager.http)[METRIC] == 0
    cluster.center.kill()  # so that nobody else learns of the next task
    manager.pause()
    shutil.copytree(manager.data / "store", cluster.folder / "store")
    manager.resume()
    cluster.produce("q", ["x" * 4 * SECTOR + "the last task"])
    manager.kill()
    # However slow the kill was, the store has not yet recorded that the commit is synced.
    shutil.rmtree(manager.data / "store")
    shutil.move(cluster.folder / "store", manager.data)
    segment, data = end_of_log(manager)
    overwrite(segment, (len(data) // SECTOR - 2) * SECTOR, bytes(SECTOR))

    is_kept_and_told_until_removed(manager, segment, b"the last task")


@pytest.mark.cluster(managers=0, http=True)
def test_a_write_that_a_center_left_unfinished_is_kept(cluster):
    await_ready(cluster.center)
    cluster.center.kill()
    segment, data = end_of_log(cluster.center)
    overwrite(segment, (len(data) // SECTOR + 2) * SECTOR, b"a later sector")

    is_kept_and_told_until_removed(cluster.center, segment, b"a later sector")
