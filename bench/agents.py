"""Measures agents on a new cluster of a center and three managers.

  scripts/dev bench agents [PART...]      default: all parts, about five minutes

  failover     from kill -9 of an agent to the start of its task on another one
  migration    from `baton task migrate` to the start on the other agent, with a checkpoint of 1 MiB
  starts       tasks per second of one agent with four slots that runs `true`, beside GNU parallel
  lines        lines per second from a task's output to `baton task logs -f` at another manager
  heartbeats   what 1,000 idle agents cost the center

Prints medians and ranges.
"""
import argparse
import os
import random
import subprocess
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

from bench.lib.command_line import Parser
from bench.lib.report import print_medians
from tests.harness.agent_process import AgentProcess
from tests.harness.cluster import Cluster
from tests.harness.processes import cpu_seconds_of
from tests.harness.waiting import await_condition

Figures = Iterator[tuple[str, float]]
RUNS = 5
MOVES = 20
# Saves 1 MiB when asked, and notes the time of each start.
MOVABLE = ('''trap 'head -c 1048576 /dev/urandom > next; mv next "$BATON_CHECKPOINT_FILE"' USR1; '''
           "date +%s.%N >> {starts}; while :; do sleep 100 & wait; done")


def run_script(cluster: Cluster, queue: str, script: str) -> str:
    return cluster.baton("produce", "-q", queue, "--type", "SHELL", stdin=script).strip()


def await_start(starts: Path, number: int) -> float:
    """The time at which the task started for the `number`th time."""
    await_condition(lambda: starts.exists() and starts.read_text().count("\n") >= number, 30, f"start {number}")
    return float(starts.read_text().split()[number - 1])


def failover(cluster: Cluster) -> Figures:
    def once(run: int) -> float:
        queue, starts = f"q{run}", cluster.folder / f"starts{run}"
        with AgentProcess(cluster, f"first{run}", "-q", queue) as first:
            run_script(cluster, queue, MOVABLE.format(starts=starts))
            await_start(starts, 1)
            with AgentProcess(cluster, f"second{run}", "-q", queue, managers=cluster.addresses(1)):
                time.sleep(random.Random(run).uniform(2, 4))  # anywhere between two heartbeats
                killed = time.time()
                first.kill()
                return await_start(starts, 2) - killed

    with ThreadPoolExecutor(5) as pool:
        for seconds in pool.map(once, range(MOVES)):
            yield "kill -9 to running elsewhere, s (the lease is 6 s)", seconds


def migration(cluster: Cluster) -> Figures:
    starts = cluster.folder / "starts"
    with AgentProcess(cluster, "one"), AgentProcess(cluster, "two", managers=cluster.addresses(1)):
        task = run_script(cluster, "default", MOVABLE.format(starts=starts))
        await_start(starts, 1)
        for move in range(MOVES):
            asked = time.time()
            cluster.baton("task", "migrate", task)
            yield "migration with 1 MiB, ms", 1000 * (await_start(starts, move + 2) - asked)
        assert cluster.rows("task", "show", task)[0]["checkpoint_bytes"] == 1 << 20


def starts(cluster: Cluster) -> Figures:
    count = 2000
    with AgentProcess(cluster, "one", "--slots", 4, "--exec", "true"):
        for run in range(1, RUNS + 1):
            began = time.monotonic()
            tasks = cluster.produce("default", range(count))
            cluster.baton("task", "wait", tasks[-1])
            await_condition(lambda: cluster.queue("default")["done"] == run * count, 60, "all tasks are done")
            yield "agent, tasks/s", count / (time.monotonic() - began)
            began = time.monotonic()
            subprocess.run(["parallel", "-j4", "true"], input=b"x\n" * count, capture_output=True, check=True,
                           env={**os.environ, "PARALLEL_HOME": str(cluster.folder), "PARALLEL_SHELL": "/bin/sh"})
            yield "GNU parallel, tasks/s", count / (time.monotonic() - began)


def lines(cluster: Cluster) -> Figures:
    count = 1_000_000
    with AgentProcess(cluster, "one"):
        for _ in range(RUNS):
            task = run_script(cluster, "default", f"sleep 1; yes {79 * 'x'} | head -n {count}")
            with subprocess.Popen(cluster.command("task", "logs", task, "-f", managers=cluster.addresses(1)),
                                  stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as follower:
                assert follower.stdout
                follower.stdout.readline()
                began = time.monotonic()
                seen = 1 + follower.stdout.read().count(b"x\n")
            yield "lines of 80 bytes delivered per second", seen / (time.monotonic() - began)
            yield "of the lines written, % delivered", 100 * seen / count


def cost_of_center(cluster: Cluster, name: str) -> Figures:
    def used() -> tuple[float, int]:
        return cpu_seconds_of(cluster.center.process.pid), cluster.rows("center", "status")[0]["index"]

    for _ in range(RUNS):
        began, before = time.monotonic(), used()
        time.sleep(4)
        seconds, after = time.monotonic() - began, used()
        yield f"center with {name}: % of a core", 100 * (after[0] - before[0]) / seconds
        yield f"center with {name}: entries/s", (after[1] - before[1]) / seconds


def heartbeats(cluster: Cluster) -> Figures:
    yield from cost_of_center(cluster, "no agent")
    with ExitStack() as stack:
        for number in range(1000):
            agent = AgentProcess(cluster, f"agent{number}", "--slots", 1, managers=cluster.addresses(number % 3))
            agent.launch()
            stack.callback(agent.kill)
            if number % 20 == 19:
                agent.await_said(" ready name=")
        yield from cost_of_center(cluster, "1,000 agents")
        assert sum(row["state"].upper() == "IDLE" for row in cluster.rows("agent", "ls")) == 1000


PARTS = {part.__name__: part for part in (failover, migration, starts, lines, heartbeats)}


def parse(parser: Parser) -> argparse.Namespace:
    return parser.flags(PARTS)


def main(flags: argparse.Namespace) -> None:
    for part in flags.parts:
        with Cluster() as cluster:
            print_medians(part, PARTS[part](cluster))
