"""The center repairs and spreads copies by itself, and the managers spread the leads of topics."""
from collections import Counter

import pytest

from tests.harness.daemon import start
from tests.harness.load import Load
from tests.harness.rest import await_ready, submit
from tests.harness.shards import ShardRows, copies_of, held_by
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.copies.copies import await_stored
from tests.integration.moves.moves import check_no_error_logged, drain, listed


@pytest.mark.cluster(managers=4, copies=3)
def test_the_copies_of_a_dead_manager_are_made_anew_and_it_returns_to_a_new_shard(cluster):
    dead = cluster.managers[0]
    old = cluster.shards.owned_by(dead)
    tasks = submit(dead, "q", "before")
    dead.kill()
    cluster.baton("center", "set", "--repair-after", "1s")

    shards = cluster.shards.await_rest(lambda shards: not held_by(dead, shards), "the others have all copies")
    assert (shards[old]["sealed"], len(shards[old]["copies"]), listed(cluster, dead)["state"]) == (True, 3, "down")
    assert "reason=repair" in cluster.center.said()

    await_ready(dead.start())
    await_condition(lambda: f"copy deleted shard={old}" in dead.said(), PATIENCE, "it has deleted its old copy")
    assert cluster.shards.owned_by(dead) != old
    cluster.check_delivers("q", tasks | submit(dead, "q", "after"))
    check_no_error_logged(cluster)


@pytest.mark.slow
@pytest.mark.cluster(copies=3, manager_arguments=["--move-rate", "8KiB"])
def test_shards_that_are_written_faster_than_the_rate_spread_over_new_managers(cluster):
    busy = cluster.shards.owned_by(cluster.managers[0])
    with Load(cluster, rate=500):
        start(cluster.add_manager("m4"), cluster.add_manager("m5"))
        cluster.shards.await_even()
        assert "reason=balance" in cluster.center.said()
        drain(cluster, cluster.named(max(copies_of(cluster.shards.rows()[busy]))))
    check_no_error_logged(cluster)


@pytest.mark.slow
@pytest.mark.cluster(copies=3, manager_arguments=["--move-rate", "4KiB"])
def test_the_rate_does_not_hold_back_a_voter(cluster):
    owner, _, late = cluster.managers
    late.kill()
    cluster.shards.fill(owner, "q", 6)
    owner.restart()  # Its closed stretch now goes by transfer.
    await_ready(owner)
    cluster.shards.fill(owner, "q", 2)
    submit(owner, "q", "the last one")
    await_stored("the last one", late.start())


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_the_leads_of_topics_spread_again_after_a_rolling_restart(cluster):
    def are_even(shards: ShardRows) -> bool:
        return Counter(row["leader"] for row in shards.values() if not row["owner"]) == {"m1": 2, "m2": 2, "m3": 2}
    for number in range(6):
        cluster.baton("topic", "create", f"t{number}")
    for manager in cluster.managers:
        cluster.shards.await_ok()
        manager.terminate()
        await_ready(manager.start())
    cluster.shards.await_rest(are_even, "each leads two topics")


@pytest.mark.slow
@pytest.mark.cluster(copies=3, start=False)
def test_copies_that_share_a_zone_are_marked_until_there_is_a_third_zone(cluster):
    for manager, zone in zip(cluster.managers, ("east", "east", "west")):
        manager.arguments += ["--zone", zone]
    cluster.start()
    cluster.shards.await_rest(lambda shards: all(row["sharesZone"] for row in shards.values()), "all share a zone")
    new = cluster.add_manager("m4")
    new.arguments += ["--zone", "north"]
    await_ready(new.start())

    shards = cluster.shards.await_rest(lambda shards: not any(row["sharesZone"] for row in shards.values()), "none shares a zone")

    assert [sorted(copies_of(row, "zone").values()) for row in shards.values()] == [["east", "north", "west"]] * 4
