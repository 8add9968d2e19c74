"""Measures `baton outbox run` with a PostgreSQL on this machine.

  scripts/dev bench outbox [ROWS COMMITS]      default: 1300000 200

`latency` makes COMMITS transactions of one row, and measures from just before each commit until a consumer has the
task. `backlog` starts the relay after ROWS rows of 100 bytes were committed. It also gives the rate after the first
million rows, when each new key pushes an old one out of the queue's window. Each prints one JSON line.
"""
import argparse
import json
import random
import subprocess
import time

from bench.lib.command_line import Parser
from tests.harness.cluster import Cluster
from tests.integration.postgres.outbox_relay import database, relay
from tests.integration.postgres.postgres_server import PROGRAMS, PostgresServer

KEY_COUNT = 1_000_000
ROWS_PER_COMMIT = 50_000
SECONDS_MAX = 1800


def latency(cluster: Cluster, server: PostgresServer, commits: int) -> dict[str, float]:
    chance, times = random.Random(1), []
    consume = cluster.command("consume", "-q", "single", "-n", commits, "--wait", "30s")
    with (relay(server.url(), cluster.addresses()),
          subprocess.Popen(consume, stdout=subprocess.PIPE, text=True) as consumer,
          subprocess.Popen([PROGRAMS / "psql", "-Xq", server.url()], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, text=True) as psql):
        assert consumer.stdout
        for _ in range(commits):
            time.sleep(chance.uniform(0, 0.05))  # Commits must not fall into step with the relay's polls.
            print("SELECT baton.enqueue('single', extract(epoch FROM clock_timestamp())::text);", file=psql.stdin, flush=True)
            enqueued = float(consumer.stdout.readline())
            times.append(time.time() - enqueued)
    return {f"p{percent}_ms": round(1000 * sorted(times)[commits * percent // 100], 1) for percent in (50, 99)}


def backlog(cluster: Cluster, server: PostgresServer, rows: int) -> dict[str, float]:
    began = time.monotonic()
    for first in range(0, rows, ROWS_PER_COMMIT):
        server.run("SELECT count(baton.enqueue('many', repeat('x', 100), type => 'mail')) "
                   f"FROM generate_series(1, {min(ROWS_PER_COMMIT, rows - first)})")
    figures: dict[str, float] = {"enqueued_per_second": round(rows / (time.monotonic() - began))}
    samples = [(time.monotonic(), 0.0)]
    with relay(server.url(), cluster.addresses()) as process:
        while samples[-1][1] < rows:
            assert time.monotonic() < began + SECONDS_MAX, "the relay is stuck"
            time.sleep(0.1)
            samples.append((time.monotonic(), process.metric("relayed_total")))
    assert cluster.queue("many")["created"] == rows
    for name, least in (("rows_per_second", 0), ("rows_per_second_beyond_key_count", KEY_COUNT)):
        if start := next((sample for sample in samples[:-1] if sample[1] >= least), None):
            figures[name] = round((rows - start[1]) / (samples[-1][0] - start[0]))
    return figures


def parse(parser: Parser) -> argparse.Namespace:
    parser.add_positional_counts(rows=1_300_000, commits=200)
    return parser.flags()


def main(flags: argparse.Namespace) -> None:
    with database("--fsync=on", "--shared_buffers=128MB") as server, Cluster(managers=1) as cluster:  # PostgreSQL's defaults
        for workload, size in ((latency, flags.commits), (backlog, flags.rows)):
            print(json.dumps({"workload": workload.__name__, "rows": size, **workload(cluster, server, size)}), flush=True)
