"""The three machines of `exactly_once.py --replicas 3`. Each has a manager, and the center with its number if there is one."""
import random
import statistics
import time
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager

from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon
from tests.harness.network import cut, network
from tests.harness.rest import claims, submit
from tests.rig.distance import separate

ROUND_TRIPS_TO_TIME_OUT = 15  # for a center; a manager takes twice as long, as by default


@contextmanager
def three_machines(centers: int, round_trip_ms: int, keep: bool) -> Iterator[Cluster]:
    timeout = max(300, ROUND_TRIPS_TO_TIME_OUT * round_trip_ms)
    with Cluster(centers=centers, copies=3, namespaces=True, start=False, keep=keep,
                 center_arguments=["--election-timeout", f"{timeout}ms"],
                 manager_arguments=["--election-timeout", f"{2 * timeout}ms"]) as cluster:
        if round_trip_ms:
            separate([[network()[daemon.name] for daemon in daemons_on(cluster, number)] for number in range(5)], round_trip_ms / 1000)
        cluster.start()
        yield cluster


def daemons_on(cluster: Cluster, number: int) -> list[Daemon]:
    return [*cluster.centers[number:number + 1], *cluster.managers[number:number + 1]]


def partition(cluster: Cluster, rng: random.Random) -> AbstractContextManager[None]:
    """Cuts off a machine, or a manager from the centers or from its peers; sometimes in one direction only."""
    *_, manager = machine = daemons_on(cluster, rng.randrange(3))
    near, far = rng.choice([(machine, cluster.daemons()), ([manager], cluster.centers), ([manager], cluster.managers)])
    return cut(near, [daemon for daemon in far if daemon not in near], one_way=rng.random() < 0.3)


def replace_disk(cluster: Cluster, rng: random.Random) -> None:
    """As the runbooks say. Only one disk may be missing, so all is well before and after."""
    cluster.start()
    number = rng.randrange(3)
    manager, centers = cluster.managers[number], cluster.centers[number:number + 1] if len(cluster.centers) > 1 else []
    for daemon in [manager, *centers]:
        daemon.wipe()
    cluster.await_down(manager)
    cluster.baton("manager", "remove", manager.name, "--timeout", "60s")
    for center in centers:
        cluster.baton("center", "remove", center.name, "--timeout", "60s")
        cluster.baton("center", "add", center.name, center.address, "--timeout", "60s")
    cluster.start()
    cluster.group.await_voters(len(cluster.centers))


def time_lone_tasks(cluster: Cluster) -> dict[str, float]:
    """Medians over HTTP, at each manager in turn. The tasks are never completed."""
    confirms, deliveries = [], []
    for manager in cluster.managers * 7:
        began = time.monotonic()
        submit(manager, "lone")
        confirms.append(time.monotonic() - began)
        assert claims(manager, "lone")
        deliveries.append(time.monotonic() - began)
    return {"lone_confirm_ms": round(1000 * statistics.median(confirms), 1),
            "lone_end_to_end_ms": round(1000 * statistics.median(deliveries), 1)}
