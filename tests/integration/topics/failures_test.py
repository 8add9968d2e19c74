"""Topics while daemons die, come back, and come back with older directories or none."""
import subprocess
from contextlib import closing

import pytest

from tests.harness.backups import restore
from tests.harness.daemon import examine, set_flag, start
from tests.harness.rest import await_metrics, await_ready
from tests.harness.shards import checked, copies_of
from tests.harness.topics import check_numbers, column, span
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.centers.centers import start_on_data_of
from tests.integration.centers.mishaps import back_up, go_back
from tests.integration.centers.relay import Relay
from tests.integration.copies.copies import await_stored, files_with
from tests.integration.http.checked_api import Api, Events
from tests.integration.operations.log_damage import overwrite


@pytest.mark.cluster(copies=3)
def test_events_need_no_center_and_outlive_a_restart_of_everything(cluster):
    cluster.topics.run("create t --compact")
    cluster.topics.run("subscribe t -q q")
    events = [{"entity": f"e{number}", "payload": str(number)} for number in span(1, 9)]
    cluster.topics.publish("t", events[:3])
    follower = cluster.others(cluster.topics.leader_of("t"))[0].address
    cluster.baton("manager", "can-stop", "m1")
    cluster.center.kill()
    assert cluster.topics.publish("t", events[3:6], managers=follower) == span(4, 6)
    check_numbers(cluster.topics.read("t", managers=follower), 1, 6)
    for manager in cluster.managers:
        manager.kill()
    cluster.start()
    assert cluster.topics.run("get t e5 --raw") == "5"
    assert cluster.topics.publish("t", events[6:]) == span(7, 9)
    assert sorted(column(cluster.consume("q", 9), "name")) == [f"t@{offset}" for offset in span(1, 9)]
    cluster.topics.await_subscription("t", "q", lag=0, unfinished=0)
    shard = cluster.topics.show("t")["shard"]
    cluster.stop_and_verify()
    assert column([checked(cluster.managers[0])[shard]], "tasks", "durable_end") == [(9, "10")]


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_publisher_reader_and_subscription_go_on_across_fail_overs(cluster):
    cluster.topics.run("create t")
    cluster.topics.run("subscribe t -q q --ahead 100000")
    publisher, reader = cluster.topics.in_background("publisher", "publish t"), cluster.topics.in_background("reader", "read t -f")
    sent = 0
    for stop in ("kill", "pause", "terminate", "kill"):
        leader = cluster.topics.leader_of("t")
        publisher.send(span(sent + 1, sent + 5000))
        publisher.await_lines(sent + 1)
        getattr(leader, stop)()
        publisher.await_lines(sent := sent + 5000)
        if leader.paused:
            cluster.await_down(leader)
            leader.resume()
        cluster.start()
    assert list(map(int, publisher.finish())) == span(1, sent)
    assert reader.await_lines(sent) == [f"{number}\t\t\t{number}" for number in span(1, sent)]
    tasks = cluster.consume("q", sent, "-j", 64)
    assert sorted(column(tasks, "name", "payload")) == sorted((f"t@{number}", str(number)) for number in span(1, sent))
    cluster.topics.await_subscription("t", "q", lag=0, unfinished=0, lost=0)
    cluster.stop_and_verify()


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_a_new_leader_takes_events_while_the_center_is_down(cluster):
    cluster.topics.run("create t")
    cluster.topics.publish("t", [1])
    with cluster.without(cluster.center, cluster.topics.leader_of("t")):
        assert cluster.topics.publish("t", [2]) == [2]
        cluster.topics.await_topic("t", state="ok", end=3)
        cluster.topics.check_refused("create u --timeout 1s", 5, "center")
    assert cluster.topics.publish("t", [3]) == [3]
    check_numbers(cluster.topics.read("t"), 1, 3)


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_without_a_majority_a_topic_is_unavailable_and_can_stop_warns_of_that(cluster):
    cluster.topics.run("create t")
    cluster.topics.publish("t", [1])
    leader, shard = cluster.topics.leader_of("t"), cluster.topics.show("t")["shard"]
    second, last = cluster.others(leader)
    with cluster.without(leader):
        cluster.await_down(leader)
        cluster.shards.await_state(shard, "degraded")
        refused = subprocess.run(cluster.command("manager", "can-stop", second.name), capture_output=True, text=True, check=False)
        assert refused.returncode == 4 and str(shard) in refused.stderr, refused
        second.kill()
        cluster.topics.await_topic("t", state="unavailable")
        for words in ("publish t", "read t"):
            cluster.topics.check_refused(f"{words} --timeout 2s", 5, "unavailable", managers=last.address)
    assert cluster.topics.publish("t", [2]) == [2]


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_a_lost_disk_costs_no_event(cluster):
    cluster.topics.run("create t --compact")
    cluster.topics.publish("t", [{"entity": f"e{number % 50}", "payload": f"{number:50000}"} for number in span(1, 300)])
    for number in range(3):
        lost = cluster.managers[0]
        lost.wipe()
        cluster.await_down(lost)
        cluster.baton("manager", "remove", lost.name, managers=cluster.door().address)
        cluster.managers.remove(lost)
        cluster.add_manager(f"m{4 + number}")
        cluster.tell_managers(cluster.center.address)
        cluster.start()
    assert [(row["offset"], int(row["payload"])) for row in cluster.topics.read("t")] == [(number, number) for number in span(251, 300)]
    assert cluster.topics.publish("t --entity e1 --if-offset 251", ["new"]) == [301]
    cluster.stop_and_verify()


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_one_older_directory_of_three_catches_up(cluster):
    cluster.topics.run("create t")
    cluster.topics.publish("t", [1])
    back_up(cluster, older := cluster.topics.leader_of("t"))
    cluster.topics.publish("t", [2])
    go_back(older)
    cluster.start()
    assert cluster.topics.publish("t", [3]) == [3]
    check_numbers(cluster.topics.read("t"), 1, 3)
    cluster.stop_and_verify()


@pytest.mark.cluster(managers=1, copies=1)
def test_a_topic_that_went_back_is_sealed_with_an_alarm(cluster):
    manager, = cluster.managers
    cluster.topics.run("create t")
    cluster.topics.publish("t", [1])
    back_up(cluster, manager)
    cluster.topics.publish("t", [2])
    manager.restart()
    cluster.topics.await_topic("t", state="ok", end=3)  # A new leader tells the ledger its end before it serves.
    go_back(manager)
    manager.start()
    cluster.topics.await_topic("t", state="sealed", end=2)
    manager.await_said("topic is sealed")
    await_metrics(manager, {'baton_topic_sealed{topic="t"}': 1})
    cluster.topics.check_refused("publish t", 1, "data_loss: the topic is sealed")
    check_numbers(cluster.topics.read("t"), 1, 1)
    cluster.topics.run("remove t --yes")
    cluster.topics.run("create t")
    assert cluster.topics.publish("t", [1]) == [1]


@pytest.mark.slow
@pytest.mark.cluster(managers=2, copies=1)
def test_a_stream_that_starts_again_after_an_outage_says_that_its_link_is_up(cluster):
    cluster.topics.run("create t")
    back_up(cluster, leader := cluster.topics.leader_of("t"))
    cluster.topics.publish("t", [1])
    stream = Events(Api(cluster.others(leader)[0].http), topic="t")
    stream.until(event="caughtUp")
    go_back(leader)
    assert stream.next()["change"] == "down"
    leader.start()
    assert [stream.next().get("change"), stream.next()["event"]] == ["up", "restart"]


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_a_recovered_topic_is_sealed_even_for_a_center_from_before(cluster):
    cluster.topics.run("create t")
    cluster.topics.publish("t", [1, 2])
    cluster.topics.publish("t --subject the.last", [3])
    shard, (*lost, survivor) = cluster.topics.show("t")["shard"], cluster.managers
    await_stored("the.last", survivor)
    back_up(cluster, cluster.center)
    for manager in lost:
        manager.wipe()
    cluster.await_down(*lost)
    cluster.shards.await_state(shard, "unavailable")
    cluster.baton("shard", "recover", shard, "--yes")
    for is_restored in (False, True):
        if is_restored:
            restore(cluster, 2, [cluster.center])
            await_ready(cluster.center)
            cluster.shards.await_rows(lambda shards: shards[shard]["sealed"], "the ledger has sealed it again")
        cluster.topics.await_topic("t", state="sealed", end=4)
        check_numbers(cluster.topics.read("t"), 1, 3)
        cluster.topics.check_refused("publish t", 1, "sealed")


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_a_recovery_serves_no_event_that_a_later_leader_has_replaced(cluster):
    cluster.topics.run("create t")
    shard, old = cluster.topics.show("t")["shard"], cluster.topics.leader_of("t")
    publisher = cluster.topics.in_background("publisher", "publish t", managers=old.address)
    publisher.send([1])
    publisher.await_lines(1)
    others = cluster.others(old)
    for manager in others:
        manager.kill()
    publisher.send(["never confirmed"])
    await_stored("never confirmed", old)
    publisher.kill()
    old.kill()
    start(*others)
    assert cluster.topics.publish("t", [2, 3], managers=others[0].address) == [2, 3]
    for manager in others:
        manager.kill()
    old.start()
    cluster.await_down(*others)
    cluster.shards.await_rows(lambda shards: copies_of(shards[shard])[old.name] != "down", "the old leader is back")
    cluster.baton("shard", "recover", shard, "--yes")
    cluster.topics.await_topic("t", state="sealed")
    check_numbers(cluster.topics.read("t"), 1, 1)


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_a_topic_is_lost_with_the_manager_at_which_it_awaited_its_copies(cluster):
    for manager in cluster.managers[1:]:
        manager.kill()
        cluster.await_down(manager)
    cluster.topics.run("create t")
    founder = cluster.topics.leader_of("t")
    founder.kill()
    cluster.managers.remove(founder)
    cluster.add_manager("m4")
    start(*cluster.managers)
    cluster.await_down(founder)
    cluster.baton("manager", "remove", founder.name)
    cluster.topics.await_topic("t", state="sealed")
    cluster.topics.check_refused("publish t", 1, "remove it")
    cluster.topics.run("remove t --yes")
    cluster.topics.run("create t")
    assert cluster.topics.publish("t", [1]) == [1]


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_a_damaged_event_is_fetched_from_another_copy(cluster):
    cluster.topics.run("create t")
    payloads = ["the marked payload", *["x" * 200_000] * 30, "the last payload"]
    cluster.topics.run("publish t", stdin="\n".join(payloads))
    await_stored(payloads[-1], *cluster.managers)
    for manager in cluster.managers[:2]:
        manager.terminate()
        path, = files_with(manager, payloads[0])
        overwrite(path, path.read_bytes().index(payloads[0].encode()), b"T")
        assert "damage: " in examine(manager, "fsck", 1)
    cluster.start()
    for _ in range(3):
        with cluster.without(cluster.topics.leader_of("t")):
            pass
        assert column(cluster.topics.read("t -n 1 --timeout 60s"), "payload") == payloads[:1]


@pytest.mark.slow
@pytest.mark.cluster(copies=1)
def test_a_topic_with_one_copy_gets_three_while_events_arrive(cluster):
    cluster.topics.run("create t")
    shard, first = cluster.topics.show("t")["shard"], cluster.topics.leader_of("t")
    cluster.baton("manager", "can-stop", first.name, code=4)
    publisher = cluster.topics.in_background("publisher", "publish t")
    publisher.send(span(1, 3000))
    cluster.baton("center", "set", "--replicas", 3)
    publisher.send(span(3001, 6000))
    cluster.shards.await_rows(lambda shards: shards[shard]["state"] == "ok" and len(copies_of(shards[shard])) == 3, "it has three copies")
    with cluster.without(first):
        assert list(map(int, publisher.finish())) == span(1, 6000)
        check_numbers(cluster.topics.read("t --timeout 60s"), 1, 6000)
    cluster.stop_and_verify()


@pytest.mark.slow
@pytest.mark.cluster(centers=3, copies=3)
def test_each_event_becomes_one_task_while_the_centers_fail_over(cluster):
    cluster.topics.run("create t")
    cluster.topics.run("subscribe t -q q --ahead 100000")
    for first in (1, 5001, 10_001):
        cluster.topics.publish("t", span(first, first + 4999))
        with cluster.without(cluster.group.leader()):
            cluster.group.leader()
    cluster.topics.await_subscription("t", "q", lag=0, unfinished=15_000)
    assert sorted(int(task["payload"]) for task in cluster.consume("q", 15_000, "-j", 64)) == span(1, 15_000)
    cluster.stop_and_verify()


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_a_restored_center_keeps_the_events_and_feeds_from_its_old_position(cluster):
    cluster.topics.run("create t")
    cluster.topics.run("subscribe t -q q")
    cluster.topics.publish("t", [1])
    cluster.consume("q", 1)
    back_up(cluster, cluster.center)
    cluster.topics.publish("t", [2])
    cluster.consume("q", 1)
    restore(cluster, 2, [cluster.center])
    cluster.start()
    assert cluster.topics.publish("t", [3]) == [3]
    check_numbers(cluster.topics.read("t"), 1, 3)
    cluster.topics.await_subscription("t", "q", lag=0)
    assert sorted(column(cluster.rows("consume", "-q", "q", "--wait", "2s"), "name")) == ["t@2", "t@3"]


@pytest.mark.slow
@pytest.mark.cluster(managers=1, copies=1)
def test_a_topic_that_has_moved_since_the_centers_backup_is_whole_after_the_restore(cluster):
    first, = cluster.managers
    topics = [f"t{number}" for number in range(20)]  # So many that m1 must give one up, after its copies of tasks.
    for topic in topics:
        cluster.topics.run(f"create {topic}")
        cluster.topics.publish(topic, span(1, 3))
    deleted = {topic: f"copy deleted shard={cluster.topics.show(topic)['shard']}" for topic in topics}
    back_up(cluster, cluster.center)
    for name in ("m2", "m3"):
        cluster.add_manager(name)
    cluster.start()
    cluster.baton("center", "set", "--replicas", 3)
    cluster.add_manager("m4")
    cluster.start()
    moved, *_ = await_condition(lambda: [topic for topic in deleted if deleted[topic] in first.said()], PATIENCE, "a topic has left m1")
    for manager in cluster.managers:
        manager.kill()
    restore(cluster, 2, [cluster.center])
    first.start().await_said(" registered ")
    cluster.topics.check_refused(f"read {moved} --timeout 3s", 5, "unavailable", managers=first.address)
    cluster.start()
    for topic in topics:
        assert cluster.topics.publish(topic, [4]) == [4]
        check_numbers(cluster.topics.read(topic), 1, 4)


@pytest.mark.slow
@pytest.mark.cluster(managers=2, copies=1, start=False)
def test_a_manager_that_has_missed_a_removal_does_not_call_a_change_needless(cluster):
    with closing((relay := Relay(cluster.center)).listener):
        behind, other = cluster.managers
        set_flag(behind, "--center", relay.address)
        cluster.start()
        cluster.topics.run("create t")
        for change, removal in (("subscribe t -q q", "unsubscribe t -q q"), ("create t", "remove t --yes")):
            cluster.topics.run(change, managers=behind.address)
            relay.open.clear()
            cluster.topics.run(removal, managers=other.address)
            cluster.topics.outputs(f"{change} --timeout 1s", code=5, managers=behind.address)
            relay.open.set()
        cluster.topics.run("create t", managers=behind.address)
        assert cluster.topics.publish("t", [1], managers=behind.address) == [1]


@pytest.mark.slow
@pytest.mark.cluster(copies=1, start=False)
def test_topics_are_refused_until_the_upgrade_is_final(cluster):
    start_on_data_of(cluster, "0.2.0")
    for words in ("create t", "ls", "publish t", "read t"):
        cluster.topics.check_refused(words, 1, "unsupported_version")
    cluster.topics.check_refused("create t", 1, "baton center finalize")
    cluster.baton("center", "finalize", "--yes")
    cluster.topics.run("create t")
    assert cluster.topics.publish("t", [1], managers=cluster.addresses(2)) == [1]


@pytest.mark.slow
@pytest.mark.cluster(managers=2, copies=1, manager_arguments=["--payload-max", "8MiB"])
def test_an_event_over_a_lowered_limit_is_named_and_the_others_are_read(cluster):
    cluster.topics.run("create t --compact")
    cluster.topics.publish("t", [{"entity": entity, "payload": "x" * size} for entity, size in zip("abc", (1, 6 << 20, 1))])
    with cluster.without(*cluster.managers):
        for manager in cluster.managers:
            set_flag(manager, "--payload-max", "1MiB")
    door = cluster.others(cluster.topics.leader_of("t"))[0].address
    printed, said = cluster.topics.outputs("read t", code=1, managers=door)
    assert printed == b"1\t\ta\tx\n" and "event 2 has 6291456 bytes" in said, (printed, said)
    cluster.topics.check_refused("get t b", 1, "--payload-max", managers=door)
    assert column(cluster.topics.read("t --from 3", managers=door), "entity") == ["c"]
