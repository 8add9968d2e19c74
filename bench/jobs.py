"""Measures how long a large job in one queue makes the consumers of another queue wait.

  scripts/dev bench jobs [TASKS]      default: 200000

The jobs are a purge, tasks that become due together, tasks that run after a single task, leases that expire together,
and a redrive of tasks that a long ordering key waits for. Meanwhile several consumers each take one task of another
queue at a time. Prints one JSON line for each job, with the longest time from sending an ack to receiving the next
task. The line "none" shows that time without a job. An extra line shows how late another queue's task starts if it is
due together with the job's tasks.
"""
import argparse
import json
import random
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from bench.lib.command_line import Parser
from tests.harness.cluster import Cluster
from tests.harness.protocol import broker
from tests.integration.python_client.answers import connect, state_of, task
from tests.integration.python_client.baton_client import Claim, Connection, Consumer, Producer

BATCH = 1000
OTHER_TASKS = 50_000
CONSUMERS = 8
CLAIMS_MAX = 500_000  # Each thousand needs a connection, and select() watches only 1,024 descriptors.
REDRIVEN = 200
WORK_SECONDS_MAX = 0.01


def fill(link: Connection, queue: str, tasks: int, **options: object) -> int:
    """Returns the last task, once the ledger knows it."""
    producer = Producer(link)
    for _ in range(max(1, tasks // BATCH)):
        last = producer.produce_with(queue, [b""] * BATCH, [broker.TaskOptions(**options)])[-1].first_task
    state_of(link, last)
    return int(last)


# Each of these starts a job, and returns a function that says whether the job still runs.

def none(link: Connection, tasks: int) -> Callable[[], bool]:
    end = time.monotonic() + 1
    return lambda: time.monotonic() < end


def purge(link: Connection, tasks: int) -> Callable[[], bool]:
    last = fill(link, "large", tasks)
    link.send(broker.QUERY, broker.Query(timeout_ms=60_000, queue_purge=broker.QueuePurge(queue="large")))
    return lambda: state_of(link, last) == "READY"


def due(link: Connection, tasks: int) -> Callable[[], bool]:
    at = time.time() + 1 + tasks / 50_000
    last = fill(link, "large", tasks, not_before_wall_ms=int(at * 1000))
    task(link, "timed", not_before_wall_ms=int(at * 1000))
    consumer = Consumer("timed")
    consumer.attach(link)
    consumer.claim(seconds=at - time.time() + 60)
    print(json.dumps({"job": "due", "same_start_time_late_ms": round((time.time() - at) * 1000, 1)}), flush=True)
    return lambda: state_of(link, last) == "DELAYED"


def after(link: Connection, tasks: int) -> Callable[[], bool]:
    first = task(link, "first")
    last = fill(link, "large", tasks, after=[first])
    link.send(broker.ACT, broker.Act(action=broker.CANCEL, task=[first], timeout_ms=60_000))
    return lambda: state_of(link, last) == "BLOCKED"


def expired(link: Connection, tasks: int) -> Callable[[], bool]:
    tasks = min(tasks, CLAIMS_MAX)
    fill(link, "large", tasks)
    lease_ms = 3000 + tasks // 20  # This is long enough to claim them all.
    consumers = [Consumer("large", window=BATCH, lease_ms=lease_ms) for _ in range(max(1, tasks // BATCH))]
    links = [Connection(link.address) for _ in consumers]
    claims = []
    for consumer, own_link in zip(consumers, links):
        consumer.attach(own_link)
        claims += [consumer.claim() for _ in range(BATCH)]
    # Leases that are renewed together also expire together.
    heartbeats = [broker.Heartbeat(token=list(consumer.held)) for consumer in consumers]
    for own_link, heartbeat in zip(links, heartbeats):
        own_link.send(broker.HEARTBEAT, heartbeat)
    while state_of(link, claims[0].task) == "CLAIMED":
        time.sleep(0.001)
    return lambda: state_of(links[-1], claims[-1].task) == "CLAIMED"


def redrive(link: Connection, tasks: int) -> Callable[[], bool]:
    dead = [task(link, "large", order_key=b"k") for _ in range(REDRIVEN)]
    for one in dead:
        task(link, "large", order_key=b"k", after=[one], on_failed=broker.WAIT)
    fill(link, "large", tasks, order_key=b"k")
    link.act(broker.KILL, dead)
    link.send(broker.ACT, broker.Act(action=broker.REDRIVE, task=dead, timeout_ms=60_000))
    return lambda: state_of(link, dead[-1]) == "DEAD"


def work(consumer: Consumer, claim: Claim, seed: int, stop: threading.Event) -> list[float]:
    """Returns the time that each claim took.

    The pauses are random, so that some acks share a ledger entry with the job. A consumer that acks at once falls
    into step with the entries, and misses that case.
    """
    pauses = random.Random(seed)
    waits: list[float] = []
    while not stop.wait(pauses.uniform(0, WORK_SECONDS_MAX)) or not waits:
        sent = time.monotonic()
        consumer.ack(claim, wants_next=True)
        claim = consumer.claim()
        waits.append(time.monotonic() - sent)
    return waits


def measure(job: Callable[[Connection, int], Callable[[], bool]], tasks: int) -> None:
    with Cluster(managers=1) as cluster, ThreadPoolExecutor(CONSUMERS) as threads:
        link = connect(cluster.managers[0])
        fill(link, "other", OTHER_TASKS)
        consumers = [Consumer("other", lease_ms=600_000) for _ in range(CONSUMERS)]
        for consumer in consumers:
            consumer.attach(connect(cluster.managers[0]))
        claims = [consumer.claim() for consumer in consumers]
        stop = threading.Event()
        still_runs = job(link, tasks)
        began = time.monotonic()
        working = [threads.submit(work, consumer, claims[at], at, stop) for at, consumer in enumerate(consumers)]
        try:
            while still_runs():
                time.sleep(WORK_SECONDS_MAX)
        finally:
            stop.set()
        waits = [wait for one in working for wait in one.result()]
        print(json.dumps({"job": job.__name__, "job_seconds": round(time.monotonic() - began, 2), "claims": len(waits),
                          "median_wait_ms": round(sorted(waits)[len(waits) // 2] * 1000, 1),
                          "longest_wait_ms": round(max(waits) * 1000, 1)}), flush=True)


def parse(parser: Parser) -> argparse.Namespace:
    parser.add_positional_counts(tasks=200_000)
    return parser.flags()


def main(flags: argparse.Namespace) -> None:
    for job in none, purge, due, after, expired, redrive:
        measure(job, flags.tasks)
