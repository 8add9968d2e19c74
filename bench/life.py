"""Measures the cost of task options.

The figures are the ledger's memory and time, and a cluster's full cycle with
ordering, fairness or idempotency keys or many delayed tasks, compared with the plain cycle.

  scripts/dev bench life [SECONDS DELAYED]      default: 5 1000000

Measures the ledger alone (bench/programs/life_bench.cc, medians of 5), then a center with three managers (SECONDS per
cycle, medians of 3), and prints one JSON line.
"""
import argparse
import json
import statistics
import subprocess

from bench.lib.command_line import Parser
from tests.harness.cluster import Cluster
from tests.harness.paths import BIN

ROUNDS = 3
CYCLES = {
    "plain": [],
    "order_keys_100000": ["--order-keys", "100000"],
    "fair_keys_1000": ["--fair-keys", "1000"],
    "idempotency_keys": ["--keys"],
}


def cycle(cluster, seconds, flags):
    row, = cluster.rows("bench", "cycle", "--duration", f"{seconds}s", *flags, timeout=3600)
    assert row["violations"] == 0 and row["lost"] == 0, row
    return row["tasks_per_second"]


def median_rates(cluster, seconds, cycles):
    rates: dict[str, list[float]] = {name: [] for name in cycles}
    for _ in range(ROUNDS):
        for name, flags in cycles.items():
            rates[name].append(cycle(cluster, seconds, flags))
    return {name: round(statistics.median(some)) for name, some in rates.items()}


def parse(parser: Parser) -> argparse.Namespace:
    parser.add_positional_counts(seconds=5, delayed=1_000_000)
    return parser.flags()


def main(flags: argparse.Namespace) -> None:
    subprocess.run([BIN / "life_bench"], check=True)
    seconds, delayed = flags.seconds, flags.delayed
    with Cluster() as cluster:
        rates = median_rates(cluster, seconds, CYCLES)
        before = cluster.rows("center", "status")[0]["memory_bytes"]
        filled, = cluster.rows("bench", "backlog", "--tasks", delayed, "--delay", "10h", "--no-drain", timeout=3600)
        after = median_rates(cluster, seconds, {"beside_delayed": []})
        print(json.dumps({
            "tasks_per_second": {**rates, **after}, "delayed": filled["confirmed"],
            "delayed_fill_per_second": filled["fill_per_second"],
            "ledger_bytes_per_delayed": round((filled["ledger_bytes"] - before) / filled["confirmed"], 1)}))
