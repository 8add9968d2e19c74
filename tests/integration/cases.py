"""Runs the cases of a test script, and names those that cannot run."""
import functools
import os
import sys
import time
import traceback
from collections.abc import Callable, Sequence
from typing import NoReturn

from tests.harness.watched import problems_in

SKIPPED = 77  # the exit code that ctest lists as "Skipped"

_case = ""  # the one that is running
_skipped = False


def skip_part(reason: str) -> None:
    """Says that a part of the running case cannot run here. The end of a test run repeats such lines."""
    global _skipped
    _skipped = True
    print(f"skipped: {_case}: {reason}" if _case else f"skipped: {reason}", flush=True)


def skip(reason: str) -> NoReturn:
    """Ends the running case, or outside of a case the script."""
    skip_part(reason)
    sys.exit(SKIPPED)


def verdict_of(case: Callable[[], object]) -> str:
    verdict = "ok"
    try:
        case()
    except (Exception, SystemExit) as error:
        if isinstance(error, SystemExit) and error.code == SKIPPED:
            verdict = "skipped"
        else:
            verdict = f"FAILED: {type(error).__name__}: {error}\n{''.join(traceback.format_tb(error.__traceback__)[1:])}"
    if problems := problems_in():
        return "\n".join([verdict if verdict.startswith("FAILED") else "FAILED:", *problems])
    return verdict


def run_cases(cases: Sequence[Callable[[], object]]) -> NoReturn:
    """Runs the cases that the command line names, or all. Exits 1 if any failed, else 77 if anything was skipped."""
    global _case
    names = [case.__name__ for case in cases]
    wanted = sys.argv[1:] or names
    if unknown := [name for name in wanted if name not in names]:
        sys.exit("\n  ".join([f"error: no case is called {', '.join(unknown)}; choose from", *names]))
    failed = False
    for case in cases:
        if case.__name__ in wanted:
            _case, began = case.__name__.replace("_", " "), time.monotonic()
            verdict = verdict_of(case)
            failed |= verdict.startswith("FAILED")
            print(f"{_case}: {verdict} ({time.monotonic() - began:.1f} s)", flush=True)
    sys.exit(1 if failed else SKIPPED if _skipped else 0)


def run(quick: Sequence[Callable[[], object]], slow: Sequence[Callable[[], object]] = ()) -> NoReturn:
    """Runs a script's cases. A slow one runs only if it is named, if none is quick, or with BATON_SLOW=1 as in the campaign."""
    run_cases([*quick, *slow] if os.environ.get("BATON_SLOW") or sys.argv[1:] or not quick else quick)


def run_on(cluster, quick, slow) -> NoReturn:
    """Runs a script's cases on this cluster. A daemon that crashes in one is back for the next."""
    def on_whole_cluster(case):
        return functools.wraps(case)(lambda: (cluster.start(), case()))
    run(list(map(on_whole_cluster, quick)), list(map(on_whole_cluster, slow)))
