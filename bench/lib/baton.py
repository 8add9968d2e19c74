"""Baton as a system under test: a Cluster of the test harness, measured like the servers of other systems."""
import subprocess
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any

from bench.lib.machines import Delays, emulate_machines
from bench.lib.report import version_of
from bench.lib.server import BenchError, Server
from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon, StartError
from tests.harness.paths import BIN
from tests.harness.watched import problems_in


class Baton(Server):
    """The managers are m0, m1 and so on. Without `centers` and `replicas`, the daemons get only flags that every release knows.

    flags    more flags for the managers
    amqp     the load is RabbitMQ's client, at the first manager
    delays   puts a center and a manager on each of three emulated machines
    adjust   is called with each daemon before the daemons start
    """

    adapter = "baton"
    confirmed = "synced; so are each delivery and each ack"
    usage = "the wire protocol, with deduplication; each ack asks for the next task"
    scratch = ("ballast",)

    def __init__(self, programs: Path = BIN, managers: int = 1, name: str = "Baton", *, centers: int | None = None, replicas: int = 1,
                 flags: tuple[str, ...] = (), amqp: bool = False, delays: Delays | None = None,
                 adjust: Callable[[Daemon], None] = lambda _: None) -> None:
        self.programs = programs
        self._managers, self._amqp, self._delays, self._adjust = managers, amqp, delays, adjust
        self._options: dict[str, Any] = {"centers": centers, "copies": replicas if replicas > 1 else None, "manager_arguments": flags}
        self.title = name if managers == 1 else f"{name}, {managers} managers"
        if centers == 3:
            self.title += ", 3 centers"
            self.confirmed = "synced; each delivery and each ack is synced on a majority of the centers"
        if replicas > 1:
            self.title = f"{name}, {delays}" if delays else f"{name}, {centers or 1} centers, {replicas} copies"
            self.confirmed = f"synced on two of {managers} managers; each delivery and each ack is synced on a majority of the centers"
        if amqp:
            self.adapter = "baton-amqp"

    def prepare(self) -> None:
        self.cleanup.enter_context(suppress(AssertionError))  # A failed daemon fails its run in check(), and not the whole comparison.
        self.cluster = cluster = self.cleanup.enter_context(Cluster(
            managers=0, start=False, folder=self.folder, programs=self.programs, popen=self.popen(),
            disk_floor=("--disk-free-min", "64MiB"), **self._options))
        for number in range(self._managers):
            cluster.add_manager(f"m{number}").address = cluster.free_address()
        cluster.tell_managers(*(center.address for center in cluster.centers))
        self.aim_at(*cluster.managers)
        if self._amqp:
            self.address = cluster.free_address()
            cluster.managers[0].arguments += ["--amqp", self.address]

    def launch(self) -> None:
        """Waits only at the first start, because baton_load times a restart."""
        cluster = self.cluster
        if self._delays:
            ports = [[int(daemon.address.split(":")[1]) for daemon in machine] for machine in zip(cluster.centers, cluster.managers)]
            for daemon, variables in zip(cluster.daemons(), 2 * emulate_machines(self._delays, self, ports)):
                daemon.variables = variables
        for daemon in cluster.daemons():
            self._adjust(daemon)
        if cluster.center.process:
            for daemon in cluster.daemons():
                daemon.launch()
            return
        try:
            cluster.start()
            if len(cluster.centers) > 1:
                cluster.group.await_voters(len(cluster.centers))
        except (StartError, AssertionError, ConnectionError) as error:
            failed = next((daemon.program for daemon in cluster.daemons() if not daemon.alive()), "the cluster")
            raise BenchError(f"{failed} did not start:\n{str(error)[-1000:]}") from error

    def aim_at(self, *managers: Daemon) -> None:
        """Later clients use these managers, in this order."""
        self.address = ",".join(manager.address for manager in managers)

    def baton(self, *words: str, stdin: str = "") -> str:
        return self.cluster.baton(*words, stdin=stdin, managers=self.address, timeout=None)

    def status(self) -> dict[str, Any]:
        return self.cluster.rows("center", "status")[0]

    def await_up(self) -> None:
        """Waits for all daemons, also for those that were only just launched."""
        self.check()
        for daemon in self.cluster.daemons():
            daemon.await_listening()
        self.cluster.await_up(*self.cluster.centers)

    def leader(self) -> Daemon:
        self.await_up()
        return self.cluster.group.leader()

    def version(self) -> str:
        return version_of(self.programs)

    def backlog_figures(self) -> dict[str, float]:
        return {"ledger_mb": int(self.status()["memory_bytes"]) / 1e6}

    def check(self) -> None:
        if problems := problems_in(self.folder) + [f"{one.args!r} has ended" for one in self.processes if one.poll() is not None]:
            raise BenchError(f"a daemon has failed\n{problems[0][:2000]}\n{self.output()[-1000:]}")

    def output(self) -> str:
        """The logs of all daemons. That of a dead one comes last."""
        return "".join(daemon.said() for daemon in sorted(self.cluster.daemons(), key=Daemon.alive, reverse=True) if daemon.process)

    def running(self) -> list[subprocess.Popen[bytes]]:
        return super().running() + [daemon.process for daemon in self.cluster.daemons() if daemon.alive()]

    def crash(self) -> None:
        kill_together(*self.cluster.daemons())
        super().crash()


def kill_together(*daemons: Daemon) -> None:
    for wait in (False, True):
        for daemon in daemons:
            daemon.kill(wait)
