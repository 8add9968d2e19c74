"""The program of a process that runs handlers: one at a time in its main thread, or, if it is shared, many in a loop and in threads."""

import asyncio
import fcntl
import functools
import importlib
import itertools
import os
import selectors
import signal
import socket
import sys
import threading
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import suppress
from time import monotonic

from .app import App
from .errors import from_problem
from .internals import Internals
from .running.claim import Claim, Operation
from .running.context import running_context
from .running.handler import Handler
from .sending.handler_sends import handler_sends
from .transport.waiting import block
from .worker import UNSTARTED
from .worker.messages import Assign, Begin, Blocked, HandlerInfo, Lost, Message, Ready, Report, Save, Saved, Started, from_line, to_line
from .worker.output import capture_logging, capture_streams
from .workflows.job import Execution, running_job

_IMPORT_TIMEOUT = 300
_LOG_PIECE = 16384


class Runner:
    """A thread listens on `control`. Tasks for the main thread come on `work`, which saves a switch of threads for each."""

    def __init__(self, app: Internals, work: socket.socket, control: socket.socket) -> None:
        self._app, self._work, self._control = app, work, control
        self._sending = threading.RLock()
        self._executions: dict[str, Execution] = {}
        self._coroutines: dict[str, asyncio.Task[None]] = {}
        self._saves: dict[int, Future[None]] = {}
        self._save_numbers = itertools.count()

    def serve(self) -> None:
        """Returns when the supervisor hangs up."""
        handlers = {name: HandlerInfo(handler.queue, handler.is_async, handler.defaults) for name, handler in self._app.handlers.items()}
        self._send(Ready(handlers, self._app.schedules, self._app.sender.backend.cluster.settings))
        with self._work.makefile("rb") as lines:
            messages = map(from_line, lines)
            begin = next(messages, None)
            if isinstance(begin, Begin) and begin.shared_slots:
                return asyncio.run(self._serve_shared(begin.shared_slots))
            threading.Thread(target=self._listen, daemon=True).start()
            next_task = selectors.DefaultSelector()
            next_task.register(self._work, selectors.EVENT_READ)
            for task in messages:
                assert isinstance(task, Assign)
                block(self._attempt(*self._accept(task)))
                next_task.select()  # Linux would also wake a blocked read when the supervisor takes what was written.

    async def _serve_shared(self, slots: int) -> None:
        self._loop = asyncio.get_running_loop()
        self._threads = ThreadPoolExecutor(slots + 1, "baton")
        try:
            await self._loop.run_in_executor(self._threads, self._listen)
        except asyncio.CancelledError:  # A handler has ended the loop. The listening thread would keep this process alive without it.
            os._exit(1)

    def _listen(self) -> None:
        with suppress(ConnectionError), self._control.makefile("rb") as lines:
            for line in lines:
                self._obey(from_line(line))
        if self._executions:  # The supervisor has died, on a system where _die_with_supervisor() does nothing.
            os.killpg(os.getpid(), signal.SIGKILL)

    def _obey(self, message: Message) -> None:
        match message:
            case Assign(start_by=start_by):
                handler, execution = self._accept(message)
                if handler.is_async:
                    self._loop.call_soon_threadsafe(self._start, handler, execution, start_by)
                else:
                    self._threads.submit(lambda: block(self._attempt(handler, execution, start_by)))
            case Lost(token=token, cancel=cancel):
                if lost := self._executions.get(token):
                    lost.lost = True
                if cancel and (coroutine := self._coroutines.get(token)):
                    self._loop.call_soon_threadsafe(coroutine.cancel)
                    if (running := asyncio.current_task(self._loop)) is not coroutine and running in list(self._coroutines.values()):
                        self._send(Blocked(token))
            case Saved(number=number, problem=problem) if problem:
                self._saves.pop(number).set_exception(from_problem(problem))
            case Saved(number=number):
                self._saves.pop(number).set_result(None)

    def _accept(self, task: Assign) -> tuple[Handler, Execution]:
        execution = self._executions[task.claim.token] = Execution(task.claim, self, self._app.sender)
        return self._app.handlers[task.handler], execution

    def _start(self, handler: Handler, execution: Execution, start_by: float) -> None:
        self._coroutines[execution.claim.token] = self._loop.create_task(self._attempt(handler, execution, start_by))

    async def _attempt(self, handler: Handler, execution: Execution, start_by: float | None = None) -> None:
        token, ending = execution.claim.token, UNSTARTED
        if start_by:
            self._send(Started(token))
        if not execution.lost and (not start_by or monotonic() < start_by):  # Another handler may have blocked the loop.
            ending = {"op": "fail", "reason": "the handler was interrupted"}
            with suppress(KeyboardInterrupt, asyncio.CancelledError):
                ending = await execution.run(handler, self._app.run_hooks)
        del self._executions[token]
        self._coroutines.pop(token, None)
        self._send(Report(token, ending))

    def _send(self, message: Message) -> None:
        line = to_line(message)
        with self._sending, suppress(ConnectionError):
            self._work.sendall(line)

    def log(self, claim: Claim, text: str) -> None:
        for start in range(0, len(text), _LOG_PIECE):
            self._send(Report(claim.token, {"op": "log", "text": text[start:start + _LOG_PIECE]}))

    def progress(self, claim: Claim, operation: Operation) -> None:
        self._send(Report(claim.token, operation))

    def save(self, claim: Claim, operation: Operation) -> Future[None]:
        number = next(self._save_numbers)
        saved = self._saves[number] = Future[None]()
        saved.set_running_or_notify_cancel()  # From here on it cannot be cancelled, and so takes its answer in any case.
        self._send(Save(claim.token, number, operation))
        return saved


def _die_with_supervisor(lifeline: int) -> None:
    """Has Linux kill this process group when the other end is closed. Unlike a thread, that works while a handler holds the GIL."""
    if sys.platform == "linux":
        fcntl.fcntl(lifeline, fcntl.F_SETOWN, -os.getpid())
        fcntl.fcntl(lifeline, fcntl.F_SETSIG, signal.SIGKILL)
        fcntl.fcntl(lifeline, fcntl.F_SETFL, os.O_ASYNC)


def _leave_signals_to_supervisor() -> None:
    """systemd signals every process of a service. SIG_IGN would be inherited by the programs that a handler starts."""
    usual = {number: signal.signal(number, lambda *_: None) for number in (signal.SIGTERM, signal.SIGINT)}
    forking = threading.local()

    # A forked child would lose a SIGTERM that arrives before it has the usual handlers, so the signals are blocked until then.
    def block_signals() -> None:
        forking.mask = signal.pthread_sigmask(signal.SIG_BLOCK, usual)

    def unblock_signals() -> None:
        signal.pthread_sigmask(signal.SIG_SETMASK, forking.mask)

    for number, handler in usual.items():
        os.register_at_fork(after_in_child=functools.partial(signal.signal, number, handler))
    os.register_at_fork(before=block_signals, after_in_parent=unblock_signals, after_in_child=unblock_signals)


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


def main() -> None:
    work, control, lifeline = map(int, sys.argv[2:])
    for descriptor in (work, control, lifeline):
        os.set_inheritable(descriptor, False)
    _die_with_supervisor(lifeline)
    _leave_signals_to_supervisor()
    # What a handler forks must not write to the supervisor.
    os.register_at_fork(after_in_child=lambda: (running_job.set(None), running_context.set(None), handler_sends.set(None)))
    capture_streams()
    signal.alarm(_IMPORT_TIMEOUT)
    app = import_app(sys.argv[1])
    signal.alarm(0)
    capture_logging()
    # The app may have replaced the class of sockets, as gevent does, or given them a default timeout.
    with socket.socket(fileno=work) as work_socket, socket.socket(fileno=control) as control_socket:
        work_socket.settimeout(None)
        control_socket.settimeout(None)
        Runner(app.internals, work_socket, control_socket).serve()


if __name__ == "__main__":
    main()
