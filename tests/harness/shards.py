"""A cluster's shards and their copies, which tests reach as `cluster.shards`."""
import json
from collections import Counter
from collections.abc import Callable
from typing import TYPE_CHECKING

from tests.harness.daemon import Daemon, examine
from tests.harness.rest import ask
from tests.harness.waiting import PATIENCE, Row, await_condition

if TYPE_CHECKING:
    from tests.harness.cluster import Cluster

ShardRows = dict[int, Row]
FILLER_BYTES = 200_000


class Shards:
    def __init__(self, cluster: "Cluster") -> None:
        self._cluster = cluster

    def rows(self) -> ShardRows:
        """The rows of `shard ls` by id, or none while no center leads."""
        status, text = ask(self._cluster.door().http, "/api/v1/shards")
        assert status in (200, 503), f"{status} {text}"
        return {int(row["shard"]): {"owner": None, "leader": None, **row} for row in json.loads(text).get("shards", [])}

    def await_rows(self, condition: Callable[[ShardRows], object], what: str, seconds: float = PATIENCE) -> ShardRows:
        seen: ShardRows = {}

        def holds() -> object:
            seen.clear()
            seen.update(self.rows())
            return seen and condition(seen)
        await_condition(holds, seconds, (what, "but", seen))
        return seen

    def await_ok(self, seconds: float = PATIENCE) -> ShardRows:
        """Waits until all shards are `ok` and at rest, and each manager that runs leads an open one of its own."""
        running = {manager.name for manager in self._cluster.managers if manager.alive()}
        return self.await_rows(lambda shards: all(row["state"] == "ok" and "movingFrom" not in row
                                                    for row in shards.values()) and running == {
            row["owner"] for row in shards.values() if row["owner"] == row["leader"] and not row["sealed"]} - {None}, "all are ok", seconds)

    def await_ok_after_stall(self) -> ShardRows:
        """A stall can count as a slow disk, whose manager gets its shard back only after a minute."""
        return self.await_ok(60 + PATIENCE)

    def await_even(self) -> None:
        """Waits until each manager that runs holds three copies, so that none moves any more."""
        wanted = {manager.name: 3 for manager in self._cluster.managers if manager.alive()}
        self.await_rows(lambda shards: len(shards) == len(wanted) and wanted == Counter(
            name for row in shards.values() for name in copies_of(row)), "each holds three")
        self.await_ok()

    def await_state(self, shard: int, state: str) -> Row:
        return self.await_rows(lambda shards: shards[shard]["state"] == state, f"shard {shard} is {state}")[shard]

    def await_keeper(self, shard: int, owner: Daemon) -> Daemon:
        shards = self.await_rows(lambda shards: shards[shard]["leader"] not in (None, owner.name), f"shard {shard} has a keeper")
        return self._cluster.named(shards[shard]["leader"])

    def await_rest(self, condition: Callable[[ShardRows], object], what: str) -> ShardRows:
        """Waits until the condition holds while all shards are `ok` and none moves."""
        return self.await_rows(lambda shards: all(row["state"] == "ok" and not row.get("movingFrom") for row in shards.values())
                                 and condition(shards), what)

    def owned_by(self, owner: Daemon) -> int:
        shard, = (shard for shard, row in self.rows().items() if row["owner"] == owner.name and not row["sealed"])
        return shard

    def fill(self, manager: Daemon, queue: str, megabytes: int) -> list[str]:
        """Writes into the manager's shard. A stretch is closed after about 4 megabytes."""
        return self._cluster.produce(queue, ["x" * FILLER_BYTES] * 5 * megabytes, managers=manager.address)

    def churn(self, manager: Daemon, megabytes: int = 20) -> None:
        """Leaves stretches that can be collected."""
        self._cluster.baton("consume", "-q", "churn", "-n", len(self.fill(manager, "churn", megabytes)), managers=manager.address)

    def stop_and_verify(self) -> None:
        """Each manager that ran must also pass `fsck`, which finds its copies, whole and as long as the others."""
        running = [manager for manager in self._cluster.managers if manager.alive()]
        self.await_ok()
        shards = self.await_rows(lambda shards: not any(int(copy["lag"]) for row in shards.values() for copy in row["copies"]),
                                   "none lags")
        self._cluster.group.stop_and_verify()
        ends: dict[int, int] = {}
        for manager in running:
            found = checked(manager)
            # A sealed shard may have been retired since.
            assert {shard for shard, row in shards.items() if manager.name in copies_of(row) and not row["sealed"]} <= set(found), found
            for shard, row in found.items():
                assert (shard, row["lost"], row["durable_end"]) == (shard, 0, ends.setdefault(shard, row["durable_end"]))


def copies_of(row: Row, field: str = "state") -> dict[str, str]:
    return {copy["manager"]: copy[field] for copy in row["copies"]}


def checked(manager: Daemon) -> ShardRows:
    """What `fsck` says of each copy of a stopped manager."""
    return {int(row["shard"]): row for row in map(json.loads, examine(manager, "fsck -o jsonl").splitlines()) if row["found"] == "shard"}


def held_by(manager: Daemon, shards: ShardRows) -> set[int]:
    return {shard for shard, row in shards.items() if manager.name in copies_of(row)}
