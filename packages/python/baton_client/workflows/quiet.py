"""Tells when a handler's coroutines have done all that they can do without waiting.

asyncio does not show whose callbacks are ready, and other tasks may keep the loop busy for ever. So the handler counts as quiet after
some rounds of the loop in which it has made no call. A result needs two or three rounds to pass each task or gather on its way.
"""

import asyncio
import threading
from collections.abc import Callable

_ROUNDS = 40


class Quiet:
    """Any thread may use it. `on_quiet` is called in the loop that has become quiet."""

    def __init__(self, on_quiet: Callable[[], object]) -> None:
        self._on_quiet = on_quiet
        self._rounds_left: dict[asyncio.AbstractEventLoop, int] = {}
        self._lock = threading.Lock()

    def stir(self, loop: asyncio.AbstractEventLoop | None) -> None:
        with self._lock:
            if loop and not loop.is_closed():
                if loop not in self._rounds_left:
                    loop.call_soon_threadsafe(self._count, loop)
                self._rounds_left[loop] = _ROUNDS

    def is_reached(self, blocked: asyncio.AbstractEventLoop | None = None) -> bool:
        """`blocked` is a loop whose thread has made a blocking call."""
        with self._lock:
            return not any(loop.is_running() and loop is not blocked for loop in self._rounds_left)

    def _count(self, loop: asyncio.AbstractEventLoop) -> None:
        with self._lock:
            self._rounds_left[loop] -= 1
            if self._rounds_left[loop]:
                loop.call_soon(self._count, loop)
                return
            del self._rounds_left[loop]
        self._on_quiet()
