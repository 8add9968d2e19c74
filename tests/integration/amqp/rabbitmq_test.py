#!/usr/bin/python3
"""Runs the cases for `pika` and Celery against RabbitMQ, which shows that they ask for what it does."""
import sys
from pathlib import Path

import pika

from doors import channel_at
import celery_cases
import protocol_cases
from cases import run_cases, skip
from trio import await_condition

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "scripts/lib"))
from peers.systems import RabbitMq

STRICTER = "a_count_sees_what_the_connection_has_sent"  # RabbitMQ's count may overtake a publish.


def answers(url: str) -> bool:
    try:
        with channel_at(url):
            return True
    except pika.exceptions.AMQPConnectionError:
        return False


if not Path("/usr/lib/rabbitmq/bin/rabbitmq-server").exists():
    skip("needs rabbitmq-server")
with RabbitMq("classic") as server:
    url = f"amqp://guest:guest@{server.address}/%2F"
    await_condition(lambda: answers(url), 240, "RabbitMQ starts")
    protocol_cases.URLS += [url, url]
    with celery_cases.Worker(server.folder, url):
        run_cases([case for case in (*protocol_cases.CASES, *celery_cases.CASES) if case.__name__ != STRICTER])
