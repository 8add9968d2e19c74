"""Chooses the suites for scripts/campaign.sh, which has the usage."""
import argparse
import sys

from scripts.suites import results
from scripts.suites.runner import Runner, seed_argument
from scripts.suites.suite import select
from scripts.suites.table import SUITES

FORMER_NAMES = {"fresh": "debian-12", "fresh-test": "debian-12"}


def main() -> int:
    parser = argparse.ArgumentParser("scripts/campaign.sh")
    parser.add_argument("--minutes", type=float, default=30)
    parser.add_argument("--only", type=lambda text: [FORMER_NAMES.get(name, name) for name in text.split(",")], metavar="SUITE,...")
    parser.add_argument("--seed", type=seed_argument)
    options = parser.parse_args()
    if not 0 < options.minutes < 10**6:
        parser.error("--minutes must be above 0 and below a million")
    try:
        owed = select(SUITES, options.only) if options.only else list(SUITES)
    except ValueError as error:
        parser.error(str(error))
    runner = Runner(options.seed)
    if options.seed is None and not results.why_not_of(runner.commit):
        # Failed suites come last, so that one of them cannot use up every campaign.
        owed = [suite for verdict in ("not run", "FAILED") for suite in owed
                if results.verdict(suite.name, runner.commit) == verdict] or owed
    seconds_left = options.minutes * 60
    while owed and seconds_left > 0 and not runner.interrupted:
        runner.run(owed.pop(0), seconds_left)
        seconds_left -= runner.outcomes[-1].seconds
    return runner.summarize((suite.name for suite in owed), "The campaign is unfinished. Not started") or (1 if owed else 0)


if __name__ == "__main__":
    sys.exit(main())
