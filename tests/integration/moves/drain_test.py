"""A drained manager's tasks, results, logs and topics live on at the others."""
import shutil

import pytest

from tests.harness.agent_process import AgentProcess
from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon, start
from tests.harness.load import Load
from tests.harness.rest import ask, await_ready, new_claim, operate, submit
from tests.harness.shards import ShardRows, copies_of, held_by
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.copies.copies import await_stored
from tests.integration.moves.moves import check_no_error_logged, drain, listed


def remove_drained(cluster: Cluster, manager: Daemon) -> None:
    cluster.baton("manager", "remove", manager.name)
    manager.await_exit(0)


def leaves_nothing_behind(replicas: int) -> None:
    with Cluster(managers=replicas, copies=replicas) as cluster:
        leaving = cluster.managers[0]
        tasks = submit(leaving, "q", "it waits")
        done = new_claim(leaving, "done")
        assert operate(leaving, done, "complete", result="a result") == 200
        script, = submit(leaving, "scripts", "echo a line", taskType="SHELL")
        with AgentProcess(cluster, "agent", "-q", "scripts", "--allow", "shell", managers=leaving.address):
            cluster.baton("task", "wait", script, "--timeout", "100s")
        cluster.baton("topic", "create", "t")
        cluster.baton("topic", "publish", "t", stdin="before")
        cluster.baton("manager", "drain", leaving.name, code=4)
        new = cluster.add_manager("new").start()
        await_ready(new)
        cluster.shards.await_rest(bool, "all have their copies")
        assert listed(cluster, leaving)["drain"] is None
        cluster.baton("manager", "remove", leaving.name, code=4)

        def is_empty(shards: ShardRows) -> bool:
            for row in shards.values():
                assert sum(role != "standby" for role in copies_of(row, "role").values()) >= replicas, row
            return not held_by(leaving, shards)
        with Load(cluster) as load:
            cluster.baton("manager", "drain", leaving.name)
            cluster.shards.await_rows(is_empty, "it holds nothing")
            assert listed(cluster, leaving)["drain"] == "drained"
            remove_drained(cluster, leaving)
            load.await_progress()

        assert cluster.rows("task", "show", *tasks)[0]["manager"] in {manager.name for manager in cluster.managers[1:]}
        assert sum(row["tasks"] for row in cluster.rows("manager", "ls")) == 1
        cluster.check_delivers("q", tasks)
        assert ask(new.http, f"/api/v1/tasks/{done['taskId']}/result") == (200, "a result")
        assert "a line" in cluster.baton("task", "logs", script)
        cluster.baton("topic", "publish", "t", stdin="after")
        assert [row["payload"] for row in cluster.rows("topic", "read", "t")] == ["before", "after"]
        assert "reason=drain" in cluster.center.said()
        check_no_error_logged(cluster)
        cluster.stop_and_verify()


def test_a_drain_of_single_copies_leaves_nothing_behind():
    leaves_nothing_behind(1)


@pytest.mark.slow
def test_a_drain_of_one_of_three_copies_leaves_nothing_behind():
    leaves_nothing_behind(3)


@pytest.mark.slow
def test_after_a_cancel_the_manager_has_a_new_shard_and_can_get_its_old_one_back():
    for replicas in (1, 3):
        with Cluster(managers=replicas + 1, copies=replicas) as cluster:
            first, second = cluster.managers[:2]
            old = cluster.shards.owned_by(first)
            tasks = submit(first, "q", "before")
            drain(cluster, first)
            cluster.baton("manager", "drain", first.name, "--cancel")
            await_ready(first)
            assert cluster.shards.owned_by(first) != old
            tasks |= submit(first, "q", "after")
            drain(cluster, second)
            remove_drained(cluster, second)
            first.restart()
            assert old in held_by(first, cluster.shards.await_ok())
            cluster.check_delivers("q", tasks)
            check_no_error_logged(cluster)


@pytest.mark.slow
@pytest.mark.cluster(managers=2, copies=1)
def test_a_manager_that_is_down_is_drained_when_it_returns(cluster):
    leaving = cluster.managers[0]
    tasks = submit(leaving, "q", "a survivor")
    cluster.shards.churn(leaving, 10)
    await_stored("a survivor", leaving, folder="store")
    leaving.kill()
    cluster.await_down(leaving)
    cluster.baton("manager", "drain", leaving.name)
    assert listed(cluster, leaving)["drain"] == "draining"
    leaving.start()
    drain(cluster, leaving)
    remove_drained(cluster, leaving)
    cluster.check_delivers("q", tasks)
    check_no_error_logged(cluster)


@pytest.mark.slow
@pytest.mark.parametrize("megabytes", (3, 6))  # The second has a closed stretch.
@pytest.mark.cluster(managers=2, copies=1, manager_arguments=["--move-rate", "1KiB"])
def test_the_rate_holds_back_a_move_both_by_raft_and_by_transfer(cluster, megabytes):
    source, target = cluster.managers
    shard = cluster.shards.owned_by(source)
    for _ in range(megabytes):
        cluster.shards.fill(source, "q", 1)
    cluster.baton("manager", "drain", source.name)
    cluster.shards.await_rows(lambda shards: int(copies_of(shards[shard], "bytes").get(target.name, 0)), "the move has begun")
    with Load(cluster) as load:
        load.await_progress(400)
    assert int(copies_of(cluster.shards.rows()[shard], "bytes")[target.name]) < 2_500_000
    source.arguments[-1] = "4MiB"
    source.restart()
    drain(cluster, source)
    assert len(cluster.consume("q", 5 * megabytes)) == 5 * megabytes


@pytest.mark.slow
@pytest.mark.cluster(managers=2, copies=1)
def test_a_ledger_from_before_the_drain_finds_the_moved_shard(cluster):
    source, target = cluster.managers
    center, older = cluster.center, cluster.folder / "older"
    shard = cluster.shards.owned_by(source)
    tasks = submit(source, "q", "known")
    cluster.await_known("q", 1)
    center.terminate()
    shutil.copytree(center.data, older)
    cluster.start()
    tasks |= submit(source, "q", "unknown")
    drain(cluster, source)
    await_condition(lambda: f"copy deleted shard={shard}" in source.said(), PATIENCE, "the source has deleted it")
    for daemon in (source, target, center):
        daemon.terminate()
    shutil.rmtree(center.data)
    older.rename(center.data)
    center.arguments.append("--restored=2")

    start(center, source)
    await_ready(source)
    cluster.shards.await_state(shard, "unavailable")
    cluster.start()

    assert set(copies_of(cluster.shards.rows()[shard])) == {target.name}
    cluster.check_delivers("q", tasks)
    assert cluster.rows("center", "status")[0]["replicas"] == 1
