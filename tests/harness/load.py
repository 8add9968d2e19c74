"""A steady load that knows which tasks were confirmed."""
import contextlib
import json
import subprocess
import threading
from collections import Counter
from pathlib import Path
from typing import Any

from tests.harness.cluster import Cluster
from tests.harness.paths import BIN
from tests.harness.waiting import PATIENCE, Row, await_condition
from tests.harness.watched import Watched


class Load:
    """with Load(cluster) as load: `baton produce` and `baton consume` work on a queue of their own, at up to `rate` tasks a second.

    Leaving the block fails unless every task was confirmed, and delivered once with its payload.
    `programs` is the folder of another release's clients.
    """
    TURNS = 100  # a second

    def __init__(self, cluster: Cluster, queue: str = "load", rate: int = 200, programs: Path = BIN) -> None:
        self._cluster, self._queue, self._rate, self._programs = cluster, queue, rate, programs
        self._producer, self._consumer = (Watched(f"{queue}-{verb}", cluster.folder / f"{queue}-{verb}.log")
                                          for verb in ("produce", "consume"))
        self._over = threading.Event()
        self._feeder = threading.Thread(target=self._feed, daemon=True)
        self._sent = 0

    def __enter__(self) -> "Load":
        for process, words, stdin in ((self._producer, ["produce"], subprocess.PIPE),
                                      (self._consumer, ["consume", "-j", "64", "-o", "jsonl"], subprocess.DEVNULL)):
            with open(process.log.with_suffix(".out"), "wb") as out:
                process.spawn([str(self._programs / "baton"), *self._cluster.command(*words, "-q", self._queue)[1:]],
                              stdin=stdin, stdout=out)
        self._feeder.start()
        self.await_progress()
        return self

    def __exit__(self, kind: type | None, *_: Any) -> None:
        self._over.set()
        if kind:
            return  # The cluster ends the processes.
        self._producer.await_exit(0)
        confirmed = self.confirmed()
        assert len(confirmed) == self._sent
        await_condition(lambda: len(self._lines(self._consumer)) >= len(confirmed), PATIENCE, "all tasks are delivered")
        await_condition(lambda: (row := self._cluster.queue(self._queue))["ready"] + row["claimed"] == 0, PATIENCE, "all tasks are done")
        self._consumer.kill()
        wanted = Counter((task, str(number)) for number, task in enumerate(confirmed))
        got = Counter((row["id"], row["payload"]) for row in self.delivered())
        assert got == wanted, f"lost: {list(wanted - got)[:10]}, double or unknown: {list(got - wanted)[:10]}"

    def confirmed(self) -> list[str]:
        """The ids so far. A task's payload is its place in this list."""
        return self._lines(self._producer)

    def delivered(self) -> list[Row]:
        """The rows of `consume` so far."""
        return [json.loads(line) for line in self._lines(self._consumer)]

    def await_progress(self, tasks: int = 1) -> None:
        """Waits until the consumer has `tasks` more than have been sent so far."""
        wanted = self._sent + tasks
        await_condition(lambda: len(self._lines(self._consumer)) >= wanted, PATIENCE, f"{wanted} tasks are delivered")

    def _feed(self) -> None:
        count = self._rate // self.TURNS
        with contextlib.suppress(BrokenPipeError), self._producer.process.stdin as pipe:
            while not self._over.wait(1 / self.TURNS):
                pipe.write(b"".join(b"%d\n" % number for number in range(self._sent, self._sent + count)))
                pipe.flush()
                self._sent += count

    @staticmethod
    def _lines(process: Watched) -> list[str]:
        return process.log.with_suffix(".out").read_text().split("\n")[:-1]
