#!/usr/bin/python3
"""The center repairs and spreads copies by itself, and the managers spread the leads of topics."""
from collections import Counter

from moves import Moves, held_by
from copies import Shards, await_stored, copies_of, submit
from centers import Load, run, start
from operator_tools import PATIENCE, await_ready, expect
from trio import await_condition


def the_copies_of_a_dead_manager_are_made_anew_and_it_returns_to_a_new_shard() -> None:
    with Moves(managers=4) as cluster:
        dead = cluster.managers[0]
        old = cluster.shard_of(dead)
        tasks = submit(dead, "q", "before")
        dead.kill()
        cluster.baton("center", "set", "--repair-after", "1s")

        shards = cluster.await_rest(lambda shards: not held_by(dead, shards), "the others have all copies")
        expect((shards[old]["sealed"], len(shards[old]["copies"]), cluster.listed(dead)["state"]), (True, 3, "down"))
        assert "reason=repair" in cluster.center.said()

        await_ready(dead.start())
        await_condition(lambda: f"copy deleted shard={old}" in dead.said(), PATIENCE, "it has deleted its old copy")
        assert cluster.shard_of(dead) != old
        cluster.check_delivers("q", tasks | submit(dead, "q", "after"))
        cluster.check_no_error_logged()


def shards_that_are_written_faster_than_the_rate_spread_over_new_managers() -> None:
    with Moves(manager_arguments=["--move-rate", "8KiB"]) as cluster:
        busy = cluster.shard_of(cluster.managers[0])
        with Load(cluster, rate=500):
            start(cluster.add_manager("m4"), cluster.add_manager("m5"))
            cluster.await_even()
            assert "reason=balance" in cluster.center.said()
            cluster.drain(cluster.named(max(copies_of(cluster.shards()[busy]))))
        cluster.check_no_error_logged()


def the_rate_does_not_hold_back_a_voter() -> None:
    with Moves(manager_arguments=["--move-rate", "4KiB"]) as cluster:
        owner, _, late = cluster.managers
        late.kill()
        cluster.fill(owner, "q", 6)
        owner.restart()  # Its closed stretch now goes by transfer.
        await_ready(owner)
        cluster.fill(owner, "q", 2)
        submit(owner, "q", "the last one")
        await_stored("the last one", late.start())


def the_leads_of_topics_spread_again_after_a_rolling_restart() -> None:
    def are_even(shards: Shards) -> bool:
        return Counter(row["leader"] for row in shards.values() if not row["owner"]) == {"m1": 2, "m2": 2, "m3": 2}
    with Moves() as cluster:
        for number in range(6):
            cluster.baton("topic", "create", f"t{number}")
        for manager in cluster.managers:
            cluster.await_ok()
            manager.terminate()
            await_ready(manager.start())
        cluster.await_rest(are_even, "each leads two topics")


def copies_that_share_a_zone_are_marked_until_there_is_a_third_zone() -> None:
    with Moves(start=False) as cluster:
        for manager, zone in zip(cluster.managers, ("east", "east", "west")):
            manager.arguments += ["--zone", zone]
        cluster.start()
        cluster.await_rest(lambda shards: all(row["sharesZone"] for row in shards.values()), "all share a zone")
        new = cluster.add_manager("m4")
        new.arguments += ["--zone", "north"]
        await_ready(new.start())

        shards = cluster.await_rest(lambda shards: not any(row["sharesZone"] for row in shards.values()), "none shares a zone")

        expect([sorted(copies_of(row, "zone").values()) for row in shards.values()], [["east", "north", "west"]] * 4)


run([the_copies_of_a_dead_manager_are_made_anew_and_it_returns_to_a_new_shard],
    slow=[shards_that_are_written_faster_than_the_rate_spread_over_new_managers, the_rate_does_not_hold_back_a_voter,
          the_leads_of_topics_spread_again_after_a_rolling_restart, copies_that_share_a_zone_are_marked_until_there_is_a_third_zone])
