"""An attempt in a worker's process: it can be stopped, has Django's connections renewed, and tells its failure to the application."""

import asyncio
import inspect
import sys
from collections.abc import Callable, Coroutine
from contextlib import AbstractContextManager, suppress
from types import TracebackType
from typing import Any, Literal
from urllib.parse import quote

from .errors import BatonError
from .running.claim import Claim, Frame, Operation
from .running.connections import renew_async_connections, renew_connections
from .running.context import Reporter
from .running.handler import Handler
from .worker.interrupter import Interrupter, coroutines
from .worker.messages import INTERRUPTED, Failure
from .workflows.job import Application, Execution

_PAGES_MAX = 5


class WorkerExecution(Execution):
    passed_on = ()

    def __init__(self, claim: Claim, reporter: Reporter, app: Application, complete: Callable[[Coroutine[Any, Any, Any]], Any]) -> None:
        """`complete` runs a coroutine in the loop of the process, and waits for it."""
        super().__init__(claim, reporter, app)
        self._complete = complete
        self.interrupter = Interrupter(self)
        self._steps: dict[str, str] = {}

    async def run(self, handler: Handler) -> Operation:
        await self._renew(handler.is_async)
        if handler.is_async:
            coroutines.add(task := asyncio.current_task())
        try:
            return await super().run(handler)
        finally:
            if handler.is_async:
                coroutines.remove(task)
            await self._renew(handler.is_async)

    async def _renew(self, is_async: bool) -> None:
        if is_async:
            await renew_async_connections(only_broken=bool(coroutines))
        else:
            renew_connections()

    def tell(self, failure: Failure, handler: Handler | None) -> None:
        """Tells the application about an attempt that was stopped, one whose process is gone, or a task that the cluster has made dead."""
        if failure.reason == INTERRUPTED and self._is_interruption_old():
            return
        error = self.error_for(failure.reason)
        if failure.stop:
            error.__traceback__ = _traceback_of(failure.stop["frames"])
            if failure.stop["reason"]:
                error.add_note(failure.stop["reason"].rstrip())
        is_last = failure.is_last and not (failure.is_cut_off and self._app.last_failure_hooks and self._queue_holds())
        self.tell_error(handler or Handler(lambda claim: None, self.claim.queue, False, False), error, failure.attempt, is_last)

    def _queue_holds(self) -> bool:
        """Tells whether an attempt that was cut off leaves its task to an operator, instead of making it dead."""
        with suppress(BatonError):
            return bool(self.sender.backend.read(f"/queues/{quote(self.claim.queue, safe='')}")["settings"]["onUncertain"] == "hold")
        return False

    def _is_interruption_old(self) -> bool:
        """A claim only counts the interruptions. If the claim before it has ended in good order, they were logged then."""
        last = ""
        with suppress(BatonError):  # A worker need not have the right `look`.
            for change in self.sender.backend.read_pages(f"/tasks/{self.claim.task_id}/history", "events", _PAGES_MAX, limit=1000):
                if change["cause"] == "granted" and change.get("token") == self.claim.token:
                    return last in ("nack", "released", "postponed", "suspended")
                if change.get("from") == "claimed" != change.get("to") and change["cause"] not in ("undelivered", "unreachable"):
                    last = change["cause"]
        return False

    def watch_step(self, name: str, state: str) -> None:
        before = self._worst_step()
        self._steps[name] = state
        if state == "saved":
            del self._steps[name]
        if (worst := self._worst_step()) != before:
            self.reporter.progress(self.claim, {"op": "check", "steps": worst})

    def _worst_step(self) -> Literal["none", "running", "overdue"]:
        return "overdue" if "overdue" in self._steps.values() else "running" if self._steps else "none"

    def announce(self, ending: Operation) -> None:
        early = ending.copy()
        early["isEarly"] = True
        self.reporter.progress(self.claim, early)

    def call_hook(self, hook: Callable[[], object]) -> None:
        renew_connections()  # The failure may have broken a connection that the hook needs.
        if inspect.iscoroutine(outcome := hook()):
            self._complete(renew_async_connections(only_broken=True))
            self._complete(outcome)
        renew_connections()

    def interruptible(self, handler: Handler) -> AbstractContextManager[None]:
        return self.interrupter.around(handler.is_async)


def _traceback_of(frames: list[Frame]) -> TracebackType | None:
    """Makes a real traceback of the frames of another process, because error trackers read nothing else."""
    made = None
    for file, line, function, module in reversed(frames):
        code = compile("sys._getframe()", file, "eval").replace(co_name=function)
        made = TracebackType(made, eval(code, {"sys": sys, "__name__": module}, {}), -1, line)
    return made
