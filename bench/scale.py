#!/usr/bin/python3
"""Measures how Baton scales with the work; run by scripts/bench_scale.sh, which explains the parts and flags."""
import argparse
import json
import resource
import statistics
import time
from collections import Counter
from collections.abc import Iterator

from scripts.lib.demo_cluster import wait_until
from bench.lib.command_line import chosen, count, run, seconds
from bench.lib.disk_probe import DiskProbe
from bench.lib.measure import FAULTS, PROGRAMS, Figures, backlog, connected_load, load
from bench.peers.results import hardware, rounded
from bench.lib.server import BenchError
from bench.lib.systems import Baton

SLICE_SECONDS = 5  # of a long cycle; what has piled up is drained after each, so the disk does not fill


def cluster(flags: argparse.Namespace, *manager_flags: str) -> Baton:
    return Baton(PROGRAMS, max(flags.managers or 1, flags.replicas), flags=manager_flags, centers=flags.centers, replicas=flags.replicas)


def drain(flags: argparse.Namespace) -> Iterator[Figures]:
    runs: dict[int, list[Figures]] = {tasks: [] for tasks in sorted(flags.backlogs)}
    for _ in range(flags.runs):
        for tasks, done in runs.items():
            with cluster(flags) as server:
                done.append(backlog(server, tasks, 36000, restart=False))
    smallest = statistics.median(figures["drain_rate"] for figures in runs[min(runs)])
    for done in runs.values():
        medians = {key: statistics.median(figures[key] for figures in done) for key, value in done[0].items() if value is not None}
        yield medians | {"drain_rates": [round(figures["drain_rate"]) for figures in done],
                         "drain_against_smallest": medians["drain_rate"] / smallest if smallest else None,
                         **{fault: sum(figures[fault] for figures in done) for fault in FAULTS}}


def processor_ticks() -> tuple[int, int]:
    """Returns the ticks that the host of a virtual machine has withheld from it, and all ticks."""
    with open("/proc/stat") as stat:
        ticks = list(map(int, stat.readline().split()[1:9]))
    return ticks[7], sum(ticks)


def stolen_percent(ticks: list[tuple[int, int]]) -> float:
    return 100 * (ticks[-1][0] - ticks[0][0]) / max(ticks[-1][1] - ticks[0][1], 1)


def steady(flags: argparse.Namespace) -> Iterator[Figures]:
    with cluster(flags) as server, DiskProbe(server.folder) as probe:
        disk: list[int] = []
        ticks: list[tuple[int, int]] = []
        times: list[float] = []

        def each_second(_: int) -> None:
            times.append(time.monotonic())
            disk.append(server.disk_bytes())
            ticks.append(processor_ticks())

        figures = load(server, "paced", rate=flags.rate, seconds=flags.seconds, window=256, progress=flags.rate, watch=each_second)
        ticks.append(processor_ticks())
        for stall in figures["stalls"]:
            stall["stolen_percent"] = stolen_percent(ticks[min(int(stall["at_second"]), len(ticks) - 2):][:2])
            stall |= probe.during(times[0] + stall["at_second"], stall["worst_ms"])
        # Collection shows as a disk that stays far smaller than the payloads.
        yield figures | {"stall_count": len(figures["stalls"]), "snapshots": server.output().count("snapshot saved"),
                         "stalls_with": Counter(stall["with"] for stall in figures["stalls"]),
                         "payloads_mb": figures["tasks"] * 256 / 1e6, "disk_peak_mb": max(disk) / 1e6,
                         "memory_mb": server.memory_bytes() / 1e6, "stolen_percent": stolen_percent(ticks)}


def crowd(flags: argparse.Namespace) -> Iterator[Figures]:
    files, allowed = flags.consumers * 5 // 4 + 100, resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    if allowed < files:
        raise BenchError(f"{flags.consumers} consumers need about {files} open files, but `ulimit -Hn` allows {allowed}")
    resource.setrlimit(resource.RLIMIT_NOFILE, (allowed, allowed))
    with cluster(flags, "--connections-max", str(flags.consumers + 10)) as server:
        load(server, "single", tasks=1)
        empty, began, connected = server.memory_bytes(), time.monotonic(), []
        with connected_load(server, "paced", lambda _: connected.append(time.monotonic()), rate=5000, tasks=4 * flags.consumers,
                            producers=1, window=1024, consumers=flags.consumers, queues=flags.queues, fetch=1) as figures:
            cpu = server.cpu_seconds()
            time.sleep(flags.idle_seconds)
            idle, memory = (server.cpu_seconds() - cpu) / flags.idle_seconds, server.memory_bytes()
        after = load(server, "single", tasks=10)
        yield figures | {"unserved": flags.consumers - figures["consumers_served"], "connect_seconds": connected[0] - began,
                         "idle_cpu_percent": 100 * idle, "memory_mb": memory / 1e6,
                         "memory_bytes_per_consumer": (memory - empty) / flags.consumers,
                         "end_to_end_after_leaving_ms": after.get("end_to_end_max_ms")}


def elections(flags: argparse.Namespace) -> Iterator[Figures]:
    with Baton(PROGRAMS, max(flags.managers or 3, flags.replicas), centers=3, replicas=flags.replicas) as server:
        term, said, ticks = server.status()["term"], len(server.output()), processor_ticks()
        runs: list[Figures] = []
        while sum(figures["seconds"] for figures in runs) < flags.seconds:
            runs.append(load(server, "cycle", window=256, seconds=min(flags.seconds, SLICE_SECONDS)))
        total = {key: sum(figures[key] for figures in runs) for key in ("tasks", "seconds", *FAULTS)}
        yield {"elections": server.status()["term"] - term, "leader_missed": server.output()[said:].count(" no leader"), **total,
               "rate": total["tasks"] / total["seconds"], "confirm_max_ms": max(figures["confirm_max_ms"] for figures in runs),
               "stolen_percent": stolen_percent([ticks, processor_ticks()])}


def grow(flags: argparse.Namespace) -> Iterator[Figures]:
    with Baton(PROGRAMS, flags.managers or 1) as server:
        with connected_load(server, "fill", queue="backlog", tasks=max(flags.backlogs)) as fill:
            # The center learns of the last tasks after their confirms.
            if not wait_until(lambda: server.status()["tasks_waiting"] == fill["tasks"]):
                raise BenchError(f"{fill['tasks']} tasks were confirmed, but the center says {server.status()}")
        figures = {"tasks": fill["tasks"], **server.backlog_figures()}
        for name, figure in zip(server.CENTERS[1:], ("second_center_seconds", "third_center_seconds")):
            index, began = server.status()["index"], time.monotonic()
            server.baton("center", "add", name, server.listening[name])
            server.start_center(name)
            server.await_up(name, voting=name == server.CENTERS[-1], index=index, seconds=600)
            figures[figure] = time.monotonic() - began
        # Only a center that has got everything can hand it all out.
        server.await_up(*server.CENTERS)
        server.baton("center", "transfer", server.CENTERS[-1])
        with connected_load(server, "drain", queue="backlog", tasks=fill["tasks"]) as drained:
            yield figures | {"drain_rate": drained["rate"], **{fault: drained[fault] for fault in FAULTS}}


PARTS = {"drain": drain, "steady": steady, "crowd": crowd, "elections": elections, "grow": grow}


def main() -> int:
    parser = argparse.ArgumentParser("scripts/bench_scale.sh", usage=argparse.SUPPRESS, add_help=False)
    parser.add_argument("parts", nargs="*")
    parser.add_argument("--backlogs", type=lambda text: list(map(count, text.split(","))), default=[10**5, 10**6, 10**7])
    for name, default in (("managers", None), ("runs", 3), ("rate", 50_000), ("consumers", 10_000), ("queues", 1_000)):
        parser.add_argument(f"--{name}", type=count, default=default)
    parser.add_argument("--centers", type=int, choices=(1, 3), default=1)
    parser.add_argument("--replicas", type=int, choices=(1, 3), default=1)
    parser.add_argument("--seconds", type=seconds, default=600)
    parser.add_argument("--idle-seconds", type=seconds, default=3)
    parser.add_argument("--check", action="store_true")  # only checks the flags
    flags = parser.parse_intermixed_args()
    parts = chosen("part", ",".join(flags.parts) or None, PARTS)
    if flags.queues > flags.consumers:
        parser.error(f"each of the {flags.queues} --queues needs one of the --consumers")
    if flags.managers and flags.managers > 4:
        parser.error("the load has clients for at most 4 --managers")
    if flags.check:
        return 0
    print(json.dumps({"version": Baton(PROGRAMS).version(), "hardware": hardware()}, ensure_ascii=False), flush=True)
    faults = 0
    for part in parts:
        for figures in PARTS[part](flags):
            figures.pop("first_task_at", None)
            print(json.dumps({"part": part, **rounded(figures)}), flush=True)
            faults += sum(figures.get(fault, 0) for fault in (*FAULTS, "unserved"))
    return 1 if faults else 0


if __name__ == "__main__":
    run(main)
