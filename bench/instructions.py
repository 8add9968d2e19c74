#!/usr/bin/python3
"""Counts the instructions and allocations of the hot paths and compares them with the kept counts. See scripts/instructions.sh."""
import argparse
import json
import platform
import re
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from bench.lib.command_line import run
from bench.lib.measure import FAULTS, PROGRAMS, connected_load
from bench.lib.server import BenchError
from bench.lib.systems import Baton

KEPT = Path(__file__).resolve().parents[2] / "docs/benchmarks/instructions.json"
TOLERANCE = 0.10
CALLGRIND = ("valgrind", "-q", "--tool=callgrind", "--fair-sched=yes")
# One client at a time, so that the size of a step does not depend on timing.
PATHS: dict[str, tuple[str, dict[str, Any]]] = {
    "lone task": ("single", {"tasks": 2_000, "queue": "lone"}),
    "produce": ("fill", {"tasks": 128_000, "queue": "backlog", "producers": 1}),
    "claim and ack": ("drain", {"tasks": 128_000, "queue": "backlog", "consumers": 1}),
}
LIBRARY_TASKS = 200_000
ALLOCATIONS = ": allocations per 1,000"
Counts = dict[str, int]


class CountedBaton(Baton):
    def spawn(self, *command: object, variables: dict[str, str] | None = None, **options: Any) -> subprocess.Popen[bytes]:
        return super().spawn(*CALLGRIND, "--callgrind-out-file=profile.%p", f"--vgdb-prefix={self.folder}/vgdb", *command,
                             variables=variables, **options)

    def tell_callgrind(self, order: str) -> None:
        for process in self.processes:
            call("vgdb", f"--vgdb-prefix={self.folder}/vgdb", f"--pid={process.pid}", order)


def call(*command: object) -> None:
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, check=False)
    if done.returncode:
        raise BenchError(f"{command[0]} failed: {done.stderr.strip()}")


def counts_in(profile: Path, name: str, tasks: int) -> Counts:
    """Returns the instructions for one task, and the allocations for 1,000."""
    text = profile.read_text(errors="replace")
    total = re.search(r"^totals: (\d+)", text, re.M)
    malloc = re.search(r"^c?fn=\((\d+)\) malloc$", text, re.M)  # later lines have only the number
    if not total or not malloc:
        raise BenchError(f"{profile} is no complete profile")
    calls = re.findall(rf"^cfn=\({malloc[1]}\).*\ncalls=(\d+)", text, re.M)
    return {name: int(total[1]) // tasks, name + ALLOCATIONS: 1000 * sum(map(int, calls)) // tasks}


def count_daemons(profiles: Path) -> Counts:
    counts: Counts = {}
    with (server := CountedBaton(PROGRAMS)):
        with connected_load(server, "single", queue="warm-up", tasks=100):
            pass
        for dump, (path, (kind, flags)) in enumerate(PATHS.items(), 1):
            server.tell_callgrind("zero")
            with connected_load(server, kind, **flags) as figures:
                server.tell_callgrind("dump")
            if any(figures[fault] for fault in FAULTS):
                raise BenchError(f"{path}: tasks were lost, doubled or corrupted")
            for daemon, process in zip(("center", "manager"), server.processes):
                profile = shutil.copyfile(server.folder / f"profile.{process.pid}.{dump}", profiles / f"{daemon}-{kind}")
                counts |= counts_in(profile, f"{path}, {daemon}", figures["tasks"])
    return counts


def count_library(profiles: Path) -> Counts:
    profile = profiles / "library-cycle"
    with Baton(PROGRAMS) as server:
        call(*CALLGRIND, f"--callgrind-out-file={profile}", PROGRAMS / "baton_library_bench", server.address, LIBRARY_TASKS, "callbacks")
    return counts_in(profile, "cycle, library", LIBRARY_TASKS)


def compare(kept: Counts, now: Counts) -> tuple[str, bool]:
    """Returns a table, and whether every path was counted both times and is within the tolerance."""
    lines = [f"{'instructions per task':<46}{'kept':>9}{'now':>9}{'change':>9}"]
    passed = kept.keys() == now.keys()
    for path in now | kept:
        line = f"{path:<46}{kept.get(path, '-'):>9}{now.get(path, '-'):>9}"
        if path in kept and path in now:
            change = now[path] / kept[path] - 1
            passed &= change <= TOLERANCE
            line += f"{change:>+9.1%}" + ("  SLOWER" if change > TOLERANCE else "")
        lines.append(line)
    return "\n".join(lines), passed


def main() -> int:
    parser = argparse.ArgumentParser(prog="scripts/instructions.sh")
    parser.add_argument("--update", action="store_true")
    parser.add_argument("--profiles", type=Path, metavar="DIR")
    options = parser.parse_args()
    kept = json.loads(KEPT.read_text())
    machine = platform.machine()
    if machine not in kept and not options.update:
        raise BenchError(f"no counts are kept for {machine}: run with --update before your change")
    with tempfile.TemporaryDirectory(prefix="baton-profiles-") as scratch:
        profiles = options.profiles or Path(scratch)
        profiles.mkdir(parents=True, exist_ok=True)
        now = count_daemons(profiles) | count_library(profiles)
    table, passed = compare(kept.get(machine, {}), now)
    print(table)
    if options.update:
        KEPT.write_text(json.dumps(kept | {machine: now}, indent=2) + "\n")
    return 0 if passed or options.update else 1


if __name__ == "__main__":
    run(main)
