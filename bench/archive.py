#!/usr/bin/python3
"""The speed of baton archive; run by scripts/bench_archive.sh. Prints one JSON line for each build and workload."""
import contextlib
import json
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

from tests.harness.cluster import Cluster
from tests.harness.paths import BIN
from tests.harness.watched import Watched
from tests.integration.postgres.postgres_server import PostgresServer


@contextlib.contextmanager
def cluster(programs: Path, server: PostgresServer) -> Iterator[Cluster]:
    server.run("SET client_min_messages = error; DROP SCHEMA IF EXISTS baton CASCADE")
    server.run("CHECKPOINT")
    with Cluster(managers=0, start=False) as trio:
        trio.center.program = str(programs / "baton-center")
        trio.center.start()
        manager = trio.add_manager("m1")
        manager.program = str(programs / "baton-manager")
        manager.start()
        trio.baton("queue", "set", "q", "--keep-count", 1_000_000)
        yield trio


def start_archiver(trio: Cluster, programs: Path, server: PostgresServer, *flags: str) -> Watched:
    archiver = Watched("baton archive", trio.folder / "notes")
    archiver.spawn([programs / "baton", *trio.command("archive", "--postgres", server.url(), *flags)[1:]])
    return archiver


def written(server: PostgresServer) -> int:
    return int(server.run("SELECT count(*) FROM baton.tasks WHERE state = 'done'"))


def load(trio: Cluster, seconds: int, rate: int, flags: list[str]) -> dict[str, float]:
    report, = trio.rows("bench", "paced", "-q", "q", "--rate", rate, "--duration", f"{seconds}s", *flags, timeout=3600)
    return dict(report)


def backlog(programs: Path, server: PostgresServer, seconds: int, rate: int, flags: list[str]) -> dict[str, float]:
    with cluster(programs, server) as trio:
        load(trio, seconds, rate, flags)
        began = time.monotonic()
        archiver = start_archiver(trio, programs, server, "--once")
        with contextlib.suppress(subprocess.TimeoutExpired):
            archiver.process.wait(seconds)
            archiver.await_exit(0)
        archiver.kill()
        took = time.monotonic() - began
        return {"tasks_per_second": round(written(server) / took)}


def live(programs: Path, server: PostgresServer, seconds: int, rate: int, flags: list[str]) -> dict[str, float]:
    with cluster(programs, server) as trio:
        start_archiver(trio, programs, server)
        began = time.monotonic()
        report = load(trio, seconds, rate, flags)
        took, done = time.monotonic() - began, written(server)
        return {"load_per_second": report["tasks_per_second"], "tasks_per_second": round(done / took),
                "behind": report["completed"] - done}


def main() -> None:
    seconds, rate = int(sys.argv[1]), int(sys.argv[2])
    with contextlib.closing(PostgresServer()) as server:
        server.create()
        server.start("--fsync=on", "--shared_buffers=128MB")  # PostgreSQL's defaults
        for workload in (backlog, live):
            for results in (False, True):
                for programs in (*map(Path, sys.argv[3:]), BIN):
                    figures = workload(programs, server, seconds, rate, ["--results"] if results else [])
                    print(json.dumps({"workload": workload.__name__, "results": results, "programs": str(programs),
                                      **figures}), flush=True)


if __name__ == "__main__":
    main()
