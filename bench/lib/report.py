"""How figures are printed, and the description of the machine that they come from."""
import os
import platform
import re
import statistics
import subprocess
import tempfile
import timeit
from collections import defaultdict
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from tests.harness.paths import BIN


def rounded(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: rounded(item) for key, item in value.items()}
    if isinstance(value, list):
        return list(map(rounded, value))
    return float(f"{value:.4g}") if isinstance(value, float) else value


def number_text(value: float) -> str:
    """At most three significant digits."""
    return f"{float(f'{value:.3g}'):,.0f}" if abs(value) >= 100 else f"{round(value, 3):.3g}"


def hardware() -> str:
    model = re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30
    files = subprocess.check_output(["df", "--output=fstype", tempfile.gettempdir()], text=True).split()[-1]
    return (f"{len(os.sched_getaffinity(0))} cores of {model[1] if model else platform.machine()}, {memory:.0f} GiB, "
            f"Linux {platform.release().partition('-')[0]}, {files}; appending and syncing 4 KiB takes {sync_microseconds():.0f} µs")


def sync_microseconds() -> float:
    with tempfile.TemporaryFile(buffering=0) as file:
        def append() -> None:
            file.write(b"x" * 4096)
            os.fdatasync(file)
        return statistics.median(timeit.repeat(append, number=1, repeat=50)) * 1e6


def version_of(programs: Path) -> str:
    return subprocess.check_output([programs / "baton-manager", "--version"], text=True).partition(" ")[2].strip()


def setting() -> dict[str, str]:
    return {"version": version_of(BIN), "hardware": hardware()}


def print_medians(part: str, measurements: Iterable[tuple[str, float]]) -> None:
    """Prints a line for each name, with the median and the range of its values."""
    figures = defaultdict(list)
    for name, value in measurements:
        figures[name].append(value)
    for name, values in figures.items():
        spread = f"   ({min(values):,.2f} to {max(values):,.2f}, {len(values)} runs)" if len(values) > 1 else ""
        print(f"{part:11}{name:56}{statistics.median(values):12,.2f}{spread}", flush=True)
