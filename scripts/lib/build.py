#!/usr/bin/python3
"""Builds targets and shows the remaining time.

scripts/lib/build.py FOLDER TARGET...

FOLDER must be configured for Ninja. Progress is one updating line on a terminal, and at most ten
lines elsewhere. Compiler output is passed through, and an up-to-date build prints nothing. Exits
with Ninja's code. CMAKE_BUILD_PARALLEL_LEVEL sets the number of compilers that run at once.

Estimates are based on source size and corrected by the time that earlier steps took."""
import json
import math
import os
import queue
import re
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

MARK = "@step "  # the prefix of Ninja's progress lines
OUTPUT = re.compile(r"Building CXX object (\S+)")
# CPU seconds on a 2024 machine for the headers, for 100 kB of source, and for a step that compiles
# nothing. They affect only the first estimate.
HEADERS, SOURCE, OTHER = 1.5, 10.0, 0.2
GUESS_COUNTS = 20.0  # the weight of the first estimate, in seconds of building
TERMINAL_SECONDS, PIPE_SECONDS = 0.5, 20.0
PIPE_LINES = 10
COMPILER_BYTES = 1500 << 20  # the memory that one of the largest units needs
# Where the compiler runs without mimalloc, huge pages and a larger cache of free blocks save it a tenth of its time.
FAST_MALLOC = {"GLIBC_TUNABLES": "glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864:glibc.malloc.tcache_count=1000"}


def source_bytes(file: Path) -> int:
    """Returns the size of a source or unity unit, or 0 for generated code."""
    try:
        text = file.read_text(errors="replace")
        if "Unity" in file.parts:
            return sum(source_bytes(Path(name)) for name in re.findall(r'#include "([^"]+)"', text))
    except OSError:
        return 0
    return 0 if "generated" in file.parts else len(text)


def planned(folder: Path, targets: list[str]) -> dict[str, float]:
    """Returns the estimated CPU seconds of each pending step, by its Ninja name."""
    # A dry run stops at a build file that may be stale, as one with globs always may. Regenerate it
    # and query a copy. The real build reports any errors.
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
    """Estimates the remaining build time."""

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
        # Estimated CPU seconds completed per second. On a fast machine this exceeds the core count.
        speed = (self.work_done + GUESS_COUNTS * self.cores) / (self.told - self.began + GUESS_COUNTS)
        longest = max(self.left.values(), default=0.0) / (speed / self.cores)  # one step cannot use several cores
        return max(sum(self.left.values()) / speed - (now - self.told), longest - (now - self.told), 1.0)


def in_words(seconds: float) -> str:
    if seconds < 60:
        return f"{5 * max(1, round(seconds / 5))} s"
    minutes, rest = divmod(10 * round(seconds / 10), 60)
    return f"{minutes} min {rest} s" if rest else f"{minutes} min"


class Line:
    """The progress line."""

    def __init__(self, count: int) -> None:
        self.count = count
        self.terminal = sys.stderr.isatty()
        self.next = 0.0
        self.part_shown = -1

    def show(self, remaining: Remaining) -> None:
        done = self.count - len(remaining.left)
        part = min(done, self.count - 1) * PIPE_LINES // self.count
        if time.monotonic() < self.next or (part == self.part_shown and not self.terminal):
            return
        self.part_shown = part
        self.next = time.monotonic() + (TERMINAL_SECONDS if self.terminal else PIPE_SECONDS)
        text = f"Building Baton: {done} of {self.count} steps, about {in_words(remaining.seconds())} left"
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


def numbers_in(file: Path) -> list[int]:
    """Returns nothing if the file is missing or says "max"."""
    try:
        return [int(word) for word in file.read_text().split()]
    except (OSError, ValueError):
        return []


def compilers_at_once(cores: int, memory: int, cgroup: Path = Path("/sys/fs/cgroup")) -> int:
    """A container sees the cores and the memory of its host, but may use only what its cgroup allows."""
    if (wanted := os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL", "")).isdecimal():
        return max(1, int(wanted))
    if share := numbers_in(cgroup / "cpu.max"):
        quota, period = share
        cores = min(cores, math.ceil(quota / period))
    return max(1, min(cores, min([memory, *numbers_in(cgroup / "memory.max")]) // COMPILER_BYTES))


def build(folder: Path, targets: list[str]) -> int:
    steps = planned(folder, targets)
    cores = compilers_at_once(len(os.sched_getaffinity(0)), os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE"))
    remaining = Remaining(steps, cores)
    line = Line(len(steps))
    ninja = subprocess.Popen(["ninja", "-C", folder, "-j", str(cores), *targets],
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                             errors="replace", env={**FAST_MALLOC, **os.environ, "NINJA_STATUS": MARK})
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
