"""Lists each suite with its result on this commit, and the commit of its last pass."""
import argparse

from scripts.suites import results
from scripts.suites.table import SUITES


def main() -> None:
    argparse.ArgumentParser("scripts/dev status", description=__doc__).parse_args()
    head = results.head()
    verdicts = {suite.name: results.verdict(suite.name, head) for suite in SUITES}
    print(f"{'suite':<24} {'this commit':<12} last pass")
    for name, verdict in verdicts.items():
        last = results.last_pass(name)
        print(f"{name:<24} {verdict:<12}", f"{last.commit[:8]} on {last.day}" if last else "never")
    print(f"{list(verdicts.values()).count('passed')} of {len(SUITES)} suites have passed on {head[:8] if head else 'this tree'}.")
    if reason := results.why_not_of(head):
        print(f"A run would not be recorded now: {reason}.")


if __name__ == "__main__":
    main()
