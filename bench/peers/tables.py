"""Writes the results as a page of Markdown."""
import re
from collections.abc import Iterable, Iterator

from bench.lib.measure import FAULTS
from bench.lib.report import number_text
from bench.peers.results import Results
from bench.peers.workloads import COLUMNS, METRICS, WORKLOADS

INTRODUCTION = """# Baton and its peers

Written by `scripts/dev bench peers`; [peers.json](peers.json) has every run. A figure is the median of its runs, with their range
in brackets. The systems take turns, on one machine that also runs the load. A Baton with 3 centers replicates its
ledger, and with 3 copies its payloads too. So does RabbitMQ on 3 nodes; the other systems keep one copy.

![The main figures as bars](peers.svg)"""

METHOD = """## Method

- One thread drives 4 producers and 4 consumers over loopback TCP, with 256 random bytes a task. "In flight" is for each client.
  Every system has a lean client of its protocol (`bench/load`), so no figure includes Baton's library.
- A **cycle** produces and consumes at once, as fast as possible, and lasts from the first task to the last ack.
- With **one in flight**, one producer sends a task when the one before is confirmed and acked.
- At a **fixed rate** tasks are evenly spaced, and times count from when a task was due. A system that reaches less than 90 % of the
  rate is *saturated*, and its times only show how long the run was. **End to end** lasts until a consumer has the task.
- A **backlog** is filled on a new server, which is then killed, started and drained. A fill that runs out of time is *short*: its
  figures are for fewer tasks and do not compare with the others. **Restart** lasts from the start to the first delivery, with a
  warm page cache.
- **Memory** and **disk** are slopes over the last 60 % of the fill. They leave out the page cache,
  PostgreSQL's shared buffers and WAL, and an unfinished rewrite of Redis.
- **Server CPU** is user and system time of all its processes, until they are idle again. Work that a timer starts later is not
  counted; `others_cpu_percent` in the JSON is what the waiting servers used of one core during a run."""


def table(title: str, head: Iterable[str], rows: Iterable[list[str]], align: str = "---:") -> Iterator[str]:
    """Yields nothing without rows."""
    head, rows = list(head), list(rows)
    if rows:
        lines = [head, ["---"] + [align] * (len(head) - 1), *rows]
        yield f"## {title}\n\n" + "\n".join("| " + " | ".join(text.replace("|", "\\|") for text in line) + " |" for line in lines)


def code(text: str) -> str:
    return "`" + re.sub(r"[`\s]+", " ", text) + "`"


def cell(results: Results, workload: str, system: str, metric: str) -> str:
    values = results.values(workload, system, metric)
    if not values:
        return "failed" if results.values(workload, system, "error") else "–"
    low, high = number_text(min(values)), number_text(max(values))
    return number_text(results.median(workload, system, metric)) + (f" ({low}–{high})" if low != high else "")


def remark(results: Results, workload: str, system: str) -> str:
    return " (*saturated*)" if results.saturated(workload, system) else " (*short*)" if results.fell_short(workload, system) else ""


def figure_tables(results: Results) -> Iterator[str]:
    titles = {system: about["title"] for system, about in results.systems.items()}
    sizes = [name for name, workload in WORKLOADS.items() if "bytes" in workload.flags]
    for name, (title, kind, _) in WORKLOADS.items():
        yield from table(title, ["system", "runs", *(METRICS[metric] for metric in COLUMNS[kind])], (
            [titles[system] + remark(results, name, system),
             f"{len(results.values(name, system, 'tasks'))}" + (
                 f" × {results.median(name, system, 'seconds'):.1f} s" if results.values(name, system, "seconds") else ""),
             *(cell(results, name, system, metric) for metric in COLUMNS[kind])]
            for system in results.systems_in(name) if name not in sizes))
    yield from table("Cycle with other payloads, tasks/s", ["system", *(WORKLOADS[name].title for name in sizes)], (
        [titles[system], *(cell(results, name, system, "rate") for name in sizes)] for system in results.systems_in(*sizes)))
    yield from table("Checks", ["system", "tasks", *FAULTS, "refused and sent again"], (
        [titles[system], *(f"{results.total(system, metric):,}" for metric in ("tasks", *FAULTS, "refused"))] for system in titles))
    yield from table("Failed runs", ["system", "work", "cause"], (
        [titles[system], WORKLOADS[name].title, code(error)]
        for name in WORKLOADS for system in titles for error in results.values(name, system, "error")), "---")


def page(results: Results) -> str:
    systems = table("Systems", ["system", "version", "a confirmed task is", "used with"], (
        [about[key] for key in ("title", "version", "confirmed", "usage")] for about in results.systems.values()), "---")
    commands = table("Commands", ["command", "day", "machine"], (
        [code(run["command"]), run["day"], run["hardware"]] for run in results.commands), "---")
    return "\n\n".join([INTRODUCTION, *figure_tables(results), *systems, METHOD, *commands]) + "\n"
