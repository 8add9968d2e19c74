"""Runs the named suites, or lists all suites.

It first installs and builds what they need. A group, such as `asan`, stands for all its shards. The logs stay in build/suites.
BATON_BIN and BATON_ASAN_BIN name folders of programs to use instead of building the presets release and ci.
"""
import argparse
import sys

from scripts.suites.runner import Runner, seed_argument
from scripts.suites.suite import select
from scripts.suites.table import SUITES


def main() -> int:
    parser = argparse.ArgumentParser("scripts/dev suite", description=__doc__)
    parser.add_argument("names", nargs="*", metavar="NAME")
    parser.add_argument("--seed", type=seed_argument, help="draw the same samples as an earlier run")
    parser.add_argument("--show", action="store_true", help="print the commands instead of running them")
    options = parser.parse_intermixed_args()
    try:
        chosen = select(SUITES, options.names)
    except ValueError as error:
        parser.error(str(error))
    if options.show or not chosen:
        for suite in chosen or SUITES:
            print(f"{suite.name:<24} {suite.minutes:2.0f} min  {suite.about}")
            if options.show:
                print(f"  install_servers {suite.packages}", *(build.shell for build in suite.builds),
                      *(check.shell for check in suite.checks), sep="\n  ")
        return 0
    runner = Runner(options.seed)
    for suite in chosen:
        runner.run(suite)
    return runner.summarize()


if __name__ == "__main__":
    sys.exit(main())
