"""Finds and kills the processes that an attempt has started. Run as a program, this file is the guardian, so it imports no sibling."""

import ctypes
import mmap
import os
import signal
import subprocess
import sys
from contextlib import suppress
from pathlib import Path

_RLIMIT_LOCKS = 10


def mark_offspring(pid: int, mark: int = 0) -> int:
    """Returns a mark that all processes have which `pid` starts from now on, whatever their session, parent or environment becomes.

    The mark is a random limit on file locks. Linux passes that limit on, but has not enforced it since version 2.4.
    """
    mark = mark or 2**60 + int.from_bytes(os.urandom(7))
    if sys.platform == "linux":
        import resource
        with suppress(OSError, ValueError):
            resource.prlimit(pid, _RLIMIT_LOCKS, (mark, resource.RLIM_INFINITY))
    return mark


def mark_helpers(runner: int, mark: int) -> None:
    """An attempt may have used a pool that an earlier one started. Marks the others in the runner's session, and their descendants."""
    family: dict[int, list[int]] = {}
    helpers: list[int] = []
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with suppress(OSError, ValueError):
            parent, _, session = map(int, stat.read_bytes().rpartition(b")")[2].split()[1:4])
            pid = int(stat.parent.name)
            (helpers if session == runner != pid else family.setdefault(parent, [])).append(pid)
    for pid in helpers:
        mark_offspring(pid, mark)
        helpers += family.pop(pid, [])


def kill_marked(mark: int) -> None:
    """Looks again until it finds no new process, because one may fork before it is killed."""
    killed: set[Path] = set()
    while True:
        count = len(killed)
        for process in set(Path("/proc").glob("[0-9]*")) - killed:
            with suppress(OSError):
                if b" %d " % mark in (process / "limits").read_bytes():
                    os.kill(int(process.name), signal.SIGKILL)
                    killed.add(process)
        if len(killed) == count:
            return


class Guardian:
    """A small process that outlives a killed supervisor, to kill what the running attempts have started.

    Their marks are in memory that both share, so the guardian sleeps until its standard input ends.
    """

    def __init__(self, attempts_max: int) -> None:
        self._free = list(range(attempts_max))
        self._slots: dict[int, int] = {}
        # Python's builds for old systems, such as conda's, lack os.memfd_create().
        with open(ctypes.CDLL(None).memfd_create(b"baton-marks", 0), "r+b") as memory:
            self._marks = memoryview(mmap.mmap(memory.fileno(), memory.truncate(8 * attempts_max))).cast("Q")
            self._process = subprocess.Popen([sys.executable, "-I", "-S", __file__, str(memory.fileno())],
                                             stdin=subprocess.PIPE, pass_fds=[memory.fileno()], start_new_session=True)

    @staticmethod
    def is_possible() -> bool:
        return sys.platform == "linux" and hasattr(ctypes.CDLL(None), "memfd_create")

    def watch(self, mark: int) -> None:
        slot = self._slots[mark] = self._free.pop()
        self._marks[slot] = mark

    def forget(self, mark: int) -> None:
        if (slot := self._slots.pop(mark, None)) is not None:
            self._marks[slot] = 0
            self._free.append(slot)

    def close(self) -> None:
        self._process.communicate()


if __name__ == "__main__":
    sys.stdin.read()
    for running in filter(None, memoryview(mmap.mmap(int(sys.argv[1]), 0)).cast("Q")):
        kill_marked(running)
