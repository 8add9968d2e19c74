"""The runners' processes: starting them when they are needed, handing them out, and replacing them."""

import asyncio
import os
from argparse import Namespace
from collections.abc import Callable
from contextlib import suppress
from time import monotonic

from ..errors import BatonError
from . import EXIT_TIMEOUT
from .messages import Message, Ready, Up
from .process import ChildProcess, Process

_STARTS_AT_ONCE = 2 * (os.cpu_count() or 1)
_START_TIMEOUT = 300
_START_RETRIES = 2  # For a process that is killed, as for want of memory.


class RunnerPool:
    """Has as many runners as the `def` handlers keep busy, and a shared one for the other handlers."""

    def __init__(self, flags: Namespace, make: Callable[[], Process], on_message: Callable[[Process, Message], None],
                 on_exit: Callable[[Process, str], None]) -> None:
        self.app: Ready | None = None  # What the first runner has told about the app.
        self.shares: dict[str, bool] = {}  # For each handler, whether it runs in the shared process.
        self.failure = ""  # Why no more runners can be started.
        self.is_behind = False  # A task was given back because its runner was still starting.
        self._flags, self._slots, self._make = flags, int(flags.concurrency), make
        self._on_message, self._on_exit = on_message, on_exit
        self._wanted_shared, self._wanted_single = False, 1
        self._all: set[Process] = set()
        self._starting: set[Process] = set()
        self._shared: Process | None = None
        self._single: set[Process] = set()
        self._idle: list[Process] = []
        self._idle_deaths = 0  # Of runners that never had a task, since a task last ended.
        self._killed_starts = 0  # Since a start last succeeded.
        self._busy_for: dict[Process, float] = {}  # The runners that have ended attempts since `_looked_at`, and how long those took.
        self._looked_at = monotonic()

    def capacity(self) -> int:
        """How many tasks to claim. While one kind of runner starts, the other kind goes on, unless tasks would be given back for that."""
        lacks_shared = self._wanted_shared and not self._shared
        if not lacks_shared and len(self._single) >= self._wanted_single:
            self.is_behind = False
        elif self.is_behind or not (self._wanted_shared and self._wanted_single):
            return 0 if lacks_shared else len(self._single)
        return self._slots

    def has_shared(self) -> bool:
        return self._shared is not None

    def _is_shared(self, handler: str) -> bool:
        return self.shares[handler] if handler else any(self.shares.values())

    def take(self, handler: str) -> Process | None:
        process = self._shared if self._is_shared(handler) else self._idle.pop() if self._idle else None
        if process:
            process.tasks += 1
            process.unfinished += 1
            if process.shared and process.tasks == self._flags.max_tasks_per_child:
                self._withdraw(process)
        return process

    def give_back(self, process: Process, busy_for: float) -> None:
        self._idle_deaths = 0
        self._busy_for[process] = self._busy_for.get(process, 0) + busy_for
        process.finish()
        memory = self._flags.max_memory_per_child
        if isinstance(process, ChildProcess) and (process.tasks == self._flags.max_tasks_per_child
                                                  or (memory and process.resident_bytes() > memory)):
            self._withdraw(process)
        if process in self._single:
            self._idle.append(process)
        elif process is not self._shared and not process.unfinished:
            self.retire(process)

    def _withdraw(self, process: Process) -> None:
        self._single.discard(process)
        if process in self._idle:
            self._idle.remove(process)
        if process is self._shared:
            self._shared = None

    def retire(self, process: Process) -> None:
        """Gives the runner time for its stop hooks and exit handlers, which flush the application's logs."""
        self._withdraw(process)
        process.hang_up()
        self._kill_later(process, EXIT_TIMEOUT, self._all)

    def kill(self, process: Process) -> None:
        self._withdraw(process)
        process.kill()

    def _kill_later(self, process: Process, delay: float, if_among: set[Process]) -> None:
        asyncio.get_running_loop().call_later(delay, lambda: process.kill() if process in if_among else None)

    def replenish(self, waiting: list[str], replace: bool = True) -> None:
        """Starts runners for the handlers that wait, and in the place of those that have ended, only a few at a time."""
        kinds = [self._is_shared(handler) for handler in waiting]
        self._wanted_shared = any(kinds) or (replace and self._wanted_shared)
        needed = len(self._single) - len(self._idle) + kinds.count(False)
        self._wanted_single = max(min(needed, self._slots), replace * self._wanted_single)
        if self._are_mostly_idle():
            self._wanted_single = min(self._wanted_single, len(self._single) + sum(not each.shared for each in self._starting))
        missing = [True] * (self._wanted_shared and not self._shared and not any(each.shared for each in self._starting))
        missing += [False] * (self._wanted_single - len(self._single) - sum(not each.shared for each in self._starting))
        for shared in [] if self.failure else missing[:_STARTS_AT_ONCE - len(self._starting)]:
            try:
                process = self._make()
                process.start(self._receive)
            except OSError as error:
                return self._start_failed(f"its process could not be started: {error}")
            except BatonError as error:
                self.failure = str(error)
                return
            process.shared = shared
            self._all.add(process)
            self._starting.add(process)
            self._kill_later(process, _START_TIMEOUT, self._starting)

    def _are_mostly_idle(self) -> bool:
        """Very short tasks wait for the supervisor, and more runners would only slow it down. A runner without an ending counts as busy."""
        busy_for, self._busy_for = self._busy_for, {}
        span, self._looked_at = monotonic() - self._looked_at, monotonic()
        return sum(min(busy_for.get(each, span), span) for each in self._single) < len(self._single) * span / 4

    def reap(self) -> None:
        for process in list(self._all):
            if fate := process.fate():
                self._all.remove(process)
                self.kill(process)
                self._withdraw(process)  # Its last message may have been that it is up.
                if process in self._starting:
                    self._starting.remove(process)
                    self._killed_starts += 1
                    if "signal" not in fate or self._killed_starts > _START_RETRIES:
                        self._start_failed(f"its process {fate}")
                elif not process.tasks:  # An app that ends its process by itself must not be restarted in a tight loop.
                    self._idle_deaths += 1
                    if self._idle_deaths > self._slots + 1:
                        self._start_failed(f"its process {fate} before its first task")
                self._on_exit(process, fate)

    def reap_orphans(self) -> None:
        """The first process of a container inherits every process whose parent has ended."""
        runners = {each.pid for each in self._all if isinstance(each, ChildProcess)}
        with suppress(ChildProcessError):
            while (ended := os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOHANG | os.WNOWAIT)) and ended.si_pid not in runners:
                os.waitpid(ended.si_pid, 0)

    async def close(self) -> None:
        for process in self._all:
            process.hang_up()
        deadline = monotonic() + EXIT_TIMEOUT
        while monotonic() < deadline and not all(process.fate() or not process.has_begun for process in self._all):
            await asyncio.sleep(0.01)
        for process in self._all:
            process.kill()

    def _start_failed(self, cause: str) -> None:
        self.failure = self.failure or f"the app {self._flags.app!r} does not start: {cause}"

    def _receive(self, process: Process, message: Message) -> None:
        if isinstance(message, Ready):
            self._begin(process, message)
        elif not isinstance(message, Up):
            self._on_message(process, message)
        elif message.problem:
            self._start_failed(message.problem)
        else:
            self._starting.discard(process)
            self._killed_starts = 0
            if process.shared:
                self._shared = process
            else:
                self._single.add(process)
                self._idle.append(process)

    def _begin(self, process: Process, app: Ready) -> None:
        if not self.app:
            self.app, all_async = app, all(handler.is_async for handler in app.handlers.values())
            self.shares = {name: self._flags.threads or (all_async if self._flags.single_process else handler.is_async)
                           for name, handler in app.handlers.items()}
            queues = self._flags.queue
            process.shared = any(self.shares[name] for name, handler in app.handlers.items() if not queues or handler.queue in queues)
            self._wanted_shared, self._wanted_single = process.shared, int(not process.shared)
        if any(app.handlers.get(name) != handler for name, handler in self.app.handlers.items()):
            self.failure = "tasks of the app were removed or redefined since this worker has started: restart it"
            return process.kill()
        process.begin(self._slots)
