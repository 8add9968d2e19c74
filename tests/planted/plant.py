"""Plants known bugs, one at a time, and checks that the tests find them.

Each tests/planted/NAME.patch is one bug; see "Planted bugs" in docs/internals/simulation.md. Needs an up-to-date build of baton_sim
and of the programs that the patches name. Exits 1 if a bug was missed or a patch is broken.
"""
import argparse
import signal
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.planted.building import plant
from tests.planted.patches import Broken, Bug, all_bugs, problems_of
from tests.planted.searching import Result, Simulation, search_tests, stop

ALL_SEEDS = (1, 1 << 40)


def search(bug: Bug, planted: Path, options: argparse.Namespace) -> Result:
    correct = options.build / "bin" / bug.program
    if not bug.is_simulated:
        return search_tests(planted, correct, bug.arguments)
    simulation = Simulation(planted, correct, options.ignore, bug.arguments)
    if options.kept and bug.seed is not None:
        result = simulation.search(bug.seed, bug.seed, options.seconds)
        if result.failures:
            return result
        print(f"{bug.name}: seed {bug.seed} no longer finds it", flush=True)
    first, last = options.seeds
    return simulation.search(first, last, options.seconds)


def try_bug(bug: Bug, options: argparse.Namespace) -> bool:
    """Plants a bug, searches for it and prints the result. Returns whether it was found."""
    try:
        with tempfile.TemporaryDirectory(prefix="baton-planted-") as folder:
            result = search(bug, plant(bug, options.build, Path(folder)), options)
    except Broken as why:
        print(f"{bug.name}: BROKEN: {why}", flush=True)
        return False
    if not result.failures:
        print(f"{bug.name}: MISSED ({result.seconds:.1f} s); last found by {bug.fields.get('Found by')}", flush=True)
        return False
    print(f"{bug.name}: found by {result.finders} ({result.seconds:.1f} s): {result.failures[0]}", flush=True)
    if options.update and result.seed is not None:
        bug.keep(result.seed, result.finders)
    return True


def count_found(bugs: list[Bug], options: argparse.Namespace) -> int:
    pool = ThreadPoolExecutor(options.jobs)
    try:
        return sum(pool.map(lambda bug: try_bug(bug, options), bugs))
    finally:
        stop()
        pool.shutdown(cancel_futures=True)


def seed_range(text: str) -> tuple[int, int]:
    first, _, last = text.partition("..")
    if not first.isdigit() or not last.isdigit() or int(first) > int(last):
        raise argparse.ArgumentTypeError("A..B with A <= B")
    return int(first), int(last)


def parse_arguments() -> tuple[argparse.Namespace, list[Bug]]:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--build", type=lambda text: Path(text).resolve(), default="build/release", help="build directory (%(default)s)")
    parser.add_argument("--kept", action="store_true", help="try the seed in the patch before searching")
    parser.add_argument("--update", action="store_true", help="write the seed that finds a bug into its patch")
    parser.add_argument("--seeds", type=seed_range, default=ALL_SEEDS, metavar="A..B", help="seeds to search")
    parser.add_argument("--seconds", type=float, default=60, help="CPU time to search seeds for each bug (%(default)s)")
    parser.add_argument("--jobs", type=int, default=2, help="bugs at once (%(default)s)")
    parser.add_argument("--ignore", action="append", default=[], metavar="CHECKER", help="ignore a checker, such as C5")
    parser.add_argument("--mend", action="store_true", help="first fit outdated patches to the tree")
    parser.add_argument("--check", action="store_true", help="only check that the patches are well formed and apply")
    parser.add_argument("names", nargs="*", metavar="NAME", help="bugs to plant, in this order (all)")
    options = parser.parse_args()
    bugs = all_bugs()
    for name in options.names:
        if name not in bugs:
            parser.error(f"no bug is called {name}")
    return options, [bugs[name] for name in dict.fromkeys(options.names or bugs)]


def main() -> int:
    options, bugs = parse_arguments()
    if options.mend:
        bugs = [bug.mended() for bug in bugs]
    problems = list(problems_of(bugs))
    print("\n".join(problems) or f"{len(bugs)} planted bugs apply", flush=True)
    if options.check:
        return 1 if problems else 0
    found = count_found(bugs, options)
    print(f"{found} of {len(bugs)} planted bugs found")
    return 1 if problems or found < len(bugs) else 0


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
