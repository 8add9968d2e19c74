#!/usr/bin/python3
"""Shows where a task's time goes; run by scripts/timeline.sh, which explains the flags."""
import argparse
import os
import socket
import subprocess
import tempfile
import timeit
from collections import Counter
from pathlib import Path
from statistics import median

from bench.lib.command_line import chosen, run, seconds
from bench.lib.machines import Machines, preloading
from bench.lib.measure import PROGRAMS, load
from bench.peers.results import hardware
from bench.lib.server import HOST, BenchError
from bench.lib.systems import Baton, BatonOnMachines
from bench.peers.tables import table
from bench.peers.workloads import WORKLOADS
from bench.timeline.events import Event, read_events
from bench.timeline.journeys import STEPS, journeys

COUNTED = {"syncs": "Syncs", "sends": "Sends", "wakes": "Wake-ups", "hands over": "Hand-overs between threads"}


class RecordedBaton(Baton):
    def recorded_in(self, records: Path) -> "RecordedBaton":
        self.records = records
        return self

    def prepare(self) -> None:
        super().prepare()
        self.recording = preloading("timeline", self.folder) | {"TIMELINE": str(self.records)}

    def start_daemon(self, name: str, program: str, *flags: str) -> None:
        own = self.variables.get(name, {})
        # The recorder comes first, so that it sees the syncs of an emulated disk.
        self.variables[name] = own | self.recording | {"LD_PRELOAD": f"{self.recording['LD_PRELOAD']} {own.get('LD_PRELOAD', '')}"}
        super().start_daemon(name, program, *flags)

    def stop_and_read(self) -> list[Event]:
        names = {daemon.pid: name for name, daemon in self.daemons.items()}
        threads = {int(task.name): (task / "comm").read_text().strip()
                   for pid in names for task in Path(f"/proc/{pid}/task").iterdir() if int(task.name) != pid}
        self.crash()
        events = [event for file in self.records.iterdir() for event in read_events(file, names.get(int(file.name), "client"), threads)]
        return sorted(events, key=lambda event: event.began)


class RecordedMachines(RecordedBaton, BatonOnMachines):
    pass


def floor_ms(copies: int, machines: Machines | None) -> float:
    """Two syncs in a row and four hops. With copies, each of the syncs is two more hops away."""
    if machines:  # The two hops between a client and its manager stay on one machine.
        return 2 * machines.sync_ms + 3 * machines.round_trip_ms
    with tempfile.TemporaryFile(buffering=0) as file:
        def overwrite() -> None:
            os.pwrite(file.fileno(), bytes(512), 0)
            os.fdatasync(file)
        sync = median(timeit.repeat(overwrite, number=1, repeat=200))
    with socket.create_server((HOST, 0)) as listener, socket.create_connection(listener.getsockname()) as near:
        with listener.accept()[0] as far, subprocess.Popen(["cat"], stdin=far.fileno(), stdout=far.fileno()) as echo:
            hop = median(timeit.repeat(lambda: near.recv(near.send(b"x")), number=1, repeat=200)) / 2
            echo.kill()
    return 1000 * (2 * sync + (4 if copies == 1 else 8) * hop)


def print_events(title: str, events: list[Event], journey: list[int]) -> None:
    owners = {event.ports: event.process for event in events}
    print(f"{title}\n\n at, µs  for, µs  process  thread")
    for event in events:
        if journey[0] <= event.began <= journey[-1]:
            what = ", ".join(frame.type for frame in event.frames) or (f"{event.size} bytes" if event.size else "")
            if event.ports[0]:
                what += f" {'to' if event.kind == 'sends' else 'from'} {owners.get((event.ports[1], event.ports[0]), 'another process')}"
            mark = "*" if event.began in journey or event.ended in journey else " "
            print(f"{(event.began - journey[0]) // 1000:7} {(event.ended - event.began) // 1000 or '':8}  {event.process:8} "
                  f"{event.thread:10}{mark} {event.kind} {what}".rstrip())
    print("\nA star marks the frames of the task itself.\n")


def measure(title: str, copies: int, workload: str, flags: argparse.Namespace) -> dict[str, float]:
    cluster = (RecordedMachines(PROGRAMS, "Baton", flags.machines) if flags.machines
               else RecordedBaton(PROGRAMS, copies, centers=copies, replicas=copies))
    # The records stay in memory, so that they do not compete for the disk.
    with tempfile.TemporaryDirectory(dir="/dev/shm") as records, cluster.recorded_in(Path(records)) as server:
        load(server, "cycle", tasks=5000, seconds=flags.seconds)  # The logs leave their small first files.
        if flags.one_manager:
            server.aim_at(server.managers[0])
        figures = load(server, WORKLOADS[workload].kind, variables=server.recording, seconds=flags.seconds, **WORKLOADS[workload].flags)
        events = server.stop_and_read()
    found = journeys(events)
    if len(found) != figures["tasks"]:
        raise BenchError(f"only {len(found)} of {figures['tasks']} tasks were recorded: try fewer --seconds")
    if flags.events:
        print_events(title, events, found[len(found) // 2])
    began, ended = min(journey[0] for journey in found), max(journey[-1] for journey in found)
    counts = Counter(event.kind for event in events if began <= event.began <= ended and event.process != "client")
    return {**{f"{step}, ms": median(journey[n] - journey[n - 1] for journey in found) / 1e6 for n, step in enumerate(STEPS.values()) if n},
            "End to end, ms": median(journey[-1] - journey[0] for journey in found) / 1e6,
            "The floor, ms": floor_ms(copies, flags.machines),
            **{f"{name} for each task": counts[kind] / len(found) for kind, name in COUNTED.items()},
            "Processor time for each task, ms": figures["server_cpu_us"] / 1000}


def main() -> int:
    parser = argparse.ArgumentParser("scripts/timeline.sh", usage=argparse.SUPPRESS, add_help=False)
    parser.add_argument("--copies")
    parser.add_argument("--workloads")
    parser.add_argument("--seconds", type=seconds, default=1)
    parser.add_argument("--one-manager", action="store_true")
    parser.add_argument("--machines", action="store_const", const=Machines())
    parser.add_argument("--events", action="store_true")
    flags = parser.parse_args()
    columns = {}
    for copies in map(int, chosen("number of copies", flags.copies, "3" if flags.machines else "13")):
        for workload in chosen("workload", flags.workloads, ("single", "paced-2000", "paced-10000")):
            title = f"{WORKLOADS[workload].title}, {'one copy' if copies == 1 else 'three copies'}"
            columns[title] = measure(title, copies, workload, flags)
    rows = ([name, *(f"{column[name]:.2f}" for column in columns.values())] for name in next(iter(columns.values())))
    print(*table(str(flags.machines or hardware()), ["", *columns], rows))
    return 0


if __name__ == "__main__":
    run(main)
