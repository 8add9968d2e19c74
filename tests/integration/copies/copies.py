"""A real cluster whose shards have three copies, on the harness of the centers."""
import json
import sys
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from typing import Any

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / folder) for folder in ("centers", "disk_room")]
from centers import Centers, Row, examine
from operator_tools import PATIENCE, ask, expect, post
from trio import Daemon, await_condition

Shards = dict[int, Row]
FILLER_BYTES = 200_000
RECYCLED_AT = 9  # in the header of a segment
NO_ROOM = "1000000GiB"


class Copies(Centers):
    """with Copies() as cluster: the center c1, and m1, m2 and m3, each of which leads a shard that is `ok`.

    Clients try m1 first. Other options are those of Centers.
    """

    def __init__(self, centers: int = 1, managers: int = 3, replicas: int = 3, **options: Any) -> None:
        super().__init__(centers, managers, center_arguments=["--replicas", str(replicas), *options.pop("center_arguments", ())], **options)

    def start(self) -> None:
        super().start()
        self.await_ok()

    def named(self, name: str) -> Daemon:
        return next(manager for manager in self.managers if manager.name == name)

    def shards(self) -> Shards:
        """The rows of `shard ls` by id, or none while no center leads."""
        status, text = ask(self.door().http, "/api/v1/shards")
        assert status in (200, 503), f"{status} {text}"
        return {int(row["shard"]): {"owner": None, "leader": None, **row} for row in json.loads(text).get("shards", [])}

    def await_shards(self, condition: Callable[[Shards], object], what: str, seconds: float = PATIENCE) -> Shards:
        seen: Shards = {}

        def holds() -> object:
            seen.clear()
            seen.update(self.shards())
            return seen and condition(seen)
        await_condition(holds, seconds, (what, "but", seen))
        return seen

    def await_ok(self, seconds: float = PATIENCE) -> Shards:
        """Waits until all shards are `ok` and at rest, and each manager that runs leads an open one of its own."""
        running = {manager.name for manager in self.managers if manager.alive()}
        return self.await_shards(lambda shards: all(row["state"] == "ok" and "movingFrom" not in row
                                                    for row in shards.values()) and running == {
            row["owner"] for row in shards.values() if row["owner"] == row["leader"] and not row["sealed"]} - {None}, "all are ok", seconds)

    def await_even(self) -> None:
        """Waits until each manager that runs holds three copies, so that none moves any more."""
        wanted = {manager.name: 3 for manager in self.managers if manager.alive()}
        self.await_shards(lambda shards: len(shards) == len(wanted) and wanted == Counter(
            name for row in shards.values() for name in copies_of(row)), "each holds three")
        self.await_ok()

    def await_state(self, shard: int, state: str) -> Row:
        return self.await_shards(lambda shards: shards[shard]["state"] == state, f"shard {shard} is {state}")[shard]

    def await_keeper(self, shard: int, owner: Daemon) -> Daemon:
        shards = self.await_shards(lambda shards: shards[shard]["leader"] not in (None, owner.name), f"shard {shard} has a keeper")
        return self.named(shards[shard]["leader"])

    def await_down(self, *managers: Daemon) -> None:
        names = {manager.name for manager in managers}
        await_condition(lambda: names <= {row["name"] for row in self.rows("manager", "ls", managers=self.door().address)
                                          if row["state"] == "down"}, PATIENCE, f"{names} are down")

    def await_known(self, queue: str, ready: int) -> None:
        await_condition(lambda: (self.queue(queue) or {}).get("ready") == ready, PATIENCE, f"the ledger knows {ready} tasks")

    def shard_of(self, owner: Daemon) -> int:
        shard, = (shard for shard, row in self.shards().items() if row["owner"] == owner.name and not row["sealed"])
        return shard

    def fill(self, manager: Daemon, queue: str, megabytes: int) -> list[str]:
        """A stretch is closed after about 4 of them."""
        return self.produce(queue, ["x" * FILLER_BYTES] * 5 * megabytes, managers=manager.address)

    def churn(self, manager: Daemon, megabytes: int = 20) -> None:
        """Leaves stretches that can be collected."""
        self.baton("consume", "-q", "churn", "-n", len(self.fill(manager, "churn", megabytes)), managers=manager.address)

    def check_delivers(self, queue: str, payloads: dict[str, str]) -> None:
        """The queue has these tasks, by id, and no others."""
        rows = self.consume(queue, len(payloads), managers=self.door().address)
        expect({row["id"]: row["payload"] for row in rows}, payloads)
        left, = (row for row in self.rows("queue", "ls", "--all", managers=self.door().address) if row["name"] == queue)
        expect((left["ready"], left["claimed"], left["quarantined"]), (0, 0, 0))

    def stop_and_verify(self) -> None:
        """Each manager that ran must also pass `fsck`, which finds its copies, whole and as long as the others."""
        running = [manager for manager in self.managers if manager.alive()]
        self.await_ok()
        shards = self.await_shards(lambda shards: not any(int(copy["lag"]) for row in shards.values() for copy in row["copies"]),
                                   "none lags")
        super().stop_and_verify()
        ends: dict[int, int] = {}
        for manager in running:
            found = checked(manager)
            # A sealed shard may have been retired since.
            assert {shard for shard, row in shards.items() if manager.name in copies_of(row) and not row["sealed"]} <= set(found), found
            for shard, row in found.items():
                expect((shard, row["lost"], row["durable_end"]), (shard, 0, ends.setdefault(shard, row["durable_end"])))


def copies_of(row: Row, field: str = "state") -> dict[str, str]:
    return {copy["manager"]: copy[field] for copy in row["copies"]}


def checked(manager: Daemon) -> Shards:
    """What `fsck` says of each copy of a stopped manager."""
    return {int(row["shard"]): row for row in map(json.loads, examine(manager, "fsck -o jsonl").splitlines()) if row["found"] == "shard"}


def files_with(manager: Daemon, text: str, folder: str = "segments") -> list[Path]:
    def has(path: Path) -> bool:
        try:
            return text.encode() in path.read_bytes()
        except FileNotFoundError:
            return False
    return list(filter(has, (manager.data / folder).glob("*")))


def await_stored(text: str, *managers: Daemon, folder: str = "segments") -> None:
    """Survivors are in the folder `store`."""
    await_condition(lambda: all(files_with(manager, text, folder) for manager in managers), PATIENCE, f"all have {text!r} in {folder}")


def set_flag(daemon: Daemon, flag: str, value: str) -> None:
    """For its next start."""
    daemon.arguments[daemon.arguments.index(flag) + 1] = value


def submit(manager: Daemon, queue: str, payload: str = "x", **options: object) -> dict[str, str]:
    """Produces at this manager and no other. Returns {id: payload}."""
    return {post(manager.http, "/tasks", {"queue": queue, "payload": payload, **options})["taskId"]: payload}


def open_stretch(cluster: Copies) -> str:
    """Returns the text of a segment that can be torn at every manager: it is open, and not recycled."""
    for turn in range(20):
        text = f"opens stretch {turn}."
        submit(cluster.managers[2], "backlog", text)
        await_stored(text, *cluster.managers)
        if not any(path.read_bytes()[RECYCLED_AT] for manager in cluster.managers for path in files_with(manager, text)):
            return text
        cluster.fill(cluster.managers[2], "backlog", 5)
    raise AssertionError("every segment was recycled")


def check_refuses(manager: Daemon) -> None:
    status, text = ask(manager.http, "/api/v1/tasks", {"queue": "refused"})
    assert (status, json.loads(text).get("code")) in ((503, "unavailable"), (429, "retry_later")), (status, text)


def claims(manager: Daemon, queue: str, wait: int = 30) -> list[Row]:
    return post(manager.http, f"/queues/{queue}/claims?wait={wait}&lease=10m", {})["claims"]


def operate(manager: Daemon, claim: Row, operation: str, **fields: object) -> int:
    """What an operation stores goes into the shard of this manager. Returns the status."""
    return ask(manager.http, f"/api/v1/tasks/{claim['taskId']}/claims/{claim['token']}/{operation}", fields)[0]


def new_claim(manager: Daemon, queue: str) -> Row:
    submit(manager, queue)
    claim, = claims(manager, queue)
    return claim
