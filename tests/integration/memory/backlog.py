"""Fills a cluster until it refuses tasks, however much memory a task takes."""
import json
from itertools import count

from tests.harness.rest import ask, claims
from tests.harness.waiting import PATIENCE, await_condition

_numbers = count()


def status(cluster):
    return cluster.rows("center", "status", "--timeout", "1m")[0]


def share_used(cluster):
    found = status(cluster)
    return found["memory_used_bytes"] / found["memory_max_bytes"]


def await_measured(cluster):
    """A few new tasks are measured only within a second. The warning tells how many tasks its figure is for."""
    def is_current():
        center = json.loads(ask(cluster.door().http, "/api/v1/center")[1])
        return f"holds {center['waiting'] + center['claimed']} unfinished" in center["memoryWarning"]
    await_condition(is_current, PATIENCE, "the center has measured its memory")


def send_batch(cluster, tasks, *flags):
    """Returns the number of confirmed tasks. Long names and types that all differ fill the memory quickly."""
    texts = (f"t{next(_numbers):0199}" for _ in range(tasks))
    lines = "".join(json.dumps({"payload": "x", "name": text, "type": text}) + "\n" for text in texts)
    _, printed, _ = cluster.run("produce", "-q", "backlog", "--json-lines", *flags, stdin=lines)
    return sum(word.isdigit() for word in printed.split())


def fill(cluster, share=1):
    """Sends tasks until the centers use that share of their maximum, or refuse. Returns the number of confirmed tasks."""
    cluster.baton("queue", "set", "backlog", "--keep-count", "1000")
    confirmed = 0
    while not (found := status(cluster))["memory_refusing"] and found["memory_used_bytes"] < share * found["memory_max_bytes"]:
        confirmed += send_batch(cluster, 400, "--timeout", "5s")
        assert confirmed < 5_000_000
    return confirmed


def fill_with_children(cluster):
    """Goes on until freed buffers cannot end the refusals. Returns the number of confirmed tasks, and the claims of the parents."""
    confirmed, parents = 0, []
    while True:
        while share_used(cluster) < 0.94:
            parents += claims(cluster.door(), "backlog")
            assert send_batch(cluster, 300, "--parent", parents[-1]["taskId"], "--token", parents[-1]["token"]) == 300
            confirmed += 300
            await_measured(cluster)
        confirmed += send_batch(cluster, 1, "--timeout", "7s")  # A center trims its heap every five seconds.
        if share_used(cluster) >= 0.93:
            return confirmed, parents
