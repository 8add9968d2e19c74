"""Compares Baton with the queues that Debian has and with RabbitMQ 4.2, on the same workloads and in turns.

  scripts/dev bench peers [FLAGS]

It takes about half an hour.

  --systems A,B       baton, baton-2, baton-3 (managers), baton-3x3 (and three centers), baton-3x3x3 (and three copies), redis,
                      postgres, rabbitmq-quorum, rabbitmq-quorum-3 (nodes), rabbitmq-classic, beanstalkd, nats.
                      Default: all, but sizes and backlog with one manager or node only.
                      Only if named: amqp, amqp-3x3x3 (Baton through its AMQP door; no size-1mib or backlog), and
                      baton-machines, rabbitmq-machines (three nodes, each with an emulated disk, and a delay between them)
  --sync-ms MS        how long a sync takes on those machines. Default: 1
  --round-trip-ms MS  the round trip between them. Default: 0.5
  --workloads A,B     cycle-64, cycle-256, single, paced-2000, paced-10000, size-64b, size-4kib, size-64kib, size-1mib,
                      backlog; or cycle, paced, size for all of a kind. Default: all
  --runs N            default: 5 for Baton and Redis in the chart's workloads, otherwise 3
  --seconds S         how long a run produces. Default: 2 for those of 5 runs, 0.5 for sizes, otherwise 1
  --tasks N           produce this many instead
  --backlog N         default: 1000000
  --fill-seconds S    end a fill after this long. Default: 180
  --baton NAME=DIR    adds the programs in DIR as the systems NAME, NAME-2, NAME-3 and, if --systems names them, NAME-3x3,
                      NAME-3x3x3 and NAME-machines; may be repeated
  --out DIR           where peers.md, peers.json and peers.svg are written after every run. Default: docs/benchmarks
  --update            keep the results that are there, except those that are measured again

Installs missing peers without starting or enabling their services. Each runs on loopback with its data in TMPDIR, which
should be on a disk with 20 GB free. Exits 1 if a run failed or a task was lost, doubled or corrupted.
"""
import argparse
import re
import shlex
import sys
import time
from contextlib import ExitStack
from pathlib import Path

from bench.lib import measure
from bench.lib.command_line import Parser, chosen, count, milliseconds, program_folder, seconds
from bench.lib.machines import Delays
from bench.lib.report import hardware, number_text
from bench.lib.server import BenchError, Server
from bench.lib.systems import all_systems
from bench.peers.chart import chart
from bench.peers.results import Results
from bench.peers.tables import figure_tables, page
from bench.peers.workloads import COLUMNS, WORKLOADS, is_headline
from tests.harness.paths import BIN, ROOT
from tests.harness.processes import uninterrupted


def build(text: str) -> tuple[str, Path]:
    name, _, folder = text.partition("=")
    if not re.fullmatch(r"[A-Za-z0-9.]+", name) or not folder or name.lower() in all_systems({"baton": Path()}):
        raise argparse.ArgumentTypeError(f"must be NAME=DIR with a new name of letters, digits and dots, not {text!r}")
    return name.lower(), program_folder(folder)


def parse(parser: Parser) -> argparse.Namespace:
    parser.add_argument("--systems")
    parser.add_argument("--workloads")
    parser.add_argument("--runs", type=count)
    length = parser.add_mutually_exclusive_group()
    length.add_argument("--seconds", type=seconds)
    length.add_argument("--tasks", type=count)
    parser.add_argument("--backlog", type=count, default=1_000_000)
    parser.add_argument("--fill-seconds", type=seconds, default=180)
    parser.add_argument("--sync-ms", type=milliseconds, default=Delays().sync_ms)
    parser.add_argument("--round-trip-ms", type=milliseconds, default=Delays().round_trip_ms)
    parser.add_argument("--baton", type=build, action="append", default=[])
    parser.add_argument("--out", type=Path, default=ROOT / "docs/benchmarks")
    parser.add_argument("--update", action="store_true")
    flags = parser.flags()
    known = all_systems({"baton": BIN, **dict(flags.baton)}, Delays(flags.sync_ms, flags.round_trip_ms))
    flags.servers = {name: known[name] for name in chosen("system", flags.systems, known)}
    flags.workloads = chosen("workload", flags.workloads, WORKLOADS)
    flags.results = Results()
    if flags.update:
        flags.results.read(flags.out / "peers.json")
    return flags


class Comparison:
    def __init__(self, flags: argparse.Namespace) -> None:
        self.flags = flags
        self.systems: dict[str, Server] = flags.servers
        self.results: Results = flags.results
        self.running: dict[str, ExitStack] = {}

    def run(self) -> None:
        self.flags.out.mkdir(parents=True, exist_ok=True)
        self.results.commands.append({"command": shlex.join(["scripts/dev", "bench", *sys.argv[1:]]),
                                      "day": time.strftime("%Y-%m-%d"), "hardware": hardware()})
        try:
            for workload in self.flags.workloads:
                if workload == "backlog":
                    self.stop(*self.running)
                runs = {system: self.runs_of(workload, system) for system in self.systems}
                for turn in range(max(runs.values())):
                    for system in self.systems:
                        if turn < runs[system]:
                            self.take_turn(workload, system, turn)
        finally:
            self.stop(*self.running)

    def runs_of(self, workload: str, system: str) -> int:
        if system.startswith("amqp") and (self.flags.systems is None or workload in ("size-1mib", "backlog")):
            return 0
        if self.flags.systems is None and system.endswith("-machines"):
            return 0
        if self.flags.systems is None and system.endswith(("-2", "-3", "-3x3", "-3x3x3")) and workload.startswith(("size", "backlog")):
            return 0
        if self.flags.systems is None and "-3x3" in system and not system.startswith("baton-"):
            return 0  # The other build may know only one center.
        return self.flags.runs or (5 if is_headline(workload, system) else 3)

    def stop(self, *systems: str) -> None:
        with uninterrupted():
            for system in systems:
                self.running.pop(system, ExitStack()).close()

    def warm(self, system: str) -> Server:
        """A server is started once, and idles between its turns."""
        server = self.systems[system]
        if system not in self.running:
            self.running[system] = ExitStack()
            self.running[system].enter_context(server)
            measure.load(server, "cycle", seconds=0.5, tasks=self.flags.tasks or 10**6)
        return server

    def measure(self, workload: str, system: str) -> measure.Figures:
        _, kind, flags = WORKLOADS[workload]
        if kind == "backlog":
            with self.systems[system] as server:
                return measure.backlog(server, self.flags.backlog, self.flags.fill_seconds, restart=True)
        usual = 2 if is_headline(workload, system) else 0.5 if "bytes" in flags else 1
        length = {"tasks": self.flags.tasks} if self.flags.tasks else {"seconds": self.flags.seconds or usual}
        server = self.warm(system)
        began, cpu = time.monotonic(), self.cpu_of_others(system)
        figures = measure.load(server, kind, **length, **flags)
        return figures | {"others_cpu_percent": 100 * (self.cpu_of_others(system) - cpu) / (time.monotonic() - began)}

    def cpu_of_others(self, system: str) -> float:
        return sum(self.systems[other].cpu_seconds() for other in self.running if other != system)

    def take_turn(self, workload: str, system: str, turn: int) -> None:
        try:
            figures = self.measure(workload, system)
            shown = (*COLUMNS[WORKLOADS[workload].kind], *measure.FAULTS)
            said = " ".join(f"{metric}={number_text(figures[metric])}" for metric in shown if figures.get(metric))
        except BenchError as error:
            figures, said = {"error": str(error).partition("\n")[0] or "baton_load crashed"}, f"failed: {error}"
            self.stop(system)
        print(f"{time.strftime('%T')} {workload} {system} #{turn + 1}: {said}", file=sys.stderr)
        server = self.systems[system]
        if turn == 0:
            self.results.systems[system] = {"title": server.title, "version": server.version(), "confirmed": server.confirmed,
                                            "usage": server.usage}
        self.results.add(workload, system, figures, first=turn == 0)
        with uninterrupted():
            for suffix, text in (("json", self.results.json()), ("md", page(self.results)), ("svg", chart(self.results))):
                (self.flags.out / f"peers.{suffix}").write_text(text, encoding="utf-8")


def main(flags: argparse.Namespace) -> int:
    comparison = Comparison(flags)
    comparison.run()
    print(*figure_tables(comparison.results), sep="\n\n")
    return 1 if comparison.results.faulty() else 0
