"""What /proc says about a process, and how to start or end one without losing track of it."""
import os
import re
import signal
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path


def birth_of(pid: int) -> str | None:
    """Identifies a running process although pids are reused: boot id and start time."""
    try:
        fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    except OSError:
        return None
    if fields[0] == "Z" and fields[17] == "1":  # its last thread has ended, so its files are closed
        return None
    return Path("/proc/sys/kernel/random/boot_id").read_text().strip() + "/" + fields[19]


def family_of(pid: int) -> list[int]:
    """The process and its descendants."""
    family = [pid]
    with suppress(OSError):
        for thread in os.listdir(f"/proc/{pid}/task"):
            for child in Path(f"/proc/{pid}/task/{thread}/children").read_text().split():
                family += family_of(int(child))
    return family


def cpu_seconds_of(pid: int) -> float:
    """Includes children that have ended."""
    try:
        fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
        own = time.clock_gettime(~pid << 3 | 2)  # what clock_getcpuclockid() returns; finer than the ticks of /proc
    except OSError:
        return 0
    return own + (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")


def memory_of(pid: int, field: str = "RssAnon") -> int:
    """Returns a field of /proc/PID/status in bytes. The default is resident memory without files and shared buffers."""
    return 1024 * sum(map(int, re.findall(rf"{field}:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())))


@contextmanager
def uninterrupted() -> Iterator[None]:
    """Delays Ctrl-C and SIGTERM, so that no process is left behind unrecorded."""
    came = []
    before = {number: signal.signal(number, lambda got, _: came.append(got)) for number in (signal.SIGINT, signal.SIGTERM)}
    try:
        yield
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)
    if came:
        signal.raise_signal(came[0])
