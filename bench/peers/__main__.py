#!/usr/bin/python3
"""Takes the systems through the workloads in turns; run by scripts/bench_peers.sh, which explains the flags."""
import argparse
import re
import shlex
import sys
import time
from contextlib import ExitStack
from pathlib import Path

from scripts.lib.demo_cluster import uninterrupted
from bench.lib import measure
from bench.peers.chart import chart
from bench.lib.command_line import chosen, count, milliseconds, run, seconds
from bench.lib.machines import Machines
from bench.peers.results import Results, hardware, number_text
from bench.lib.server import BenchError, Server
from bench.lib.systems import all_systems
from bench.peers.tables import figure_tables, page
from bench.peers.workloads import COLUMNS, WORKLOADS, is_headline


def build(text: str) -> tuple[str, Path]:
    name, _, folder = text.partition("=")
    if not re.fullmatch(r"[A-Za-z0-9.]+", name) or not folder or name.lower() in all_systems({"baton": Path()}):
        raise argparse.ArgumentTypeError(f"must be NAME=DIR with a new name of letters, digits and dots, not {text!r}")
    programs = Path(folder).expanduser().resolve()
    if not (programs / "baton-manager").is_file():
        raise argparse.ArgumentTypeError(f"there is no baton-manager in {folder!r}")
    return name.lower(), programs


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser("scripts/bench_peers.sh", usage=argparse.SUPPRESS, add_help=False)
    parser.add_argument("--systems")
    parser.add_argument("--workloads")
    parser.add_argument("--runs", type=count)
    length = parser.add_mutually_exclusive_group()
    length.add_argument("--seconds", type=seconds)
    length.add_argument("--tasks", type=count)
    parser.add_argument("--backlog", type=count, default=1_000_000)
    parser.add_argument("--fill-seconds", type=seconds, default=180)
    parser.add_argument("--sync-ms", type=milliseconds, default=Machines().sync_ms)
    parser.add_argument("--round-trip-ms", type=milliseconds, default=Machines().round_trip_ms)
    parser.add_argument("--baton", type=build, action="append", default=[])
    parser.add_argument("--out", type=Path, default=Path(__file__).resolve().parents[2] / "docs/benchmarks")
    parser.add_argument("--update", action="store_true")
    parser.add_argument("--check", action="store_true")  # only checks the flags, and prints the peers that they ask for
    return parser.parse_args()


class Comparison:
    def __init__(self, flags: argparse.Namespace) -> None:
        self.flags = flags
        known = all_systems({"baton": measure.PROGRAMS, **dict(flags.baton)}, Machines(flags.sync_ms, flags.round_trip_ms))
        self.systems = {name: known[name] for name in chosen("system", flags.systems, known)}
        self.workloads = chosen("workload", flags.workloads, WORKLOADS)
        self.running: dict[str, ExitStack] = {}
        self.results = Results()
        if flags.update:
            self.results.read(flags.out / "peers.json")

    def run(self) -> None:
        self.flags.out.mkdir(parents=True, exist_ok=True)
        self.results.commands.append({"command": shlex.join(["scripts/bench_peers.sh", *sys.argv[1:]]),
                                      "day": time.strftime("%Y-%m-%d"), "hardware": hardware()})
        try:
            for workload in self.workloads:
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


def main() -> int:
    comparison = Comparison(parse())
    if comparison.flags.check:
        print(*(name for name, server in comparison.systems.items() if server.package))
        return 0
    comparison.run()
    print(*figure_tables(comparison.results), sep="\n\n")
    return 1 if comparison.results.faulty() else 0


if __name__ == "__main__":
    run(main)
