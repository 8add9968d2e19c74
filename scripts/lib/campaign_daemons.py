"""The parts of a campaign that run real daemons."""
import os
import re
import shlex
import subprocess
from collections.abc import Iterator
from pathlib import Path

import daemon_cases
from campaign_parts import Plan, Seeded, first_line
from campaign_progress import State
from campaign_runner import Failure, Job
from releases import RELEASES


class ThreadSanitizer(Seeded):
    name, waits = "tsan", True
    packages = ("test", "rig", "image", "package", "archive")
    WITH_THREADS = shlex.quote("^(integration/|unit/(client|exec|net|storage)_test$)")
    # These build or inspect, and run nothing that was built with TSan.
    WITHOUT = re.compile("integration/(clone|public_headers|page_(build|filter|log|sources))")

    def __init__(self, plan: Plan) -> None:
        super().__init__(plan)
        self.tests: list[str] = []
        self.skipped: set[str] = set()  # ctest exits with 0 for these

    def builds(self) -> list[str]:
        return [f"scripts/tsan.sh --build-only -R {self.WITH_THREADS}"]

    def jobs(self) -> Iterator[Job]:
        listed = subprocess.run(f"scripts/tsan.sh --no-build -N -R {self.WITH_THREADS}", shell=True, stdout=subprocess.PIPE, text=True)
        self.tests = [test for test in re.findall(r"Test +#\d+: (\S+)", listed.stdout) if not self.WITHOUT.fullmatch(test)]
        self.counts.update(left_out=len(re.findall("^skipped: ", listed.stdout, re.MULTILINE)))
        for test in self.random.sample(self.tests, len(self.tests)):
            yield Job(f"scripts/tsan.sh --no-build -R '^{test}$'", f"scripts/tsan.sh -R '^{test}$'", name=test)

    def read(self, job: Job, output: str, code: int | None) -> list[Failure]:
        passed, skipped = (len(re.findall(rf"Test +#\d+: .*{verdict} ", output)) for verdict in ("Passed", "Skipped"))
        self.counts.update(passed=passed, skipped=skipped)
        if skipped:
            self.skipped.add(job.name)
        failed = re.search(r"^\s*\d+ - (.*)", output.partition("The following tests FAILED:")[2], re.MULTILINE)
        return [Failure(failed[1], job.repeat)] if failed and code else self.count("test", passed + skipped, job, code)

    def record(self, job: Job, state: State) -> None:
        super().record(job, State.SKIPPED if state == State.PASSED and job.name in self.skipped else state)

    def conclude(self) -> str:
        return (f"{self.counts['passed']} passed and {self.counts['skipped']} skipped of {len(self.tests)} tests with threads; "
                f"its logs name {self.counts['left_out']} left out")


class GoBack(Seeded):
    name, waits = "go-back", True
    packages = ("test",)

    def __init__(self, plan: Plan) -> None:
        super().__init__(plan)
        self.releases: list[str] = []

    def builds(self) -> list[str]:
        return [*self.release("baton_product"), "scripts/go_back.sh --build-only"]

    def jobs(self) -> Iterator[Job]:
        yield self.with_release("scripts/go_back.sh", "all releases")

    def read(self, job: Job, output: str, code: int | None) -> list[Failure]:
        self.releases = re.findall(r"^Going back to (\S+)", output, re.MULTILINE)
        return self.count("release", len(self.releases), job, code) + first_line(".*: FAILED", job, output, code)

    def conclude(self) -> str:
        return f"the real programs of {', '.join(self.releases) or 'no release'}"


class Upgrade(GoBack):
    name = "upgrade"

    def jobs(self) -> Iterator[Job]:
        for release in reversed(RELEASES):
            yield self.with_release(f"scripts/upgrade.sh {release.version}", release.version)

    def read(self, job: Job, output: str, code: int | None) -> list[Failure]:
        tasks = sum(int(count.replace(",", "")) for count in re.findall(r"^([\d,]+) tasks: ", output, re.MULTILINE))
        return self.count("tasks", tasks, job, code) + first_line(".*: FAILED", job, output, code)

    def conclude(self) -> str:
        return f"{self.counts['tasks']:,} tasks while going back and forth from {self.ended} releases"


class Centers(Seeded):
    """CI leaves out the slow cases of these scripts."""
    name, waits = "centers", True
    packages: tuple[str, ...] = ("test", "rig")

    def builds(self) -> list[str]:
        return self.release("baton_product")

    def jobs(self) -> Iterator[Job]:
        for script in sorted(Path(f"tests/integration/{self.name}").glob("*_test.py")):
            yield self.with_release(f"BATON_SLOW=1 {script}", script.name)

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


class Moves(Centers):
    name = "moves"

    def builds(self) -> list[str]:
        return [*super().builds(), "scripts/go_back.sh --build-only"]

    def conclude(self) -> str:
        return f"{self.counts['cases']} cases that drain, repair and balance real managers"


class Backup(Centers):
    name = "backup"

    def conclude(self) -> str:
        return f"{self.counts['cases']} cases that back up and restore real clusters"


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


class Push(Centers):
    name = "push"
    packages = ("test", "node")

    def conclude(self) -> str:
        return f"{self.counts['cases']} cases with tasks sent to web services"


class Schedules(Centers):
    name = "schedules"

    def conclude(self) -> str:
        return f"{self.counts['cases']} cases with schedules and time zones"


class Amqp(Centers):
    name = "amqp"
    packages = ("test", "amqp", "node")

    def conclude(self) -> str:
        return f"{self.counts['cases']} cases with AMQP clients, at Baton and at RabbitMQ"


class Outbox(Centers):
    name = "outbox"
    packages = ("test", "rig", "node", "client-runtimes")

    def conclude(self) -> str:
        return f"{self.counts['cases']} cases with the outbox in a real PostgreSQL"


class Packages(Centers):
    """Each script runs on the oldest and on the newest runtimes at the same time, since its cases mostly wait."""
    name = "packages"
    packages = ("test", "lint", "node", "client-runtimes")

    def jobs(self) -> Iterator[Job]:
        for script in ("cases_test.py", "own_test.py"):
            yield self.with_release(f"BATON_SLOW=1 tests/integration/packages/runtimes.py {script}", script)

    def conclude(self) -> str:
        return f"{self.counts['cases']} cases with the packages for Python and JavaScript"


class Django(Centers):
    """Its folder has another name, because Python would take a folder `django` on the tests' path for Django itself."""
    name = "django"
    packages = ("test", "django")

    def jobs(self) -> Iterator[Job]:
        for script in ("backend_test.py", "guide_test.py"):
            yield self.with_release(f"BATON_SLOW=1 tests/integration/django_tasks/{script}", script)

    def conclude(self) -> str:
        return f"{self.counts['cases']} cases with a Django project"


class Deployment(Centers):
    name = "deployment"
    packages: tuple[str, ...] = ("test", "rig", "image", "container-tools")

    def conclude(self) -> str:
        return f"{self.counts['cases']} cases with units, images, Compose and Kubernetes"


class Manual(Centers):
    name = "manual"
    packages = (*Deployment.packages, "node", "archive", "package")

    def builds(self) -> list[str]:
        return [*super().builds(), "scripts/go_back.sh --build-only 0.3.0"]

    def conclude(self) -> str:
        return f"{self.counts['cases']} cases that follow the README, the guides and the runbooks"


class Systemd(Centers):
    """Its script installs User Mode Linux, so that a machine without that package skips only this part."""
    name = "systemd"
    packages: tuple[str, ...] = ("rig", "package")
    requests = "no request was counted"

    def builds(self) -> list[str]:
        return [*super().builds(), f"scripts/go_back.sh --build-only {RELEASES[-1].version}"]

    def jobs(self) -> Iterator[Job]:
        yield self.with_release(f"scripts/rehearse.sh {self.name}", "upgrade")

    def read(self, job: Job, output: str, code: int | None) -> list[Failure]:
        if found := re.search(r"^\d+ of .* requests failed.*", output, re.MULTILINE):
            self.requests = found[0]
        return super().read(job, output, code)

    def conclude(self) -> str:
        return f"{self.counts['cases']} cases; in the upgrade from {RELEASES[-1].version}, {self.requests}"


class Rollout(Systemd):
    name = "rollout"
    packages = Deployment.packages


class AddressSanitizer(Centers):
    """Runs the cases that CI leaves out with CI's programs. Each campaign takes as many as its time allows."""
    name, share = "asan", 2
    packages = ("test", "rig", "image", "node", "django")
    # These need the speed of an optimised build, or a RabbitMQ to compare with.
    WITHOUT = re.compile(r"(crowds?|pool|scripts|clients)_test\.py|under_full_load")

    def builds(self) -> list[str]:
        own = [] if os.environ.get("BATON_ASAN_BIN") else ["cmake --preset ci && scripts/lib/build.py build/ci baton_for_scripts"]
        return [*own, "scripts/go_back.sh --build-only 0.1.0 0.2.0"]

    def jobs(self) -> Iterator[Job]:
        programs = shlex.quote(os.path.abspath(os.environ.get("BATON_ASAN_BIN") or "build/ci/bin"))
        names: list[str] = []
        for script in daemon_cases.scripts():
            file = f"{script.area}/{script.path.name}"
            # The cases of a deployment build on each other, and those of the packages and of Django share an installation.
            whole = script.left and script.area in ("deployment", "packages", "django_tasks")
            names += [file] if whole else [f"{file} {case}" for case in script.left]
        for name in self.random.sample(names, len(names)):
            if not self.WITHOUT.search(name):
                yield Job(f"BATON_BIN={programs} BATON_SLOW=1 tests/integration/{name}", name=name)

    def conclude(self) -> str:
        return f"{self.counts['cases']} cases with real daemons under ASan and UBSan"


class Fresh(Seeded):
    name, alone = "fresh", True
    packages = ("fresh",)
    COMMAND, SECONDS_MAX = "scripts/run.sh", 1800

    def jobs(self) -> Iterator[Job]:
        yield Job(f"scripts/fresh.sh {self.COMMAND}", seconds_max=self.SECONDS_MAX, name=self.COMMAND)

    def conclude(self) -> str:
        return f"{self.COMMAND} on a bare Debian"


class FreshTest(Fresh):
    name, on_request = "fresh-test", True
    COMMAND, SECONDS_MAX = "scripts/test.sh", 5400
