"""The figures of all runs, as they are kept in JSON: runs[workload][system][metric] has one value for each run."""
import json
import statistics
from pathlib import Path
from typing import Any

from bench.lib.measure import FAULTS, Figures
from bench.lib.report import rounded
from bench.lib.server import BenchError
from bench.peers.workloads import WORKLOADS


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
