"""deploy/haproxy.cfg in a real HAProxy, in front of a cluster."""
import contextlib
import csv
import socket
from collections.abc import Iterator
from dataclasses import dataclass

from tests.harness.cluster import Cluster
from tests.harness.rest import ask, await_ready
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.operations.operator_tools import DEPLOY, program, running, with_addresses


@dataclass
class Proxy:
    http: str
    frames: str
    stats: str

    def await_in_use(self, *managers: str) -> None:
        def in_use(backend: str) -> list[str]:
            rows = csv.DictReader(ask(self.stats, "/;csv")[1].splitlines())
            return [row["svname"] for row in rows
                    if row["# pxname"] == backend and row["svname"] != "BACKEND" and row["status"].startswith("UP")]

        await_condition(lambda: in_use("http_ready") == in_use("frames_ready") == list(managers), PATIENCE,
                        f"HAProxy uses {managers}")


@contextlib.contextmanager
def proxy_for(cluster: Cluster, file: str = "haproxy.cfg") -> Iterator[Proxy]:
    """Runs HAProxy on inherited sockets, so that no other process can take the ports."""
    await_ready(*cluster.daemons())
    with contextlib.ExitStack() as stack:
        fronts = {port: stack.enter_context(socket.create_server(("127.0.0.1", 0))) for port in (8000, 7100, 8404)}
        ours = {port: f"fd@{front.fileno()}" for port, front in fronts.items()}
        for number in range(3):  # with fewer managers, some are listed twice
            manager = cluster.managers[number % len(cluster.managers)]
            ours |= {7101 + number: manager.address, 8080 + number: manager.http}
        config = cluster.folder / "haproxy.cfg"
        config.write_text(with_addresses(DEPLOY / file, ours))
        stack.enter_context(running([program("haproxy"), "-db", "-n", "400", "-f", str(config)], cluster.folder / "haproxy.log",
                                    pass_fds=[front.fileno() for front in fronts.values()]))
        proxy = Proxy(*(f"127.0.0.1:{front.getsockname()[1]}" for front in fronts.values()))
        proxy.await_in_use("a", "b", "c")
        yield proxy
