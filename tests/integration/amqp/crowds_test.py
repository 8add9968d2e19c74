"""Many bindings, clients and fields, at managers that have 1 GiB each."""
import json
import resource
import struct
from concurrent.futures import ThreadPoolExecutor

import amqp
import pytest

from tests.harness.daemon import door_of
from tests.harness.rest import metrics
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.amqp.doors import await_count, channel_at, declare, fresh, publish

pytestmark = pytest.mark.cluster(copies=3, amqp=True, shared=True)


@pytest.fixture(autouse=True)
def limited_memory(cluster):
    for manager in cluster.managers:
        resource.prlimit(manager.process.pid, resource.RLIMIT_DATA, (2**30, 2**30))


@pytest.mark.slow
def test_a_hundred_thousand_bindings_route_and_go_with_their_queue(cluster):
    with channel_at(cluster.amqp_url(), confirms=False) as channel:
        queue = declare(channel)
        bindings = [{"source": "amq.topic", "destination": queue, "destination_type": "queue", "routing_key": f"device.{number}.#"}
                    for number in range(100_000)]
        cluster.baton("exchange", "import", "-", stdin=json.dumps({"bindings": bindings}))
        for number in range(0, 200_000, 10):
            publish(channel, f"device.{number}.heat", "m", exchange="amq.topic")
        await_count(channel, queue, 10_000)
        channel.queue_delete(queue)
    await_condition(lambda: metrics(cluster.center.http)["baton_catalog_bytes"] < 10_000, PATIENCE, "the bindings are swept")


@pytest.mark.slow
def test_tables_of_empty_fields_take_no_more_than_their_bytes(cluster):
    with channel_at(cluster.amqp_url()) as own, amqp.Connection(door_of(cluster.managers[0])) as connection:
        queue, table = declare(own).encode(), b"\0V" * 65_000
        consume = struct.pack(">HHHB", 60, 20, 0, len(queue)) + queue + struct.pack(">BBI", 0, 8, len(table)) + table  # with no-wait
        for channel in [connection.channel() for _ in range(300)]:
            connection.sock.sendall(struct.pack(">BHI", 1, channel.channel_id, len(consume)) + consume + b"\xce")
        await_condition(lambda: own.queue_declare(queue.decode(), passive=True).method.consumer_count == 300, PATIENCE, "all consume")


@pytest.mark.slow
def test_a_thousand_clients_bind_to_one_auto_delete_exchange(cluster, request):
    def subscribe(number: int) -> amqp.Connection:
        (connection := amqp.Connection(doors[number % 3])).connect()
        channel = connection.channel()
        channel.exchange_declare(exchange, "fanout", auto_delete=True)
        channel.queue_bind(channel.queue_declare(exclusive=True).queue, exchange)
        return connection

    exchange, doors = fresh("x"), [door_of(manager) for manager in cluster.managers]
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    request.addfinalizer(lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard)))
    with ThreadPoolExecutor(1000) as pool:
        connections = list(pool.map(subscribe, range(1000)))
        assert len(cluster.rows("exchange", "show", exchange)[0]["bindings"]) == 1000
        list(pool.map(amqp.Connection.close, connections))
    await_condition(lambda: exchange not in cluster.baton("exchange", "ls"), PATIENCE, "the exchange goes with its last binding")
