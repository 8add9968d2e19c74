"""Interrupts a handler or a step that is to stop, in its asyncio task or its thread."""

import asyncio
import ctypes
import os
import signal
import sys
import threading
import traceback
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any, Protocol

from ..endings import Stopped

_STOP_SIGNAL = getattr(signal, "SIGURG", None)  # Applications leave it alone, and it does nothing by default.
# Libraries such as psycopg cancel their work only for a KeyboardInterrupt. A plain Stopped must not be one: it would end a shared loop.
_Interruption = type("Stopped", (Stopped, KeyboardInterrupt), {})
coroutines: set[object] = set()  # The asyncio tasks of all attempts in this process.
_in_main_thread: list[Callable[[], None]] = []  # A step's interrupter lies within that of its handler.


class Stoppable(Protocol):
    stopped: bool
    lost: bool

    def check_stop(self) -> None: ...


def _on_signal(*_: object) -> None:
    for interrupt in _in_main_thread[:]:
        interrupt()


class Interrupter:
    def __init__(self, attempt: Stoppable) -> None:
        self._attempt = attempt
        self._lock = threading.Lock()
        self._place: asyncio.Task[Any] | int | None = None  # The task or thread of the handler, while a stop may interrupt it.

    @contextmanager
    def around(self, is_async: bool) -> Iterator[None]:
        pid = os.getpid()
        takes_signal = not is_async and threading.current_thread() is threading.main_thread()
        if _STOP_SIGNAL and takes_signal:
            signal.signal(_STOP_SIGNAL, _on_signal)
            _in_main_thread.append(self._interrupt)
        try:
            self._place = asyncio.current_task() if is_async else threading.get_ident()
            self._attempt.check_stop()
            yield
        finally:
            if os.getpid() != pid:
                _leave_fork(sys.exception())
            with self._lock:
                self._place = None
            if _STOP_SIGNAL and takes_signal:
                _in_main_thread.remove(self._interrupt)

    def stop(self) -> bool:
        """Another thread calls this. Returns whether a different attempt blocks the loop, so that this one cannot take its cancellation."""
        with self._lock:
            place, is_first = self._place, not self._attempt.stopped
            self._attempt.stopped = self._attempt.lost = True
            if isinstance(place, asyncio.Task):
                if is_first:
                    place.get_loop().call_soon_threadsafe(self._interrupt)
                return (running := asyncio.current_task(place.get_loop())) is not place and running in coroutines
            if place and _STOP_SIGNAL and place == threading.main_thread().ident:
                os.kill(os.getpid(), _STOP_SIGNAL)  # Only a signal also ends a sleep or a read.
            elif place:
                ctypes.pythonapi.PyThreadState_SetAsyncExc(ctypes.c_ulong(place), ctypes.py_object(Stopped))
        return False

    def _interrupt(self) -> None:
        if isinstance(self._place, asyncio.Task):
            self._place.cancel()
        elif self._place and self._attempt.stopped:
            self._place = None
            raise _Interruption


def _leave_fork(error: BaseException | None) -> None:
    """A copy of the process that has left the handler must neither end the attempt nor take the next one."""
    code = error.code if isinstance(error, SystemExit) else error
    if isinstance(code, BaseException):
        traceback.print_exception(code)
    sys.stdout.flush()
    os._exit(code if isinstance(code, int) else int(code is not None))
