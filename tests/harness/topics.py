"""The verbs of `baton topic`, which tests reach as `cluster.topics`."""
import json
import subprocess
from collections.abc import Iterable
from typing import TYPE_CHECKING, Any

from tests.harness.background import Background
from tests.harness.daemon import Daemon
from tests.harness.waiting import PATIENCE, Row, await_condition, await_fields
from tests.harness.watched import check_log

if TYPE_CHECKING:
    from tests.harness.cluster import Cluster


class Topics:
    """In each method, `words` is a command line without `baton topic`, which is split at spaces."""

    def __init__(self, cluster: "Cluster") -> None:
        self._cluster = cluster

    def run(self, words: str, *more: object, **options: Any) -> str:
        return self._cluster.baton("topic", *words.split(), *more, **options)

    def outputs(self, words: str, *more: object, code: int = 0, stdin: bytes = b"", managers: str | None = None) -> tuple[bytes, str]:
        """Returns stdout and stderr."""
        done = subprocess.run(self._cluster.command("topic", *words.split(), *more, managers=managers), input=stdin, capture_output=True,
                              timeout=2 * PATIENCE, check=False)
        check_log("baton", said := done.stderr.decode())
        assert done.returncode == code, f"{words}: exit {done.returncode} instead of {code}: {done.stdout[-500:]!r} {said}"
        return done.stdout, said

    def check_refused(self, words: str, code: int, reason: str, stdin: bytes = b"x", **options: Any) -> None:
        printed, said = self.outputs(words, code=code, stdin=stdin, **options)
        assert not printed and reason in said, f"{words}: {printed!r} {said}"

    def publish(self, words: str, events: Iterable[object], **options: Any) -> list[int]:
        """An event is a payload, or a dict as for --json-lines. Returns the offsets."""
        lines = "".join(json.dumps(event if isinstance(event, dict) else {"payload": str(event)}) + "\n" for event in events)
        return [int(line) for line in self.run(f"publish {words} --json-lines", stdin=lines, **options).split()]

    def read(self, words: str, **options: Any) -> list[Row]:
        return self._cluster.rows("topic", "read", *words.split(), **options)

    def show(self, topic: str) -> Row:
        return json.loads(self.run(f"show {topic} -o json", managers=self._cluster.door().address))

    def await_topic(self, topic: str, **wanted: object) -> Row:
        return await_fields(lambda: self.show(topic), wanted)

    def await_subscription(self, topic: str, queue: str, **wanted: object) -> Row:
        return await_fields(lambda: {row["queue"]: row for row in self.show(topic)["subscriptions"]}[queue], wanted)

    def leader_of(self, topic: str) -> Daemon:
        return self._cluster.named(await_condition(lambda: (row := self.show(topic))["state"] in ("ok", "degraded") and row["leader"],
                                          PATIENCE, f"{topic} has a leader"))

    def in_background(self, name: str, words: str, **options: Any) -> "Background":
        return Background(self._cluster.folder, name, self._cluster.command("topic", *words.split(), **options))


def column(rows: Iterable[Row], *names: str) -> list[Any]:
    """The values of one field, or tuples of several."""
    return [row.get(names[0]) if len(names) == 1 else tuple(map(row.get, names)) for row in rows]


def span(first: int, last: int) -> list[int]:
    return list(range(first, last + 1))


def check_numbers(rows: list[Row], first: int, last: int) -> None:
    """For a topic in which each event's payload is its offset."""
    assert column(rows, "offset", "payload") == [(number, str(number)) for number in span(first, last)]
