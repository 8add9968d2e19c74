"""What a `pika` client sees. Every case must pass against RabbitMQ too, so none may speak of Baton."""
import contextlib
import datetime
import decimal
import time

import amqp
import pika
import pytest

from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.amqp.doors import (Inbox, await_count, await_events, await_gone, channel_at, count, declare, drain, exists, fresh,
                                          own_headers, publish, refused)


def test_a_message_comes_back_as_it_was_sent(here, there):
    queue = declare(here)
    headers = {"text": "grüß", "bytes": b"\xff\0", "big": 2**40, "small": -7, "yes": True, "none": None, "price": decimal.Decimal("1.25"),
               "when": datetime.datetime(2020, 1, 2, 3, 4, 5), "list": [1, "two", [3]], "table": {"inner": {"deep": 1}}}
    sent = dict(content_type="a/b", content_encoding="c", delivery_mode=2, priority=3, correlation_id="d", reply_to="e",
                expiration="600000", message_id="f", timestamp=1234, type="g", app_id="h")
    for body in (b"", bytes(range(256)) * 2000):
        here.basic_publish("", queue, body, pika.BasicProperties(headers=headers, **sent))
        method, properties, got = there.basic_get(queue, auto_ack=True)
        assert (got, method.exchange, method.routing_key, method.redelivered, method.message_count) == (body, "", queue, False, 0)
        assert ({name: getattr(properties, name) for name in sent}, own_headers(properties)) == (sent, headers)


@pytest.mark.stricter_than_rabbitmq  # RabbitMQ's count may overtake a publish.
def test_a_count_sees_what_the_connection_has_sent(here, there):
    queue = declare(here)
    plain = here.connection.channel()
    publish(plain, queue, *range(50))
    assert count(plain, queue) == 50
    method, _, _ = plain.basic_get(queue)
    assert (method.message_count, count(plain, queue)) == (49, 49)
    plain.basic_nack(method.delivery_tag)
    assert count(plain, queue) == 50
    method, _, body = plain.basic_get(queue)
    assert (body, method.redelivered) == (b"0", True)
    assert plain.queue_purge(queue).method.message_count == 49
    plain.close()
    assert drain(there, queue) == ["0"]


def test_one_publishers_messages_reach_one_consumer_in_order(here, there):
    queue = declare(here)
    inbox = Inbox(there, queue)
    publish(here.connection.channel(), queue, *range(2500))
    assert inbox.await_size(2500) == list(map(str, range(2500)))
    there.basic_ack(0, multiple=True)
    there.close()
    assert count(here, queue) == 0


def test_prefetch_limits_each_consumer_or_the_channel(here, there):
    for is_global, wanted in ((False, 4), (True, 2)):
        first, second = declare(here), declare(here)
        publish(here, first, *range(5))
        publish(here, second, *range(5))
        channel = there.connection.channel()
        channel.basic_qos(prefetch_count=2, global_qos=is_global)
        inboxes = Inbox(channel, first), Inbox(channel, second)
        await_events(channel, lambda: sum(map(len, inboxes)) >= wanted, "the prefetch is used")
        channel.basic_ack(1)
        await_events(channel, lambda: sum(map(len, inboxes)) > wanted, "an ack makes room")
        assert (count(channel, first) + count(channel, second), sum(map(len, inboxes))) == (10 - wanted - 1, wanted + 1)
        channel.close()
        await_condition(lambda: count(here, first) + count(here, second) == 9, PATIENCE, "the others come back")


def test_what_is_not_acked_comes_again(here, there):
    queue = declare(here)
    publish(here, queue, "a", "b", "c")
    inbox = Inbox(there, queue)
    inbox.await_size(3)
    there.basic_ack(1)
    there.basic_recover(requeue=True)
    assert sorted(inbox.await_size(5)[3:]) == ["b", "c"]
    assert [method.redelivered for method, _, _ in inbox] == [False] * 3 + [True] * 2
    there.basic_cancel(inbox.tag)
    there.basic_reject(4, requeue=False)
    there.connection.close()
    await_count(here, queue, 1)


def test_exchanges_route_by_their_type(here, there):
    def reached(kind: str, bindings: list, key: str, **properties: object) -> list[int]:
        here.exchange_declare(exchange := fresh("x"), kind)
        queues = [declare(here) for _ in bindings]
        for queue, binding in zip(queues, bindings):
            here.queue_bind(queue, exchange, *(("", binding) if isinstance(binding, dict) else (binding,)))
        publish(there, key, "m", exchange=exchange, **properties)
        return [place for place, queue in enumerate(queues) if count(there, queue) == 1]

    assert reached("direct", ["a", "b", "a", "#"], "a") == [0, 2]
    assert reached("direct", ["a", "b", "c"], "a", headers={"CC": ["b", "a"]}) == [0, 1]
    assert reached("direct", ["a", "b", "c"], "a", headers={"BCC": ["c"]}) == [0, 2]
    assert reached("fanout", ["a", "b"], "c") == [0, 1]
    assert reached("topic", ["a.*.c", "#", "a.#.c.#", "*.c", "a..c", "a*"], "a..c") == [0, 1, 2, 4]
    assert reached("topic", ["*", "#", ""], "") == [1, 2]
    assert reached("headers", [{"a": 1, "b": "x"}, {"a": 1, "c": 2}, {"x-match": "any", "a": 2, "b": "x"}, {"x-match": "any"}], "",
                   headers={"a": 1, "b": "x"}) == [0, 2]


def test_exchanges_pass_messages_on(here, there):
    first, second, spare, queue, rest = fresh("x"), fresh("x"), fresh("x"), declare(here), declare(here)
    here.exchange_declare(first, "direct", arguments={"alternate-exchange": spare})
    here.exchange_declare(second, "fanout", internal=True)
    here.exchange_declare(spare, "fanout")
    here.exchange_bind(second, first, "k")
    here.exchange_bind(first, second, "k")
    for name, exchange in ((queue, second), (queue, first), (rest, spare)):
        here.queue_bind(name, exchange, "k")
    publish(there, "k", "once", exchange=first)
    publish(there, "other", "spare", exchange=first)
    here.exchange_unbind(second, first, "k")
    here.queue_unbind(queue, first, "k")
    publish(there, "k", "unbound", exchange=first)
    assert (drain(there, queue), drain(there, rest)) == (["once"], ["spare", "unbound"])
    with refused(403):
        publish(there, "k", "m", exchange=second)


def test_a_deletion_takes_its_bindings_along(here, there):
    here.exchange_declare(exchange := fresh("x"), "fanout", auto_delete=True)
    queue = declare(here)
    for key in range(70):
        here.queue_bind(queue, "amq.direct", f"{queue}.{key}")
    here.queue_bind(queue, exchange)
    publish(here, queue, "held", "ready")
    held, _, _ = here.basic_get(queue)
    assert here.queue_delete(queue).method.message_count == 1
    assert not exists(there, queue)
    there.queue_declare(queue)
    here.basic_nack(held.delivery_tag)
    for key in range(70):
        publish(here, f"{queue}.{key}", "unbound", exchange="amq.direct")
    assert drain(here, queue) == []
    gone = there.connection.channel()
    there.queue_delete("never-declared")
    there.exchange_delete("never-declared")
    with refused(404):
        await_condition(lambda: not gone.exchange_declare(exchange, passive=True), PATIENCE, "the exchange is deleted")


def test_a_client_can_log_in_by_amqplain(urls):
    door = pika.URLParameters(urls[0])
    with amqp.Connection(f"{door.host}:{door.port}", login_method="AMQPLAIN") as connection:
        assert connection.channel().is_open


def test_a_mandatory_message_without_a_queue_is_returned(here):
    publish(here, "nowhere", "dropped")
    try:
        here.basic_publish("amq.direct", "nowhere", b"back", mandatory=True)
    except pika.exceptions.UnroutableError as error:
        returned, = error.messages
    assert (returned.method.reply_code, returned.method.reply_text, returned.body) == (312, "NO_ROUTE", b"back")


def test_mistakes_get_their_codes(urls, here, there):
    queue, exchange, mine = declare(here, message_ttl=60_000), fresh("x"), there.queue_declare(fresh(), exclusive=True).method.queue
    here.exchange_declare(exchange, "topic")
    here.queue_bind(queue, exchange, "#")
    publish(here, queue, "m")
    Inbox(there, busy := declare(there), exclusive=True)
    for code, mistake in (
            (404, lambda c: c.queue_declare("missing", passive=True)),
            (404, lambda c: c.exchange_declare("missing", passive=True)),
            (404, lambda c: c.queue_bind(queue, "missing")),
            (404, lambda c: c.basic_get("missing")),
            (404, lambda c: c.basic_get("")),
            (404, lambda c: publish(c, "k", "m", exchange="missing")),
            (403, lambda c: c.queue_declare("amq.mine")),
            (403, lambda c: c.queue_declare(c.queue_declare("", exclusive=True).method.queue, exclusive=True)),
            (403, lambda c: c.exchange_declare("amq.mine")),
            (403, lambda c: c.exchange_delete("amq.topic")),
            (403, lambda c: c.queue_bind(queue, "")),
            (403, lambda c: Inbox(c, busy)),
            (405, lambda c: c.basic_get(mine)),
            (405, lambda c: c.queue_declare(mine, exclusive=True)),
            (406, lambda c: c.queue_declare(queue, durable=True)),
            (406, lambda c: c.queue_declare(queue, arguments={"x-message-ttl": 60_000})),
            (406, lambda c: c.exchange_declare(exchange, "direct")),
            (406, lambda c: c.exchange_delete(exchange, if_unused=True)),
            (406, lambda c: c.queue_delete(queue, if_empty=True)),
            (406, lambda c: c.queue_delete(busy, if_unused=True)),
            (406, lambda c: declare(c, message_ttl="soon")),
            (406, lambda c: declare(c, dead_letter_routing_key="k")),
            (406, lambda c: publish(c, queue, "m", expiration="soon")),
            (406, lambda c: publish(c, queue, "m", user_id="somebody")),
            (406, lambda c: publish(c, queue, "m", reply_to="amq.rabbitmq.reply-to")),
            (406, lambda c: (c.basic_ack(7), count(c, queue))),
            (406, lambda c: c.exchange_declare(fresh("x"), "no-such-type")),
            (406, lambda c: c.tx_select()),
            (406, lambda c: c.connection.channel().tx_commit()),
            (404, lambda c: c.exchange_declare("logs/amq.fanout", passive=True)),
            (403, lambda c: Inbox(c, declare(c, single_active_consumer=True), exclusive=True)),
            (540, lambda c: c.basic_qos(prefetch_size=1)),
            (540, lambda c: c.basic_recover(requeue=False))):
        with channel_at(urls[0]) as channel, refused(code):
            mistake(channel)
    assert drain(here, queue) == ["m"]


def test_temporary_queues_end_with_their_users(urls, here, there):
    with channel_at(urls[0]) as owner:
        exclusive = owner.queue_declare("", exclusive=True).method.queue
        publish(there, exclusive, "from elsewhere")
        assert drain(owner, exclusive) == ["from elsewhere"]
    await_gone(there, exclusive)

    here.queue_declare(shared := fresh(), auto_delete=True)
    first, second = Inbox(here, shared), Inbox(there, shared)
    assert here.queue_declare(shared, passive=True).method.consumer_count == 2
    here.basic_cancel(first.tag)
    assert exists(here, shared)
    there.basic_cancel(second.tag)
    await_gone(here, shared)


@pytest.mark.stricter_than_rabbitmq  # At RabbitMQ, a declaration may overtake the end of a socket.
def test_a_client_that_lost_its_socket_can_declare_its_exclusive_queue_again(urls):
    door, queue = pika.URLParameters(urls[0]), fresh()
    for _ in range(10):
        connection = amqp.Connection(f"{door.host}:{door.port}")
        connection.connect()
        connection.channel().queue_declare(queue, exclusive=True)
        connection.collect()


def test_consumers_are_told_when_their_queue_is_deleted(here, there):
    cancelled = []
    there.add_on_cancel_callback(cancelled.append)
    inbox = Inbox(there, queue := declare(here))
    here.queue_delete(queue)
    await_events(there, lambda: cancelled, "the consumer is cancelled")
    assert [frame.method.consumer_tag for frame in cancelled] == [inbox.tag]


def test_a_reply_reaches_its_caller_directly(here, there):
    replies = Inbox(here, "amq.rabbitmq.reply-to", auto_ack=True)
    publish(here, queue := declare(there), "question", reply_to="amq.rabbitmq.reply-to")
    _, properties, _ = there.basic_get(queue, auto_ack=True)
    publish(there, properties.reply_to, "answer")
    assert replies.await_size(1) == ["answer"]


def test_higher_priorities_go_first(here):
    for most, priorities, order in ((9, [0, 9, 4, None, 200], [1, 4, 2, 0, 3]), (255, [1, 255, 128], [1, 2, 0])):
        queue = declare(here, max_priority=most)
        for place, priority in enumerate(priorities):
            publish(here, queue, place, priority=priority)
        assert drain(here, queue) == list(map(str, order))


def test_dead_letters_say_why_they_died(here, there):
    grave = declare(here)
    to_grave = dict(dead_letter_exchange="", dead_letter_routing_key=grave)
    rejecting, expiring, short = (declare(here, **to_grave, **more) for more in ({}, {"message_ttl": 50}, {"max_length": 2}))
    publish(here, rejecting, "rejected", headers={"own": 1})
    there.basic_reject(there.basic_get(rejecting)[0].delivery_tag, requeue=False)
    publish(here, rejecting, "own time", expiration="50")
    publish(here, expiring, "expired")
    publish(here, short, "maxlen", "second", "third")
    inbox = Inbox(there, grave)
    inbox.await_size(4)
    deaths = {body.decode(): properties for _, properties, body in inbox}
    for body, queue, reason in (("rejected", rejecting, "rejected"), ("own time", rejecting, "expired"), ("expired", expiring, "expired"),
                                ("maxlen", short, "maxlen")):
        headers = deaths[body].headers
        death, = headers["x-death"]
        assert [death[name] for name in ("queue", "reason", "count", "exchange", "routing-keys")] == [queue, reason, 1, "", [queue]]
        assert (headers["x-first-death-queue"], headers["x-first-death-reason"], deaths[body].expiration) == (queue, reason, None)
    assert (deaths["rejected"].headers["own"], deaths["own time"].headers["x-death"][0]["original-expiration"]) == (1, "50")
    assert drain(here, short) == ["second", "third"]


def test_a_message_can_wait_in_one_queue_for_its_retry_in_another(here, there):
    work, wait = fresh(), fresh()
    here.queue_declare(work, arguments={"x-dead-letter-exchange": "", "x-dead-letter-routing-key": wait})
    here.queue_declare(wait, arguments={"x-dead-letter-exchange": "", "x-dead-letter-routing-key": work, "x-message-ttl": 1})
    inbox = Inbox(there, work)
    publish(here, work, "m")
    for size in (1, 2):
        inbox.await_size(size)
        there.basic_nack(size, requeue=False)
    inbox.await_size(3)
    assert [(death["queue"], death["count"]) for death in inbox[2][1].headers["x-death"]] == [(wait, 2), (work, 2)]


def test_a_full_queue_can_pass_what_it_rejects_to_its_dead_letter_exchange(here, there):
    inbox = Inbox(there, grave := declare(here))
    full = declare(here, max_length=1, overflow="reject-publish-dlx", dead_letter_exchange="", dead_letter_routing_key=grave)
    publish(here, full, "kept")
    with contextlib.suppress(pika.exceptions.NackError):
        publish(here, full, "rejected")
    assert (inbox.await_size(1), inbox[0][1].headers["x-first-death-reason"], drain(here, full)) == (["rejected"], "maxlen", ["kept"])


def test_a_message_that_is_returned_too_often_dies(here, there):
    graves = Inbox(there, grave := declare(here))
    queue = declare(here, queue_type="quorum", delivery_limit=1, dead_letter_exchange="", dead_letter_routing_key=grave)
    publish(here, queue, "m")
    inbox = Inbox(there, queue)
    for size in (1, 2):
        inbox.await_size(size)
        there.basic_nack(size)
    assert (graves.await_size(1), graves[0][1].headers["x-first-death-reason"], len(inbox)) == (["m"], "delivery_limit", 2)
    assert inbox[1][1].headers["x-delivery-count"] == 1


def test_no_message_expires_early(here, there):
    inbox = Inbox(there, grave := declare(here))
    queue = declare(here, message_ttl=300, dead_letter_exchange="", dead_letter_routing_key=grave)
    for size in (1, 2, 3):
        began = time.monotonic()
        publish(here, queue, "m")
        inbox.await_size(size)
        assert time.monotonic() - began >= 0.3


def test_a_delay_queue_hands_its_message_on_before_it_expires(here, there):
    inbox = Inbox(there, target := declare(here))
    publish(here, declare(here, message_ttl=600, expires=900, dead_letter_exchange="", dead_letter_routing_key=target), "m")
    assert inbox.await_size(1) == ["m"]


def test_limits_of_time_and_length_drop_messages(here, there):
    mortal, full = declare(here, message_ttl=50), declare(here, max_length=2, overflow="reject-publish")
    publish(here, mortal, "m")
    publish(here, full, 1, 2)
    try:
        publish(here, full, 3)
        raise AssertionError("a full queue has taken a message")
    except pika.exceptions.NackError:
        assert drain(here, full) == ["1", "2"]
    publish(here, full, 4)
    await_count(here, mortal, 0)

    # A look at a queue is a use of it, so this one is watched through its binding.
    here.queue_bind(declare(here, expires=200), "amq.direct", key := fresh("k"))
    returned = []
    plain = there.connection.channel()
    plain.add_on_return_callback(lambda *message: returned.append(message))
    await_events(plain, lambda: plain.basic_publish("amq.direct", key, b"", mandatory=True) or returned, "the unused queue expires")
