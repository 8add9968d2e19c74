"""Runs the jobs of a campaign's parts on all cores until the time is over, and leaves no process behind."""
import contextlib
import ctypes
import itertools
import os
import re
import signal
import tempfile
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path

from campaign_progress import BUILD, DONE, FAILING, URGENT, State, States

POLL_SECONDS = 0.05
STOP_SECONDS = 5.0  # between SIGTERM and SIGKILL
FAILURES_MAX = 20  # then a part leaves its time to the others
EXIT_SKIPPED = 77  # together with a line "skipped: why"
PR_SET_CHILD_SUBREAPER = 36


@dataclass
class Job:
    command: str  # for bash, in the root of the tree
    repeat: str = ""  # the command for a person, if that is another
    seconds_max: float = 1500.0  # after which it has hung
    name: str = ""  # of a required job; the same in every campaign


@dataclass
class Failure:
    what: str
    repeat: str
    log: Path | None = None


class Part:
    """One kind of check: what it builds, its jobs, and what came of them."""
    name = ""
    share = 1.0  # of the time, relative to the other parts
    required: int | None = None  # If its jobs never run out: how many of the first a round needs. Otherwise it needs all.
    waits = False  # its jobs mostly wait and depend on timing, so they run beside those that compute
    alone = False  # its jobs use all cores, so they run first and nothing runs beside them
    on_request = False  # it runs only if --only names it, and is never cut off

    def __init__(self) -> None:
        self.ended = 0
        self.cut_off = 0
        self.seconds = 0.0
        self.failures: list[Failure] = []
        self.skips: list[str] = []
        self.states: States = {}
        self.queue: list[Job] = []  # required jobs that have not started
        self.later: Iterator[Job] = iter(())  # those that follow the required ones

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

    def line_up(self) -> None:
        """Queues the required jobs. Call it after the builds."""
        self.later = self.jobs()
        required = list(itertools.islice(self.later, self.required))
        for number, job in enumerate(required, 1):
            job.name = job.name or f"job {number}"
        states = {job.name: self.states.get(job.name, State.NOT_RUN) for job in required}
        if not states:
            self.failures.append(Failure("it has no jobs", f"scripts/campaign.sh --only {self.name}"))
        self.states.clear()
        self.states.update(states or {BUILD: State.FAILED})
        self.queue = sorted((job for job in required if self.required or states[job.name] not in DONE),
                            key=lambda job: list(State).index(states[job.name]))

    def next_job(self) -> Job | None:
        if self.queue:
            return self.queue.pop(0)
        return next(self.later, None)

    def record(self, job: Job, state: State) -> None:
        before = self.states.get(job.name)
        if before and (state != State.CUT_OFF or before == State.NOT_RUN):
            self.states[job.name] = State.FAILED_AGAIN if state == State.FAILED and before in FAILING else state

    @property
    def next_state(self) -> State | None:
        return self.states[self.queue[0].name] if self.queue else None

    @property
    def owed(self) -> list[str]:
        return [name for name, state in self.states.items() if state not in DONE]

    @property
    def has_work(self) -> bool:
        return bool(self.required or self.owed or not self.states)

    @property
    def result(self) -> str:
        if self.failures or any(state in FAILING for state in self.states.values()):
            return "FAILED"
        if self.owed or not self.states:
            return "unfinished"
        return "skipped" if State.SKIPPED in self.states.values() else "ok"


@dataclass
class Running:
    part: Part
    job: Job
    log: Path
    is_build: bool
    began: float = field(default_factory=time.monotonic)
    stopped_at: float | None = None
    hung: bool = False

    @property
    def may_overrun(self) -> bool:
        return self.part.on_request or self.part.states.get(self.job.name) in URGENT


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

    def __init__(self, logs: Path, cores: int, save_progress: Callable[[], None]) -> None:
        self.logs, self.cores, self.save_progress = logs, cores, save_progress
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
                self.step()

    def run(self, parts: list[Part], seconds: float) -> None:
        """Jobs that still run at the end are cut off, and count neither as passed nor as failed."""
        until = time.monotonic() + seconds
        parts = [part for part in parts if not part.failures]
        for built in parts:
            built.line_up()
        while not self.interrupted and (left := until - time.monotonic()) > 0:
            while part := self.choose(parts, left):
                if job := part.next_job():
                    self.started[part] += 1
                    self.start(part, job)
                else:
                    parts.remove(part)
            if not self.running:
                break
            self.step()
        for run in self.running.values():
            if run.may_overrun and not self.interrupted:
                print(f"The time is over. Waiting for {run.part.name}: {run.job.name}", flush=True)
        while self.running:
            self.step(time_is_over=True)

    def choose(self, parts: list[Part], seconds_left: float) -> Part | None:
        """The part that is most urgent, or else furthest behind its share, among those that have room and time for a job."""
        waiting = sum(run.part.waits for run in self.running.values())

        def has_room(part: Part) -> bool:
            if part.alone or any(run.part.alone for run in self.running.values()):
                return not self.running
            if part.waits:
                return waiting < max(1, self.cores // 2) or len(self.running) < self.cores
            return len(self.running) - waiting < self.cores

        def usual_seconds(part: Part) -> float:
            return part.seconds / part.ended if part.ended else 30.0

        def used(part: Part) -> float:
            return (part.seconds + usual_seconds(part) * sum(run.part is part for run in self.running.values())) / part.share

        def order(part: Part) -> tuple[float, ...]:
            # An endless part keeps its share even if one of its jobs keeps failing.
            comes_last = part.next_state == State.FAILED_AGAIN and not part.required
            return comes_last, not part.alone, part.waits, part.next_state not in URGENT, used(part), part.next_state != State.NOT_RUN

        ready = [part for part in parts if has_room(part) and len(part.failures) < FAILURES_MAX
                 and (not part.ended or usual_seconds(part) < seconds_left)]
        return min(ready, key=order) if ready else None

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

    def step(self, time_is_over: bool = False) -> None:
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
                if self.interrupted or run.hung or (time_is_over and not run.may_overrun):
                    run.stopped_at = now
                    send(signal.SIGTERM, [-pid])
            elif now > run.stopped_at + STOP_SECONDS:
                send(signal.SIGKILL, [pid, *descendants(pid)])

    def finish(self, run: Running, status: int) -> None:
        part, job = run.part, run.job
        code = status if run.stopped_at is None else None
        output = run.log.read_text(errors="replace")
        failures = [] if run.is_build else part.read(job, output, code)
        skips = re.findall("^skipped: .*", output, re.MULTILINE) if code == EXIT_SKIPPED else []
        if run.hung:
            failures.append(Failure(f"no end within {job.seconds_max:.0f} s", job.repeat or job.command))
        elif code and not failures and not skips:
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
            part.skips += skips
            if failures:
                part.record(job, State.FAILED)
            elif code is not None:
                part.record(job, State.SKIPPED if skips else State.PASSED)
            elif not self.interrupted:
                part.record(job, State.CUT_OFF)
        elif failures:
            part.states[BUILD] = State.FAILED
        self.save_progress()
