"""Several doors behave like one queue of RabbitMQ 4. As in protocol_test.py, every case must pass against RabbitMQ too."""
import contextlib
import itertools
import time
from collections import Counter

import pika

from tests.integration.amqp.doors import Inbox, await_count, count, declare, drain, fresh, own_headers, publish, refused


def dying_into(channel, target: str, **arguments: object) -> str:
    return declare(channel, dead_letter_exchange="", dead_letter_routing_key=target, **arguments)


def test_only_deaths_since_the_last_publish_form_a_cycle(here, there):
    inbox = Inbox(there, work := declare(here))
    first = dying_into(here, second := dying_into(here, work, message_ttl=1), message_ttl=1)
    for size in (1, 2, 3):
        publish(here, first, "m", headers=inbox[-1][1].headers if inbox else None)
        inbox.await_size(size)
        headers = inbox[-1][1].headers
        assert [(death["queue"], death["count"]) for death in headers["x-death"]] == [(second, 1), (first, 1)]
        assert [headers[f"x-last-death-{name}"] for name in ("queue", "reason", "exchange")] == [second, "expired", ""]
    publish(here, work, "m", headers=headers)
    inbox.await_size(4)
    assert set(inbox[-1][1].headers) == set(headers)


def test_properties_may_fill_a_frame_and_still_become_a_dead_letter(here, there):
    inbox = Inbox(there, grave := declare(here))
    publish(here, queue := dying_into(here, grave), "x" * 2**20, headers=(sent := {"trace": "t" * 131_000}))
    method, properties, _ = there.basic_get(queue)
    assert own_headers(properties) == sent
    there.basic_reject(method.delivery_tag, requeue=False)
    inbox.await_size(1)
    assert (len(inbox[0][1].headers["trace"]), inbox[0][1].headers["x-death"][0]["queue"]) == (131_000, queue)


def test_messages_keep_their_order_across_doors(a, b, c):
    queue = declare(a)
    for number, channel in enumerate([a, b, c] * 3):
        publish(channel, queue, number)
        await_count(channel, queue, number + 1)
    assert Inbox(b, queue).await_size(9) == list("012345678")


def test_a_length_limit_drops_the_oldest_of_all_doors(a, b, c):
    for limit in ({"max_length": 5}, {"max_length_bytes": 11}):
        queue = declare(a, **limit)
        for number, channel in enumerate([a, b, c] * 7):
            publish(channel, queue, number)
            count(channel, queue)
        assert drain(c, queue) == ["16", "17", "18", "19", "20"]


def test_a_limit_of_bytes_counts_only_ready_bodies(here):
    publish(here, queue := declare(here, max_length_bytes=5, overflow="reject-publish"), "held")
    here.basic_get(queue)
    for body in ("too long", "aa", "bb", "cc", "d", "e"):
        with contextlib.suppress(pika.exceptions.NackError):
            publish(here, queue, body)
    assert drain(here, queue) == ["aa", "bb", "d"]


def test_consumers_at_all_doors_get_equal_shares(a, b, c):
    queue, inboxes = declare(a), []
    for channel in (a, b, c):
        channel.basic_qos(prefetch_count=10)
        inboxes.append(Inbox(channel, queue))
    publish(a, queue, *range(9))
    for inbox in inboxes:
        inbox.await_size(3)


def test_a_quorum_queue_counts_deliveries_without_a_limit(here):
    for arguments, returns in (({}, 3), ({"delivery_limit": -1}, 23)):
        publish(here, queue := declare(here, queue_type="quorum", **arguments), "m")
        inbox = Inbox(here, queue)
        for size in range(1, returns + 1):
            inbox.await_size(size)
            here.basic_nack(inbox[-1][0].delivery_tag)
        inbox.await_size(returns + 1)
        assert [(properties.headers or {}).get("x-delivery-count", 0) for _, properties, _ in inbox] == list(range(returns + 1))


def test_a_time_to_live_goes_on_across_requeues_and_ends_no_delivery(here, there):
    inbox = Inbox(there, grave := declare(here))
    here.basic_qos(prefetch_count=1)
    held = Inbox(here, queue := dying_into(here, grave, message_ttl=500))
    publish(here, queue, "held")
    held.await_size(1)
    there.basic_consume(queue, lambda channel, method, *_: channel.basic_nack(method.delivery_tag))
    began = time.monotonic()
    publish(here, queue, "returned")
    assert (inbox.await_size(1), inbox[0][1].headers["x-first-death-reason"]) == (["returned"], "expired")
    assert time.monotonic() - began >= 0.5
    here.basic_reject(1, requeue=False)
    assert (inbox.await_size(2)[1], inbox[1][1].headers["x-first-death-reason"]) == ("held", "rejected")


def test_a_single_active_consumer_hands_over_in_order(a, b, c):
    queue = declare(a, single_active_consumer=True)
    inboxes = [Inbox(channel, queue) for channel in (a.connection.channel(), a.connection.channel(), b)]
    for number, inbox in enumerate(inboxes, 1):
        publish(c, queue, *range(3 * number - 3, 3 * number))
        assert inbox.await_size(3 * number) == list(map(str, range(3 * number)))
        inbox.channel.close()


def test_a_hash_exchange_keeps_each_key_at_one_queue(here, there):
    for arguments in ({}, {"hash-header": "h"}, {"hash-property": "message_id"}):
        here.exchange_declare(exchange := fresh("x"), "x-consistent-hash", arguments=arguments)
        for queue, weight in zip(queues := [declare(here), declare(here)], "14"):
            here.queue_bind(queue, exchange, weight)
        for channel, key in itertools.product((here, there), map(str, range(40))):
            publish(channel, "same" if arguments else key, key, exchange=exchange, headers={"h": key}, message_id=key)
        sizes = [count(here, queue) for queue in queues]
        assert 0 < sizes[0] < sizes[1] and sum(sizes) == 80, sizes
        assert set(Counter(drain(here, queues[0])).values()) == {2}
    with refused(406, "integer"):
        here.queue_bind(queue, exchange, "heavy")


def test_publishes_and_acks_wait_for_the_commit(here, there):
    publish(here, source := declare(here), "a", "b")
    target, channel = declare(here), here.connection.channel()
    channel.tx_select()
    Inbox(channel, source).await_size(2)
    for body, end in (("undone", channel.tx_rollback), ("done", channel.tx_commit)):
        publish(channel, target, body)
        channel.basic_ack(1)
        assert count(channel, target) == 0
        end()
    publish(channel, target, "never committed")
    channel.basic_ack(2)
    channel.close()
    await_count(there, source, 1)
    assert (drain(there, source), drain(there, target)) == (["b"], ["done"])


def test_a_commit_fails_if_a_queue_rejects_a_message(here):
    (channel := here.connection.channel()).tx_select()
    publish(channel, declare(here, max_length=0, overflow="reject-publish"), "m")
    with refused(406, "partial tx completion"):
        channel.tx_commit()


def test_gets_in_a_loop_count_down(here):
    publish(here, queue := declare(here), *range(30))
    assert [here.basic_get(queue, auto_ack=True)[0].message_count for _ in range(5)] == [29, 28, 27, 26, 25]
    publish(here, queue, 30)
    assert (here.basic_get(queue, auto_ack=True)[0].message_count, drain(here, queue)) == (25, list(map(str, range(6, 31))))


def test_a_name_that_only_ends_like_a_built_in_exchange_is_free(here, there):
    here.exchange_declare("logs/amq.topic", "fanout")
    here.queue_bind(queue := declare(here), "logs/amq.topic", "other")
    publish(there, "key", "m", exchange="logs/amq.topic")
    assert drain(there, queue) == ["m"]
    here.exchange_delete("logs/amq.topic")


def test_the_server_has_the_version_of_rabbitmq_4(here):
    assert here.connection._impl.server_properties["version"].startswith("4.2.")
