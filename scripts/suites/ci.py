"""Chooses the suites that .ci/run runs after scripts/test.sh."""
import argparse
import subprocess
import sys
import time

from scripts.lib.releases import RELEASES
from scripts.suites import results, shell
from scripts.suites.runner import LOGS, Outcome, Runner, print_names
from scripts.suites.suite import Suite
from scripts.suites.table import ALWAYS_IN_CI, SMOKE, SUITES

MINUTES = 60
MARGIN = 2  # A suite starts only if it could take this many times as long as expected.
MINUTES_PER_PACKAGE = 0.1
SEED = 10**7  # The same commit should get the same verdict. The campaign brings fresh seeds.


def has_changed(suite: Suite) -> bool:
    """Compares with the suite's last pass, or else with the newest release. Without that commit, everything counts as changed."""
    base = results.last_pass(suite.name) or RELEASES[-1]
    return bool(suite.covers) and results.git("diff", "--name-only", base.commit, "--", *suite.covers.split()) != ""


def candidates() -> list[Suite]:
    """The suites that have gone longest without a pass come first, and among those the cheapest."""
    def order(suite: Suite) -> tuple[str, float]:
        last = results.last_pass(suite.name)
        return last.day if last else "", cost(suite, {build.shell for build in SMOKE.builds})
    return sorted((suite for suite in SUITES if suite not in (SMOKE, *ALWAYS_IN_CI) and has_changed(suite)), key=order)


def cost(suite: Suite, built: set[str]) -> float:
    return suite.minutes + suite.compile_minutes + sum(build.minutes for build in suite.builds if build.shell not in built)


def fits(suite: Suite, built: set[str], minutes_left: float) -> bool:
    spare = minutes_left / MARGIN - cost(suite, built)
    ask = shell.bash(f"missing_packages {suite.packages}")
    return spare >= 0 and spare >= MINUTES_PER_PACKAGE * len(subprocess.check_output(ask).splitlines())


def plan(minutes_left: float) -> None:
    built: set[str] = set()
    left_out = []
    for suite in [SMOKE, *ALWAYS_IN_CI, *candidates()]:
        if suite in (SMOKE, *ALWAYS_IN_CI) or fits(suite, built, minutes_left):
            print(f"{suite.name}: {cost(suite, built):g} minutes with its builds")
            minutes_left -= cost(suite, built)
            built.update(build.shell for build in suite.builds)
        else:
            left_out.append(suite.name)
    print_names("Changed, but would not fit", left_out)


def run(minutes: float, smoke_seconds: float) -> int:
    deadline = time.monotonic() + minutes * 60 - smoke_seconds
    runner = Runner(SEED)
    # scripts/test.sh has just passed. Its builds are there, and its cases belong in the summary.
    runner.built.update(build.shell for build in SMOKE.builds)
    runner.outcomes.append(Outcome(SMOKE, seconds=smoke_seconds))
    for report in (LOGS / SMOKE.name).glob("*.xml"):
        runner.outcomes[0].count_cases(report)
    left_out = []
    for suite in [*ALWAYS_IN_CI, *candidates()]:
        if suite in ALWAYS_IN_CI:
            runner.run(suite)
        elif fits(suite, runner.built, (deadline - time.monotonic()) / 60):
            runner.run(suite, deadline=deadline)
        else:
            left_out.append(suite.name)
    return runner.summarize(left_out, "Changed, but did not fit")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(".ci/run")
    parser.add_argument("--plan", nargs="?", type=float, const=MINUTES, metavar="MINUTES")
    parser.add_argument("--smoke-seconds", type=float, default=0, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.plan is None:
        sys.exit(run(MINUTES, options.smoke_seconds))
    plan(options.plan)
