"""The parts of a campaign. Each cuts the work of one script into jobs for one core, and reads what they print."""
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

from campaign_runner import Failure, Job, Part
from simulation import EXPECTED_FROM_RUNS, EXPECTED_FROM_SPECIAL_RUNS, SPECIAL_RUNS, Sum


@dataclass
class Plan:
    seed: int
    seconds: float
    cores: int
    shares: float  # of all chosen parts that compute


class Seeded(Part):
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

    def with_release(self, command: str) -> Job:
        return Job(f"BATON_BIN={shlex.quote(str(self.bin))} {command}", command)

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
    SHAPES = ("", "", " --centers 3", " --replicas 3", " --replicas 3 --topics", " --centers 5", " --centers 3 --replicas 3",
              " --topics", " --centers 3 --replicas 3 --topics")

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
        shape = "".join(re.findall(r" --(?:centers \d|replicas \d|topics)", job.command))
        return (self.count("runs", piece.get("runs", 0), job, code)
                + [Failure(line, f"scripts/sim.sh --seed {seed}{shape}") for seed, line in sorted(firsts.items())])

    def conclude(self) -> str:
        done = f"{self.counts['runs']:,} runs from seed {self.plan.seed}"
        if self.counts["runs"] < EXPECTED_FROM_RUNS:
            return f"{done}, too few to require the seldom events"
        if never := self.sum.never_happened():
            self.failures.append(Failure(f"never happened: {', '.join(never)}",
                                         f"scripts/sim.sh --seeds {self.plan.seed}..{self.next_seed - 1}"))
        too_few = [kind for kind in SPECIAL_RUNS.values() if self.sum.sometimes[kind] < EXPECTED_FROM_SPECIAL_RUNS]
        return f"{done}, seldom events required" + (f", except those of a {' or a '.join(too_few)}" if too_few else "")


class RaftAsserts(Seeded):
    """Passes where C-Raft's source cannot be had, and says so."""
    name, share = "raft-asserts", 5
    SEEDS_PER_JOB = 5
    SKIP = "|| [ $? = 77 ]"
    required = 2

    def builds(self) -> list[str]:
        return [f"scripts/raft_asserts.sh --build-only {self.SKIP}"]

    def jobs(self) -> Iterator[Job]:
        flags = "--only test"
        while not self.counts["skipped"] or self.ended < self.required:
            yield Job(f"scripts/raft_asserts.sh --no-build {flags} {self.SKIP}", f"scripts/raft_asserts.sh {flags}")
            first = self.fresh_seed()
            flags = f"--only sim --seeds {first}..{first + self.SEEDS_PER_JOB - 1}"

    def read(self, job: Job, output: str, code: int | None) -> list[Failure]:
        self.counts["skipped"] += output.startswith("skipped: ")
        self.counts["runs"] += 2 * self.SEEDS_PER_JOB * (code == 0 and "baton_sim" in output)
        return first_line(r"seed \d+: |.*: FAILED:|.*Assertion", job, output, code)

    def conclude(self) -> str:
        if self.counts["skipped"]:
            return "skipped: C-Raft's source cannot be had"
        return f"the driver's tests and {self.counts['runs']:,} runs with 3 and 5 centers"


class Restores(Seeded):
    """The simulation's seeds restore no center. The ledger's model and a simulated cluster of its own do."""
    name, share = "restores", 5
    PROGRAMS = ("ledger_model_test", "center_service_test")
    required = len(PROGRAMS)

    def builds(self) -> list[str]:
        return self.release(*self.PROGRAMS)

    def jobs(self) -> Iterator[Job]:
        for program, case in itertools.cycle(zip(self.PROGRAMS, ("*through restores", "restores repeat no*"))):
            yield Job(f"BATON_SEED={self.fresh_seed()} {shlex.quote(str(self.bin / program))} '{case}'")

    def read(self, job: Job, output: str, code: int | None) -> list[Failure]:
        return self.count("runs", output.count("All tests passed"), job, code) + first_line(".*: FAILED:", job, output, code)

    def conclude(self) -> str:
        return f"{self.counts['runs']:,} runs"


class EveryStep(Seeded):
    """The seed chooses where a stride begins, so fresh seeds reach every operation."""
    name, share = "every-step", 15
    STRIDES = {"payload": 23, "ledger": 23, "log": 7, "leveldb": 47, "trio": 47}
    required = len(STRIDES)

    def builds(self) -> list[str]:
        return self.release("store_recovery_test", "trio_recovery_test")

    def jobs(self) -> Iterator[Job]:
        for sweep, stride in itertools.cycle(self.STRIDES.items()):
            yield self.with_release(f"scripts/every_step.sh --jobs 1 --only {sweep} --stride {stride} --seed {self.fresh_seed()}")

    def read(self, job: Job, output: str, code: int | None) -> list[Failure]:
        rows = re.findall(r"^[a-z]+(?: +\d+){3}((?: +\d+){4}) +\d+ +[\d.]+$", output, re.MULTILINE)
        return self.count("faults", sum(map(int, "".join(rows).split())), job, code) + first_line('"', job, output, code)

    def conclude(self) -> str:
        return f"{self.counts['faults']:,} crashes and I/O errors in {self.ended} sweeps"


class Damage(Seeded):
    """The seed chooses where the stride begins, so fresh seeds reach every case."""
    name, share = "damage", 10
    STRIDE = 3001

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
                      seconds + 300)

    def read(self, job: Job, output: str, code: int | None) -> list[Failure]:
        failures = first_line(r"\w+ FAILED: ", job, output, code)
        if failures and (repeat := re.search("repeat it with: (.*)", output)):
            failures[0].repeat = repeat[1]
        return failures + self.count("inputs", sum(map(int, re.findall(r"(\d+) executions", output))), job, code)

    def conclude(self) -> str:
        return f"{self.counts['inputs']:,} inputs to {min(self.ended, self.required)} of {self.required} targets"


class Planted(Seeded):
    """Draws from the bugs that the simulation finds and from those of one other program, which is all that it has to build."""
    name, share = "planted", 15

    def __init__(self, plan: Plan) -> None:
        super().__init__(plan)
        self.programs = {patch.stem: (re.findall(r"^Program: (\S+)", patch.read_text(), re.MULTILINE) or ["baton_sim"])[0]
                         for patch in sorted(Path("tests/planted").glob("*.patch"))}
        self.chosen = ("baton_sim", self.random.choice(sorted(set(self.programs.values()) - {"baton_sim"})))

    def builds(self) -> list[str]:
        return self.release(*self.chosen)

    def jobs(self) -> Iterator[Job]:
        bugs = [name for name, program in self.programs.items() if program in self.chosen]
        for bug in self.random.sample(bugs, len(bugs)):
            seeds = f"--seeds {self.fresh_seed()}..{1 << 32}"
            command = f"tests/planted/plant.py --build {shlex.quote(str(self.bin.parent))} --kept {seeds} {bug}"
            yield Job(command, " && ".join([*self.builds(), command]))  # scripts/planted.sh would rewrite patches

    def read(self, job: Job, output: str, code: int | None) -> list[Failure]:
        found = len(re.findall(r"^\w+: found by ", output, re.MULTILINE))
        return self.count("bug found", found, job, code) + first_line(r"\w+: (MISSED|BROKEN)", job, output, code)

    def conclude(self) -> str:
        return f"{self.counts['bug found']} found of {self.ended} planted, a sample of {len(self.programs)}"


class ThreadSanitizer(Seeded):
    name, waits = "tsan", True
    WITH_THREADS = shlex.quote("^(integration/|unit/(client|exec|net|storage)_test$)")
    # These build or inspect, and run nothing that was built with TSan.
    WITHOUT = re.compile("integration/(clone|public_headers|page_(build|filter|log|sources))")

    def __init__(self, plan: Plan) -> None:
        super().__init__(plan)
        self.tests: list[str] = []

    def builds(self) -> list[str]:
        return [f"scripts/tsan.sh --build-only -R {self.WITH_THREADS}"]

    def jobs(self) -> Iterator[Job]:
        listed = subprocess.run(f"scripts/tsan.sh --no-build -N -R {self.WITH_THREADS}", shell=True, stdout=subprocess.PIPE, text=True)
        self.tests = [test for test in re.findall(r"Test +#\d+: (\S+)", listed.stdout) if not self.WITHOUT.fullmatch(test)]
        self.counts.update(left_out=len(re.findall("^skipped: ", listed.stdout, re.MULTILINE)))
        for test in self.random.sample(self.tests, len(self.tests)):
            yield Job(f"scripts/tsan.sh --no-build -R '^{test}$'", f"scripts/tsan.sh -R '^{test}$'")

    def read(self, job: Job, output: str, code: int | None) -> list[Failure]:
        passed, skipped = (len(re.findall(rf"Test +#\d+: .*{verdict} ", output)) for verdict in ("Passed", "Skipped"))
        self.counts.update(passed=passed, skipped=skipped)
        failed = re.search(r"^\s*\d+ - (.*)", output.partition("The following tests FAILED:")[2], re.MULTILINE)
        return [Failure(failed[1], job.repeat)] if failed and code else self.count("test", passed + skipped, job, code)

    def conclude(self) -> str:
        return (f"{self.counts['passed']} passed and {self.counts['skipped']} skipped of {len(self.tests)} tests with threads; "
                f"its logs name {self.counts['left_out']} left out")

    @property
    def result(self) -> str:
        return super().result if self.failures or self.counts["passed"] else "NOT RUN"


class GoBack(Seeded):
    name, waits = "go-back", True

    def __init__(self, plan: Plan) -> None:
        super().__init__(plan)
        self.releases: list[str] = []

    def builds(self) -> list[str]:
        return [*self.release("baton_product"), "scripts/go_back.sh --build-only"]

    def jobs(self) -> Iterator[Job]:
        yield self.with_release("scripts/go_back.sh")

    def read(self, job: Job, output: str, code: int | None) -> list[Failure]:
        self.releases = re.findall(r"^Going back to (\S+)", output, re.MULTILINE)
        return self.count("release", len(self.releases), job, code) + first_line(".*: FAILED", job, output, code)

    def conclude(self) -> str:
        return f"the real programs of {', '.join(self.releases) or 'no release'}"


class Upgrade(GoBack):
    name = "upgrade"
    FROM = ("0.2.0", "0.1.0")
    required = len(FROM)

    def jobs(self) -> Iterator[Job]:
        for release in self.FROM:
            yield self.with_release(f"scripts/upgrade.sh {release}")

    def read(self, job: Job, output: str, code: int | None) -> list[Failure]:
        tasks = sum(int(count.replace(",", "")) for count in re.findall(r"^([\d,]+) tasks: ", output, re.MULTILINE))
        return self.count("tasks", tasks, job, code) + first_line(".*: FAILED", job, output, code)

    def conclude(self) -> str:
        return f"{self.counts['tasks']:,} tasks while going back and forth from {' and '.join(self.FROM)}"


class Centers(Seeded):
    """CI leaves out the slow cases of these scripts."""
    name, waits = "centers", True

    def __init__(self, plan: Plan) -> None:
        super().__init__(plan)
        self.scripts = sorted(Path(f"tests/integration/{self.name}").glob("*_test.py"))
        self.required = len(self.scripts)

    def builds(self) -> list[str]:
        return self.release("baton_product")

    def jobs(self) -> Iterator[Job]:
        for script in self.scripts:
            yield self.with_release(f"BATON_SLOW=1 {script}")

    def read(self, job: Job, output: str, code: int | None) -> list[Failure]:
        passed = len(re.findall(r": ok \([\d.]+ s\)$", output, re.MULTILINE))
        return self.count("cases", passed, job, code) + first_line(".*: FAILED", job, output, code)

    def conclude(self) -> str:
        return f"{self.counts['cases']} cases with several real centers"


class Copies(Centers):
    name = "copies"

    def builds(self) -> list[str]:
        return [*self.release("baton_product", "baton_load", "baton_judge"), "scripts/go_back.sh --build-only 0.1.0"]

    def conclude(self) -> str:
        return f"{self.counts['cases']} cases with three copies at real managers"


class Security(Copies):
    name = "security"

    def conclude(self) -> str:
        return f"{self.counts['cases']} cases with TLS and users at real daemons"


class Topics(Copies):
    name = "topics"

    def builds(self) -> list[str]:
        return [*super().builds(), "scripts/go_back.sh --build-only 0.2.0"]

    def conclude(self) -> str:
        return f"{self.counts['cases']} cases with topics at real daemons"


class Amqp(Centers):
    name = "amqp"

    def conclude(self) -> str:
        return f"{self.counts['cases']} cases with AMQP clients, at Baton and at RabbitMQ"


class Deployment(Centers):
    name = "deployment"

    def conclude(self) -> str:
        return f"{self.counts['cases']} cases with units, images, Compose and Kubernetes"


class Gcc(Seeded):
    """The library's user needs a build without sanitizers, so scripts/test.sh cannot run it with g++."""
    name, share = "gcc", 0.1
    required = 2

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


PARTS: list[type[Seeded]] = [Simulation, RaftAsserts, Restores, EveryStep, Damage, Fuzz, Planted, GoBack, Upgrade, Centers,
                             Copies, Security, Topics, Amqp, Deployment, ThreadSanitizer, Gcc]
