"""The Raft group of a cluster's centers, which tests reach as `cluster.group`."""
import json
from typing import TYPE_CHECKING

from tests.harness.daemon import Center, examine
from tests.harness.rest import ask, metrics
from tests.harness.waiting import PATIENCE, Row, await_condition

if TYPE_CHECKING:
    from tests.harness.cluster import Cluster


class Group:
    def __init__(self, cluster: "Cluster") -> None:
        self._cluster = cluster

    def members(self) -> dict[str, Row]:
        """The rows of `center ls` by name, or none while there is no leader. A request is cheaper than a program."""
        status, text = ask(self._cluster.door().http, "/api/v1/centers")
        assert status in (200, 503), f"{status} {text}"
        return {row["name"]: row for row in json.loads(text).get("centers", [])}

    def leader(self) -> Center:
        """Waits until a center leads that is neither dead nor paused."""
        def leading() -> Center | None:
            names = [name for name, row in self.members().items() if row["role"] == "leader"]
            return next((center for center in self._cluster.centers
                         if center.called in names and center.alive() and not center.paused), None)
        return await_condition(leading, PATIENCE, "a center leads")

    def followers(self) -> list[Center]:
        """The other centers that run."""
        leader = self.leader()
        return [center for center in self._cluster.centers if center is not leader and center.alive()]

    def term(self) -> int:
        return int(metrics(self.leader().http)["baton_center_term"])

    def await_rows(self, field: str, **wanted: str) -> None:
        """Waits until the rows of these centers have these values."""
        seen: dict[str, str] = {}

        def all_there() -> bool:
            seen.clear()
            seen.update({name: row[field] for name, row in self.members().items()})
            return wanted.items() <= seen.items()
        await_condition(all_there, PATIENCE, (wanted, "but", seen))

    def await_voters(self, count: int) -> None:
        await_condition(lambda: sum(row["role"] != "standby" for row in self.members().values()) == count, PATIENCE, f"{count} vote")

    def stop_and_verify(self) -> None:
        """Stops all. The centers that ran must have compared their histories, and pass `audit verify` up to now, and `fsck`."""
        running = [center for center in self._cluster.centers if center.alive()]
        now = int(self.members()[self.leader().called]["index"]) % 2**44  # The archive counts on, where a generation jumps.
        for center in running:
            await_condition(lambda: len(running) == 1 or int(self.members()[center.called]["verifiedIndex"]), PATIENCE,
                            f"the history of {center.name} was found equal")
            # An archive is written out once a second. Before the first time there is none, which is exit 3.
            await_condition(lambda: int(json.loads(examine(center, "audit verify -o json", 3) or "{}").get("last_entry", 0)) >= now,
                            PATIENCE, f"the archive of {center.name} has entry {now}")
        for daemon in [*self._cluster.managers, *running]:
            assert not daemon.alive() or daemon.terminate() == 0, daemon.said()
        for center in running:
            examine(center, "fsck")
