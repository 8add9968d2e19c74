"""What a suite consists of, and the functions that spell out the commands in table.py."""
import os
import shlex
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
MINUTES_MAX = 20
PYTHON = "/usr/bin/python3"
# The folders of the programs under test.
RELEASE = shlex.quote(os.environ.get("BATON_BIN") or "build/release/bin")
ASAN = shlex.quote(os.environ.get("BATON_ASAN_BIN") or "build/ci/bin")
TSAN = "build/tsan/bin"


@dataclass(frozen=True)
class Build:
    """A command that compiles or installs something. Its minutes are those of a machine without caches."""
    shell: str
    minutes: float


@dataclass(frozen=True)
class Check:
    """A command that must succeed. It may use $SEED, and finds the output of the suite's earlier checks in the folder $LOGS.

    If it names $REPORT, it must write a JUnit file there, whose cases are counted. Otherwise it counts as one case.
    """
    shell: str
    proof: str = ""  # A pattern that the output must contain, for a command that could succeed without doing anything.


@dataclass(frozen=True)
class Suite:
    """Bash runs its builds and checks in the root of the tree, with the functions that scripts/lib/start.sh loads."""
    name: str  # GROUP/SHARD for a part of a group.
    minutes: float  # Expected on two cores, builds aside.
    about: str
    checks: Sequence[Check]
    builds: Sequence[Build] = ()
    packages: str = ""  # Sections of scripts/packages.txt.
    covers: str = ""  # CI chooses the suite after a change in one of these folders.
    compile_minutes: float = 0  # Expected for what the checks themselves compile.
    may_skip: Sequence[str] = ()  # Parts of the reasons for skips that are only reported.


def select(suites: Sequence[Suite], names: Sequence[str]) -> list[Suite]:
    """Returns the suites with these names or in these groups. Raises ValueError for an unknown name."""
    chosen = {}
    for name in names:
        found = {suite.name: suite for suite in suites if f"{suite.name}/".startswith(f"{name}/")}
        if not found:
            raise ValueError(f"no suite is called '{name}'; scripts/dev suite lists them")
        chosen.update(found)
    return list(chosen.values())


def files(patterns: str) -> list[str]:
    """Returns the pytest files in tests/integration for words such as `cli`, `cli/dev` and `-cli/dev`, which takes a file away."""
    found: set[Path] = set()
    for word in patterns.split():
        path = (ROOT / "tests/integration" / word.removeprefix("-")).resolve()
        file = path.with_name(f"{path.name}_test.py")
        named = set(path.rglob("*_test.py")) if path.is_dir() and not file.exists() else {file}
        found = found - named if word.startswith("-") else found | named
    return sorted(str(file.relative_to(ROOT)) for file in found)


def pytest(paths: Sequence[str], options: str = "-n2", python: str = PYTHON) -> Check:
    return Check(f'{python} -m pytest -qq --no-skips --junitxml="$REPORT" {options} {" ".join(paths)}')


def ctest(programs: str, labels: str, options: str = "", jobs: str = "$(nproc)") -> Check:
    # The report has to keep the whole output of a program, which may say that it has skipped a case.
    return Check(f"ctest --test-dir {programs}/.. -L '^({labels})$' {options} -j{jobs} --output-on-failure "
                 '--test-output-size-passed 10000000 --output-junit "$REPORT"')


def release(targets: str, minutes: float) -> Build:
    return Build(f"use_release_binaries {targets}", minutes)


def asan(targets: str, minutes: float) -> Build:
    return Build(f'[[ -n "${{BATON_ASAN_BIN:-}}" ]] || scripts/dev build {targets}', minutes)


def while_building(build: Build, first: Check, second: Check) -> list[Check]:
    """Builds for the second check in the processor time that the first leaves unused while it waits for daemons.

    The runner ends that build with the first check. The rest is built at normal priority, so that it gets its share of a busy machine.
    """
    return [Check(f"(trap - INT; renice -n 19 $BASHPID; {build.shell}) &>/dev/null & {first.shell}", first.proof),
            Check(f"{build.shell}; {second.shell}", second.proof)]


def simulate(kinds: str, *shapes: tuple[int, str]) -> list[Check]:
    """Simulates each shape of cluster with so many seeds of its own, and then requires the seldom events of these kinds of runs."""
    checks, first = [], 0
    for seeds, flags in shapes:
        checks.append(Check(f"scripts/sim.sh --seeds $((SEED + {first}))..$((SEED + {first + seeds - 1})) {flags}"))
        first += seeds
    return [*checks, Check(f'{PYTHON} -m scripts.suites.seldom_events "$LOGS" {kinds}')]
