"""A cluster of real daemons, and the `baton` program that talks to it."""
import contextlib
import json
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

from tests.harness.daemon import Center, Daemon, door_of, peers_of, set_flag, start
from tests.harness.group import Group
from tests.harness.network import move_to_namespace
from tests.harness.paths import BIN
from tests.harness.ports import reserved_port
from tests.harness.rest import await_ready
from tests.harness.security import AUTH, Security
from tests.harness.shards import Shards
from tests.harness.topics import Topics
from tests.harness.waiting import PATIENCE, await_condition
from tests.harness.watched import check_log, fail_with, problems_in, watched_in

LOW_DISK_FLOOR = ["--disk-free-min", "16MiB"]  # A test machine may have less free space than the default asks for.


class Cluster:
    """Runs daemons in a temporary folder during a `with` block. Tests get one from the fixture `cluster`.

    Leaving the block ends every process that logs into the folder, and fails if one had crashed or has logged a report.

    By default there is a standalone center, which has no --name and no --peers, and the managers m1, m2 and m3. With `centers`,
    `copies`, `tls`, `amqp` or `namespaces`, the centers are a group named c1, c2 and so on, and the managers are told only of c1.
    All daemons then serve HTTP, and a start waits until they are ready.

    copies        the number of copies of each shard; a start waits until all shards are `ok`
    tls           makes certificates; the daemons use them with `tls_flags` unless that is None, and clients log in as admin
    amqp          each manager serves AMQP
    namespaces    each daemon has a network namespace
    http          the daemons around a standalone center serve HTTP too
    start         with False, nothing runs until start() is called
    folder        is used instead of a temporary folder, and is not deleted
    keep          the folder is not deleted
    variables_of  returns what to add to the environment of a daemon, given the folder and the daemon's name
    programs      the folder of the programs
    disk_floor    the flags that say how much of the disk must stay free
    popen         more arguments for the Popen of each daemon, such as `env` or `start_new_session`
    """

    def __init__(self, *, centers: int | None = None, managers: int = 3, copies: int | None = None, tls: bool = False,
                 tls_flags: Sequence[str] | None = AUTH, amqp: bool = False, namespaces: bool = False, http: bool = False,
                 center_arguments: Sequence[str] = (), manager_arguments: Sequence[str] = (), start: bool = True, keep: bool = False,
                 variables_of: Callable[[Path, str], dict[str, str]] | None = None, programs: Path = BIN,
                 folder: Path | None = None, disk_floor: Sequence[str] = LOW_DISK_FLOOR, popen: dict[str, Any] | None = None) -> None:
        self.folder = folder or Path(tempfile.mkdtemp(prefix="baton-test-"))
        self.folder.mkdir(parents=True, exist_ok=True)
        self._is_temporary = folder is None
        self.keep, self.programs = keep, programs
        self._disk_floor, self._popen = disk_floor, popen or {}
        self._copies = copies or (1 if tls or amqp else None)
        self._is_group = bool(centers or self._copies or namespaces)
        self._http = http or self._is_group
        self._center_arguments = [*disk_floor, *(["--replicas", str(self._copies)] if self._copies else []), *center_arguments]
        self._amqp, self._manager_arguments = amqp, list(manager_arguments)
        self._variables_of = variables_of or (lambda folder, name: {})
        self._managers_wanted, self._start, self._namespaces = managers, start, namespaces
        self._pending_tls_flags = tls_flags if tls else None
        self.cleanup = contextlib.ExitStack()  # It is closed when the daemons have ended.

        self.managers: list[Daemon] = []
        self.centers: list[Center] = []
        for name in [f"c{number + 1}" for number in range(centers or 1)] if self._is_group else ["center"]:
            self.new_center(name)
        self.center = self.centers[0]
        self.group, self.shards, self.topics = Group(self), Shards(self), Topics(self)
        if tls:
            self.security = Security(self, len(self.centers), managers, self.cleanup)

    def __enter__(self) -> "Cluster":
        try:
            for number in range(self._managers_wanted):
                self.add_manager(f"m{number + 1}")
            if self._namespaces:
                for daemon in self.daemons():
                    move_to_namespace(daemon)
                self.tell_managers(*(center.address for center in self.centers))
            if self._is_group:
                for center in self.centers:
                    center.peers = peers_of(*self.centers)
            if self._start:
                self.start()
        except BaseException:
            self.__exit__(*sys.exc_info())
            raise
        return self

    def __exit__(self, kind: type | None, error: BaseException | None, *_: object) -> None:
        started = watched_in(self.folder)
        for process in started:
            process.kill(wait=False)
        for process in started:
            process.kill()
        self.cleanup.close()
        problems = problems_in(self.folder)
        passed = kind is None or (isinstance(error, SystemExit) and not error.code)
        if problems or not passed:
            for daemon in self.daemons():
                print(daemon.last_words(), end="", file=sys.stderr)
        if self.keep:
            print(f"kept: {self.folder}", file=sys.stderr)
        elif self._is_temporary:
            shutil.rmtree(self.folder, ignore_errors=True)
        fail_with(problems if passed or not problems else [f"{type(error).__name__}: {error}", *problems])

    def start(self) -> None:
        """Starts each daemon that does not run."""
        if self._pending_tls_flags is not None:
            self.security.log_in(self.security.admin)
            for daemon in self.daemons():
                self.security.protect(daemon, self._pending_tls_flags)
            self._pending_tls_flags = None
        stopped = [daemon for daemon in self.daemons() if not daemon.alive()]
        if not self._is_group:
            for daemon in stopped:
                daemon.start()
            return
        start(*stopped)
        self.await_up()
        if self._copies:
            self.shards.await_ok()

    def stop_and_verify(self) -> None:
        """Stops all daemons, and checks the data of the centers. With `copies`, it also checks the data of the managers."""
        if self._copies:
            self.shards.stop_and_verify()
        else:
            self.group.stop_and_verify()

    def new_center(self, name: str) -> Center:
        """Adds a center whose --peers names all centers so far. It neither runs nor is a member yet."""
        center = Center(self.folder, name, self.free_address(), self._center_arguments, self._variables_of(self.folder, name), self._http)
        center.programs, center.popen = self.programs, self._popen
        self.centers.append(center)
        if self._is_group:
            center.called = name
            center.peers = peers_of(*self.centers)
        return center

    def add_manager(self, name: str) -> Daemon:
        """Adds a manager, which does not run yet."""
        amqp = ["--amqp", self.free_address(), "--amqp-vhost", "shop"] if self._amqp else []
        arguments = ["--name", name, *self._disk_floor, "--center", self.center.address, *amqp, *self._manager_arguments]
        manager = Daemon(self.folder, "baton-manager", name, arguments, self._variables_of(self.folder, name), self._http)
        manager.programs, manager.popen = self.programs, self._popen
        self.managers.append(manager)
        return manager

    def free_address(self) -> str:
        """An address at which nothing listens, and which is this cluster's until it ends."""
        port = self.cleanup.enter_context(reserved_port())
        return f"127.0.0.1:{port.getsockname()[1]}"

    def tell_managers(self, *addresses: str) -> None:
        """Sets their --center for the next start."""
        for manager in self.managers:
            set_flag(manager, "--center", ",".join(addresses))

    def daemons(self) -> list[Daemon]:
        return [*self.centers, *self.managers]

    def door(self) -> Daemon:
        """The first manager that is neither dead nor paused."""
        return next(manager for manager in self.managers if manager.alive() and not manager.paused)

    def named(self, name: str) -> Daemon:
        return next(manager for manager in self.managers if manager.name == name)

    def others(self, manager: Daemon) -> list[Daemon]:
        return [other for other in self.managers if other is not manager]

    @contextlib.contextmanager
    def without(self, *daemons: Daemon) -> Iterator[None]:
        """Kills them, and makes the cluster whole after the block."""
        for daemon in daemons:
            daemon.kill()
        try:
            yield
        finally:
            self.start()

    def await_up(self, *centers: Center) -> None:
        """Waits until these centers, or all that run, are ready and `up`, and the managers are ready."""
        centers = centers or tuple(center for center in self.centers if center.alive())
        await_ready(*centers, *(manager for manager in self.managers if manager.alive()))
        if self.managers:
            self.group.await_rows("state", **{center.called: "up" for center in centers})

    def await_down(self, *managers: Daemon) -> None:
        names = {manager.name for manager in managers}
        await_condition(lambda: names <= {row["name"] for row in self.rows("manager", "ls", managers=self.door().address)
                                          if row["state"] == "down"}, PATIENCE, f"{names} are down")

    def amqp_url(self, number: int = 0, vhost: str = "%2F") -> str:
        return f"amqp://guest:guest@{door_of(self.managers[number])}/{vhost}"

    def addresses(self, first=0):
        """Returns all managers' addresses, starting at index `first`."""
        order = self.managers[first:] + self.managers[:first]
        return ",".join(manager.address for manager in order if manager.address)

    def command(self, *arguments, managers=None):
        """The baton program with its verb and flags; --manager at the end, where every verb takes it."""
        return [str(self.programs / "baton"), *map(str, arguments), "--manager", managers or self.addresses()]

    def baton(self, *arguments, stdin="", code=0, managers=None, timeout=120):
        """Runs the program and returns its stdout. Fails unless it exits with `code` (None: any)."""
        done = subprocess.run(self.command(*arguments, managers=managers), input=stdin, capture_output=True, text=True,
                              timeout=timeout, check=False)
        check_log("baton", done.stderr)
        if code is not None and done.returncode != code:
            raise AssertionError(f"baton {' '.join(map(str, arguments))}: exit {done.returncode} instead of {code}\n"
                                 f"stdout: {done.stdout[-1000:]}\nstderr: {done.stderr[-1000:]}")
        return done.stdout

    def run(self, *arguments: object, stdin: str = "", managers: str | None = None) -> tuple[int, str, str]:
        """Runs the program and returns its exit code, stdout and stderr."""
        done = subprocess.run(self.command(*arguments, managers=managers), input=stdin, capture_output=True, text=True,
                              timeout=60, check=False)
        return done.returncode, done.stdout, done.stderr

    def rows(self, *arguments, **options):
        """The program's answer as a list of JSON objects."""
        return [json.loads(line) for line in self.baton(*arguments, "-o", "jsonl", **options).splitlines()]

    def produce(self, queue, payloads, **options):
        """Produces the payloads and returns the task ids in order."""
        text = "".join(f"{payload}\n" for payload in payloads)
        return self.baton("produce", "-q", queue, stdin=text, **options).split()

    def consume(self, queue, count, *arguments, **options):
        return self.rows("consume", "-q", queue, "-n", count, "--wait", "90s", *arguments, **options)

    def task(self, task, **options):
        """The answer of `task show`."""
        return self.rows("task", "show", task, **options)[0]

    def queue(self, name):
        """The row of `queue ls` for one queue, or None."""
        return next((row for row in self.rows("queue", "ls") if row["name"] == name), None)

    def await_known(self, queue: str, ready: int) -> None:
        await_condition(lambda: (self.queue(queue) or {}).get("ready") == ready, PATIENCE, f"the ledger knows {ready} tasks")

    def check_delivers(self, queue: str, payloads: dict[str, str]) -> None:
        """The queue has these tasks, by id, and no others."""
        rows = self.consume(queue, len(payloads), managers=self.door().address)
        assert {row["id"]: row["payload"] for row in rows} == payloads
        left, = (row for row in self.rows("queue", "ls", "--all", managers=self.door().address) if row["name"] == queue)
        assert (left["ready"], left["claimed"], left["quarantined"]) == (0, 0, 0)
