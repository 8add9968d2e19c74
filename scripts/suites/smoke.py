"""Runs the suite of scripts/test.sh, and names the others."""
import sys

from scripts.suites.runner import Runner
from scripts.suites.table import SMOKE, SUITES

if __name__ == "__main__":
    runner = Runner(seed=1)
    runner.run(SMOKE)
    sys.exit(runner.summarize((suite.name.split("/")[0] for suite in SUITES if suite != SMOKE), "Left out (scripts/dev suite NAME)"))
