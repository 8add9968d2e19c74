"""What the saved records of a workflow add up to. It reads neither a clock nor the cluster."""

from dataclasses import dataclass, field

from ..values import Object

OUTCOMES = ("done", "failed", "cancelled")


@dataclass
class Entry:
    """What is saved of one step or wait. Positions count the records."""
    kind: str
    began: int  # The position of its first record.
    is_open: bool = False  # An attempt or a wait has begun, and nothing has followed.
    runs: int = 0  # How often a step's function may have been called.
    failures: int = 0
    due: int | None = None  # When the wait or the backoff ends, on the task's clock.
    is_postponed: bool = False
    outcome: Object | None = None
    position: int = 0  # That of the outcome.
    gather: Object = field(default_factory=dict)  # In the form that the module `children` uses.


class History:
    def __init__(self, records: list[Object]) -> None:
        self.entries: dict[str, Entry] = {}  # In the order of their first records.
        self.fatal: dict[str, Object] = {}  # The failures of which the task has died, unless it has gone on since.
        self.unread_gathers: set[str] = set()
        self.under_way: set[str] = set()  # The names that have begun, and have neither an outcome nor been abandoned since.
        self.read_signals: set[str] = set()
        self.state: Object = {}  # The last record of it.
        self._position = 0
        for record in records:
            self.add(record)

    def add(self, record: Object) -> None:
        self._position += 1
        name, what = record.get("name", ""), record.get("is")
        if what == "state":
            self.state = record
        elif what == "fatal":
            self.fatal[name] = record
        elif what == "abandoned":
            self.under_way.discard(name)
        elif what == "reset":
            self._reset(name)
        elif what in ("begun", "retry", "round", *OUTCOMES):
            self.fatal.clear()
            if name not in self.entries:
                self.entries[name] = Entry(record["kind"], self._position)
            self._advance(self.entries[name], name, record)

    def _advance(self, entry: Entry, name: str, record: Object) -> None:
        entry.is_open, entry.due, entry.is_postponed = record["is"] == "begun", record.get("due"), record.get("counts") is False
        entry.failures += record["is"] in ("retry", "failed") and not entry.is_postponed
        entry.runs += entry.is_open - record.get("unrun", False)
        (self.under_way.discard if record["is"] in OUTCOMES else self.under_way.add)(name)
        if record["is"] in OUTCOMES:
            entry.outcome, entry.position = record, self._position
        if record.get("from", {}).get("kind") == "signal":
            self.read_signals.add(record["from"]["name"])
        if entry.kind == "gather":
            entry.gather = entry.gather or {"name": name, "value": [], "failed": [], "total": 0}
            _add_to_gather(entry.gather, record)
            (self.unread_gathers.add if "children" in entry.gather else self.unread_gathers.discard)(name)

    def _reset(self, name: str) -> None:
        entry = self.entries[name]
        self.entries[name] = Entry(entry.kind, entry.began, runs=entry.runs, gather=entry.gather and dict(entry.gather, reread=True))
        self.fatal.pop(name, None)
        self.state.pop("seen", None)


def _add_to_gather(gather: Object, record: Object) -> None:
    if record["is"] == "begun":
        gather.update({name: record[name] for name in ("total", "children", "digest") if name in record})
    elif record["is"] == "round":
        gather.pop("children", None)
        gather["value"] += record["value"]
        gather["failed"] = ([] if gather.pop("reread", False) else gather["failed"]) + record.get("failed", [])
        for index, value in record.get("mended", ()):
            gather["value"][index] = value
