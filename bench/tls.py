"""Measures what TLS and rights cost, and what a crowd of handshakes does to a manager's loop.

  scripts/dev bench tls [RUNS [OTHER_BIN]]      default: 5

A center and three managers run plain, and with TLS and a user whose rights are on a prefix. OTHER_BIN adds a plain
cluster of other programs. The clusters take turns, and the medians are printed. Then 5,000 clients shake hands at one
manager while another asks it for /livez without a pause, once for each of two key exchanges.
"""
import argparse
import asyncio
import contextlib
import http.client
import json
import multiprocessing
import multiprocessing.queues
import multiprocessing.synchronize
import statistics
import subprocess
import time
from pathlib import Path

from bench.lib.command_line import Parser, allow_many_files, program_folder
from tests.harness.cluster import Cluster
from tests.harness.paths import BIN
from tests.harness.processes import cpu_seconds_of
from tests.harness.security import AUTH, context_of
from tests.integration.security.crowd import CLIENTS, crowd


def measure(secure: bool, programs: Path) -> tuple[float, float]:
    """Returns the tasks per second of a cycle, and the milliseconds of a lone task from produce to delivery."""
    with Cluster(programs=programs, copies=1, tls=True, tls_flags=AUTH if secure else None) as cluster:
        if secure:
            cluster.security.add_user("bench", "produce,consume,look,operate:bench*")

        def bench(*words: str) -> dict:
            command = cluster.security.command_of("bench", "bench") if secure else cluster.command("bench")
            return json.loads(subprocess.check_output([*command, *words, "-o", "json"], stderr=subprocess.DEVNULL))
        return (bench("cycle", "-q", "bench", "--duration", "3s")["tasks_per_second"],
                bench("single", "-q", "bench-lone", "--tasks", "1000")["end_to_end_ms"]["p50"])


def probe(address: str, stop: multiprocessing.synchronize.Event, longest: multiprocessing.queues.Queue) -> None:
    worst = 0.0
    with contextlib.closing(http.client.HTTPConnection(address)) as connection:
        while not stop.wait(0.002):
            began = time.monotonic()
            connection.request("GET", "/livez")
            connection.getresponse().read()
            worst = max(worst, time.monotonic() - began)
    longest.put(worst)


def measure_crowd(group: str) -> None:
    allow_many_files()
    with Cluster(managers=1, tls=True) as cluster:
        manager, stop = cluster.door(), multiprocessing.Event()
        longest: multiprocessing.queues.Queue = multiprocessing.Queue()
        multiprocessing.Process(target=probe, args=(manager.http, stop, longest), daemon=True).start()
        context = context_of(cluster.security.admin)
        context.set_ecdh_curve(group)
        began, used = time.monotonic(), cpu_seconds_of(manager.process.pid)
        asyncio.run(crowd(context, manager.address))
        took, used = time.monotonic() - began, cpu_seconds_of(manager.process.pid) - used
        stop.set()
        print(f"{CLIENTS} clients with certificates and {group}: {CLIENTS / took:.0f} handshakes/s, "
              f"{used / CLIENTS * 1000:.2f} ms of the manager's processor time each, "
              f"longest wait for /livez {longest.get() * 1000:.0f} ms")


def parse(parser: Parser) -> argparse.Namespace:
    parser.add_positional_counts(runs=5)
    parser.add_argument("others", type=program_folder, nargs="*")
    return parser.flags()


def main(flags: argparse.Namespace) -> None:
    setups = {"plain": (False, BIN), "TLS and rights": (True, BIN)} | {f"plain, {other}": (False, other) for other in flags.others}
    runs = [{name: measure(*setup) for name, setup in setups.items()} for _ in range(flags.runs)]
    for name in setups:
        rates, lone = zip(*(run[name] for run in runs))
        print(f"{name}: {statistics.median(rates):,.0f} tasks/s ({min(rates):,.0f} to {max(rates):,.0f}), "
              f"a lone task {statistics.median(lone):.2f} ms ({min(lone):.2f} to {max(lone):.2f})")
    for group in ("prime256v1", "secp384r1"):
        measure_crowd(group)
