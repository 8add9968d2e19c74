"""Runs suites one after the other, judges and records them, and prints one summary."""
import argparse
import math
import random
import re
import shutil
import signal
import textwrap
import time
from collections.abc import Iterable
from dataclasses import dataclass, field
from pathlib import Path
from xml.etree import ElementTree

from scripts.suites import results, shell
from scripts.suites.suite import MINUTES_MAX, Check, Suite

LOGS = Path("build/suites")
UNFINISHED = "unfinished when the time was over"
BUILD_SECONDS_MAX = 3 * 3600
COMPILE_MARGIN = 6  # A check may compile for this many times as long as expected, as on a single slow core.


@dataclass
class Outcome:
    suite: Suite
    passed: int = 0
    failures: list[str] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    seconds: float = 0  # Builds aside.

    def count_skips(self, output: str) -> None:
        for line in re.findall("^skipped: .*", output, re.MULTILINE):
            (self.notes if any(reason in line for reason in self.suite.may_skip) else self.failures).append(line)

    def count_cases(self, report: Path) -> int:
        try:
            cases = list(ElementTree.parse(report).iter("testcase"))
        except (OSError, ElementTree.ParseError):
            return 0
        for case in cases:
            name = " ".join(dict.fromkeys([case.get("classname", ""), case.get("name", "")]))
            if problem := next((part.tag for part in case if part.tag in ("failure", "error", "skipped")), None):
                self.failures.append(f"{problem}: {name}")
            else:
                self.passed += 1
                self.count_skips(case.findtext("system-out", ""))
        return len(cases)

    def count(self, check: Check, code: int | None, log: Path) -> None:
        output, earlier_failures = log.read_text(errors="replace"), len(self.failures)
        has_report = "$REPORT" in check.shell
        has_worked = self.count_cases(log.with_suffix(".xml")) if has_report else re.search(check.proof, output, re.MULTILINE)
        self.count_skips(output)
        if code is None:
            self.failures.append(f"{UNFINISHED}: {brief(check.shell)}")
        elif len(self.failures) > earlier_failures:
            return
        elif code:
            self.failures.append(f"exit code {code}: {brief(check.shell)}")
        elif not has_worked:
            self.failures.append(f"tested nothing: {brief(check.shell)}")
        elif not has_report:
            self.passed += 1


def brief(command: str) -> str:
    return textwrap.shorten(command, 120, placeholder=" ...")


def print_names(title: str, names: Iterable[str]) -> None:
    if text := ", ".join(dict.fromkeys(names)):
        print(textwrap.fill(f"{title}: {text}", 120, subsequent_indent="  ", break_on_hyphens=False))


def seed_argument(text: str) -> int:
    if not text.isdecimal() or int(text) >= 1 << 62:
        raise argparse.ArgumentTypeError("must be from 0 to 2^62")
    return int(text)


class Runner:
    def __init__(self, seed: int | None = None) -> None:
        self.seed = random.randrange(10**7, 10**12) if seed is None else seed
        self.commit = results.head()
        # Suites share builds. So once the tree has differed from the commit, no later result is recorded either.
        self.why_unrecorded = ""
        self.built: set[str] = set()
        self.outcomes: list[Outcome] = []
        self.interrupted = False
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            if number != signal.SIGHUP or signal.getsignal(number) != signal.SIG_IGN:  # nohup ignores SIGHUP.
                signal.signal(number, signal.default_int_handler)

    def run(self, suite: Suite, seconds_max: float = math.inf, deadline: float = math.inf) -> None:
        """The checks may take `seconds_max`. Builds and checks alike end when time.monotonic() reaches `deadline`."""
        if self.interrupted:
            return
        print(f"\n== {suite.name}: {suite.about}", flush=True)
        outcome, logs = Outcome(suite), (LOGS / suite.name).absolute()
        self.outcomes.append(outcome)
        shutil.rmtree(logs, ignore_errors=True)
        logs.mkdir(parents=True)
        self.watch_tree()
        try:
            if self.build(outcome, logs, deadline):
                own_limit = 60 * (MINUTES_MAX + COMPILE_MARGIN * suite.compile_minutes)
                self.check(outcome, logs, min(seconds_max, own_limit, deadline - time.monotonic()))
        except KeyboardInterrupt:
            self.interrupted = True
            outcome.failures.append("interrupted")
        if not outcome.passed and not outcome.failures:
            outcome.failures.append("tested nothing")
        if not self.why_unrecorded:
            try:
                results.record(suite.name, self.commit, passed=not outcome.failures)
            except OSError as error:
                self.why_unrecorded = str(error)

    def watch_tree(self) -> None:
        self.why_unrecorded = self.why_unrecorded or results.why_not_of(self.commit)

    def build(self, outcome: Outcome, logs: Path, deadline: float) -> bool:
        for number, command in enumerate([f"install_servers {outcome.suite.packages}", *(build.shell for build in outcome.suite.builds)]):
            if command not in self.built:
                end = deadline if number else math.inf  # An interrupted dpkg would fail every later install.
                code = shell.run(command, {}, logs / f"build-{number}.txt", min(end, time.monotonic() + BUILD_SECONDS_MAX))
                self.watch_tree()
                if code != 0:
                    outcome.failures.append(f"{UNFINISHED if code is None else 'could not prepare'}: {brief(command)}")
                    return False
                self.built.add(command)
        return True

    def check(self, outcome: Outcome, logs: Path, seconds_max: float) -> None:
        began = time.monotonic()
        for number, check in enumerate(outcome.suite.checks, 1):
            log = logs / f"{number}.log"
            print(f"-- {outcome.suite.name}, step {number} of {len(outcome.suite.checks)}", flush=True)
            variables = {"SEED": str(self.seed), "LOGS": str(logs), "REPORT": str(log.with_suffix(".xml"))}
            code = shell.run(check.shell, variables, log, began + seconds_max)
            self.watch_tree()
            outcome.count(check, code, log)
            outcome.seconds = time.monotonic() - began
            if code is None:
                break

    def summarize(self, left_out: Iterable[str] = (), why: str = "Left out") -> int:
        """Prints the summary, and returns the exit code."""
        print("\n== Summary")
        for outcome in self.outcomes:
            name = outcome.suite.name
            print(f"{name}: {'FAILED' if outcome.failures else 'passed'} after {outcome.seconds / 60:.1f} minutes")
            for line in outcome.failures + outcome.notes:
                print(f"  {line}")
            if outcome.failures:
                print(f"  The logs are in {LOGS / name}. To repeat the run: scripts/dev suite {name} --seed {self.seed}")
        print_names(why, left_out)
        if self.why_unrecorded:
            print(f"Not recorded for scripts/dev status: {self.why_unrecorded}.")
        failed = sum(len(outcome.failures) for outcome in self.outcomes)
        print(f"{sum(outcome.passed for outcome in self.outcomes)} passed, {failed} failed")
        return 130 if self.interrupted else 1 if failed else 0
