"""One attempt at a task: the job that a handler sees, and running the handler with it."""

from __future__ import annotations

import asyncio
import functools
import inspect
import itertools
import json
import logging
import operator
import re
import threading
import traceback
from collections.abc import Awaitable, Callable, Coroutine, Iterable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, nullcontext, suppress
from contextvars import ContextVar, copy_context
from datetime import datetime
from typing import Any, NoReturn, Protocol, TypeAlias, cast, overload

from ..endings import GiveUp, Postpone, decisive, outside_frames, traceback_of
from ..errors import BatonError, ClaimLost, TaskFailed, invalid
from ..running.claim import Claim, Operation
from ..running.context import Context, Reporter, running_context
from ..running.handler import ENQUEUED_HEADER, Handler, failure_of, is_last_failure
from ..running.masking import masked
from ..sending.call import Call, R
from ..sending.handler_sends import HandlerSends, handler_sends, postpones_for_memory
from ..sending.hooks import Hooks
from ..sending.parameters import POSITIONAL_HEADER
from ..sending.run import Run
from ..sending.sender import Sender
from ..transport.waiting import ASYNC, BLOCKING, T, Waiter, block
from ..values import MIB, Duration, Object, check_name, digest_of, encode, journal, logger, utf8
from ..values.annotations import hint_of_function
from ..values.reloading import Functions
from ..values.typed import Reader, is_trusted, reader
from .calls import step_options
from .flow import EXCLUSIVE, Flow, step_suffix
from .inbox import Arrival
from .step_run import MEMORY_FULL_DELAY, Step, current_run
from .task_rules.task_flow import TaskFlow
from .unwinding import Unwinding
from .workflow import Winner, Workflow, key_of, misfit

StepFunction: TypeAlias = Callable[[], T] | Callable[[Step], T]
_making_workflow = threading.Lock()
running_job: ContextVar[Job | None] = ContextVar("baton_job", default=None)


def current_job() -> Job:
    """Returns the job of the handler that calls it."""
    if job := running_job.get():
        return job
    raise invalid("current_job() was called outside of a task. In a test, send the task within app.testing(); pass the job to a thread")


class Job:
    """One attempt at a task."""

    def __init__(self, execution: Execution, handler: Handler) -> None:
        claim = execution.claim
        self.id, self.token, self.name, self.queue = claim.task_id, claim.token, claim.task_type, claim.queue
        self.attempt, self.failures, self.headers = claim.attempt, claim.failures, dict(claim.headers)
        self._execution, self._claim, self._checkpoint = execution, claim, claim.checkpoint
        self._handler = handler
        self.result: Any = None
        """What the handler has returned, which a hook sees after its `yield`."""
        self.headers.pop(POSITIONAL_HEADER, None)
        self.headers.pop(ENQUEUED_HEADER, None)

    @property
    def uid(self) -> str:
        """Identifies the work in every attempt and after a restore. Unlike `id`, no other cluster has it, so deduplicate by this."""
        if not self._claim.uid:
            raise BatonError("this cluster gives tasks no uid: upgrade it, and raise it to feature level 8", code="unsupported_version")
        return self._claim.uid

    @functools.cached_property
    def arguments(self) -> Object:
        """The arguments by name, as the handler gets them."""
        claim, flow = self._execution.claim, self._execution.flow
        try:
            return self._handler.bind(claim)
        except BatonError:
            if not (flow.has_saved if isinstance(flow, Workflow) else claim.has_steps()):
                raise
        (trusting := copy_context()).run(is_trusted.set, True)  # They passed once, but a time that had to be in the future no longer is.
        return trusting.run(self._handler.bind, claim)

    @property
    def lost(self) -> bool:
        """Becomes true when the task is cancelled, or the attempt's lease or time limit has run out."""
        return self._execution.lost

    @lost.setter
    def lost(self, lost: bool) -> None:
        self._execution.lost = lost

    @property
    def scheduled_for(self) -> datetime | None:
        """The time for which a schedule has made this run, in UTC, or None. It is read from the run's name, NAME@TIME."""
        found = re.fullmatch(r".+@(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{3})?Z)", self._claim.task_name)
        try:
            return datetime.fromisoformat(found[1]) if found else None
        except ValueError:
            return None

    @property
    def checkpoint(self) -> Any:
        """The value that this or an earlier attempt has saved last, or None."""
        self._refuse_steps()
        return json.loads(self._checkpoint or "null")

    def save(self, value: object) -> None:
        """Saves a checkpoint, and returns when it is durable. Raises ClaimLost."""
        block(self._save(BLOCKING, value))

    async def save_async(self, value: object) -> None:
        await self._save(ASYNC, value)

    def progress(self, percent: float, text: str = "") -> None:
        """Shows how far the task is, without waiting for the cluster. The text is cut to 200 bytes."""
        if not 0 <= percent <= 100:
            raise invalid(f"percent must be from 0 to 100, not {percent!r}")
        text = utf8(text)[:200].decode(errors="ignore")
        self._execution.reporter.progress(self._claim, {"op": "progress", "percent": round(percent), "text": text})

    def log(self, text: str) -> None:
        """Adds a line to the task's log, without waiting for the cluster."""
        self._execution.log(str(text))

    def spawn(self, call: Call[R], with_completion: bool = False) -> Run[R]:
        """Sends a child, for which this task's success then waits. With `with_completion`, it runs only if this attempt succeeds.

        In a workflow, it is a step of its own unless it is inside one, so a replay sends nothing.
        """
        return block(self._spawn(BLOCKING, call, with_completion))

    def spawn_async(self, call: Call[R], with_completion: bool = False) -> Coroutine[Any, Any, Run[R]]:
        return self._spawn(ASYNC, call, with_completion)

    def step(self, name: str, function: StepFunction[T], *, attempts: int | None = None, backoff: Duration | None = None,
             timeout: Duration | None = None, returns: object = None) -> T:
        """Calls the function and saves its result as JSON, or returns the result that is saved. A step runs at least once.

        In a workflow, the function may take a `Step`, `attempts` and `backoff` default to the task's, and a final failure raises
        StepFailed. The JSON is converted to the type `returns`, or in an app with `convert`, by the function's annotation.
        """
        return cast(T, block(self._step(BLOCKING, name, function, step_options(attempts, backoff, timeout), returns)))

    @overload
    def step_async(self, name: str, function: StepFunction[Awaitable[T]], *, attempts: int | None = None, backoff: Duration | None = None,
                   timeout: Duration | None = None, returns: object = None) -> Coroutine[Any, Any, T]: ...

    @overload
    def step_async(self, name: str, function: StepFunction[T], *, attempts: int | None = None, backoff: Duration | None = None,
                   timeout: Duration | None = None, returns: object = None) -> Coroutine[Any, Any, T]: ...

    def step_async(self, name: str, function: StepFunction[Any], *, attempts: int | None = None, backoff: Duration | None = None,
                   timeout: Duration | None = None, returns: object = None) -> Any:
        return self._step(ASYNC, name, function, step_options(attempts, backoff, timeout), returns)

    def race(self, steps: Mapping[str, StepFunction[Any]], *, attempts: int | None = None, backoff: Duration | None = None,
             timeout: Duration | None = None) -> Winner:
        """Runs these steps in threads, and returns the first that ends, or raises its StepFailed. The others finish their attempt."""
        return block(self._race(BLOCKING, steps, step_options(attempts, backoff, timeout)))

    def race_async(self, steps: Mapping[str, StepFunction[Any]], *, attempts: int | None = None, backoff: Duration | None = None,
                   timeout: Duration | None = None) -> Coroutine[Any, Any, Winner]:
        return self._race(ASYNC, steps, step_options(attempts, backoff, timeout))

    def sleep(self, name: str, duration: Duration) -> None:
        """Gives up the slot for this long. The handler then runs again from its start, and skips the saved steps."""
        block(self._execution.with_steps().sleep(BLOCKING, name, duration))

    def sleep_async(self, name: str, duration: Duration) -> Coroutine[Any, Any, None]:
        return self._execution.with_steps().sleep(ASYNC, name, duration)

    def wait(self, name: str, timeout: Duration | None = None) -> Any:
        """Gives up the slot until the task has the signal of this name. Returns its value, or None at the timeout."""
        return block(self._execution.with_steps().wait(BLOCKING, name, timeout))

    def wait_async(self, name: str, timeout: Duration | None = None) -> Coroutine[Any, Any, Any]:
        return self._execution.with_steps().wait(ASYNC, name, timeout)

    def receive(self, name: str, timeout: Duration | None = None) -> Any:
        """Takes the next message of this name, and gives up the slot until there is one. Raises WaitTimedOut at the timeout."""
        return block(self._workflow("job.receive()").receive(BLOCKING, name, timeout))

    def receive_async(self, name: str, timeout: Duration | None = None) -> Coroutine[Any, Any, Any]:
        return self._workflow("job.receive()").receive(ASYNC, name, timeout)

    def wait_any(self, name: str, *, signals: Sequence[str] = (), messages: Sequence[str] = (), timeout: Duration | None = None) -> Arrival:
        """Gives up the slot until the first of these signals, these messages or the timeout."""
        return cast(Arrival, block(self._workflow("job.wait_any()").wait_any(BLOCKING, name, signals, messages, timeout)))

    def wait_any_async(self, name: str, *, signals: Sequence[str] = (), messages: Sequence[str] = (),
                       timeout: Duration | None = None) -> Coroutine[Any, Any, Arrival]:
        return self._workflow("job.wait_any()").wait_any(ASYNC, name, signals, messages, timeout)

    def gather(self, name: str, calls: Iterable[Call[R]]) -> list[R]:
        """Makes a child of each call, and gives up the slot until all have ended. Returns their results in order, or raises ChildFailed."""
        return block(self._gather(BLOCKING, name, list(calls)))

    def gather_async(self, name: str, calls: Iterable[Call[R]]) -> Coroutine[Any, Any, list[R]]:
        return self._gather(ASYNC, name, list(calls))

    def set_state(self, value: object) -> None:
        """Sets what `run.state()` reads. It is published with the workflow's next step, wait or end."""
        self._workflow("job.set_state()").set_state(value)

    def restart(self, /, **arguments: object) -> NoReturn:
        """Drops the saved steps once steps and children have ended, and runs the workflow from its start with these arguments."""
        workflow = self._workflow("job.restart()")
        if step_suffix.get() is not None:
            workflow.stop(GiveUp("job.restart() is inside a step, which a replay skips: move it out of the step's function"))
        assert self._handler.restart_arguments
        workflow.restart(self._handler.restart_arguments(arguments))

    def key(self, name: str) -> str:
        """An idempotency key for another service, which is the same in every attempt. Each repetition of a step has its own keys."""
        flow, unique = self._execution.flow, check_name(name) + (step_suffix.get() or "")
        if flow and step_suffix.get() is None:
            flow.note_outside_key(name, has_context=running_job.get() is self)
        if self._handler.restart_arguments:
            return key_of(self._execution, unique)
        return digest_of([self.id, self.name, self._claim.payload, unique])

    def _workflow(self, what: str) -> Workflow:
        if not isinstance(flow := self._execution.flow, Workflow):
            raise invalid(f"{what} works only in the handler of an app.workflow, and not in an app.task")
        return flow

    def _reader(self, name: str, function: Callable[..., Any], returns: object) -> Reader:
        """A wrong annotation fails the attempt after the save, so that correcting it does not repeat the step."""
        if returns is None and not self._execution.sender.converts:
            return lambda value: value
        read = reader(f"the result of the step {name!r}", lambda: hint_of_function(function, "return") if returns is None else returns)
        return self._execution.with_steps().fatal_errors()(read)

    def _step(self, waiter: Waiter, name: str, function: Callable[..., Any], options: Object, returns: object) -> Coroutine[Any, Any, Any]:
        step = (self._workflow("a step with attempts, a backoff or a timeout").step(waiter, name, function, options) if options
                else self._execution.with_steps().step(waiter, name, function))
        return _then(step, self._reader(name, function, returns))

    def _race(self, waiter: Waiter, steps: Mapping[str, Callable[..., Any]], options: Object) -> Coroutine[Any, Any, Winner]:
        return _then(self._workflow("job.race()").race(waiter, steps, options),
                     lambda winner: Winner(winner.name, self._reader(winner.name, steps[winner.name], None)(winner.value)))

    def _gather(self, waiter: Waiter, name: str, calls: list[Call[R]]) -> Coroutine[Any, Any, list[R]]:
        readers = itertools.chain((call.read_result for call in calls), itertools.repeat(None))  # A replay may have fewer calls.
        return _then(self._execution.with_steps().gather(waiter, self, name, calls),
                     lambda results: [read(result) if read else result for result, read in zip(results, readers)])

    def _refuse_steps(self) -> None:
        if isinstance(self._execution.flow, Workflow):
            raise invalid("an app.workflow cannot use job.save() or job.checkpoint: return the value from a step, or use job.set_state()")
        if self._execution.flow or self._claim.has_steps():
            raise invalid(EXCLUSIVE)

    async def _save(self, waiter: Waiter, value: object) -> None:
        self._refuse_steps()
        checkpoint = encode(value, "the checkpoint", MIB).decode()
        self._execution.has_own_checkpoint = True
        await waiter.result(self._execution.save({"op": "checkpoint", "checkpoint": checkpoint}))
        self._checkpoint = checkpoint

    def _spawn(self, waiter: Waiter, call: Call[R], with_completion: bool) -> Coroutine[Any, Any, Run[R]]:
        if not isinstance(flow := self._execution.flow, Workflow) or self._execution.is_telling:
            return self._send_child(waiter, call, with_completion)
        if with_completion:
            raise invalid("an app.workflow cannot spawn with_completion, since it has many attempts: spawn the child as its last step")
        if step_suffix.get() is not None:
            return self._send_child(waiter, call, False)

        def send() -> Any:
            sending = _then(self._send_child(waiter, call, False), operator.attrgetter("id"))
            return sending if waiter is ASYNC else block(sending)

        return _then(flow.step(waiter, utf8(f"spawn {call.name}")[:200].decode(errors="ignore"), send),
                     lambda child: Run(self._execution.sender.backend, child, _read=call.read_result))

    async def _send_child(self, waiter: Waiter, call: Call[R], with_completion: bool) -> Run[R]:
        in_step, flow, fields = step_suffix.get() is not None, self._execution.flow, {}
        if in_step and with_completion:
            raise invalid("a step cannot spawn with_completion: a later failure would discard the child, and the step would stay saved")
        if flow and not (in_step or self._execution.is_telling):
            flow.check_active()
        if run := current_run.get():
            run.children += 1
            fields["uid"] = digest_of([run.step.key, str(run.children), call.name, call.payload])
        child = call.as_child(self, with_completion, **fields) if self.token else call  # A dead task's hook has no claim.
        return (await self._execution.sender.send(waiter, [child]))[0]


async def _then(outcome: Awaitable[Any], read: Callable[[Any], T]) -> T:
    return read(await outcome)


class Application(Protocol):
    sender: Sender
    task_logs: bool
    run_hooks: Hooks[Job]
    last_failure_hooks: Functions[Callable[[Job, BaseException], object]]


class Execution(Context):
    """Runs a handler once, and tells the application if that fails. An `app.task` gets a flow only if it uses steps."""
    flow: Flow | None = None
    passed_on: tuple[type[BaseException], ...] = (KeyboardInterrupt, asyncio.CancelledError)  # These end the test that runs the task.

    def __init__(self, claim: Claim, reporter: Reporter, app: Application) -> None:
        super().__init__(claim, reporter, app.sender, app.task_logs)
        self._app = app

    def with_steps(self) -> Flow:
        with _making_workflow:
            self.flow = self.flow or TaskFlow(self)
            return self.flow

    async def _await(self, handler: Coroutine[Any, Any, Any]) -> Any:
        return await Unwinding(handler, self.flow) if isinstance(self.flow, Workflow) else await handler

    async def run(self, handler: Handler) -> Operation:
        """Needs an event loop only if the handler is async. To the hooks, a suspension looks like a return."""
        job, self.module = Job(self, handler), handler.module
        outer_job, outer_context = running_job.set(job), running_context.set(self)
        outer_sends = handler_sends.set(HandlerSends(handler.may_repeat(self.claim)))
        waiter, inside = ASYNC if handler.is_async else BLOCKING, None
        try:
            if handler.restart_arguments:
                self.flow = await Workflow.load(waiter, self)  # Before the hooks, which see the arguments of the last restart.
            elif self.claim.checkpoint_pieces:
                raise misfit(self, "its steps were saved by an app.workflow, and this worker has an app.task of that name")
            with self._app.run_hooks.around(job):
                try:
                    if not handler.restart_arguments and self.claim.has_steps():
                        await cast(TaskFlow, self.with_steps()).resume(waiter)
                    with self.interruptible(handler):
                        value = handler.invoke(self.claim)
                        if inspect.iscoroutine(value):  # A decorator may have hidden an `async def` in a plain function.
                            value = await self._await(value) if handler.is_async else asyncio.run(self._await(value))
                except BaseException as failure:
                    inside = copy_context()  # The log record gets what the hooks have set, such as Sentry's scope or a trace.
                    suspension = await self.flow.finish(waiter, failure) if self.flow else None
                    if suspension and not self.stopped:
                        return suspension
                    raise
                suspension = await self.flow.finish(waiter, None) if self.flow else None
                self.check_stop()
                job.result = None if suspension else value
                ending = suspension or handler.completion(value)
                return self.flow.completed(ending) if isinstance(self.flow, Workflow) and not suspension else ending
        except BaseException as raised:
            error = decisive(raised)
            death = self.flow.death if self.flow else None
            if isinstance(error, Postpone) and not (self.stopped or death):
                return {"op": "release", "delay": error.delay}
            if postpones_for_memory(error) and not (self.stopped or death):
                self.log(f"[baton: postponed by {MEMORY_FULL_DELAY} s, because a send was refused: {error}]")
                return {"op": "release", "delay": MEMORY_FULL_DELAY, "memoryFull": True}
            self.log(masked(text := traceback_of(raised)))
            if self.stopped:
                frames = [(each.f_code.co_filename, line, each.f_code.co_name, str(each.f_globals.get("__name__")))
                          for each, line in traceback.walk_tb(outside_frames(raised))]
                return {"op": "fail", "reason": text if isinstance(raised, Exception) else "", "cutOff": True, "frames": frames}
            if isinstance(raised, self.passed_on):
                raise
            ending = death or failure_of(error, self.flow.reason_prefix(error) if self.flow else "", self.module)
            is_last = is_last_failure(self.claim, ending, self.failures, self.expiries, (handler.defaults or {}).get("maxAttempts"))
            was_lost = self.lost
            self.announce(ending)
            if not self.is_failure_logged and not (was_lost and isinstance(error, ClaimLost)):  # A cancelled task has not failed.
                (copy_context() if inside is None else inside).run(self.log_failure, job.attempt, ending["reason"], raised)
            if is_last and self._app.last_failure_hooks and not was_lost:
                call = functools.partial(self.call_last_failure_hooks, job, raised)
                if handler.is_async:  # A plain hook may block, or use Django's ORM. An async one may need the loop's own threads.
                    await asyncio.get_running_loop().run_in_executor(ThreadPoolExecutor(1), copy_context().run, call)
                else:
                    call()
            return ending
        finally:
            running_job.reset(outer_job)
            running_context.reset(outer_context)
            handler_sends.reset(outer_sends)

    def error_for(self, reason: str) -> TaskFailed:
        return TaskFailed(f"task {self.claim.task_type or self.claim.task_name}: {reason}", reason=reason)

    def tell_error(self, handler: Handler, error: TaskFailed, attempt: int | None, is_last: bool) -> None:
        """Tells of a failure without running the handler. `attempt` is None if the cluster has made the task dead."""
        self.lost, self.module = True, handler.module
        if is_last and handler.restart_arguments and self._app.last_failure_hooks:
            with suppress(BatonError, ValueError):  # The steps may be lost, or be those of an app.task.
                header = journal.parse(self._first_piece())
                self.enter_run(header.run, header.arguments)
        running_job.set(job := Job(self, handler))
        self.log_failure(attempt, error.reason, error)
        if is_last:
            self.call_last_failure_hooks(job, error)

    def _first_piece(self) -> bytes:
        """The notice of a dead task has it. Any other last failure is told while the claim is still held."""
        if not self.claim.token:
            return utf8(self.claim.checkpoint)
        return block(self.sender.backend.checkpoint_from(BLOCKING, self.claim.task_id, 0, self.claim.token))

    def log_failure(self, attempt: int | None, reason: str, error: BaseException) -> None:
        """Call it in a context of its own."""
        running_context.set(None)  # The task's log already has the traceback.
        self.log_error(logging.ERROR, "is dead" if attempt is None else f"has failed in attempt {attempt}", reason, error)

    def call_last_failure_hooks(self, job: Job, error: BaseException) -> None:
        self.is_telling = True
        for hook in self._app.last_failure_hooks:
            try:
                self.call_hook(functools.partial(hook, job, error))
            except Exception:
                logger.exception("a hook for the last failure of task %s (id %s) has failed", job.name, job.id)

    # A worker replaces these three.

    def announce(self, ending: Operation) -> None:
        """Decides that the attempt ends so, before logging and hooks, which may outlast its time limit."""

    def call_hook(self, hook: Callable[[], object]) -> None:
        if inspect.iscoroutine(outcome := hook()):
            asyncio.run(outcome)

    def interruptible(self, handler: Handler) -> AbstractContextManager[None]:
        return nullcontext()
