#!/usr/bin/python3
"""Measures the resident memory of three centers and three managers with three copies. BATON_BIN names the programs."""
import re
from pathlib import Path

from tests.harness.cluster import Cluster
from tests.harness.rest import post

TASKS, BATCH, PAYLOAD = 1_000_000, 1000, "x" * 100


def show(cluster: Cluster, what: str) -> None:
    def most(daemons: list, field: str) -> int:
        return max(int(re.search(rf"{field}:\s+(\d+)", Path(f"/proc/{one.process.pid}/status").read_text())[1]) for one in daemons) >> 10
    print(what, *(f"{role} {most(daemons, 'VmRSS')} MiB, at most {most(daemons, 'VmHWM')}"
                  for role, daemons in (("center", cluster.centers), ("manager", cluster.managers))), sep="; ", flush=True)


with Cluster(centers=3, copies=3) as cluster:
    show(cluster, "idle")
    cluster.baton("produce", "-q", "q", stdin=f"{PAYLOAD}\n" * TASKS, timeout=600)
    cluster.await_known("q", TASKS)
    show(cluster, "plain tasks")
with Cluster(centers=3, copies=3) as cluster:
    for first in range(0, TASKS, BATCH):
        post(cluster.managers[0].http, "/tasks", [{"queue": "q", "payload": PAYLOAD, "requestId": f"order-{number}", "ttl": "1d"}
                                                  for number in range(first, first + BATCH)])
    cluster.await_known("q", TASKS)
    show(cluster, "each with a key and a time to live")
