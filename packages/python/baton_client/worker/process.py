"""One runner as the supervisor sees it: reaching it, and killing it."""

import asyncio
import os
import signal
import socket
import subprocess
import sys
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from ..errors import invalid
from ..values import MIB
from .messages import Assign, Begin, Lost, Message, from_line, to_line
from .offspring import Guardian, kill_marked, mark_helpers, mark_offspring


class Channel:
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
    """A runner in the supervisor's own process, for `--single-process`. Nothing here waits for a runner, because it may be stuck."""

    def __init__(self) -> None:
        self.work, self.control = Channel(), Channel()
        self.shared = self.has_begun = self.has_ended = False
        self.tasks = self.unfinished = 0
        self._received = bytearray()

    def start(self, on_message: Callable[["Process", Message], None]) -> None:
        if self.has_ended:
            raise invalid("a handler does not stop, and with --single-process its process cannot be replaced")
        self._on_message = on_message
        asyncio.get_running_loop().add_reader(self.work.socket, self._receive)

    def begin(self, slots: int) -> None:
        self.has_begun = True
        self.work.send(Begin(slots if self.shared else 0))

    def run(self, task: Assign) -> None:
        (self.control if self.shared else self.work).send(task)

    def finish(self) -> None:
        """One of its attempts has ended in good order."""
        self.unfinished -= 1

    def catch_up(self) -> None:
        """Delivers what the runner has written so far, which its socket's buffer bounds."""
        self._receive(16 * MIB)

    def tell(self, message: Message) -> None:
        self.control.send(message)

    def hang_up(self) -> None:
        """Lets an idle runner exit in good order."""
        self.work.close()
        self.control.close()

    def kill(self) -> None:
        """Ends the runner and what it has started. What it had written until then is still delivered."""
        self.catch_up()
        self.hang_up()
        self.has_ended = True

    def fate(self) -> str | None:
        """Says how the process has ended, or returns None while it lives."""
        return "has ended" if self.has_ended else None

    def _receive(self, size: int = 65536) -> None:
        try:
            data = self.work.socket.recv(size)
        except BlockingIOError:
            return
        except OSError as error:
            data = b""
            self.work.unread |= isinstance(error, ConnectionResetError)
        self._received += data
        if not data:
            self.hang_up()
        elif b"\n" in data:
            *lines, self._received = self._received.split(b"\n")
            for line in lines:
                self._on_message(self, from_line(line))


class ChildProcess(Process):
    def __init__(self, target: str, guardian: Guardian | None) -> None:
        super().__init__()
        self._guardian = guardian
        self._mark = 0  # Of the processes that the running attempt starts. A shared runner has none.
        self._lifeline, lifeline = socket.socketpair()
        with self.work.other_end as work, self.control.other_end as control, lifeline:
            ends = [work.fileno(), control.fileno(), lifeline.fileno()]
            # In a session of its own, it gets no Ctrl-C from the terminal, and can be killed together with what it has started.
            self._child = subprocess.Popen([sys.executable, "-m", "baton_client.runner", target, *map(str, ends)],
                                           stdin=subprocess.DEVNULL, pass_fds=ends, start_new_session=True)
        self.pid = self._child.pid

    def run(self, task: Assign) -> None:
        if not self.shared:
            self._mark = mark_offspring(self.pid)
            if self._guardian:
                self._guardian.watch(self._mark)
        super().run(task)

    def finish(self) -> None:
        super().finish()
        self._forget_mark()

    def _forget_mark(self) -> None:
        if self._guardian:
            self._guardian.forget(self._mark)
        self._mark = 0

    def tell(self, message: Message) -> None:
        if isinstance(message, Lost) and message.stop and self._mark:  # A pool ends with its runner, and would leave orphans.
            mark_helpers(self.pid, self._mark)
        super().tell(message)

    def kill(self) -> None:
        if self._mark:
            mark_helpers(self.pid, self._mark)
        with suppress(ProcessLookupError, PermissionError):
            os.killpg(self.pid, signal.SIGKILL)
        super().kill()
        if self._mark:
            kill_marked(self._mark)
            self._forget_mark()
        self._lifeline.close()

    def fate(self) -> str | None:
        if (code := self._child.poll()) is None:
            return None
        return f"exited with code {code}" if code >= 0 else f"was killed by signal {-code} ({signal.strsignal(-code)})"

    def resident_bytes(self) -> int:
        with suppress(OSError):
            return int(Path(f"/proc/{self.pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE")
        return 0
