"""A leader whose disk is full or slow hands over to a voter that is well, and work goes on."""
import time
from collections.abc import Callable
from contextlib import AbstractContextManager
from datetime import datetime, timedelta
from itertools import dropwhile

import pytest

from tests.harness.background import Background
from tests.harness.cluster import Cluster
from tests.harness.load import Load
from tests.harness.rest import await_ready, submit
from tests.harness.shards import copies_of
from tests.harness.topics import check_numbers
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.centers.centers import start_on_data_of
from tests.integration.copies.sickness import (FULL, THREE_MACHINES, Machine, addresses_of, await_hand_over, create_topics_led_by,
                                               hand_overs, leader_first, machines_of)

pytestmark = pytest.mark.cluster(**THREE_MACHINES)

WATCH_SECONDS = 6  # Three times as long as a slow disk needs to count as sick.


def check_work_goes_on(cluster: Cluster, *machines: Machine) -> None:
    """Clients try the machines in this order. A task with a key is confirmed only once the ledger has it."""
    managers = addresses_of(*machines)
    tasks = [cluster.baton("produce", "-q", "work", "--timeout", "60s", *flags, stdin="x", managers=managers).strip()
             for flags in ([], ["--key", "k"])]
    assert sorted(row["id"] for row in cluster.consume("work", 2, managers=managers)) == sorted(tasks)


def await_lead_leaves(cluster: Cluster, sick: Machine, reason: str) -> None:
    cluster.group.await_rows("role", **{await_hand_over(sick.center, reason=reason): "leader"})


def test_a_center_with_a_full_disk_hands_over_and_cannot_be_given_the_lead(cluster):
    sick, *well = leader_first(cluster)
    with sick.full_disk():
        await_lead_leaves(cluster, sick, "disk full")
        check_work_goes_on(cluster, *well)
        cluster.baton("center", "transfer", sick.center.name, code=4, managers=addresses_of(*well))


def test_an_owner_with_a_full_disk_hands_its_shard_to_a_keeper_and_its_producer_moves(cluster):
    *well, sick = leader_first(cluster)
    shard = cluster.shards.owned_by(sick.manager)
    producer = Background(cluster.folder, "producer", cluster.command("produce", "-q", "q", managers=addresses_of(sick, *well)))
    producer.send(["before"])
    producer.await_lines(1)
    with sick.full_disk(FULL):
        keeper = await_hand_over(sick.manager, reason="disk full", shard=shard)
        assert cluster.shards.await_keeper(shard, sick.manager).name == keeper
        producer.send(["after"])
        tasks = dict(zip(producer.finish(), ["before", "after"]))
        assert {row["id"]: row["payload"] for row in cluster.consume("q", 2, managers=addresses_of(sick, *well))} == tasks


@pytest.mark.slow
def test_a_leader_of_a_topic_with_a_full_disk_hands_over(cluster):
    *well, sick = leader_first(cluster)
    topic, = create_topics_led_by(cluster, sick.manager, 1)
    with sick.full_disk(FULL):
        await_hand_over(sick.manager, reason="disk full", shard=cluster.topics.show(topic)["shard"])
        assert cluster.topics.publish(topic, [1], managers=addresses_of(*well)) == [1]
        assert cluster.topics.leader_of(topic) is not sick.manager


@pytest.mark.slow
def test_an_idle_manager_notices_that_its_disk_is_fast_again(cluster):
    sick, *_ = machines_of(cluster)
    with sick.slow_disk():
        await_condition(lambda: cluster.produce("q", ["x"]) and "handing over" in sick.manager.said(), 60, "it hands over")
        await_condition(lambda: all(row["leader"] and "behind" not in row["copies"] for row in cluster.shards.rows().values()), 60,
                        "its last write is done")
    # Without a sync, the verdict would last for a minute.
    await_condition(lambda: "disk slow" not in cluster.baton("manager", "ls"), 30, "its disk counts as fast")


@pytest.mark.slow
def test_a_worker_that_knows_only_the_sick_manager_stores_its_result(cluster):
    *well, sick = leader_first(cluster)
    shard = cluster.shards.owned_by(sick.manager)
    cluster.produce("q", ["x"], managers=addresses_of(*well))
    with sick.full_disk():
        cluster.shards.await_keeper(shard, sick.manager)
        row, = cluster.consume("q", 1, "--exec", "echo result", managers=sick.manager.address)
        assert (row["attempt"], row["outcome"]) == (1, "done")
        assert "clients are forwarded to other managers" in sick.manager.said()


@pytest.mark.slow
def test_a_manager_with_a_slow_disk_forwards_the_clients_that_know_no_other(cluster):
    sick, *_ = machines_of(cluster)  # The load begins at the first.
    shard = cluster.shards.owned_by(sick.manager)
    with Load(cluster), sick.slow_disk():
        await_hand_over(sick.manager, reason="disk slow", shard=shard)
        cluster.shards.await_keeper(shard, sick.manager)
        task, = cluster.produce("q", ["x"], managers=sick.manager.address)
        row, = cluster.consume("q", 1, "--exec", "echo result", managers=sick.manager.address)
        assert (row["id"], row["attempt"], row["outcome"]) == (task, 1, "done")
        cluster.check_delivers("rest", submit(sick.manager, "rest"))
        assert "taking the shard back" not in sick.manager.said()


@pytest.mark.slow
def test_a_manager_whose_disk_hangs_forwards_the_result_of_a_worker_that_knows_no_other(cluster):
    sick, well, _ = machines_of(cluster)
    shard = cluster.shards.owned_by(sick.manager)
    cluster.baton("center", "transfer", well.center.name)
    cluster.produce("q", ["x"], managers=well.manager.address)
    with Load(cluster), sick.slow_disk(120_000):
        cluster.shards.await_keeper(shard, sick.manager)
        row, = cluster.consume("q", 1, "--exec", "echo result", managers=sick.manager.address)
        assert (row["attempt"], row["outcome"]) == (1, "done")


def since_request(owner: Machine, shard: int) -> list[datetime]:
    """When the owner asked for its shard, and each time that it has lost the lead since."""
    lines = dropwhile(lambda line: "taking the shard back" not in line, owner.manager.said().splitlines())
    return [datetime.fromisoformat(line.split()[0]) for line in lines
            if "taking the shard back" in line or line.endswith(f"lead lost shard={shard}")]


def check_takes_its_shard_back_for_a_minute(sicken: Callable[[Machine], AbstractContextManager[None]]) -> None:
    with Cluster(**THREE_MACHINES, start=False) as cluster:
        start_on_data_of(cluster, "0.3.0")  # Nothing is forwarded until the upgrade is finalized.
        cluster.baton("center", "set", "--replicas", 3)
        cluster.shards.await_rows(lambda shards: all(len(copies_of(row)) == 3 for row in shards.values()), "each has three copies")
        cluster.shards.await_ok()
        well, _, sick = machines_of(cluster)
        shard = cluster.shards.owned_by(sick.manager)
        with Load(cluster), sicken(sick):
            await_hand_over(sick.manager, shard=shard)
            cluster.shards.await_keeper(shard, sick.manager)
            cluster.produce("lone", ["x"], managers=well.manager.address)
            row, = cluster.consume("lone", 1, "--exec", "echo result", managers=sick.manager.address)
            assert (row["attempt"], row["outcome"]) == (1, "done")
            assert "taking the shard back" in sick.manager.said()
            await_condition(lambda: len(since_request(sick, shard)) > 1, 90, "it loses the lead again")
            asked, lost = since_request(sick, shard)
            assert lost - asked >= timedelta(seconds=59.9), (asked, lost)


@pytest.mark.slow
def test_a_manager_with_a_slow_disk_that_cannot_forward_takes_its_shard_back():
    check_takes_its_shard_back_for_a_minute(Machine.slow_disk)


@pytest.mark.slow
def test_a_manager_with_a_full_disk_that_cannot_forward_takes_its_shard_back():
    check_takes_its_shard_back_for_a_minute(Machine.full_disk)


@pytest.mark.slow
def test_a_machine_with_a_slow_disk_hands_over_all_that_it_leads_under_load(cluster):
    sick, *well = machines_of(cluster)  # The load begins at the first.
    shard = cluster.shards.owned_by(sick.manager)
    topic, = create_topics_led_by(cluster, sick.manager, 1)
    shard_of_topic = cluster.topics.show(topic)["shard"]
    cluster.topics.publish(topic, [1])
    cluster.baton("center", "transfer", sick.center.name)
    with Load(cluster) as load, sick.slow_disk():
        await_lead_leaves(cluster, sick, "disk slow")
        for led in (shard, shard_of_topic):
            await_hand_over(sick.manager, reason="disk slow", shard=led)
            cluster.shards.await_keeper(led, sick.manager)
        load.await_progress(200)
        for noun in ("center", "manager", "shard", "topic"):
            await_condition(lambda: "disk slow" in cluster.baton(noun, "ls"), 60, f"{noun} ls names the disk")
        check_work_goes_on(cluster, sick, *well)
        assert cluster.topics.publish(f"{topic} --timeout 60s", [2]) == [2]
        check_numbers(cluster.topics.read(topic), 1, 2)
        cluster.baton("center", "transfer", sick.center.name, code=4, managers=addresses_of(*well))


@pytest.mark.slow
def test_a_sick_leader_passes_over_a_voter_that_was_sick_a_moment_ago(cluster):
    sick, recovered, well = leader_first(cluster)
    shard = cluster.shards.owned_by(sick.manager)
    with recovered.full_disk():
        recovered.await_full()
        await_hand_over(recovered.manager, reason="disk full")
    await_ready(recovered.center)
    with sick.full_disk():
        assert await_hand_over(sick.center, reason="disk full") == well.center.name
        assert await_hand_over(sick.manager, reason="disk full", shard=shard) == well.manager.name
        check_work_goes_on(cluster, sick, recovered, well)


@pytest.mark.slow
def test_a_sick_leader_passes_over_a_voter_that_is_down(cluster):
    sick, dead, well = leader_first(cluster)
    shard = cluster.shards.owned_by(sick.manager)
    dead.kill()
    cluster.await_down(dead.manager)
    with sick.full_disk():
        assert await_hand_over(sick.center, reason="disk full") == well.center.name
        assert await_hand_over(sick.manager, reason="disk full", shard=shard) == well.manager.name


@pytest.mark.slow
def test_a_machine_is_handed_no_lead_until_it_has_been_well_for_a_minute(cluster):
    def takes_the_lead() -> bool:
        cluster.baton("center", "transfer", sick.center.name, code=None)
        return cluster.group.leader() is sick.center

    sick, *well = leader_first(cluster)
    shard = cluster.shards.owned_by(sick.manager)
    with sick.full_disk():
        await_lead_leaves(cluster, sick, "disk full")
        cluster.shards.await_keeper(shard, sick.manager)
    until = time.monotonic() + 40  # The rest of the minute is slack for a busy machine.
    with Load(cluster, rate=100) as load:
        while time.monotonic() < until:
            cluster.baton("center", "transfer", sick.center.name, code=4, managers=addresses_of(*well))
            assert cluster.shards.rows()[shard]["leader"] != sick.manager.name
            load.await_progress(200)
        cluster.shards.await_ok()
        await_condition(takes_the_lead, PATIENCE, "it may lead again")
    assert [len(hand_overs(daemon)) for daemon in sick.daemons] == [1, 1]
    cluster.stop_and_verify()


@pytest.mark.slow
def test_nobody_hands_over_if_all_disks_are_equally_slow(cluster):
    with Load(cluster) as load:
        first, second, third = machines_of(cluster)
        with first.slow_disk(150), second.slow_disk(150), third.slow_disk(150):
            load.await_progress(200 * WATCH_SECONDS)
            assert [fields for daemon in cluster.daemons() for fields in hand_overs(daemon)] == []


@pytest.mark.slow
def test_the_last_machine_whose_disk_fills_keeps_its_leads_and_delivers(cluster):
    last, first, second = leader_first(cluster)
    cluster.produce("q", range(WATCH_SECONDS), managers=last.manager.address)
    cluster.await_known("q", WATCH_SECONDS)
    with first.full_disk(), second.full_disk():
        first.await_full()
        second.await_full()
        cluster.consume("q", 1, "--exec", "sleep 1")  # Meanwhile the last one hears of them.
        with last.full_disk():
            last.await_full()
            cluster.consume("q", WATCH_SECONDS - 1, "--exec", "sleep 1")
            assert [hand_overs(daemon) for daemon in last.daemons] == [[], []]


@pytest.mark.slow
def test_a_sick_voter_still_wins_an_election(cluster):
    well, first, second = leader_first(cluster)
    tasks = submit(well.manager, "q")
    cluster.await_known("q", 1)
    with first.full_disk(), second.full_disk():
        first.await_full()
        second.await_full()
        well.kill()
        cluster.shards.await_rows(lambda shards: all(row["leader"] in (first.manager.name, second.manager.name) for row in shards.values()),
                             "the sick ones lead all shards")
        cluster.check_delivers("q", tasks)
