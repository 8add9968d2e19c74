"""The program of a process that runs handlers: one at a time in its main thread, or, if it is shared, many in a loop and in threads."""

import asyncio
import fcntl
import functools
import importlib
import itertools
import json
import os
import selectors
import signal
import socket
import sys
import threading
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import suppress
from time import monotonic
from typing import Any

from ..app import App
from ..errors import from_problem
from ..job import Handler, Job, running_job
from ..values import Object, encode
from ..waiting import block
from . import UNSTARTED
from .output import capture_logging, capture_streams

_IMPORT_TIMEOUT = 300
_LOG_PIECE = 16384


class Runner:
    """A thread listens on `control`. Tasks for the main thread come on `work`, which saves a switch of threads for each."""

    def __init__(self, app: App, work: socket.socket, control: socket.socket) -> None:
        self._app, self._work, self._control = app, work, control
        self._sending = threading.RLock()
        self._jobs: dict[str, Job] = {}
        self._coroutines: dict[str, asyncio.Task[None]] = {}
        self._saves: dict[int, Future[None]] = {}
        self._save_numbers = itertools.count()

    def serve(self) -> None:
        """Returns when the supervisor hangs up."""
        handlers = {name: {"queue": handler.queue, "async": handler.is_async, "defaults": handler.defaults}
                    for name, handler in self._app._handlers.items()}
        settings = vars(self._app._backend.cluster.settings)
        self._send("ready", {"handlers": handlers, "schedules": self._app._schedules, "settings": settings})
        with self._work.makefile("rb") as lines:
            if shared_slots := int(lines.readline() or 0):
                return asyncio.run(self._serve_shared(shared_slots))
            threading.Thread(target=self._listen, daemon=True).start()
            next_task = selectors.DefaultSelector()
            next_task.register(self._work, selectors.EVENT_READ)
            for line in lines:
                _, name, claim, _ = json.loads(line.decode())
                block(self._attempt(*self._accept(name, claim)))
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
                self._obey(json.loads(line.decode()))
        if self._jobs:  # The supervisor has died, on a system where _die_with_supervisor() does nothing.
            os.killpg(os.getpid(), signal.SIGKILL)

    def _obey(self, message: Any) -> None:
        match message:
            case ["run", name, claim, start_by]:
                handler, job = self._accept(name, claim)
                if handler.is_async:
                    self._loop.call_soon_threadsafe(self._start, handler, job, start_by)
                else:
                    self._threads.submit(lambda: block(self._attempt(handler, job, start_by)))
            case ["lost", token, cancel]:
                if lost := self._jobs.get(token):
                    lost.lost = True
                if cancel and (coroutine := self._coroutines.get(token)):
                    self._loop.call_soon_threadsafe(coroutine.cancel)
                    if (running := asyncio.current_task(self._loop)) is not coroutine and running in list(self._coroutines.values()):
                        self._send("blocked", token)
            case ["saved", number, None]:
                self._saves.pop(number).set_result(None)
            case ["saved", number, problem]:
                self._saves.pop(number).set_exception(from_problem(problem))

    def _accept(self, name: str, claim: Object) -> tuple[Handler, Job]:
        job = self._jobs[claim["token"]] = Job(self._app, claim, self)
        return self._app._handlers[name], job

    def _start(self, handler: Handler, job: Job, start_by: float) -> None:
        self._coroutines[job.token] = self._loop.create_task(self._attempt(handler, job, start_by))

    async def _attempt(self, handler: Handler, job: Job, start_by: float | None = None) -> None:
        ending = UNSTARTED
        if start_by:
            self._send("start", job.token)
        if not job.lost and (not start_by or monotonic() < start_by):  # Another handler may have blocked the loop.
            ending = {"op": "fail", "reason": "the handler was interrupted"}
            with suppress(KeyboardInterrupt, asyncio.CancelledError):
                ending = await handler.run(job)
        del self._jobs[job.token]
        self._coroutines.pop(job.token, None)
        self._send("end", job.token, ending)

    def _send(self, *message: object) -> None:
        line = encode(message) + b"\n"
        with self._sending, suppress(ConnectionError):
            self._work.sendall(line)

    def log(self, job: Job, text: str) -> None:
        for start in range(0, len(text), _LOG_PIECE):
            self._send("log", job.token, text[start:start + _LOG_PIECE])

    def progress(self, job: Job, progress: Object) -> None:
        self._send("progress", job.token, progress)

    def save(self, job: Job, fields: Object) -> Future[None]:
        number = next(self._save_numbers)
        saved = self._saves[number] = Future[None]()
        saved.set_running_or_notify_cancel()  # From here on it cannot be cancelled, and so takes its answer in any case.
        self._send("save", job.token, number, fields)
        return saved


def _die_with_supervisor(lifeline: int) -> None:
    """Has Linux kill this process group when the other end is closed. Unlike a thread, that works while a handler holds the GIL."""
    if sys.platform == "linux":
        fcntl.fcntl(lifeline, fcntl.F_SETOWN, -os.getpid())
        fcntl.fcntl(lifeline, fcntl.F_SETSIG, signal.SIGKILL)
        fcntl.fcntl(lifeline, fcntl.F_SETFL, os.O_ASYNC)


def _leave_signals_to_supervisor() -> None:
    """systemd signals every process of a service. SIG_IGN would be inherited by the programs that a handler starts."""
    for number in (signal.SIGTERM, signal.SIGINT):
        usual = signal.signal(number, lambda *_: None)
        os.register_at_fork(after_in_child=functools.partial(signal.signal, number, usual))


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
    os.register_at_fork(after_in_child=lambda: running_job.set(None))  # What a handler forks must not write to the supervisor.
    capture_streams()
    signal.alarm(_IMPORT_TIMEOUT)
    app = import_app(sys.argv[1])
    signal.alarm(0)
    capture_logging()
    # The app may have replaced the class of sockets, as gevent does, or given them a default timeout.
    with socket.socket(fileno=work) as work_socket, socket.socket(fileno=control) as control_socket:
        work_socket.settimeout(None)
        control_socket.settimeout(None)
        Runner(app, work_socket, control_socket).serve()


if __name__ == "__main__":
    main()
