"""The figures of scripts/dev bench failover for three copies. baton_load does not fail over, so its clients are `baton` and HTTP."""
import argparse
import statistics
import subprocess
import sys
import threading
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from bench.lib.baton import Baton, kill_together
from bench.lib.measure import FAULTS, QUEUES, Figures, connected_load
from bench.lib.server import BenchError
from tests.harness.daemon import Daemon
from tests.harness.rest import post
from tests.harness.waiting import wait_until

KINDS = ("manager", "machine", "catch-up", "restart")
FILL_BYTES = 4000
RECOVERY_SECONDS_MAX = 300


def summary(gaps: list[float]) -> Figures:
    return {"median_seconds": statistics.median(gaps), "worst_seconds": max(gaps), "gaps": gaps}


def p99_ms(waits: list[float]) -> float:
    return 1000 * sorted(waits)[len(waits) * 99 // 100]


def settled(server: Baton, totals: Counter[str]) -> Counter[str]:
    """A task that came back after its run had ended still waits, so it counts as doubled."""
    server.await_up()
    status = server.status()
    surplus = status["completions"] + status["tasks_waiting"] + status["tasks_claimed"] - totals["tasks"]
    return totals | Counter(duplicated=surplus, lost=-surplus)


class Producer:
    """Gives `baton produce` evenly spaced tasks. Each payload is the task's number."""

    def __init__(self, programs: Path, managers: str, queue: str, rate: int) -> None:
        self.rate = rate
        self.sent = 0
        self.waits: list[float] = []  # from when each was due until it was confirmed
        self.over = threading.Event()
        self.process = subprocess.Popen([programs / "baton", "produce", "-q", queue, "--manager", managers],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.began = time.monotonic()
        self.threads = [threading.Thread(target=work, daemon=True) for work in (self._feed, self._read)]
        for thread in self.threads:
            thread.start()

    def await_confirms(self, seconds: float) -> int:
        """Waits for the tasks that are due so far and in these seconds. Returns their number."""
        wanted = round((time.monotonic() - self.began + seconds) * self.rate)
        if not wait_until(lambda: len(self.waits) >= wanted):
            raise BenchError(f"only {len(self.waits)} of {wanted} tasks were confirmed")
        return wanted

    def finish(self) -> None:
        self.over.set()
        for thread in self.threads:
            thread.join()
        if self.process.wait():
            raise BenchError(f"baton produce has ended with {self.process.returncode}")

    def _feed(self) -> None:
        assert self.process.stdin
        with suppress(BrokenPipeError), self.process.stdin as pipe:
            while not self.over.wait(1 / self.rate):
                due = int((time.monotonic() - self.began) * self.rate) + 1
                pipe.write(b"".join(b"%d\n" % number for number in range(self.sent, due)))
                pipe.flush()
                self.sent = due

    def _read(self) -> None:
        for number, _ in enumerate(self.process.stdout or ()):
            self.waits.append(time.monotonic() - self.began - number / self.rate)


class Copies:
    """Measures one kind on a new server, and adds its tasks and faults to `totals`."""

    def __init__(self, server: Baton, flags: argparse.Namespace, totals: Counter[str]) -> None:
        self.server, self.flags, self.totals = server, flags, totals
        self.own: Counter[str] = Counter()

    def measure(self, kind: str) -> Figures:
        if kind in ("manager", "machine"):
            gaps = zip(*(self.strike(turn, kind == "machine") for turn in range(self.flags.count)))
            figures = {f"{kind}, {whose}": summary(list(its)) for whose, its in zip(("producers", "tasks"), gaps)}
        else:
            figures = {kind: self.catch_up() if kind == "catch-up" else self.restart()}
        self.totals.update(settled(self.server, self.own))
        return figures

    @contextmanager
    def producing(self) -> Iterator[Producer]:
        """Afterwards its tasks are consumed and counted."""
        queue = next(QUEUES)
        producer = Producer(self.server.programs, self.server.address, queue, self.flags.rate)
        try:
            yield producer
            producer.finish()
        finally:
            producer.process.kill()
        got = Counter(self.server.baton("consume", "-q", queue, "-n", str(producer.sent), "--wait", "30s").split())
        wanted = Counter(map(str, range(producer.sent)))
        self.own.update(tasks=producer.sent, lost=(wanted - got).total(), duplicated=(got - wanted).total())

    def strike(self, turn: int, with_center: bool) -> tuple[float, float]:
        server = self.server
        victim, *others = server.cluster.managers[turn % 3:] + server.cluster.managers[:turn % 3]
        leader = server.leader()
        door = others[0].http
        dead = [victim, leader] if with_center else [victim]
        server.aim_at(victim, *others)
        server.baton("produce", "-q", "waiting", stdin="x")
        self.own.update(tasks=1)
        with self.producing() as producer:
            steady = producer.await_confirms(0.3)
            struck = time.monotonic()
            kill_together(*dead)
            claims = post(door, "/queues/waiting/claims?wait=30", {})["claims"]
            until_run = time.monotonic() - struck
            self.own.update(lost=1 - len(claims))
            for claim in claims:
                post(door, f"/tasks/{claim['taskId']}/claims/{claim['token']}/complete", {})
            producer.await_confirms(0.1)
        gap = max(producer.waits[steady:])
        print(f"kill of {' and '.join(one.name for one in dead)}: producers {gap:.3f} s, tasks {until_run:.3f} s", file=sys.stderr)
        server.cluster.start()
        return gap, until_run

    def take_away(self) -> Daemon:
        """Kills the last manager, and waits until all know."""
        *others, away = self.server.cluster.managers
        self.server.aim_at(*others)
        away.kill()
        self.server.cluster.shards.await_rows(lambda shards: all(row["leader"] and row["state"] == "degraded" for row in shards.values()),
                                              "all are degraded", RECOVERY_SECONDS_MAX)
        return away

    def bring_back(self, manager: Daemon) -> float:
        began = time.monotonic()
        manager.launch()
        self.server.cluster.shards.await_ok(RECOVERY_SECONDS_MAX)
        return time.monotonic() - began

    def fill(self, tasks: int, size: int) -> None:
        with connected_load(self.server, "fill", queue="backlog", tasks=tasks, bytes=size) as filled:
            self.own.update(tasks=filled["tasks"])

    def catch_up(self) -> Figures:
        away = self.take_away()
        self.fill(self.flags.megabytes * 10**6 // FILL_BYTES, FILL_BYTES)
        with self.producing() as producer:
            steady, before = producer.await_confirms(0.3), producer.await_confirms(2)
            seconds = self.bring_back(away)
            after = producer.await_confirms(0)
        return {"megabytes": self.flags.megabytes, "seconds": seconds, "mb_per_second": self.flags.megabytes / seconds,
                "p99_before_ms": p99_ms(producer.waits[steady:before]), "p99_meanwhile_ms": p99_ms(producer.waits[before:after])}

    def restart(self) -> Figures:
        self.fill(self.flags.backlog, 256)
        one = self.bring_back(self.take_away())
        self.server.aim_at(*self.server.cluster.managers)
        self.server.crash()
        launched = time.monotonic()
        self.server.launch()
        with connected_load(self.server, "drain", queue="backlog", tasks=self.flags.backlog) as drain:
            self.own.update({fault: drain[fault] for fault in FAULTS})
        return {"waiting": self.flags.backlog, "one_manager_seconds": one, "all_seconds": drain["first_task_at"] - launched}
