"""A real cluster whose copies move, on the harness of the copies."""
import sys
from collections.abc import Callable
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / "copies")]
from copies import Copies, Shards, copies_of
from centers import Row
from trio import Daemon


class Moves(Copies):
    def listed(self, manager: Daemon) -> Row:
        row, = (row for row in self.rows("manager", "ls") if row["name"] == manager.name)
        return row

    def drain(self, manager: Daemon) -> None:
        self.baton("manager", "drain", manager.name, "--wait")

    def await_rest(self, condition: Callable[[Shards], object], what: str) -> Shards:
        """Waits until the condition holds while all shards are `ok` and none moves."""
        return self.await_shards(lambda shards: all(row["state"] == "ok" and not row.get("movingFrom") for row in shards.values())
                                 and condition(shards), what)

    def check_no_error_logged(self) -> None:
        errors = [line for daemon in self.daemons() for line in daemon.said().splitlines()
                  if "error" in line.lower().split()[:3] or "registration refused" in line]
        assert not errors, errors


def held_by(manager: Daemon, shards: Shards) -> set[int]:
    return {shard for shard, row in shards.items() if manager.name in copies_of(row)}
