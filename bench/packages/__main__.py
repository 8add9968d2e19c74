#!/usr/bin/python3
"""The measurements of scripts/bench_packages.sh. The senders and workers are in bench/packages/project."""
import argparse
import contextlib
import json
import statistics
import subprocess
import time
import uuid
from collections import defaultdict
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import redis  # type: ignore[import]

from tests.harness.cluster import Cluster
from tests.harness.rest import ask, await_ready
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.amqp.doors import channel_at
from tests.integration.amqp.rabbitmq import rabbitmq, url_of
from tests.integration.packages.user_project import ROOT, run_in, user_project
from bench.lib.server import HOST, Server
from bench.lib.systems import RabbitMq, Redis

PROGRAMS = ROOT / "bench/packages/project"
Figures = dict[str, float]


class Worker(Server):
    """A worker that is ended together with the processes of its slots."""

    def __init__(self, command: list[object], variables: dict[str, str]) -> None:
        self.command, self.variables = command, variables

    def launch(self) -> None:
        self.spawn(*self.command, variables=self.variables)


@dataclass
class System:
    """A client library at its server."""
    name: str
    runtime: object
    program: Path
    url: str
    waiting: Callable[[str], int]  # asks the server how many tasks of a queue no worker has yet
    backlogs: dict[int, int]  # by slots, the tasks for each second of measuring
    worker_flags: tuple[str, ...] = ()

    def variables(self, queue: str) -> dict[str, str]:
        return {"BENCH_SYSTEM": self.name, "BENCH_URL": self.url, "BENCH_QUEUE": queue, "PYTHONPATH": str(self.program.parent)}

    def client(self, queue: str, *arguments: object) -> float:
        return float(run_in(self.program.parent, self.runtime, self.program, *arguments, **self.variables(queue)).split()[-1])

    def worker(self, queue: str, slots: int) -> Worker:
        return Worker([self.runtime, self.program, "work", slots, *self.worker_flags], self.variables(queue))

    def work_off(self, slots: int, seconds: int) -> Figures:
        """The first quarter of the backlog warms the worker up, and the last tenth keeps its slots full."""
        queue, backlog = uuid.uuid4().hex, self.backlogs[slots] * seconds
        sent = self.client(queue, "fill", backlog)
        await_condition(lambda: self.waiting(queue) == backlog, PATIENCE, "all tasks wait")

        def sample_at(share: float, within: float) -> tuple[int, float]:
            deadline = time.monotonic() + within
            while (left := self.waiting(queue)) > share * backlog and time.monotonic() < deadline:
                time.sleep(0.025)
            return left, time.monotonic()

        with self.worker(queue, slots) as worker:
            (before, began), (after, ended) = sample_at(0.75, PATIENCE), sample_at(0.1, seconds)
            assert before > after and "Error" not in worker.output(), f"{self.name}: {before}, then {after} wait\n{worker.output()[-3000:]}"
        rate = (before - after) / (ended - began)
        return {"1 slot, tasks/s": rate} if slots == 1 else {f"{slots} slots, tasks/s": rate, "sending in bulk, tasks/s": sent}

    def one_by_one(self, seconds: int) -> Figures:
        sending = self.client(uuid.uuid4().hex, "send", seconds / 2)
        with self.worker(queue := uuid.uuid4().hex, 1):
            return {"sending one by one, tasks/s": sending, "from send to result, ms": self.client(queue, "round-trip", seconds / 2)}


@contextlib.contextmanager
def baton() -> Iterator[Cluster]:
    with Cluster(managers=1, http=True) as trio:
        await_ready(*trio.daemons())
        yield trio


def count_at(trio: Cluster, queue: str, field: str) -> int:
    return json.loads(ask(trio.managers[0].http, f"/api/v1/queues/{queue}")[1]).get(field, 0)


def in_turns(run: int, sides: dict[str, Any], measure: Callable[[Any], Figures]) -> Figures:
    """Measures the sides, and the ratio of each to the last. Every other run reverses their order."""
    found = {name: measure(sides[name]) for name in sorted(sides, reverse=run % 2 == 1)}
    *ours, theirs = sides
    figures: Figures = {}
    for title in found[theirs]:
        figures |= {f"{title}: {name}": found[name][title] for name in sides}
        figures |= {f"{title}: {name} / {theirs}": found[name][title] / found[theirs][title] for name in ours}
    return figures


def beside(peer: System, backlogs: dict[int, int], runs: int, seconds: int, prefetch: int = 0) -> Iterator[Figures]:
    with baton() as trio:
        ours = System("Baton", peer.runtime, peer.program, f"http://{trio.managers[0].http}",
                      lambda queue: count_at(trio, queue, "ready"), backlogs)
        sides = {system.name: system for system in (ours, peer)}
        ahead = replace(ours, worker_flags=(f"--prefetch={prefetch}",), backlogs=dict.fromkeys(backlogs, max(backlogs.values())))
        workers = {f"Baton, prefetch {prefetch}": ahead, **sides} if prefetch else sides
        for run in range(runs):
            for slots in backlogs:
                yield in_turns(run, workers, lambda system: system.work_off(slots, seconds))
            yield in_turns(run, sides, lambda system: system.one_by_one(seconds))


def js(runs: int, seconds: int) -> Iterator[Figures]:
    with user_project(PROGRAMS, with_tools=True) as project, Redis() as server, redis.Redis(HOST, server.ports[0]) as connection:
        await_condition(lambda: "Ready to accept" in server.output(), PATIENCE, "Redis starts")
        node = run_in(project, "node", "--print", "process.execPath").strip()
        peer = System("BullMQ", node, project / "bench.mjs", f"redis://{server.address}",
                      lambda queue: connection.llen(f"bull:{queue}:wait"), {1: 2000, 64: 10_000})
        yield from beside(peer, {1: 2000, 64: 20_000}, runs, seconds)


def python(runs: int, seconds: int) -> Iterator[Figures]:
    with rabbitmq() as server, user_project(PROGRAMS, with_tools=False) as project, channel_at(f"{url_of(server)}?heartbeat=0") as channel:
        peer = System("Celery", RabbitMq.PREFIX / "bin/python3", project / "bench.py", url_of(server),
                      lambda queue: channel.queue_declare(queue, passive=True).method.message_count, {1: 600, 64: 1200})
        yield from beside(peer, {1: 2000, 64: 10_000}, runs, seconds, prefetch=256)


def rate_under_wrk(field: str, seconds: int, shape: str, *loads: str) -> float:
    """How fast a count of the queue grows in a new cluster. No request may fail."""
    with baton() as trio:
        command = ["wrk", *shape.split(), f"-d{seconds}", "--timeout=10", "-s", str(Path(__file__).with_suffix(".lua")),
                   f"http://{trio.managers[0].http}", "--"]
        began = time.monotonic()
        for process in [subprocess.Popen([*command, load], stdout=subprocess.PIPE, text=True) for load in loads]:
            said = process.communicate(timeout=seconds + PATIENCE)[0]
            assert said.endswith("\n0\n"), f"requests have failed:\n{said}"
        return count_at(trio, "q", field) / (time.monotonic() - began)


def cycle(runs: int, seconds: int) -> Iterator[Figures]:
    def native() -> float:
        with baton() as trio:
            return trio.rows("bench", "cycle", "--duration", f"{seconds}s")[0]["tasks_per_second"]

    sides = {"REST": lambda: rate_under_wrk("done", seconds, "-t4 -c4", "produce", "work"), "native": native}
    for run in range(runs):
        yield in_turns(run, sides, lambda measure: {"tasks/s": measure()})


def producers(runs: int, seconds: int) -> Iterator[Figures]:
    for _ in range(runs):
        yield {"new producers/s": rate_under_wrk("created", seconds, "-t1 -c64", "newcomers")}


def print_medians(part: str, measurements: Iterator[Figures]) -> None:
    figures = defaultdict(list)
    for found in measurements:
        for name, value in found.items():
            figures[name].append(value)
    for name, values in figures.items():
        spread = f"   ({min(values):,.2f} to {max(values):,.2f})" if len(values) > 1 else ""
        print(f"{part:11}{name:56}{statistics.median(values):12,.2f}{spread}", flush=True)


def main() -> None:
    parts = {part.__name__: part for part in (js, python, cycle, producers)}
    parser = argparse.ArgumentParser("scripts/bench_packages.sh")
    parser.add_argument("--runs", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=2)
    parser.add_argument("part", nargs="*")
    flags = parser.parse_intermixed_args()
    if not set(flags.part) <= set(parts):
        parser.error(f"the parts are {', '.join(parts)}")
    if min(flags.runs, flags.seconds) < 1:
        parser.error("--runs and --seconds must be at least 1")
    for part in flags.part or parts:
        print_medians(part, parts[part](flags.runs, flags.seconds))


if __name__ == "__main__":
    main()
