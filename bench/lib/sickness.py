"""Measures one kind of sickness, and prints a line of JSON. Run by scripts/dev bench failover, which explains the figures."""
import contextlib
import itertools
import json
import math
import statistics
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator

from tests.harness.background import Background
from tests.harness.cluster import Cluster
from tests.harness.network import cut, enter_rig, narrow
from tests.harness.waiting import Row, await_condition
from tests.harness.watched import Watched
from tests.integration.copies.sickness import THREE_MACHINES, addresses_of, create_topics_led_by, flood, machines_of

RATE = 50
SICK_SECONDS = 15
AFTERWARDS = (8, 12)  # seconds since the fault began
DRAIN_SECONDS = 30


class TimedLoad:
    """A producer that begins at the first manager, and a consumer that begins at the second. A payload is its task's number."""

    def __init__(self, cluster: Cluster) -> None:
        first, second, third = machines_of(cluster)
        self._sent: list[float] = []
        self._deliveries: list[tuple[str, float]] = []
        self._producer = Background(cluster.folder, "producer", cluster.command("produce", "-q", "q", "--timeout", "2m"))
        self._consumer = Watched("consumer", cluster.folder / "consumer.log")
        self._consumer.spawn(cluster.command("consume", "-q", "q", "-j", 64, managers=addresses_of(second, third, first)),
                             stdout=subprocess.PIPE)
        self._over = threading.Event()
        self._feeder = threading.Thread(target=self._feed, daemon=True)
        self._feeder.start()
        threading.Thread(target=self._read, daemon=True).start()

    def figures(self, struck: float) -> Row:
        """A median is left out if most of its tasks have not been delivered."""
        deliveries = list(self._deliveries)
        times = [struck, *(at for _, at in deliveries if at > struck), time.monotonic()]
        gaps = [later - earlier for earlier, later in itertools.pairwise(times)]
        row = {"gap_seconds": max(gaps), "resumed": gaps[-1] < max(*gaps, 1)}
        delivered = dict(deliveries)
        for name, (begin, end) in (("median_before_ms", (-1.5, -0.5)), ("median_after_ms", AFTERWARDS)):
            median = statistics.median(delivered.get(str(number), math.inf) - at for number, at in enumerate(self._sent)
                                       if begin <= at - struck < end)
            if median < math.inf:
                row[name] = 1000 * median
        return row

    def finish(self) -> Row:
        """Waits for the remaining tasks, and counts all."""
        self._over.set()
        self._feeder.join()
        wanted = set(map(str, range(len(self._producer.finish()))))
        with contextlib.suppress(AssertionError):
            await_condition(lambda: wanted <= dict(self._deliveries).keys(), DRAIN_SECONDS, "all are delivered")
        got = [payload for payload, _ in self._deliveries]
        return {"tasks": len(wanted), "lost": len(wanted - set(got)), "duplicated": len(got) - len(set(got)),
                "corrupted": len(set(got) - wanted)}

    def _feed(self) -> None:
        while not self._over.wait(1 / RATE):
            self._sent.append(time.monotonic())
            self._producer.send([len(self._sent) - 1])

    def _read(self) -> None:
        for line in self._consumer.process.stdout:
            self._deliveries.append((line.decode().strip(), time.monotonic()))


@contextlib.contextmanager
def busy_narrow_link(cluster: Cluster, topics: list[str]) -> Iterator[None]:
    busy, *others = cluster.managers
    with narrow(busy, others, 2_000_000):
        publishers = flood(cluster, busy, topics, events=3)
        yield
    for publisher in publishers:
        publisher.finish()


def measure(kind: str) -> Row:
    with Cluster(**THREE_MACHINES, namespaces=True) as cluster:
        sick, other, _ = machines_of(cluster)
        topics = create_topics_led_by(cluster, sick.manager, 12) if kind == "narrow-link" else []
        faults: dict[str, Callable[[], contextlib.AbstractContextManager]] = {
            "full-disk": sick.full_disk, "slow-disk": sick.slow_disk, "wrong-clock": sick.wrong_clock,
            "broken-link": lambda: cut(sick.daemons, other.daemons), "narrow-link": lambda: busy_narrow_link(cluster, topics)}
        cluster.baton("center", "transfer", sick.center.name)
        load = TimedLoad(cluster)
        time.sleep(2.5)
        struck = time.monotonic()
        with faults[kind]():
            time.sleep(SICK_SECONDS)
            figures = load.figures(struck)
        return {**figures, "totals": load.finish()}


enter_rig()
print(json.dumps(measure(sys.argv[1])))
