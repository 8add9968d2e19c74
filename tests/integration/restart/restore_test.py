#!/usr/bin/python3
"""Backups are restored as docs/runbooks/restore.md says: no token, task id or cursor comes twice."""
import subprocess
from pathlib import Path

HERE = Path(__file__).resolve().parent
from tests.harness.backups import back_up, restore
from tests.harness.cluster import Cluster
from tests.harness.rest import ask, await_ready, post
from tests.harness.waiting import await_condition
from tests.integration.cases import run_cases
from tests.integration.releases.directories import DIRECTORIES, answer, opened, stop_and_check


def claim(cluster: Cluster, queue: str) -> tuple[int, int]:
    """Claims a task over HTTP, and returns its id and token."""
    await_ready(*(daemon for daemon in cluster.daemons() if daemon.alive()))
    (claimed,) = post(cluster.managers[0].http, f"/queues/{queue}/claims?wait=30&lease=10m", {})["claims"]
    return int(claimed["taskId"]), int(claimed["token"])


def complete(cluster: Cluster, task: int, token: int) -> int:
    return ask(cluster.managers[0].http, f"/api/v1/tasks/{task}/claims/{token}/complete", {})[0]


def a_worker_from_the_lost_time_completes_nothing() -> None:
    with Cluster(managers=1, http=True) as cluster:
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


def a_center_that_is_restored_alone_gets_the_tasks_from_its_managers() -> None:
    with Cluster(managers=1, center_arguments=["--snapshot-log-bytes", "1KiB"]) as cluster:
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


def a_restore_without_the_flag_is_noticed() -> None:
    with Cluster(managers=1, http=True) as cluster:
        back_up(cluster)
        cluster.produce("q", ["x"])
        lost = claim(cluster, "q")
        restore(cluster, None)
        await_ready(*cluster.daemons())
        complete(cluster, *lost)
        assert f"a worker has the token {lost[1]}" in cluster.center.said(), cluster.center.said()
        read = subprocess.run(cluster.command("events", "--from", "100000.1"), capture_output=True, text=True, check=False)
        assert read.returncode != 0 and "start it with --restored N" in read.stderr, read


def the_flag_needs_level_6_and_a_number_in_range() -> None:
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


if __name__ == "__main__":
    run_cases([a_worker_from_the_lost_time_completes_nothing, a_center_that_is_restored_alone_gets_the_tasks_from_its_managers,
               a_restore_without_the_flag_is_noticed, the_flag_needs_level_6_and_a_number_in_range])
