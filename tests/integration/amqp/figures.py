#!/usr/bin/python3
"""Measures a Celery worker at Baton and at RabbitMQ in turns, and its pause when its manager dies. BATON_BIN names the programs."""
import itertools
import statistics
import time
from pathlib import Path

from celery import Celery

from doors import Doors, Inbox, await_events, channel_at, declare
from celery_cases import Worker
from rabbitmq import rabbitmq

RUNS, TASKS = 3, 1000


def app_at(url: str) -> Celery:
    return Celery(broker=url, broker_transport_options={"confirm_publish": True})


def tasks_per_second(folder: Path, url: str) -> float:
    with Worker(folder, url), app_at(url) as app, channel_at(url) as channel:
        inbox = Inbox(channel, results := declare(channel), auto_ack=True)
        began = time.monotonic()
        for number in range(TASKS):
            app.send_task("celery_app.add", (number, 0), reply_to=results)
        inbox.await_size(TASKS)
        return TASKS / (time.monotonic() - began)


def longest_gap() -> float:
    """The worker's manager is killed while the worker has a backlog, a third of which that manager has stored."""
    with Doors() as cluster, channel_at(cluster.url(1)) as channel:
        answered: dict[str, float] = {}
        channel.basic_consume(results := declare(channel), auto_ack=True,
                              on_message_callback=lambda *got: answered.setdefault(got[2].correlation_id, time.monotonic()))
        for door in range(3):
            with app_at(cluster.url(door)) as app:
                for number in range(200):
                    app.send_task("celery_app.add", (number, 0), reply_to=results)
        with Worker(cluster.folder, f"{cluster.url(0)};{cluster.url(1)}"):
            await_events(channel, lambda: len(answered) >= 100, "the worker is at work")
            cluster.managers[0].kill()
            await_events(channel, lambda: len(answered) == 600, "all tasks answer")
        return max(later - earlier for earlier, later in itertools.pairwise(list(answered.values())[:500]))  # The last wait for leases.


def folder_in(parent: Path, name: str) -> Path:
    (folder := parent / name).mkdir()
    return folder


with rabbitmq() as (rabbit, _), Doors(managers=1) as alone:
    rates: dict[str, list[float]] = {"Baton": [], "RabbitMQ": []}
    for run, (name, address) in itertools.product(range(RUNS), (("Baton", alone.url()), ("RabbitMQ", rabbit))):
        rates[name].append(tasks_per_second(folder_in(alone.folder, f"{name}{run}"), address))
for name, measured in rates.items():
    print(f"{name}: {statistics.median(measured):.0f} tasks/s", flush=True)
print("longest gaps:", *(f"{longest_gap():.1f} s" for _ in range(RUNS)))
