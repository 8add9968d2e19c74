"""Measures `baton backup`, with one center and three managers.

  scripts/dev bench backup [--tasks 1000000 10000000] [--bytes 256] [--replicas 1] [--seconds 5] [--rate SIZE]

For each number of waiting tasks, it prints one line of JSON. That has the MB/s and the peak memory of `create`, `verify`,
`restore` and `create --since`, and each daemon's memory before and during `create`. It also has the tasks a second of
`baton bench cycle` over --seconds: first alone, and then while full backups follow each other without a pause.
--rate is given to those backups only.
The data is in TMPDIR.
"""
import argparse
import base64
import json
import random
import shutil
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from bench.lib.command_line import Parser, count
from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon
from tests.harness.paths import BIN
from tests.harness.processes import memory_of

LINES_AT_ONCE = 1000


def fill(cluster: Cluster, manager: Daemon, tasks: int, size: int) -> None:
    """Sends tasks that do not compress to the queue `backlog`."""
    lines = [base64.b64encode(random.randbytes(size))[:size] + b"\n" for _ in range(LINES_AT_ONCE)]
    with subprocess.Popen(cluster.command("produce", "-q", "backlog", managers=manager.address),
                          stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as producer:
        assert producer.stdin
        for sent in range(0, tasks, LINES_AT_ONCE):
            producer.stdin.write(b"".join(lines[:tasks - sent]))
    assert producer.returncode == 0, "baton produce has failed"


def peaks_mb(cluster: Cluster) -> dict[str, int]:
    """Returns each daemon's peak memory since the last call."""
    peaks = {}
    for daemon in cluster.daemons():
        peaks[daemon.name] = memory_of(daemon.process.pid, "VmHWM") // 10**6
        Path(f"/proc/{daemon.process.pid}/clear_refs").write_text("5")
    return peaks


def timed(*words: object) -> dict[str, float]:
    """Runs a verb of `baton backup`. The peak memory of a direct child would include Python's."""
    began = time.monotonic()
    done = subprocess.run(["time", "-f", "%M", BIN / "baton", "backup", *map(str, words)], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return {"seconds": round(time.monotonic() - began, 3), "peak_mb": int(done.stderr.split()[-1]) * 1024 // 10**6}


def measure_verbs(cluster: Cluster, scratch: Path) -> dict[str, Any]:
    backup, managers = scratch / "full", f"--manager={cluster.addresses()}"
    peaks_mb(cluster)
    before = peaks_mb(cluster)
    verbs = {"create": timed("create", backup, managers)}
    during = peaks_mb(cluster)
    verbs["verify"] = timed("verify", backup)
    verbs["restore"] = timed("restore", backup, "--to", scratch / "restored", "--generation", 2)
    verbs["create_since"] = timed("create", scratch / "next", "--since", backup, managers)
    megabytes = sum(file.stat().st_size for file in backup.rglob("*") if file.is_file()) / 1e6
    for figures in verbs.values():
        figures["mb_per_second"] = round(megabytes / figures["seconds"], 1)
    return {"backup_mb": round(megabytes, 1), **verbs, "daemons_before_mb": before, "daemons_peak_mb": during}


def measure_cycle(cluster: Cluster, scratch: Path, flags: argparse.Namespace) -> dict[str, Any]:
    def cycle() -> int:
        return round(cluster.rows("bench", "cycle", "--duration", f"{flags.seconds}s", timeout=None)[0]["tasks_per_second"])

    before, backups = cycle(), 0
    rate = ["--rate", flags.rate] if flags.rate else []
    with ThreadPoolExecutor() as pool:
        during = pool.submit(cycle)
        while not during.done():
            backups += 1
            cluster.baton("backup", "create", scratch / str(backups), *rate, timeout=None)
    return {"before": before, "during": during.result(), "ratio": round(during.result() / before, 2), "backups": backups}


def parse(parser: Parser) -> argparse.Namespace:
    parser.add_argument("--tasks", type=count, nargs="+", default=[10**6, 10**7])
    parser.add_argument("--replicas", type=int, choices=(1, 3), default=1)
    parser.add_argument("--rate")
    return parser.flags(bytes=256, seconds=5)


def main(flags: argparse.Namespace) -> None:
    with Cluster(copies=flags.replicas) as cluster:
        waiting = 0
        for tasks in sorted(flags.tasks):
            for number, manager in enumerate(cluster.managers):
                fill(cluster, manager, (tasks - waiting + number) // len(cluster.managers), flags.bytes)
            cluster.await_known("backlog", waiting := tasks)
            (scratch := cluster.folder / "backups").mkdir()
            figures = {"tasks": tasks, **measure_verbs(cluster, scratch), "cycle": measure_cycle(cluster, scratch, flags)}
            print(json.dumps(figures), flush=True)
            shutil.rmtree(scratch)
