"""RabbitMQ 4.2, with which the tests compare Baton."""
import contextlib
from collections.abc import Iterator
from unittest import SkipTest

import pika

from bench.lib.systems import RabbitMq
from tests.integration.amqp.doors import channel_at


def answers(url: str) -> bool:
    try:
        with channel_at(url):
            return True
    except pika.exceptions.AMQPConnectionError:
        return False


def url_of(server: RabbitMq, node: int = 0) -> str:
    return f"amqp://guest:guest@127.0.0.1:{server.ports[2 * node]}/%2F"


@contextlib.contextmanager
def rabbitmq(nodes: int = 1) -> Iterator[RabbitMq]:
    server = RabbitMq("classic", nodes, plugins=("rabbitmq_consistent_hash_exchange", "rabbitmq_shovel"))
    if not server.version():
        raise SkipTest("needs RabbitMQ from conda-forge")  # Benchmarks call this too, and need no pytest.
    with server:
        server.await_start(lambda: answers(url_of(server)), 240)
        yield server
