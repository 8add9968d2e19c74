"""The runners' processes, as the supervisor sees them: starting, reaching, killing and replacing them."""

import asyncio
import os
import signal
import socket
import subprocess
import sys
from collections.abc import Callable
from contextlib import suppress
from time import monotonic

from ..values import MIB
from . import EXIT_TIMEOUT
from .messages import Assign, Begin, Message, Ready, from_line, to_line

_STARTS_AT_ONCE = 2 * (os.cpu_count() or 1)


class _Channel:
    """The supervisor's end of a socket pair. What the runner does not take at once is written later."""

    def __init__(self) -> None:
        self.socket, self.other_end = socket.socketpair()
        self.socket.setblocking(False)
        self._unsent = bytearray()
        self._watched = False
        self.unread = False  # The runner has ended without reading the last message.

    def send(self, message: Message) -> None:
        self._unsent += to_line(message)
        self._flush()

    def _flush(self) -> None:
        try:
            del self._unsent[:self.socket.send(self._unsent)]
        except BlockingIOError:
            pass
        except OSError:
            self._unsent.clear()  # The runner is gone, which SIGCHLD will tell.
            self.unread = True
        if self._unsent:
            asyncio.get_running_loop().add_writer(self.socket, self._flush)
        elif self._watched:
            asyncio.get_running_loop().remove_writer(self.socket)
        self._watched = bool(self._unsent)

    def close(self) -> None:
        if self.socket.fileno() >= 0:
            asyncio.get_running_loop().remove_reader(self.socket)
            asyncio.get_running_loop().remove_writer(self.socket)
            self.socket.close()
            self._watched = False


class Process:
    """One runner. Nothing here waits for it, because it may be stuck."""

    def __init__(self, target: str, on_message: Callable[["Process", Message], None]) -> None:
        self._on_message = on_message
        self._work, self._control = _Channel(), _Channel()
        self._received = bytearray()
        self._shared = self.has_worked = False
        self._lifeline, lifeline = socket.socketpair()
        with self._work.other_end as work, self._control.other_end as control, lifeline:
            ends = [work.fileno(), control.fileno(), lifeline.fileno()]
            # In a session of its own, it gets no Ctrl-C from the terminal, and can be killed together with what it has started.
            self._child = subprocess.Popen([sys.executable, "-m", "baton_client.runner", target, *map(str, ends)],
                                           stdin=subprocess.DEVNULL, pass_fds=ends, start_new_session=True)
        asyncio.get_running_loop().add_reader(self._work.socket, self._receive)

    def begin(self, shared_slots: int) -> None:
        self._shared = shared_slots > 0
        self._work.send(Begin(shared_slots))

    def run(self, task: Assign) -> None:
        self.has_worked = True
        (self._control if self._shared else self._work).send(task)

    def missed_its_task(self) -> bool:
        return self._work.unread

    def catch_up(self) -> None:
        """Delivers what the runner has written so far, which its socket's buffer bounds."""
        self._receive(16 * MIB)

    def tell(self, message: Message) -> None:
        self._control.send(message)

    def hang_up(self) -> None:
        """Lets an idle runner exit in good order."""
        self._work.close()
        self._control.close()

    def kill(self) -> None:
        """Ends the runner and what it has started. What it had written until then is still delivered."""
        with suppress(ProcessLookupError, PermissionError):
            os.killpg(self._child.pid, signal.SIGKILL)
        self.catch_up()
        self.hang_up()
        self._lifeline.close()

    def fate(self) -> str | None:
        """Says how the process has ended, or returns None while it lives."""
        if (code := self._child.poll()) is None:
            return None
        return f"exited with code {code}" if code >= 0 else f"was killed by signal {-code} ({signal.strsignal(-code)})"

    def _receive(self, size: int = 65536) -> None:
        try:
            data = self._work.socket.recv(size)
        except BlockingIOError:
            return
        except OSError as error:
            data = b""
            self._work.unread |= isinstance(error, ConnectionResetError)
        self._received += data
        if not data:
            self.hang_up()
        elif b"\n" in data:
            *lines, self._received = self._received.split(b"\n")
            for line in lines:
                self._on_message(self, from_line(line))


class RunnerPool:
    """Keeps a runner for each slot if the app has `def` handlers, and a shared one for the other handlers."""

    def __init__(self, target: str, slots: int, threads: bool, on_message: Callable[[Process, Message], None],
                 on_exit: Callable[[Process, str], None]) -> None:
        self.app: Ready | None = None  # What the first runner has told about the app.
        self.shares: dict[str, bool] = {}  # For each handler, whether it runs in the shared process.
        self.shared: Process | None = None
        self.failure = ""  # Why no more runners can be started.
        self._target, self._slots, self._threads = target, slots, threads
        self._on_message, self._on_exit = on_message, on_exit
        self._needs_shared, self._needs_single = True, False
        self._all: set[Process] = set()
        self._starting: set[Process] = set()
        self._single: set[Process] = set()
        self._idle: list[Process] = []
        self._idle_deaths = 0  # Of runners that never had a task, since a task last ended.

    def capacity(self) -> int:
        """How many tasks of any type can run at once just now."""
        if self._needs_shared and not self.shared:
            return 0
        return len(self._single) if self._needs_single else self._slots

    def take(self, handler: str) -> Process | None:
        if self.shares[handler]:
            return self.shared
        return self._idle.pop() if self._idle else None

    def give_back(self, process: Process) -> None:
        self._idle_deaths = 0
        if process in self._single:
            self._idle.append(process)

    def kill(self, process: Process) -> None:
        self._single.discard(process)
        if process in self._idle:
            self._idle.remove(process)
        if process is self.shared:
            self.shared = None
        process.kill()

    def replenish(self) -> None:
        """Starts the missing runners, only a few at a time."""
        wanted = self._needs_shared + self._slots * self._needs_single
        while len(self._all) < wanted and len(self._starting) < _STARTS_AT_ONCE and not self.failure:
            try:
                process = Process(self._target, self._receive)
            except OSError as error:
                return self._start_failed(f"could not be started: {error}")
            self._all.add(process)
            self._starting.add(process)

    def reap(self) -> None:
        for process in list(self._all):
            if fate := process.fate():
                self._all.remove(process)
                if process in self._starting:
                    self._starting.remove(process)
                    self._start_failed(fate)
                elif not process.has_worked:  # An app that ends its process by itself must not be restarted in a tight loop.
                    self._idle_deaths += 1
                    if self._idle_deaths > self._slots + 1:
                        self._start_failed(f"{fate} before its first task")
                self.kill(process)
                self._on_exit(process, fate)

    async def close(self) -> None:
        for process in self._all:
            process.hang_up()
        deadline = monotonic() + EXIT_TIMEOUT
        while monotonic() < deadline and not all(process in self._starting or process.fate() for process in self._all):
            await asyncio.sleep(0.01)
        for process in self._all:
            process.kill()

    def _start_failed(self, fate: str) -> None:
        self.failure = self.failure or f"the app {self._target!r} does not start: its process {fate}"

    def _receive(self, process: Process, message: Message) -> None:
        if process not in self._starting:
            return self._on_message(process, message)
        assert isinstance(message, Ready)
        if not self.app:
            self.app = message
            self.shares = {name: self._threads or handler.is_async for name, handler in message.handlers.items()}
            self._needs_shared, self._needs_single = any(self.shares.values()), not all(self.shares.values())
        if any(message.handlers.get(name) != handler for name, handler in self.app.handlers.items()):
            self.failure = "tasks of the app were removed or redefined since this worker has started: restart it"
            return process.kill()
        self._starting.remove(process)
        if self._needs_shared and not self.shared:
            self.shared = process
        else:
            self._single.add(process)
            self._idle.append(process)
        process.begin(self._slots if process is self.shared else 0)
