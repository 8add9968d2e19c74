"""A file in which senders and workers account for every task, so that the soak needs no memory for them.

The sender numbers its tasks, and passes the number in a header. A task may send one mail and one notification, which get the next
two numbers. Each number has two bytes. The first is written when the task is confirmed, and says after how many failures it may be
dead. The second is written by the worker, and is the number of failures so far or ENDED. worker.mjs writes that byte too.
"""
import mmap
import operator
from collections.abc import Iterator
from itertools import compress, count
from pathlib import Path

HEADER = "soak-number"
NUMBERS_PER_TASK = 3
ENDED = 255
CHUNK_BYTES = 1 << 20


class Accounts:
    def __init__(self, path: Path) -> None:
        with open(path, "r+b") as file:
            self._bytes = mmap.mmap(file.fileno(), 0)

    @classmethod
    def create(cls, path: Path, tasks: int) -> "Accounts":
        with open(path, "wb") as file:
            file.truncate(2 * NUMBERS_PER_TASK * tasks)
        return cls(path)

    def confirm(self, number: int, attempts: int) -> None:
        self._bytes[2 * number] = attempts

    def excuse(self, number: int) -> None:
        """The task need not run, because a newer one may have replaced it."""
        self._bytes[2 * number] = 0

    def fail(self, number: int, failures: int) -> None:
        if self._bytes[2 * number + 1] != ENDED:  # An attempt that has lost its claim may fail after its successor has ended.
            self._bytes[2 * number + 1] = failures

    def end(self, number: int) -> None:
        """The task has succeeded or given up."""
        self._bytes[2 * number + 1] = ENDED

    def count_confirmed(self) -> int:
        return sum(len(chunk) // 2 - chunk[::2].count(0) for chunk in self._chunks())

    def lost(self) -> Iterator[int]:
        """Yields the numbers that were confirmed, but have neither ended nor used up their attempts."""
        for first, chunk in zip(count(0, CHUNK_BYTES // 2), self._chunks()):
            yield from compress(count(first), map(operator.gt, chunk[::2], chunk[1::2]))

    def _chunks(self) -> Iterator[bytes]:
        return (self._bytes[at:at + CHUNK_BYTES] for at in range(0, len(self._bytes), CHUNK_BYTES))
