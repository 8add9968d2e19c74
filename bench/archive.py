"""Measures how many finished tasks a second `baton archive` writes into a PostgreSQL on this machine.

  scripts/dev bench archive [SECONDS RATE [BEFORE]]      default: 10 20000

`backlog` starts the archiver after SECONDS x RATE tasks have finished, and gives it at most SECONDS. `live` runs it
beside a load of RATE tasks a second, and counts the tasks that it is behind at the end. Each runs without and with
results of 256 bytes, and prints one JSON line. BEFORE names a folder with the daemons and `baton` of another build
to measure too.
"""
import argparse
import contextlib
import json
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

from bench.lib.command_line import Parser, program_folder
from tests.harness.cluster import Cluster
from tests.harness.paths import BIN
from tests.harness.watched import Watched
from tests.integration.postgres.postgres_server import PostgresServer


@contextlib.contextmanager
def new_cluster(programs: Path, server: PostgresServer) -> Iterator[Cluster]:
    server.run("SET client_min_messages = error; DROP SCHEMA IF EXISTS baton CASCADE")
    server.run("CHECKPOINT")
    with Cluster(managers=1, programs=programs) as cluster:
        cluster.programs = BIN  # Both builds get the same load.
        cluster.baton("queue", "set", "q", "--keep-count", 1_000_000)
        yield cluster


def start_archiver(cluster: Cluster, programs: Path, server: PostgresServer, *flags: str) -> Watched:
    archiver = Watched("baton archive", cluster.folder / "notes")
    archiver.spawn([str(programs / "baton"), *cluster.command("archive", "--postgres", server.url(), *flags)[1:]])
    return archiver


def written(server: PostgresServer) -> int:
    return int(server.run("SELECT count(*) FROM baton.tasks WHERE state = 'done'"))


def load(cluster: Cluster, seconds: int, rate: int, flags: list[str]) -> dict[str, float]:
    report, = cluster.rows("bench", "paced", "-q", "q", "--rate", rate, "--duration", f"{seconds}s", *flags, timeout=3600)
    return dict(report)


def backlog(programs: Path, server: PostgresServer, seconds: int, rate: int, flags: list[str]) -> dict[str, float]:
    with new_cluster(programs, server) as cluster:
        load(cluster, seconds, rate, flags)
        began = time.monotonic()
        archiver = start_archiver(cluster, programs, server, "--once")
        with contextlib.suppress(subprocess.TimeoutExpired):
            archiver.process.wait(seconds)
            archiver.await_exit(0)
        archiver.kill()
        took = time.monotonic() - began
        return {"tasks_per_second": round(written(server) / took)}


def live(programs: Path, server: PostgresServer, seconds: int, rate: int, flags: list[str]) -> dict[str, float]:
    with new_cluster(programs, server) as cluster:
        start_archiver(cluster, programs, server)
        began = time.monotonic()
        report = load(cluster, seconds, rate, flags)
        took, done = time.monotonic() - began, written(server)
        return {"load_per_second": report["tasks_per_second"], "tasks_per_second": round(done / took),
                "behind": report["completed"] - done}


def parse(parser: Parser) -> argparse.Namespace:
    parser.add_positional_counts(seconds=10, rate=20_000)
    parser.add_argument("before", type=program_folder, nargs="*")
    return parser.flags()


def main(flags: argparse.Namespace) -> None:
    with contextlib.closing(PostgresServer()) as server:
        server.create()
        server.start("--fsync=on", "--shared_buffers=128MB")  # PostgreSQL's defaults
        for workload in (backlog, live):
            for results in (False, True):
                for programs in (*flags.before, BIN):
                    figures = workload(programs, server, flags.seconds, flags.rate, ["--results"] if results else [])
                    print(json.dumps({"workload": workload.__name__, "results": results, "programs": str(programs),
                                      **figures}), flush=True)
