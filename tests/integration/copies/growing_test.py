"""Shards get their copies while they work, and the copies are spread evenly."""
import json
import subprocess

import pytest

from tests.harness.cluster import Cluster
from tests.harness.daemon import start
from tests.harness.load import Load
from tests.harness.rest import ask, failed_checks, metrics, new_claim, operate, submit
from tests.harness.shards import ShardRows, copies_of
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.centers.centers import start_on_data_of
from tests.integration.centers.manual import follow
from tests.integration.centers.mishaps import stalled
from tests.integration.copies.copies import await_stored, check_refuses
from tests.integration.releases.directories import DIRECTORIES


def have_three_voters(shards: ShardRows) -> bool:
    return all(row["state"] == "ok" and len(row["copies"]) == 3 for row in shards.values() if row["owner"])


@pytest.mark.cluster(copies=1)
def test_survivors_results_and_a_sealed_shard_get_their_copies_under_load(cluster):
    owner, other, _ = cluster.managers
    tasks = submit(owner, "q", "in a sealed shard")
    sealed = cluster.shards.owned_by(owner)
    cluster.center.terminate()
    cluster.center.arguments.append("--restored=2")
    cluster.center.start()
    cluster.shards.await_rows(lambda shards: shards[sealed]["sealed"], "it is sealed")
    cluster.start()
    tasks |= submit(owner, "q", "a survivor")
    done = new_claim(owner, "done")
    assert operate(owner, done, "complete", result="a surviving result") == 200
    cluster.shards.churn(owner)
    await_stored("a survivor", owner, folder="store")
    with Load(cluster, rate=1000) as load:
        follow(cluster, "Growing to three copies")
        cluster.shards.await_rows(have_three_voters, "each has three voters")
        owner.wipe()
        load.await_progress()
    cluster.check_delivers("q", tasks)
    assert ask(other.http, f"/api/v1/tasks/{done['taskId']}/result") == (200, "a surviving result")


def grows(release: str) -> None:
    told = json.loads((DIRECTORIES / release / "told.json").read_text())
    payloads = {task["show"]["id"]: task["payload"] for task in told["tasks"] if "payload" in task and task["show"]["state"] != "pending"}
    with Cluster(copies=1, start=False) as cluster:
        start_on_data_of(cluster, release)
        cluster.baton("center", "set", "--replicas", 3, code=1)
        with Load(cluster) as load:
            follow(cluster, "Growing to three copies")
            for manager in cluster.managers:
                cluster.shards.await_rows(have_three_voters, "each has three voters")
                manager.kill()
                load.await_progress()
                assert {task: cluster.baton("task", "payload", task, "-o", "json") for task in payloads} == payloads
                manager.start()
                cluster.await_up()


@pytest.mark.slow
def test_data_of_0_1_0_gets_its_copies_under_load():
    grows("0.1.0")


@pytest.mark.slow
def test_data_of_level_5_gets_its_copies_under_load():
    grows("0.2.0")


@pytest.mark.slow
@pytest.mark.cluster(copies=1)
def test_a_shard_confirms_alone_and_is_degraded_until_both_copies_have_caught_up(cluster):
    owner, _, late = cluster.managers
    shard = cluster.shards.owned_by(owner)
    with Load(cluster) as load, stalled(late):
        cluster.baton("center", "set", "--replicas", 3)
        cluster.shards.await_rows(lambda shards: copies_of(shards[shard]).get("m2") == "up", "one has caught up")
        load.await_progress(200)
        row = cluster.shards.rows()[shard]
        assert (row["state"], copies_of(row, "role")["m2"]) == ("degraded", "standby")
        cluster.baton("manager", "can-stop", owner.name, code=4)
    cluster.shards.await_ok_after_stall()


@pytest.mark.slow
@pytest.mark.cluster(copies=3, start=False)
def test_a_new_shard_takes_no_task_before_it_has_three_voters(cluster):
    first, second, _ = cluster.managers
    start(cluster.center, first, second)
    await_condition(lambda: failed_checks(first) == {"shard"}, PATIENCE, "only its shard is not ready")
    check_refuses(first)
    cluster.start()
    cluster.check_delivers("q", submit(first, "q"))


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_five_managers_hold_three_copies_each_and_make_up_for_one_that_is_removed(cluster):
    with Load(cluster):
        start(cluster.add_manager("m4"), cluster.add_manager("m5"))
        cluster.shards.await_even()
        await_condition(lambda: any("copy deleted" in manager.said() for manager in cluster.managers), PATIENCE, "one has moved")
        cluster.managers[3].wipe()
        cluster.await_down(cluster.managers[3])
        cluster.baton("manager", "remove", "m4")
        cluster.shards.await_even()
    cluster.stop_and_verify()


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_a_move_whose_target_is_lost_leaves_no_shard_degraded(cluster):
    for manager in cluster.managers:
        cluster.shards.fill(manager, "backlog", 30)
    target = cluster.add_manager("m4").start()
    cluster.shards.await_rows(lambda shards: any(len(row["copies"]) == 4 for row in shards.values()), "a copy moves")
    target.wipe()
    cluster.await_down(target)
    cluster.baton("manager", "remove", target.name)
    cluster.shards.await_ok()


@pytest.mark.slow
@pytest.mark.cluster(copies=1)
def test_copies_that_are_added_under_full_load_become_voters(cluster):
    with subprocess.Popen(cluster.command("bench", "cycle", "--duration", "30s"), stdout=subprocess.PIPE, text=True) as bench:
        await_condition(lambda: metrics(cluster.center.http)["baton_tasks_created_total"] > 100_000, PATIENCE, "the load is there")
        cluster.baton("center", "set", "--replicas", 3)
        cluster.shards.await_rows(have_three_voters, "each has three voters")
        assert bench.poll() is None, "they voted only after the load"
        cluster.managers[0].kill()
        said = bench.communicate()[0]
        assert bench.returncode == 0, said
    cluster.start()
    cluster.stop_and_verify()
