#!/usr/bin/python3
"""Subscriptions turn events into tasks. The cases share one cluster, and each has topics and queues of its own."""
import json
import subprocess

from topics import Topics, column, programs_of, span
from centers import Row
from operator_tools import PATIENCE, await_metrics, expect, post
from terminal import Terminal
from trio import await_condition
from worker import Worker


def drain(topic: str, queue: str, count: int) -> list[Row]:
    """Consumes the queue's tasks, of which there must be no more."""
    tasks = cluster.consume(queue, count)
    cluster.await_subscription(topic, queue, lag=0, unfinished=0)
    return tasks


def names(topic: str, offsets: list[int]) -> list[str]:
    return [f"{topic}@{offset}" for offset in offsets]


def a_task_has_the_subject_entity_and_offset_of_its_event() -> None:
    cluster.topic("create users --compact")
    cluster.topic("subscribe users -q mirror")
    cluster.publish("users --entity ann", [{"subject": "user.new", "payload": "Ann"}, {"payload": ""}, {"deleted": True}])
    expect(column(drain("users", "mirror", 3), "name", "type", "order_key", "payload"),
           [("users@1", "user.new", "ann", "Ann"), ("users@2", None, "ann", ""), ("users@3 deleted", None, "ann", "")])


def queues_fan_out_patterns_route_and_one_queue_takes_several_topics() -> None:
    for topic in ("shop", "bank"):
        cluster.topic(f"create {topic}")
    cluster.publish("shop --subject eu.paid", ["before"])
    cluster.topic("subscribe shop -q all --from first")
    cluster.topic("subscribe shop -q paid --match *.paid --match refund.#")
    cluster.topic("subscribe bank -q paid")
    cluster.publish("shop", [{"subject": subject, "payload": ""} for subject in ("us.paid", "us.sent", "refund", "eu.sent")])
    cluster.publish("bank", ["transfer"])
    expect(column(drain("shop", "all", 5), "name"), names("shop", span(1, 5)))
    expect(sorted(column(drain("shop", "paid", 3), "name")), ["bank@1", "shop@2", "shop@4"])


def a_subscription_stays_ahead_by_its_limit_and_a_seek_replays() -> None:
    cluster.topic("create log")
    cluster.topic("subscribe log -q slow --ahead 5")
    cluster.publish("log", span(1, 12))
    cluster.await_subscription("log", "slow", position=6, lag=7, unfinished=5, lost=0)
    await_metrics(cluster.leader_of("log"), {'baton_subscription_lag_events{topic="log",queue="slow"}': 7})
    expect(column(cluster.consume("slow", 3), "name"), names("log", span(1, 3)))
    cluster.await_subscription("log", "slow", position=9, lag=4, unfinished=5)
    cluster.topic("seek log -q slow --to 2 --purge")
    expect(column(drain("log", "slow", 11), "name"), names("log", span(2, 12)))


def without_purge_waiting_tasks_stay_and_with_it_a_running_one_finishes() -> None:
    cluster.topic("create jobs")
    cluster.topic("subscribe jobs -q jobs")
    cluster.publish("jobs", span(1, 3))
    cluster.await_subscription("jobs", "jobs", unfinished=3)
    cluster.topic("seek jobs -q jobs --to 1h")
    expect(column(drain("jobs", "jobs", 6), "name"), names("jobs", span(1, 3)) * 2)
    cluster.topic("seek jobs -q jobs --to first")
    worker = Worker(cluster, "jobs", "-n", 1, command="until [ -e {ended} ]; do sleep 0.05; done").await_begun()
    cluster.topic("seek jobs -q jobs --to end --purge")
    cluster.await_subscription("jobs", "jobs", position=4, unfinished=1)
    worker.ended.touch()
    expect(column(worker.finish(0)[0], "name", "outcome"), [("jobs@1", "done")])


def nothing_from_the_old_position_is_created_after_a_seek() -> None:
    cluster.topic("create busy")
    cluster.publish("busy", span(1, 30_000))
    cluster.topic("subscribe busy -q busy --ahead 100000")
    for _ in range(5):
        cluster.topic("seek busy -q busy --to first")
        cluster.topic("seek busy -q busy --to 29991 --purge")
        expect(column(drain("busy", "busy", 10), "name"), names("busy", span(29_991, 30_000)))


def a_replay_of_an_entity_topic_has_only_the_newest_values() -> None:
    cluster.topic("create stock --compact")
    cluster.publish("stock", [{"entity": f"e{number % 10}", "payload": str(number)} for number in span(1, 3000)])
    cluster.topic("subscribe stock -q stock --from first")
    expect(sorted(column(drain("stock", "stock", 10), "name")), names("stock", span(2991, 3000)))
    expect(cluster.show("stock")["subscriptions"][0]["lost"], 0)


def subscribing_again_keeps_the_position_and_the_queue_outlives_its_subscription() -> None:
    cluster.topic("create news")
    cluster.topic("subscribe news -q news --ahead 1")
    cluster.publish("news", [{"subject": subject, "payload": ""} for subject in "abab"])
    cluster.await_subscription("news", "news", position=2)
    assert "has subscribed before" in cluster.outputs("subscribe news -q news --from first --match b")[1]
    cluster.await_subscription("news", "news", position=5, unfinished=3, match=["b"], ahead=10_000)
    cluster.topic("unsubscribe news -q news")
    cluster.publish("news --subject b", ["unheard"])
    expect(cluster.show("news")["subscriptions"], [])
    cluster.topic("remove news --yes")
    expect(column(cluster.rows("consume", "-q", "news", "--wait", "1s"), "name"), names("news", [1, 2, 4]))


def events_that_retention_drops_before_their_turn_are_counted_as_lost() -> None:
    cluster.topic("create brief")
    cluster.topic("subscribe brief -q late --ahead 2")
    cluster.publish("brief", span(1, 10))
    cluster.await_subscription("brief", "late", position=3)
    cluster.topic("set brief --keep-age 1s")
    cluster.await_subscription("brief", "late", lag=0, lost=8)
    await_metrics(cluster.leader_of("brief"), {'baton_subscription_lost_events{topic="brief",queue="late"}': 8})
    cluster.topic("set brief --keep-age 0")
    cluster.publish("brief", [11])
    expect(column(drain("brief", "late", 3), "name"), names("brief", [1, 2, 11]))
    expect(cluster.topic("show brief").splitlines()[-1].split()[:6], ["late", "12", "0", "0", "8", "2"])


def a_full_queue_holds_its_subscription_back_and_no_other() -> None:
    cluster.topic("create feed")
    cluster.baton("queue", "set", "narrow", "--max-tasks", 10)
    for queue in ("narrow", "broad"):
        cluster.topic(f"subscribe feed -q {queue}")
    cluster.publish("feed --entity one", span(1, 200))
    for queue in ("broad", "narrow"):
        expect(column(drain("feed", queue, 200), "name"), names("feed", span(1, 200)))


def the_longest_names_and_the_largest_payload_become_a_task() -> None:
    topic, queue, subject, entity, payload = "t" * 200, "q" * 200, "s" * 200, "é" * 100, "x" * (1 << 20)
    cluster.topic(f"create {topic} --compact")
    cluster.topic(f"subscribe {topic} -q {queue} --match {subject}")
    cluster.publish(f"{topic} --subject {subject} --entity {entity}", [payload, {"deleted": True}])
    assert column(drain(topic, queue, 2), "name", "type", "order_key", "payload") == [
        (topic[:198] + "@1", subject, entity, payload), (topic[:190] + "@2 deleted", subject, entity, "")]


def the_consume_of_0_1_0_works_on_a_subscribed_queue() -> None:
    programs = programs_of("0.1.0")
    cluster.topic("create modern --compact")
    cluster.topic("subscribe modern -q old")
    cluster.publish("modern --subject a.b --entity e", ["one", "two", {"deleted": True}])
    words = cluster.command("consume", "-q", "old", "-n", 3, "-o", "jsonl", "--exec", "tr a-z A-Z")[1:]
    printed = subprocess.check_output([programs / "baton", *words], timeout=PATIENCE)
    expect(column(map(json.loads, printed.splitlines()), "outcome", "result"), [("done", "ONE"), ("done", "TWO"), ("done", "")])
    cluster.await_subscription("modern", "old", lag=0, unfinished=0)


def a_failing_entity_holds_up_only_itself_until_ten_times_ahead_are_blocked() -> None:
    cluster.topic("create stuck")
    cluster.topic("subscribe stuck -q stuck --ahead 3")
    cluster.publish("stuck --entity bad", span(1, 20))
    cluster.publish("stuck --entity good", ["x"])
    cluster.publish("stuck --entity bad", span(22, 50))
    cluster.await_subscription("stuck", "stuck", unfinished=32, position=33)
    expect([cluster.queue("stuck")[state] for state in ("ready", "blocked")], [2, 30])


def the_task_of_a_tombstone_says_so_to_every_kind_of_worker() -> None:
    cluster.topic("create gone --compact")
    for queue in ("gone.json", "gone.exec", "gone.http"):
        cluster.topic(f"subscribe gone -q {queue}")
    cluster.publish("gone", [{"entity": "a", "deleted": True}, {"entity": "b", "payload": ""}])
    expect([task.get("tombstone") for task in cluster.consume("gone.json", 2)], [True, None])
    seen = cluster.folder / "tombstones"
    cluster.baton("consume", "-q", "gone.exec", "-n", 2, "--exec", f'echo "$BATON_ORDER_KEY$BATON_TOMBSTONE" >> {seen}')
    expect(sorted(seen.read_text().split()), ["a1", "b"])
    claim, = post(cluster.door().http, "/queues/gone.http/claims", {"wait": 20})["claims"]
    expect((claim["orderKey"], claim["tombstone"]), ("a", True))


def a_seek_warns_of_a_dead_task_and_can_discard_it() -> None:
    cluster.topic("create stars")
    cluster.baton("queue", "set", "stars", "--on-dead", "hold")
    cluster.topic("subscribe stars -q stars")
    cluster.publish("stars --entity dune", [5, 3, 4])
    cluster.consume("stars", 1)
    second, = cluster.rows("task", "ls", "-q", "stars", "--state", "ready")
    cluster.baton("task", "kill", second["id"])
    assert "still has 1 dead and 0 held tasks" in cluster.outputs("seek stars -q stars --to first --purge")[1]
    said = cluster.outputs("seek stars -q stars --to first --purge --discard-dead")[1]
    assert "discarded: 1" in said and "warning" not in said, said
    expect(column(drain("stars", "stars", 3), "payload"), ["5", "3", "4"])


def the_last_events_are_read_and_a_lower_limit_asks_before_it_drops_them() -> None:
    cluster.topic("create tail")
    cluster.publish("tail", ["x" * 1000] * 10)
    expect(column(cluster.read("tail --from -3"), "offset"), [8, 9, 10])
    expect(column(cluster.read("tail --from -30"), "offset"), span(1, 10))
    assert "write # for" in cluster.outputs("read tail --match orders.>")[1]
    expect(cluster.outputs("set tail --keep-age 1y --keep-bytes 1GiB")[1], "topic tail: changed\n")
    with Terminal(cluster.command("topic", "set", "tail", "--keep-bytes", "3600")) as terminal:
        assert "drop about 7 of the 10 events" in terminal.await_text("[y/N]")
        terminal.type("n")
        terminal.await_text("nothing was done")
    expect(cluster.show("tail")["keep_bytes"], 1 << 30)
    await_condition(lambda: not cluster.read("tail --from 1s"), PATIENCE, "the events are a second old")
    assert "drop about 10 of the 10 events" in cluster.outputs("set tail --keep-age 1s")[1]


with Topics() as cluster:
    cluster.run(
        [a_task_has_the_subject_entity_and_offset_of_its_event, queues_fan_out_patterns_route_and_one_queue_takes_several_topics,
         a_subscription_stays_ahead_by_its_limit_and_a_seek_replays, the_task_of_a_tombstone_says_so_to_every_kind_of_worker,
         a_failing_entity_holds_up_only_itself_until_ten_times_ahead_are_blocked, a_seek_warns_of_a_dead_task_and_can_discard_it,
         the_last_events_are_read_and_a_lower_limit_asks_before_it_drops_them],
        slow=[without_purge_waiting_tasks_stay_and_with_it_a_running_one_finishes, nothing_from_the_old_position_is_created_after_a_seek,
              a_replay_of_an_entity_topic_has_only_the_newest_values,
              subscribing_again_keeps_the_position_and_the_queue_outlives_its_subscription,
              events_that_retention_drops_before_their_turn_are_counted_as_lost, a_full_queue_holds_its_subscription_back_and_no_other,
              the_longest_names_and_the_largest_payload_become_a_task, the_consume_of_0_1_0_works_on_a_subscribed_queue])
