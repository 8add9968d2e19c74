#!/usr/bin/python3
"""Builds targets and tells how long it still takes.

    scripts/lib/build.py FOLDER TARGET...

FOLDER is configured for Ninja. On a terminal one line tells how long it still takes; elsewhere a line now and
then. What compilers say is printed whole. Nothing is printed when nothing is to be done. Exit code: Ninja's.

How long a step takes is judged by the size of what it compiles, and corrected by how long the steps before took.
"""
import json
import os
import queue
import re
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

MARK = "@step "  # begins the lines in which Ninja tells of its steps
OUTPUT = re.compile(r"Building CXX object (\S+)")
# Seconds of one core of a machine of 2024: for the headers, for each 100 kB of source, for a step that compiles nothing.
# Only the first guess depends on them.
HEADERS, SOURCE, OTHER = 1.5, 10.0, 0.2
GUESS_COUNTS = 20.0  # the first guess weighs as much as so many seconds of building
TERMINAL_SECONDS, PIPE_SECONDS = 0.5, 20.0


def source_bytes(file: Path) -> int:
    """The size of a source, or of all that are compiled as one; 0 of what a program wrote, which says little."""
    try:
        text = file.read_text(errors="replace")
        if "Unity" in file.parts:
            return sum(Path(name).stat().st_size for name in re.findall(r'#include "([^"]+)"', text))
    except OSError:
        return 0
    return 0 if "generated" in file.parts else len(text)


def planned(folder: Path, targets: list[str]) -> dict[str, float]:
    """What Ninja will do, as it names it: the seconds of one core that each step takes."""
    # Ninja does not look beyond a plan that may be out of date, as one with globs always may: it is made anew, and a copy
    # is asked. What is wrong with it is told by the build itself.
    subprocess.run(["ninja", "-C", folder, "build.ninja"], capture_output=True, check=False)
    with tempfile.NamedTemporaryFile("w", suffix=".ninja") as plan:
        plan.write((folder / "build.ninja").read_text())
        plan.flush()
        asked = subprocess.run(["ninja", "-C", folder, "-f", plan.name, "-n", *targets], capture_output=True, text=True,
                               check=False, env={**os.environ, "NINJA_STATUS": MARK})
    sources = {found[1]: Path(entry["file"]) for entry in json.loads((folder / "compile_commands.json").read_text())
               if (found := re.search(r" -o (\S+)", entry["command"]))}
    steps = {}
    for line in asked.stdout.splitlines():
        if line.startswith(MARK):
            compiled = OUTPUT.match(step := line.removeprefix(MARK))
            steps[step] = HEADERS + SOURCE * source_bytes(sources.get(compiled[1], Path())) / 1e5 if compiled else OTHER
    return steps


class Remaining:
    """How long the steps that are left take."""

    def __init__(self, steps: dict[str, float], cores: int) -> None:
        self.left = dict(steps)
        self.cores = cores
        self.work_done = 0.0
        self.began = self.told = time.monotonic()

    def finish(self, step: str) -> None:
        self.work_done += self.left.pop(step, 0.0)
        self.told = time.monotonic()

    def seconds(self) -> float:
        now = time.monotonic()
        # Work of one core that a second does: more than the number of cores on a machine that is quicker than the guess.
        speed = (self.work_done + GUESS_COUNTS * self.cores) / (self.told - self.began + GUESS_COUNTS)
        longest = max(self.left.values(), default=0.0) / (speed / self.cores)  # the cores cannot share it
        return max(sum(self.left.values()) / speed - (now - self.told), longest - (now - self.told), 1.0)


def in_words(seconds: float) -> str:
    if seconds < 60:
        return f"{5 * max(1, round(seconds / 5))} s"
    minutes, rest = divmod(10 * round(seconds / 10), 60)
    return f"{minutes} min {rest} s" if rest else f"{minutes} min"


class Line:
    """The line that tells how far it is."""

    def __init__(self, count: int) -> None:
        self.count = count
        self.terminal = sys.stderr.isatty()
        self.next = 0.0

    def show(self, remaining: Remaining) -> None:
        if time.monotonic() < self.next:
            return
        self.next = time.monotonic() + (TERMINAL_SECONDS if self.terminal else PIPE_SECONDS)
        text = (f"Building Baton: {self.count - len(remaining.left)} of {self.count} steps, "
                f"about {in_words(remaining.seconds())} left")
        print(f"\r{text}\033[K" if self.terminal else text, end="" if self.terminal else "\n", file=sys.stderr, flush=True)

    def clear(self) -> None:
        """Makes room for other text."""
        if self.terminal:
            print("\r\033[K", end="", file=sys.stderr, flush=True)
            self.next = 0.0


def read_lines(stream, lines: queue.Queue) -> None:
    for line in stream:
        lines.put(line)
    lines.put(None)


def build(folder: Path, targets: list[str]) -> int:
    steps = planned(folder, targets)
    cores = len(os.sched_getaffinity(0))
    remaining = Remaining(steps, cores)
    line = Line(len(steps))
    ninja = subprocess.Popen(["ninja", "-C", folder, "-j", str(cores), *targets],
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                             errors="replace", env={**os.environ, "NINJA_STATUS": MARK})
    lines: queue.Queue = queue.Queue()
    threading.Thread(target=read_lines, args=(ninja.stdout, lines), daemon=True).start()
    while True:
        if steps:
            line.show(remaining)
        try:
            said = lines.get(timeout=TERMINAL_SECONDS)
        except queue.Empty:
            continue
        if said is None:
            break
        if said.startswith(MARK):
            remaining.finish(said.removeprefix(MARK).rstrip("\n"))
        elif not said.startswith(("ninja: Entering", "ninja: no work")):
            line.clear()
            print(said, end="", file=sys.stderr, flush=True)
    line.clear()
    return ninja.wait()


if __name__ == "__main__":
    try:
        sys.exit(build(Path(sys.argv[1]), sys.argv[2:]))
    except KeyboardInterrupt:
        sys.exit(130)  # Ninja got the signal, too, and ends by itself
