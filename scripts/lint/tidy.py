"""Runs clang-tidy on every C++ file that was added since the newest release, and on the changed lines of the others, tests too.

A move is no change. BUILD must be configured and have its generated headers. A file that passed is checked again only when
it, something that it includes, its flags or the checks have changed; all checkouts share that cache.
Exits 1 on a finding, if a file cannot be checked or if git fails, and 77 without clang-tidy or without the history of that release.
"""
import argparse
import fcntl
import hashlib
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from scripts.lib.releases import RELEASES
from scripts.lint.tidy_changes import Lines, changed_lines, has_commit, whole, why_history_is_missing
from scripts.lint.tidy_units import Source, all_reached, carrier_of, changed_since_digest, digest_of, pack, sources_of

HERE = Path(__file__).resolve().parent
SKIPPED = 77
RELEASE = RELEASES[-1].commit
TIDY, COMPILER, CLANG_HEADERS = "clang-tidy-22", "clang++-22", Path("/usr/lib/llvm-22/include")
PLUGIN = Source(HERE / "tidy_scope.cc", ("-std=c++23", f"-isystem{CLANG_HEADERS}"))
# Code that was written against a release is kept as it was.
FROZEN = "tests/integration/releases/"
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "baton/tidy"
CACHE_DAYS = 30
UNIT_SECONDS_MAX = 900


@dataclass
class Job:
    """Lines of one file that are to be checked."""
    file: Path
    lines: Lines
    carrier: Source
    passed: Path  # exists if they have passed before


@cache
def tools_digest() -> str:
    version = subprocess.run([TIDY, "--version"], capture_output=True, text=True, check=True).stdout.partition("Host CPU")[0]
    return digest(version, *map(digest_of, (Path(__file__), HERE / "tidy_units.py", PLUGIN.path)))


def digest(*parts: object) -> str:
    return hashlib.sha256(repr(parts).encode()).hexdigest()


def configs_of(source: Source) -> tuple[Path, ...]:
    return tuple(config for folder in source.path.parents if (config := folder / ".clang-tidy").exists())


def key_of(file: Path, lines: Lines, carrier: Source, root: Path, build: Path) -> str:
    """A digest of all that the result depends on. It does not depend on where the checkout is."""
    def portable(text: object) -> str:
        return str(text).replace(str(build), "BUILD").replace(str(root), "ROOT")
    contents = sorted(map(digest_of, all_reached(carrier, COMPILER)))
    return digest(tools_digest(), portable(file), lines, portable(carrier.flags), contents, *map(digest_of, configs_of(carrier)))


def build_plugin() -> Path:
    plugin = CACHE / f"{digest(digest_of(PLUGIN.path), Path(shutil.which(TIDY) or TIDY).stat().st_mtime)}.so"
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(CACHE / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not plugin.exists():
            subprocess.run([COMPILER, *PLUGIN.flags, "-shared", "-fPIC", PLUGIN.path, "-o", CACHE / "new.so"], check=True)
            (CACHE / "new.so").rename(plugin)
        plugin.touch()
    return plugin


def run_tidy(unit: list[Source], jobs: list[Job], plugin: Path) -> subprocess.CompletedProcess[str]:
    """The last source is the main file, by which clang-tidy finds its configuration. The others are included before it."""
    *others, last = unit
    # clang-tidy does not join the surrogate pairs of JSON's escapes.
    wanted = json.dumps([{"name": str(job.file), "lines": job.lines} for job in jobs], ensure_ascii=False)
    with tempfile.NamedTemporaryFile("w", suffix=".h") as before:
        before.writelines(f'#include "{source.path}"\n' for source in others)
        before.flush()
        command = [TIDY, "--quiet", f"--load={plugin}", "--warnings-as-errors=*", "--header-filter=.*", f"--line-filter={wanted}",
                   str(last.path), "--", "-w", *last.flags, f"--include={before.name}", *(f"-fplugin-arg-scope-{job.file}" for job in jobs)]
        return subprocess.run(command, capture_output=True, text=True, errors="replace", timeout=UNIT_SECONDS_MAX, check=False)


def check(unit: list[Source], all_jobs: list[Job], plugin: Path) -> str:
    """Checks sources as one unit, notes the files that pass, and returns the findings."""
    jobs = [job for job in all_jobs if job.carrier in unit]
    try:
        done = run_tidy(unit, jobs, plugin)
    except subprocess.TimeoutExpired:
        return "".join(f"{job.file}: error: not checked within {UNIT_SECONDS_MAX} s\n" for job in jobs)
    inputs = {file for source in unit for file in (*all_reached(source, COMPILER), *configs_of(source))}
    if changed := next(filter(changed_since_digest, inputs), None):
        return "".join(f"{job.file}: error: not checked, because {changed} changed during the run\n" for job in jobs)
    faulty = [job for job in jobs if f"{job.file}:" in done.stdout]
    # After a mistake in its configuration, clang-tidy goes on with its default checks.
    misconfigured = "Error parsing" in done.stderr
    if misconfigured or done.returncode != bool(faulty) or "[clang-diagnostic-error" in done.stdout:
        if len(unit) > 1 and not misconfigured:  # the private names of two sources may clash
            return check(unit[:len(unit) // 2], jobs, plugin) + check(unit[len(unit) // 2:], jobs, plugin)
        return done.stdout + done.stderr + "".join(f"{job.file}: error: not checked\n" for job in jobs)
    for job in jobs:
        if job not in faulty:
            job.passed.touch()
    return done.stdout


def check_all(jobs: list[Job]) -> bool:
    """Prints the findings, and returns whether there are none."""
    alike = defaultdict(list)
    for source in {job.carrier for job in jobs}:
        alike[source.flags, source.path.suffix, configs_of(source)].append(source)
    units = sorted((unit for sources in alike.values() for unit in pack(sources)), key=len, reverse=True)
    plugin = build_plugin()
    pool = ThreadPoolExecutor(len(os.sched_getaffinity(0)))
    try:
        for findings in pool.map(lambda unit: check(unit, jobs, plugin), units):
            print(findings, end="", flush=True)
    finally:
        pool.shutdown(cancel_futures=True)
    return all(job.passed.exists() for job in jobs)


def forget_old(folder: Path) -> None:
    for entry in folder.iterdir():
        try:
            if entry.stat().st_mtime < time.time() - CACHE_DAYS * 86400:
                entry.unlink()
        except FileNotFoundError:
            pass  # another run was faster


def tidy(wanted: dict[Path, Lines], root: Path, build: Path, results: Path) -> bool:
    # Scripts compile the plugin and the C files.
    sources = sources_of(build) | {PLUGIN.path: PLUGIN} | {file: Source(file, ()) for file in wanted if file.suffix == ".c"}
    jobs = []
    for file, lines in sorted(wanted.items()):
        if carrier := carrier_of(file, sources, root):
            jobs.append(Job(file, lines, carrier, results / key_of(file, lines, carrier, root, build)))
        else:
            print(f"{file}: error: not checked, because nothing in {build} compiles or includes it")
    results.mkdir(parents=True, exist_ok=True)
    fresh = []
    for job in jobs:
        if job.passed.exists():
            job.passed.touch()
        else:
            fresh.append(job)
    forget_old(results)
    clean = not fresh or check_all(fresh)
    print(f"{sum(job.passed.exists() for job in jobs)} of {len(wanted)} files pass, {len(jobs) - len(fresh)} of them from the cache")
    return clean and len(jobs) == len(wanted)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=Path, metavar="BUILD", help="a build directory, such as build/ci")
    parser.add_argument("files", nargs="*", type=Path, metavar="FILE", help="check all lines of these instead")
    parser.add_argument("--since", metavar="COMMIT", help="compare with this commit instead of the newest release")
    parser.add_argument("--cache", type=Path, default=CACHE, metavar="DIR", help="where results are kept (%(default)s)")
    parser.add_argument("--root", type=Path, default=HERE.parents[1], help=argparse.SUPPRESS)
    options = parser.parse_intermixed_args()
    root, build = options.root.resolve(), options.build.resolve()
    if not (build / "compile_commands.json").exists():
        parser.error(f"{options.build} has no compile_commands.json: configure it first")
    if options.since and not has_commit(root, options.since):
        parser.error(f"{options.since} is not a commit")
    for file in options.files:
        if not file.is_file():
            parser.error(f"{file} is not a file")
    if not (shutil.which(TIDY) and shutil.which(COMPILER) and (CLANG_HEADERS / "clang").is_dir() and (CLANG_HEADERS / "llvm").is_dir()):
        print(f"skipped: needs {TIDY}, {COMPILER}, libclang-22-dev and llvm-22-dev")
        return SKIPPED
    if options.files:
        wanted = {file.resolve(): whole(file.read_bytes()) for file in options.files}
    elif has_commit(root, base := options.since or RELEASE):
        wanted = {root / name: lines for name, lines in changed_lines(root, base).items() if not name.startswith(FROZEN)}
    else:
        print(f"skipped: needs commit {RELEASE} to tell what is new, but {why_history_is_missing(root)}")
        return SKIPPED
    return 0 if tidy(wanted, root, build, options.cache) else 1


if __name__ == "__main__":
    sys.exit(main())
