"""One attempt at a step of a workflow: calls its function, aborts it at its timeout, and says what is to be saved."""

import asyncio
import inspect
import json
import math
import threading
from collections.abc import Callable
from contextlib import nullcontext, suppress
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Any

from ..endings import GiveUp, Postpone, Retry, Stopped, Suspended, decisive
from ..running.fingerprints import fingerprint_of
from ..sending.handler_sends import postpones_for_memory
from ..transport.waiting import ASYNC
from ..values import Object, wall_ms
from ..worker.interrupter import Interrupter
from .calls import Caller, StepCall
from .flow import Flow, describe, encode_for_step, inside_step, needs_async, short_text

# A postponed task returns to the front of its queue. This is long enough for the worker to reach the tasks behind the refused ones.
MEMORY_FULL_DELAY = 60


@dataclass(frozen=True)
class Step:
    """What the function of a workflow's step gets, if it has a required parameter."""
    key: str
    """An idempotency key for another service. It is the same in every attempt at this step, and after a redrive."""
    attempt: int
    aborted: threading.Event = field(default_factory=threading.Event)
    """It is set at the step's timeout, and when the task is cancelled or stopped."""


class Interrupted(Exception):
    """Stands for the attempt at a step whose end was never saved."""


def _takes_step(function: Callable[..., Any]) -> bool:
    with suppress(ValueError, TypeError, NameError):
        return any(each.default is each.empty and each.kind in (each.POSITIONAL_ONLY, each.POSITIONAL_OR_KEYWORD)
                   for each in inspect.signature(function).parameters.values())
    return False


def due_in(now: int, delay: float) -> Object:
    return {"due": now + round(delay * 1000), "until": wall_ms() + round(delay * 1000)}


class StepRun:
    def __init__(self, flow: Flow, caller: Caller, call: StepCall, attempt: int, on_end: Callable[["StepRun"], None]) -> None:
        self.caller, self.call, self.step = caller, call, Step(call.key, attempt)
        self.is_started = self.has_timed_out = self.lacks_memory = False
        self.stopped = self.lost = False  # The interrupter sets them.
        self.ended_at = 0.0  # In monotonic seconds.
        self.retried_failure = ""  # The reason of a failure that only the save can tell to the cluster's figures.
        self.children = 0  # How many it has spawned.
        self._flow, self._on_end = flow, on_end
        self._interrupter = Interrupter(self)
        self._result: Object = {"is": "retry", "error": "it was not run", "counts": False, "unrun": True}
        self._delay: float = 0

    async def run(self) -> None:
        """Only in the handler's own thread does it raise what ends the whole attempt."""
        self._result = {"is": "retry", "error": "it was refused", "counts": False}
        self._task = self.caller.loop and asyncio.current_task()  # A loop has only weak references to its tasks.
        timer = threading.Timer(self.call.options.get("timeout", 0), self._time_out)
        outer = current_run.set(self)
        try:
            with inside_step(self.call.name, self.call.suffix):
                await self._attempt(timer)
        except Suspended:
            pass
        except BaseException as error:  # Nothing is saved, so it counts as a crash.
            self._result = {}
            if not self._flow.context.stopped:
                self._flow.decide(error)
            if self.caller.runs_steps_itself:
                raise
        finally:
            timer.cancel()
            current_run.reset(outer)
            self._on_end(self)

    async def _attempt(self, timer: threading.Timer) -> None:
        try:
            if self.call.options.get("timeout"):
                timer.start()
            value = await self._call_function()
            self.check_stop()  # A function that has caught the stop may have done only half of its work.
        except (Exception, Stopped, asyncio.CancelledError) as error:
            if self._flow.context.stopped:
                raise
            self._flow.context.check_stop()
            self.fail(self._timeout_error(error) if self.has_timed_out else error)
        else:
            self._flow.context.check_stop()
            with self._flow.fatal_errors():
                self._result = {"is": "done", "value": json.loads(encode_for_step(self.call.name, value))}

    async def _call_function(self) -> object:
        is_exposed = self.call.options.get("timeout") or not (self.caller.loop or self.caller.runs_steps_itself)
        with self._interrupter.around(is_async=False) if is_exposed else nullcontext():
            value = self.call.function(self.step) if _takes_step(self.call.function) else self.call.function()
        if not inspect.isawaitable(value):
            return value
        if self.caller.waiter is not ASYNC:
            self._flow.stop(needs_async(self.call.name))
        with self._interrupter.around(is_async=True):
            return await value

    def check_stop(self) -> None:
        if self.stopped:
            raise Stopped

    def abort(self, interrupts: bool) -> None:
        self.step.aborted.set()
        if interrupts and not self.stopped:
            self._interrupter.stop()

    def _time_out(self) -> None:
        with self._flow.lock:
            if not self.ended_at:
                self.has_timed_out = True
                self._flow.context.watch_step(self.call.name, "overdue")
                self.abort(interrupts=True)

    def _timeout_error(self, reaction: BaseException) -> TimeoutError:
        error = TimeoutError(f"timeout after {self.call.options['timeout']:g} s").with_traceback(reaction.__traceback__)
        error.__cause__ = reaction if isinstance(reaction, Exception) else None
        return error

    def fail(self, raised: BaseException) -> None:
        error, options, attempt = decisive(raised), self.call.options, self.step.attempt
        self.lacks_memory = postpones_for_memory(error)
        if isinstance(error, Postpone) or self.lacks_memory:
            self._delay = error.delay if isinstance(error, Postpone) else MEMORY_FULL_DELAY
            self._result = {"is": "retry", "error": short_text(error), "counts": False}
            if self.lacks_memory:
                self._flow.context.log(f"[baton: the step {self.call.name!r} is postponed, because a send was refused: {error}]")
            return
        cause = (error.__cause__ or error) if isinstance(error, Retry) else error
        if isinstance(error, GiveUp) or attempt >= (options["attempts"] or math.inf):
            is_cut_off = self.has_timed_out or isinstance(error, Interrupted)
            fingerprint = "" if is_cut_off else fingerprint_of(error, self._flow.context.module)
            self._result = {"is": "failed", "error": short_text(cause), "raised": describe(cause, fingerprint)}
        else:
            self._result = {"is": "retry", "error": short_text(cause)}
            if not (isinstance(error, Interrupted) and self._flow.context.claim.failures):  # The task's own timeout has been counted.
                self.retried_failure = self._result["error"]
            if isinstance(error, Retry) and error.delay is not None:
                self._delay = error.delay
            elif not isinstance(error, Interrupted):
                self._delay = min(options["backoffMin"] * 2 ** min(attempt - 1, 64), options["backoffMax"])
        if not self._flow.context.lost:
            self._flow.log_step_failure(self.call.name, f"has failed in attempt {attempt}", raised)

    def records(self, now: int) -> list[Object]:
        timing = due_in(now, self._delay) if self._result.get("is") == "retry" and "unrun" not in self._result else {}
        return [{"name": self.call.name, **self._result, **timing}] if self._result else []


current_run: ContextVar[StepRun | None] = ContextVar("baton_step_run", default=None)
