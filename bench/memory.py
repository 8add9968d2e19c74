"""Measures the memory that each kind of task takes.

  scripts/dev bench memory [--tasks 1000000]

First prints what the allocator gives a center's ledger for tasks that are sent singly (bench/programs/task_memory.h).
Then sends lists of tasks to three centers and three managers with three copies, and prints the resident memory of the
largest daemon of each kind.
"""
import argparse
import subprocess
from collections.abc import Callable, Sequence

from bench.lib.command_line import Parser
from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon
from tests.harness.paths import BIN
from tests.harness.processes import memory_of
from tests.harness.rest import post

BATCH, PAYLOAD = 1000, "x" * 100
QUEUE_TASKS = 1_000_000  # A queue remembers at most this many idempotency keys.
CALL: dict[str, object] = {"taskType": "shop.send_mail", "maxAttempts": 3}
FINISHED = "finished tasks with a result"

# Each function returns the options of the task with this number.
KINDS: dict[str, Callable[[int], dict[str, object]]] = {
    "plain tasks": lambda n: {},
    "tasks with a type and attempts": lambda n: CALL,
    "the same, delayed": lambda n: {**CALL, "delay": f"{1 + n % 60}d"},
    "with a key, a timeout and a header too": lambda n: {
        **CALL, "requestId": f"order-{n}", "executionTimeout": "5m", "headers": {"traceparent": f"{n:032x}"}},
    "reminders with a delay, a title and latest": lambda n: {
        **CALL, "delay": "3d", "taskName": f"Ask for a review, order {n:011}", "latest": f"reminder:{n:011}"},
    FINISHED: lambda n: CALL,
    "tasks with a key and a time to live": lambda n: {"requestId": f"order-{n}", "ttl": "1d"},
}


def largest(daemons: Sequence[Daemon], field: str = "VmRSS") -> int:
    return max(memory_of(daemon.process.pid, field) for daemon in daemons)


def in_words(daemons: Sequence[Daemon]) -> str:
    return f"{largest(daemons) >> 20} MiB, at most {largest(daemons, 'VmHWM') >> 20}"


def finish(address: str, queue: str, count: int) -> None:
    while count > 0:
        claims = post(address, f"/queues/{queue}/claims", {"max": 100, "wait": "10s"})["claims"]
        post(address, "/operations", {"operations": [
            {"op": "complete", "taskId": claim["taskId"], "token": claim["token"], "result": "sent"} for claim in claims]})
        count -= len(claims)


def measure(kind: str, tasks: int) -> None:
    with Cluster(centers=3, copies=3) as cluster:
        idle = largest(cluster.centers)
        if kind == next(iter(KINDS)):
            print(f"idle; center {in_words(cluster.centers)}; manager {in_words(cluster.managers)}")
        cluster.baton("center", "set", "--finished-max", max(tasks, QUEUE_TASKS))
        for first in range(0, tasks, BATCH):
            queue, numbers = f"q{first // QUEUE_TASKS}", range(first, min(first + BATCH, tasks))
            if kind == FINISHED and first % QUEUE_TASKS == 0:
                cluster.baton("queue", "set", queue, "--keep-count", QUEUE_TASKS)
            address = cluster.managers[first // BATCH % 3].http
            post(address, "/tasks", [dict(KINDS[kind](number), queue=queue, payload=PAYLOAD) for number in numbers])
            if kind == FINISHED:
                finish(address, queue, len(numbers))
        print(f"{kind}; center {in_words(cluster.centers)}, {(largest(cluster.centers) - idle) // tasks} bytes more for each task; "
              f"manager {in_words(cluster.managers)}", flush=True)


def parse(parser: Parser) -> argparse.Namespace:
    return parser.flags(tasks=1_000_000)


def main(flags: argparse.Namespace) -> None:
    subprocess.run([BIN / "memory_bench", str(flags.tasks)], check=True)
    for kind in KINDS:
        measure(kind, flags.tasks)
