"""Notes when the disk or the whole machine stands still, so that a stall of Baton can be told from theirs."""
import os
import tempfile
import threading
import time
from contextlib import ExitStack
from pathlib import Path

from bench.lib.measure import Figures

PAUSE_SECONDS = 0.01
BLOCK = b"x" * 4096


class DiskProbe:
    """Inside a `with` block, overwrites and syncs one block after each pause, as a log does in its prepared segment."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        # From and until when a sync went on, or a wake-up was overdue, on the monotonic clock. Short ones are left out.
        self.delays: dict[str, list[tuple[float, float]]] = {"disk": [], "machine": []}

    def __enter__(self) -> "DiskProbe":
        self.stack, over = ExitStack(), threading.Event()
        file = self.stack.enter_context(tempfile.TemporaryFile(dir=self.folder, buffering=0))
        file.write(BLOCK)
        os.fsync(file)
        thread = threading.Thread(target=self.probe, args=(file.fileno(), over))
        thread.start()
        self.stack.callback(thread.join)
        self.stack.callback(over.set)
        return self

    def __exit__(self, *_: object) -> None:
        self.stack.close()

    def probe(self, file: int, over: threading.Event) -> None:
        now = time.monotonic()
        while not over.wait(PAUSE_SECONDS):
            woke = self.note("machine", now + PAUSE_SECONDS)
            os.pwrite(file, BLOCK, 0)
            os.fdatasync(file)
            now = self.note("disk", woke)

    def note(self, what: str, since: float) -> float:
        now = time.monotonic()
        if now - since > 0.002:
            self.delays[what].append((since, now))
        return now

    def during(self, began: float, milliseconds: float) -> Figures:
        """The longest that each stood still within a stall, and which of them explains at least half of it."""
        ended = began + milliseconds / 1000
        longest = {what: 1000 * max([0, *(min(until, ended) - max(since, began) for since, until in delays)])
                   for what, delays in self.delays.items()}
        worst = max(longest, key=longest.__getitem__)
        return {**{f"{what}_ms": value for what, value in longest.items()},
                "with": worst if longest[worst] >= milliseconds / 2 else "nothing"}
