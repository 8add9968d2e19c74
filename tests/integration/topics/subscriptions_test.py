"""Subscriptions turn events into tasks. The cases share one cluster, and each has topics and queues of its own."""
import json
import subprocess

import pytest

from tests.harness.cluster import Cluster
from tests.harness.old_programs import programs_of
from tests.harness.rest import ask, await_metrics, claims, operate, post
from tests.harness.terminal import Terminal
from tests.harness.topics import column, span
from tests.harness.waiting import PATIENCE, Row, await_condition
from tests.harness.worker import Worker

pytestmark = pytest.mark.cluster(copies=3, shared=True)


def drain(cluster: Cluster, topic: str, queue: str, count: int) -> list[Row]:
    """Consumes the queue's tasks, of which there must be no more."""
    tasks = cluster.consume(queue, count)
    cluster.topics.await_subscription(topic, queue, lag=0, unfinished=0)
    return tasks


def names(topic: str, offsets: list[int]) -> list[str]:
    return [f"{topic}@{offset}" for offset in offsets]


def test_a_task_has_the_subject_entity_and_offset_of_its_event(cluster):
    cluster.topics.run("create users --compact")
    cluster.topics.run("subscribe users -q mirror")
    cluster.topics.publish("users --entity ann", [{"subject": "user.new", "payload": "Ann"}, {"payload": ""}, {"deleted": True}])
    assert column(drain(cluster, "users", "mirror", 3), "name", "type", "order_key", "payload") == [
        ("users@1", "user.new", "ann", "Ann"), ("users@2", None, "ann", ""), ("users@3 deleted", None, "ann", "")]


@pytest.mark.smoke
def test_queues_fan_out_patterns_route_and_one_queue_takes_several_topics(cluster):
    for topic in ("shop", "bank"):
        cluster.topics.run(f"create {topic}")
    cluster.topics.publish("shop --subject eu.paid", ["before"])
    cluster.topics.run("subscribe shop -q all --from first")
    cluster.topics.run("subscribe shop -q paid --match *.paid --match refund.#")
    cluster.topics.run("subscribe bank -q paid")
    cluster.topics.publish("shop", [{"subject": subject, "payload": ""} for subject in ("us.paid", "us.sent", "refund", "eu.sent")])
    cluster.topics.publish("bank", ["transfer"])
    assert column(drain(cluster, "shop", "all", 5), "name") == names("shop", span(1, 5))
    assert sorted(column(drain(cluster, "shop", "paid", 3), "name")) == ["bank@1", "shop@2", "shop@4"]


def test_a_subscription_stays_ahead_by_its_limit_and_a_seek_replays(cluster):
    cluster.topics.run("create log")
    cluster.topics.run("subscribe log -q slow --ahead 5")
    cluster.topics.publish("log", span(1, 12))
    cluster.topics.await_subscription("log", "slow", position=6, lag=7, unfinished=5, lost=0)
    await_metrics(cluster.topics.leader_of("log"), {'baton_subscription_lag_events{topic="log",queue="slow"}': 7})
    assert column(cluster.consume("slow", 3), "name") == names("log", span(1, 3))
    cluster.topics.await_subscription("log", "slow", position=9, lag=4, unfinished=5)
    cluster.topics.run("seek log -q slow --to 2 --purge")
    assert column(drain(cluster, "log", "slow", 11), "name") == names("log", span(2, 12))


@pytest.mark.slow
def test_without_purge_waiting_tasks_stay_and_with_it_a_running_one_finishes(cluster):
    cluster.topics.run("create jobs")
    cluster.topics.run("subscribe jobs -q jobs")
    cluster.topics.publish("jobs", span(1, 3))
    cluster.topics.await_subscription("jobs", "jobs", unfinished=3)
    cluster.topics.run("seek jobs -q jobs --to 1h")
    assert column(drain(cluster, "jobs", "jobs", 6), "name") == names("jobs", span(1, 3)) * 2
    cluster.topics.run("seek jobs -q jobs --to first")
    worker = Worker(cluster, "jobs", "-n", 1, command="until [ -e {ended} ]; do sleep 0.05; done").await_begun()
    cluster.topics.run("seek jobs -q jobs --to end --purge")
    cluster.topics.await_subscription("jobs", "jobs", position=4, unfinished=1)
    worker.ended.touch()
    assert column(worker.finish(0)[0], "name", "outcome") == [("jobs@1", "done")]


@pytest.mark.slow
def test_nothing_from_the_old_position_is_created_after_a_seek(cluster):
    cluster.topics.run("create busy")
    cluster.topics.publish("busy", span(1, 30_000))
    cluster.topics.run("subscribe busy -q busy --ahead 100000")
    for _ in range(5):
        cluster.topics.run("seek busy -q busy --to first")
        cluster.topics.run("seek busy -q busy --to 29991 --purge")
        assert column(drain(cluster, "busy", "busy", 10), "name") == names("busy", span(29_991, 30_000))


@pytest.mark.slow
def test_a_replay_of_an_entity_topic_has_only_the_newest_values(cluster):
    cluster.topics.run("create stock --compact")
    cluster.topics.publish("stock", [{"entity": f"e{number % 10}", "payload": str(number)} for number in span(1, 3000)])
    cluster.topics.run("subscribe stock -q stock --from first")
    assert sorted(column(drain(cluster, "stock", "stock", 10), "name")) == names("stock", span(2991, 3000))
    assert cluster.topics.show("stock")["subscriptions"][0]["lost"] == 0


@pytest.mark.slow
def test_subscribing_again_keeps_the_position_and_the_queue_outlives_its_subscription(cluster):
    cluster.topics.run("create news")
    cluster.topics.run("subscribe news -q news --ahead 1")
    cluster.topics.publish("news", [{"subject": subject, "payload": ""} for subject in "abab"])
    cluster.topics.await_subscription("news", "news", position=2)
    assert "has subscribed before" in cluster.topics.outputs("subscribe news -q news --from first --match b")[1]
    cluster.topics.await_subscription("news", "news", position=5, unfinished=3, match=["b"], ahead=10_000)
    cluster.topics.run("unsubscribe news -q news")
    cluster.topics.publish("news --subject b", ["unheard"])
    assert cluster.topics.show("news")["subscriptions"] == []
    cluster.topics.run("remove news --yes")
    assert column(cluster.rows("consume", "-q", "news", "--wait", "1s"), "name") == names("news", [1, 2, 4])


@pytest.mark.slow
def test_events_that_retention_drops_before_their_turn_are_counted_as_lost(cluster):
    cluster.topics.run("create brief")
    cluster.topics.run("subscribe brief -q late --ahead 2")
    cluster.topics.publish("brief", span(1, 10))
    cluster.topics.await_subscription("brief", "late", position=3)
    cluster.topics.run("set brief --keep-age 1s")
    cluster.topics.await_subscription("brief", "late", lag=0, lost=8)
    await_metrics(cluster.topics.leader_of("brief"), {'baton_subscription_lost_events{topic="brief",queue="late"}': 8})
    cluster.topics.run("set brief --keep-age 0")
    cluster.topics.publish("brief", [11])
    assert column(drain(cluster, "brief", "late", 3), "name") == names("brief", [1, 2, 11])
    assert cluster.topics.run("show brief").splitlines()[-1].split()[:6] == ["late", "12", "0", "0", "8", "2"]


@pytest.mark.slow
def test_a_full_queue_holds_its_subscription_back_and_no_other(cluster):
    cluster.topics.run("create feed")
    cluster.baton("queue", "set", "narrow", "--max-tasks", 10)
    for queue in ("narrow", "broad"):
        cluster.topics.run(f"subscribe feed -q {queue}")
    cluster.topics.publish("feed --entity one", span(1, 200))
    for queue in ("broad", "narrow"):
        assert column(drain(cluster, "feed", queue, 200), "name") == names("feed", span(1, 200))


@pytest.mark.slow
def test_the_longest_names_and_the_largest_payload_become_a_task(cluster):
    topic, queue, subject, entity, payload = "t" * 200, "q" * 200, "s" * 200, "é" * 100, "x" * (1 << 20)
    cluster.topics.run(f"create {topic} --compact")
    cluster.topics.run(f"subscribe {topic} -q {queue} --match {subject}")
    cluster.topics.publish(f"{topic} --subject {subject} --entity {entity}", [payload, {"deleted": True}])
    assert column(drain(cluster, topic, queue, 2), "name", "type", "order_key", "payload") == [
        (topic[:198] + "@1", subject, entity, payload), (topic[:190] + "@2 deleted", subject, entity, "")]


@pytest.mark.slow
def test_the_consume_of_0_1_0_works_on_a_subscribed_queue(cluster):
    programs = programs_of("0.1.0")
    cluster.topics.run("create modern --compact")
    cluster.topics.run("subscribe modern -q old")
    cluster.topics.publish("modern --subject a.b --entity e", ["one", "two", {"deleted": True}])
    words = cluster.command("consume", "-q", "old", "-n", 3, "-o", "jsonl", "--exec", "tr a-z A-Z")[1:]
    printed = subprocess.check_output([programs / "baton", *words], timeout=PATIENCE)
    assert column(map(json.loads, printed.splitlines()), "outcome", "result") == [("done", "ONE"), ("done", "TWO"), ("done", "")]
    cluster.topics.await_subscription("modern", "old", lag=0, unfinished=0)


def test_a_failing_entity_holds_up_only_itself_until_ten_times_ahead_are_blocked(cluster):
    cluster.topics.run("create stuck")
    cluster.topics.run("subscribe stuck -q stuck --ahead 3")
    cluster.topics.publish("stuck --entity bad", span(1, 20))
    cluster.topics.publish("stuck --entity good", ["x"])
    cluster.topics.publish("stuck --entity bad", span(22, 50))
    cluster.topics.await_subscription("stuck", "stuck", unfinished=32, position=33)
    assert [cluster.queue("stuck")[state] for state in ("ready", "blocked")] == [2, 30]


def test_the_task_of_a_tombstone_says_so_to_every_kind_of_worker(cluster):
    cluster.topics.run("create gone --compact")
    for queue in ("gone.json", "gone.exec", "gone.http"):
        cluster.topics.run(f"subscribe gone -q {queue}")
    cluster.topics.publish("gone", [{"entity": "a", "deleted": True}, {"entity": "b", "payload": ""}])
    assert [task.get("tombstone") for task in cluster.consume("gone.json", 2)] == [True, None]
    seen = cluster.folder / "tombstones"
    cluster.baton("consume", "-q", "gone.exec", "-n", 2, "--exec", f'echo "$BATON_ORDER_KEY$BATON_TOMBSTONE" >> {seen}')
    assert sorted(seen.read_text().split()) == ["a1", "b"]
    claim, = post(cluster.door().http, "/queues/gone.http/claims", {"wait": 20})["claims"]
    assert (claim["orderKey"], claim["tombstone"]) == ("a", True)


def test_a_name_makes_no_tombstone_and_a_renamed_copy_stays_one(cluster):
    def check(queue: str, *wanted: bool | None) -> None:
        """The tasks that are ready in the queue are listed, shown and delivered as tombstones or not."""
        cluster.await_known(queue, len(wanted))
        listed = cluster.rows("task", "ls", "-q", queue, "--state", "ready")
        shown = [json.loads(ask(cluster.door().http, f"/api/v1/tasks/{task['id']}")[1]) for task in listed]
        for tasks in (listed, shown, cluster.consume(queue, len(wanted))):
            assert tuple(task.get("tombstone") for task in tasks) == wanted

    misleading = "invoice@2026 deleted"
    for queue in ("named.plain", "named.real"):
        cluster.baton("queue", "set", queue, "--keep", "all")
    plain = cluster.baton("produce", "-q", "named.plain", "--name", misleading, stdin="x\n").strip()
    cluster.topics.run("create named --compact")
    cluster.topics.run("subscribe named -q named.real")
    cluster.topics.publish("named", [{"entity": "a", "deleted": True}])
    cluster.await_known("named.real", 1)
    real, = column(cluster.rows("task", "ls", "-q", "named.real"), "id")

    claim, = claims(cluster.door(), "named.plain")
    assert claim["taskName"] == misleading and "tombstone" not in claim
    assert operate(cluster.door(), claim, "fail", dead=True) == 200
    cluster.baton("dead", "redrive", plain)
    check("named.plain", None)
    check("named.real", True)

    for task, queue in ((plain, "named.plain"), (real, "named.real")):
        for flags in ([], ["--name", "another name"], ["--name", "other@1 deleted"]):
            cluster.baton("task", "retry", task, "-q", queue, *flags)
    check("named.plain", None, None, None)
    cluster.await_known("named.real", 1)  # The copies share an ordering key.
    assert column(cluster.consume("named.real", 3), "name", "tombstone") == [
        ("named@1 deleted", True), ("another name", True), ("other@1 deleted", True)]


def test_a_seek_warns_of_a_dead_task_and_can_discard_it(cluster):
    cluster.topics.run("create stars")
    cluster.baton("queue", "set", "stars", "--on-dead", "hold")
    cluster.topics.run("subscribe stars -q stars")
    cluster.topics.publish("stars --entity dune", [5, 3, 4])
    cluster.consume("stars", 1)
    second, = cluster.rows("task", "ls", "-q", "stars", "--state", "ready")
    cluster.baton("task", "kill", second["id"])
    assert "still has 1 dead and 0 held tasks" in cluster.topics.outputs("seek stars -q stars --to first --purge")[1]
    said = cluster.topics.outputs("seek stars -q stars --to first --purge --discard-dead")[1]
    assert "discarded: 1" in said and "warning" not in said, said
    assert column(drain(cluster, "stars", "stars", 3), "payload") == ["5", "3", "4"]


def test_the_last_events_are_read_and_a_lower_limit_asks_before_it_drops_them(cluster):
    cluster.topics.run("create tail")
    cluster.topics.publish("tail", ["x" * 1000] * 10)
    assert column(cluster.topics.read("tail --from -3"), "offset") == [8, 9, 10]
    assert column(cluster.topics.read("tail --from -30"), "offset") == span(1, 10)
    assert "write # for" in cluster.topics.outputs("read tail --match orders.>")[1]
    assert cluster.topics.outputs("set tail --keep-age 1y --keep-bytes 1GiB")[1] == "topic tail: changed\n"
    with Terminal(cluster.command("topic", "set", "tail", "--keep-bytes", "3600")) as terminal:
        assert "drop about 7 of the 10 events" in terminal.await_text("[y/N]")
        terminal.type("n")
        terminal.await_text("nothing was done")
    assert cluster.topics.show("tail")["keep_bytes"] == 1 << 30
    await_condition(lambda: not cluster.topics.read("tail --from 1s"), PATIENCE, "the events are a second old")
    assert "drop about 10 of the 10 events" in cluster.topics.outputs("set tail --keep-age 1s")[1]
