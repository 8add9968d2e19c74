"""The workloads of the comparison, and what is shown of them."""
from typing import NamedTuple


class Workload(NamedTuple):
    title: str
    kind: str
    flags: dict[str, int]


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
CHARTED = (("cycle-64", "rate"), ("cycle-256", "rate"), ("backlog", "fill_rate"), ("backlog", "drain_rate"),
           ("single", "end_to_end_p50_ms"), ("paced-10000", "end_to_end_p50_ms"))


def is_headline(workload: str, system: str) -> bool:
    """These figures are quoted most, so they get more and longer runs."""
    return system in ("baton", "redis") and workload in dict(CHARTED)
