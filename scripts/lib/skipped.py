#!/usr/bin/python3
"""Lists what a run of ctest has skipped, and why: ctest hides the output of tests that did not fail.

Usage: skipped.py BUILD. A test names a case that it cannot run in a line that begins with "skipped: ".
"""
import re
import sys
from pathlib import Path


def main(build: Path) -> None:
    test = ""
    for line in (build / "Testing/Temporary/LastTest.log").read_text(errors="replace").splitlines():
        if begun := re.fullmatch(r"\d+/\d+ Test: (.*)", line):
            test = begun[1]
        elif line.startswith("skipped: "):
            print(f"{test} {line}")


if __name__ == "__main__":
    main(Path(sys.argv[1]))
