"""The pieces of a checkpoint and the inbox outlive collection, the loss of a machine, a drain and a restore."""
import json

import pytest

from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon
from tests.harness.rest import ask, await_ready, new_claim, operate, post
from tests.harness.shards import held_by
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.backup.restore_test import back_up, cluster_on, restore
from tests.integration.copies.copies import await_stored, files_with

KEPT = ["the first piece;", "the second piece;", "the merged piece;", "the last piece;"]
pytestmark = pytest.mark.slow


def suspend_in_pieces(one: Daemon, other: Daemon) -> str:
    """One claim saves several pieces in each of two shards, and replaces one of them."""
    claim = new_claim(one, "q")
    saves = [(one, 0, KEPT[0]), (one, 1, KEPT[1]), (one, 2, "a replaced piece;"), (other, 2, KEPT[2])]
    for sequence, (manager, keep, text) in enumerate(saves, 1):
        assert operate(manager, claim, "checkpoint", keep=keep, checkpoint=text, sequence=sequence) == 200
    post(one.http, f"/tasks/{claim['taskId']}/messages/add?id=1", ["tea"])
    assert operate(one, claim, "release", keep=3, checkpoint=KEPT[3], sequence=5, news=1) == 200
    return claim["taskId"]


def check_goes_on(door: Daemon, task: str) -> None:
    for number, item in ((1, "tea"), (2, "cups")):
        post(door.http, f"/tasks/{task}/messages/add?id={number}", [item])
    claim, = json.loads(ask(door.http, "/api/v1/queues/q/claims?wait=30", {}, **{"Baton-Saved-Steps": "2"})[1])["claims"]
    read = [ask(door.http, f"/api/v1/tasks/{task}/checkpoint?token={claim['token']}&offset={len(''.join(KEPT[:index]))}")
            for index in range(claim["checkpointPieces"])]
    assert read == [(200, piece) for piece in KEPT]
    inbox = json.loads(ask(door.http, f"/api/v1/tasks/{task}/workflow")[1])["messages"]
    assert [message["value"] for message in inbox] == [["tea"], ["cups"]]
    assert operate(door, claim, "complete") == 200


@pytest.mark.cluster(centers=3, copies=3)
def test_pieces_survive_collection_and_the_machine_that_stored_them(cluster):
    owner, other, _ = cluster.managers
    shard, task = cluster.shards.owned_by(owner), suspend_in_pieces(owner, other)
    cluster.shards.churn(owner, 10)
    await_stored(KEPT[3], *cluster.managers, folder="store")
    assert not any(files_with(manager, "a replaced piece;", "store") for manager in cluster.managers)
    for daemon in (cluster.group.leader(), owner):
        daemon.kill()
    cluster.shards.await_keeper(shard, owner)
    check_goes_on(other, task)
    cluster.start()
    cluster.stop_and_verify()


@pytest.mark.cluster(managers=2, http=True)
def test_pieces_move_with_a_drained_manager(cluster):
    leaving, other = cluster.managers
    task = suspend_in_pieces(leaving, other)
    cluster.baton("manager", "drain", leaving.name)
    cluster.shards.await_rows(lambda shards: not held_by(leaving, shards), "it holds nothing")
    cluster.baton("manager", "remove", leaving.name)
    leaving.await_exit(0)
    check_goes_on(other, task)


@pytest.mark.cluster(managers=2, http=True)
def test_a_piece_that_is_lost_with_its_only_copy_is_reported(cluster):
    staying, lost = cluster.managers
    task = suspend_in_pieces(staying, lost)
    lost.terminate()
    await_condition(lambda: "down" in cluster.baton("manager", "ls"), PATIENCE, "it is down")
    cluster.baton("manager", "remove", lost.name, "--yes")
    assert ask(staying.http, f"/api/v1/tasks/{task}/checkpoint") == (200, KEPT[0])
    status, text = ask(staying.http, f"/api/v1/tasks/{task}/checkpoint?offset={len(KEPT[0] + KEPT[1])}")
    assert (status, json.loads(text)["code"]) == (500, "data_loss")


def test_a_backup_has_the_pieces_and_the_inbox():
    with Cluster(managers=2, http=True) as live:
        task = suspend_in_pieces(*live.managers)
        live.shards.churn(live.managers[0], 10)
        await_stored(KEPT[3], live.managers[0], folder="store")
        restore(back_up(live), live.folder / "out")
        with cluster_on(live.folder / "out") as restored:
            restored.start()
            await_ready(*restored.managers)
            check_goes_on(restored.door(), task)
