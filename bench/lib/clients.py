"""What the benchmarks of the client packages and of workflows share."""
import contextlib
import json
from collections.abc import Callable, Iterator
from typing import Any

from bench.lib.server import Server
from tests.harness.cluster import Cluster
from tests.harness.rest import ask, await_ready

Figures = dict[str, float]


class Worker(Server):
    """A worker that is ended together with the processes of its slots."""

    def __init__(self, command: list[object], variables: dict[str, str]) -> None:
        self.command, self.variables = command, variables

    def launch(self) -> None:
        self.spawn(*self.command, variables=self.variables)


@contextlib.contextmanager
def baton() -> Iterator[Cluster]:
    with Cluster(managers=1, http=True) as cluster:
        await_ready(*cluster.daemons())
        yield cluster


def count_at(cluster: Cluster, queue: str, field: str) -> int:
    return json.loads(ask(cluster.managers[0].http, f"/api/v1/queues/{queue}")[1]).get(field, 0)


def in_turns(run: int, sides: dict[str, Any], measure: Callable[[Any], Figures]) -> Figures:
    """Measures the sides, and the ratio of each to the last. Every other run reverses their order."""
    found = {name: measure(sides[name]) for name in sorted(sides, reverse=run % 2 == 1)}
    *ours, theirs = sides
    figures: Figures = {}
    for title in found[theirs]:
        figures |= {f"{title}: {name}": found[name][title] for name in sides}
        figures |= {f"{title}: {name} / {theirs}": found[name][title] / found[theirs][title] for name in ours}
    return figures
