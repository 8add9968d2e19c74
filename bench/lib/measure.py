"""Runs baton_load against a server, and adds what the server used to its figures."""
import itertools
import json
import os
import statistics
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from bench.lib.server import BenchError, Server
from tests.harness.paths import BIN

Figures = dict[str, Any]
LOAD = Path(os.environ.get("BATON_LOAD") or BIN / "baton_load")
FAULTS = ("lost", "duplicated", "corrupted")
QUEUES = (f"q{number}" for number in itertools.count())


@contextmanager
def connected_load(server: Server, kind: str, watch: Callable[[int], None] = lambda _: None, adapter: str = "",
                   variables: dict[str, str] | None = None, **flags: object) -> Iterator[Figures]:
    """Yields the figures while the clients are still connected. `watch` gets the number of confirms at each step of `progress`."""
    flags = {"progress": 2_000_000_000, "patience": 60, **flags}
    command = [str(LOAD), adapter or server.adapter, kind, server.address, *(f"--{key}={value}" for key, value in flags.items())]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                          env=os.environ | (variables or {})) as process:
        assert process.stdout and process.stderr
        try:
            for figures in map(json.loads, process.stdout):
                if "progress" not in figures:
                    break
                if figures["progress"] == 0:
                    cpu_before = server.cpu_seconds()
                watch(figures["progress"])
            else:
                raise BenchError(f"{process.stderr.read().strip().removeprefix('error: ')}\n{server.output()[-1000:]}")
            server.settle()
            server.check()
            yield figures | {"server_cpu_us": (server.cpu_seconds() - cpu_before) * 1e6 / figures["tasks"]}
        finally:
            process.kill()


def load(server: Server, kind: str, **flags: Any) -> Figures:
    """One run on a new queue."""
    queue = next(QUEUES)
    with connected_load(server, kind, queue=queue, **flags) as figures:
        pass
    server.forget(queue)
    return figures


def slope(samples: list[tuple[int, int]]) -> float | None:
    """Bytes per task by least squares, without the first 40 % of the tasks, which also fill the caches."""
    late = [(tasks, size) for tasks, size in samples if tasks >= 0.4 * samples[-1][0]]
    return statistics.linear_regression(*zip(*late)).slope if len(late) >= 3 else None


def backlog(server: Server, tasks: int, seconds: float, restart: bool) -> Figures:
    """Fills a new server with `tasks`, or for `seconds`, and drains it."""
    memory: list[tuple[int, int]] = []
    disk: list[tuple[int, int]] = []

    def sample(confirmed: int) -> None:
        if not memory or confirmed >= 1.05 * memory[-1][0]:
            memory.append((confirmed, server.memory_bytes()))
            disk.append((confirmed, server.disk_bytes()))

    with connected_load(server, "fill", sample, queue="backlog", tasks=tasks, seconds=seconds, progress=max(tasks // 500, 1)) as fill:
        own = {} if restart else server.backlog_figures()
    if restart:
        server.crash()
        launched = time.monotonic()
        server.launch()
    with connected_load(server, "drain", queue="backlog", tasks=fill["tasks"]) as drain:
        return {"tasks": fill["tasks"], "refused": fill["refused"], "fill_rate": fill["rate"], "drain_rate": drain["rate"],
                "restart_seconds": drain["first_task_at"] - launched if restart and drain["first_task_at"] else None,
                "memory_bytes": slope(memory), "disk_bytes": slope(disk), **own, **{fault: drain[fault] for fault in FAULTS}}
