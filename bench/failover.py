#!/usr/bin/python3
"""Takes a center or a manager away under load, again and again; run by scripts/failover.sh, which explains the flags."""
import argparse
import json
import signal
import subprocess
import sys
import time
from collections import Counter, defaultdict
from collections.abc import Callable

from bench.lib.failover_copies import KINDS, Copies, settled, summary
from bench.lib.command_line import chosen, count, run
from bench.lib.measure import FAULTS, PROGRAMS, Figures, load
from bench.peers.results import hardware, number_text, rounded
from bench.lib.server import HOST, BenchError
from bench.lib.systems import Baton

# For how long each run produces, in seconds. It then goes on until all its tasks are done.
LENGTHS = {"kill": 0.2, "pause": 0.8, "transfer": 0.2, "return": 0.15}
RUN_UP_SECONDS = 0.05
OF_CENTERS = ("kill", "pause", "transfer")
SICKNESSES = ("sick-full-disk", "sick-slow-disk", "sick-broken-link", "sick-narrow-link", "sick-wrong-clock")


class Trial:
    def __init__(self, server: Baton, rate: int) -> None:
        self.server = server
        self.rate = rate
        self.gaps: dict[str, list[float]] = defaultdict(list)
        self.totals: Counter[str] = Counter()
        self.lengths = dict(LENGTHS)

    def under_load(self, kind: str, act: Callable[[], object]) -> tuple[float, bool]:
        """Acts once tasks flow. Returns the gap, and whether the act was over while they still did."""
        times: list[float] = []

        def watch(confirmed: int) -> None:
            if len(times) < 2:
                if confirmed:
                    act()
                times.append(time.monotonic())

        figures = load(self.server, "paced", watch=watch, rate=self.rate, tasks=round(self.rate * self.lengths[kind]), window=1024,
                       producers=3, consumers=3, progress=round(self.rate * RUN_UP_SECONDS))
        self.totals.update({key: figures[key] for key in ("tasks", *FAULTS)})
        return figures.get("end_to_end_max_ms", 0) / 1000, times[1] < times[0] + figures["seconds"]

    def strike(self, kind: str) -> None:
        server = self.server
        leader = server.await_up(*server.centers)
        process = server.daemons[leader]
        act, undo = {"kill": (lambda: server.kill(leader), lambda: server.start_center(leader)),
                     "pause": (lambda: process.send_signal(signal.SIGSTOP), lambda: process.send_signal(signal.SIGCONT)),
                     "transfer": (lambda: server.baton("center", "transfer"), None)}[kind]
        gap, in_time = self.under_load(kind, act)
        if undo:
            self.gaps["return"].append(self.under_load("return", undo)[0])
        print(f"{kind} of {leader}: {gap:.3f} s{'' if in_time else ', not counted: the run ended first'}", file=sys.stderr)
        if in_time:
            self.gaps[kind].append(gap)
        else:
            self.lengths[kind] *= 2


def strike_centers(kinds: list[str], flags: argparse.Namespace, totals: Counter[str]) -> Figures:
    if not kinds:
        return {}
    with Baton(PROGRAMS, managers=3, centers=3) as server:
        trial = Trial(server, flags.rate)
        trial.under_load("return", lambda: None)  # warms up
        for kind in kinds:
            while len(trial.gaps[kind]) < flags.count:
                trial.strike(kind)
        totals.update(settled(server, trial.totals))
    return {kind: summary(gaps) for kind in LENGTHS if (gaps := trial.gaps[kind])}


def measure_sickness(kind: str, totals: Counter[str]) -> Figures:
    """Runs in a process of its own, which enters a network of its own."""
    done = subprocess.run(["bench/sickness.py", kind.removeprefix("sick-")], capture_output=True, text=True,
                          check=False)
    if done.returncode:
        raise BenchError(f"{kind}: {done.stdout}{done.stderr[-3000:]}")
    row = json.loads(done.stdout)
    totals.update(row.pop("totals"))
    print(f"{kind}: {row['gap_seconds']:.3f} s", file=sys.stderr)
    return row


def print_sicknesses(figures: Figures) -> None:
    print(f"{'sickness':<20}{'longest gap, s':>16}{'median before, ms':>19}{'median afterwards, ms':>23}")
    for kind, row in figures.items():
        gap = f"{'' if row['resumed'] else 'over '}{row['gap_seconds']:.3f}"
        before, after = (f"{row[key]:.1f}" if key in row else "not delivered" for key in ("median_before_ms", "median_after_ms"))
        print(f"{kind:<20}{gap:>16}{before:>19}{after:>23}")


def main() -> int:
    parser = argparse.ArgumentParser("scripts/failover.sh", usage=argparse.SUPPRESS, add_help=False)
    parser.add_argument("kinds", nargs="*")
    parser.add_argument("--count", type=count, default=30)
    parser.add_argument("--rate", type=count, default=2000)
    parser.add_argument("--megabytes", type=count, default=1000)
    parser.add_argument("--backlog", type=count, default=1_000_000)
    parser.add_argument("--check", action="store_true")  # only checks the flags
    flags = parser.parse_intermixed_args()
    kinds = chosen("fault", ",".join(flags.kinds or OF_CENTERS), (*OF_CENTERS, *KINDS, *SICKNESSES))
    if flags.rate < 100:
        parser.error("--rate must be at least 100, or the tasks are further apart than a short gap")
    if flags.check:
        return 0
    totals: Counter[str] = Counter()
    figures = strike_centers([kind for kind in kinds if kind in OF_CENTERS], flags, totals)
    for kind in filter(KINDS.__contains__, kinds):
        with Baton(PROGRAMS, managers=3, centers=3, replicas=3, flags=("--http", f"{HOST}:0")) as server:
            figures |= Copies(server, flags, totals).measure(kind)
    sicknesses = {kind: measure_sickness(kind, totals) for kind in kinds if kind in SICKNESSES}
    if figures:
        print(f"{'gap after':<20}{'times':>6}{'median, s':>11}{'worst, s':>10}")
    for kind, row in figures.items():
        if "gaps" in row:
            print(f"{kind:<20}{len(row['gaps']):>6}{row['median_seconds']:>11.3f}{row['worst_seconds']:>10.3f}")
        else:
            print(f"{kind}:", ", ".join(f"{key} {number_text(value)}" for key, value in row.items()))
    if sicknesses:
        print_sicknesses(sicknesses)
        figures |= sicknesses
    sums = {key: totals[key] for key in ("tasks", *FAULTS)}
    print(", ".join(f"{value:,} {key}" for key, value in sums.items()))
    print(json.dumps({"version": Baton(PROGRAMS).version(), "hardware": hardware(), **sums, **rounded(figures)}, ensure_ascii=False))
    return 1 if any(sums[fault] for fault in FAULTS) else 0


if __name__ == "__main__":
    run(main)
