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
from tests.rig.faults import set_clock

NEARLY_FULL = 12 << 20  # Below the --disk-free-min of the tests.
FULL = 4 << 20  # Below half of it, where a manager takes no entries of other managers' shards.
# The options of a Cluster in which c1 and m1 share a machine, and so on.
THREE_MACHINES: dict[str, Any] = {"centers": 3, "copies": 3, "variables_of": lambda folder, name: own_machine(folder, f"m{name[1:]}")}


class Machine:
    def __init__(self, center: Center, manager: Daemon) -> None:
        self.center, self.manager, self.daemons = center, manager, [center, manager]

    def full_disk(self, free_bytes: int = NEARLY_FULL) -> contextlib.AbstractContextManager[None]:
        return self._setting("MACHINE_FREE", free_bytes)

    def slow_disk(self, sync_ms: int = 700) -> contextlib.AbstractContextManager[None]:
        return self._setting("MACHINE_SYNC", sync_ms)

    @contextlib.contextmanager
    def wrong_clock(self, seconds: int = 365 * 86400) -> Iterator[None]:
        set_clock(self.center.variables["RIG_CLOCK"], seconds)
        yield
        set_clock(self.center.variables["RIG_CLOCK"], 0)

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


def machines_of(cluster: Cluster) -> list[Machine]:
    return [Machine(center, manager) for center, manager in zip(cluster.centers, cluster.managers)]


def leader_first(cluster: Cluster) -> list[Machine]:
    """The machine whose center leads, and then the others."""
    leader = cluster.group.leader()
    return sorted(machines_of(cluster), key=lambda machine: machine.center is not leader)


def create_topics_led_by(cluster: Cluster, manager: Daemon, count: int) -> list[str]:
    """The center chooses each topic's first leader, so this creates some more at the other managers."""
    found = []
    for number in range(6 * count):
        cluster.topics.run(f"create t{number}", managers=manager.address)
        if cluster.topics.leader_of(f"t{number}") is manager:
            found.append(f"t{number}")
        if len(found) == count:
            cluster.shards.await_ok()
            return found
    raise AssertionError(f"{manager.name} leads only {found}")


def flood(cluster: Cluster, manager: Daemon, topics: list[str], events: int) -> list[Background]:
    """Starts to publish so many events of 1 MB to each topic, all at once."""
    file = cluster.folder / "events"
    file.write_text(("x" * 1_000_000 + "\n") * events)
    return [cluster.topics.in_background(topic, f"publish {topic} {file} --timeout 3m", managers=manager.address) for topic in topics]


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
