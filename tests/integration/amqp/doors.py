"""What the AMQP tests do with `pika`."""
import contextlib
import itertools
from collections.abc import Iterator
from typing import Any

import pika
from pika.adapters.blocking_connection import BlockingChannel

from tests.harness.waiting import PATIENCE, await_condition

_numbers = itertools.count(1)


def fresh(stem: str = "q") -> str:
    """A name that no case has used."""
    return f"{stem}{next(_numbers)}"


@contextlib.contextmanager
def channel_at(url: str | pika.ConnectionParameters, confirms: bool = True) -> Iterator[BlockingChannel]:
    connection = pika.BlockingConnection(pika.URLParameters(url) if isinstance(url, str) else url)
    try:
        channel = connection.channel()
        if confirms:
            channel.confirm_delivery()
        yield channel
    finally:
        with contextlib.suppress(pika.exceptions.AMQPError):
            connection.close()


@contextlib.contextmanager
def refused(code: int, words: str = "") -> Iterator[None]:
    """The block must end with the broker closing its channel or connection."""
    try:
        yield
    except (pika.exceptions.ChannelClosedByBroker, pika.exceptions.ConnectionClosedByBroker) as closed:
        assert (closed.reply_code, words in closed.reply_text) == (code, True), closed
    else:
        raise AssertionError(f"not refused with {code}")


def declare(channel: BlockingChannel, **arguments: object) -> str:
    """Makes a durable queue. An argument such as message_ttl stands for x-message-ttl."""
    table = {"x-" + name.replace("_", "-"): value for name, value in arguments.items()}
    return channel.queue_declare(fresh(), durable=True, arguments=table).method.queue


def publish(channel: BlockingChannel, key: str, *bodies: object, exchange: str = "", **properties: Any) -> None:
    for body in bodies:
        channel.basic_publish(exchange, key, str(body).encode(), pika.BasicProperties(**properties))


def own_headers(properties: pika.BasicProperties) -> dict:
    return {name: value for name, value in properties.headers.items() if not name.startswith("x-baton-")}


def count(channel: BlockingChannel, queue: str) -> int:
    return channel.queue_declare(queue, passive=True).method.message_count


def await_count(channel: BlockingChannel, queue: str, wanted: int) -> None:
    await_condition(lambda: count(channel, queue) == wanted, PATIENCE, f"{queue} has {wanted} messages")


def drain(channel: BlockingChannel, queue: str) -> list[str]:
    """Gets what is ready."""
    bodies = []
    while (body := channel.basic_get(queue, auto_ack=True)[2]) is not None:
        bodies.append(body.decode())
    return bodies


def exists(channel: BlockingChannel, queue: str) -> bool:
    probe = channel.connection.channel()
    try:
        probe.queue_declare(queue, passive=True)
    except pika.exceptions.ChannelClosedByBroker as closed:
        return closed.reply_code != 404
    probe.close()
    return True


def await_gone(channel: BlockingChannel, queue: str) -> None:
    await_condition(lambda: not exists(channel, queue), PATIENCE, f"{queue} is deleted")


class Inbox(list):
    """A consumer that collects (method, properties, body)."""

    def __init__(self, channel: BlockingChannel, queue: str, **options: Any) -> None:
        super().__init__()
        self.channel = channel
        self.tag = channel.basic_consume(queue, lambda _, *message: self.append(message), **options)

    def await_size(self, size: int) -> list[str]:
        await_events(self.channel, lambda: len(self) >= size, f"{size} messages arrive")
        assert len(self) == size
        return [body.decode() for _, _, body in self]


def await_events(channel: BlockingChannel, condition: Any, what: str) -> None:
    def look() -> object:
        for _ in range(50):
            if not condition():
                channel.connection.process_data_events(0.01)
        return condition()
    await_condition(look, PATIENCE, what)
