"""Measures how much history idle workers cause in a day.

  scripts/dev bench idle [PART...] [--workers 200] [--seconds 120] [--centers 1] [--managers 1]      default: all parts

  none       a cluster without any worker
  python     the Python package's own session, which makes all requests of a worker
  spread     the same with `spread`, so that each worker also lists the managers once a minute
  js         the polls of the JavaScript package, which last 4 s
  balanced   the same polls behind a balancer that sends each poll to the next manager
  one-name   the same polls from workers that all have one name
  native     `baton consume`
  push       `baton consume --post`
  agents     `baton agent`
  amqp       AMQP consumers

All workers wait for three empty queues. Each part runs on a new cluster, and prints one JSON line with the entries
that the ledger gains in a second, and the megabytes that its archive gains in a day. Native, push and AMQP consumers
send a heartbeat every two minutes, so --seconds should be a multiple of 120 for them.
"""
import argparse
import asyncio
import contextlib
import itertools
import json
import logging
import os
import threading
import time
from collections.abc import Callable
from typing import Any

import pika

from bench.lib.command_line import Parser, allow_many_files
from bench.lib.server import BenchError
from packages.python.baton_client.transport.cluster import Cluster as Managers
from packages.python.baton_client.transport.settings import Settings
from packages.python.baton_client.worker.session import Session
from tests.harness.agent_process import AgentProcess
from tests.harness.background import Background
from tests.harness.cluster import Cluster
from tests.harness.rest import ask_on, connect

QUEUES = ["mail", "reports", "search-index"]
QUEUE_FLAGS = [word for queue in QUEUES for word in ("-q", queue)]
STARTS_APART = 0.1  # Seconds, so that the workers' polls end at different times.
Worker = Callable[[Cluster, int], object]


def wish_of(number: int) -> dict[str, Any]:
    return {"queues": QUEUES, "worker": f"shop-worker-{number}", "lease": 30}


def in_thread(work: Callable[[], object]) -> None:
    """The work ends with an error when the cluster does."""
    def run() -> None:
        with contextlib.suppress(Exception):
            work()
    threading.Thread(target=run, daemon=True).start()


def python(cluster: Cluster, number: int, spreads: bool = False) -> None:
    async def work() -> None:
        settings = Settings(",".join(manager.http for manager in cluster.managers), spread=spreads)
        running = asyncio.create_task(Session(Managers(settings), wish_of(number), lambda: 4, print).run())
        while cluster.center.alive() and not running.done():
            await asyncio.sleep(1)

    in_thread(lambda: asyncio.run(work()))


def spread(cluster: Cluster, number: int) -> None:
    python(cluster, number, spreads=True)


def js(cluster: Cluster, number: int, moves: bool = False, name: int | None = None) -> None:
    wish = wish_of(number if name is None else name)

    def work() -> None:
        connections = [connect(manager.http) for manager in cluster.managers]
        for turn in itertools.count(number, int(moves)):
            ask_on(connections[turn % len(connections)], "/api/v1/claims", {"max": 10, "wait": 4, **wish})

    in_thread(work)


def balanced(cluster: Cluster, number: int) -> None:
    js(cluster, number, moves=True)


def one_name(cluster: Cluster, number: int) -> None:
    js(cluster, number, name=0)


def native(cluster: Cluster, number: int, *flags: object) -> None:
    managers = cluster.addresses(number % len(cluster.managers))
    Background(cluster.folder, f"consumer{number}", cluster.command("consume", *QUEUE_FLAGS, *flags, managers=managers))


def push(cluster: Cluster, number: int) -> None:
    key = cluster.folder / "key"
    if not key.exists():
        key.write_text("whsec_" + "A" * 44)
    native(cluster, number, "--post", f"http://{cluster.free_address()}/", "--signing-key-file", key)


def agents(cluster: Cluster, number: int) -> None:
    AgentProcess(cluster, f"agent{number}", *QUEUE_FLAGS, managers=cluster.addresses(number % len(cluster.managers))).launch()


def amqp(cluster: Cluster, number: int) -> None:
    def work() -> None:
        channel = pika.BlockingConnection(pika.URLParameters(cluster.amqp_url(number % len(cluster.managers)))).channel()
        for queue in QUEUES:
            channel.queue_declare(queue, durable=True)
            channel.basic_consume(queue, print)
        channel.start_consuming()

    in_thread(work)


PARTS: dict[str, Worker | None] = {"none": None, "python": python, "spread": spread, "js": js, "balanced": balanced,
                                   "one-name": one_name, "native": native, "push": push, "agents": agents, "amqp": amqp}


def measure(cluster: Cluster, worker: Worker | None, workers: int, seconds: int) -> dict[str, float]:
    def archived() -> tuple[float, int, int]:
        status, = cluster.rows("audit", "status")
        return time.monotonic(), status["archive_last"], status["archive_bytes"]

    if worker:
        began = time.monotonic()
        for number in range(workers):
            time.sleep(max(0, began + number * STARTS_APART - time.monotonic()))
            worker(cluster, number)
        time.sleep(workers * STARTS_APART)
    before = archived()
    time.sleep(seconds)
    took, entries, size = (new - old for new, old in zip(archived(), before))
    waiting = (cluster.queue(QUEUES[0]) or {}).get("waiting", 0)
    if worker and waiting < 0.9 * workers:
        raise BenchError(f"only {waiting} of {workers} workers are waiting")
    return {"workers": workers if worker else 0, "entries_per_s": round(entries / took, 1), "mb_per_day": round(size / took * 0.0864, 1)}


def parse(parser: Parser) -> argparse.Namespace:
    return parser.flags(PARTS, workers=200, seconds=120, centers=1, managers=1)


def main(flags: argparse.Namespace) -> None:
    allow_many_files()
    os.environ["no_proxy"] = "127.0.0.1"
    logging.disable()  # The workers complain when their cluster ends.
    for part in flags.parts:
        with Cluster(centers=flags.centers, managers=flags.managers, amqp=part == "amqp") as cluster:
            figures = measure(cluster, PARTS[part], flags.workers, flags.seconds)
        print(json.dumps({"part": part, "centers": flags.centers, "managers": flags.managers, **figures}), flush=True)
