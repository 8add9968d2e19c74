"""Measures the resident memory of three centers and three managers with three copies.

  scripts/dev bench memory [--tasks 1000000]

Prints the largest daemon of each kind: idle, with plain tasks waiting, and with tasks that have a key and a time to live.
"""
import argparse
from collections.abc import Sequence

from bench.lib.command_line import Parser
from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon
from tests.harness.processes import memory_of
from tests.harness.rest import post

BATCH, PAYLOAD = 1000, "x" * 100


def largest(daemons: Sequence[Daemon]) -> str:
    now, peak = (max(memory_of(daemon.process.pid, field) for daemon in daemons) >> 20 for field in ("VmRSS", "VmHWM"))
    return f"{now} MiB, at most {peak}"


def show(cluster: Cluster, what: str) -> None:
    print(f"{what}; center {largest(cluster.centers)}; manager {largest(cluster.managers)}", flush=True)


def parse(parser: Parser) -> argparse.Namespace:
    return parser.flags(tasks=1_000_000)


def main(flags: argparse.Namespace) -> None:
    with Cluster(centers=3, copies=3) as cluster:
        show(cluster, "idle")
        cluster.baton("produce", "-q", "q", stdin=f"{PAYLOAD}\n" * flags.tasks, timeout=600)
        cluster.await_known("q", flags.tasks)
        show(cluster, "plain tasks")
    with Cluster(centers=3, copies=3) as cluster:
        for first in range(0, flags.tasks, BATCH):
            post(cluster.managers[0].http, "/tasks", [{"queue": "q", "payload": PAYLOAD, "requestId": f"order-{number}", "ttl": "1d"}
                                                      for number in range(first, min(first + BATCH, flags.tasks))])
        cluster.await_known("q", flags.tasks)
        show(cluster, "each with a key and a time to live")
