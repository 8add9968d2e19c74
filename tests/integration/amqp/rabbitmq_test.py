#!/usr/bin/python3
"""Runs the cases for `pika` and for Celery 5.6 against RabbitMQ 4.2, which shows that they ask for what it does, and against one manager
and three."""
import contextlib
import tempfile
from collections.abc import Callable
from pathlib import Path

from tests.harness.cluster import Cluster
from tests.integration.amqp import celery_cases, protocol_cases, queue_cases
from tests.integration.amqp.rabbitmq import rabbitmq, url_of, use_current_celery
from tests.integration.cases import run_cases

# RabbitMQ's count may overtake a publish, and a declaration the end of a socket.
STRICTER = ("a_count_sees_what_the_connection_has_sent", "a_client_that_lost_its_socket_can_declare_its_exclusive_queue_again")


def cases_at(name: str, urls: list[str]) -> list[Callable[[], None]]:
    def named(title: str, body: Callable[[], None]) -> Callable[[], None]:
        def run() -> None:
            protocol_cases.URLS[:] = urls
            body()
        run.__name__ = f"{title}_at_{name}"
        return run

    def celery(queue_type: str, cases: list[Callable[[], None]]) -> None:
        with celery_cases.Worker(Path(tempfile.mkdtemp(dir=one.folder)), urls[-1], queue_type, caller_url=urls[0]):
            for case in cases:
                case()

    return [*(named(case.__name__, case) for case in protocol_cases.CASES + queue_cases.CASES
              if name != "rabbitmq" or case.__name__ not in STRICTER),
            named("celery_with_classic_queues", lambda: celery("classic", celery_cases.CASES)),
            named("celery_with_quorum_queues", lambda: celery("quorum", celery_cases.QUORUM_CASES))]


use_current_celery()
with contextlib.ExitStack() as stack:
    rabbit, one, three = map(stack.enter_context, (rabbitmq(), Cluster(managers=1, amqp=True), Cluster(copies=3, amqp=True)))
    run_cases([*cases_at("rabbitmq", [url_of(rabbit)] * 3), *cases_at("one_manager", [one.url()] * 3),
               *cases_at("three_managers", [three.url(door) for door in range(3)])])
