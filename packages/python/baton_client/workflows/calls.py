"""The calls that a workflow's handler has made, and the threads or coroutines that wait for them."""

from __future__ import annotations

import asyncio
import gc
import queue
import threading
from collections.abc import Callable, Container, Coroutine, Iterator, Mapping, Sequence
from contextlib import suppress
from contextvars import copy_context
from dataclasses import dataclass, field
from types import FunctionType, MethodType
from typing import Any

from ..errors import invalid
from ..sending.call import Call, Parent
from ..sending.task import to_fields
from ..transport.waiting import ASYNC, Waiter, block
from ..values import Duration, Object, seconds


def step_options(attempts: int | None, backoff: Duration | None, timeout: Duration | None) -> Object:
    """Returns those that are given, as REST names them."""
    if attempts is not None and (not isinstance(attempts, int) or isinstance(attempts, bool) or attempts < 1):
        raise invalid(f"the attempts of a step must be a whole number from 1, not {attempts!r}")
    given = {"attempts": attempts, "timeout": None if timeout is None else seconds(timeout), **to_fields({"backoff": backoff})}
    return {name: value for name, value in given.items() if value is not None}


@dataclass(eq=False)
class OpenCall:
    name: str  # It is unique in the run.
    kind: str


@dataclass(eq=False)
class StepCall(OpenCall):
    function: Callable[..., Any]
    suffix: str
    key: str
    options: Object


@dataclass(eq=False)
class WaitCall(OpenCall):
    timeout: float | None
    signals: Sequence[str] = ()
    messages: Sequence[str] = ()
    due: int | None = None  # It is known once the wait has been looked at.


@dataclass(eq=False)
class GatherCall(OpenCall):
    parent: Parent
    children: Sequence[Call[Any]] = field(repr=False)
    is_read: bool = False  # This attempt has looked at its children.


class Caller:
    """Waits for the first outcome of its calls. Only `job.race()` has several."""

    def __init__(self, waiter: Waiter, calls: Sequence[OpenCall], made_at: int) -> None:
        self.waiter, self.calls = waiter, calls
        self.made_at = made_at  # How many outcomes the handler had seen.
        self.has_waited = False  # The handler has been quiet since.
        self.loop: asyncio.AbstractEventLoop | None = None
        self.blocked_loop: asyncio.AbstractEventLoop | None = None
        self.task: asyncio.Task[Any] | None = None

    @property
    def runs_steps_itself(self) -> bool:
        return self.waiter is not ASYNC and len(self.calls) == 1

    def arrive(self) -> None:
        """Call it in the thread or task that waits, which need not be the one that has made the call."""
        self.context = copy_context()
        if self.waiter is ASYNC:
            self.loop, self.task = asyncio.get_running_loop(), asyncio.current_task()
            self._answer: asyncio.Future[object] = self.loop.create_future()
        else:
            self._messages = queue.Queue[object]()
            with suppress(RuntimeError):
                self.blocked_loop = asyncio.get_running_loop()

    async def listen(self) -> object:
        return await self._answer if self.loop else self._messages.get()

    def tell(self, message: object) -> None:
        if not self.loop:
            self._messages.put(message)
        elif not self.loop.is_closed():
            self.loop.call_soon_threadsafe(lambda: None if self._answer.done() else self._answer.set_result(message))

    def start_beside(self, run: Callable[[], Coroutine[Any, Any, None]]) -> None:
        """Runs a step in a task or thread of its own, so that it can finish after the caller has stopped waiting."""
        context = self.context.copy()
        if self.loop:
            self.loop.call_soon_threadsafe(lambda: asyncio.create_task(run(), context=context))
        else:
            threading.Thread(target=context.run, args=[lambda: block(run())], name="baton-step", daemon=True).start()


def has_time_limit(task: asyncio.Task[Any] | None) -> bool:
    """Tells whether a waiting task is inside `async with asyncio.timeout()`. Only the collector shows the open blocks of a coroutine."""
    return any(getattr(each, "__func__", each) is asyncio.Timeout.__aexit__
               for coroutine in _coroutines_of(task) for each in gc.get_referents(coroutine) if _is_function(each))


def find_timed_wait(loop: asyncio.AbstractEventLoop, tasks: Container[object]) -> object:
    """Returns one of the tasks that an `asyncio.wait()` limits by its timeout, or races against `asyncio.sleep()`."""
    waiting = (coroutine for task in asyncio.all_tasks(loop) for coroutine in _coroutines_of(task))
    for arguments in filter(None, (_arguments_of(coroutine, asyncio.wait) for coroutine in waiting)):
        members = [member for member in arguments["fs"] if isinstance(member, asyncio.Task)]
        sleeps = any(_arguments_of(member.get_coro(), asyncio.sleep) for member in members)
        is_limited = arguments["timeout"] is not None or (sleeps and arguments["return_when"] == asyncio.FIRST_COMPLETED)
        if is_limited and (found := next((member for member in members if member in tasks), None)):
            return found
    return None


def _arguments_of(coroutine: object, function: Callable[..., Any]) -> Mapping[str, Any] | None:
    """Returns None unless the coroutine is an unfinished call of this function."""
    frame = getattr(coroutine, "cr_frame", None)
    return frame.f_locals if frame and frame.f_code is function.__code__ else None


def _coroutines_of(task: asyncio.Task[Any] | None) -> Iterator[object]:
    coroutine: object = task and task.get_coro()
    while coroutine:
        yield coroutine
        coroutine = getattr(coroutine, "cr_await", None)


def _is_function(value: object) -> bool:
    return type(value) in (FunctionType, MethodType)
