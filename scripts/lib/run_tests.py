#!/usr/bin/python3
"""Builds what the chosen tests run, and runs them.

scripts/lib/run_tests.py FOLDER [CTEST ARGUMENTS]

Each test names its targets (baton_register_test in tests/CMakeLists.txt). Without arguments all of ctest's tests run, and only the
product is built first: the tests that wait for real daemons run while the other tests compile.
Ends with ctest's summary and its exit code."""
import json
import os
import re
import subprocess
import sys
from pathlib import Path

import daemon_cases
import skipped
from build import build


def chosen_targets(ctest: list[str]) -> list[str]:
    listed = subprocess.run([*ctest, "--show-only=json-v1"], stdout=subprocess.PIPE, text=True, check=True).stdout
    return sorted({target for test in json.loads(listed)["tests"] for field in test.get("properties", [])
                   if field["name"] == "FIXTURES_REQUIRED" for target in field["value"]})


def print_left_out(folder: Path) -> None:
    skipped.main(folder)
    if ran := daemon_cases.ran_in((folder / "Testing/Temporary/LastTest.log").read_text(errors="replace")):
        print(f"\n{daemon_cases.table(ran)}\nThe campaign also runs earlier releases, RabbitMQ and the long random tests.\n")


def run(folder: Path, ctest: list[str], environment: dict[str, str]) -> int:
    """Passes ctest's output on, and puts what was skipped or left to the campaign before its summary."""
    summary: list[str] = []
    with subprocess.Popen(ctest, stdout=subprocess.PIPE, text=True, errors="replace", env=os.environ | environment) as running:
        for line in running.stdout or ():
            if summary or re.match(r"\d+% tests passed", line):
                summary.append(line)
            else:
                print(line, end="", flush=True)
    try:
        if summary:
            print_left_out(folder)
    finally:
        print(*summary, sep="", end="")
    return running.returncode


def main(folder: Path, arguments: list[str]) -> int:
    # The list of tests may be out of date.
    fresh = subprocess.run(["ninja", "-C", folder, "build.ninja"], capture_output=True, text=True, check=False)
    if fresh.returncode:
        print(fresh.stdout, fresh.stderr, file=sys.stderr)
        return fresh.returncode
    # Many tests wait for leases and deadlines more than they compute. With more at once, their daemons starve.
    slots = len(os.sched_getaffinity(0)) + 2
    ctest = ["ctest", "--test-dir", str(folder), "--output-on-failure", "--no-tests=error", "--parallel", str(slots), *arguments]
    targets = chosen_targets(ctest) if arguments else ["baton_for_scripts"]
    if targets and (failed := build(folder, targets)):
        return failed
    return run(folder, ctest, {} if arguments else {"BATON_BUILD_BESIDE_TESTS": "1"})


if __name__ == "__main__":
    try:
        sys.exit(main(Path(sys.argv[1]).resolve(), sys.argv[2:]))
    except KeyboardInterrupt:
        sys.exit(130)
