"""Counts the instructions and allocations on the hot paths with callgrind.

It compares them with docs/benchmarks/instructions.json. Other work on the machine raises the counts.

  scripts/dev bench instructions [--update] [--profiles DIR]

  --update         write the new counts into the file, after a change that is worth its cost
  --profiles DIR   keep the profiles, for callgrind_annotate

Exits 1 if a count has grown by more than 10 %.
"""
import argparse
import json
import platform
import re
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from bench.lib.baton import Baton
from bench.lib.command_line import Parser
from bench.lib.measure import FAULTS, connected_load
from bench.lib.server import BenchError
from tests.harness.daemon import Daemon
from tests.harness.paths import BIN, ROOT

KEPT = ROOT / "docs/benchmarks/instructions.json"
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


def under_callgrind(daemon: Daemon) -> None:
    daemon.prefix = [*CALLGRIND, "--callgrind-out-file=profile.%p", f"--vgdb-prefix={daemon.folder}/vgdb"]


def tell_callgrind(server: Baton, order: str) -> None:
    for process in server.running():
        call("vgdb", f"--vgdb-prefix={server.folder}/vgdb", f"--pid={process.pid}", order)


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
    with Baton(adjust=under_callgrind) as server:
        with connected_load(server, "single", queue="warm-up", tasks=100):
            pass
        for dump, (path, (kind, flags)) in enumerate(PATHS.items(), 1):
            tell_callgrind(server, "zero")
            with connected_load(server, kind, **flags) as figures:
                tell_callgrind(server, "dump")
            if any(figures[fault] for fault in FAULTS):
                raise BenchError(f"{path}: tasks were lost, doubled or corrupted")
            for daemon, process in zip(("center", "manager"), server.running()):
                profile = shutil.copyfile(server.folder / f"profile.{process.pid}.{dump}", profiles / f"{daemon}-{kind}")
                counts |= counts_in(profile, f"{path}, {daemon}", figures["tasks"])
    return counts


def count_library(profiles: Path) -> Counts:
    profile = profiles / "library-cycle"
    with Baton(BIN) as server:
        call(*CALLGRIND, f"--callgrind-out-file={profile}", BIN / "baton_library_bench", server.address, LIBRARY_TASKS, "callbacks")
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


def parse(parser: Parser) -> argparse.Namespace:
    parser.add_argument("--update", action="store_true")
    parser.add_argument("--profiles", type=Path, metavar="DIR")
    return parser.flags()


def main(flags: argparse.Namespace) -> int:
    kept = json.loads(KEPT.read_text())
    machine = platform.machine()
    if machine not in kept and not flags.update:
        raise BenchError(f"no counts are kept for {machine}: run with --update before your change")
    with tempfile.TemporaryDirectory(prefix="baton-profiles-") as scratch:
        profiles = flags.profiles or Path(scratch)
        profiles.mkdir(parents=True, exist_ok=True)
        now = count_daemons(profiles) | count_library(profiles)
    table, passed = compare(kept.get(machine, {}), now)
    print(table)
    if flags.update:
        KEPT.write_text(json.dumps(kept | {machine: now}, indent=2) + "\n")
    return 0 if passed or flags.update else 1
