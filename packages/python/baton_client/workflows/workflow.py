"""One attempt at a handler that has steps: replays what is saved, saves what is new, and decides how the attempt ends.

A wait enters the checkpoint only with the operation that suspends the task, and the cluster hands out a suspended task only when its
wait is over. So an open wait in a claim has ended, and no clock is needed to tell.
"""

import asyncio
import inspect
import json
import sys
import threading
import traceback
from collections.abc import Callable, Coroutine, Iterator, Sequence
from concurrent.futures import Future
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from typing import Any, NamedTuple, NoReturn

from ..endings import GiveUp, Suspended, decisive
from ..errors import BatonError, ChildFailed, ClaimLost, invalid
from ..running.claim import Operation
from ..running.context import Context
from ..sending.call import Call, Parent
from ..sending.handler_sends import handler_sends, postpones_for_memory, running_step
from ..transport.waiting import ASYNC, Waiter
from ..values import Duration, Object, check_name, logger, seconds_left
from ..values.typed import Reader
from .children import postponed, read_round, reread_failed, send_round
from .step_errors import StepErrors
from .steps import Steps, wall_ms

EXCLUSIVE = "a task can use either steps, or job.save() and job.checkpoint, but not both"
_NO_RACE = "a wait cannot be cancelled or raced, as by asyncio.wait_for(): use job.wait() with a timeout"
_LOOK_INTERVAL = 0.005
# Within a step's function, this is what was appended to the step's name: "", "#2" and so on.
step_suffix: ContextVar[str | None] = ContextVar("baton_step", default=None)


class _Wait(NamedTuple):
    step: Object
    release: Operation  # It says what the task waits for.


def _current_branch() -> object:
    with suppress(RuntimeError):
        return asyncio.current_task()
    return threading.current_thread()


def _has_left_wait_for(error: BaseException) -> bool:
    frames = traceback.walk_tb(error.__traceback__)
    return isinstance(error, Suspended) and any(frame.f_code is asyncio.wait_for.__code__ for frame, _ in frames)


class Workflow:
    """Threads and coroutines may share it. The lock is never held while waiting."""

    def __init__(self, context: Context) -> None:
        self._context, self._steps, self._signals = context, Steps(context.claim), context.claim.signals
        self._lock = threading.RLock()
        self._errors = StepErrors(self._steps)
        self._running: dict[str, str] = {}  # The suffix of each running step.
        self._branches: dict[str, object] = {}  # The thread or asyncio task that uses each name.
        self._outside_keys: set[str] = set()  # The keys that were made outside of steps since the last step of their name began.
        self._resuming = False
        self._waiting: str | None = None
        self._last_save: tuple[int, Future[int]] | None = None
        # The error that fails the attempt, or the wait that suspends it. The first verdict stands.
        self._verdict: BaseException | _Wait | None = None
        self._finished = False

    async def resume(self, waiter: Waiter) -> None:
        """Saves the outcome of the open wait. It comes before the handler, because any save lets the cluster forget the children."""
        self._resuming = True
        for step in self._steps.earlier.values():
            if "children" in step:
                await self._resume_gather(waiter, step)
            elif "end" not in step and step["kind"] != "gather":
                if step["kind"] == "wait":
                    step["value"] = json.loads(json.dumps(self._signals.get(step["signal"])))  # A copy, which the handler may change.
                await self._end(waiter, step)
        self._resuming = False

    async def _resume_gather(self, waiter: Waiter, step: Object) -> None:
        try:
            if not await read_round(waiter, self._context.sender.backend, step):  # A dead child was redriven.
                self._stop(_Wait(step, {"op": "release", "children": True}))
            if len(step["value"]) == step["total"]:
                step["end"] = wall_ms()
            self._steps.put(step)
        except GiveUp as error:  # The results do not fit. That must not stop a handler which no longer asks for them.
            for field in ("children", "value", "failed"):
                step.pop(field, None)
            step.update(end=wall_ms(), error=str(error))
        except BatonError as error:
            if not error.retryable:
                raise
            raise postponed(self._context, step, f"cannot be read: {error}") from None
        await self._save(waiter, step)

    async def finish(self, waiter: Waiter, failure: BaseException | None) -> Operation | None:
        """Call it after the handler. It returns the operation that suspends the task, or raises, if that overrules the handler."""
        with self._lock:
            if failure is None and self._waiting and not self._verdict:
                self._verdict = GiveUp(f"the handler has returned without awaiting {self._waiting!r}; {_NO_RACE}")
            self._finished = True
        await self._await_steps(waiter)
        if isinstance(self._verdict, asyncio.CancelledError):
            if failure is None or isinstance(decisive(failure), Suspended):
                raise self._verdict if self._context.lost else GiveUp(_NO_RACE)
            self._verdict = None  # A TaskGroup has cancelled a gather because of this failure.
        if isinstance(self._verdict, BaseException):
            raise self._verdict
        if not self._context.lost and (failed := self._errors.behind(failure)):  # It also overrules a wait beside the failed step.
            if self._errors.forget(failed, self._last_save[0] if self._last_save else 0):
                await waiter.result(self._context.save(self._steps.saved_by({"op": "checkpoint"})))
            return None
        if not self._verdict:
            return None
        step = self._verdict.step
        if failure is not None and _has_left_wait_for(decisive(failure)):
            raise GiveUp(f"the time limit around {step['name']!r} would have no effect; {_NO_RACE}")
        with self._lock:
            self._errors.keep()
            self._steps.put(step)
            return self._steps.saved_by(self._verdict.release)

    def reason_prefix(self, failure: BaseException) -> str:
        with self._lock:
            names = self._errors.behind(failure)
        return f"step {min(names)!r}: " if names and not isinstance(failure, ChildFailed) else ""

    def check_active(self) -> None:
        self._context.check_stop()
        if self._context.lost:
            self._stop(ClaimLost("this attempt no longer holds its task"))
        if self._verdict or self._finished:
            raise Suspended

    def note_outside_key(self, name: str, has_context: bool) -> None:
        with self._lock:
            self._outside_keys.add(name)
            if not has_context and any(self._running.values()):
                self._refuse_key(name)

    def _refuse_key(self, name: str) -> NoReturn:
        self._stop(GiveUp(f"job.key({name!r}) cannot tell the rounds of a repeated step apart: call it directly in the step's function"))

    def step(self, waiter: Waiter, name: str, function: Callable[[], Any], read: Reader | None) -> Coroutine[Any, Any, Any]:
        """The step gets its number now, so that it does not matter when its coroutine starts."""
        if not callable(function):
            raise invalid(f"the step {name!r} needs a function, such as `lambda: pay(order)`")
        with self._lock:
            self._check_in_time(name)
            step = self._begin(name, "step")
            if self._branches.setdefault(name, _current_branch()) is not _current_branch():
                self._stop(GiveUp(f"parallel branches repeat the step {name!r}, so a replay could swap their results: "
                                  "put an id into the name"))
            if step["name"] != name and name in self._outside_keys:
                self._refuse_key(name)
            self._outside_keys.discard(name)
        return self._read_step(waiter, step, step["name"].removeprefix(name), function, read)

    async def _read_step(self, waiter: Waiter, step: Object, suffix: str, function: Callable[[], Any], read: Reader | None) -> Any:
        """A wrong annotation fails the attempt after the save, so that correcting it does not repeat the step."""
        value = await self._run_step(waiter, step, suffix, function)
        with self._fatal_errors():
            return read(value) if read else value

    def _check_in_time(self, name: str) -> None:
        if isinstance(self._verdict, _Wait) and not isinstance(sys.exception(), Suspended):  # A `finally` block is not late.
            logger.warning("task %s: the step %r was reached after the task began to wait for %r, and cannot run until that is over",
                           self._context.claim.task_id, name, self._verdict.step["name"])
        self.check_active()

    async def _run_step(self, waiter: Waiter, step: Object, suffix: str, function: Callable[[], Any]) -> Any:
        name = step["name"]
        with self._lock:
            if "raised" in step:
                raise self._errors.replay(step)
            if "end" in step:
                return step["value"]
            self._check_in_time(name)
            self._running[name] = suffix
        outer_suffix, outer_name = step_suffix.set(suffix), running_step.set(name)
        try:
            value = function()
            if inspect.isawaitable(value):
                if waiter is not ASYNC:
                    self._stop(GiveUp(f"the step {name!r} has an async function, so it needs `await job.step_async()`"))
                value = await value
            self._context.check_stop()  # A function that has caught the stop may have done only half of its work.
            saved = await self._end(waiter, dict(step, value=value))
            if sends := handler_sends.get():
                sends.forget(name)
            return saved["value"]
        except Exception as error:
            if postpones_for_memory(error):  # A passing shortage must not become the step's saved outcome, even if the handler catches it.
                self._stop(error)
            with self._lock:
                self._errors.add(step, error)
            raise
        finally:
            with self._lock:
                del self._running[name]
            step_suffix.reset(outer_suffix)
            running_step.reset(outer_name)

    async def sleep(self, waiter: Waiter, name: str, duration: Duration) -> None:
        delay = seconds_left(duration)
        if "end" not in (step := self._begin(name, "sleep")):
            with self._only_wait(step):
                await self._suspend(waiter, step, {"op": "release"}, delay)

    async def wait(self, waiter: Waiter, name: str, timeout: Duration | None) -> Any:
        delay = None if timeout is None else seconds_left(timeout)
        if "end" not in (step := self._begin(name, "wait")):
            with self._only_wait(step):
                step["signal"] = name
                if name not in self._signals:
                    await self._suspend(waiter, step, {"op": "release", "signal": name}, delay)
                step = await self._end(waiter, dict(step, value=self._signals[name]))
        return step["value"]

    async def gather(self, waiter: Waiter, parent: Parent, name: str, calls: Sequence[Call[Any]]) -> list[Any]:
        if "end" not in (step := self._begin(name, "gather")):
            with self._only_wait(step), self._fatal_errors():
                step.setdefault("value", [])
                if step.setdefault("total", len(calls)) > 0:
                    await send_round(waiter, self._context, parent, step, calls)
                    await self._suspend(waiter, step, {"op": "release", "children": True})
                await self._end(waiter, step)
        if step.pop("reread", False):
            await self._reread(waiter, step)
        if "error" in step:
            self._stop(GiveUp(step["error"]))
        if failed := step.get("failed"):
            first = failed[0]
            error = ChildFailed(f"{len(failed)} of {step['total']} children of {step['name']!r} failed, first task {first['id']}: "
                                f"{first['reason']}", reason=first["reason"], failures=failed, results=step["value"])
            self._errors.add_gather(step["name"], error)
            raise error
        return list(step["value"])

    async def _reread(self, waiter: Waiter, gather: Object) -> None:
        failed_before = len(gather["failed"])
        with self._fatal_errors():
            await reread_failed(waiter, self._context, gather)
            with self._lock:
                self._steps.put(gather)
        if len(gather.get("failed", [])) < failed_before:  # A save resets the count of failures, so it needs progress.
            await self._end(waiter, gather)

    def _begin(self, name: str, kind: str) -> Object:
        self.check_active()
        with self._lock, self._fatal_errors():
            if self._context.has_own_checkpoint:
                raise GiveUp(EXCLUSIVE)
            if step_suffix.get() is not None:
                raise GiveUp(f"the {kind} {name!r} is inside a step, which a replay skips: move it out of the step's function")
            self._errors.keep()
            return self._steps.begin(check_name(name), kind)

    async def _end(self, waiter: Waiter, step: Object) -> Object:
        step["end"] = wall_ms()
        return await self._save(waiter, step)

    async def _save(self, waiter: Waiter, step: Object) -> Object:
        """One save is under way at a time. The steps that end meanwhile share the next one."""
        with self._lock, self._fatal_errors():
            stored = self._steps.put(step)
            needed, saved = self._steps.version, 0
        while saved < needed:
            with self._lock:
                if not self._last_save or (self._last_save[0] < needed and self._last_save[1].done()):
                    # A step resets the count of failures. One whose name differs in each attempt must not do so for ever.
                    operation = self._steps.saved_by({"op": "checkpoint", "step": self._resuming or self._steps.has_advanced()})
                    self._last_save = self._steps.version, self._context.save(operation)
                saved, answer = self._last_save
            try:
                await waiter.result(answer)
            except BatonError as error:
                self._stop(GiveUp(f"the step {step['name']!r} cannot be saved: {error}") if error.code == "too_large" else error)
        return stored

    async def _suspend(self, waiter: Waiter, step: Object, release: Operation, delay: float | None = None) -> NoReturn:
        if waiter is ASYNC:  # Coroutines that were started with this one get to run their steps, which a TaskGroup would cancel.
            await waiter.sleep(0)
            await self._await_steps(waiter)
        if delay is not None:
            release["delay"] = max(delay, 0.001)
            step["until"] = wall_ms() + round(delay * 1000)
        with self._lock:
            self.check_active()
            self._stop(_Wait(step, release))

    async def _await_steps(self, waiter: Waiter) -> None:
        while self._running and not self._context.lost:
            await waiter.sleep(_LOOK_INTERVAL)

    def _stop(self, verdict: BaseException | _Wait) -> NoReturn:
        with self._lock:
            self._verdict = self._verdict or verdict
        raise Suspended from None

    @contextmanager
    def _only_wait(self, step: Object) -> Iterator[None]:
        with self._lock:
            self.check_active()
            if self._waiting:
                self._stop(GiveUp(f"a task cannot wait for {self._waiting!r} and {step['name']!r} at once: put one after the other"))
            self._waiting = step["name"]
        try:
            yield
        finally:
            self._waiting = None

    @contextmanager
    def _fatal_errors(self) -> Iterator[None]:
        """An error in this block fails the attempt, whatever the handler catches."""
        try:
            yield
        except Suspended:
            raise
        except BaseException as error:
            self._stop(error)
