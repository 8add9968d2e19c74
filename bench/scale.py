"""Measures how Baton scales with the work.

  scripts/dev bench scale [drain] [steady] [crowd] [elections] [grow] [--managers 1] [--centers 1|3] [--replicas 1|3] [FLAGS]

It checks every task and prints lines of JSON.

Without a part it runs all, in about half an hour. The part grow always has one copy.

  drain    fills and drains backlogs: rates, and memory and disk per waiting task
           --backlogs 100000,1000000,10000000  --runs 3
  steady   an even load that passes snapshots and collection: p99.9, maximum, and every stall over 50 ms,
           with the share of processor time that the host of a virtual machine withheld in that second.
           A probe syncs a small file beside the daemons. A stall is `with` the `disk` if one such sync took half as long,
           with the `machine` if the probe woke that late, and else with `nothing`, which points at Baton or at too high a rate
           --seconds 600  --rate 50000
  crowd    consumers wait, each on its own connection, and get four tasks each at 5,000 a second: latency, memory and
           idle CPU. Unlike the library, they send no pings
           --consumers 10000  --queues 1000  --idle-seconds 3
  elections  three centers and three managers under full load: by how much the term rose, and how often a center
           missed its leader
           --seconds 600
  grow     adds two centers to one with the largest of --backlogs waiting: the time until the second is `up`, and then
           until the third votes. The third then leads while the backlog is drained

The data is in TMPDIR. Exits 1 if a task was lost, doubled or corrupted, or one of the crowd got none.
"""
import argparse
import json
import statistics
import time
from collections import Counter
from collections.abc import Iterator

from bench.lib.baton import Baton
from bench.lib.command_line import Parser, allow_many_files, count, seconds
from bench.lib.disk_probe import DiskProbe
from bench.lib.measure import FAULTS, Figures, backlog, connected_load, load
from bench.lib.report import rounded, setting
from bench.lib.server import BenchError
from tests.harness.paths import BIN
from tests.harness.waiting import wait_until

SLICE_SECONDS = 5  # of a long cycle; what has piled up is drained after each, so the disk does not fill


def cluster(flags: argparse.Namespace, *manager_flags: str) -> Baton:
    return Baton(BIN, max(flags.managers or 1, flags.replicas), flags=manager_flags, replicas=flags.replicas,
                 centers=3 if flags.centers == 3 else None)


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
    files, allowed = flags.consumers * 5 // 4 + 100, allow_many_files()
    if allowed < files:
        raise BenchError(f"{flags.consumers} consumers need about {files} open files, but `ulimit -Hn` allows {allowed}")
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
    with Baton(BIN, max(flags.managers or 3, flags.replicas), centers=3, replicas=flags.replicas) as server:
        term, missed, ticks = server.status()["term"], server.output().count(" no leader"), processor_ticks()
        runs: list[Figures] = []
        while sum(figures["seconds"] for figures in runs) < flags.seconds:
            runs.append(load(server, "cycle", window=256, seconds=min(flags.seconds, SLICE_SECONDS)))
        total = {key: sum(figures[key] for figures in runs) for key in ("tasks", "seconds", *FAULTS)}
        yield {"elections": server.status()["term"] - term, "leader_missed": server.output().count(" no leader") - missed, **total,
               "rate": total["tasks"] / total["seconds"], "confirm_max_ms": max(figures["confirm_max_ms"] for figures in runs),
               "stolen_percent": stolen_percent([ticks, processor_ticks()])}


def add_center(server: Baton, name: str, must_vote: bool) -> float:
    """Returns the seconds until the new center is `up` and has the entries so far."""
    def has_joined() -> bool:
        server.check()
        row = server.cluster.group.members().get(name)
        return bool(row and row["state"] == "up" and int(row["index"]) >= index and not (must_vote and row["role"] == "standby"))

    center, index, began = server.cluster.new_center(name), server.status()["index"], time.monotonic()
    server.baton("center", "add", name, center.address)
    center.start()
    if not wait_until(has_joined, 600):
        raise BenchError(f"{name} has not joined after 600 s\n{center.last_words()}")
    return time.monotonic() - began


def grow(flags: argparse.Namespace) -> Iterator[Figures]:
    with Baton(BIN, flags.managers or 1, centers=1) as server:
        with connected_load(server, "fill", queue="backlog", tasks=max(flags.backlogs)) as fill:
            # The center learns of the last tasks after their confirms.
            if not wait_until(lambda: server.status()["tasks_waiting"] == fill["tasks"]):
                raise BenchError(f"{fill['tasks']} tasks were confirmed, but the center says {server.status()}")
        figures = {"tasks": fill["tasks"], **server.backlog_figures()}
        for name, figure in (("c2", "second_center_seconds"), ("c3", "third_center_seconds")):
            figures[figure] = add_center(server, name, must_vote=name == "c3")
        # Only a center that has got everything can hand it all out.
        server.cluster.await_up()
        server.cluster.group.await_voters(3)
        server.baton("center", "transfer", "c3")
        with connected_load(server, "drain", queue="backlog", tasks=fill["tasks"]) as drained:
            yield figures | {"drain_rate": drained["rate"], **{fault: drained[fault] for fault in FAULTS}}


PARTS = {"drain": drain, "steady": steady, "crowd": crowd, "elections": elections, "grow": grow}


def parse(parser: Parser) -> argparse.Namespace:
    parser.add_argument("--backlogs", type=lambda text: list(map(count, text.split(","))), default=[10**5, 10**6, 10**7])
    parser.add_argument("--centers", type=int, choices=(1, 3), default=1)
    parser.add_argument("--replicas", type=int, choices=(1, 3), default=1)
    parser.add_argument("--seconds", type=seconds, default=600)
    parser.add_argument("--idle-seconds", type=seconds, default=3)
    flags = parser.flags(PARTS, managers=None, runs=3, rate=50_000, consumers=10_000, queues=1_000)
    if flags.queues > flags.consumers:
        parser.error(f"each of the {flags.queues} --queues needs one of the --consumers")
    if flags.managers and flags.managers > 4:
        parser.error("the load has clients for at most 4 --managers")
    return flags


def main(flags: argparse.Namespace) -> int:
    print(json.dumps(setting(), ensure_ascii=False), flush=True)
    faults = 0
    for part in flags.parts:
        for figures in PARTS[part](flags):
            figures.pop("first_task_at", None)
            print(json.dumps({"part": part, **rounded(figures)}), flush=True)
            faults += sum(figures.get(fault, 0) for fault in (*FAULTS, "unserved"))
    return 1 if faults else 0
