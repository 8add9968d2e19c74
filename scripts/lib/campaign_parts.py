"""The parts of a campaign that compute. Each cuts the work of one script into jobs for one core, and reads what they print."""
import itertools
import json
import os
import random
import re
import shlex
import subprocess
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from campaign_progress import DONE
from campaign_runner import Failure, Job, Part
from simulation import EXPECTED_FROM_RUNS, EXPECTED_FROM_SPECIAL_RUNS, SPECIAL_RUNS, Sum


@dataclass
class Plan:
    seed: int
    seconds: float
    cores: int
    shares: float  # of all chosen parts that compute


class Seeded(Part):
    packages: tuple[str, ...] = ()  # what scripts/campaign.sh installs for it, besides what every build needs

    def __init__(self, plan: Plan) -> None:
        super().__init__()
        self.plan = plan
        self.random = random.Random(f"{plan.seed} {self.name}")
        self.counts: Counter[str] = Counter()
        self.bin = Path(os.environ.get("BATON_BIN") or "build/release/bin").absolute()

    def fresh_seed(self) -> int:
        return self.random.randrange(1, 1 << 31)

    def own_seconds(self) -> float:
        """Its share, summed over the cores."""
        return self.plan.seconds * self.plan.cores * self.share / self.plan.shares

    def release(self, *targets: str) -> list[str]:
        command = f"source scripts/lib/release.sh && build_release {' '.join(targets)}"
        return [] if os.environ.get("BATON_BIN") else [command]

    def with_release(self, command: str, name: str = "") -> Job:
        return Job(f"BATON_BIN={shlex.quote(str(self.bin))} {command}", command, name=name)

    def count(self, what: str, amount: int, job: Job, code: int | None) -> list[Failure]:
        """A job that passes without having done anything has failed."""
        self.counts[what] += amount
        return [Failure(f"it passed with no {what}", job.repeat or job.command)] if code == 0 and not amount else []


def first_line(pattern: str, job: Job, output: str, code: int | None) -> list[Failure]:
    """A job that was stopped has no code, and may take the end of its own processes for a failure."""
    found = re.search(f"^(?:{pattern}).*", output, re.MULTILINE)
    return [Failure(found[0], job.repeat or job.command)] if found and code else []


class Simulation(Seeded):
    name, share = "simulation", 40
    SEEDS_PER_JOB = 50
    PLAIN_SEEDS_PER_JOB = 400  # such a run takes a tenth of the time, and some of its events need thousands
    KINDS = [kind for kind in SPECIAL_RUNS.values() if not kind.endswith(("workflows", "schedules", "moves", "backups"))]
    SHAPES: tuple[str, ...] = ("", "", " --centers 3", " --replicas 3", " --replicas 3 --topics", " --centers 5",
                               " --centers 3 --replicas 3", " --topics", " --centers 3 --replicas 3 --topics")
    required = len(SHAPES)

    def __init__(self, plan: Plan) -> None:
        super().__init__(plan)
        self.sum = Sum()
        self.next_seed = plan.seed

    def builds(self) -> list[str]:
        return self.release("baton_sim")

    def jobs(self) -> Iterator[Job]:
        for shape in itertools.cycle(self.SHAPES):
            first = self.next_seed
            self.next_seed += self.SEEDS_PER_JOB if shape else self.PLAIN_SEEDS_PER_JOB
            yield self.with_release(f"scripts/sim.sh --jobs 1 --seeds {first}..{self.next_seed - 1}{shape}")

    def read(self, job: Job, output: str, code: int | None) -> list[Failure]:
        summary = re.search(r"^\{.*\}$", output, re.MULTILINE)
        piece = json.loads(summary[0]) if summary else {}
        if piece.get("runs"):
            self.sum.add(piece)
        firsts = {seed: line for line, seed in reversed(re.findall(r"^(seed (\d+): .*)", output, re.MULTILINE))}
        shape = "".join(re.findall(r" --(?:centers \d|replicas \d|topics|workflows|schedules|moves|backups)", job.command))
        return (self.count("runs", piece.get("runs", 0), job, code)
                + [Failure(line, f"scripts/sim.sh --seed {seed}{shape}") for seed, line in sorted(firsts.items())])

    def conclude(self) -> str:
        done = f"{self.counts['runs']:,} runs from seed {self.plan.seed}"
        if self.counts["runs"] < EXPECTED_FROM_RUNS:
            return f"{done}, too few to require the seldom events"
        if never := self.sum.never_happened():
            self.failures.append(Failure(f"never happened: {', '.join(never)}",
                                         f"scripts/sim.sh --seeds {self.plan.seed}..{self.next_seed - 1}{self.SHAPES[0]}"))
        too_few = [kind for kind in self.KINDS if self.sum.sometimes[kind] < EXPECTED_FROM_SPECIAL_RUNS]
        return f"{done}, seldom events required" + (f", except those of a {' or a '.join(too_few)}" if too_few else "")


class Workflows(Simulation):
    name, share = "workflows", 10
    KINDS = ["run with workflows"]
    SHAPES = (" --workflows", " --centers 3 --workflows", " --replicas 3 --workflows", " --centers 3 --replicas 3 --workflows")
    required = len(SHAPES)


class SimulatedSchedules(Simulation):
    name, share = "schedule-sim", 5
    KINDS = ["run with schedules"]
    SHAPES = tuple(shape.replace("workflows", "schedules") for shape in Workflows.SHAPES)
    required = len(SHAPES)


class SimulatedMoves(Simulation):
    """Seeds under random faults take turns with sweeps, which have one crash at a step of an operation."""
    name, share = "move-sim", 10
    SEEDS_PER_JOB = 25
    KINDS = ["run with moves"]
    SHAPES = tuple(f"{shape} --moves"
                   for shape in (" --replicas 3", "", " --replicas 3 --topics", " --topics", " --centers 3 --replicas 3"))
    SWEEPS: tuple[str, ...] = ("drain", "drain --replicas 3", "repair", "balance", "drain --topics")
    STRIDE = 17
    required = len(SHAPES) + len(SWEEPS)

    def jobs(self) -> Iterator[Job]:
        program = shlex.quote(str(self.bin / "baton_sim"))
        for seeds, sweep in zip(super().jobs(), itertools.cycle(self.SWEEPS)):
            yield seeds
            yield Job(f"{program} --every-step {sweep} --stride {self.STRIDE} --seed {self.fresh_seed()}")

    def read(self, job: Job, output: str, code: int | None) -> list[Failure]:
        if "--every-step" not in job.command:
            return super().read(job, output, code)
        steps = sum(map(int, re.findall(r"(\d+) +step with a crash", output)))
        failed = re.search(r"^seed \d+: step (\d+): .*", output, re.MULTILINE)
        return self.count("steps", steps, job, code) + ([Failure(failed[0], f"{job.command} --step {failed[1]}")] if failed else [])

    def conclude(self) -> str:
        return f"{super().conclude()}; a crash at {self.counts['steps']:,} steps"


class SimulatedBackups(SimulatedMoves):
    name, share = "backup-sim", 5
    KINDS = ["run with backups"]
    SHAPES = tuple(f"{shape} --backups"
                   for shape in ("", " --centers 3 --replicas 3", " --topics --moves", " --replicas 3 --topics --moves"))
    SWEEPS = ("backup", "restore", "backup --centers 3 --replicas 3 --topics", "restore --replicas 3 --topics")
    required = len(SHAPES) + len(SWEEPS)


class RaftAsserts(Seeded):
    name, share = "raft-asserts", 5
    SEEDS_PER_JOB = 5
    required = 2

    def builds(self) -> list[str]:
        return ["scripts/raft_asserts.sh --build-only"]

    def jobs(self) -> Iterator[Job]:
        flags = "--only test"
        while not self.skips:
            yield Job(f"scripts/raft_asserts.sh --no-build {flags}", f"scripts/raft_asserts.sh {flags}")
            first = self.fresh_seed()
            flags = f"--only sim --seeds {first}..{first + self.SEEDS_PER_JOB - 1}"

    def read(self, job: Job, output: str, code: int | None) -> list[Failure]:
        self.counts["runs"] += 2 * self.SEEDS_PER_JOB * (code == 0 and "baton_sim" in output)
        return first_line(r"seed \d+: |.*: FAILED:|.*Assertion", job, output, code)

    def conclude(self) -> str:
        if self.skips:
            return "skipped: C-Raft's source cannot be had"
        return f"the driver's tests and {self.counts['runs']:,} runs with 3 and 5 centers"


class Restores(Seeded):
    """The simulation's seeds restore no center. The ledger's model and a simulated cluster of its own do."""
    name, share = "restores", 5
    PROGRAMS = ("ledger_model_test", "center_service_test")
    required: int | None = len(PROGRAMS)

    def builds(self) -> list[str]:
        return self.release(*self.PROGRAMS)

    def jobs(self) -> Iterator[Job]:
        for program, case in itertools.cycle(zip(self.PROGRAMS, ("*through restores", "restores repeat no*"))):
            yield Job(f"BATON_SEED={self.fresh_seed()} {shlex.quote(str(self.bin / program))} '{case}'", name=program)

    def read(self, job: Job, output: str, code: int | None) -> list[Failure]:
        return self.count("runs", output.count("All tests passed"), job, code) + first_line(".*: FAILED:", job, output, code)

    def conclude(self) -> str:
        return f"{self.counts['runs']:,} runs"


class LongRandom(Restores):
    """CI runs only the first seeds of these programs."""
    name, share = "long-random", 15
    PROGRAMS = ("cluster_sim_test", "ledger_model_test")
    required = None

    def jobs(self) -> Iterator[Job]:
        for program in self.PROGRAMS:
            yield Job(f"BATON_SLOW=1 {shlex.quote(str(self.bin / program))}", name=program)

    def conclude(self) -> str:
        return f"{self.counts['runs']} test programs with their full number of seeds"


class EveryStep(Seeded):
    """The seed chooses where a stride begins, so fresh seeds reach every operation."""
    name, share = "every-step", 15
    STRIDES = {"payload": 23, "ledger": 23, "log": 7, "leveldb": 47, "trio": 47}
    required = len(STRIDES)

    def builds(self) -> list[str]:
        return self.release("store_recovery_test", "trio_recovery_test")

    def jobs(self) -> Iterator[Job]:
        for sweep, stride in itertools.cycle(self.STRIDES.items()):
            yield self.with_release(f"scripts/every_step.sh --jobs 1 --only {sweep} --stride {stride} --seed {self.fresh_seed()}", sweep)

    def read(self, job: Job, output: str, code: int | None) -> list[Failure]:
        rows = re.findall(r"^[a-z]+(?: +\d+){3}((?: +\d+){4}) +\d+ +[\d.]+$", output, re.MULTILINE)
        return self.count("faults", sum(map(int, "".join(rows).split())), job, code) + first_line('"', job, output, code)

    def conclude(self) -> str:
        return f"{self.counts['faults']:,} crashes and I/O errors in {self.ended} sweeps"


class Damage(Seeded):
    """The seed chooses where the stride begins, so fresh seeds reach every case."""
    name, share = "damage", 10
    STRIDE = 3001
    required = 1

    def builds(self) -> list[str]:
        return self.release("damage_test")

    def jobs(self) -> Iterator[Job]:
        while True:
            yield self.with_release(f"scripts/damage.sh --stride {self.STRIDE} --fsck 1 --seed {self.fresh_seed()}")

    def read(self, job: Job, output: str, code: int | None) -> list[Failure]:
        tried = re.findall(r"^\D+ (\d+)(?: +\d+){6}$", output, re.MULTILINE)
        return self.count("cases", sum(map(int, tried)), job, code) + first_line("MISSED ", job, output, code)

    def conclude(self) -> str:
        return f"{self.counts['cases']:,} damaged directories in {self.ended} sweeps"


class Fuzz(Seeded):
    name, share = "fuzz", 20

    def __init__(self, plan: Plan) -> None:
        super().__init__(plan)
        self.targets = subprocess.run(["scripts/fuzz.sh", "--list"], stdout=subprocess.PIPE, text=True, check=True).stdout.split()
        self.required = len(self.targets)

    def builds(self) -> list[str]:
        return ["scripts/fuzz.sh --build-only all"]

    def jobs(self) -> Iterator[Job]:
        # The share is enough for two rounds, so the first has time to spare.
        seconds = max(1, int(min(self.own_seconds() / len(self.targets), self.plan.seconds) / 2))
        for target in itertools.cycle(self.targets):
            flags = f"BATON_FUZZ_FLAGS=-seed={self.fresh_seed()}"
            yield Job(f"{flags} scripts/fuzz.sh --no-build {target} {seconds}", f"{flags} scripts/fuzz.sh {target} {seconds}",
                      seconds + 300, target)

    def read(self, job: Job, output: str, code: int | None) -> list[Failure]:
        failures = first_line(r"\w+ FAILED: ", job, output, code)
        if failures and (repeat := re.search("repeat it with: (.*)", output)):
            failures[0].repeat = repeat[1]
        return failures + self.count("inputs", sum(map(int, re.findall(r"(\d+) executions", output))), job, code)

    def conclude(self) -> str:
        return f"{self.counts['inputs']:,} inputs to {min(self.ended, len(self.targets))} of {self.required} targets"


class Planted(Seeded):
    name, share = "planted", 15

    def __init__(self, plan: Plan) -> None:
        super().__init__(plan)
        self.programs = {patch.stem: (re.findall(r"^Program: (\S+)", patch.read_text(), re.MULTILINE) or ["baton_sim"])[0]
                         for patch in sorted(Path("tests/planted").glob("*.patch"))}

    def builds(self) -> list[str]:
        return self.release(*sorted({program for bug, program in self.programs.items() if self.states.get(bug) not in DONE}))

    def jobs(self) -> Iterator[Job]:
        for bug in self.random.sample(list(self.programs), len(self.programs)):
            seeds = f"--seeds {self.fresh_seed()}..{1 << 32}"
            command = f"tests/planted/plant.py --build {shlex.quote(str(self.bin.parent))} --kept {seeds} {bug}"
            # scripts/planted.sh would rewrite patches.
            yield Job(command, " && ".join([*self.release(self.programs[bug]), command]), name=bug)

    def read(self, job: Job, output: str, code: int | None) -> list[Failure]:
        found = len(re.findall(r"^\w+: found by ", output, re.MULTILINE))
        return self.count("bug found", found, job, code) + first_line(r"\w+: (MISSED|BROKEN)", job, output, code)

    def conclude(self) -> str:
        return f"{self.counts['bug found']} found of {self.ended} planted"


class Gcc(Seeded):
    """The library's user needs a build without sanitizers, so scripts/test.sh cannot run it with g++."""
    name, share = "gcc", 2
    packages = ("test",)

    def builds(self) -> list[str]:
        return [f"CXX=g++-12 cmake -B build/gcc -DBATON_WERROR=ON && cmake --build build/gcc --parallel {self.plan.cores}",
                *self.release("baton_product")]

    def jobs(self) -> Iterator[Job]:
        for build in (Path("build/gcc").absolute(), self.bin.parent):
            folder = shlex.quote(str(build))
            yield Job(f"BATON_BIN={folder}/bin tests/integration/installed_client/installed_client_test.py "
                      f"{folder} client/example clang++-19 ''")

    def conclude(self) -> str:
        return "the product from cmake without a preset, with g++ 12; either library with either compiler"
