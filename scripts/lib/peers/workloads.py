"""The workloads of the comparison, and Baton's goals in them."""
from typing import NamedTuple


class Workload(NamedTuple):
    title: str
    kind: str
    flags: dict[str, int]


class Goal(NamedTuple):
    workload: str
    metric: str
    sign: str
    bound: float
    system: str = "baton"
    against: str | None = "redis"  # None: the bound is no ratio


WORKLOADS = {
    "cycle-64": Workload("Cycle, 64 in flight", "cycle", {"window": 64}),
    "cycle-256": Workload("Cycle, 256 in flight", "cycle", {"window": 256}),
    "single": Workload("One in flight", "single", {}),
    "paced-2000": Workload("2,000 tasks/s", "paced", {"rate": 2000}),
    "paced-10000": Workload("10,000 tasks/s", "paced", {"rate": 10000}),
    "size-64b": Workload("64 B, 64 in flight", "cycle", {"bytes": 64, "window": 64}),
    "size-4kib": Workload("4 KiB, 64 in flight", "cycle", {"bytes": 4 << 10, "window": 64}),
    "size-64kib": Workload("64 KiB, 16 in flight", "cycle", {"bytes": 64 << 10, "window": 16}),
    "size-1mib": Workload("1 MiB, 2 in flight", "cycle", {"bytes": 1 << 20, "window": 2}),
    "backlog": Workload("Backlog", "backlog", {}),
}

METRICS = {
    "tasks": "tasks", "rate": "tasks/s", "fill_rate": "fill, tasks/s", "drain_rate": "drain, tasks/s",
    "confirm_p50_ms": "confirm p50, ms", "confirm_p99_ms": "confirm p99, ms",
    "end_to_end_p50_ms": "end to end p50, ms", "end_to_end_p99_ms": "end to end p99, ms", "end_to_end_p999_ms": "end to end p99.9, ms",
    "server_cpu_us": "server CPU, µs/task", "client_cpu_us": "client CPU, µs/task",
    "restart_seconds": "restart, s", "memory_bytes": "memory, B/task", "disk_bytes": "disk, B/task",
}
LATENCIES = ("rate", "confirm_p50_ms", "confirm_p99_ms", "end_to_end_p50_ms", "end_to_end_p99_ms", "end_to_end_p999_ms", "server_cpu_us")
# What is shown of each kind of workload. In a cycle, the time from end to end only shows how the queue grew.
COLUMNS = {
    "cycle": ("rate", "confirm_p50_ms", "confirm_p99_ms", "server_cpu_us", "client_cpu_us"),
    "single": LATENCIES,
    "paced": LATENCIES,
    "backlog": ("tasks", "fill_rate", "drain_rate", "restart_seconds", "memory_bytes", "disk_bytes"),
}

GOALS = (
    Goal("cycle-64", "rate", "≥", 1.5),
    Goal("cycle-256", "rate", "≥", 1.2),
    Goal("cycle-64", "rate", "≥", 0.75, "baton-3", "baton"),
    Goal("cycle-256", "rate", "≥", 0.95, "baton-3", "baton"),
    Goal("single", "confirm_p50_ms", "≤", 0.8),
    Goal("single", "end_to_end_p50_ms", "≤", 1.3),
    Goal("paced-10000", "confirm_p50_ms", "≤", 1),
    Goal("paced-10000", "end_to_end_p50_ms", "≤", 2),
    Goal("cycle-64", "server_cpu_us", "≤", 9.5, against=None),
    Goal("cycle-256", "server_cpu_us", "≤", 6, against=None),
    Goal("paced-10000", "server_cpu_us", "≤", 65, against=None),
    Goal("backlog", "fill_rate", "≥", 1.5),
    Goal("backlog", "drain_rate", "≥", 1.5),
    Goal("backlog", "memory_bytes", "≤", 40, against=None),
    Goal("backlog", "disk_bytes", "≤", 320, against=None),
    Goal("backlog", "restart_seconds", "≤", 0.3, against=None),
)


def has_goal(workload: str, system: str) -> bool:
    return any(goal.workload == workload and system in (goal.system, goal.against) for goal in GOALS)
