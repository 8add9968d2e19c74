"""Measures the gaps when a center, a manager or a whole machine fails or is sick.

  scripts/dev bench failover [kill] [pause] [transfer] [--count 30] [--rate 2000]      the default; under 2 minutes
  scripts/dev bench failover [manager] [machine] [catch-up] [restart] [--megabytes 1000] [--backlog 1000000]
  scripts/dev bench failover sick                                                      2 minutes; needs root, or exits with 77

With kill, pause and transfer, the leader of three centers is killed, is paused or hands over.
Each fault strikes a run of --rate evenly spaced tasks a second through three managers. Its gap is the longest time from
when a task was due until a consumer had it. The old leader comes back during another run, whose gap is shown as `return`.

The next four have three centers and three copies, and `baton produce` sends --rate tasks a second:

  manager    kills the producer's manager, --count times. `producers` is the longest time from when a task was due until it was
             confirmed. `tasks` lasts from the kill until a worker has a task that waited at that manager
  machine    the same, and kills the leading center at the same moment
  catch-up   a manager returns after --megabytes were stored without it: MB/s, and the producers' p99 before and meanwhile
  restart    with --backlog tasks waiting: the time until a killed manager leads again, and from a start of all to the first task

`sick` stands for the next five. Each strikes one of three machines, the one whose center leads, once and for 15 s. A producer
begins at that machine with 50 tasks a second, and a consumer at the next; both know all addresses. The figures are the longest
gap in deliveries, and the median time from produce to delivery of the tasks that are due from 8 to 12 s after the fault began.

  sick-full-disk     its disk has less free space than --disk-free-min
  sick-slow-disk     its syncs take 0.7 s
  sick-broken-link   it is cut off from the consumer's machine
  sick-narrow-link   its manager can send 2 MB/s to each other one, and gets 3 MB for each of 12 topics that it leads
  sick-wrong-clock   its clock jumps a year ahead

Ends with a table and one line of JSON. The data is in TMPDIR. Exits 1 if a task was lost, doubled or corrupted.
"""
import argparse
import json
import subprocess
import sys
import time
from collections import Counter, defaultdict
from collections.abc import Callable

from bench.lib.baton import Baton
from bench.lib.command_line import Parser, chosen
from bench.lib.failover_copies import KINDS, Copies, settled, summary
from bench.lib.measure import FAULTS, Figures, load
from bench.lib.report import number_text, rounded, setting
from bench.lib.server import BenchError
from tests.harness.paths import BIN, ROOT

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
        leader = server.leader()
        faults: dict[str, Callable[[], object]] = {"kill": leader.kill, "pause": leader.pause,
                                                   "transfer": lambda: server.baton("center", "transfer")}
        act, undo = faults[kind], {"kill": leader.launch, "pause": leader.resume}.get(kind)
        gap, in_time = self.under_load(kind, act)
        if undo:
            self.gaps["return"].append(self.under_load("return", undo)[0])
        print(f"{kind} of {leader.name}: {gap:.3f} s{'' if in_time else ', not counted: the run ended first'}", file=sys.stderr)
        if in_time:
            self.gaps[kind].append(gap)
        else:
            self.lengths[kind] *= 2


def strike_centers(kinds: list[str], flags: argparse.Namespace, totals: Counter[str]) -> Figures:
    if not kinds:
        return {}
    with Baton(BIN, managers=3, centers=3) as server:
        trial = Trial(server, flags.rate)
        trial.under_load("return", lambda: None)  # warms up
        for kind in kinds:
            while len(trial.gaps[kind]) < flags.count:
                trial.strike(kind)
        totals.update(settled(server, trial.totals))
    return {kind: summary(gaps) for kind in LENGTHS if (gaps := trial.gaps[kind])}


def measure_sickness(kind: str, totals: Counter[str]) -> Figures:
    """Runs in a process of its own, which enters a network of its own."""
    done = subprocess.run([sys.executable, "-m", "bench.lib.sickness", kind.removeprefix("sick-")], capture_output=True, text=True,
                          cwd=ROOT, check=False)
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


def parse(parser: Parser) -> argparse.Namespace:
    parser.add_argument("kinds", nargs="*")
    flags = parser.flags(count=30, rate=2000, megabytes=1000, backlog=1_000_000)
    flags.kinds = chosen("fault", ",".join(flags.kinds or OF_CENTERS), (*OF_CENTERS, *KINDS, *SICKNESSES))
    if flags.rate < 100:
        parser.error("--rate must be at least 100, or the tasks are further apart than a short gap")
    return flags


def main(flags: argparse.Namespace) -> int:
    kinds = flags.kinds
    totals: Counter[str] = Counter()
    figures = strike_centers([kind for kind in kinds if kind in OF_CENTERS], flags, totals)
    for kind in filter(KINDS.__contains__, kinds):
        with Baton(BIN, managers=3, centers=3, replicas=3) as server:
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
    print(json.dumps({**setting(), **sums, **rounded(figures)}, ensure_ascii=False))
    return 1 if any(sums[fault] for fault in FAULTS) else 0
