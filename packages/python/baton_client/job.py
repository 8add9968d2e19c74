"""One attempt at a task: the job that a handler sees, and how what it returns or raises ends the claim."""

from __future__ import annotations

import asyncio
import inspect
import json
import re
import threading
import traceback
from collections.abc import Awaitable, Callable, Container, Coroutine, Iterable
from concurrent.futures import Future
from contextlib import suppress
from contextvars import ContextVar
from datetime import datetime
from types import AsyncGeneratorType, GeneratorType
from typing import TYPE_CHECKING, Any, NamedTuple, Protocol, cast, overload

from .endings import GiveUp, Postpone, Retry, decisive, summary_of
from .errors import BatonError, ChildFailed, invalid
from .run import R, Run
from .steps import has_steps
from .values import MIB, Duration, Object, check_name, digest_of, encode, utf8
from .waiting import ASYNC, BLOCKING, T, Waiter, block
from .workflow import EXCLUSIVE, Workflow, step_suffix

if TYPE_CHECKING:
    from .app import App
    from .task import Call

_NO_GENERATORS = "a handler cannot be a generator, because calling one does not run it: remove its `yield`"
_making_workflow = threading.Lock()
running_job: ContextVar[Job | None] = ContextVar("baton_job", default=None)


def current_job() -> Job:
    """Returns the job of the handler that calls it."""
    if job := running_job.get():
        return job
    raise invalid("current_job() was called outside of a task. In a test, send the task within app.testing(); pass the job to a thread")


class Reporter(Protocol):
    """Takes what a job reports: in a worker's process, or under `app.testing()`."""

    def log(self, job: Job, text: str) -> None: ...
    def progress(self, job: Job, progress: Object) -> None: ...
    def save(self, job: Job, fields: Object) -> Future[None]: ...


class Job:
    """One attempt at a task. `lost` becomes true when the task is cancelled, or the attempt's lease or time limit has run out."""

    def __init__(self, app: App, claim: Object, reporter: Reporter) -> None:
        self.id: str = claim["taskId"]
        self.token: str = claim["token"]
        self.name: str = claim.get("taskType", "")
        self.queue: str = claim["queue"]
        self.attempt: int = claim["attempt"]
        self.failures: int = claim.get("failures", 0)
        self.headers: dict[str, str] = claim.get("headers", {})
        self.lost = False
        self._app, self._claim, self._reporter = app, claim, reporter
        self._has_own_checkpoint = ("checkpoint" in claim or "checkpointBase64" in claim) and not has_steps(claim)
        self._workflow: Workflow | None = None

    @property
    def scheduled_for(self) -> datetime | None:
        """The time for which a schedule has made this run, in UTC, or None. It is read from the run's name, NAME@TIME."""
        found = re.fullmatch(r".+@(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{3})?Z)", self._claim.get("taskName", ""))
        try:
            return datetime.fromisoformat(found[1]) if found else None
        except ValueError:
            return None

    @property
    def checkpoint(self) -> Any:
        """The value that this or an earlier attempt has saved last, or None."""
        self._refuse_steps()
        return json.loads(self._claim.get("checkpoint", "null"))

    def save(self, value: object) -> None:
        """Saves a checkpoint, and returns when it is durable. Raises ClaimLost."""
        block(self._save(BLOCKING, value))

    async def save_async(self, value: object) -> None:
        await self._save(ASYNC, value)

    def progress(self, percent: float, text: str = "") -> None:
        """Shows how far the task is, without waiting for the cluster. The text is cut to 200 bytes."""
        if not 0 <= percent <= 100:
            raise invalid(f"percent must be from 0 to 100, not {percent!r}")
        self._reporter.progress(self, {"percent": round(percent), "text": utf8(text)[:200].decode(errors="ignore")})

    def log(self, text: str) -> None:
        """Adds a line to the task's log, without waiting for the cluster."""
        self._reporter.log(self, str(text).removesuffix("\n") + "\n")

    def spawn(self, call: Call[R], with_completion: bool = False) -> Run[R]:
        """Sends a child, for which this task's success then waits. With `with_completion`, it runs only if this attempt succeeds."""
        return block(self._spawn(BLOCKING, call, with_completion))

    async def spawn_async(self, call: Call[R], with_completion: bool = False) -> Run[R]:
        return await self._spawn(ASYNC, call, with_completion)

    def step(self, name: str, function: Callable[[], T]) -> T:
        """Calls the function and saves its result as JSON, or returns the result that is saved. A step runs at least once."""
        return cast(T, block(self._as_workflow().step(BLOCKING, name, function)))

    @overload
    def step_async(self, name: str, function: Callable[[], Awaitable[T]]) -> Coroutine[Any, Any, T]: ...
    @overload
    def step_async(self, name: str, function: Callable[[], T]) -> Coroutine[Any, Any, T]: ...

    def step_async(self, name: str, function: Callable[[], Any]) -> Any:
        return self._as_workflow().step(ASYNC, name, function)

    def sleep(self, name: str, duration: Duration) -> None:
        """Gives up the slot for this long. The handler then runs again from its start, and skips the saved steps."""
        block(self._as_workflow().sleep(BLOCKING, name, duration))

    async def sleep_async(self, name: str, duration: Duration) -> None:
        await self._as_workflow().sleep(ASYNC, name, duration)

    def wait(self, name: str, timeout: Duration | None = None) -> Any:
        """Gives up the slot until the task has the signal of this name. Returns its value, or None at the timeout."""
        return block(self._as_workflow().wait(BLOCKING, name, timeout))

    async def wait_async(self, name: str, timeout: Duration | None = None) -> Any:
        return await self._as_workflow().wait(ASYNC, name, timeout)

    def gather(self, name: str, calls: Iterable[Call[R]]) -> list[R]:
        """Makes a child of each call, and gives up the slot until all have ended. Returns their results in order, or raises ChildFailed."""
        return block(self._as_workflow().gather(BLOCKING, name, list(calls)))

    async def gather_async(self, name: str, calls: Iterable[Call[R]]) -> list[R]:
        return await self._as_workflow().gather(ASYNC, name, list(calls))

    def key(self, name: str) -> str:
        """An idempotency key for another service, which is the same in every attempt. Each repetition of a step has its own keys."""
        if self._workflow and step_suffix.get() is None:
            self._workflow.note_outside_key(check_name(name), has_context=running_job.get() is self)
        return digest_of([self.id, self.name, self._claim.get("payload", ""), check_name(name) + (step_suffix.get() or "")])

    def _as_workflow(self) -> Workflow:
        with _making_workflow:
            self._workflow = self._workflow or Workflow(self)
            return self._workflow

    def _refuse_steps(self) -> None:
        if self._workflow or has_steps(self._claim):
            raise invalid(EXCLUSIVE)

    async def _save(self, waiter: Waiter, value: object) -> None:
        self._refuse_steps()
        fields = {"checkpoint": encode(value, "the checkpoint", MIB).decode()}
        self._has_own_checkpoint = True
        await waiter.result(self._reporter.save(self, fields))
        self._claim.update(fields)

    async def _spawn(self, waiter: Waiter, call: Call[R], with_completion: bool) -> Run[R]:
        in_step = step_suffix.get() is not None
        if in_step and with_completion:
            raise invalid("a step cannot spawn with_completion: a later failure would discard the child, and the step would stay saved")
        if self._workflow and not in_step:
            self._workflow.check_active()
        return (await self._app._send(waiter, [call._copy(parent=self, with_completion=with_completion)]))[0]


def subscription_name(topic: str, queue: str) -> str:
    """The name of a subscription's handler. A task's name has only the start of a very long topic."""
    return f"{topic[:160]} in the queue {queue}"


def choose_handler(claim: Object, names: Container[str]) -> str | None:
    event = re.fullmatch(r"(?P<topic>.+)@\d+( deleted)?", claim.get("taskName", ""))
    if event and (name := subscription_name(event["topic"], claim["queue"])) in names:
        return name
    return claim["taskType"] if claim.get("taskType") in names else None


def arguments_of(claim: Object) -> Object:
    with suppress(ValueError):
        if "payloadBase64" not in claim and isinstance(arguments := json.loads(claim.get("payload") or "{}"), dict):
            return arguments
    raise GiveUp("the payload is not a JSON object of arguments")


class Handler(NamedTuple):
    invoke: Callable[[Object], Any]  # Calls the user's function for a claim.
    queue: str
    is_async: bool
    keeps_result: bool
    defaults: Object | None = None  # Options as REST names them, which the worker applies to a task that lacks them.

    @staticmethod
    def of(function: object, invoke: Callable[[Object], Any], queue: str, keeps_result: bool) -> Handler:
        if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
            raise invalid(_NO_GENERATORS)
        return Handler(invoke, queue, inspect.iscoroutinefunction(function), keeps_result)

    async def run(self, job: Job) -> Object:
        """Needs an event loop only if the handler is async. To the hooks, a suspension looks like a return."""
        outer = running_job.set(job)
        waiter = ASYNC if self.is_async else BLOCKING
        try:
            with job._app._run_hooks.around(job):
                try:
                    if has_steps(job._claim):
                        await job._as_workflow().resume(waiter)
                    value = self.invoke(job._claim)
                    if inspect.iscoroutine(value):  # A decorator may have hidden an `async def` in a plain function.
                        value = await value if self.is_async else asyncio.run(value)
                except BaseException as failure:
                    if job._workflow and (suspension := await job._workflow.finish(waiter, failure)):
                        return suspension
                    raise
                suspension = await job._workflow.finish(waiter, None) if job._workflow else None
                return suspension or self._completion(value)
        except BaseException as raised:
            error = decisive(raised)
            if isinstance(error, Postpone):
                return {"op": "release", "delay": error.delay}
            job.log("".join(traceback.format_exception(raised)))
            if isinstance(error, (KeyboardInterrupt, asyncio.CancelledError)) and error is raised:
                raise
            prefix = job._workflow.reason_prefix(error) if job._workflow else ""
            if isinstance(error, (GiveUp, ChildFailed)):  # Children stay failed until somebody redrives them.
                return {"op": "fail", "reason": (prefix + str(error))[:4096], "dead": True}
            cause = (error.__cause__ or error) if isinstance(error, Retry) else error
            return {"op": "fail", "reason": (prefix + summary_of(cause))[:4096], "delay": error.delay if isinstance(error, Retry) else None}
        finally:
            running_job.reset(outer)

    def _completion(self, value: object) -> Object:
        if isinstance(value, (GeneratorType, AsyncGeneratorType)):  # A decorator has hidden it.
            raise GiveUp(_NO_GENERATORS)
        if not self.keeps_result:
            return {"op": "complete"}
        try:
            return {"op": "complete", "result": encode(value, "the result", MIB).decode(), "resultType": "application/json"}
        except BatonError as error:  # Another attempt would do the work again, and end in the same way.
            raise GiveUp(str(error)) from None
