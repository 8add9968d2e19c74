"""The program of a process that runs handlers: one at a time in its main thread, or, if it is shared, many in a loop and in threads."""

import asyncio
import contextvars
import importlib
import inspect
import itertools
import os
import selectors
import signal
import socket
import sys
import threading
from collections.abc import Callable, Coroutine, Iterable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import closing, suppress
from time import monotonic
from typing import Any

from . import __version__
from .app import App
from .endings import summary_of
from .errors import from_problem, invalid
from .execution import WorkerExecution
from .internals import Internals
from .running.claim import Claim, Operation
from .running.context import running_context
from .running.masking import masked
from .sending.handler_sends import handler_sends
from .transport.waiting import block
from .values import logger
from .worker import UNSTARTED
from .worker.isolation import ATOMIC_WRITE, die_with_supervisor, leave_signals_to_supervisor, save_signals, send_whole
from .worker.messages import (Assign, Begin, Blocked, Draining, HandlerInfo, Lost, Message, Ready, Report, Save, Saved, Started, Up,
                              from_line, to_line)
from .worker.output import capture_logging, capture_streams
from .workflows.job import running_job

_LOG_PIECE = 16384


class Runner:
    """A thread listens on `control`. Tasks for the main thread come on `work`, which saves a switch of threads for each."""

    def __init__(self, app: Internals, work: socket.socket, control: socket.socket, is_child: bool) -> None:
        self._app, self._work, self._control, self._is_child = app, work, control, is_child
        self._sending = threading.RLock()
        self._executions: dict[str, WorkerExecution] = {}
        self._last_stop = ""  # It may overtake its task, which comes on the other socket.
        self._is_draining = False
        self._saves: dict[int, Future[int]] = {}
        self._save_numbers = itertools.count()
        self._pid = os.getpid()
        self._context = contextvars.copy_context()  # The start hooks add to it, and each attempt gets a copy.
        self._asyncio = asyncio.Runner(loop_factory=asyncio.new_event_loop)
        self._loop: asyncio.AbstractEventLoop | None = None  # Only a shared runner keeps its loop running.

    def serve(self) -> None:
        """Returns when the supervisor hangs up."""
        handlers = {name: HandlerInfo(handler.queue, handler.is_async, handler.defaults) for name, handler in self._app.handlers.items()}
        self._send(Ready(handlers, self._app.schedules, self._app.sender.backend.cluster.settings, bool(self._app.last_failure_hooks),
                         f"baton-client {__version__} (Python {sys.version.split()[0]})"))
        with self._work.makefile("rb") as lines, closing(self._asyncio):
            messages = map(from_line, lines)
            if not isinstance(begin := next(messages, None), Begin):
                return
            if begin.shared_slots:
                self._loop = self._asyncio.get_loop()
                asyncio.set_event_loop(self._loop)
            problem = next(self._call_hooks(self._app.start_hooks, "start"), "")
            capture_logging(handler.module for handler in self._app.handlers.values())
            self._send(Up(problem))
            if problem:
                return
            if self._loop:
                self._serve_shared(self._loop, begin.shared_slots)
            else:
                self._serve_alone(messages)
            list(self._call_hooks(self._app.stop_hooks, "stop"))

    def _call_hooks(self, hooks: Iterable[Callable[[], object]], kind: str) -> Iterator[str]:
        """Yields a problem for each hook that fails."""
        for hook in hooks:
            try:
                if inspect.iscoroutine(outcome := self._context.run(hook)):
                    self._asyncio.run(outcome, context=self._context)
            except Exception as error:
                logger.exception("%s", problem := f"the {kind} hook {getattr(hook, '__name__', hook)} has failed")
                yield f"{problem}: {masked(summary_of(error))}"

    def _serve_alone(self, tasks: Iterator[Message]) -> None:
        threading.Thread(target=self._listen, daemon=True).start()
        restore_signals = save_signals()
        with selectors.DefaultSelector() as next_task, suppress(ConnectionError):
            next_task.register(self._work, selectors.EVENT_READ)
            while True:
                while not next_task.select(1):  # Linux would wake a blocked read at each report, and Windows would hold Ctrl-C back.
                    pass
                if not isinstance(task := next(tasks, None), Assign):
                    return
                began, attempt, context = monotonic(), self._attempt(task, self._accept(task)), self._context.copy()
                ending = self._asyncio.run(attempt, context=context) if self._is_async(task) else context.run(lambda: block(attempt))
                restore_signals()
                ending = ending.copy()
                ending["busyFor"] = monotonic() - began
                self._send(Report(task.token, ending))

    def _serve_shared(self, loop: asyncio.AbstractEventLoop, slots: int) -> None:
        self._threads = ThreadPoolExecutor(2 * slots + 2, "baton")  # For handlers, for telling their failures and a death, and to listen.
        self._tasks: set[asyncio.Task[None]] = set()  # A loop has only weak references to them.
        try:
            loop.run_until_complete(loop.run_in_executor(self._threads, self._listen))
        except BaseException:  # A handler has ended the loop. The listening thread would keep this process alive without it.
            logger.exception("the event loop has ended")
            os._exit(1)

    def _listen(self) -> None:
        with suppress(ConnectionError), self._control.makefile("rb") as lines:
            for line in lines:
                self._obey(from_line(line))
        if self._executions and self._is_child:  # The supervisor has died, on a system where die_with_supervisor() does nothing.
            os.killpg(os.getpid(), signal.SIGKILL)

    def _obey(self, message: Message) -> None:
        match message:
            case Assign() if self._loop and self._is_async(message):
                self._loop.call_soon_threadsafe(self._start, self._share(message, self._accept(message)))
            case Assign():
                attempt = self._share(message, self._accept(message))
                self._threads.submit(lambda: self._context.copy().run(lambda: block(attempt)))
            case Lost(token=token, stop=False) if lost := self._executions.get(token):
                lost.lost = True
            case Lost(token=token, stop=True):
                self._last_stop = token
                if (stopped := self._executions.get(token)) and stopped.interrupter.stop():
                    self._send(Blocked(token))
            case Draining():
                self._is_draining = True
                for execution in list(self._executions.values()):
                    execution.is_draining = True
            case Saved(number=number, problem=problem) if problem:
                self._saves.pop(number).set_exception(from_problem(problem))
            case Saved(number=number, news=news):
                self._saves.pop(number).set_result(news)

    def _is_async(self, task: Assign) -> bool:
        return not task.failure and self._app.handlers[task.handler].is_async

    def _accept(self, task: Assign) -> WorkerExecution:
        execution = self._executions[task.token] = WorkerExecution(task.claim, self, self._app, self._complete)
        execution.lost |= self._last_stop == task.token
        execution.is_draining |= self._is_draining
        return execution

    def _start(self, attempt: Coroutine[Any, Any, None]) -> None:
        self._tasks.add(task := asyncio.create_task(attempt, context=self._context.copy()))
        task.add_done_callback(self._tasks.remove)

    async def _share(self, task: Assign, execution: WorkerExecution) -> None:
        self._send(Started(task.token))
        execution.lost |= monotonic() >= task.start_by  # Another handler may have blocked the loop.
        self._send(Report(task.token, await self._attempt(task, execution)))

    async def _attempt(self, task: Assign, execution: WorkerExecution) -> Operation:
        try:
            if task.failure:
                execution.tell(task.failure, self._app.handlers.get(task.handler))
                return {"op": "complete"}
            return UNSTARTED if execution.lost else await execution.run(self._app.handlers[task.handler])
        finally:
            del self._executions[task.token]

    def _complete(self, coroutine: Coroutine[Any, Any, Any]) -> None:
        if (loop := self._asyncio.get_loop()).is_running():
            asyncio.run_coroutine_threadsafe(coroutine, loop).result()
        else:
            self._asyncio.run(coroutine, context=contextvars.copy_context())

    def _send(self, message: Message) -> None:
        line = to_line(message)
        if len(line) <= ATOMIC_WRITE or os.getpid() == self._pid:  # A fork could be killed in the middle of a long line.
            with self._sending, suppress(ConnectionError):
                send_whole(self._work, line)

    def log(self, claim: Claim, text: str) -> None:
        for start in range(0, len(text), _LOG_PIECE):
            self._send(Report(claim.token, {"op": "log", "text": text[start:start + _LOG_PIECE]}))

    def progress(self, claim: Claim, operation: Operation) -> None:
        self._send(Report(claim.token, operation))

    def save(self, claim: Claim, operation: Operation) -> Future[int]:
        if os.getpid() != self._pid:
            raise invalid("a process that the handler has forked cannot save a checkpoint or a step")
        number = next(self._save_numbers)
        saved = self._saves[number] = Future[int]()
        saved.set_running_or_notify_cancel()  # From here on it cannot be cancelled, and so takes its answer in any case.
        self._send(Save(claim.token, number, operation))
        return saved


def import_app(target: str) -> App:
    module, _, name = target.partition(":")
    module = module.removesuffix(".py").removeprefix("./").replace("/", ".")
    try:
        app = getattr(importlib.import_module(module), name or "app", None)
    except ModuleNotFoundError as error:
        if error.name != module:
            raise
        sys.exit(f"there is no module {module!r} in {os.getcwd()} or on PYTHONPATH")
    if not isinstance(app, App):
        sys.exit(f"the module {module!r} has no App named {name or 'app'!r}")
    return app


def load(target: str, is_child: bool = False) -> Callable[[socket.socket, socket.socket], None]:
    """Imports the app, and returns the function that serves it."""
    capture_streams()
    app = import_app(target)

    def serve(work: socket.socket, control: socket.socket) -> None:
        work.settimeout(None)  # The app may have given sockets a default timeout.
        control.settimeout(None)
        with work, control:
            Runner(app.internals, work, control, is_child).serve()
    return serve


def _refuse_breakpoint(*_: object, **__: object) -> None:
    raise invalid("breakpoint() has no terminal in this process: start the worker with --single-process")


def main() -> None:
    work, control, lifeline = map(int, sys.argv[2:])
    for descriptor in (work, control, lifeline):
        os.set_inheritable(descriptor, False)
    die_with_supervisor(lifeline)
    leave_signals_to_supervisor()
    if sys.breakpointhook is sys.__breakpointhook__ and not os.environ.get("PYTHONBREAKPOINT"):
        sys.breakpointhook = _refuse_breakpoint
    # What a handler forks must not write to the supervisor.
    os.register_at_fork(after_in_child=lambda: (running_job.set(None), running_context.set(None), handler_sends.set(None)))
    serve = load(sys.argv[1], is_child=True)
    serve(socket.socket(fileno=work), socket.socket(fileno=control))  # The app may have replaced the class of sockets, as gevent does.


if __name__ == "__main__":
    main()
