"""Runs the jobs of a campaign's parts on all cores until the time is over, and leaves no process behind."""
import contextlib
import ctypes
import os
import signal
import tempfile
import time
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

POLL_SECONDS = 0.05
STOP_SECONDS = 5.0  # between SIGTERM and SIGKILL
FAILURES_MAX = 20  # then a part leaves its time to the others
PR_SET_CHILD_SUBREAPER = 36


@dataclass
class Job:
    command: str  # for bash, in the root of the tree
    repeat: str = ""  # the command for a person, if that is another
    seconds_max: float = 1500.0  # after which it has hung


@dataclass
class Failure:
    what: str
    repeat: str
    log: Path | None = None


class Part:
    """One kind of check: what it builds, its jobs, and what came of them."""
    name = ""
    share = 1.0  # of the time, relative to the other parts
    required = 1  # jobs that must end for the part to have run; they start before all others
    waits = False  # its jobs mostly wait and depend on timing, so they run beside those that compute

    def __init__(self) -> None:
        self.ended = 0
        self.cut_off = 0
        self.seconds = 0.0
        self.failures: list[Failure] = []

    def builds(self) -> list[str]:
        return []

    def jobs(self) -> Iterator[Job]:
        """Each uses one core. There may be no end of them."""
        raise NotImplementedError

    def read(self, job: Job, output: str, code: int | None) -> list[Failure]:
        """Counts what a job did, and returns the failures that it names. There is no code if it was stopped."""
        return []

    def conclude(self) -> str:
        """Adds the failures that only the sum of all jobs shows, and says what was done."""
        return f"{self.ended} jobs"

    @property
    def result(self) -> str:
        if self.failures:
            return "FAILED"
        return "ok" if self.ended >= self.required else "INCOMPLETE" if self.ended else "NOT RUN"


@dataclass
class Running:
    part: Part
    job: Job
    log: Path
    is_build: bool
    began: float = field(default_factory=time.monotonic)
    stopped_at: float | None = None
    hung: bool = False


def descendants(ancestor: int) -> list[int]:
    children = defaultdict(list)
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError, IndexError):
            children[int(stat.read_bytes().rpartition(b")")[2].split()[1])].append(int(stat.parent.name))
    found = list(children[ancestor])
    for pid in found:
        found += children[pid]
    return found


def send(number: int, pids: list[int]) -> None:
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


class Runner:
    """Adopts the orphans of its jobs, so every process that descends from this one must be a job's."""

    def __init__(self, logs: Path, cores: int) -> None:
        self.logs, self.cores = logs, cores
        self.running: dict[int, Running] = {}
        self.started: dict[Part, int] = defaultdict(int)
        self.interrupted = False

    def __enter__(self) -> "Runner":
        ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, *map(ctypes.c_ulong, (1, 0, 0, 0)))
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            if number != signal.SIGHUP or signal.getsignal(number) != signal.SIG_IGN:  # as nohup leaves it
                signal.signal(number, lambda *_: setattr(self, "interrupted", True))
        # For what stopped jobs leave behind. Some tests run programs as another user.
        self.temporary = tempfile.TemporaryDirectory(prefix="baton-", ignore_cleanup_errors=True)
        os.chmod(self.temporary.name, 0o1777)
        return self

    def __exit__(self, *_: object) -> None:
        until = time.monotonic() + STOP_SECONDS
        while (left := descendants(os.getpid())) and time.monotonic() < until:
            send(signal.SIGKILL, left)
            self.step()
        self.temporary.cleanup()

    def build(self, part: Part) -> None:
        for command in part.builds():
            if self.interrupted or part.failures:
                return
            print(f"{part.name}: {command}", flush=True)
            self.start(part, Job(command, seconds_max=3 * 3600), is_build=True)
            while self.running:
                self.step(stop=self.interrupted)

    def run(self, parts: list[Part], seconds: float) -> None:
        """Jobs that still run at the end are cut off, and count neither as passed nor as failed."""
        until = time.monotonic() + seconds
        sources = {part: part.jobs() for part in parts if not part.failures}
        while not self.interrupted and (left := until - time.monotonic()) > 0:
            while part := self.choose(list(sources), left):
                if job := next(sources[part], None):
                    self.started[part] += 1
                    self.start(part, job)
                else:
                    del sources[part]
            if not self.running:
                break
            self.step()
        while self.running:
            self.step(stop=True)

    def choose(self, parts: list[Part], seconds_left: float) -> Part | None:
        """The part that is furthest behind its share, among those that have room and time for another job."""
        waiting = sum(run.part.waits for run in self.running.values())

        def has_room(part: Part) -> bool:
            if part.waits:
                return waiting < max(1, self.cores // 2) or len(self.running) < self.cores
            return len(self.running) - waiting < self.cores

        def is_due(part: Part) -> bool:
            return self.started[part] < part.required

        def usual_seconds(part: Part) -> float:
            return part.seconds / part.ended if part.ended else 30.0

        def used(part: Part) -> float:
            return (part.seconds + usual_seconds(part) * sum(run.part is part for run in self.running.values())) / part.share

        ready = [part for part in parts if has_room(part)
                 and (is_due(part) or (len(part.failures) < FAILURES_MAX and (not part.ended or usual_seconds(part) < seconds_left)))]
        return min(ready, key=lambda part: (part.waits, not is_due(part), used(part))) if ready else None

    def start(self, part: Part, job: Job, is_build: bool = False) -> None:
        log = self.logs / (f"{part.name}-build.log" if is_build else f"{part.name}-{self.started[part]}.log")
        log.write_text(f"$ {job.command}\n")
        command = ["nice", "-n", "0" if part.waits or is_build else "5", "bash", "-c", job.command]
        files = [(os.POSIX_SPAWN_OPEN, 0, os.devnull, os.O_RDONLY, 0), (os.POSIX_SPAWN_OPEN, 1, str(log), os.O_WRONLY | os.O_APPEND, 0),
                 (os.POSIX_SPAWN_DUP2, 1, 2)]
        environment = {**os.environ, "TMPDIR": self.temporary.name, "PYTHONDONTWRITEBYTECODE": "1"}
        pid = os.posix_spawnp(command[0], command, environment, file_actions=files, setpgroup=0,  # type: ignore[arg-type]
                              setsigdef=(signal.SIGPIPE, signal.SIGXFSZ, signal.SIGHUP, signal.SIGQUIT))
        self.running[pid] = Running(part, job, log, is_build)

    def step(self, stop: bool = False) -> None:
        time.sleep(POLL_SECONDS)
        with contextlib.suppress(ChildProcessError):
            while (ended := os.waitpid(-1, os.WNOHANG))[0]:
                if run := self.running.pop(ended[0], None):
                    send(signal.SIGKILL, [-ended[0]])
                    self.finish(run, os.waitstatus_to_exitcode(ended[1]))
        now = time.monotonic()
        for pid, run in self.running.items():
            if run.stopped_at is None:
                run.hung = now > run.began + run.job.seconds_max
                if stop or run.hung:
                    run.stopped_at = now
                    send(signal.SIGTERM, [-pid])
            elif now > run.stopped_at + STOP_SECONDS:
                send(signal.SIGKILL, [pid, *descendants(pid)])

    def finish(self, run: Running, status: int) -> None:
        part, job = run.part, run.job
        code = status if run.stopped_at is None else None
        failures = [] if run.is_build else part.read(job, run.log.read_text(errors="replace"), code)
        if run.hung:
            failures.append(Failure(f"no end within {job.seconds_max:.0f} s", job.repeat or job.command))
        elif code and not failures:
            how = f"exit {code}" if code > 0 else f"signal {-code}"
            failures.append(Failure(f"the build ended with {how}" if run.is_build else how, job.repeat or job.command))
        for failure in failures:
            failure.log = run.log
            print(f"{part.name} FAILED: {failure.what} ({run.log})", flush=True)
        part.failures += failures
        if not run.is_build:
            part.seconds += time.monotonic() - run.began
            part.ended += code is not None
            part.cut_off += code is None and not run.hung
