"""Measures the client packages beside BullMQ and Celery, in turns.

  scripts/dev bench packages [--runs N] [--seconds N] [PART...]      default: 3 runs of 2 s, all parts

It takes a few minutes.

  js          the JavaScript package beside BullMQ on Redis with `appendfsync always`
  python      the Python package, without and with prefetch, beside Celery on a quorum queue of RabbitMQ,
              with publisher confirms and late acks
  cycle       the cycle over REST with lists beside the native one: 4 producers and 4 consumers, 64 tasks of 256 bytes at a time
  producers   sends that each come from a new producer, over 64 connections

js and python measure how fast one worker with 1 or 64 slots works off a backlog of tasks that do nothing and keep no result,
how fast one process sends, and the time from a send to its result. Every server keeps one copy, and syncs before it confirms.
Baton and Redis also sync each claim and each completion before they answer. Celery does not wait for the sync of an ack.

Prints medians and ranges. The data is in TMPDIR, which should be on a disk. RabbitMQ and Celery need micromamba.
"""
import argparse
import subprocess
import time
import uuid
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from pathlib import Path

import redis  # type: ignore[import]

from bench.lib.clients import Figures, Worker, baton, count_at, in_turns
from bench.lib.command_line import Parser
from bench.lib.report import print_medians
from bench.lib.server import HOST
from bench.lib.systems import RabbitMq, Redis
from tests.harness.paths import ROOT
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.amqp.doors import channel_at
from tests.integration.amqp.rabbitmq import rabbitmq, url_of
from tests.integration.packages.user_project import run_in, user_project

PROJECT = ROOT / "bench/packages/project"  # the senders and workers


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


def beside(peer: System, backlogs: dict[int, int], runs: int, seconds: int, prefetch: int = 0) -> Iterator[Figures]:
    with baton() as cluster:
        ours = System("Baton", peer.runtime, peer.program, f"http://{cluster.managers[0].http}",
                      lambda queue: count_at(cluster, queue, "ready"), backlogs)
        sides = {system.name: system for system in (ours, peer)}
        ahead = replace(ours, worker_flags=(f"--prefetch={prefetch}",), backlogs=dict.fromkeys(backlogs, max(backlogs.values())))
        workers = {f"Baton, prefetch {prefetch}": ahead, **sides} if prefetch else sides
        for run in range(runs):
            for slots in backlogs:
                yield in_turns(run, workers, lambda system: system.work_off(slots, seconds))
            yield in_turns(run, sides, lambda system: system.one_by_one(seconds))


def js(runs: int, seconds: int) -> Iterator[Figures]:
    with user_project(PROJECT, with_tools=True) as project, Redis() as server, redis.Redis(HOST, server.ports[0]) as connection:
        await_condition(lambda: "Ready to accept" in server.output(), PATIENCE, "Redis starts")
        node = run_in(project, "node", "--print", "process.execPath").strip()
        peer = System("BullMQ", node, project / "bench.mjs", f"redis://{server.address}",
                      lambda queue: connection.llen(f"bull:{queue}:wait"), {1: 2000, 64: 10_000})
        yield from beside(peer, {1: 2000, 64: 20_000}, runs, seconds)


def python(runs: int, seconds: int) -> Iterator[Figures]:
    with rabbitmq() as server, user_project(PROJECT, with_tools=False) as project, channel_at(f"{url_of(server)}?heartbeat=0") as channel:
        peer = System("Celery", RabbitMq.PREFIX / "bin/python3", project / "bench.py", url_of(server),
                      lambda queue: channel.queue_declare(queue, passive=True).method.message_count, {1: 600, 64: 1200})
        yield from beside(peer, {1: 2000, 64: 10_000}, runs, seconds, prefetch=256)


def rate_under_wrk(field: str, seconds: int, shape: str, *loads: str) -> float:
    """How fast a count of the queue grows in a new cluster. No request may fail."""
    with baton() as cluster:
        command = ["wrk", *shape.split(), f"-d{seconds}", "--timeout=10", "-s", str(Path(__file__).with_name("wrk.lua")),
                   f"http://{cluster.managers[0].http}", "--"]
        began = time.monotonic()
        for process in [subprocess.Popen([*command, load], stdout=subprocess.PIPE, text=True) for load in loads]:
            said = process.communicate(timeout=seconds + PATIENCE)[0]
            assert said.endswith("\n0\n"), f"requests have failed:\n{said}"
        return count_at(cluster, "q", field) / (time.monotonic() - began)


def cycle(runs: int, seconds: int) -> Iterator[Figures]:
    def native() -> float:
        with baton() as cluster:
            return cluster.rows("bench", "cycle", "--duration", f"{seconds}s")[0]["tasks_per_second"]

    sides = {"REST": lambda: rate_under_wrk("done", seconds, "-t4 -c4", "produce", "work"), "native": native}
    for run in range(runs):
        yield in_turns(run, sides, lambda measure: {"tasks/s": measure()})


def producers(runs: int, seconds: int) -> Iterator[Figures]:
    for _ in range(runs):
        yield {"new producers/s": rate_under_wrk("created", seconds, "-t1 -c64", "newcomers")}


PARTS = {part.__name__: part for part in (js, python, cycle, producers)}


def parse(parser: Parser) -> argparse.Namespace:
    return parser.flags(PARTS, runs=3, seconds=2)


def main(flags: argparse.Namespace) -> None:
    for part in flags.parts:
        print_medians(part, (figure for found in PARTS[part](flags.runs, flags.seconds) for figure in found.items()))
