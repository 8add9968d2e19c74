"""Who waits for what in a workflow, and which outcome the handler sees next. It reads neither a clock nor the cluster.

A caller is open while it waits and none of its calls has an outcome. It is then ready until that outcome is delivered. One that has
stopped waiting is neither, and so blocks nothing.
"""

from bisect import bisect_left
from collections.abc import Iterator
from heapq import heappop, heappush
from typing import TypeVar

from .calls import Caller, GatherCall, OpenCall, StepCall, WaitCall
from .history import History

C = TypeVar("C", bound=OpenCall)


class Agenda:
    def __init__(self, history: History) -> None:
        self._history = history
        self.deliveries = 0
        self.seen_position = 0  # The highest position among the delivered outcomes.
        self.called_at: dict[str, int] = {}  # For each name, the number of deliveries before it was called.
        self._setbacks: list[int] = []  # The same for each failure or cancel that was delivered.
        self.has_seen_failure = self.has_seen_cancel = False
        self.unfair_race = ""  # Why the handler must not go on. It may still fail, since a TaskGroup then cancels its tasks.
        self._unanswered: dict[Caller, None] = {}  # Some may never be awaited.
        self._open: dict[str, tuple[Caller, OpenCall]] = {}
        self._ready: list[tuple[int, Caller, OpenCall]] = []  # A heap. Some of its callers have left.
        self._last_fair_win = 0  # The last delivery that a gather may lose to.

    def add(self, caller: Caller) -> None:
        self._unanswered[caller] = None
        self.called_at.update((call.name, self.deliveries) for call in caller.calls)

    def enter(self, caller: Caller) -> None:
        self._open.update((call.name, (caller, call)) for call in caller.calls)
        self._look_for_outcome(caller)

    def note_saved(self, name: str) -> None:
        if name in self._open:
            self._look_for_outcome(self._open[name][0])

    def _look_for_outcome(self, caller: Caller) -> None:
        entries = self._history.entries
        if ended := [(entries[call.name].position, caller, call) for call in caller.calls
                     if call.name in entries and entries[call.name].outcome]:
            heappush(self._ready, min(ended))
            self._close(caller)

    def _close(self, caller: Caller) -> None:
        for call in caller.calls:
            self._open.pop(call.name, None)

    def leave(self, caller: Caller) -> None:
        """The caller has stopped waiting without an outcome."""
        if caller in self._unanswered:
            del self._unanswered[caller]
            self._close(caller)
            if caller.has_waited and caller.made_at == self.deliveries:
                self.unfair_race = (f"{caller.calls[0].name!r} was cancelled by something other than a step or wait, such as "
                                    "asyncio.wait_for(), so a replay would differ: use its timeout=, or race it against job.sleep_async()")
            self.unfair_race = self.unfair_race or self._lost_gather(caller)

    def _lost_gather(self, caller: Caller) -> str:
        if isinstance(call := caller.calls[0], GatherCall) and self._last_fair_win <= caller.made_at < self.deliveries:
            return (f"the gather {call.name!r} has lost a race against a step or another gather, although its children start only when "
                    "no step runs: await the gather, or use job.race() with steps")
        return ""

    def refusal_of_return(self) -> str:
        for caller in self._unanswered:
            if not isinstance(call := caller.calls[0], StepCall) and caller.made_at == self.deliveries:
                return f"the handler has returned without awaiting {call.name!r}: await it, or for the first of several use job.wait_any()"
        return self.unfair_race or next(filter(None, map(self._lost_gather, self._unanswered)), "")

    def refusal_of_open_calls(self) -> str:
        """Call it when the handler is quiet, and has seen all that it can."""
        receivers: dict[str, tuple[Caller, WaitCall]] = {}
        for caller, wait in self.open(WaitCall):
            for message in wait.messages:
                first, earlier = receivers.setdefault(message, (caller, wait))
                if first.made_at != caller.made_at:
                    return (f"{wait.name!r} waits for the message {message!r} while {earlier.name!r} still does, and would lose it to "
                            "that: cancel or await the earlier call, or use job.wait_any()")
        for caller, _ in self._open.values():
            caller.has_waited = True
        return self.unfair_race if self._open else ""

    def open(self, kind: type[C]) -> Iterator[tuple[Caller, C]]:
        return ((caller, call) for caller, call in self._open.values() if isinstance(call, kind))

    def is_open(self, name: str) -> bool:
        return name in self._open

    def waiting(self) -> list[Caller]:
        ready = [caller for _, caller, _ in self._ready if caller in self._unanswered]
        return [*dict.fromkeys(caller for caller, _ in self._open.values()), *ready]

    def has_outcome(self) -> bool:
        """Tells whether an awaited outcome is yet to be delivered. No wait ends before that, since the handler may abandon the wait."""
        while self._ready and self._ready[0][1] not in self._unanswered:
            heappop(self._ready)
        return bool(self._ready)

    def take_next(self, is_busy: bool) -> tuple[Caller, OpenCall] | None:
        """A failure or cancel is held back, with all later outcomes, while a step's function runs or an awaited step has no outcome."""
        if not self.has_outcome():
            return None
        position, caller, call = self._ready[0]
        outcome = (self._history.entries[call.name].outcome or {})["is"]
        if outcome != "done" and (is_busy or any(self.open(StepCall))):
            return None
        del self._unanswered[caller]
        if outcome != "done":
            self._setbacks.append(self.deliveries)
        self.deliveries += 1
        self.seen_position = max(self.seen_position, position)
        self.has_seen_failure |= outcome == "failed"
        self.has_seen_cancel |= outcome == "cancelled"
        if outcome != "done" or isinstance(call, WaitCall):
            self._last_fair_win = self.deliveries
        return caller, call

    def has_run(self, name: str) -> bool:
        return name in self._history.entries and self._history.entries[name].runs > 0

    def may_cancel(self, call: OpenCall) -> bool:
        """Tells whether a requested cancel ends this call. After a failure, it must not hit the steps that clean up."""
        return not (self.has_seen_cancel or self.has_outcome()
                    or (isinstance(call, StepCall) and (self.has_seen_failure or self.has_run(call.name))))

    def to_cancel(self) -> list[OpenCall]:
        """Steps that have begun finish first, since their callers may then reach further steps."""
        calls = [call for _, call in self._open.values()]
        return [] if any(isinstance(call, StepCall) and self.has_run(call.name) for call in calls) else [*filter(self.may_cancel, calls)]

    def unbegun_last_steps(self) -> list[str]:
        """The steps that the handler has called after its last outcome, and that have yet to begin."""
        return [call.name for caller, call in self.open(StepCall) if caller.made_at == self.deliveries and not self.has_run(call.name)]

    def first_setback(self, name: str) -> int:
        """Which delivery was the first failure or cancel since this call. The failures of parallel calls have the same."""
        index = bisect_left(self._setbacks, self.called_at[name])
        return self._setbacks[index] if index < len(self._setbacks) else self.deliveries

    def begun_after(self, failed: str) -> Iterator[str]:
        """Yields the names, from the last to the first, that have begun since the handler saw this failure, or another one beside it."""
        position, seen_at = self._history.entries[failed].position, self.first_setback(failed)
        return (name for name, entry in reversed(self._history.entries.items())
                if (self.called_at[name] > seen_at if name in self.called_at else entry.began > position))
