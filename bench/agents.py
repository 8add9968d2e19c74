#!/usr/bin/python3
"""The measurements of scripts/bench_agents.sh."""
import os
import random
import statistics
import subprocess
import sys
import time
from collections import defaultdict
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

from tests.harness.agent_process import AgentProcess
from tests.harness.cluster import Cluster
from tests.harness.waiting import await_condition

Figures = Iterator[tuple[str, float]]
RUNS = 5
MOVES = 20
# Saves 1 MiB when asked, and notes the time of each start.
MOVABLE = ('''trap 'head -c 1048576 /dev/urandom > next; mv next "$BATON_CHECKPOINT_FILE"' USR1; '''
           "date +%s.%N >> {starts}; while :; do sleep 100 & wait; done")


def run_script(trio: Cluster, queue: str, script: str) -> str:
    return trio.baton("produce", "-q", queue, "--type", "SHELL", stdin=script).strip()


def await_start(starts: Path, number: int) -> float:
    """The time at which the task started for the `number`th time."""
    await_condition(lambda: starts.exists() and starts.read_text().count("\n") >= number, 30, f"start {number}")
    return float(starts.read_text().split()[number - 1])


def failover(trio: Cluster) -> Figures:
    def once(run: int) -> float:
        queue, starts = f"q{run}", trio.folder / f"starts{run}"
        with AgentProcess(trio, f"first{run}", "-q", queue) as first:
            run_script(trio, queue, MOVABLE.format(starts=starts))
            await_start(starts, 1)
            with AgentProcess(trio, f"second{run}", "-q", queue, managers=trio.addresses(1)):
                time.sleep(random.Random(run).uniform(2, 4))  # anywhere between two heartbeats
                killed = time.time()
                first.kill()
                return await_start(starts, 2) - killed

    with ThreadPoolExecutor(5) as pool:
        for seconds in pool.map(once, range(MOVES)):
            yield "kill -9 to running elsewhere, s (the lease is 6 s)", seconds


def migration(trio: Cluster) -> Figures:
    starts = trio.folder / "starts"
    with AgentProcess(trio, "one"), AgentProcess(trio, "two", managers=trio.addresses(1)):
        task = run_script(trio, "default", MOVABLE.format(starts=starts))
        await_start(starts, 1)
        for move in range(MOVES):
            asked = time.time()
            trio.baton("task", "migrate", task)
            yield "migration with 1 MiB, ms", 1000 * (await_start(starts, move + 2) - asked)
        assert trio.rows("task", "show", task)[0]["checkpoint_bytes"] == 1 << 20


def starts(trio: Cluster) -> Figures:
    count = 2000
    with AgentProcess(trio, "one", "--slots", 4, "--exec", "true"):
        for run in range(1, RUNS + 1):
            began = time.monotonic()
            tasks = trio.produce("default", range(count))
            trio.baton("task", "wait", tasks[-1])
            await_condition(lambda: trio.queue("default")["done"] == run * count, 60, "all tasks are done")
            yield "agent, tasks/s", count / (time.monotonic() - began)
            began = time.monotonic()
            subprocess.run(["parallel", "-j4", "true"], input=b"x\n" * count, capture_output=True, check=True,
                           env={**os.environ, "PARALLEL_HOME": str(trio.folder), "PARALLEL_SHELL": "/bin/sh"})
            yield "GNU parallel, tasks/s", count / (time.monotonic() - began)


def lines(trio: Cluster) -> Figures:
    count = 1_000_000
    with AgentProcess(trio, "one"):
        for _ in range(RUNS):
            task = run_script(trio, "default", f"sleep 1; yes {79 * 'x'} | head -n {count}")
            with subprocess.Popen(trio.command("task", "logs", task, "-f", managers=trio.addresses(1)),
                                  stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as follower:
                assert follower.stdout
                follower.stdout.readline()
                began = time.monotonic()
                seen = 1 + follower.stdout.read().count(b"x\n")
            yield "lines of 80 bytes delivered per second", seen / (time.monotonic() - began)
            yield "of the lines written, % delivered", 100 * seen / count


def cost_of_center(trio: Cluster, name: str) -> Figures:
    def used() -> tuple[float, int]:
        fields = Path(f"/proc/{trio.center.process.pid}/stat").read_text().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK"), trio.rows("center", "status")[0]["index"]

    for _ in range(RUNS):
        began, before = time.monotonic(), used()
        time.sleep(4)
        seconds, after = time.monotonic() - began, used()
        yield f"center with {name}: % of a core", 100 * (after[0] - before[0]) / seconds
        yield f"center with {name}: entries/s", (after[1] - before[1]) / seconds


def heartbeats(trio: Cluster) -> Figures:
    yield from cost_of_center(trio, "no agent")
    with ExitStack() as stack:
        for number in range(1000):
            agent = AgentProcess(trio, f"agent{number}", "--slots", 1, managers=trio.addresses(number % 3))
            agent.launch()
            stack.callback(agent.kill)
            if number % 20 == 19:
                agent.await_said(" ready name=")
        yield from cost_of_center(trio, "1,000 agents")
        assert sum(row["state"].upper() == "IDLE" for row in trio.rows("agent", "ls")) == 1000


def main(names: list[str]) -> None:
    parts = {part.__name__: part for part in (failover, migration, starts, lines, heartbeats)}
    if unknown := set(names) - set(parts):
        sys.exit(f"error: no part is called {min(unknown)}; choose from {', '.join(parts)}")
    for name in names or parts:
        figures = defaultdict(list)
        with Cluster() as trio:
            for figure, value in parts[name](trio):
                figures[figure].append(value)
        for figure, values in figures.items():
            print(f"{figure:52} {statistics.median(values):12,.1f}  ({min(values):,.1f} to {max(values):,.1f}, {len(values)} runs)",
                  flush=True)


if __name__ == "__main__":
    main(sys.argv[1:])
