"""Claims and completes tasks over HTTP, for tests that keep a token across a restore or a failover."""
from tests.harness.cluster import Cluster
from tests.harness.rest import ask, await_ready, post


def claim(cluster: Cluster, queue: str) -> tuple[int, int]:
    """Claims a task over HTTP, and returns its id and token."""
    await_ready(*(daemon for daemon in cluster.daemons() if daemon.alive()))
    (claimed,) = post(cluster.managers[0].http, f"/queues/{queue}/claims?wait=30&lease=10m", {})["claims"]
    return int(claimed["taskId"]), int(claimed["token"])


def complete(cluster: Cluster, task: int, token: int) -> int:
    return ask(cluster.managers[0].http, f"/api/v1/tasks/{task}/claims/{token}/complete", {})[0]
