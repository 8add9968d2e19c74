"""A real cluster with several centers, and a load that knows what was confirmed.

Centers must know each other's ports before they start. A socket that is bound but does not listen keeps each port from other
processes, also while its center is down.
"""
import contextlib
import json
import os
import socket
import subprocess
import sys
import tarfile
import threading
from collections import Counter
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, NoReturn

INTEGRATION = Path(__file__).resolve().parents[1]
sys.path[:0] = [str(INTEGRATION / folder) for folder in (".", "..", "cli", "operations", "releases", "restart")]
from directories import DIRECTORIES
from operator_tools import PATIENCE, ask, await_ready, expect, metrics
from trio import BIN, Daemon, Trio, await_condition, run_cases
from watched import Watched

Row = dict[str, Any]


class Center(Daemon):
    """A center whose address is known before it starts. Its next start has `called` as --name and `peers` as --peers."""

    def __init__(self, folder: Path, name: str, address: str, arguments: Sequence[str], variables: dict[str, str]) -> None:
        super().__init__(folder, "baton-center", name, arguments, variables, http=True)
        self.address = address
        self.called = name
        self.peers: dict[str, str] = {}

    def command(self) -> list[str]:
        peers = ",".join(f"{name}={address}" for name, address in self.peers.items())
        return [*super().command(), "--name", self.called, *(["--peers", peers] if peers else [])]


def peers_of(*centers: Center) -> dict[str, str]:
    return {center.called: center.address for center in centers}


def start(*daemons: Daemon) -> None:
    """Starts them at the same time."""
    for daemon in daemons:
        daemon.launch()
    for daemon in daemons:
        daemon.await_listening()


class Centers(Trio):
    """with Centers() as cluster: the centers c1, c2 and c3, which are up, and managers that were told only of c1.

    All serve HTTP. With start=False nothing runs yet. Other options are those of Trio.
    """

    def __init__(self, centers: int = 3, managers: int = 1, start: bool = True, **options: Any) -> None:
        super().__init__(managers, start=False, http=True, **options)
        self._start_all = start
        self._center_arguments = self.center.arguments
        self._ports = contextlib.ExitStack()
        self.centers: list[Center] = []
        for number in range(1, centers + 1):
            self.new_center(f"c{number}")
        for center in self.centers:
            center.peers = peers_of(*self.centers)
        self.center = self.centers[0]

    def __enter__(self) -> "Centers":
        super().__enter__()
        try:
            if self._start_all:
                self.start()
        except BaseException:
            self.__exit__(*sys.exc_info())
            raise
        return self

    def __exit__(self, *error: Any) -> None:
        with self._ports:
            super().__exit__(*error)

    def start(self) -> None:
        """Starts each daemon that does not run, and waits until all is well."""
        start(*(daemon for daemon in self.daemons() if not daemon.alive()))
        self.await_up()

    def start_on_data_of(self, release: str) -> None:
        """Starts the first center, as a sole one, and three managers on the directories that a release has left."""
        with tarfile.open(DIRECTORIES / release / "directories.tar.xz") as tar:
            tar.extractall(self.folder)
        (self.folder / "center").rename(self.center.data)
        self.center.called, self.center.peers = "center", {}
        start(self.center, *self.managers)
        self.await_up()

    def free_address(self) -> str:
        """An address at which nothing listens, and which is this cluster's until it ends."""
        port = self._ports.enter_context(socket.socket())
        port.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        port.bind(("127.0.0.1", 0))
        return f"127.0.0.1:{port.getsockname()[1]}"

    def new_center(self, name: str) -> Center:
        """A center whose --peers names all so far. It neither runs nor is a member yet."""
        center = Center(self.folder, name, self.free_address(), self._center_arguments, self._variables_of(self.folder, name))
        self.centers.append(center)
        center.peers = peers_of(*self.centers)
        return center

    def tell_managers(self, *addresses: str) -> None:
        """Sets their --center for the next start."""
        for manager in self.managers:
            manager.arguments[manager.arguments.index("--center") + 1] = ",".join(addresses)

    def daemons(self) -> list[Daemon]:
        return [*self.centers, *self.managers]

    def door(self) -> Daemon:
        """The first manager that is neither dead nor paused."""
        return next(manager for manager in self.managers if manager.alive() and not manager.paused)

    def members(self) -> dict[str, Row]:
        """The rows of `center ls` by name, or none while there is no leader. A request is cheaper than a program."""
        status, text = ask(self.door().http, "/api/v1/centers")
        assert status in (200, 503), f"{status} {text}"
        return {row["name"]: row for row in json.loads(text).get("centers", [])}

    def leader(self) -> Center:
        """Waits until a center leads that is neither dead nor paused."""
        def leading() -> Center | None:
            names = [name for name, row in self.members().items() if row["role"] == "leader"]
            return next((center for center in self.centers if center.called in names and center.alive() and not center.paused), None)
        return await_condition(leading, PATIENCE, "a center leads")

    def followers(self) -> list[Center]:
        """The other centers that run."""
        leader = self.leader()
        return [center for center in self.centers if center is not leader and center.alive()]

    def term(self) -> int:
        return int(metrics(self.leader().http)["baton_center_term"])

    def await_rows(self, field: str, **wanted: str) -> None:
        """Waits until the rows of these centers have these values."""
        seen: dict[str, str] = {}

        def all_there() -> bool:
            seen.clear()
            seen.update({name: row[field] for name, row in self.members().items()})
            return wanted.items() <= seen.items()
        await_condition(all_there, PATIENCE, (wanted, "but", seen))

    def await_up(self, *centers: Center) -> None:
        """Waits until these centers, or all that run, are ready and `up`, and the managers are ready."""
        centers = centers or tuple(center for center in self.centers if center.alive())
        await_ready(*centers, *(manager for manager in self.managers if manager.alive()))
        if self.managers:
            self.await_rows("state", **{center.called: "up" for center in centers})

    def await_voters(self, count: int) -> None:
        await_condition(lambda: sum(row["role"] != "standby" for row in self.members().values()) == count, PATIENCE, f"{count} vote")

    def stop_and_verify(self) -> None:
        """Stops all. The centers that ran must have compared their histories, and pass `audit verify` up to now, and `fsck`."""
        running = [center for center in self.centers if center.alive()]
        now = int(self.members()[self.leader().called]["index"]) % 2**44  # The archive counts on, where a generation jumps.
        for center in running:
            await_condition(lambda: len(running) == 1 or int(self.members()[center.called]["verifiedIndex"]), PATIENCE,
                            f"the history of {center.name} was found equal")
            # An archive is written out once a second. Before the first time there is none, which is exit 3.
            await_condition(lambda: int(json.loads(examine(center, "audit verify -o json", 3) or "{}").get("last_entry", 0)) >= now,
                            PATIENCE, f"the archive of {center.name} has entry {now}")
        for daemon in [*self.managers, *running]:
            assert not daemon.alive() or daemon.terminate() == 0, daemon.said()
        for center in running:
            examine(center, "fsck")


def examine(daemon: Daemon, command: str, *other_codes: int) -> str:
    done = subprocess.run([BIN / "baton", *command.split(), "--data", daemon.data], capture_output=True, text=True, check=False)
    assert done.returncode in (0, *other_codes), f"{command} of {daemon.name}: {done.stdout}{done.stderr}"
    return done.stdout


class Load:
    """with Load(cluster) as load: `baton produce` and `baton consume` work on a queue of their own, at up to `rate` tasks a second.

    Leaving the block fails unless every task was confirmed, and delivered once with its payload.
    `programs` is the folder of another release's clients.
    """
    TURNS = 100  # a second

    def __init__(self, cluster: Trio, queue: str = "load", rate: int = 200, programs: Path = BIN) -> None:
        self._cluster, self._queue, self._rate, self._programs = cluster, queue, rate, programs
        self._producer, self._consumer = (Watched(f"{queue}-{verb}", cluster.folder / f"{queue}-{verb}.log")
                                          for verb in ("produce", "consume"))
        self._over = threading.Event()
        self._feeder = threading.Thread(target=self._feed, daemon=True)
        self._sent = 0

    def __enter__(self) -> "Load":
        for process, words, stdin in ((self._producer, ["produce"], subprocess.PIPE),
                                      (self._consumer, ["consume", "-j", "64", "-o", "jsonl"], subprocess.DEVNULL)):
            with open(process.log.with_suffix(".out"), "wb") as out:
                process.spawn([self._programs / "baton", *self._cluster.command(*words, "-q", self._queue)[1:]], stdin=stdin, stdout=out)
        self._feeder.start()
        self.await_progress()
        return self

    def __exit__(self, kind: type | None, *_: Any) -> None:
        self._over.set()
        if kind:
            return  # The cluster ends the processes.
        self._producer.await_exit(0)
        confirmed = self.confirmed()
        expect(len(confirmed), self._sent)
        await_condition(lambda: len(self._lines(self._consumer)) >= len(confirmed), PATIENCE, "all tasks are delivered")
        await_condition(lambda: (row := self._cluster.queue(self._queue))["ready"] + row["claimed"] == 0, PATIENCE, "all tasks are done")
        self._consumer.kill()
        wanted = Counter((task, str(number)) for number, task in enumerate(confirmed))
        got = Counter((row["id"], row["payload"]) for row in self.delivered())
        assert got == wanted, f"lost: {list(wanted - got)[:10]}, double or unknown: {list(got - wanted)[:10]}"

    def confirmed(self) -> list[str]:
        """The ids so far. A task's payload is its place in this list."""
        return self._lines(self._producer)

    def delivered(self) -> list[Row]:
        """The rows of `consume` so far."""
        return [json.loads(line) for line in self._lines(self._consumer)]

    def await_progress(self, tasks: int = 1) -> None:
        """Waits until the consumer has `tasks` more than have been sent so far."""
        wanted = self._sent + tasks
        await_condition(lambda: len(self._lines(self._consumer)) >= wanted, PATIENCE, f"{wanted} tasks are delivered")

    def _feed(self) -> None:
        count = self._rate // self.TURNS
        with contextlib.suppress(BrokenPipeError), self._producer.process.stdin as pipe:
            while not self._over.wait(1 / self.TURNS):
                pipe.write(b"".join(b"%d\n" % number for number in range(self._sent, self._sent + count)))
                pipe.flush()
                self._sent += count

    @staticmethod
    def _lines(process: Watched) -> list[str]:
        return process.log.with_suffix(".out").read_text().split("\n")[:-1]


def check_no_leader(cluster: Centers, time: str = "700ms") -> None:
    """Fails if a center serves within that time, which is enough for an election."""
    cluster.baton("center", "status", "--timeout", time, code=5)
    expect([center.name for center in cluster.centers if center.alive() and metrics(center.http).get("baton_center_leader")], [])


def run(quick: Sequence[Callable[[], object]], slow: Sequence[Callable[[], object]] = ()) -> NoReturn:
    """Runs a script's cases. A slow one runs only if it is named, if none is quick, or with BATON_SLOW=1 as in the campaign."""
    run_cases([*quick, *slow] if os.environ.get("BATON_SLOW") or sys.argv[1:] or not quick else quick)
