"""Runs a shell command until a deadline, and leaves no process behind. The caller must have no other child processes."""
import contextlib
import ctypes
import os
import signal
import subprocess
import sys
import time
from collections import defaultdict
from pathlib import Path

POLL_SECONDS = 0.05
STOP_SECONDS = 10
PR_SET_CHILD_SUBREAPER = 36


def bash(command: str) -> list[str]:
    return ["bash", "-c", f"source scripts/lib/start.sh; {command}"]


def descendants() -> list[int]:
    children = defaultdict(list)
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError, IndexError):
            children[int((process / "stat").read_bytes().rpartition(b")")[2].split()[1])].append(int(process.name))
    found = list(children[os.getpid()])
    for pid in found:
        found += children[pid]
    return found


def reap() -> dict[int, int]:
    """Waits a moment, and returns the exit codes of the children that have ended."""
    time.sleep(POLL_SECONDS)
    codes = {}
    with contextlib.suppress(ChildProcessError):
        while (ended := os.waitpid(-1, os.WNOHANG))[0]:
            codes[ended[0]] = os.waitstatus_to_exitcode(ended[1])
    return codes


def end_descendants() -> None:
    """Sends SIGINT first, on which pytest removes its clusters and writes its report."""
    for number in (signal.SIGINT, signal.SIGKILL):
        deadline, left = time.monotonic() + STOP_SECONDS, descendants()
        while left and time.monotonic() < deadline:
            for pid in left:
                with contextlib.suppress(OSError):
                    os.kill(pid, number)
            while set(left) & set(descendants()) and time.monotonic() < deadline:
                reap()
            left = descendants()


def run(command: str, variables: dict[str, str], log: Path, deadline: float) -> int | None:
    """Shows the output and keeps it in `log`. Returns the exit code, or None if time.monotonic() reached the deadline first."""
    # Adopt orphans, so that a daemon remains a descendant after its parent has ended.
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, *map(ctypes.c_ulong, (1, 0, 0, 0)))
    code = None
    with log.open("ab") as writer, log.open("rb") as reader:
        try:
            child = subprocess.Popen(bash(command), env=os.environ | variables, stdin=subprocess.DEVNULL, stdout=writer, stderr=writer)
            while code is None and time.monotonic() < deadline:
                code = reap().get(child.pid)
                sys.stdout.buffer.write(reader.read())
                sys.stdout.flush()
        finally:
            end_descendants()
    return code
