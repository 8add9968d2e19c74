"""Measures a search by payload, and what it costs the tasks that run meanwhile.

  scripts/dev bench search [--tasks 1000000] [--managers 1] [--replicas 1] [--seconds 5] [--runs 3]

Fills a queue with small JSON tasks, and prints one line of JSON with medians of --runs. `seconds` has the time of a whole search
over REST: for a `rare` value, which rules most payloads out at a glance, and for a `common` one, for which each must be parsed.
`cycle` has the tasks a second of `baton bench cycle` over --seconds: alone, and while such searches follow each other without a pause.
The data is in TMPDIR.
"""
import argparse
import json
import statistics
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from bench.lib.command_line import Parser
from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon
from tests.harness.rest import ask

# Each finds only the oldest task. Every payload has the field `customer`, and the digit 0.
CONDITIONS = {"rare": "email=c0@example.com", "common": "customer=0"}


def fill(cluster: Cluster, manager: Daemon, numbers: range) -> None:
    with subprocess.Popen(cluster.command("produce", "-q", "backlog", managers=manager.address),
                          stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as producer:
        assert producer.stdin
        producer.stdin.writelines(b'{"customer":%d,"email":"c%d@example.com","order":{"total":10.5,"items":["tea","cup"]}}\n' % (n, n)
                                  for n in numbers)
    assert producer.returncode == 0, "baton produce has failed"


def search(cluster: Cluster, condition: str, tasks: int) -> float:
    """Returns the seconds of all pages."""
    began, found, cursor = time.monotonic(), 0, ""
    while True:
        status, text = ask(cluster.door().http, f"/api/v1/tasks?queue=backlog&where={condition}{cursor}")
        assert status == 200, text
        page = json.loads(text)
        found += len(page["tasks"])
        if "next" not in page:
            assert (found, page["search"]["searched"]) == (1, tasks), page
            return time.monotonic() - began
        cursor = f"&cursor={page['next']}"


def measure_cycle(cluster: Cluster, flags: argparse.Namespace) -> dict[str, Any]:
    def cycle() -> float:
        return cluster.rows("bench", "cycle", "--duration", f"{flags.seconds}s", timeout=None)[0]["tasks_per_second"]

    rates: dict[str, list[float]] = {name: [] for name in ("alone", *CONDITIONS)}
    seconds: dict[str, list[float]] = {name: [] for name in CONDITIONS}
    with ThreadPoolExecutor() as pool:
        for _ in range(flags.runs):
            rates["alone"].append(cycle())
            for name, condition in CONDITIONS.items():
                during = pool.submit(cycle)
                while not seconds[name] or not during.done():
                    seconds[name].append(search(cluster, condition, flags.tasks))
                rates[name].append(during.result())
    rate = {name: statistics.median(values) for name, values in rates.items()}
    return {"alone": round(rate["alone"]),
            **{name: {"during": round(rate[name]), "ratio": round(rate[name] / rate["alone"], 2),
                      "search_seconds": round(statistics.median(seconds[name]), 3)} for name in CONDITIONS}}


def parse(parser: Parser) -> argparse.Namespace:
    parser.add_argument("--replicas", type=int, choices=(1, 3), default=1)
    return parser.flags(tasks=10**6, managers=1, seconds=5, runs=3)


def main(flags: argparse.Namespace) -> None:
    with Cluster(managers=max(flags.managers, flags.replicas), copies=flags.replicas) as cluster:
        for number, manager in enumerate(cluster.managers):
            fill(cluster, manager, range(number, flags.tasks, len(cluster.managers)))
        cluster.await_known("backlog", flags.tasks)
        seconds = {name: round(statistics.median(search(cluster, condition, flags.tasks) for _ in range(flags.runs)), 3)
                   for name, condition in CONDITIONS.items()}
        print(json.dumps({"tasks": flags.tasks, "seconds": seconds, "cycle": measure_cycle(cluster, flags)}), flush=True)
