"""Measures how long `baton audit verify` takes per million entries.

  scripts/dev bench audit [SECONDS]      default: 20

Runs `baton bench cycle` on three managers for the given time, stops the center, verifies the
history and looks up one task. Prints one JSON line.
"""
import argparse
import json
import time

from bench.lib.command_line import Parser
from tests.harness.cluster import Cluster
from tests.harness.daemon import examine

QUEUE = "audit"


def timed(cluster, *arguments):
    began = time.monotonic()
    cluster.baton(*arguments)
    return time.monotonic() - began


def parse(parser: Parser) -> argparse.Namespace:
    parser.add_positional_counts(seconds=20)
    return parser.flags()


def main(flags: argparse.Namespace) -> None:
    with Cluster() as cluster:
        task, = cluster.produce("first", ["x"])
        cluster.consume("first", 1)
        worked = cluster.rows("bench", "cycle", "--duration", f"{flags.seconds}s", "-q", QUEUE, timeout=3600)[0]
        status = cluster.rows("audit", "status")[0]
        assert status["violations"] == 0, status
        # Subtract the cost of a query that reads no file.
        shown = min(timed(cluster, "task", "show", task) for _ in range(3))
        lookup = min(timed(cluster, "task", "history", task) for _ in range(3))
        cluster.center.terminate()
        report = json.loads(examine(cluster.center, "audit verify -o json"))
        assert report["ok"], report
        print(json.dumps({
            "tasks_per_second": worked["tasks_per_second"], "entries": report["entries"], "tasks": report["tasks"],
            "archive_bytes": status["archive_bytes"], "verify_seconds": round(report["seconds"], 2),
            "seconds_per_million_entries": round(report["seconds_per_million_entries"], 2),
            "seconds_per_million_tasks": round(report["seconds"] / report["tasks"] * 1e6, 2),
            "history_ms": round((lookup - shown) * 1000, 1)}))
