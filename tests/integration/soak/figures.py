"""What the soak measures, and how much each figure may rise. A figure's name is its subject and its kind, such as `c1 memory`."""
import contextlib
import json
import os
import struct
import time
from collections.abc import Collection, Iterable
from pathlib import Path
from typing import NamedTuple

from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon
from tests.harness.processes import family_of, memory_of
from tests.harness.rest import ask_on, connect, metrics
from tests.harness.waiting import Row
from tests.harness.watched import Watched
from tests.integration.soak.growth import Tolerance

MB = 1e6
# The ledger remembers its last million claims in a ring. That takes most of a short run to fill, so the figures leave it out.
RING_SLOTS, RING_SLOT_BYTES = 1 << 20, 16
RING_SECTION = 37  # SnapshotSection::kCompletionRuns
LISTS = {"dead": "status=FAILED", "quiet": "queue=nightly", "delayed": "queue=reminders&state=delayed", "done": "queue=mail&state=done"}


class Kind(NamedTuple):
    unit: str
    tolerance: Tolerance
    jump: Tolerance | None = None


KINDS = {
    "memory": Kind("MB", Tolerance(3, 0.01), jump=Tolerance(16, 0.1)),  # The allocator and the caches make this the coarser of the two.
    "ledger": Kind("MB", Tolerance(0.3, 0.01), jump=Tolerance(2, 0.1)),  # What the leader counts for its tables.
    "disk": Kind("MB", Tolerance(8, 0.02)),  # Files come and go in pieces of 4 MiB.
    "files": Kind("", Tolerance(1)),
    "snapshot": Kind("MB", Tolerance(0.1, 0.02)),
    "restart": Kind("s", Tolerance(0.15, 0.25)),
    "list": Kind("ms", Tolerance(1, 0.25)),
    "kept": Kind("", Tolerance(500, 0.25)),  # Unfinished tasks and keys, whose number depends on the rate.
}


def kind_of(figure: str) -> Kind:
    return KINDS[figure.split()[-1]]


def measure(cluster: Cluster, clients: Iterable[Watched], queues: Collection[Row]) -> dict[str, float]:
    """Takes one sample. It is empty if the leader has just changed."""
    ledger = metrics(cluster.group.leader().http)
    if "baton_ledger_memory_bytes" not in ledger:
        return {}
    ring = RING_SLOT_BYTES * min(ledger["baton_claims_granted_total"], RING_SLOTS) / MB
    sample = {}
    for process in [*cluster.daemons(), *clients]:
        sample.update(of_process(process))
    for daemon in cluster.daemons():
        sample[f"{daemon.name} disk"] = sum(file.st_blocks * 512 for file in files_in(daemon.data)) / MB
    for center in cluster.centers:
        sample[f"{center.name} memory"] -= ring
        if size := max(map(snapshot_bytes, center.data.glob("snapshots/*")), default=0):
            sample[f"{center.name} snapshot"] = size / MB
    for name, query in LISTS.items():
        # Other work only ever adds time, so the best of the three managers is the cost of the list.
        if times := [seconds for manager in cluster.managers if (seconds := time_list(manager, query))]:
            sample[f"{name} list"] = 1000 * min(times)
    for state in ("delayed", "blocked", "dead"):  # The sender itself limits the ready ones.
        sample[f"{state} kept"] = sum(queue[state] for queue in queues)
    return sample | {"keys kept": ledger["baton_idempotency_keys"], "leader ledger": ledger["baton_ledger_memory_bytes"] / MB - ring}


def of_process(process: Watched) -> dict[str, float]:
    """Includes its children, in which a Python worker runs the handlers."""
    memory = files = 0
    for pid in family_of(process.process.pid):
        with contextlib.suppress(OSError):
            memory += memory_of(pid)
            files += len(os.listdir(f"/proc/{pid}/fd"))
    return {f"{process.name} memory": memory / MB, f"{process.name} files": files} if memory else {}


def files_in(folder: Path) -> Iterable[os.stat_result]:
    for parent, _, names in os.walk(folder):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                yield os.stat(f"{parent}/{name}")


def snapshot_bytes(path: Path) -> int:
    """Adds up the pages of a file that common/log/snapshot_file.h describes, except those of the ring. An incomplete file has 0."""
    total = 0
    with contextlib.suppress(FileNotFoundError, struct.error), open(path, "rb") as file:
        file.seek(24)
        while True:
            length, section = struct.unpack("<I10xH", file.read(16))
            if length == 0xFFFFFFFF:
                return total
            total += length * (section != RING_SECTION)
            file.seek(length - 8, os.SEEK_CUR)
    return 0


def time_list(manager: Daemon, query: str) -> float | None:
    """Returns the time until there are 20 tasks or no more pages, or None during an election."""
    with contextlib.closing(connect(manager.http)) as connection:
        connection.connect()
        began, found, cursor = time.monotonic(), 0, ""
        while True:
            status, text = ask_on(connection, f"/api/v1/tasks?limit=20&{query}{cursor}")
            assert status in (200, 503), text
            if status == 503:
                return None
            page = json.loads(text)
            found += len(page["tasks"])
            if found >= 20 or "next" not in page:
                return time.monotonic() - began
            cursor = f"&cursor={page['next']}"
