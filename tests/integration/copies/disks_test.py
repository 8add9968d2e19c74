"""Every copy collects, one that was away gets what it lacks, and one slow or full disk holds up no other."""
import time
from concurrent.futures import ThreadPoolExecutor, wait

import pytest

from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon, set_flag
from tests.harness.load import Load
from tests.harness.rest import ask, await_metrics, failed_checks, new_claim, operate, submit
from tests.harness.shards import checked, copies_of
from tests.harness.waiting import PATIENCE, await_condition
from tests.harness.worker import Worker
from tests.integration.centers.mishaps import stalled
from tests.integration.copies.copies import NO_ROOM, await_stored, check_refuses, files_with
from tests.integration.disk_room.room import MIB, ROOM, room_of


def check_no_disk_grows(cluster: Cluster, *managers: Daemon) -> None:
    """Sends 1.2 GB through them, of which each may hold a quarter at most."""
    for turn in range(60):
        cluster.shards.churn(managers[turn % len(managers)])
        rooms = {manager.name: room_of(manager) // MIB for manager in managers}
        assert max(rooms.values()) < 300, f"MiB after {turn + 1} turns: {rooms}"
    await_room(*managers)


def await_room(*managers: Daemon) -> None:
    await_condition(lambda: max(map(room_of, managers)) < 3 * ROOM, 180, "the room is given back")


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_no_disk_grows_under_steady_load(cluster):
    check_no_disk_grows(cluster, *cluster.managers)
    cluster.stop_and_verify()


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_no_disk_grows_while_a_manager_is_away_and_it_catches_up_by_transfer(cluster):
    owner, other, away = cluster.managers
    kept = cluster.shards.fill(away, "kept", 100)
    away.kill()
    tasks = submit(owner, "q", "a survivor")
    cluster.baton("consume", "-q", "kept", "-n", len(kept))  # Its keeper has to collect these.
    check_no_disk_grows(cluster, owner, other)
    cluster.start()
    away.await_said("caught up by transfer")
    await_stored("a survivor", away, folder="store")
    await_room(away)
    cluster.check_delivers("q", tasks)
    cluster.stop_and_verify()


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_an_interrupted_transfer_goes_on_at_another_leader_and_sends_nothing_twice(cluster):
    def written(text: str) -> dict[str, int]:
        return {path.name: path.stat().st_mtime_ns for path in files_with(away, text)}

    owner, other, away = cluster.managers
    shard = cluster.shards.owned_by(owner)
    tasks = submit(owner, "q", "had before")
    cluster.shards.fill(owner, "backlog", 10)
    tasks |= submit(owner, "q", "had last")
    await_stored("had last", away)
    away.terminate()
    before, room = written("had before"), room_of(away)
    cluster.shards.fill(owner, "backlog", 10)
    tasks |= submit(owner, "q", "sent first")
    for _ in range(4):
        cluster.shards.fill(owner, "backlog", 100)
    # Raft itself would send what follows the newest collected stretch.
    cluster.shards.churn(owner)
    tasks |= submit(owner, "q", "a survivor")
    cluster.shards.churn(owner)
    await_stored("a survivor", owner, other, folder="store")

    away.launch()
    await_condition(lambda: room_of(away) > room + 60 * MIB, PATIENCE, "the transfer is under way")
    away.kill()
    first, end = written("sent first"), int(checked(away)[shard]["durable_end"])
    owner.terminate()
    assert before and first and end < int(checked(owner)[shard]["durable_end"]), "it was not interrupted"
    away.arguments.append("--trust-tail")  # The kill may have torn a write.
    away.start().await_said("caught up by transfer")

    cluster.check_delivers("q", tasks)
    assert (written("had before"), written("sent first")) == (before, first)
    cluster.start()
    cluster.stop_and_verify()


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_nothing_is_confirmed_while_only_one_disk_has_it(cluster):
    with ThreadPoolExecutor(4) as pool:
        owner, second, third = cluster.managers
        done, saved, plain = (new_claim(owner, "claimed") for _ in range(3))
        with stalled(second), stalled(third):
            asked = [pool.submit(lambda: ask(owner.http, "/api/v1/tasks", {"queue": "q"})[0]),
                     pool.submit(operate, owner, done, "complete", result="the result"),
                     pool.submit(operate, owner, saved, "checkpoint", checkpoint="half")]
            statuses = [one.result() for one in wait(asked, timeout=3).done]
            assert set(statuses) <= {429, 503}, statuses
            check_refuses(owner)
            assert operate(owner, plain, "complete") == 200
        cluster.shards.await_ok_after_stall()
        assert operate(owner, done, "complete", result="the result") == 200


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_a_disk_that_stalls_for_5_s_ends_no_claim_and_moves_only_its_own_shard(cluster):
    with Load(cluster) as load:
        cluster.produce("held", ["x"])
        worker = Worker(cluster, "held", "-n", 1, "--lease", "3s", command="until [ -e {ended} ]; do sleep 0.1; done").await_begun()
        load.await_progress(2200)  # No lease expires in the first 10 s of a term.
        for slow in cluster.managers:
            before = cluster.shards.rows()
            other = next(manager for manager in cluster.managers if manager is not slow)
            with stalled(slow):
                began = time.monotonic()
                while time.monotonic() < began + 5:
                    cluster.check_delivers("q", submit(other, "q"))
                    load.await_progress()
            for shard, row in cluster.shards.await_ok_after_stall().items():
                # One term for a keeper, and one for the way back.
                assert int(row["term"]) <= int(before[shard]["term"]) + 2 * (row["owner"] == slow.name), (before, row)
        worker.ended.touch()
        assert [(row["attempt"], row["outcome"]) for row in worker.finish(0)[0]] == [(1, "done")]


@pytest.mark.cluster(copies=3)
def test_a_copy_that_is_behind_raises_the_alarm_and_lets_no_other_stop(cluster):
    with Load(cluster):
        owner, _, slow = cluster.managers
        shard = cluster.shards.owned_by(owner)
        with stalled(slow):
            row = cluster.shards.await_state(shard, "degraded")
            assert copies_of(row)[slow.name] == "behind"
            cluster.baton("manager", "can-stop", "m2", code=4)
        await_metrics(cluster.center, {'baton_shards{state="degraded"}': 0})
        cluster.baton("manager", "can-stop", "m2")


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_a_full_disk_holds_up_no_other_manager_until_a_majority_needs_it(cluster):
    owner, other, full = cluster.managers
    shard = cluster.shards.owned_by(owner)
    full.terminate()
    set_flag(full, "--disk-free-min", NO_ROOM)
    full.start()
    await_condition(lambda: "disk" in failed_checks(full), PATIENCE, "it knows")
    with Load(cluster):
        tasks = submit(owner, "q", "finds no room")
        cluster.shards.await_state(shard, "degraded")
        assert files_with(full, "finds no room") == []
    claim = new_claim(owner, "claimed")

    other.kill()
    cluster.await_down(other)
    check_refuses(owner)
    assert operate(owner, claim, "complete") == 200

    full.kill()
    set_flag(full, "--disk-free-min", "16MiB")
    cluster.start()
    cluster.check_delivers("q", tasks)
    cluster.stop_and_verify()
