"""One attempt at an `app.task` that has steps: replays what is saved, saves what is new, and decides how the attempt ends.

A wait enters the checkpoint only with the operation that suspends the task, and the cluster hands out a suspended task only when its
wait is over. So an open wait in a claim has ended, and no clock is needed to tell.
"""

import asyncio
import inspect
import json
import logging
from collections import defaultdict
from collections.abc import Callable, Coroutine, Iterator, Sequence
from concurrent.futures import Future
from contextlib import AbstractAsyncContextManager, contextmanager, nullcontext
from typing import Any, NoReturn

from ...endings import GiveUp, Postpone, Suspended, decisive
from ...errors import BatonError, ChildFailed
from ...running.claim import Operation
from ...running.context import Context
from ...sending.call import Call, Parent
from ...sending.handler_sends import handler_sends, postpones_for_memory
from ...transport.waiting import ASYNC, Waiter
from ...values import MIB, Duration, Object, seconds_left, wall_ms
from ..children import child_failed, read_round, reread_failed, send_round
from ..flow import Flow, Pause, has_left_wait_for, inside_step, needs_async, unsaved
from .step_errors import StepErrors
from .steps import Steps
from .turns import NEW, Turns

_NO_RACE = "a wait cannot be cancelled or raced, as by asyncio.wait_for(): use job.wait() with a timeout"
_LOOK_INTERVAL = 0.005


class TaskFlow(Flow):
    def __init__(self, context: Context) -> None:
        super().__init__(context)
        self._steps, self._signals = Steps(context.claim, self.uses), context.claim.signals
        self._errors = StepErrors(self._steps, context.module)
        self._turns = defaultdict[asyncio.AbstractEventLoop, Turns](Turns)
        self._running: dict[str, str] = {}  # The suffix of each step that runs or waits for its turn.
        self._resuming = False
        self._waiting: str | None = None
        self._open_wait: Object = {}  # The wait of the verdict.
        self._last_save: tuple[int, Future[int]] | None = None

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
            if not await read_round(waiter, self.context, step, MIB):  # A dead child was redriven.
                self._pause(step, {"op": "release", "children": True})
            if len(step["value"]) == step["total"]:
                step["end"] = self._steps.next_end()
            self._steps.put(step)
        except GiveUp as error:  # The results do not fit. That must not stop a handler which no longer asks for them.
            for field in ("children", "value", "failed"):
                step.pop(field, None)
            step.update(end=self._steps.next_end(), error=str(error))
        await self._save(waiter, step)

    async def finish(self, waiter: Waiter, failure: BaseException | None) -> Operation | None:
        with self.lock:
            if failure is None and self._waiting:
                self.decide(GiveUp(f"the handler has returned without awaiting {self._waiting!r}; {_NO_RACE}"))
            self.is_finished = True
        await self._await_steps(waiter)
        for name, error in self._errors.untold(failure):
            if not isinstance(error, Postpone) and not self.context.lost:
                self.log_step_failure(name, "has failed", error, logging.WARNING)
        if isinstance(self.verdict, asyncio.CancelledError):
            if failure is None or isinstance(decisive(failure), Suspended):
                raise self.verdict if self.context.lost else GiveUp(_NO_RACE)
            self.verdict = None  # A TaskGroup has cancelled a gather because of this failure.
        if isinstance(self.verdict, BaseException):
            raise self.verdict
        saved_version = self._last_save[0] if self._last_save else 0
        if not self.context.lost and (failed := self._errors.behind(failure)):  # It also overrules a wait beside the failed step.
            if self._errors.forget(failed, saved_version):
                await waiter.result(self.context.save(self._steps.saved_by({"op": "checkpoint"})))
            return None
        if not self.verdict:
            return None
        if has_left_wait_for(failure):
            raise GiveUp(f"the time limit around {self.verdict.name!r} would have no effect; {_NO_RACE}")
        self._errors.keep()
        self._steps.put(self._open_wait)
        return self._steps.saved_by(self.verdict.release)

    def reason_prefix(self, error: BaseException) -> str:
        with self.lock:
            names = self._errors.behind(error)
        return f"step {min(names)!r}: " if names and not isinstance(error, ChildFailed) else ""

    def _saved_kind(self, unique: str) -> str | None:
        return self._steps.earlier.get(unique, {}).get("kind")

    def _running_suffixes(self) -> Iterator[str]:
        return iter(self._running.values())

    def step(self, waiter: Waiter, name: str, function: Callable[..., Any]) -> Coroutine[Any, Any, Any]:
        with self.lock:
            step = self._begin(self._name_step(name, function), "step")
        return self._take_step(waiter, step, step["name"].removeprefix(name), function)

    async def _take_step(self, waiter: Waiter, step: Object, suffix: str, function: Callable[[], Any]) -> Any:
        name = step["name"]
        with self.lock:
            if "end" not in step:
                self._check_in_time(name)
            self._running[name] = suffix
        try:
            async with self._turn(waiter, step.get("end", NEW)):
                pass
            if "raised" in step:
                with self.lock:
                    raise self._errors.replay(step)
            if "end" in step:
                return step["value"]
            self.context.check_stop()
            with inside_step(name, suffix):
                return await self._run_step(waiter, step, function)
        finally:
            with self.lock:
                del self._running[name]

    async def _run_step(self, waiter: Waiter, step: Object, function: Callable[[], Any]) -> Any:
        try:
            value = function()
            if inspect.isawaitable(value):
                if waiter is not ASYNC:
                    self.stop(needs_async(step["name"]))
                value = await value
            self.context.check_stop()  # A function that has caught the stop may have done only half of its work.
        except Exception as error:
            if postpones_for_memory(error):  # A passing shortage must not become the step's saved outcome, even if the handler catches it.
                self.stop(error)
            with self.lock:
                self._errors.add(dict(step, end=(end := self._steps.next_end())), error)
            async with self._turn(waiter, end):
                pass
            raise
        saved = await self._end(waiter, dict(step, value=value), takes_turn=True)
        if sends := handler_sends.get():
            sends.forget(step["name"])
        return saved["value"]

    def _turn(self, waiter: Waiter, end: float) -> AbstractAsyncContextManager[None]:
        return self._turns[asyncio.get_running_loop()].after(end) if waiter is ASYNC else nullcontext()

    async def sleep(self, waiter: Waiter, name: str, duration: Duration) -> None:
        delay = seconds_left(duration)
        if "end" not in (step := self._begin(self._name(name, "sleep"), "sleep")):
            with self._only_wait(step):
                await self._suspend(waiter, step, {"op": "release"}, delay)

    async def wait(self, waiter: Waiter, name: str, timeout: Duration | None) -> Any:
        delay = None if timeout is None else seconds_left(timeout)
        if "end" not in (step := self._begin(self._name(name, "wait"), "wait")):
            with self._only_wait(step):
                step["signal"] = name
                if name not in self._signals:
                    await self._suspend(waiter, step, {"op": "release", "signal": name}, delay)
                step = await self._end(waiter, dict(step, value=self._signals[name]))
        return step["value"]

    async def gather(self, waiter: Waiter, parent: Parent, name: str, calls: Sequence[Call[Any]]) -> list[Any]:
        if "end" not in (step := self._begin(self._name(name, "gather"), "gather")):
            with self._only_wait(step), self.fatal_errors():
                step.setdefault("value", [])
                if step.setdefault("total", len(calls)) > 0:
                    await send_round(waiter, self.context, parent, step, calls)
                    await self._suspend(waiter, step, {"op": "release", "children": True})
                await self._end(waiter, step)
        if step.pop("reread", False):
            await self._reread(waiter, step)
        if "error" in step:
            self.stop(GiveUp(step["error"]))
        if step.get("failed"):
            self._errors.add_gather(step["name"], error := child_failed(step))
            raise error
        return list(step["value"])

    async def _reread(self, waiter: Waiter, gather: Object) -> None:
        failed_before = len(gather["failed"])
        with self.fatal_errors():
            await reread_failed(waiter, self.context, gather)
            with self.lock:
                self._steps.put(gather)
        if len(gather.get("failed", [])) < failed_before:  # A save resets the count of failures, so it needs progress.
            await self._end(waiter, gather)

    def _begin(self, unique: str, kind: str) -> Object:
        with self.lock, self.fatal_errors():
            self._errors.keep()
            return self._steps.begin(unique, kind)

    async def _end(self, waiter: Waiter, step: Object, takes_turn: bool = False) -> Object:
        with self.lock:
            step["end"] = self._steps.next_end()
        async with self._turn(waiter, step["end"]) if takes_turn else nullcontext():
            return await self._save(waiter, step)

    async def _save(self, waiter: Waiter, step: Object) -> Object:
        """One save is under way at a time. The steps that end meanwhile share the next one."""
        with self.lock, self.fatal_errors():
            stored = self._steps.put(step)
            needed, saved = self._steps.version, 0
        while saved < needed:
            with self.lock:
                if not self._last_save or (self._last_save[0] < needed and self._last_save[1].done()):
                    # A step resets the count of failures. One whose name differs in each attempt must not do so for ever.
                    operation = self._steps.saved_by({"op": "checkpoint", "step": self._resuming or self._steps.has_advanced()})
                    self._last_save = self._steps.version, self.context.save(operation)
                saved, answer = self._last_save
            try:
                await waiter.result(answer)
            except BatonError as error:
                self.stop(unsaved(step["name"], error))
        return stored

    async def _suspend(self, waiter: Waiter, step: Object, release: Operation, delay: float | None = None) -> NoReturn:
        if waiter is ASYNC:  # Coroutines that were started with this one get to run their steps, which a TaskGroup would cancel.
            await waiter.sleep(0)
            await self._await_steps(waiter)
        if delay is not None:
            release["delay"] = max(delay, 0.001)
            step["until"] = wall_ms() + round(delay * 1000)
        self._pause(step, release)

    def _pause(self, step: Object, release: Operation) -> NoReturn:
        with self.lock:
            self.check_active()
            self._open_wait = step
            self.stop(Pause(release, step["name"]))

    async def _await_steps(self, waiter: Waiter) -> None:
        while self._running and not self.context.lost:
            await waiter.sleep(_LOOK_INTERVAL)

    @contextmanager
    def _only_wait(self, step: Object) -> Iterator[None]:
        with self.lock:
            self.check_active()
            if self._waiting:
                self.stop(GiveUp(f"a task cannot wait for {self._waiting!r} and {step['name']!r} at once: put one after the other"))
            self._waiting = step["name"]
        try:
            yield
        finally:
            self._waiting = None
