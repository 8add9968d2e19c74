"""Events and tombstones age by the cluster's calendar, not by the clock of one machine."""
import itertools
from collections.abc import Iterable

import pytest

from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon
from tests.harness.topics import check_numbers, column, span
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.copies.copies import await_stored
from tests.rig.faults import COMPILER, Clock, set_clock

pytestmark = [pytest.mark.cluster(copies=3, variables_of=lambda folder, name: Clock(folder, name).variables),
              pytest.mark.skipif(not COMPILER, reason="no C compiler")]

HOUR, DAY = 3600, 24 * 3600
FILLER = {"entity": "filler", "payload": "x" * 200_000}  # 30 of them close a stretch


def set_clocks(seconds: int, daemons: Iterable[Daemon]) -> None:
    for daemon in daemons:
        set_clock(daemon.variables["RIG_CLOCK"], seconds)


def restart_at(cluster: Cluster, seconds: int) -> None:
    """Sets all clocks while all are down, since a leader that runs on pauses between the steps of retention."""
    with cluster.without(*cluster.daemons()):
        set_clocks(seconds, cluster.daemons())


def await_offsets(cluster: Cluster, topic: str, offsets: list[int]) -> None:
    await_condition(lambda: column(cluster.topics.read(topic), "offset") == offsets, PATIENCE, f"{topic} has only {offsets}")


@pytest.mark.slow
@pytest.mark.parametrize("machine, seconds", itertools.product(("leader", "center", "center leader"), (3 * DAY, -3 * DAY)))
def test_one_machine_whose_clock_is_days_off_deletes_nothing(cluster, machine, seconds):
    """Each new event pushes an old one over the limit of bytes, which shows that retention has looked."""
    cluster.topics.run("create t --keep-age 5m --keep-bytes 950000")  # The age is looked at every 3 s.
    cluster.topics.publish("t", [event := "x" * 100_000] * 10)
    wrong = [cluster.center if role == "center" else cluster.topics.leader_of("t") for role in machine.split()]
    set_clocks(seconds, wrong)
    for first in span(2, 11):
        if first == 7:
            with cluster.without(*wrong):
                pass
        if first == 10:
            restart_at(cluster, 0)  # Events that got the time of a slow clock would be days old now.
        cluster.topics.publish("t", [event])
        cluster.topics.await_topic("t", first=first)
    assert column(cluster.topics.read("t"), "offset") == span(11, 20)


@pytest.mark.slow
@pytest.mark.parametrize("seconds", (3 * DAY, -3 * DAY))
def test_a_wrong_clock_that_the_center_and_a_manager_share_deletes_nothing_while_another_is_away(cluster, seconds):
    cluster.topics.run("create t --keep-age 5m --keep-bytes 950000")
    cluster.topics.publish("t", [event := "x" * 100_000] * 10)
    leader = cluster.topics.leader_of("t")
    set_clocks(seconds, [cluster.center, leader])
    cluster.others(leader)[0].kill()
    for first in span(2, 11):
        if first == 9:
            restart_at(cluster, 0)
        cluster.topics.publish("t", [event])
        cluster.topics.await_topic("t", first=first)
    assert column(cluster.topics.read("t"), "offset") == span(11, 20)


@pytest.mark.slow
def test_events_go_when_all_clocks_say_that_they_are_too_old(cluster):
    cluster.topics.run("create t --keep-age 36h")
    cluster.topics.publish("t", [1, 2])
    restart_at(cluster, DAY)
    cluster.topics.publish("t", [3, 4])
    check_numbers(cluster.topics.read("t"), 1, 4)
    restart_at(cluster, 2 * DAY)
    cluster.topics.await_topic("t", first=3)
    check_numbers(cluster.topics.read("t"), 3, 4)
    assert "2 events are gone" in cluster.topics.outputs("read t --from 1")[1]


@pytest.mark.slow
def test_a_tombstone_stays_for_a_day_and_then_a_reader_from_before_must_start_again(cluster):
    cluster.topics.run("create t --compact")
    cluster.topics.publish("t", [{"entity": entity, "payload": "value"} for entity in ("kept", "early", "late")])
    early, *_ = cluster.topics.publish("t", [{"entity": "early", "deleted": True}, *[FILLER] * 30])
    restart_at(cluster, 2 * HOUR)
    late, *_, filler = cluster.topics.publish("t", [{"entity": "late", "deleted": True}, *[FILLER] * 30])
    assert column(cluster.topics.read("t"), "offset") == [1, early, late, filler]
    for seconds, expired, left in ((25 * HOUR, early, [late, filler]), (2 * DAY, late, [filler])):
        restart_at(cluster, seconds)
        await_offsets(cluster, "t", [1, *left])
        cluster.topics.check_refused(f"read t --from {expired}", 4, "start again from the first event")
        assert set(left) <= set(column(cluster.topics.read(f"t --from {expired + 1}"), "offset"))
    cluster.stop_and_verify()


@pytest.mark.slow
def test_a_copy_that_left_with_a_tombstone_in_its_open_stretch_does_not_bring_the_value_back(cluster):
    cluster.topics.run("create t --compact")
    live = cluster.topics.publish("t", [{"entity": "deleted", "payload": "value"},
                                        *({**FILLER, "entity": f"e{n}"} for n in range(30))])[1:]
    cluster.topics.publish("t --subject the.tombstone", [{"entity": "deleted", "deleted": True}])
    leader = cluster.topics.leader_of("t")
    away, third = cluster.others(leader)
    await_stored("the.tombstone", away)
    with cluster.without(away):
        live.append(cluster.topics.publish("t", [FILLER] * 150)[-1])
        set_clocks(2 * DAY, cluster.daemons())
        await_offsets(cluster, "t", live)
    with cluster.without(third):  # Then only the copy that was away can win the election.
        live += cluster.topics.publish("t --entity last", ["x"])
        leader.kill()
        third.start()
        cluster.topics.await_topic("t", leader=away.name)
        assert column(cluster.topics.read("t"), "offset") == live
        cluster.topics.check_refused("get t deleted", 3, "no value")
