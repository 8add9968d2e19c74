"""Measures schedules, and prints lines of JSON.

  scripts/dev bench schedules [PART...] [FLAGS]

The part kills takes about three minutes, and the others together under two.

Without a part it runs all. Lateness is the time from when a run is due until `baton consume` has printed it.

  lateness  with one schedule that is due every second, and with many that are due in the same millisecond every 3 s.
            There is one center and one manager
            --due 10000  --seconds 12
  failover  the lateness of the runs that are due in the 2 s after the leading center is killed, or a manager. The daemon
            stays down until they have arrived. There are three centers, and three managers with three copies
            --rounds 3 of each kind
  kills     the runs that are doubled or lost in the same cluster, while 50 schedules are due about once a second.
            Each kill hits the leading center, a manager, or both
            --kills 100  --seed N
  restart   from the start of a killed manager or center until it is ready, and until a run arrives that became due while
            it was down. There is one center and one manager, without and with many other schedules
            --schedules 100000

The data is in TMPDIR. Exits 1 if a run was doubled, lost or early.
"""
import argparse
import json
import math
import queue
import random
import signal
import subprocess
import threading
import time
from collections import defaultdict
from collections.abc import Iterator
from contextlib import ExitStack, closing, suppress
from datetime import datetime

from bench.lib.command_line import Parser
from tests.harness.cluster import Cluster
from tests.harness.processes import memory_of
from tests.harness.rest import connect, failed_checks
from tests.harness.waiting import PATIENCE
from tests.harness.watched import Watched

Figures = dict[str, object]
Intervals = dict[str, int]  # by the schedule's name
Run = tuple[str, int]  # the schedule's name, and the time

QUEUE = "runs"
CONNECTIONS = 128
# Their times spread over the whole second, so that a kill meets runs at every step.
SPREAD = {f"s{number}": 1000 + number for number in range(50)}


def now() -> float:
    """All times are milliseconds since 1970."""
    return time.time() * 1000


def set_schedules(cluster: Cluster, schedules: dict[str, Figures]) -> None:
    names = list(schedules)
    with ExitStack() as stack:
        connections = [stack.enter_context(closing(connect(cluster.door().http))) for _ in names[:CONNECTIONS]]
        for first in range(0, len(names), CONNECTIONS):
            batch = list(zip(connections, names[first:first + CONNECTIONS]))
            for connection, name in batch:
                connection.request("PUT", f"/api/v1/schedules/{name}", json.dumps({"queue": QUEUE, **schedules[name]}),
                                   {"Content-Type": "application/json"})
            for connection, name in batch:
                answer = connection.getresponse()
                text = answer.read()
                assert answer.status == 201, f"{name}: {answer.status} {text!r}"


def set_intervals(cluster: Cluster, intervals: Intervals) -> None:
    """With these policies every time must get a run."""
    set_schedules(cluster, {name: {"every": f"{every}ms", "missed": "all", "overlap": "queue"} for name, every in intervals.items()})


def due_between(intervals: Intervals, start: float, end: float) -> set[Run]:
    return {(name, turn * every) for name, every in intervals.items() for turn in range(math.ceil(start / every), math.ceil(end / every))}


class Consumer(Watched):
    """A `baton consume` that notes when each run arrives. It ends with its cluster."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__("consume", cluster.folder / "consume.log")
        self.lines: queue.SimpleQueue[tuple[float, bytes]] = queue.SimpleQueue()
        self.arrivals: dict[Run, float] = {}
        self.tasks: dict[Run, set[str]] = defaultdict(set)
        self.spawn(cluster.command("consume", "-q", QUEUE, "-j", 256, "--lease", "3s", "-o", "jsonl"), stdout=subprocess.PIPE)
        threading.Thread(target=self._stamp_lines, daemon=True).start()

    def _stamp_lines(self) -> None:
        for line in self.process.stdout:
            self.lines.put((now(), line))

    def take(self) -> Run:
        arrived, line = self.lines.get(timeout=PATIENCE)
        task = json.loads(line)
        name, due = task["name"].split("@")
        run = name, round(datetime.fromisoformat(due).timestamp() * 1000)
        self.arrivals.setdefault(run, arrived)
        self.tasks[run].add(task["id"])
        return run

    def await_runs(self, runs: set[Run]) -> None:
        """Gives up after a while, and leaves the rest to be counted as lost."""
        missing, deadline = runs - self.arrivals.keys(), time.monotonic() + PATIENCE
        with suppress(queue.Empty):
            while missing and time.monotonic() < deadline:
                missing.discard(self.take())

    def figures(self, runs: set[Run]) -> Figures:
        self.await_runs(runs)
        while not self.lines.empty():
            self.take()
        late = sorted(self.arrivals[run] - run[1] for run in runs & self.arrivals.keys())
        ranks = {"p50_ms": 0.5, "p99_ms": 0.99, "max_ms": 1}
        return {"runs": len(runs), **{name: round(late[math.ceil(rank * len(late)) - 1], 1) for name, rank in ranks.items() if late},
                "doubled": sum(len(tasks) - 1 for tasks in self.tasks.values()), "lost": len(runs) - len(late),
                "early": sum(delay < 0 for delay in late)}


def lateness(flags: argparse.Namespace) -> Iterator[Figures]:
    for count, every in ((1, 1000), (flags.due, 3000)):
        with Cluster(centers=1, managers=1) as cluster:
            consumer = Consumer(cluster)
            intervals = {f"s{number}": every for number in range(count)}
            set_intervals(cluster, intervals)
            start = now() + 1000
            runs = due_between(intervals, start, start + flags.seconds * 1000)
            time.sleep(flags.seconds + 2)  # Parsing the lines meanwhile would delay their stamps.
            yield {"schedules": count, **consumer.figures(runs)}


def failover(flags: argparse.Namespace) -> Iterator[Figures]:
    with Cluster(centers=3, copies=3) as cluster:
        consumer = Consumer(cluster)
        set_intervals(cluster, SPREAD)
        for kind in ("leading center", "manager"):
            runs: set[Run] = set()
            for turn in range(flags.rounds):
                consumer.await_runs(due_between(SPREAD, now(), now() + 500))
                (cluster.managers[turn % 3] if kind == "manager" else cluster.group.leader()).kill()
                runs |= due_between(SPREAD, now(), now() + 2000)
                consumer.await_runs(runs)
                cluster.start()
            yield {"killed": kind, "kills": flags.rounds, **consumer.figures(runs)}


def kills(flags: argparse.Namespace) -> Iterator[Figures]:
    dice = random.Random(flags.seed)
    with Cluster(centers=3, copies=3) as cluster:
        consumer = Consumer(cluster)
        set_intervals(cluster, SPREAD)
        start = now()
        for _ in range(flags.kills):
            # The kill comes up to 5 ms after a time, when its run is on the way.
            victims = dice.sample([cluster.group.leader(), dice.choice(cluster.managers)], dice.choice((1, 1, 2)))
            _, due = min(due_between(SPREAD, now() + 200, now() + 2000), key=lambda run: run[1])
            time.sleep(max(0, due + dice.uniform(0, 5) - now()) / 1000)
            for victim in victims:
                victim.kill()
            time.sleep(dice.uniform(0, 1))
            for victim in victims:
                victim.start()
            cluster.await_up()  # The next kill does not wait until each shard is back with its owner.
        # The runs of a schedule arrive in order, so a doubled run arrives before these last ones.
        yield {"kills": flags.kills, "seed": flags.seed, **consumer.figures(due_between(SPREAD, start, now() + 3000))}


def restart(flags: argparse.Namespace) -> Iterator[Figures]:
    probe = {"watched": 1000}  # A center reads the schedules by name, so it finds this one last.
    with Cluster(centers=1, managers=1) as cluster:
        set_intervals(cluster, probe)
        for count in (0, flags.schedules):
            set_schedules(cluster, {f"s{number}": {"cron": f"{number % 60} 2 1 1 *", "zone": "Europe/Berlin"} for number in range(count)})
            for kind, daemon in (("manager", cluster.managers[0]), ("center", cluster.center)):
                daemon.kill()
                run = min(due_between(probe, now(), now() + 2000))
                time.sleep(max(0, run[1] - now()) / 1000)
                start = now()
                daemon.start()
                consumer = Consumer(cluster)  # An older one would add its backoff.
                while failed_checks(daemon):
                    assert now() < start + PATIENCE * 1000, f"the {kind} does not become ready"
                    time.sleep(0.01)
                ready = now()
                consumer.await_runs({run})
                yield {"restarted": kind, "schedules": count, "ready_ms": round(ready - start),
                       "run_ms": round(consumer.arrivals[run] - start), "memory_mib": memory_of(daemon.process.pid) >> 20}
                consumer.expect_exit(128 + signal.SIGTERM)
                consumer.terminate()


PARTS = {part.__name__: part for part in (lateness, failover, kills, restart)}


def parse(parser: Parser) -> argparse.Namespace:
    parser.add_argument("--seed", type=int, default=random.randrange(2**32))
    return parser.flags(PARTS, due=10_000, seconds=12, rounds=3, kills=100, schedules=100_000)


def main(flags: argparse.Namespace) -> int:
    failed = False
    for name in flags.parts:
        for figures in PARTS[name](flags):
            print(json.dumps({"part": name, **figures}), flush=True)
            failed |= any(figures.get(fault) for fault in ("doubled", "lost", "early"))
    return int(failed)
