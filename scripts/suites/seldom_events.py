"""Checks that every seldom event happened in at least one of a suite's simulations.

The arguments are the folder with the logs of scripts/sim.sh, and the kinds of runs whose events are required, such as `topics`.
"""
import json
import sys
from pathlib import Path

from scripts.lib.simulation import EXPECTED_FROM_RUNS, EXPECTED_FROM_SPECIAL_RUNS, SPECIAL_RUNS, Sum


def problems(logs: Path, kinds: list[str]) -> list[str]:
    total = Sum()
    for log in logs.glob("*.log"):
        for line in log.read_text(errors="replace").splitlines():
            if line.startswith("{"):
                total.add(json.loads(line))
    if total.numbers["runs"] < EXPECTED_FROM_RUNS:
        return [f"too few runs: {total.numbers['runs']}"]
    too_few = [kind for kind in kinds if total.sometimes[SPECIAL_RUNS[f"never_with_{kind}"]] < EXPECTED_FROM_SPECIAL_RUNS]
    return [f"too few runs with {kind}" for kind in too_few] + [f"never happened: {name}" for name in total.never_happened()]


if __name__ == "__main__":
    sys.exit("\n".join(problems(Path(sys.argv[1]), sys.argv[2:])) or 0)
