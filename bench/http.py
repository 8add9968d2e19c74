"""Measures the cost of HTTP against baselines from the same run.

  scripts/dev bench http [--runs N] [--seconds N] [PART...]      default: 5 runs of 3 s, all parts

  direct    produce, batches of 100 and claim + complete by wrk with 64 connections, beside the native client
  proxy     the same through HAProxy with one, two and three managers
  reads     a read that needs no center, beside nginx with the same body
  watched   the cycle of `baton bench` alone, with the requests of an open page, and with 100 event streams besides
  stalls    how long the costliest requests within the limits keep a manager from answering others

Each run has a new cluster, and payloads have 256 bytes. Prints medians and ranges.
"""
import argparse
import contextlib
import json
import statistics
import subprocess
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from bench.lib.command_line import Parser
from bench.lib.nginx import nginx
from bench.lib.report import print_medians
from bench.lib.stalls import stalls
from tests.harness.cluster import Cluster
from tests.harness.rest import ask, await_ready, connect
from tests.harness.waiting import await_condition
from tests.integration.operations.proxy import proxy_for

Figure = tuple[str, float]
PAGE_POLLS = ["info", "center", "managers", "workers?limit=100", "queues?limit=1000", "past", "tasks?state=ready,delayed&limit=50",
              "tasks?limit=50&preview=120"]


def wrk(name: str, url: str, seconds: int, *arguments: str) -> tuple[int, list[Figure]]:
    """How many requests were answered, and their figures."""
    said = subprocess.run(["wrk", "-t1", "-c64", f"-d{seconds}", "--timeout", "10", "-s", str(Path(__file__).with_suffix(".lua")),
                           f"http://{url}", "--", *arguments], capture_output=True, text=True, check=True).stdout
    found = json.loads(said.splitlines()[-1])
    assert found["failed"] == 0, said
    return found["requests"], [(f"{name}: requests/s", found["requests"] / found["seconds"]),
                               (f"{name}: p50 ms", found["p50"]), (f"{name}: p99 ms", found["p99"])]


def over_http(name: str, address: str, seconds: int) -> list[Figure]:
    tasks = f"{address}/api/v1/tasks?queue=q"
    singles, figures = wrk(f"{name} produce", tasks, seconds, "produce", "1")
    batches, more = wrk(f"{name} batch of 100", tasks, seconds, "produce", "100")
    await_condition(lambda: queue_at(address)["created"] >= singles + 100 * batches, 60, "every task was made")
    claims = f"{address}/api/v1/queues/q/claims?wait=1"
    apart, work = wrk(f"{name} claim + complete", claims, seconds, "work", "complete")
    together, chain = wrk(f"{name} complete with next", claims, seconds, "work", "complete?next=q&wait=1")
    assert queue_at(address)["done"] >= apart / 2 + together - 200, "the requests have completed tasks"
    return figures + more + work + chain


def queue_at(address: str) -> Any:
    return json.loads(ask(address, "/api/v1/queues/q")[1])


def native(cluster: Cluster, flags: str) -> Any:
    return cluster.rows("bench", *flags.split())[0]


def direct(seconds: int) -> Iterator[Figure]:
    with Cluster(managers=1, http=True) as cluster:
        await_ready(*cluster.daemons())
        http = dict(over_http("HTTP", cluster.managers[0].http, seconds))
    with Cluster(managers=1) as cluster:
        few = native(cluster, f"backlog --producers 1 --consumers 1 --window 64 --tasks {seconds * 50_000}")
        many = native(cluster, f"backlog --no-drain --producers 8 --window 800 --tasks {seconds * 250_000}")
    yield from http.items()
    for name, tasks_a_request, rate in (("produce", 1, few["fill_per_second"]), ("batch of 100", 100, many["fill_per_second"]),
                                        ("claim + complete", 0.5, few["drain_per_second"]),
                                        ("complete with next", 1, few["drain_per_second"])):
        yield f"native {name}: tasks/s", rate
        yield f"HTTP {name}: % of native", 100 * http[f"HTTP {name}: requests/s"] * tasks_a_request / rate


def proxy(seconds: int) -> Iterator[Figure]:
    for managers in (1, 2, 3):
        with Cluster(managers=managers, http=True) as cluster, proxy_for(cluster) as front:
            yield from over_http(f"HAProxy with {managers},", front.http, seconds)


def reads(seconds: int) -> Iterator[Figure]:
    with Cluster(managers=1, http=True) as cluster:
        with nginx(cluster, ask(cluster.managers[0].http, "/api/v1/info")[1]) as address:
            ours = wrk("GET /api/v1/info", f"{cluster.managers[0].http}/api/v1/info", seconds)[1]
            theirs = wrk("nginx", address, seconds)[1]
    yield from ours + theirs
    yield "GET /api/v1/info: % of nginx", 100 * ours[0][1] / theirs[0][1]


@contextlib.contextmanager
def watching(address: str, tasks: list[str]) -> Iterator[None]:
    """Imitates the page, since a browser would use a core: asks every second for all that the overview and the list of
    tasks show, which is more often than they do. Also streams each of the tasks."""
    connections = [connect(address) for _ in range(len(tasks) + 1)]
    streams = []
    for connection, query in zip(connections, ["rate=20&details=true", *(f"task={task}" for task in tasks)]):
        connection.request("GET", f"/api/v1/events?{query}")
        streams.append(connection.getresponse())
        assert streams[-1].status == 200
    over = threading.Event()

    def poll() -> None:
        while not over.wait(1):
            for path in PAGE_POLLS:
                ask(address, f"/api/v1/{path}")

    poller = threading.Thread(target=poll)
    poller.start()
    try:
        yield
        assert any(line == b"event: skipped\n" for line in streams[0])
    finally:
        over.set()
        poller.join()
        for connection in connections:
            connection.close()


def watched(seconds: int) -> Iterator[Figure]:
    """Three clusters take turns of a second, because the disk's speed drifts by more than what is measured."""
    rates: dict[str, list[float]] = {"alone": [], "with a page": [], "watched": []}
    with contextlib.ExitStack() as stack:
        clusters = {name: stack.enter_context(Cluster(http=True)) for name in rates}
        for name, cluster in clusters.items():
            tasks = cluster.produce("followed", range(100))
            if name != "alone":
                stack.enter_context(watching(cluster.managers[0].http, tasks if name == "watched" else []))
        for turn in range(seconds):
            for name in sorted(rates, reverse=turn % 2 == 1):
                rates[name].append(native(clusters[name], "cycle --duration 1s")["tasks_per_second"])
    for name, all_turns in rates.items():
        yield f"cycle {name}: tasks/s", statistics.median(all_turns)
        if name != "alone":
            yield f"cycle {name}: % of alone", statistics.median(100 * a / b for a, b in zip(all_turns, rates["alone"]))


PARTS = {part.__name__: part for part in (direct, proxy, reads, watched, stalls)}


def parse(parser: Parser) -> argparse.Namespace:
    return parser.flags(PARTS, runs=5, seconds=3)


def main(flags: argparse.Namespace) -> None:
    for part in flags.parts:
        print_medians(part, (figure for _ in range(flags.runs) for figure in PARTS[part](flags.seconds)))
