"""The three machines of `exactly_once.py --replicas 3`. Each has a manager, and the center with its number if there is one."""
import random
import statistics
import time
from contextlib import AbstractContextManager

from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon
from tests.harness.network import cut, network
from tests.harness.rest import claims, submit
from tests.rig.distance import separate

ROUND_TRIPS_TO_TIME_OUT = 15  # for a center; a manager takes twice as long, as by default


class Machines(Cluster):
    def __init__(self, centers: int, round_trip_ms: int, keep: bool) -> None:
        timeout = max(300, ROUND_TRIPS_TO_TIME_OUT * round_trip_ms)
        super().__init__(centers=centers, copies=3, namespaces=True, start=False, keep=keep,
                         center_arguments=["--election-timeout", f"{timeout}ms"],
                         manager_arguments=["--election-timeout", f"{2 * timeout}ms"])
        self._round_trip_ms = round_trip_ms

    def __enter__(self) -> "Machines":
        super().__enter__()  # If a start fails, the rig ends what runs.
        if self._round_trip_ms:
            separate([[network()[daemon.name] for daemon in self.machine(number)] for number in range(5)], self._round_trip_ms / 1000)
        self.start()
        return self

    def machine(self, number: int) -> list[Daemon]:
        return [*self.centers[number:number + 1], *self.managers[number:number + 1]]

    def partition(self, rng: random.Random) -> AbstractContextManager[None]:
        """Cuts off a machine, or a manager from the centers or from its peers; sometimes in one direction only."""
        *_, manager = machine = self.machine(rng.randrange(3))
        near, far = rng.choice([(machine, self.daemons()), ([manager], self.centers), ([manager], self.managers)])
        return cut(near, [daemon for daemon in far if daemon not in near], one_way=rng.random() < 0.3)

    def replace_disk(self, rng: random.Random) -> None:
        """As the runbooks say. Only one disk may be missing, so all is well before and after."""
        self.start()
        number = rng.randrange(3)
        manager, centers = self.managers[number], self.centers[number:number + 1] if len(self.centers) > 1 else []
        for daemon in [manager, *centers]:
            daemon.wipe()
        self.await_down(manager)
        self.baton("manager", "remove", manager.name, "--timeout", "60s")
        for center in centers:
            self.baton("center", "remove", center.name, "--timeout", "60s")
            self.baton("center", "add", center.name, center.address, "--timeout", "60s")
        self.start()
        self.group.await_voters(len(self.centers))

    def time_lone_tasks(self) -> dict[str, float]:
        """Medians over HTTP, at each manager in turn. The tasks are never completed."""
        confirms, deliveries = [], []
        for manager in self.managers * 7:
            began = time.monotonic()
            submit(manager, "lone")
            confirms.append(time.monotonic() - began)
            assert claims(manager, "lone")
            deliveries.append(time.monotonic() - began)
        return {"round_trip_ms": self._round_trip_ms, "lone_confirm_ms": round(1000 * statistics.median(confirms), 1),
                "lone_end_to_end_ms": round(1000 * statistics.median(deliveries), 1)}
