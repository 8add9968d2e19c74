"""An attempt in a worker's process, where it can be stopped, and has Django's connections renewed around it."""

import asyncio
import ctypes
import inspect
import os
import signal
import sys
import threading
import traceback
from collections.abc import Callable, Coroutine, Iterator
from contextlib import contextmanager, suppress
from types import TracebackType
from typing import Any

from .endings import Stopped
from .errors import BatonError, TaskFailed
from .running.claim import Claim, Frame, Operation
from .running.connections import renew_async_connections, renew_connections
from .running.context import Reporter
from .running.handler import Handler
from .worker.messages import INTERRUPTED, Failure
from .workflows.job import Application, Execution, Job, running_job

_PAGES_MAX = 5
_STOP_SIGNAL = getattr(signal, "SIGURG", None)  # Applications leave it alone, and it does nothing by default.
# Libraries such as psycopg cancel their work only for a KeyboardInterrupt. A plain Stopped must not be one: it would end a shared loop.
_Interruption = type("Stopped", (Stopped, KeyboardInterrupt), {})


class WorkerExecution(Execution):
    passed_on = ()
    coroutines: set[object] = set()  # The asyncio tasks of all attempts in this process.

    def __init__(self, claim: Claim, reporter: Reporter, app: Application, complete: Callable[[Coroutine[Any, Any, Any]], Any]) -> None:
        """`complete` runs a coroutine in the loop of the process, and waits for it."""
        super().__init__(claim, reporter, app)
        self._complete = complete
        self._lock = threading.Lock()
        self._place: asyncio.Task[Any] | int | None = None  # The task or thread of the handler, while a stop may interrupt it.

    async def run(self, handler: Handler) -> Operation:
        await self._renew(handler.is_async)
        if handler.is_async:
            self.coroutines.add(task := asyncio.current_task())
        try:
            return await super().run(handler)
        finally:
            if handler.is_async:
                self.coroutines.remove(task)
            await self._renew(handler.is_async)

    async def _renew(self, is_async: bool) -> None:
        if is_async:
            await renew_async_connections(only_broken=bool(self.coroutines))
        else:
            renew_connections()

    def tell(self, failure: Failure, handler: Handler | None) -> None:
        """Tells the application about an attempt that was stopped, or whose process is gone."""
        if failure.reason == INTERRUPTED and self._is_interruption_old():
            return
        error = TaskFailed(f"task {self.claim.task_type or self.claim.task_name}: {failure.reason}", reason=failure.reason)
        if failure.stop:
            error.__traceback__ = _traceback_of(failure.stop["frames"])
            if failure.stop["reason"]:
                error.add_note(failure.stop["reason"].rstrip())
        self.lost, handler = True, handler or Handler(lambda claim: None, self.claim.queue, False, False)
        running_job.set(job := Job(self, handler))
        self.log_failure(handler, failure.attempt, failure.reason, error)
        if failure.is_last:
            self.call_last_failure_hooks(job, error)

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

    @contextmanager
    def interruptible(self, handler: Handler) -> Iterator[None]:
        pid = os.getpid()
        if _STOP_SIGNAL and not handler.is_async and threading.current_thread() is threading.main_thread():
            signal.signal(_STOP_SIGNAL, self._interrupt)
        try:
            self._place = asyncio.current_task() if handler.is_async else threading.get_ident()
            self.check_stop()
            yield
        finally:
            if os.getpid() != pid:
                _leave_fork(sys.exception())
            with self._lock:
                self._place = None

    def stop(self) -> bool:
        """Another thread calls this. Returns whether a different attempt blocks the loop, so that this one cannot take its cancellation."""
        with self._lock:
            place, is_first = self._place, not self.stopped
            self.stopped = self.lost = True
            if isinstance(place, asyncio.Task):
                if is_first:
                    place.get_loop().call_soon_threadsafe(self._interrupt)
                return (running := asyncio.current_task(place.get_loop())) is not place and running in self.coroutines
            if place and _STOP_SIGNAL and place == threading.main_thread().ident:
                os.kill(os.getpid(), _STOP_SIGNAL)  # Only a signal also ends a sleep or a read.
            elif place:
                ctypes.pythonapi.PyThreadState_SetAsyncExc(ctypes.c_ulong(place), ctypes.py_object(Stopped))
        return False

    def _interrupt(self, *_: object) -> None:
        if isinstance(self._place, asyncio.Task):
            self._place.cancel()
        elif self._place and self.stopped:
            self._place = None
            raise _Interruption


def _traceback_of(frames: list[Frame]) -> TracebackType | None:
    """Makes a real traceback of the frames of another process, because error trackers read nothing else."""
    made = None
    for file, line, function, module in reversed(frames):
        code = compile("sys._getframe()", file, "eval").replace(co_name=function)
        made = TracebackType(made, eval(code, {"sys": sys, "__name__": module}, {}), -1, line)
    return made


def _leave_fork(error: BaseException | None) -> None:
    """A copy of the process that has left the handler must neither end the attempt nor take the next one."""
    code = error.code if isinstance(error, SystemExit) else error
    if isinstance(code, BaseException):
        traceback.print_exception(code)
    sys.stdout.flush()
    os._exit(code if isinstance(code, int) else int(code is not None))
