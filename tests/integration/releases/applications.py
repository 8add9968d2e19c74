"""Runs the workflows that were written for a release, and lists its schedules, both to record them and to test them."""
import os
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.harness.cluster import Cluster
from tests.harness.waiting import PATIENCE, Row
from tests.harness.watched import Watched

PACKAGES = ("python", "js")  # Each has a queue of its name, and the queue NAME-labels for the children.
SEND = {"python": [sys.executable, "orders.py"], "js": ["node", "orders.mjs"]}


def environment(cluster: Cluster, worker: str) -> dict[str, str]:
    return os.environ | {"BATON_URL": ",".join(f"http://{manager.http}" for manager in cluster.managers), "WORKER": worker}


def send_workflows(cluster: Cluster, project: Path, package: str) -> dict[str, str]:
    """Returns the ids of three tasks by what they will wait for: time, signal or children."""
    lines = subprocess.check_output(SEND[package], cwd=project, env=environment(cluster, ""), text=True, timeout=PATIENCE)
    return dict(line.split() for line in lines.splitlines())


@contextmanager
def working(cluster: Cluster, project: Path, package: str, name: str, *queues: str) -> Iterator[None]:
    """Runs a worker whose steps return `name`."""
    commands = {"python": [sys.executable, "-m", "baton_client", "work", "orders:app", *(f"--queue={queue}" for queue in queues)],
                "js": [*SEND["js"], *queues]}
    worker = Watched(package, cluster.folder / f"{package}.log")
    worker.spawn(commands[package], cwd=project, env=environment(cluster, name))
    yield
    assert worker.terminate() == 0, worker.said()


def schedules(cluster: Cluster) -> list[Row]:
    """Leaves out the fields that change as time passes."""
    return [{key: value for key, value in row.items() if key not in ("next", "skipped", "overdue")}
            for row in cluster.rows("schedule", "ls")]
