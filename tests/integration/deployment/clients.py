"""The load on a cluster that something else runs and upgrades."""
import contextlib
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

from tests.harness.cluster import Cluster
from tests.harness.load import Load
from tests.harness.waiting import PATIENCE, await_condition


def external_cluster(managers: str) -> Cluster:
    """Returns a Cluster that starts no daemon. Its commands go to these addresses."""
    cluster = Cluster(managers=0, start=False)
    for address in managers.split(","):
        cluster.add_manager(address).address = address
    return cluster


def await_copies(cluster: Cluster) -> None:
    await_condition(lambda: [row["state"] for row in cluster.rows("shard", "ls", code=None)] == ["ok"] * 3, PATIENCE, "all shards are ok")


@contextlib.contextmanager
def at_work(cluster: Cluster, ask: Callable[[], str]) -> Iterator[None]:
    """Runs a producer and a consumer that stay connected, and calls `ask` again and again. That returns "", or why it has failed."""
    over = threading.Event()
    with Load(cluster, rate=100) as load, ThreadPoolExecutor() as pool:
        answers = pool.submit(lambda: [ask() for _ in iter(lambda: over.wait(0.1), True)])
        try:
            yield
            load.await_progress()
        finally:
            over.set()
    failures = list(filter(None, answers.result()))
    print(f"{len(failures)} of {len(answers.result()):,} single requests failed, and 0 of {len(load.confirmed()):,} streamed tasks",
          flush=True)
    assert failures == []
