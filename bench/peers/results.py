"""The figures of all runs, as they are kept in JSON: runs[workload][system][metric] has one value for each run."""
import json
import os
import platform
import re
import statistics
import subprocess
import tempfile
import timeit
from pathlib import Path
from typing import Any

from bench.lib.measure import FAULTS, Figures
from bench.lib.server import BenchError
from bench.peers.workloads import WORKLOADS


def rounded(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: rounded(item) for key, item in value.items()}
    if isinstance(value, list):
        return list(map(rounded, value))
    return float(f"{value:.4g}") if isinstance(value, float) else value


def number_text(value: float) -> str:
    """At most three significant digits."""
    return f"{float(f'{value:.3g}'):,.0f}" if abs(value) >= 100 else f"{round(value, 3):.3g}"


def hardware() -> str:
    model = re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30
    files = subprocess.check_output(["df", "--output=fstype", tempfile.gettempdir()], text=True).split()[-1]
    return (f"{len(os.sched_getaffinity(0))} cores of {model[1] if model else platform.machine()}, {memory:.0f} GiB, "
            f"Linux {platform.release().partition('-')[0]}, {files}; appending and syncing 4 KiB takes {sync_microseconds():.0f} µs")


def sync_microseconds() -> float:
    with tempfile.TemporaryFile(buffering=0) as file:
        def append() -> None:
            file.write(b"x" * 4096)
            os.fdatasync(file)
        return statistics.median(timeit.repeat(append, number=1, repeat=50)) * 1e6


class Results:
    def __init__(self) -> None:
        self.commands: list[dict[str, str]] = []
        self.systems: dict[str, dict[str, str]] = {}
        self.runs: dict[str, dict[str, dict[str, list[Any]]]] = {}

    def read(self, file: Path) -> None:
        try:
            saved = json.loads(file.read_text(encoding="utf-8-sig"))
            self.commands, self.systems, self.runs = saved["commands"], saved["systems"], saved["runs"]
        except (OSError, ValueError, KeyError, TypeError) as error:
            raise BenchError(f"{file} has no results to update: {error}") from error

    def json(self) -> str:
        return json.dumps(vars(self), separators=(",", ":")).replace("},", "},\n") + "\n"

    def add(self, workload: str, system: str, figures: Figures, first: bool) -> None:
        """The first run replaces those of an earlier command."""
        if first:
            self.runs.setdefault(workload, {})[system] = {}
        for metric, value in figures.items():
            if value is not None and metric not in ("stalls", "first_task_at", "consumers_served"):
                self.runs[workload][system].setdefault(metric, []).append(rounded(value))

    def systems_in(self, *workloads: str) -> list[str]:
        return [system for system in self.systems if any(system in self.runs.get(workload, {}) for workload in workloads)]

    def values(self, workload: str, system: str, metric: str) -> list[Any]:
        return self.runs.get(workload, {}).get(system, {}).get(metric, [])

    def median(self, workload: str, system: str, metric: str) -> float:
        return statistics.median(self.values(workload, system, metric) or [0])

    def total(self, system: str, metric: str) -> int:
        return sum(sum(self.values(workload, system, metric)) for workload in self.runs)

    def saturated(self, workload: str, system: str) -> bool:
        return 0 < self.median(workload, system, "rate") < 0.9 * WORKLOADS[workload].flags.get("rate", 0)

    def fell_short(self, workload: str, system: str) -> bool:
        """Whether a fill ran out of time, so that its figures are for less work than those of another system."""
        tasks = {other: self.median(workload, other, "tasks") for other in self.systems}
        return WORKLOADS[workload].kind == "backlog" and 0 < tasks[system] < max(tasks.values())

    def faulty(self) -> bool:
        return any(any(self.values(workload, system, metric))
                   for workload in self.runs for system in self.systems for metric in (*FAULTS, "error"))
