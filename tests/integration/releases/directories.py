"""Opens the data directories that releases have left, and compares what a cluster says with what they said.

tests/formats/directories has them, and the program that made them, which says what is in them.
"""
import json
import subprocess
import tarfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon
from tests.harness.paths import BIN
from tests.harness.waiting import await_condition

DIRECTORIES = Path(__file__).resolve().parents[2] / "formats/directories"
SNAPSHOTS = ["--snapshot-log-bytes", "8KiB"]
Told = dict[str, Any]


@contextmanager
def opened(recording: Path, center_arguments: Sequence[str] = (), http: bool = True) -> Iterator[tuple[Cluster, Told]]:
    """Today's center and managers on a copy of the directories, and the state that their cluster last reported."""
    with Cluster(managers=0, start=False, center_arguments=center_arguments, http=http) as cluster:
        with tarfile.open(recording / "directories.tar.xz") as tar:
            tar.extractall(cluster.folder)
        check_on_disk(cluster.folder)
        cluster.center.start()
        for name in ("m1", "m2", "m3"):
            cluster.add_manager(name).start()
        await_condition(lambda: up(cluster) == {"m1", "m2", "m3"}, 30, "all managers are up, and have told all they have")
        yield cluster, json.loads((recording / "told.json").read_text())


def up(cluster: Cluster) -> set[str]:
    return {row["name"] for row in cluster.rows("manager", "ls") if row["state"] == "up" and row["lag"] == 0}


def identity_version(daemon: Daemon) -> int:
    return (daemon.data / "identity").read_bytes()[8]


def work(cluster: Cluster, queue: str, payload_bytes: int = 10) -> None:
    """Does what the levels write in different ways: delays, types, keys, timed pauses, backoffs, results and runs."""
    cluster.baton("queue", "set", queue, "--backoff-min=100ms", "--backoff-max=100ms")
    cluster.baton("queue", "pause", queue, "--until", "200ms")
    task = cluster.baton("produce", "-q", queue, "--delay", "100ms", "--type", "mail", "--key", queue, stdin="x").strip()
    cluster.consume(queue, 2, "--exec", '[ "$BATON_ATTEMPT" = 2 ] && printf %s "$BATON_TASK_TYPE"', code=None)
    assert cluster.baton("task", "result", task).strip() == "mail"
    sent = [task for manager in cluster.managers
            for task in cluster.produce(queue, ["x" * payload_bytes] * 100, managers=manager.address)]
    assert sorted(row["id"] for row in cluster.consume(queue, len(sent))) == sorted(sent)


def check_on_disk(folder: Path, programs: Path = BIN) -> None:
    names = sorted(identity.parent.name for identity in folder.glob("*/identity"))
    for *verb, name in [*(("fsck", name) for name in names), ("audit", "verify", "center")]:
        done = subprocess.run([programs / "baton", *verb, "--data", folder / name], capture_output=True, text=True, check=False)
        assert done.returncode == 0, f"{verb} of {name}: {done.stdout}{done.stderr}"


def stop_and_check(cluster: Cluster, programs: Path = BIN) -> None:
    for daemon in reversed(cluster.daemons()):
        assert not daemon.alive() or daemon.terminate() == 0, daemon.said()
    check_on_disk(cluster.folder, programs)


def check_same(was: Any, now: Any, what: str) -> None:
    """Checks that `now` contains everything in `was`."""
    if isinstance(was, dict):
        for key, value in was.items():
            assert key in now, f"{what}: {key} is missing in {now}"
            check_same(value, now[key], f"{what}, {key}")
    elif isinstance(was, list):
        assert len(was) <= len(now), f"{what}: {now} instead of {was}"
        for i, value in enumerate(was):
            check_same(value, now[i], f"{what}, {i}")
    else:
        assert was == now, f"{what}: {now!r} instead of {was!r}"


def answer(cluster: Cluster, *arguments: str) -> Any:
    return json.loads(cluster.baton(*arguments, "-o", "json"))


def check_queues_and_events(cluster: Cluster, told: Told) -> None:
    for queue in told["queues"]:
        check_same(queue["settings"], answer(cluster, "queue", "show", queue["name"])["settings"], queue["name"])
    events = {event["cursor"]: event for event in cluster.rows("events")}
    check_same({event["cursor"]: event for event in told.get("events", [])}, events, "events")


def check_tasks(cluster: Cluster, tasks: list[Told]) -> None:
    # Their leases go on.
    for task in sorted(tasks, key=lambda task: task["show"]["state"] not in ("claimed", "pending")):
        name = task["show"]["id"]
        check_same(task["show"], answer(cluster, "task", "show", name), f"task {name}")
    for task in tasks:
        name = task["show"]["id"]
        check_same(task["history"], cluster.rows("task", "history", name), f"history of {name}")
        if "payload" in task:
            assert cluster.baton("task", "payload", name, "-o", "json") == task["payload"], f"payload of {name}"
        if "log" in task:
            check_same(task["log"], cluster.rows("task", "logs", name), f"log of {name}")
