#!/usr/bin/python3
"""Runs clang-tidy on the C++ files that are new or changed, tests too.

Changed means: not committed, or different from where this branch left origin/main. On origin/main itself, the last commit
counts. Needs a finished build, whose compile commands it uses. Exits 1 on a finding, 77 when a tool or the checkout is missing.
"""
import argparse
import json
import os
import re
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from functools import cache
from pathlib import Path

SKIPPED = 77
TIDY = "clang-tidy-19"
INCLUDE = re.compile(r'^#include "(.+)"', re.MULTILINE)
# Code that was written against a release is kept as it was.
FROZEN = "tests/integration/releases/"


def git(root: Path, *arguments: str) -> list[str]:
    """The lines that git prints; none when it fails."""
    done = subprocess.run(["git", *arguments], cwd=root, capture_output=True, text=True, check=False)
    return [] if done.returncode else done.stdout.splitlines()


def default_base(root: Path) -> list[str]:
    fork = git(root, "merge-base", "HEAD", "origin/main")
    return fork if fork and fork != git(root, "rev-parse", "HEAD") else git(root, "rev-parse", "--verify", "HEAD~1")


def changed_files(root: Path, base: list[str]) -> set[Path]:
    """Without a base, every file is new."""
    names = git(root, "diff", "--name-only", *base, "--") if base else git(root, "ls-files")
    names += git(root, "ls-files", "--others", "--exclude-standard")
    return {root / name for name in names if name.endswith((".h", ".cc")) and not name.startswith(FROZEN) and (root / name).exists()}


@cache
def included_by(root: Path, file: Path) -> set[Path]:
    return {root / name for name in INCLUDE.findall(file.read_text())} if file.exists() else set()


@cache
def reached_from(root: Path, unit: Path) -> set[Path]:
    """The unit and all files of ours that it includes, directly or not."""
    reached, waiting = {unit}, [unit]
    while waiting:
        new = included_by(root, waiting.pop()) - reached
        reached |= new
        waiting += new
    return reached


def choose_units(root: Path, build: Path, files: set[Path]) -> list[Path]:
    """Returns a small set of compile units that covers the files. A unity unit contains several sources."""
    units = sorted({Path(command["file"]) for command in json.loads((build / "compile_commands.json").read_text())})
    chosen: list[Path] = []
    left = set(files)
    while True:
        best = max(units, key=lambda unit: len(left & reached_from(root, unit)))
        if not left & reached_from(root, best):
            return chosen
        chosen.append(best)
        left -= reached_from(root, best)


def findings(root: Path, build: Path, unit: Path, files: set[Path]) -> str:
    wanted = json.dumps([{"name": str(file)} for file in files & reached_from(root, unit)])
    done = subprocess.run([TIDY, "--quiet", f"-p={build}", f"--config-file={root / '.clang-tidy'}", "--header-filter=.*",
                           f"--line-filter={wanted}", "--extra-arg=-w", unit], capture_output=True, text=True, check=False)
    return (done.stdout or f"{unit}: {TIDY} failed\n{done.stderr}") if done.returncode else ""


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=Path, help="a build directory, such as build/ci")
    parser.add_argument("files", nargs="*", type=Path, help="check these instead of the changed ones")
    parser.add_argument("--since", metavar="COMMIT", help="compare with this commit")
    parser.add_argument("--all", action="store_true", help="check every file")
    parser.add_argument("--units-max", type=int, metavar="N", help="stop after N compile units, and name the files that are left")
    parser.add_argument("--root", type=Path, default=Path(__file__).resolve().parents[1], help=argparse.SUPPRESS)
    options = parser.parse_args()
    root, build = options.root.resolve(), options.build.resolve()
    if not shutil.which(TIDY) or not (options.files or git(root, "rev-parse", "--git-dir")):
        print(f"skipped: needs {TIDY} and a git checkout")
        return SKIPPED
    if not (build / "compile_commands.json").exists():
        parser.error(f"{options.build} has no compile_commands.json: build first")
    if options.since and not git(root, "rev-parse", "--verify", options.since + "^{commit}"):
        parser.error(f"{options.since} is not a commit")
    base = [] if options.all else [options.since] if options.since else default_base(root)
    files = {file.resolve() for file in options.files} or changed_files(root, base)
    units = choose_units(root, build, files)[:options.units_max]
    failed = False
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        for found in pool.map(lambda unit: findings(root, build, unit, files), units):
            print(found, end="", flush=True)
            failed = failed or bool(found)
    outside = files.difference(*(reached_from(root, unit) for unit in units))
    print(f"checked {len(files) - len(outside)} files in {len(units)} compile units")
    for file in sorted(outside):
        print(f"not checked (not in this build, or beyond --units-max): {file}")
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
