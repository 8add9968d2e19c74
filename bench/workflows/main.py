"""Measures workflows beside Temporal's development server, and the accuracy of rate limits.

  scripts/dev bench workflows [--runs 3] [--seconds 4] [--slots 64] [--sleepers 1000000] [--keys 10000] [--window 60] [PART...]

It takes about six minutes.

  steps    steps a second with --slots workflows of ten steps at a time, and the time of a lone one from send to result
  memory   the daemons' anonymous memory with --sleepers workflows that have saved three steps and sleep for a week
  signal   the time from sending a signal to the line after `wait` in a suspended workflow
  rates    the claims of five rate-limited queues with --keys fairness keys each, in the same --window seconds after the first burst

The default is all parts. steps and signal run in turns, each time on a new server, and print medians and ranges.
Too many workflows at a time can slow a server, so JavaScript also tries an eighth of --slots, and the better rate counts.

Both servers keep one copy, and sync before they confirm. Temporal has an SQLite file in WAL mode, lifted rate limits, eager
starts and eager activities. Like a step of Baton, an ordinary activity is saved before the next begins. Local activities are
saved together at the end of a workflow task, so a crash repeats all ten. The development server has one history shard, and
does not show what a production cluster of Temporal can do.

The data is in TMPDIR, which should be on a disk. Temporal needs micromamba.
"""
import argparse
import contextlib
import json
import math
import re
import statistics
import sys
import time
import uuid
from collections import Counter
from collections.abc import Callable, Iterator
from concurrent.futures import ProcessPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from bench.lib.clients import Figures, Worker, baton, count_at, in_turns
from bench.lib.command_line import Parser
from bench.lib.report import print_medians
from bench.workflows.temporal import Temporal
from tests.harness.daemon import Daemon
from tests.harness.paths import ROOT
from tests.harness.processes import memory_of
from tests.harness.rest import ask_on, connect, post
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.packages.user_project import run_in, user_project

PROJECT = ROOT / "bench/workflows/project"
LIST = 512  # tasks in one request; a worker may hold two such lists
WEEK = 7 * 24 * 3600
WARM_UP = 2  # seconds in which a rate's first burst passes
Json = dict[str, Any]


@dataclass
class Programs:
    """Runs a part of the programs on a new server, and returns what they have measured."""
    project: Path
    seconds: int
    slots: int

    def run(self, *command: object, **variables: str) -> Json:
        said = run_in(self.project, *command, self.seconds, self.slots, **variables)
        if warnings := re.findall(r".*(?:WARN|ERROR).*", said):
            print(f"{len(warnings)} warnings, of which the first is: {warnings[0][:300]}", file=sys.stderr)
        return json.loads(re.findall(r"^figures: (.*)", said, re.MULTILINE)[0])

    def js(self, part: str) -> Json:
        with baton() as cluster:
            return self.run("node", "bench.mjs", part, cluster.managers[0].http)

    def python(self, part: str) -> Json:
        with baton() as cluster:
            variables = {"BATON_URL": f"http://{cluster.managers[0].http}", "PYTHONPATH": str(self.project)}
            with Worker([sys.executable, "-m", "baton_client", "work", "bench:app", "--concurrency", self.slots], variables):
                return self.run(sys.executable, "bench.py", part, **variables)

    def temporal(self, part: str) -> Json:
        with Temporal() as server:
            return self.run("node", "bench.mjs", part, server.address)


def steps(flags: argparse.Namespace) -> Iterator[Figures]:
    def figures_of(found: Json) -> Figures:
        return {"steps/s": found["rate"], "lone workflow, ms": statistics.median(found["times"])}

    if not Temporal.PROGRAM.exists():
        sys.exit("error: Temporal is not installed. The part `steps` gets it with micromamba.")
    print(run_in(ROOT, Temporal.PROGRAM, "--version").strip(), flush=True)
    with user_project(PROJECT, with_tools=True) as project:
        programs = Programs(project, flags.seconds, flags.slots)
        sides = {"Baton": lambda: programs.js("steps"),
                 "Temporal, local": lambda: programs.temporal("local-activities"),
                 "Temporal": lambda: programs.temporal("activities")}
        for run in range(flags.runs):
            yield (found := in_turns(run, sides, lambda side: figures_of(side())))
            yield {"steps/s: Baton / Temporal, local": found["steps/s: Baton"] / found["steps/s: Temporal, local"]}
            yield {f"{title}: Baton, Python": value for title, value in figures_of(programs.python("steps")).items()}


def signal(flags: argparse.Namespace) -> Iterator[Figures]:
    with user_project(PROJECT, with_tools=False) as project:
        programs = Programs(project, flags.seconds, slots=1)
        for _ in range(flags.runs):
            for name, measure in (("JavaScript", programs.js), ("Python", programs.python)):
                times = sorted(measure("signal")["times"])
                yield {f"{name}: median, ms": statistics.median(times), f"{name}: 99th percentile, ms": times[len(times) * 99 // 100]}


def send(address: str, queue: str, count: int, task_for: Callable[[int], Json]) -> None:
    for first in range(0, count, LIST):
        tasks = [task_for(number) for number in range(first, min(first + LIST, count))]
        for outcome in post(address, f"/tasks?queue={queue}", tasks)["tasks"]:
            assert "error" not in outcome, outcome


def work(address: str, queue: str, operation: Callable[[], Json]) -> Iterator[list[Json]]:
    """Yields lists of claims without end, empty ones too. The request for a list applies the operation to the previous one."""
    wish = {"queues": [queue], "worker": queue, "max": LIST, "wait": 1}
    claims: list[Json] = []
    with contextlib.closing(connect(address)) as connection:
        while True:
            operations = [{"taskId": claim["taskId"], "token": claim["token"], **operation()} for claim in claims]
            status, text = ask_on(connection, "/api/v1/operations", {"operations": operations, "claim": wish})
            answer = json.loads(text)
            assert status == 200 and not any(answer["results"]) and "claimError" not in answer, text[:3000]
            yield (claims := answer["claims"])


def megabytes_of(daemon: Daemon, field: str) -> float:
    return memory_of(daemon.process.pid, field) / 1e6


def memory(flags: argparse.Namespace) -> Iterator[Figures]:
    now = int(1000 * time.time())
    results = {"reserve": {"warehouse": "north", "items": [1041, 2210]}, "charge": {"id": "CHARGE", "cents": 4990}, "confirm": True}
    records: list[Json] = []
    for name, value in results.items():
        records += [{"name": name, "is": "begun", "kind": "step", "attempt": 1}, {"name": name, "is": "done", "value": value}]
    records.append({"name": "cooling-off", "is": "begun", "kind": "sleep", "due": now + 1000 * WEEK, "until": now + 1000 * WEEK})
    lines = [{"batonSteps": 2, "run": 0}, *([record | {"at": now}] for record in records)]
    checkpoint = "".join(json.dumps(line, separators=(",", ":")) + "\n" for line in lines)

    def suspend() -> Json:
        return {"op": "release", "delay": WEEK, "news": 0, "wait": "cooling-off", "step": True, "keep": 0, "sequence": 1,
                "checkpoint": checkpoint.replace("CHARGE", uuid.uuid4().hex)}

    with baton() as cluster:
        address, daemons = cluster.managers[0].http, {"center": cluster.center, "manager": cluster.managers[0]}
        empty = {name: megabytes_of(daemon, "RssAnon") for name, daemon in daemons.items()}
        send(address, "orders", flags.sleepers, lambda number: {"taskType": "fulfil", "payload": {"order": number}})
        for claims in work(address, "orders", suspend):
            if not claims and count_at(cluster, "orders", "ready") == 0:
                break
        await_condition(lambda: count_at(cluster, "orders", "delayed") == flags.sleepers, PATIENCE, "all workflows sleep")
        time.sleep(flags.seconds)  # A snapshot may be under way.
        yield {"sleeping workflows": flags.sleepers, "bytes of a checkpoint": len(suspend()["checkpoint"])}
        for name, daemon in daemons.items():
            full = megabytes_of(daemon, "RssAnon")
            yield {f"{name}: MB": full,
                   f"{name}: MB at the peak, with mapped files": megabytes_of(daemon, "VmHWM"),
                   f"{name}: growth for each workflow, bytes": 1e6 * (full - empty[name]) / flags.sleepers}


@dataclass
class Rate:
    """A limit, and the queue that has it."""
    count: int
    period: str
    per_key: bool = False

    @property
    def queue(self) -> str:
        return f"{self.count}-per-{self.period}{'-per-key' if self.per_key else ''}"

    def allowed_in(self, seconds: float) -> float:
        return self.count * seconds / {"s": 1, "min": 60, "h": 3600}[self.period]

    def measure(self, address: str, keys: int, window: int) -> Figures:
        """Counts the claims as they reach a worker that always asks for more."""
        counts = Counter({f"customer-{number}": 0 for number in range(keys)})
        begin = time.monotonic() + WARM_UP
        for claims in work(address, self.queue, lambda: {"op": "complete"}):
            if (now := time.monotonic()) >= begin + window:
                break
            if now >= begin:
                counts.update(claim["fairKey"] for claim in claims)
        allowed = self.allowed_in(window) * (keys if self.per_key else 1)
        figures = {"claims allowed": allowed, "claims counted": counts.total(), "error, %": 100 * (counts.total() / allowed - 1)}
        if self.per_key:
            figures |= {"fewest claims of a key": min(counts.values()), "most claims of a key": max(counts.values())}
        return {f"{self.queue}: {title}": value for title, value in figures.items()}


def rates(flags: argparse.Namespace) -> Iterator[Figures]:
    limits = [Rate(100, "min"), Rate(5000, "h"), Rate(7, "s"), Rate(1000, "s"), Rate(20, "min", per_key=True)]
    with baton() as cluster, ProcessPoolExecutor(len(limits)) as workers:
        address = cluster.managers[0].http
        for rate in limits:
            flag = "--max-rate-per-fair-key" if rate.per_key else "--max-rate"
            cluster.baton("queue", "set", rate.queue, flag, f"{rate.count}/{rate.period}")
            needed = math.ceil(1.2 * rate.allowed_in(WARM_UP + flags.window)) + 1  # The surplus lets an excess show.
            backlog = needed * flags.keys if rate.per_key else needed + flags.keys
            send(address, rate.queue, backlog, lambda number: {"payload": "{}", "fairKey": f"customer-{number % flags.keys}"})
            await_condition(lambda: count_at(cluster, rate.queue, "ready") == backlog, PATIENCE, "all tasks wait")
        for measuring in [workers.submit(rate.measure, address, flags.keys, flags.window) for rate in limits]:
            yield measuring.result()


PARTS = {part.__name__: part for part in (steps, memory, signal, rates)}


def parse(parser: Parser) -> argparse.Namespace:
    return parser.flags(PARTS, runs=3, seconds=4, slots=64, sleepers=1_000_000, keys=10_000, window=60)


def main(flags: argparse.Namespace) -> None:
    for part in flags.parts:
        print_medians(part, (figure for found in PARTS[part](flags) for figure in found.items()))
