"""Shows where a task's time goes, from the producer through all daemons to the consumer.

  scripts/dev bench timeline [--copies 1,3] [--workloads single,paced-2000,paced-10000] [--seconds 1] [--one-manager]
                             [--machines] [--events]

  --copies        1 is a center and a manager. 3 is three centers, and three managers with three copies
  --workloads     single sends a task when the last is done. The others send so many tasks a second
  --seconds       how long each workload runs
  --one-manager   connects all clients to the first manager, as the AMQP benchmark does
  --machines      puts three copies on the emulated machines of the benchmark `peers`: a sync takes 1 ms, and a round trip 0.5 ms
  --events        also lists each wake-up, frame, hand-over between threads, write and sync during the task with the median time.
                  The managers are m0, m1 and m2. A daemon's thread `loop` hands its syncs over to threads such as `commits`

Prints a table with the median time of each step, the work for each task, and the floor that this disk and loopback set.
The programs are not changed: a preloaded library records their system calls, which makes them a little slower.
"""
import argparse
import os
import socket
import subprocess
import tempfile
import timeit
from collections import Counter
from functools import partial
from pathlib import Path
from statistics import median

from bench.lib.baton import Baton
from bench.lib.command_line import Parser, chosen, seconds
from bench.lib.machines import Delays, preloading
from bench.lib.measure import load
from bench.lib.report import hardware
from bench.lib.server import HOST, BenchError
from bench.peers.tables import table
from bench.peers.workloads import WORKLOADS
from bench.timeline.events import Event, read_events
from bench.timeline.journeys import STEPS, journeys
from tests.harness.daemon import Daemon

COUNTED = {"syncs": "Syncs", "sends": "Sends", "wakes": "Wake-ups", "hands over": "Hand-overs between threads"}


def recording(records: Path, folder: Path) -> dict[str, str]:
    return preloading("timeline", folder) | {"TIMELINE": str(records)}


def record(records: Path, daemon: Daemon) -> None:
    variables = recording(records, daemon.folder)
    # The recorder comes first, so that it sees the syncs of an emulated disk.
    variables["LD_PRELOAD"] += " " + daemon.variables.get("LD_PRELOAD", "")
    daemon.variables = daemon.variables | variables


def stop_and_read(server: Baton, records: Path) -> list[Event]:
    names = {daemon.process.pid: daemon.name for daemon in server.cluster.daemons()}
    threads = {int(task.name): (task / "comm").read_text().strip()
               for pid in names for task in Path(f"/proc/{pid}/task").iterdir() if int(task.name) != pid}
    server.crash()
    events = [event for file in records.iterdir() for event in read_events(file, names.get(int(file.name), "client"), threads)]
    return sorted(events, key=lambda event: event.began)


def floor_ms(copies: int, machines: Delays | None) -> float:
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
    # The records stay in memory, so that they do not compete for the disk.
    with (tempfile.TemporaryDirectory(dir="/dev/shm") as records,
          Baton(managers=copies, centers=3 if copies == 3 else None, replicas=copies, delays=flags.machines,
                adjust=partial(record, Path(records))) as server):
        load(server, "cycle", tasks=5000, seconds=flags.seconds)  # The logs leave their small first files.
        if flags.one_manager:
            server.aim_at(server.cluster.managers[0])
        figures = load(server, WORKLOADS[workload].kind, variables=recording(Path(records), server.folder), seconds=flags.seconds,
                       **WORKLOADS[workload].flags)
        events = stop_and_read(server, Path(records))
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


def parse(parser: Parser) -> argparse.Namespace:
    parser.add_argument("--copies")
    parser.add_argument("--workloads")
    parser.add_argument("--seconds", type=seconds, default=1)
    parser.add_argument("--one-manager", action="store_true")
    parser.add_argument("--machines", action="store_const", const=Delays())
    parser.add_argument("--events", action="store_true")
    flags = parser.flags()
    flags.copies = chosen("number of copies", flags.copies, "3" if flags.machines else "13")
    flags.workloads = chosen("workload", flags.workloads, ("single", "paced-2000", "paced-10000"))
    return flags


def main(flags: argparse.Namespace) -> int:
    columns = {}
    for copies in map(int, flags.copies):
        for workload in flags.workloads:
            title = f"{WORKLOADS[workload].title}, {'one copy' if copies == 1 else 'three copies'}"
            columns[title] = measure(title, copies, workload, flags)
    rows = ([name, *(f"{column[name]:.2f}" for column in columns.values())] for name in next(iter(columns.values())))
    print(*table(str(flags.machines or hardware()), ["", *columns], rows))
    return 0
