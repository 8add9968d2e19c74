"""A command that runs beside a test, which writes its input and reads its output."""
import subprocess
from collections.abc import Iterable
from pathlib import Path

from tests.harness.waiting import PATIENCE, await_condition
from tests.harness.watched import Watched


class Background(Watched):
    """A command that reads a pipe. The cluster ends it."""

    def __init__(self, folder: Path, name: str, command: list[str]) -> None:
        super().__init__(name, folder / f"{name}.log")
        with open(self.log.with_suffix(".out"), "wb") as out:
            self.spawn(command, stdin=subprocess.PIPE, stdout=out)

    def send(self, lines: Iterable[object]) -> None:
        self.process.stdin.write("".join(f"{line}\n" for line in lines).encode())
        self.process.stdin.flush()

    def lines(self) -> list[str]:
        return self.log.with_suffix(".out").read_text().split("\n")[:-1]

    def await_lines(self, count: int) -> list[str]:
        await_condition(lambda: len(self.lines()) >= count or not self.alive(), PATIENCE, f"{self.name} prints {count} lines")
        assert len(lines := self.lines()) >= count, f"{self.name} has ended after {len(lines)} lines: {self.said()}"
        return lines

    def await_said(self, words: str) -> None:
        await_condition(lambda: words in self.said(), PATIENCE, f"{self.name} says {words!r}")

    def finish(self) -> list[str]:
        self.process.stdin.close()
        self.await_exit(0)
        return self.lines()
