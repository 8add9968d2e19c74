"""Three machines with a center and a manager each, whose disks and clocks a test can make sick while they run."""
import contextlib
import shlex
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from tests.harness.background import Background
from tests.harness.cluster import Cluster
from tests.harness.daemon import Center, Daemon
from tests.harness.rest import failed_checks
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.centers.machine import own_machine
from tests.rig.faults import Clock

NEARLY_FULL = 12 << 20  # Below the --disk-free-min of the tests.
FULL = 4 << 20  # Below half of it, where a manager takes no entries of other managers' shards.


class Machine:
    def __init__(self, folder: Path, center: Center, manager: Daemon) -> None:
        self.center, self.manager, self.daemons = center, manager, [center, manager]
        center.variables = manager.variables = own_machine(folder, manager.name)
        self._clock = Clock(folder, manager.name)

    def full_disk(self, free_bytes: int = NEARLY_FULL) -> contextlib.AbstractContextManager[None]:
        return self._setting("MACHINE_FREE", free_bytes)

    def slow_disk(self, sync_ms: int = 700) -> contextlib.AbstractContextManager[None]:
        return self._setting("MACHINE_SYNC", sync_ms)

    @contextlib.contextmanager
    def wrong_clock(self, seconds: int = 365 * 86400) -> Iterator[None]:
        self._clock.jump(seconds)
        yield
        self._clock.jump(0)

    def await_full(self) -> None:
        await_condition(lambda: all("disk" in failed_checks(daemon) for daemon in self.daemons), PATIENCE, "both know of the full disk")

    def kill(self) -> None:
        for daemon in self.daemons:
            daemon.kill()

    @contextlib.contextmanager
    def _setting(self, variable: str, value: int) -> Iterator[None]:
        path = Path(self.center.variables[variable])
        with open(path, "wb") as file:
            file.truncate(value)
        yield
        path.unlink()


class Machines(Cluster):
    """with Machines() as cluster: c1 and m1 share a machine, and so on. Options are those of Copies."""

    def __init__(self, **options: Any) -> None:
        super().__init__(centers=3, copies=3, **options)
        self.machines: list[Machine] = []

    def add_manager(self, name: str) -> Daemon:
        manager = super().add_manager(name)
        self.machines.append(Machine(self.folder, self.centers[len(self.machines)], manager))
        return manager

    def leader_first(self) -> list[Machine]:
        """The machine whose center leads, and then the others."""
        leader = self.group.leader()
        return sorted(self.machines, key=lambda machine: machine.center is not leader)

    def create_topics_led_by(self, manager: Daemon, count: int) -> list[str]:
        """The center chooses each topic's first leader, so this creates some more at the other managers."""
        found = []
        for number in range(6 * count):
            self.topics.run(f"create t{number}", managers=manager.address)
            if self.topics.leader_of(f"t{number}") is manager:
                found.append(f"t{number}")
            if len(found) == count:
                self.shards.await_ok()
                return found
        raise AssertionError(f"{manager.name} leads only {found}")

    def flood(self, manager: Daemon, topics: list[str], events: int) -> list[Background]:
        """Starts to publish so many events of 1 MB to each topic, all at once."""
        file = self.folder / "events"
        file.write_text(("x" * 1_000_000 + "\n") * events)
        return [self.topics.in_background(topic, f"publish {topic} {file} --timeout 3m", managers=manager.address) for topic in topics]


def addresses_of(*machines: Machine) -> str:
    return ",".join(machine.manager.address for machine in machines)


def hand_overs(daemon: Daemon) -> list[dict[str, str]]:
    """The fields of each hand-over that the daemon has logged with a sick disk as the reason."""
    lines = [line for line in daemon.said().split("\n")[:-1] if " handing over " in line]
    logged = [dict(word.split("=", 1) for word in shlex.split(line) if "=" in word) for line in lines]
    return [fields for fields in logged if fields.get("reason") in ("disk full", "disk slow")]


def await_hand_over(daemon: Daemon, **wanted: object) -> str:
    """Waits for a hand-over with these fields. Returns the name of the transferee."""
    def transferees() -> list[str]:
        return [fields["to"] for fields in hand_overs(daemon) if all(fields.get(name) == str(wanted[name]) for name in wanted)]
    return await_condition(transferees, PATIENCE, f"{daemon.name} hands over with {wanted}")[0]
