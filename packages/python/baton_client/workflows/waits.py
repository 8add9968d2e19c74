"""The open waits, gathers and backoffs of a workflow: what ends them, what is saved of them, and what the task suspends for."""

import asyncio
import copy
import math
from collections.abc import Container
from contextlib import suppress

from ..endings import GiveUp
from ..running.claim import Operation
from ..running.context import Context
from ..transport.waiting import BLOCKING, Waiter
from ..values import Object, journal
from .agenda import Agenda
from .calls import GatherCall, OpenCall, StepCall, WaitCall, find_timed_wait, has_time_limit
from .children import child_failed, read_round, reread_failed, send_round
from .flow import Pause, short_text
from .inbox import Arrival, Event, Inbox
from .step_run import due_in
from .store import Store

_LEAST_DELAY = 0.001


def no_effect(name: str) -> GiveUp:
    return GiveUp(f"the asyncio time limit around {name!r} would have no effect while the task is suspended: "
                  "use its timeout=, or race it against job.sleep_async()")


class Waits:
    """While an outcome is held back, only the backoffs of steps count."""

    def __init__(self, context: Context, inbox: Inbox, store: Store, agenda: Agenda) -> None:
        self._context, self._inbox, self._store, self._agenda = context, inbox, store, agenda
        self._entries = store.history.entries
        self._handler_task = None
        with suppress(RuntimeError):
            self._handler_task = asyncio.current_task()
        # What the task suspends for.
        self._records: list[Object] = []
        self._gathers: list[GatherCall] = []
        self._due: float = math.inf

    def is_async(self) -> bool:
        return any(caller.loop for caller, _ in self._agenda.open(OpenCall))

    def _open(self) -> list[WaitCall]:
        waits = [] if self._agenda.has_outcome() else [wait for _, wait in self._agenda.open(WaitCall)]
        for wait in waits:
            if self._is_saved(wait):
                wait.due = self._entries[wait.name].due
            elif wait.due is None and wait.timeout is not None:
                wait.due = self._inbox.now() + round(wait.timeout * 1000)
        return waits

    def _is_saved(self, wait: WaitCall) -> bool:
        return wait.name in self._entries and self._entries[wait.name].is_open

    def listens(self) -> bool:
        return any(wait.signals or wait.messages for wait in self._open())

    def timers(self) -> list[tuple[int, OpenCall]]:
        backoffs = [(self._entries[call.name].due, call) for _, call in self._agenda.open(StepCall) if call.name in self._entries]
        waits = [] if self._agenda.has_outcome() else [(wait.due, wait) for _, wait in self._agenda.open(WaitCall)]
        return [(due, call) for due, call in (*backoffs, *waits) if due is not None]

    def first_event(self) -> tuple[WaitCall, Event] | None:
        events = [(wait, event) for wait in self._open() if (event := self._inbox.first_event(wait.signals, wait.messages, wait.due))]
        first = min(events, key=lambda each: each[1][:2], default=None)
        return first if first and first[1].clock <= max(self._inbox.now(), self._inbox.read_at) else None

    def outcome_of(self, wait: WaitCall, arrival: Arrival) -> Object:
        record = {"name": wait.name, "kind": wait.kind, "from": {"kind": arrival.kind} | ({"name": arrival.name} if arrival.name else {})}
        if wait.kind == "receive" and arrival.kind == "timeout":
            return {**record, "is": "failed", "error": f"no message {wait.messages[0]!r} has come in time"}
        return {**record, "is": "done", "value": arrival.value}

    def unsaved(self) -> list[Object]:
        now = self._inbox.now()
        return [{"name": wait.name, "kind": wait.kind, "is": "begun", **({} if wait.due is None else due_in(now, (wait.due - now) / 1000)),
                 **{field: names for field, names in [("signals", wait.signals), ("messages", wait.messages)] if names}}
                for wait in self._open() if not (self._is_saved(wait) and wait.name in self._store.history.under_way)]

    def abandoned(self, running: Container[str] = ()) -> list[Object]:
        """The records of the calls that nobody awaits any more, which would otherwise be shown as waiting."""
        return [{"name": name, "is": "abandoned"} for name in sorted(self._store.history.under_way)
                if name in self._agenda.called_at and not self._agenda.is_open(name) and name not in running]

    def _copy_of(self, call: GatherCall) -> Object:
        saved = self._entries[call.name].gather if call.name in self._entries else {}
        return {field: copy.copy(value) for field, value in saved.items()} or {"name": call.name, "value": [], "total": len(call.children)}

    async def read_gather(self, call: GatherCall) -> list[Object]:
        """Returns the records of a round that has ended, and of the outcome after the last round."""
        gather, records = self._copy_of(call), []
        known, failed = len(gather["value"]), gather.get("failed", [])[:]
        if gather.get("reread"):
            await reread_failed(BLOCKING, self._context, gather)
            records.append({"name": call.name, "is": "round", "value": [], "failed": gather.get("failed", []),
                            "mended": [[each["index"], gather["value"][each["index"]]] for each in failed]})
        elif "children" in gather and await read_round(BLOCKING, self._context, gather, journal.SIZE_MAX):
            records.append({"name": call.name, "is": "round", "value": gather["value"][known:], "failed": gather["failed"][len(failed):]})
        if len(gather["value"]) == gather["total"]:
            outcome = {"is": "failed", "error": short_text(child_failed(gather))} if gather.get("failed") else {"is": "done"}
            records.append({"name": call.name, "kind": "gather", **outcome})
        return records

    def suspend(self) -> Pause:
        """Notes what the task waits for, since its calls are no longer open when the handler has been left."""
        self._records = [*self.abandoned(), *self.unsaved()]
        self._gathers = [] if self._agenda.has_outcome() else [call for _, call in self._agenda.open(GatherCall)]
        due, first = min(self.timers(), key=lambda timer: timer[0], default=(math.inf, None))
        self._due, name = due, (first or next(self._agenda.open(OpenCall))[1]).name
        self._check_time_limits()
        release: Operation = {"op": "release", "news": self._inbox.news, "wait": name}
        if self._gathers:
            release["children"] = True
        if self._context.replays_each_step:
            release["pausesTest"] = self._entries[name].is_postponed if isinstance(first, StepCall) else self.listens()
        return Pause(release, name)

    def _check_time_limits(self) -> None:
        for caller, call in self._agenda.open(OpenCall):
            if has_time_limit(caller.task) or (caller.task and has_time_limit(self._handler_task)):
                raise no_effect(call.name)
        # A step is left out, because a loop may look at it now and then with a timeout.
        waits: dict[object, str] = {caller.task: call.name for caller, call in self._agenda.open(OpenCall)
                                    if caller.task and caller.task is not self._handler_task and not isinstance(call, StepCall)}
        if waits and self._handler_task and (task := find_timed_wait(self._handler_task.get_loop(), waits)):
            raise no_effect(waits[task])

    async def complete_suspension(self, waiter: Waiter, release: Operation) -> Operation:
        """Sends the children, which start only if the attempt ends by this operation."""
        for call in self._gathers:
            if "children" not in (gather := self._copy_of(call)):
                await send_round(waiter, self._context, call.parent, gather, call.children, self._store.run)
                self._records.append({"kind": "gather", "is": "begun",
                                      **{field: gather[field] for field in ("name", "total", "children", "digest") if field in gather}})
        if self._due < math.inf:
            release["delay"] = max((self._due - self._inbox.now()) / 1000, _LEAST_DELAY)
        return await self._store.add_to(waiter, self._records, release)
