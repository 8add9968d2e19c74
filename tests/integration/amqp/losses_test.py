"""Nothing that was confirmed goes in silence, and a client keeps what it held when daemons come and go."""
import contextlib
import json
import socket
import time
from concurrent.futures import ThreadPoolExecutor

import amqp
import pika
import pytest

from tests.harness.daemon import door_of
from tests.harness.rest import ask, metrics
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.amqp.doors import (Inbox, await_count, await_events, await_gone, channel_at, count, declare, drain, fresh, publish,
                                          refused)

pytestmark = pytest.mark.cluster(copies=3, amqp=True, shared=True)


def dropped(cluster) -> dict[str, float]:
    totals: dict[str, float] = {}
    for manager in cluster.managers:
        for series, value in metrics(manager.http).items():
            if series.startswith("baton_amqp_dropped_total") and value:
                totals[reason] = totals.get(reason := series.split('"')[1], 0) + value
    return totals


def test_every_drop_is_counted_by_its_reason(cluster):
    with channel_at(cluster.amqp_url(1)) as channel:
        publish(channel, "nowhere", 1, 2)
        for arguments in ({"message_ttl": 1}, {"max_length": 0}, {"message_ttl": 1, "dead_letter_exchange": "missing"},
                          {"message_ttl": 1, "dead_letter_exchange": ""}):
            publish(channel, declare(channel, **arguments), "m")
        for requeue, deletes in ((False, False), (True, False), (True, True)):
            publish(channel, queue := declare(channel, delivery_limit=0), "m")
            tag = channel.basic_get(queue)[0].delivery_tag
            if deletes:
                channel.queue_delete(queue)
            channel.basic_reject(tag, requeue)
    await_condition(lambda: len(dropped(cluster)) == 8, PATIENCE, "all are counted")
    assert dropped(cluster) == {
        "unroutable": 2, "expired": 1, "maxlen": 1, "dead_letter_unroutable": 1, "dead_letter_cycle": 1, "rejected": 1,
        "delivery_limit": 1, "queue_deleted": 1}
    assert cluster.managers[1].said().count("amqp message dropped reason=unroutable") == 1


def test_a_delayed_exchange_delays_only_its_own_queues(cluster):
    with channel_at(cluster.amqp_url()) as channel:
        channel.exchange_declare(later := fresh("x"), "x-delayed-message", arguments={"x-delayed-type": "topic"})
        channel.exchange_bind(later, "amq.direct", "a.b")
        channel.queue_bind(prompt := declare(channel), "amq.direct", "a.b")
        channel.queue_bind(queue := declare(channel), later, "a.*")
        publish(channel, "a.b", "in an hour", exchange="amq.direct", headers={"x-delay": "3600000"})
        publish(channel, "a.b", "now", exchange=later)
        assert (drain(channel, prompt), drain(channel, queue)) == (["in an hour"], ["now"])
        inbox, began = Inbox(channel, queue), time.monotonic()
        publish(channel, "a.b", "soon", exchange=later, headers={"x-delay": 300}, expiration="200")
        assert (inbox.await_size(1), inbox[0][1].headers["x-delay"], time.monotonic() - began > 0.299) == (["soon"], -300, True)
        with refused(406, "x-delayed-type"):
            channel.exchange_declare(fresh("x"), "x-delayed-message")


def test_native_tasks_keep_their_order_across_managers(cluster):
    queue = fresh()
    for number in range(9):
        cluster.baton("produce", "-q", queue, "--key", number, stdin=str(number), managers=cluster.managers[number % 3].address)
    assert [row["payload"] for row in cluster.consume(queue, 9)] == list("012345678")


@pytest.mark.slow
def test_the_client_hangs_up_first(cluster):
    connection = amqp.Connection(door_of(cluster.managers[0]))
    connection.connect()
    with connection.sock.dup() as kept:
        connection.collect = lambda: None
        connection.close()
        kept.setblocking(False)
        try:
            raise AssertionError(f"the door has hung up or said more: {kept.recv(1, socket.MSG_PEEK)!r}")
        except BlockingIOError:
            kept.settimeout(PATIENCE)
            assert kept.recv(1) == b""


def test_a_client_gets_back_what_it_held_at_a_dead_manager(cluster):
    with (channel_at(cluster.amqp_url(0)) as dying, channel_at(cluster.amqp_url(1)) as b, channel_at(cluster.amqp_url(2)) as c,
          ThreadPoolExecutor() as pool):
        dying.queue_declare(mine := fresh(), exclusive=True)
        Inbox(dying, alone := declare(dying), exclusive=True)
        Inbox(dying, single := declare(dying, single_active_consumer=True))
        standby = Inbox(b, single)
        cluster.managers[0].kill()
        consumed = pool.submit(Inbox, c, alone, exclusive=True)
        b.queue_declare(mine, exclusive=True)
        for queue in (alone, single):
            publish(b, queue, "m")
        assert (consumed.result().await_size(1), standby.await_size(1)) == (["m"], ["m"])
    cluster.start()


@pytest.mark.slow
def test_a_binding_after_a_restart_of_the_center_holds_at_all_managers(cluster):
    with channel_at(cluster.amqp_url(0)) as a, channel_at(cluster.amqp_url(1)) as b, channel_at(cluster.amqp_url(2)) as c:
        queue = declare(a)
        for _ in range(4):
            cluster.center.kill()
            await_condition(lambda: json.loads(ask(cluster.managers[0].http, "/api/v1/info")[1]).get("centerAwayFor", 0) > 3, PATIENCE,
                            "the managers dial at their slowest")
            publish(a, "nowhere", "m")
            cluster.center.start()
            a.queue_bind(queue, "amq.direct", key := fresh("k"))
            for channel in (a, b, c):
                channel.basic_publish("amq.direct", key, b"m", mandatory=True)
        await_count(a, queue, 12)
    assert dropped(cluster)["stale_routes"] == 4


@pytest.mark.slow
def test_the_owner_of_a_queue_hears_that_it_was_cleared(cluster):
    with channel_at(cluster.amqp_url(2)) as owner, channel_at(cluster.amqp_url(1)) as other:
        publish(other, mine := owner.queue_declare("", exclusive=True).method.queue, 1, 2, 3)
        before = dropped(cluster).get("queue_deleted", 0)
        cluster.managers[2].pause()
        await_gone(other, mine)
        cluster.managers[2].resume()
        with refused(320, "exclusive queue"):
            await_events(owner, lambda: False, "the connection is closed")
    await_condition(lambda: dropped(cluster).get("queue_deleted") == before + 3, PATIENCE, "its messages are counted")


@pytest.mark.slow
def test_a_manager_that_stops_finishes_its_commits(cluster):
    def move() -> None:
        with channel_at(cluster.amqp_url(2), confirms=False) as mover, contextlib.suppress(pika.exceptions.AMQPConnectionError):
            mover.tx_select()
            for method, _, body in mover.consume(source):
                mover.basic_publish("", target, body)
                mover.basic_ack(method.delivery_tag)
                mover.tx_commit()

    with channel_at(cluster.amqp_url()) as channel, ThreadPoolExecutor() as pool:
        source, target = declare(channel), declare(channel)
        cluster.produce(source, range(2000))
        movers = [pool.submit(move) for _ in range(3)]
        await_condition(lambda: count(channel, target) > 50, PATIENCE, "they are at work")
        cluster.managers[2].terminate()
        assert [mover.result() for mover in movers] == [None] * 3
        assert count(channel, source) + count(channel, target) == 2000
    cluster.start()


@pytest.mark.slow
def test_the_count_of_a_declaration_in_a_loop_catches_up(cluster):
    with channel_at(cluster.amqp_url()) as channel:
        def declared() -> int:
            return channel.queue_declare("again", auto_delete=True).method.message_count
        assert {declared() for _ in range(20)} == {0}
        publish(channel, "again", "m")
        await_condition(declared, PATIENCE, "it counts again")


@pytest.mark.slow
def test_a_long_queue_drops_its_oldest_too(cluster):
    with channel_at(cluster.amqp_url()) as channel:
        queue = declare(channel, max_length=12_000)
        for part in range(26):
            cluster.baton("produce", "-q", queue, stdin=f"{part}\n" * 500, managers=cluster.managers[part % 3].address)
            count(channel, queue)
        assert set(Inbox(channel, queue, auto_ack=True).await_size(12_000)) == set(map(str, range(2, 26)))
