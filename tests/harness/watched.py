"""Long-running processes whose misfortunes fail the test that started them.

Clients fail over, so a test can get all its answers although a daemon has crashed. Hence every life of a Watched
process must end as the test said it would, and no line of its log may be a report. Cluster checks that when it ends, and
conftest.py after each case.
"""
import os
import re
import signal
import subprocess
from pathlib import Path
from typing import Any

REPORT = re.compile(r"(?:ERROR|WARNING|FATAL): \w+Sanitizer|: runtime error: |: check failed: |\baudit violation\b")
# Generous, since a sanitized build on a busy machine is slow; nothing waits that long when all is well.
START_SECONDS = 60
STOP_SECONDS = 15
# A sanitizer's own exit code is 1, which tests also expect of a refusal.
os.environ["ASAN_OPTIONS"] = ":".join(filter(None, ["exitcode=66", os.environ.get("ASAN_OPTIONS")]))

_watched: list["Watched"] = []


def reports_in(name: object, log: str) -> list[str]:
    """The first sanitizer report, failed check or audit violation in `log`, with the lines that follow it."""
    found = REPORT.search(log)
    if not found:
        return []
    line = log.rfind("\n", 0, found.start()) + 1
    return [f"{name} logged: {log[line:line + 6000]}"]


def check_log(name: object, log: str) -> None:
    """For the output of a process that is not Watched."""
    fail_with(reports_in(name, log))


def fail_with(problems: list[str]) -> None:
    if problems:
        raise AssertionError("\n".join(problems))


def watched_in(folder: Path = Path("/")) -> list["Watched"]:
    return [one for one in _watched if one.log.absolute().is_relative_to(folder)]


def problems_in(folder: Path = Path("/")) -> list[str]:
    """What has gone wrong with the processes that log below `folder`. Each problem is told once."""
    return [problem for one in watched_in(folder) for problem in one.judge()]


class Watched:
    """A process across its restarts. All its lives write to one log."""

    def __init__(self, name: str, log: Path) -> None:
        self.name = name
        self.log = log
        self.process: Any = None
        self._lives: dict[subprocess.Popen[bytes], set[int]] = {}  # not yet judged, with the exit codes they may have
        self._log_start = 0  # of this life
        self._log_judged = 0

    def spawn(self, command: list[str], **options: Any) -> None:
        assert not self.alive(), f"{self.name} runs already"
        with open(self.log, "ab") as log:
            self._log_start = log.tell()
            options = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log, **options}
            process = subprocess.Popen(command, **options)
        if self not in _watched:
            self._log_judged = self._log_start
            _watched.append(self)
        self._lives[process] = set()
        self.process = process

    def said(self) -> str:
        """Returns the log output since the last start."""
        return self._read(self._log_start).decode(errors="replace")

    def last_words(self) -> str:
        """Returns the end of its log under a heading, for the report of a failure."""
        return f"---- last words of {self.name}\n{self.log.read_text(errors='replace')[-3000:]}\n" if self.log.exists() else ""

    def alive(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def expect_exit(self, code: int) -> None:
        """Allows this life to end with `code`."""
        self._lives.get(self.process, set()).add(code)

    def await_exit(self, code: int, seconds: float = START_SECONDS) -> None:
        """For a process that should end by itself, or of a signal that the test has sent."""
        self.expect_exit(code)
        try:
            actual = self.process.wait(seconds)
        except subprocess.TimeoutExpired:
            raise AssertionError(f"{self.name} still runs after {seconds} s:\n{self.said()[-1500:]}") from None
        assert actual == code, f"{self.name}: exit {actual} instead of {code}:\n{self.said()[-1500:]}"

    def kill(self, wait: bool = True) -> None:
        """kill -9, and waits until it is gone."""
        if self.alive():
            self.expect_exit(-signal.SIGKILL)
            self.process.kill()
            if wait:
                self.process.wait()

    def terminate(self) -> int:
        """Sends SIGTERM and returns the exit code, which has to be 0. Fails if the promised 10 s, plus a margin, pass."""
        if self.alive():
            self.expect_exit(0)
            self.process.terminate()
        return self.process.wait(STOP_SECONDS)

    def judge(self) -> list[str]:
        """Returns the problems that are new since the last call."""
        found = []
        for process in [process for process in self._lives if process.poll() is not None]:
            if process.returncode not in self._lives.pop(process):
                found.append(f"{self.name} ended unasked, with code {process.returncode}")
        if not self._lives:
            _watched.remove(self)
        if not self.log.exists():
            return [*found, f"{self.log} was deleted before problems_in() had read it"]
        new = self._read(self._log_judged)
        if self._lives:
            new = new[:new.rfind(b"\n") + 1]
        self._log_judged += len(new)
        return found + reports_in(self.name, new.decode(errors="replace"))

    def _read(self, start: int) -> bytes:
        with open(self.log, "rb") as log:
            log.seek(start)
            return log.read()
