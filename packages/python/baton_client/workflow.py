"""One attempt at a handler that has steps: replays what is saved, saves what is new, and decides how the attempt ends.

A wait enters the checkpoint only with the operation that suspends the task, and the cluster hands out a suspended task only when its
wait is over. So an open wait in a claim has ended, and no clock is needed to tell.
"""

from __future__ import annotations

import inspect
import json
import threading
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import Future
from contextlib import contextmanager
from contextvars import ContextVar
from typing import TYPE_CHECKING, Any, NoReturn

from .children import read_round, send_round
from .endings import GiveUp, Postpone, Suspended
from .errors import BatonError, ChildFailed, ClaimLost, invalid
from .steps import Steps, wall_ms
from .values import Duration, Object, check_name, seconds
from .waiting import ASYNC, Waiter

if TYPE_CHECKING:
    from .job import Job
    from .task import Call

EXCLUSIVE = "a task can use either steps, or job.save() and job.checkpoint, but not both"
_LOOK_INTERVAL = 0.005
_OUTAGE_PAUSE = 5
# Within a step's function, this is what was appended to the step's name: "", "#2" and so on.
step_suffix: ContextVar[str | None] = ContextVar("baton_step", default=None)


class Workflow:
    """Threads and coroutines may share it. The lock is never held while waiting."""

    def __init__(self, job: Job) -> None:
        self._job, self._steps = job, Steps(job._claim)
        self._signals: Object = job._claim.get("signals", {})
        self._lock = threading.RLock()
        self._running: set[str] = set()
        self._waiting: str | None = None
        self._last_save: tuple[int, Future[None]] | None = None
        # The error that fails the attempt, or the open step and what it waits for. The first verdict stands.
        self._verdict: BaseException | tuple[Object, Object] | None = None
        self._finished = False

    async def resume(self, waiter: Waiter) -> None:
        """Saves the outcome of the open wait. It comes before the handler, because any save lets the cluster forget the children."""
        for step in self._steps.earlier.values():
            if "children" in step:
                await self._resume_gather(waiter, step)
            elif "end" not in step and step["kind"] != "gather":
                if step["kind"] == "wait":
                    step["value"] = json.loads(json.dumps(self._signals.get(step["signal"])))  # A copy, which the handler may change.
                await self._end(waiter, step)

    async def _resume_gather(self, waiter: Waiter, step: Object) -> None:
        try:
            if not await read_round(waiter, self._job._app._backend, step):  # A dead child was redriven.
                self._stop((step, {"children": True}))
        except BatonError as error:
            if not error.retryable:
                raise
            self._job.log(f"[baton: postponed, because the children of {step['name']!r} cannot be read: {error}]")
            raise Postpone(_OUTAGE_PAUSE) from None
        await (self._end if len(step["value"]) == step["total"] else self._save)(waiter, step)

    async def finish(self, waiter: Waiter, returned: bool) -> Object | None:
        """Call it after the handler. It returns the operation that suspends the task, or raises, if that overrules the handler."""
        with self._lock:
            if returned and self._waiting and not self._verdict:
                self._verdict = GiveUp(f"the handler has returned without awaiting {self._waiting!r}")
            self._finished = True
        await self._await_steps(waiter)
        if isinstance(self._verdict, BaseException):
            raise self._verdict
        if not self._verdict:
            return None
        step, wait = self._verdict
        with self._lock:
            self._steps.put(step)
            return {"op": "release", **wait, **self._steps.to_fields()}

    def check_active(self) -> None:
        if self._job.lost:
            self._stop(ClaimLost("this attempt no longer holds its task"))
        if self._verdict or self._finished:
            raise Suspended

    async def step(self, waiter: Waiter, name: str, function: Callable[[], Any]) -> Any:
        if not callable(function):
            raise invalid(f"the step {name!r} needs a function, such as `lambda: pay(order)`")
        with self._lock:
            step = self._begin(name, "step")
            if "end" in step:
                return step["value"]
            self._running.add(step["name"])
        outer = step_suffix.set(step["name"].removeprefix(name))
        try:
            step["value"] = function()
            if inspect.isawaitable(step["value"]):
                if waiter is not ASYNC:
                    self._stop(GiveUp(f"the step {name!r} has an async function, so it needs `await job.step_async()`"))
                step["value"] = await step["value"]
            return (await self._end(waiter, step))["value"]
        finally:
            self._running.remove(step["name"])
            step_suffix.reset(outer)

    async def sleep(self, waiter: Waiter, name: str, duration: Duration) -> None:
        delay = seconds(duration)
        if "end" not in (step := self._begin(name, "sleep")):
            with self._only_wait(step):
                await self._suspend(waiter, step, {}, delay)

    async def wait(self, waiter: Waiter, name: str, timeout: Duration | None) -> Any:
        delay = None if timeout is None else seconds(timeout)
        if "end" not in (step := self._begin(name, "wait")):
            with self._only_wait(step):
                step["signal"] = name
                if name not in self._signals:
                    await self._suspend(waiter, step, {"signal": name}, delay)
                step = await self._end(waiter, dict(step, value=self._signals[name]))
        return step["value"]

    async def gather(self, waiter: Waiter, name: str, calls: Sequence[Call[Any]]) -> list[Any]:
        if "end" not in (step := self._begin(name, "gather")):
            with self._only_wait(step), self._fatal_errors():
                step.setdefault("value", [])
                if step.setdefault("total", len(calls)) > 0:
                    await send_round(waiter, self._job, step, calls)
                    await self._suspend(waiter, step, {"children": True})
                await self._end(waiter, step)
        if failed := step.get("failed"):
            first = failed[0]
            raise ChildFailed(f"{len(failed)} of {step['total']} children of {step['name']!r} failed, first task {first['id']}: "
                              f"{first['reason']}", reason=first["reason"], failures=failed, results=step["value"])
        return list(step["value"])

    def _begin(self, name: str, kind: str) -> Object:
        self.check_active()
        with self._lock, self._fatal_errors():
            if self._job._has_own_checkpoint:
                raise GiveUp(EXCLUSIVE)
            if step_suffix.get() is not None:
                raise GiveUp(f"the {kind} {name!r} is inside a step, which a replay skips: move it out of the step's function")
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
                    self._last_save = self._steps.version, self._job._reporter.save(self._job, dict(self._steps.to_fields(), step=True))
                saved, answer = self._last_save
            try:
                await waiter.result(answer)
            except BatonError as error:
                self._stop(GiveUp(f"the step {step['name']!r} cannot be saved: {error}") if error.code == "too_large" else error)
        return stored

    async def _suspend(self, waiter: Waiter, step: Object, wait: Object, delay: float | None = None) -> NoReturn:
        if waiter is ASYNC:  # Coroutines that were started with this one get to run their steps, which a TaskGroup would cancel.
            await waiter.sleep(0)
            await self._await_steps(waiter)
        if delay is not None:
            wait["delay"] = max(delay, 0.001)
            step["until"] = wall_ms() + round(delay * 1000)
        with self._lock:
            self.check_active()
            self._stop((step, wait))

    async def _await_steps(self, waiter: Waiter) -> None:
        while self._running and not self._job.lost:
            await waiter.sleep(_LOOK_INTERVAL)

    def _stop(self, verdict: BaseException | tuple[Object, Object]) -> NoReturn:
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
