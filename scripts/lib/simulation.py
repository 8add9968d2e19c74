#!/usr/bin/python3
"""Runs baton_sim in several processes over seeds that they share, and sums up what they did.

Called by scripts/sim.sh, which has built the program. Each process runs a piece of the range and ends with one line of
JSON; the pieces are small, so that an interrupt loses little.
"""
import argparse
import collections
import contextlib
import json
import os
import resource
import signal
import subprocess
import sys
import threading
import time

PIECE_SECONDS = 5        # about how long a process should work at one piece
PIECE_SECONDS_MAX = 120  # of processor time; then a seed is in an endless loop
PIECE_FIRST = 4          # seeds of the first pieces, before it is known how long one takes
EXPECTED_FROM_RUNS = 1000  # fewer runs may miss a rare event by chance
# Events that only some runs can have: their key in the JSON, and the event that counts those runs.
SPECIAL_RUNS = {"never_with_agents": "run with agents", "never_with_centers": "run with several centers",
                "never_with_copies": "run with three copies", "never_with_topics": "run with topics",
                "never_with_machines": "run with three machines", "never_with_workflows": "run with workflows",
                "never_with_schedules": "run with schedules", "never_with_moves": "run with moves",
                "never_with_backups": "run with backups"}
# The flags that give a run other work. The seldom events of plain tasks are not expected then.
WORKLOADS = ("topics", "workflows", "schedules", "moves", "backups")
EXPECTED_FROM_SPECIAL_RUNS = 300
# The faults behind these events can lose data, so draw_copies() in sim_plan.cc leaves them out of runs with three copies.
EVENTS_OF_ONE_COPY = {"copy of a directory started", "damage", "damaged batch kept", "damaged commit dropped and kept"}


class Sum:
    """The totals over all pieces."""

    def __init__(self):
        self.numbers: collections.Counter[str] = collections.Counter()
        self.sometimes: collections.Counter[str] = collections.Counter()
        self.never = None  # names that no piece has seen
        self.never_special: dict[str, set[str]] = {key: set() for key in SPECIAL_RUNS}  # names that some piece has not seen
        self.violations = 0
        self.began = time.monotonic()

    def add(self, piece):
        for name in ("runs", "bad_runs", "events", "operations", "crashes", "simulated_seconds"):
            self.numbers[name] += piece.get(name, 0)
        self.sometimes.update(piece.get("sometimes", {}))
        never = set(piece.get("never", ()))
        self.never = never if self.never is None else self.never & never
        for key, names in self.never_special.items():
            names.update(piece.get(key, ()))

    def never_happened(self):
        with_few_tasks = sum(self.sometimes[f"run with {kind}"] for kind in WORKLOADS)
        no_life_cycle = with_few_tasks >= self.numbers["runs"] > 0
        names = set() if no_life_cycle else set(self.never or ())
        if self.sometimes["run with three copies"] >= self.numbers["runs"]:
            names -= EVENTS_OF_ONE_COPY
        # Runs with moves or backups leave out some faults of the other kinds.
        only = next((kind for kind in ("run with backups", "run with moves") if self.sometimes[kind]), None)
        for key, runs in SPECIAL_RUNS.items():
            if self.sometimes[runs] >= EXPECTED_FROM_SPECIAL_RUNS and only in (None, runs):
                names |= self.never_special[key]
        return sorted(name for name in names if not self.sometimes[name])

    def print(self, jobs):
        seconds = time.monotonic() - self.began
        simulated = self.numbers["simulated_seconds"]
        hourly = 3600 / seconds
        width = max(map(len, self.sometimes), default=0)
        for name, times in sorted(self.sometimes.items()):
            print(f"  {name:{width}}  {times:>12,}")
        print(f"{self.numbers['runs']:,} runs, {self.numbers['bad_runs']:,} with violations; "
              f"{seconds:.1f} s in {jobs} processes")
        print(f"{simulated / 3600:,.2f} simulated hours, {simulated / seconds:,.0f} per machine-hour")
        print(f"{self.numbers['crashes']:,} crashes of daemons, {self.numbers['crashes'] * hourly:,.0f} per machine-hour")
        print(f"{self.numbers['operations']:,} operations checked, "
              f"{self.numbers['operations'] * hourly:,.0f} per machine-hour")
        for name in self.never_happened():
            print(f"never happened: {name}")
        print(json.dumps({**self.numbers, "wall_seconds": round(seconds, 3), "jobs": jobs,
                          "sometimes": dict(sorted(self.sometimes.items())), "never": self.never_happened(),
                          **{key: sorted(name for name in names if not self.sometimes[name])
                             for key, names in self.never_special.items()}}))


class Seeds:
    """Hands out the range, piece by piece."""

    def __init__(self, first, last, until):
        self.lock = threading.Lock()
        self.next = first
        self.last = last
        self.until = until  # of the clock; None: until the range is done
        self.per_second = None

    def take(self):
        """The next piece, or None when there is none or the time is over."""
        with self.lock:
            left = self.last - self.next + 1
            if left <= 0 or (self.until is not None and time.monotonic() >= self.until):
                return None
            size = PIECE_FIRST if self.per_second is None else max(1, int(self.per_second * PIECE_SECONDS))
            first = self.next
            self.next += min(size, left)
            return first, self.next - 1

    def done(self, count, seconds):
        with self.lock:
            self.per_second = count / max(seconds, 0.001)


class Campaign:
    """Processes that work through the seeds until they are done or somebody interrupts."""

    def __init__(self, command, seeds, jobs):
        self.command = command
        self.seeds = seeds
        self.jobs = jobs
        self.sum = Sum()
        self.lock = threading.Lock()
        self.children = set()
        self.interrupted = threading.Event()

    def run(self):
        threads = [threading.Thread(target=self.work) for _ in range(self.jobs)]
        for thread in threads:
            thread.start()
        try:
            for thread in threads:
                thread.join()
        except KeyboardInterrupt:
            with self.lock:
                self.interrupted.set()
                for child in self.children:
                    child.kill()
            for thread in threads:
                thread.join()

    def work(self):
        while not self.interrupted.is_set() and (piece := self.seeds.take()):
            first, last = piece
            began = time.monotonic()
            if not self.run_piece(first, last):
                for seed in range(first, last + 1):  # find the seed that crashed
                    self.run_piece(seed, seed)
            self.seeds.done(last - first + 1, time.monotonic() - began)

    def run_piece(self, first, last):
        """Returns False, counting nothing, if the program crashed in a range of several seeds."""
        with self.lock:
            if self.interrupted.is_set():
                return True
            child = subprocess.Popen([*self.command, "--seeds", f"{first}..{last}", "--json"], stdout=subprocess.PIPE,
                                     stderr=subprocess.PIPE, text=True)
            self.children.add(child)
        with contextlib.suppress(ProcessLookupError):
            resource.prlimit(child.pid, resource.RLIMIT_CPU, (PIECE_SECONDS_MAX, PIECE_SECONDS_MAX + 1))
        out, err = child.communicate()
        with self.lock:
            self.children.discard(child)
            lines = out.splitlines()
            if lines and lines[-1].startswith("{"):
                self.sum.add(json.loads(lines.pop()))
            elif self.interrupted.is_set() or child.returncode in (-signal.SIGINT, -signal.SIGTERM) and self.interrupted.wait(5):
                return True  # killed by us, or together with us
            elif first != last:
                return False
            else:
                said = err.strip().splitlines() or ["no words"]
                lines.append(f"seed {first}: ended by {describe(child.returncode)}: {said[-1]}")
                self.sum.add({"runs": 1, "bad_runs": 1})
            for line in lines:
                if line.startswith("seed ") and not line.startswith(f"seed {first}: trace "):  # the hash of a single run
                    self.sum.violations += 1
                    print(line, flush=True)
        return True


def describe(status):
    return f"signal {-status}" if status < 0 else f"exit status {status}"


def seed_range(text):
    first, dots, last = text.partition("..")
    if not dots or not first.isdigit() or not last.isdigit() or int(first) > int(last):
        raise argparse.ArgumentTypeError("A..B with A <= B")
    return int(first), int(last)


def main():
    parser = argparse.ArgumentParser(prog="scripts/sim.sh", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--program", required=True, help=argparse.SUPPRESS)
    parser.add_argument("--seeds", type=seed_range, help="A..B, both included")
    parser.add_argument("--seed", type=int, help="the first seed; without --seconds, the only one")
    parser.add_argument("--seconds", type=float, help="go on with the next seed for this long")
    parser.add_argument("--centers", choices=("1", "3", "5"), help="of each cluster (1)")
    parser.add_argument("--replicas", choices=("1", "3"), help="copies of each shard (1)")
    instead = parser.add_mutually_exclusive_group()
    instead.add_argument("--topics", action="store_true", help="publish, read and subscribe, beside a few tasks")
    instead.add_argument("--workflows", action="store_true", help="steps, signals, latest and rates, beside a few tasks")
    instead.add_argument("--schedules", action="store_true", help="schedules, beside a few tasks")
    parser.add_argument("--moves", action="store_true", help="drain, remove, repair and add managers")
    parser.add_argument("--backups", action="store_true", help="take backups, and restore them")
    parser.add_argument("--jobs", type=int, default=os.cpu_count(), help="processes")
    parser.add_argument("--trace", action="store_true", help="of one seed: every line of its trace")
    options = parser.parse_args()
    if options.seeds and options.seed is not None:
        parser.error("--seeds and --seed do not go together")
    command = [options.program, *(["--centers", options.centers] if options.centers else []),
               *(["--replicas", options.replicas] if options.replicas else []),
               *(f"--{kind}" for kind in WORKLOADS if getattr(options, kind))]
    if options.seed is not None and options.seconds is None:
        os.execv(options.program, [*command, "--seed", str(options.seed), *(["--trace"] if options.trace else [])])
    if options.trace:
        parser.error("--trace goes with one --seed")

    if options.seeds:
        first, last = options.seeds
    else:
        first, last = options.seed if options.seed is not None else int(time.time()), 1 << 62
        print(f"first seed {first}", flush=True)
        if options.seconds is None:
            parser.error("one of --seconds, --seeds and --seed is needed")
    until = None if options.seconds is None else time.monotonic() + options.seconds
    campaign = Campaign(command, Seeds(first, last, until), options.jobs)
    campaign.run()
    campaign.sum.print(options.jobs)
    rare = campaign.sum.never_happened() if campaign.sum.numbers["runs"] >= EXPECTED_FROM_RUNS else []
    if campaign.sum.numbers["bad_runs"] or rare:
        return 1
    return 130 if campaign.interrupted.is_set() else 0


def interrupt(*_):
    raise KeyboardInterrupt


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, interrupt)
    sys.exit(main())
