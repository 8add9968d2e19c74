"""Backups are restored as docs/runbooks/restore.md says: no token, task id or cursor comes twice."""
import subprocess

import pytest

from tests.harness.backups import back_up, restore
from tests.harness.rest import await_ready
from tests.harness.waiting import await_condition
from tests.integration.releases.directories import DIRECTORIES, answer, opened, stop_and_check
from tests.integration.restart.claiming import claim, complete


@pytest.mark.cluster(managers=1, http=True)
def test_a_worker_from_the_lost_time_completes_nothing(cluster):
    cluster.produce("open", ["x"])
    was_open = claim(cluster, "open")
    back_up(cluster)
    seen = [was_open]
    for generation in (None, 2, 511):
        if generation:
            restore(cluster, generation)
        cluster.produce("q", ["x"])
        task, token = claim(cluster, "q")
        assert all(old_task < task < 2**63 and old_token < token < 2**63 for old_task, old_token in seen), seen
        if generation:
            assert [complete(cluster, *old) for old in seen] == [409] * len(seen)
            assert answer(cluster, "center", "status")["generation"] == generation
        seen.append((task, token))
    history = cluster.rows("task", "history", was_open[0])
    assert [row["cause"] for row in history][:3] == ["created", "granted", "restored"]
    assert history[2]["time"] == (
        next(row["time"] for row in cluster.rows("events", "--task", was_open[0]) if row["cause"] == "restored"))
    assert claim(cluster, "open")[0] == was_open[0]

    # The flag may stay.
    cluster.center.restart()
    await_condition(lambda: "--restored does nothing" in cluster.center.said(), 30, "the center says so")
    await_ready(*cluster.daemons())
    assert complete(cluster, *seen[-1]) == 200
    events = cluster.rows("events", "--task", seen[-1][0])
    assert [int(event["cursor"].split(".")[0]) for event in events] == [
        row["index"] for row in cluster.rows("task", "history", seen[-1][0])]
    assert answer(cluster, "center", "status")["index"] < 2**53
    stop_and_check(cluster)


@pytest.mark.cluster(managers=1, center_arguments=["--snapshot-log-bytes", "1KiB"])
def test_a_center_that_is_restored_alone_gets_the_tasks_from_its_managers(cluster):
    tasks = cluster.produce("q", ["before"])
    back_up(cluster)
    tasks += cluster.baton("produce", "-q", "q", "--key", "k", stdin="keyed").split()
    tasks += cluster.produce("q", ["elsewhere"], managers=cluster.add_manager("m2").start().address)
    restore(cluster, None, [cluster.center])
    for manager in cluster.managers:
        manager.await_exit(1, 30)
        assert "start the center with --restored 2" in manager.said(), manager.said()
    restore(cluster, 2, [cluster.center])
    for manager in cluster.managers:
        manager.start()
    assert sorted(row["id"] for row in cluster.consume("q", 3)) == sorted(tasks)
    assert cluster.baton("produce", "-q", "q", "--key", "k", stdin="keyed").split() == tasks[1:2]

    restore(cluster, 2, [cluster.center])  # The number was used.
    for manager in cluster.managers:
        manager.await_exit(1, 30)
        assert "start the center with --restored 3" in manager.said(), manager.said()
    restore(cluster, 3, [cluster.center])
    for manager in cluster.managers:
        manager.start()
    assert sorted(row["id"] for row in cluster.consume("q", 3)) == sorted(tasks)
    cluster.baton("events")  # Reading the archive also writes out its buffer.
    stop_and_check(cluster)


@pytest.mark.cluster(managers=1, http=True)
def test_a_restore_without_the_flag_is_noticed(cluster):
    back_up(cluster)
    cluster.produce("q", ["x"])
    lost = claim(cluster, "q")
    restore(cluster, None)
    await_ready(*cluster.daemons())
    complete(cluster, *lost)
    assert f"a worker has the token {lost[1]}" in cluster.center.said(), cluster.center.said()
    read = subprocess.run(cluster.command("events", "--from", "100000.1"), capture_output=True, text=True, check=False)
    assert read.returncode != 0 and "start it with --restored N" in read.stderr, read


def test_the_flag_needs_level_6_and_a_number_in_range():
    with opened(DIRECTORIES / "0.2.0") as (cluster, _):
        center = cluster.center
        center.kill()
        arguments = center.arguments
        for number, code, words in ((1, 2, "--restored"), (512, 2, "--restored"), (2, 1, "add --finalize")):
            center.arguments = [*arguments, "--restored", str(number)]
            center.launch()
            center.await_exit(code, 30)
            assert words in center.said(), center.said()
        center.arguments.append("--finalize")
        center.start()
        task = cluster.produce("new", ["x"])
        assert [row["id"] for row in cluster.consume("new", 1)] == task
        assert answer(cluster, "center", "status")["generation"] == 2
