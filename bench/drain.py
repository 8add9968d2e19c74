"""Measures `baton manager drain`, with one center and four managers.

  scripts/dev bench drain [--megabytes 1000] [--replicas 3] [--rate 2000] [--seconds 5] [--move-rate SIZE]

The first manager gets --megabytes of waiting tasks, and is drained. Two producers send --rate tasks a second between them:
one begins at that manager, and one at another. Prints one line of JSON with the time of the drain, and with each producer's
time from when a task was due until it was confirmed: in the --seconds before the drain, and during it.
The data is in TMPDIR.
"""
import argparse
import json
import time
from contextlib import ExitStack

from bench.backup import fill
from bench.lib.command_line import Parser
from bench.lib.failover_copies import FILL_BYTES, Producer, p99_ms
from tests.harness.cluster import Cluster
from tests.harness.paths import BIN


def parse(parser: Parser) -> argparse.Namespace:
    parser.add_argument("--replicas", type=int, choices=(1, 3), default=3)
    parser.add_argument("--move-rate")
    return parser.flags(megabytes=1000, rate=2000, seconds=5)


def main(flags: argparse.Namespace) -> None:
    arguments = ["--move-rate", flags.move_rate] if flags.move_rate else []
    with Cluster(managers=4, copies=flags.replicas, manager_arguments=arguments) as cluster, ExitStack() as cleanup:
        leaving, tasks = cluster.managers[0], flags.megabytes * 10**6 // FILL_BYTES
        fill(cluster, leaving, tasks, FILL_BYTES)
        cluster.await_known("backlog", tasks)
        cluster.shards.await_ok()
        producers = {name: Producer(BIN, cluster.addresses(first), name, max(1, flags.rate // 2))
                     for first, name in enumerate(("at_drained", "at_other"))}
        for producer in producers.values():
            cleanup.callback(producer.process.kill)

        def due_after(seconds: float) -> dict[str, int]:
            time.sleep(seconds)
            return {name: producer.await_confirms(0) for name, producer in producers.items()}

        steady, before = due_after(1), due_after(flags.seconds)
        held, = (int(row["bytes"]) / 1e6 for row in cluster.rows("manager", "ls") if row["name"] == leaving.name)
        began = time.monotonic()
        cluster.baton("manager", "drain", leaving.name, "--wait", timeout=None)
        seconds = time.monotonic() - began
        after = due_after(0)
        figures: dict[str, object] = {"held_mb": round(held), "seconds": round(seconds, 2), "mb_per_second": round(held / seconds, 1)}
        for name, producer in producers.items():
            producer.finish()
            cluster.await_known(name, producer.sent)
            meanwhile = producer.waits[before[name]:after[name]]
            figures[name] = {"p99_before_ms": round(p99_ms(producer.waits[steady[name]:before[name]]), 1),
                             "p99_meanwhile_ms": round(p99_ms(meanwhile), 1), "worst_ms": round(1000 * max(meanwhile), 1)}
        cluster.await_known("backlog", tasks)
        print(json.dumps(figures))
