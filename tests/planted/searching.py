"""Runs a program with a planted bug. A failure counts as a find only if the same run passes without the bug."""
import os
import re
import signal
import subprocess
import tempfile
import threading
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path

from tests.planted.patches import Broken

SEEDS_PER_RUN = 20  # after a crash, these run again one by one
# CPU seconds after which a run counts as an endless loop.
SIMULATION_SECONDS_MAX = 25
TEST_SECONDS_MAX = 600
# Labels for violations that do not start with a checker's number.
PHRASES = ("is given away", "grants and got number", "got a task after its end", "logs an error", "after an I/O error",
           "ended itself", "finished tasks, and may keep", "refused to start", "was refused", "was acked with",
           "the result of task", "still open", "without an outcome", "ended by signal", "does not end",
           "a term is forgotten", "an acknowledged entry is forgotten", "two votes in one term", "two leaders in one term",
           "audit violation", "two ledgers differ", "a deposed leader answers", "two copies differ", "different dedup records")

RUNNING: set[subprocess.Popen[bytes]] = set()
STOPPING = threading.Event()


def stop() -> None:
    """Kills the running programs. Every search then raises KeyboardInterrupt."""
    STOPPING.set()
    for child in list(RUNNING):
        child.kill()


@dataclass
class Outcome:
    status: int
    stdout: str
    stderr: str
    seconds: float  # CPU time, which is independent of other load

    @property
    def ending(self) -> str:
        if self.status >= 0:
            return f"exit status {self.status}"
        if self.status == -signal.SIGXCPU:
            return "does not end"
        last_line = self.stderr.strip().rpartition("\n")[2]
        return f"ended by signal {-self.status}: {last_line}"

    @property
    def violations(self) -> list[str]:
        return re.findall(r"^seed \d+: (?!trace ).*", self.stdout, re.MULTILINE)


def run(program: Path, *arguments: str, seconds_max: int) -> Outcome:
    command = ["sh", "-c", f'ulimit -S -t {seconds_max}; exec "$@"', "sh", str(program), *arguments]
    with tempfile.TemporaryFile("w+", errors="replace") as out, tempfile.TemporaryFile("w+", errors="replace") as err:
        with subprocess.Popen(command, stdout=out, stderr=err) as child:
            RUNNING.add(child)
            if STOPPING.is_set():
                child.kill()
            _, status, usage = os.wait4(child.pid, 0)
            RUNNING.discard(child)
            child.returncode = os.waitstatus_to_exitcode(status)
        if STOPPING.is_set() or child.returncode == -signal.SIGINT:
            raise KeyboardInterrupt
        out.seek(0)
        err.seek(0)
        return Outcome(child.returncode, out.read(), err.read(), usage.ru_utime + usage.ru_stime)


@dataclass
class Result:
    seconds: float
    failures: list[str] = field(default_factory=list)  # empty if the bug was missed
    finders: str = ""
    seed: int | None = None


def finder_of(violation: str) -> str:
    """Names a checker by its number, and another failure by a short phrase."""
    words = violation.partition(": ")[2]
    checker = re.match(r"[A-Z]+\d+\b", words)
    return checker.group() if checker else next((phrase for phrase in PHRASES if phrase in words), words[:40])


@dataclass
class Simulation:
    planted: Path
    correct: Path
    ignored: list[str]  # checkers
    arguments: list[str] = field(default_factory=list)
    seconds: float = 0.0

    def search(self, first: int, last: int, seconds_max: float) -> Result:
        """Tries seeds until one finds the bug or the CPU time is used up."""
        while first <= last and self.seconds < seconds_max:
            seed, violations = self.run_seeds(first, min(first + SEEDS_PER_RUN - 1, last))
            if (failures := self.counted(violations)) and self.passes_without_bug(seed):
                return Result(self.seconds, failures, ", ".join(sorted(set(map(finder_of, failures)))), seed)
            first = seed + 1
        return Result(self.seconds)

    def run_seeds(self, first: int, last: int) -> tuple[int, list[str]]:
        """Stops at the first failing seed. Returns the last seed that ran and its violations. A crash is a violation."""
        done = run(self.planted, *self.arguments, "--seeds", f"{first}..{last}", "--until-violation", seconds_max=SIMULATION_SECONDS_MAX)
        self.seconds += done.seconds
        if done.violations:
            return int(done.violations[0].split()[1].rstrip(":")), done.violations
        if done.status >= 0:
            return last, []
        if first == last:
            return last, [f"seed {last}: {done.ending}"]
        for seed in range(first, last + 1):
            if violations := self.run_seeds(seed, seed)[1]:
                return seed, violations
        return last, []

    def counted(self, violations: list[str]) -> list[str]:
        return [line for line in violations if finder_of(line) not in self.ignored]

    def passes_without_bug(self, seed: int) -> bool:
        done = run(self.correct, *self.arguments, "--seeds", f"{seed}..{seed}", seconds_max=SIMULATION_SECONDS_MAX)
        return done.status >= 0 and not self.counted(done.violations)


@cache
def run_tests(program: Path, *arguments: str) -> Outcome:
    """Runs a Catch program up to its first failure. Cached, because many bugs share one correct program."""
    return run(program, "--abort", *arguments, seconds_max=TEST_SECONDS_MAX)


def failed_test(done: Outcome) -> str:
    title: list[str] = re.findall(r"^-{79}\n(.+)", done.stdout.rpartition("FAILED")[0], re.MULTILINE)
    return title[-2] if len(title) > 1 else done.ending  # Catch draws a rule above and below the test's name


def search_tests(planted: Path, correct: Path, arguments: list[str]) -> Result:
    control = run_tests(correct, *arguments)
    if re.search("No test cases matched|No tests ran", control.stdout):
        raise Broken(f"{correct.name} has no test that matches {arguments}")
    if control.status != 0:
        raise Broken(f"{correct.name} fails without the bug: {failed_test(control)}")
    done = run_tests(planted, *arguments)
    return Result(done.seconds, [failed_test(done)], planted.name) if done.status != 0 else Result(done.seconds)
