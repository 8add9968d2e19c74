"""Moves a workflow on: delivers saved outcomes to its handler, begins steps, ends waits, and decides when the task suspends.

It has a thread of its own, so that it serves plain functions, threads and coroutines alike, and goes on while a step blocks. It does
one thing at a time, and only while the handler is quiet. It holds the flow's lock except while it waits.
"""

import asyncio
import math
import threading
from collections.abc import Callable, Coroutine
from concurrent.futures import Future
from contextvars import copy_context
from itertools import takewhile
from time import monotonic
from typing import Any

from ..endings import GiveUp, Suspended
from ..errors import BatonError
from ..running.claim import Operation
from ..sending.handler_sends import handler_sends
from ..transport.waiting import BLOCKING, block
from ..values import Object
from ..worker import UNSTARTED
from .agenda import Agenda
from .calls import Caller, GatherCall, OpenCall, StepCall, WaitCall
from .children import postponed
from .flow import Flow, Pause
from .history import OUTCOMES
from .inbox import Event, Inbox
from .quiet import Quiet
from .step_run import Interrupted, StepRun
from .store import Store
from .waits import Waits

_POLL_INTERVAL = 250  # In milliseconds, like the task's clock.
_LOOK_INTERVAL = 0.1  # For a lost claim. Other threads get as long to reach their next call before the task suspends.
_CUT_OFF: Operation = {"op": "release", "started": True, "cutOff": True}


class Driver:
    def __init__(self, flow: Flow, inbox: Inbox, store: Store, agenda: Agenda, waits: Waits) -> None:
        self._flow, self._context, self._inbox, self._store, self._agenda, self._waits = flow, flow.context, inbox, store, agenda, waits
        self._entries = store.history.entries
        self._last_saved_name = next(reversed(self._entries), None)
        self.runs: dict[str, StepRun] = {}  # The attempts at steps whose ends are not saved yet.
        self.lacks_memory = False
        self._started: set[str] = set()
        self._ended: list[StepRun] = []
        self._changed = threading.Condition(flow.lock)
        self._quiet = Quiet(self.wake)
        self._is_idle, self._must_replay = True, False
        self._stopped: Future[None] | None = None
        self._own_thread, self._threads_before = threading.current_thread(), threading.active_count()
        self._other_threads: set[threading.Thread] = set()  # Those that have made calls.
        self._stirred_at = monotonic()
        self._blocked_loop: asyncio.AbstractEventLoop | None = None
        self._variables = copy_context()  # The first caller may be a thread that lacks those of the attempt.

    # These are for the handler's threads.

    def wake(self) -> None:
        with self._changed:
            self._changed.notify()

    def enter(self, caller: Caller) -> None:
        with self._changed:
            self._flow.check_active()
            if caller.blocked_loop and any(each.loop for each in [*self._agenda.waiting(), *(run.caller for run in self.runs.values())]):
                self._flow.stop(GiveUp(f"{caller.calls[0].name!r} would block the event loop beside other steps: await its _async form"))
            self._blocked_loop = caller.blocked_loop or (None if caller.loop else self._blocked_loop)
            if (thread := threading.current_thread()) is not self._own_thread:
                self._other_threads.add(thread)
            elif not caller.loop and isinstance(call := caller.calls[0], StepCall) and call.suffix and self._has_live_threads():
                self._flow.stop(GiveUp(f"{call.name!r} repeats a name beside threads, which end in another order in a replay, so it could "
                                       "get the result of another call: put an id into the name"))
            self._agenda.enter(caller)
            self._stir(caller)
            if not caller.loop and self._is_idle and not self._must_replay and self._is_quiet():  # A replay needs no other thread.
                while self._deliver():
                    pass
            if not self._stopped and (self._agenda.has_outcome() or self._agenda.is_open(caller.calls[0].name)):
                self._stopped = Future()
                self._stopped.set_running_or_notify_cancel()
                threading.Thread(target=self._variables.run, args=[self._run, self._stopped], name="baton-workflow", daemon=True).start()
            self._changed.notify()

    def leave(self, caller: Caller) -> None:
        """The caller has stopped waiting without an outcome."""
        with self._changed:
            self._agenda.leave(caller)
            if caller.runs_steps_itself and (run := self.runs.get(caller.calls[0].name)):
                self._end(run)
            self._stir(caller)
            self._changed.notify()

    @property
    def has_other_threads(self) -> bool:
        return bool(self._other_threads)

    def has_yet_to_start(self, name: str) -> bool:
        with self._changed:
            return self._agenda.is_open(name) and name not in self._started

    def stop(self) -> Future[None] | None:
        """Call it once the flow is finished. The future is done when all running steps have ended and are saved."""
        self.wake()
        return self._stopped

    def _end(self, run: StepRun) -> None:
        with self._changed:
            if not run.ended_at:
                run.ended_at = monotonic()
                self._ended.append(run)
                if run.has_timed_out:
                    self._context.watch_step(run.call.name, "running")
                self._changed.notify()

    def _stir(self, caller: Caller) -> None:
        self._stirred_at = monotonic()
        self._quiet.stir(caller.loop)

    def _has_live_threads(self) -> bool:
        return any(thread.is_alive() for thread in self._other_threads)

    def _is_quiet(self) -> bool:
        return self._quiet.is_reached(self._blocked_loop)

    # The rest runs in the driver's thread. A method that returns a bool tells whether it has done something.

    def _run(self, stopped: Future[None]) -> None:
        with self._changed:
            while self.runs or not self._is_over():
                self._is_idle = False
                try:
                    if not self._advance():
                        self._is_idle = True
                        self._changed.wait(self._patience())
                except BaseException as error:
                    self._flow.decide(error)
            self._dismiss_callers()
        stopped.set_result(None)

    def _advance(self) -> bool:
        for run in self.runs.values() if self._context.lost or self._flow.is_finished else ():
            if self._context.lost:
                run.abort(interrupts=self._context.stopped and not run.caller.runs_steps_itself)
            if run.caller.loop and run.caller.loop.is_closed():
                self._end(run)
        if self._is_over():
            self._dismiss_callers()
            return self._save_steps()
        if self._inbox.is_behind():
            return self._read_inbox()
        if not self._is_quiet():  # The handler may be about to abandon a wait, which therefore must not end now.
            return not any(self._agenda.open(WaitCall)) and self._save_steps()
        if self._must_replay and not self.runs and self._agenda.waiting():
            return self._hand_over()
        if self._deliver():
            return True
        if refusal := self._agenda.refusal_of_open_calls():
            raise GiveUp(refusal)
        self._count_crashes()
        if self._is_cancelling() and not self.runs and (calls := self._agenda.to_cancel()):
            return self._save([{"name": call.name, "kind": call.kind, "is": "cancelled"} for call in calls],
                              {"op": "checkpoint", "cancelChildren": True})
        return self._read_gather() or self._save_first_event() or self._begin() or self._poll() or self._suspend()

    def _is_over(self) -> bool:
        return bool(self._flow.verdict or self._flow.is_finished or self._context.lost)

    def _patience(self) -> float:
        now = self._inbox.now()
        return min([_LOOK_INTERVAL, *((due - now) / 1000 for due, _ in self._waits.timers() if due > now)])

    def _dismiss_callers(self) -> None:
        for caller in self._agenda.waiting():
            caller.has_waited = False
            self._agenda.leave(caller)
            caller.tell(Suspended)

    def _deliver(self) -> bool:
        if taken := self._agenda.take_next(is_busy=bool(self.runs)):
            taken[0].tell(taken[1])
            self._stir(taken[0])
        return bool(taken)

    def _is_cancelling(self) -> bool:
        return bool(self._inbox.answer["cancelRequested"])

    def _count_crashes(self) -> None:
        for caller, call in self._agenda.open(StepCall):
            if call.name not in self.runs and call.name in self._entries and self._entries[call.name].is_open:
                run = self._new_run(caller, call)
                run.fail(Interrupted("the worker was stopped or killed during the step, or has lost the cluster"))
                self._end(run)

    def _read_gather(self) -> bool:
        for _, call in () if self._agenda.has_outcome() else self._agenda.open(GatherCall):
            if not call.is_read:
                call.is_read = True
                if records := self._unlocked(lambda: self._waits.read_gather(call)):
                    is_last = self._store.history.unread_gathers <= {call.name}
                    self._save(records, {"op": "checkpoint", "childrenRead": is_last})
                return True
        return False

    def _save_first_event(self) -> bool:
        """Saves what came first: the ends of steps, or the end of one wait. An arrival that is not known yet may have come earlier."""
        first, inbox = self._waits.first_event(), self._inbox
        wait_at, known_until = first[1].clock if first else math.inf, inbox.asked_at if self._waits.listens() else math.inf
        if self._ended and inbox.latest_for(self._ended[0].ended_at) < wait_at:
            return (self._save_steps(lambda run: inbox.latest_for(run.ended_at) < wait_at and run.ended_at <= known_until)
                    or self._read_inbox())
        if first and self._waits.listens() and inbox.read_at < wait_at:
            return self._read_inbox()
        return bool(first and self._end_wait(*first))

    def _end_wait(self, wait: WaitCall, event: Event) -> bool:
        operation: Operation = {"op": "checkpoint"}
        if event.arrival.kind == "message":
            operation["received"] = [int(event.number)]
        self._save([self._waits.outcome_of(wait, event.arrival)], operation)
        if event.arrival.kind == "message":
            self._inbox.remove(event.number)
        return True

    def _save_steps(self, is_next: Callable[[StepRun], bool] = bool) -> bool:
        ended = list(takewhile(is_next, self._ended))
        if failed := next((run for run in ended if run.retried_failure), None):  # A save tells of one failure.
            del ended[ended.index(failed) + 1:]
        del self._ended[:len(ended)]
        for run in ended:
            del self.runs[run.call.name]
            self.lacks_memory |= run.lacks_memory
            if run.has_timed_out and self._inbox.answer["onUncertain"] == "hold":
                self._flow.decide(Pause(_CUT_OFF))
        records = [record for run in ended for record in run.records(self._inbox.now())]
        if records and not self._context.lost:
            self._save(records, {"op": "checkpoint", "stepFailure": failed.retried_failure} if failed else None)
        for record in records:
            self._context.watch_step(record["name"], "saved")
            self._must_replay |= self._context.replays_each_step and record["is"] in OUTCOMES
            if record["is"] == "done" and (sends := handler_sends.get()):
                sends.forget(record["name"])
        return bool(ended)

    def _begin(self) -> bool:
        """A wait that suspends the task is saved by that operation instead."""
        steps = [(caller, call) for caller, call in self._agenda.open(StepCall) if self._may_begin(call)]
        if not steps:
            return bool(self.runs and (records := self._waits.unsaved())) and self._save(records)
        if self._context.is_draining:
            return not self.runs and self._hand_over()
        spared = {call.name for _, call in steps if not self._agenda.may_cancel(call)}
        self._save([*self._waits.abandoned(self.runs), *self._waits.unsaved(),
                    *({"name": call.name, "kind": "step", "is": "begun", "attempt": self._attempt_of(call)} for _, call in steps)])
        runs = [self._new_run(caller, call) for caller, call in steps]
        try:
            if self._inbox.is_behind():  # A cancel that came before the step's beginning keeps its function from running.
                self._read_inbox()
            for run in runs:
                if run.call.name in spared or not self._is_cancelling():
                    self._start(run)
        finally:
            for run in runs:
                if not run.is_started:
                    self._end(run)
        return True

    def _may_begin(self, call: StepCall) -> bool:
        is_resting = call.name in self._entries and (self._entries[call.name].due or 0) > self._inbox.now()
        return call.name not in self.runs and not is_resting and not (self._is_cancelling() and self._agenda.may_cancel(call))

    def _start(self, run: StepRun) -> None:
        if self._agenda.is_open(run.call.name) and not self._is_over():
            if self._has_advanced():
                self._context.watch_step(run.call.name, "running")
            if run.caller.runs_steps_itself:
                run.caller.tell(run)
            else:
                run.caller.start_beside(run.run)
            run.is_started = True
            self._started.add(run.call.name)

    def _attempt_of(self, call: StepCall) -> int:
        return self._entries[call.name].failures + 1 if call.name in self._entries else 1

    def _new_run(self, caller: Caller, call: StepCall) -> StepRun:
        run = self.runs[call.name] = StepRun(self._flow, caller, call, self._attempt_of(call), self._end)
        return run

    def _poll(self) -> bool:
        is_due = self._inbox.now() >= self._inbox.read_at + _POLL_INTERVAL
        return bool(self.runs) and is_due and self._waits.listens() and self._read_inbox()

    def _suspend(self) -> bool:
        if self.runs or not any(self._agenda.open(OpenCall)):
            return False
        has_threads = self._other_threads or (not self._waits.is_async() and threading.active_count() > self._threads_before + 1)
        if has_threads and monotonic() < self._stirred_at + _LOOK_INTERVAL:
            return False
        self._flow.decide(self._waits.suspend())
        return True

    def _hand_over(self) -> bool:
        self._flow.decide(Pause(UNSTARTED))
        return True

    def _has_advanced(self) -> bool:
        """Progress resets the task's count of failures. A step whose name differs in each attempt must not do so for ever."""
        return self._last_saved_name is None or self._last_saved_name in self._flow.uses

    def _save(self, records: list[Object], operation: Operation | None = None) -> bool:
        operation = operation or {"op": "checkpoint"}
        operation["step"] = self._has_advanced() and any(record["is"] not in ("begun", "abandoned") and record.get("counts", True)
                                                         for record in records)
        self._unlocked(lambda: self._store.save(BLOCKING, records, operation))
        for record in records:
            self._agenda.note_saved(record["name"])
        return True

    def _read_inbox(self) -> bool:
        try:
            self._unlocked(lambda: self._inbox.read(BLOCKING))
        except BatonError as error:
            raise postponed(self._context, f"its inbox cannot be read: {error}") if error.retryable else error from None
        return True

    def _unlocked(self, request: Callable[[], Coroutine[Any, Any, Any]]) -> Any:
        self._changed.release()
        try:
            return block(request())
        finally:
            self._changed.acquire()
