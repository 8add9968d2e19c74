"""A topic that is created while one of three managers is down begins with two voters."""
from collections.abc import Callable

import pytest

from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon, start
from tests.harness.topics import check_numbers
from tests.integration.centers.mishaps import stalled
from tests.integration.copies.copies import await_stored, files_with


def begin_with_two(cluster: Cluster) -> tuple[Daemon, Daemon, Daemon]:
    """Creates the topic t with one event. Returns its leader, its other voter and the manager that is down."""
    *running, away = cluster.managers
    away.terminate()
    cluster.await_down(away)
    cluster.topics.run("create t")
    assert cluster.topics.publish("t --subject the.first --timeout 30s", [1]) == [1]
    assert all(files_with(manager, "the.first") for manager in running)
    leader = cluster.named(cluster.topics.await_topic("t", state="degraded")["leader"])
    running.remove(leader)
    return leader, running[0], away


@pytest.mark.cluster(copies=3)
def test_a_new_topic_takes_events_with_two_voters_and_is_degraded_until_the_third_votes(cluster):
    _, _, away = begin_with_two(cluster)
    check_numbers(cluster.topics.read("t"), 1, 1)
    cluster.start()
    cluster.topics.await_topic("t", state="ok")
    await_stored("the.first", away)


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_once_the_third_votes_the_topic_outlives_its_first_leader(cluster):
    leader, _, _ = begin_with_two(cluster)
    cluster.start()
    cluster.topics.await_topic("t", state="ok")
    with cluster.without(leader):
        assert cluster.topics.publish("t --timeout 60s", [2]) == [2]
        check_numbers(cluster.topics.read("t"), 1, 2)
    cluster.stop_and_verify()


@pytest.mark.slow
@pytest.mark.parametrize("slow", (0, 1))
@pytest.mark.cluster(copies=3)
def test_no_event_is_confirmed_before_both_voters_have_synced_it(cluster, slow):
    voters = begin_with_two(cluster)[:2]
    with stalled(voters[slow]):
        assert cluster.topics.run("publish t --timeout 3s", stdin="2", code=None) == ""
    last, = cluster.topics.publish("t --timeout 60s", ["last"])
    assert cluster.topics.read(f"t --from {last}")[0]["payload"] == "last"


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_a_new_topic_takes_no_event_with_one_voter(cluster):
    _, second, third = cluster.managers
    second.kill()
    third.kill()
    cluster.await_down(second, third)
    cluster.topics.run("create t")
    cluster.topics.check_refused("publish t --timeout 2s", 5, "unavailable")
    second.start()
    assert cluster.topics.publish("t --timeout 30s", [1]) == [1]


def check_topic_begins_right_after(failure: Callable[[Daemon], None]) -> None:
    with Cluster(copies=3) as cluster:
        idle = set(cluster.managers)
        for topic in "uv":
            cluster.topics.run(f"create {topic}")
            idle.remove(cluster.topics.leader_of(topic))
        failure(idle.pop())  # It leads the fewest topics, so the next one would begin there.
        door = cluster.door().address
        cluster.topics.run("create t --timeout 30s", managers=door)
        assert cluster.topics.publish("t --timeout 30s", [1], managers=door) == [1]


@pytest.mark.slow
def test_a_topic_that_is_created_right_after_a_manager_was_killed_takes_events():
    check_topic_begins_right_after(Daemon.kill)


@pytest.mark.slow
def test_a_topic_that_is_created_right_after_a_manager_fell_silent_takes_events():
    check_topic_begins_right_after(Daemon.pause)


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_removing_the_manager_that_was_down_keeps_the_events(cluster):
    _, _, away = begin_with_two(cluster)
    cluster.baton("manager", "remove", away.name)
    cluster.managers.remove(away)
    assert cluster.topics.publish("t --timeout 60s", [2]) == [2]
    cluster.add_manager("m4")
    cluster.start()
    cluster.topics.await_topic("t", state="ok")
    check_numbers(cluster.topics.read("t"), 1, 2)
    cluster.stop_and_verify()


@pytest.mark.slow
@pytest.mark.parametrize("index", (0, 1))
@pytest.mark.cluster(copies=3)
def test_neither_voter_can_be_removed_before_the_events_are_recovered(cluster, index):
    *voters, away = begin_with_two(cluster)
    lost, shard = voters[index], cluster.topics.show("t")["shard"]
    lost.wipe()
    start(away)
    cluster.await_down(lost)
    cluster.shards.await_rows(lambda shards: [number for number, row in shards.items() if row["state"] == "unavailable"] == [shard],
                         "only the topic has no majority")
    cluster.baton("manager", "remove", lost.name, code=4)
    cluster.baton("shard", "recover", shard, "--yes")
    cluster.topics.await_topic("t", state="sealed")
    cluster.baton("manager", "remove", lost.name)
    check_numbers(cluster.topics.read("t --timeout 60s"), 1, 1)
