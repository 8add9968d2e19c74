"""Debian's RabbitMQ, with which the tests compare Baton."""
import contextlib
import sys
from collections.abc import Iterator
from pathlib import Path

import pika

from doors import channel_at
from cases import skip
from trio import await_condition

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "scripts/lib"))
from peers.systems import RabbitMq


def answers(url: str) -> bool:
    try:
        with channel_at(url):
            return True
    except pika.exceptions.AMQPConnectionError:
        return False


@contextlib.contextmanager
def rabbitmq() -> Iterator[tuple[str, Path]]:
    """Gives its address, and a folder that ends with it."""
    if not Path("/usr/lib/rabbitmq/bin/rabbitmq-server").exists():
        skip("needs rabbitmq-server")
    with RabbitMq("classic") as server:
        url = f"amqp://guest:guest@{server.address}/%2F"
        await_condition(lambda: answers(url), 240, "RabbitMQ starts")
        yield url, server.folder
