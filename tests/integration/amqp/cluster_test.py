"""What only Baton does with AMQP: its tasks, its names, its limits, and managers that stop."""
import functools
import json
import socket
import struct
from concurrent.futures import ThreadPoolExecutor

import pika
import pytest

from tests.harness.daemon import door_of
from tests.harness.rest import ask, metrics, post
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.amqp.doors import (Inbox, await_count, await_events, await_gone, channel_at, count, declare, drain, fresh, publish,
                                          refused)
from tests.integration.copies.copies import NO_ROOM

pytestmark = pytest.mark.cluster(copies=3, amqp=True, shared=True)


def check_empty(channel, queue):
    assert drain(channel, queue) == []


@pytest.mark.smoke
def test_one_queue_serves_frames_http_and_amqp(cluster):
    queue = fresh()
    task, = cluster.produce(queue, ["by frames"])
    post(cluster.managers[1].http, "/tasks", {"queue": queue, "payload": "by http"})
    with channel_at(cluster.amqp_url()) as channel:
        method, properties, body = channel.basic_get(queue)
        assert (body, method.routing_key, properties.headers["x-baton-task"]) == (b"by frames", queue, task)
        assert (cluster.task(task)["state"], str(cluster.task(task)["token"])) == (
            "claimed", str(properties.headers["x-baton-token"]))
        channel.basic_reject(method.delivery_tag, requeue=False)
        assert drain(channel, queue) == ["by http"]
        assert cluster.task(task)["state"] == "dead"  # The queue was adopted, so it stays.
        publish(channel, queue, "by amqp", "twice")
        publish(channel, queue, "keyed", "keyed", headers={"x-baton-key": "k"})
        assert count(channel, queue) == 3
    assert [row["payload"] for row in cluster.consume(queue, 3)] == ["by amqp", "twice", "keyed"]


def test_a_queue_with_a_delayed_task_is_not_empty(cluster):
    cluster.baton("produce", "-q", queue := fresh(), "--delay", "1h", stdin="m")
    with channel_at(cluster.amqp_url()) as channel, refused(406, "not empty"):
        channel.queue_delete(queue, if_empty=True)


@pytest.mark.slow
def test_dead_letters_wait_for_a_full_queue(cluster):
    cluster.baton("queue", "set", grave := fresh(), "--max-tasks", "1")
    with channel_at(cluster.amqp_url()) as channel:
        channel.queue_declare(grave, durable=True)
        publish(channel, grave, "first")
        await_count(channel, grave, 1)
        publish(channel, queue := declare(channel, dead_letter_exchange="", dead_letter_routing_key=grave), *range(5))
        for _ in range(5):
            channel.basic_reject(channel.basic_get(queue)[0].delivery_tag, requeue=False)
        cluster.managers[0].await_said("dead letters wait")
        assert sorted(Inbox(channel, grave, auto_ack=True).await_size(6)) == [*"01234", "first"]


@pytest.mark.slow
def test_dead_letters_that_wait_hold_up_none_of_other_queues(cluster):
    cluster.baton("queue", "set", full := fresh(), "--max-tasks", "1")
    with channel_at(cluster.amqp_url()) as channel:
        channel.queue_declare(full, durable=True)
        publish(channel, full, "first")
        await_count(channel, full, 1)
        for target, bodies in ((full, ["x" * 900_000] * 8), (grave := declare(channel), ["small"])):
            publish(channel, queue := declare(channel, dead_letter_exchange="", dead_letter_routing_key=target), *bodies)
            tags = [channel.basic_get(queue)[0].delivery_tag for _ in bodies]
            channel.basic_nack(tags[-1], multiple=True, requeue=False)
            assert count(channel, queue) == 0  # It waits for the dead letters, unless they are stuck.
        await_condition(lambda: count(channel, grave) == 1, PATIENCE / 3, "it arrives before the others' produces time out")
        Inbox(channel, full, auto_ack=True).await_size(9)


@pytest.mark.slow
def test_a_manager_that_stood_still_routes_by_what_was_bound_meanwhile(cluster):
    with channel_at(cluster.amqp_url(0)) as here, channel_at(cluster.amqp_url(1), confirms=False) as there:
        cluster.managers[1].pause()
        here.queue_bind(queue := declare(here), "amq.direct")
        publish(there, queue, "m", exchange="amq.direct")
        cluster.managers[1].resume()
        await_count(here, queue, 1)
    cluster.shards.await_ok()


@pytest.mark.slow
def test_dead_letters_go_on_at_once_after_the_center_stood_still(cluster):
    with channel_at(cluster.amqp_url()) as channel:
        grave = declare(channel)
        publish(channel, declare(channel, message_ttl=2000, dead_letter_exchange="", dead_letter_routing_key=grave), *range(30))
        cluster.center.pause()
        await_condition(lambda: json.loads(ask(cluster.managers[0].http, "/api/v1/info")[1]).get("centerAwayFor", 0) > 4, PATIENCE,
                        "the center has been away for a while")
        cluster.center.resume()
        await_condition(lambda: count(channel, grave) == 30, 15, "they arrive before four times that is over")
    cluster.shards.await_ok()


@pytest.mark.slow
def test_a_subscription_of_a_topic_can_be_consumed(cluster):
    cluster.baton("topic", "create", "orders")
    cluster.baton("topic", "subscribe", "orders", "-q", "billing")
    cluster.baton("topic", "publish", "orders", "--subject", "orders.paid", stdin="42")
    with channel_at(cluster.amqp_url()) as channel:
        inbox = Inbox(channel, "billing")
        assert (inbox.await_size(1), inbox[0][1].type, inbox[0][1].message_id) == (["42"], "orders.paid", "orders@1")


def test_the_queue_of_a_subscription_is_adopted_before_its_first_event(cluster):
    topic, consumed, declared = fresh(), fresh(), fresh()
    cluster.baton("topic", "create", topic)
    for queue in (consumed, declared):
        cluster.baton("topic", "subscribe", topic, "-q", queue)
    with channel_at(cluster.amqp_url()) as channel, refused(406, "cannot become a temporary one"):
        channel.queue_declare(declared, exclusive=True)
    with channel_at(cluster.amqp_url()) as channel, refused(404, "no queue"):
        Inbox(channel, consumed[:-1] + "x")
    with channel_at(cluster.amqp_url(1)) as channel:
        inbox = Inbox(channel, consumed)
        cluster.baton("topic", "publish", topic, stdin="42")
        assert inbox.await_size(1) == ["42"]


def test_the_queue_of_a_subscription_is_adopted_again_after_a_deletion_until_the_subscription_ends(cluster):
    topic, queue, left = fresh(), fresh(), fresh()
    cluster.baton("topic", "create", topic)
    for name in (queue, left):
        cluster.baton("topic", "subscribe", topic, "-q", name)
    cluster.baton("topic", "unsubscribe", topic, "-q", left)

    def time_to_live():
        return json.loads(ask(cluster.managers[0].http, f"/api/v1/queues/{queue}")[1])["settings"]["timeToLive"]

    with channel_at(cluster.amqp_url()) as channel:
        channel.queue_declare(left, exclusive=True)
        channel.queue_declare(queue, durable=True, arguments={"x-message-ttl": 600_000})
        assert time_to_live() == 600
        channel.queue_delete(queue)
        channel.queue_declare(queue, durable=True)
        assert time_to_live() == 0
        cluster.baton("topic", "publish", topic, stdin="42")
        await_count(channel, queue, 1)
        channel.basic_reject(channel.basic_get(queue)[0].delivery_tag, requeue=False)
        await_condition(lambda: cluster.queue(queue)["dead"] == 1, PATIENCE, "an adopted queue keeps its dead task")
        channel.queue_delete(queue)
        with refused(406, "cannot become a temporary one"):
            channel.queue_declare(queue, exclusive=True)


def test_names_of_any_bytes_become_names_of_baton(cluster):
    names = {"w1@host": "w1+40host", "a+40": "a+2B40", "a+b c": "a+b+20c", "..": "+2E+2E", "ä": "+C3+A4"}
    with channel_at(cluster.amqp_url()) as channel, channel_at(cluster.amqp_url(1, "shop")) as shop:
        for name in [*names, "@" * 250 + "1", "@" * 250 + "2"]:
            channel.queue_declare(name)
            publish(channel, name, name)
        shop.queue_declare("w1@host")
        publish(shop, "w1@host", "of the shop")
        assert (drain(channel, "@" * 250 + "2"), drain(shop, "w1@host")) == (["@" * 250 + "2"], ["of the shop"])
    ready = {row["name"]: row["ready"] for row in cluster.rows("queue", "ls", "--all")}
    assert [ready[name] for name in [*names.values(), "shop/w1+40host"]] == [1] * len(names) + [0]


def test_what_baton_lacks_is_refused_by_name(cluster):
    for code, words, mistake in (
            (540, "immediate", lambda c: (c._impl._send_method(pika.spec.Basic.Publish(immediate=True)), c.basic_qos())),
            (406, "streams", lambda c: declare(c, queue_type="stream")),
            (406, "--payload-max", lambda c: publish(c, "q", "x" * (2**20 + 1))),
            (406, "3 KiB", lambda c: c.queue_bind(declare(c), "amq.headers", "", {"a": "x" * 5000})),
            (404, "amq+adhoc.1", lambda c: c.basic_get("amq+adhoc.1")),
            (501, "headers", lambda c: publish(c, "q", "", headers=functools.reduce(lambda inner, _: {"a": inner}, range(40), {})))):
        with channel_at(cluster.amqp_url()) as channel, refused(code, words):
            mistake(channel)
    for url, words in ((cluster.amqp_url(0, "nowhere"), "--amqp-vhost"), (cluster.amqp_url().replace("guest:guest", "a:b"), "guest")):
        with pytest.raises(pika.exceptions.AMQPConnectionError) as caught:
            pika.BlockingConnection(pika.URLParameters(url))
        assert words in repr(caught.value)


def test_strangers_get_an_answer_and_are_sent_away(cluster):
    def answer_to(sent: bytes) -> bytes:
        host, port = door_of(cluster.managers[0]).split(":")
        with socket.create_connection((host, int(port)), PATIENCE) as stranger:
            stranger.sendall(sent)
            return b"".join(iter(lambda: stranger.recv(4096), b""))

    assert answer_to(b"GET / HTTP/1.1\r\n\r\n") == b"AMQP\0\0\x09\x01"
    for header in (b"AMQP\0\0\x09\x01", b"AMQP\x01\x01\0\x09"):
        assert b"FRAME_ERROR" in answer_to(header + struct.pack(">BHI", 1, 0, 2**31))


def test_temporary_queues_reuse_a_pool_and_keep_nothing_for_the_next_user(cluster):
    with channel_at(cluster.amqp_url(0)) as here, channel_at(cluster.amqp_url(1), confirms=False) as there:
        for number in range(60):
            queue = here.queue_declare("", exclusive=True).method.queue
            publish(here, queue, number, "left over")
            assert here.basic_get(queue)[2] == str(number).encode()
            publish(there, queue, "late")  # It races with the deletion.
            here.queue_delete(queue)
    assert len([row for row in cluster.rows("queue", "ls", "--all") if row["name"].startswith("amq+adhoc.")]) <= 3


def test_a_closed_channel_cuts_its_deliveries_off(cluster):
    cluster.baton("queue", "set", queue := fresh(), "--on-uncertain", "hold")
    task, = cluster.produce(queue, ["m"])
    with channel_at(cluster.amqp_url()) as channel:
        channel.basic_nack(channel.basic_get(queue)[0].delivery_tag)
        assert channel.basic_get(queue)[0].redelivered
    assert (cluster.task(task)["state"], cluster.task(task)["expiries"]) == ("held", 0)


@pytest.mark.slow
@pytest.mark.cluster(managers=1, amqp=True)
def test_declaring_what_exists_and_publishing_to_nobody_write_nothing(cluster):
    with channel_at(cluster.amqp_url()) as channel:
        def declare_all() -> None:
            channel.exchange_declare("x", "topic")
            channel.queue_declare("q")
            channel.queue_bind("q", "x", "a.#")
            publish(channel, "b", "m", exchange="x")

        def syncs() -> float:
            return sum(metrics(daemon.http)["baton_sync_seconds_count"] for daemon in cluster.daemons())
        declare_all()
        before = syncs()
        for _ in range(100):
            declare_all()
        assert syncs() - before < 50, syncs() - before  # The ledger's clock may tick.


def test_a_manager_that_stops_confirms_and_gives_back(cluster):
    with channel_at(cluster.amqp_url(0)) as here, channel_at(cluster.amqp_url(1)) as there:
        publish(here, queue := declare(here), "m")
        mine = here.queue_declare("", exclusive=True).method.queue
        here.basic_get(queue)
        assert cluster.managers[0].terminate() == 0
        with refused(320, "stopping"):
            await_events(here, lambda: False, "the connection is closed")
        await_gone(there, mine)
        await_condition(lambda: drain(there, queue) == ["m"], PATIENCE, "the delivery comes again")
    cluster.start()


def test_a_dead_managers_messages_and_temporary_queues_are_taken_over(cluster):
    with channel_at(cluster.amqp_url(0)) as here, channel_at(cluster.amqp_url(1)) as there:
        grave = declare(here)
        queue, mortal = declare(here), declare(here, message_ttl=2000, dead_letter_exchange="", dead_letter_routing_key=grave)
        publish(here, queue, *range(100))
        publish(here, mortal, *range(100))
        here.basic_qos(prefetch_count=10)
        Inbox(here, queue, exclusive=True).await_size(10)
        mine = here.queue_declare("", exclusive=True).method.queue
        here.queue_declare(shared := fresh(), auto_delete=True)
        Inbox(here, shared)
        publish(here, renewed := declare(here), "old")
        task = here.basic_get(renewed)[1].headers["x-baton-task"]
        cluster.managers[0].kill()
        there.queue_delete(renewed)
        there.queue_declare(renewed)
        await_gone(there, mine)
        await_gone(there, shared)
        for name in (queue, grave):
            await_condition(lambda: there.queue_declare(name, passive=True).method.consumer_count == 0, PATIENCE, "no consumer is left")
            assert sorted(map(int, Inbox(there, name).await_size(100))) == list(range(100))
        await_condition(lambda: check_empty(there, renewed) or cluster.task(task)["state"] not in ("claimed", "ready"), PATIENCE,
                        "the deleted queue's message is dropped")
    cluster.start()


@pytest.mark.slow
def test_a_delivery_is_kept_past_the_attempt_timeout(cluster):
    cluster.baton("queue", "set", queue := fresh(), "--attempt-timeout", "3s")
    task, = cluster.produce(queue, ["m"])
    with channel_at(cluster.amqp_url()) as channel:
        method, _, _ = channel.basic_get(queue)
        await_events(channel, lambda: len([row for row in cluster.rows("task", "history", task) if row["cause"] == "extended"]) > 4,
                     "the claim outlives its first lease")
        assert (cluster.task(task)["state"], cluster.task(task)["attempt"]) == ("claimed", 1)
        channel.basic_ack(method.delivery_tag)
    assert cluster.task(task)["state"] == "done"


@pytest.mark.slow
def test_a_consumer_holds_65535_deliveries(cluster):
    cluster.produce(queue := fresh(), range(66_000))
    with channel_at(cluster.amqp_url()) as channel:
        inbox = Inbox(channel, queue)
        assert inbox.await_size(65_535) == list(map(str, range(65_535)))
        await_count(channel, queue, 465)
        channel.basic_ack(0, multiple=True)
        inbox.await_size(66_000)


@pytest.mark.slow
@pytest.mark.cluster(managers=1, amqp=True, manager_arguments=["--amqp-connections-max", "1"])
def test_a_silent_client_is_dropped_and_one_too_many_is_refused(cluster):
    with channel_at(cluster.amqp_url() + "?heartbeat=2"):
        with pytest.raises(pika.exceptions.AMQPConnectionError) as caught:
            pika.BlockingConnection(pika.URLParameters(cluster.amqp_url()))
        assert "--amqp-connections-max" in repr(caught.value)
        cluster.managers[0].await_said("missed its heartbeats")


@pytest.mark.slow
@pytest.mark.cluster(centers=3, copies=3, amqp=True)
def test_a_machine_with_the_leading_center_and_a_manager_dies(cluster):
    with channel_at(cluster.amqp_url(0)) as here, channel_at(cluster.amqp_url(1)) as there:
        here.queue_bind(queue := declare(here), "amq.fanout")
        publish(here, "", *range(50), exchange="amq.fanout")
        inbox = Inbox(there, queue)
        inbox.await_size(50)
        cluster.group.leader().kill()
        cluster.managers[0].kill()
        publish(there, "", *range(50, 100), exchange="amq.fanout")
        await_events(there, lambda: {int(body) for _, _, body in inbox} == set(range(100)), "every message arrives")


@pytest.mark.slow
@pytest.mark.cluster(managers=1, amqp=True)
def test_a_log_in_waits_a_moment_for_a_manager_that_has_just_started(cluster):
    with ThreadPoolExecutor() as pool:
        url = cluster.amqp_url()
        cluster.center.pause()
        manager = cluster.managers[0].restart()
        client = pool.submit(pika.BlockingConnection, pika.URLParameters(url))
        await_condition(lambda: client.done() or metrics(manager.http)["baton_amqp_connections"], PATIENCE, "it has connected")
        cluster.center.resume()
        client.result().close()


@pytest.mark.slow
@pytest.mark.cluster(managers=1, amqp=True)
def test_a_full_disk_blocks_publishers(cluster):
    manager, = cluster.managers
    manager.arguments[manager.arguments.index("--disk-free-min") + 1] = NO_ROOM
    manager.restart()
    await_condition(lambda: "[-]disk" in (said := ask(manager.http, "/readyz?verbose")[1]) and "[+]registered" in said,
                    PATIENCE, "the disk is full")
    with channel_at(cluster.amqp_url() + "?blocked_connection_timeout=0.1") as channel:
        queue = declare(channel)
        with pytest.raises(pika.exceptions.ConnectionBlockedTimeout):
            publish(channel, queue, "m")
