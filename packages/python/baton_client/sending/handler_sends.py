"""Decides whether a send that is refused for want of memory postpones its handler's task.

Postponing frees the slot, which can end the shortage, but it runs the handler again. So it is allowed only if the task may have
another attempt, and if that would not repeat a task that this attempt has sent.
"""

import threading
from collections.abc import Callable
from contextvars import ContextVar

from ..errors import is_memory_full

_unowned_sends = 0  # A send outside all handlers may come from a thread that one of them has started.


class HandlerSends:
    """Counts the sends of one attempt that are under way or may have been accepted."""

    def __init__(self, may_repeat: bool) -> None:
        self._may_repeat, self._unowned_before = may_repeat, _unowned_sends
        self._by_step: dict[str, int] = {}
        self._lock = threading.Lock()
        self.check: Callable[[], None] = lambda: None  # A workflow sets it.

    def count(self, change: int) -> None:
        with self._lock:
            self._by_step[running_step.get()] = max(self._by_step.get(running_step.get(), 0) + change, 0)

    def forget(self, saved_step: str) -> None:
        with self._lock:
            self._by_step.pop(saved_step, None)

    def may_postpone(self, refused: int = 0) -> bool:
        """`refused` is the number of counted sends of which nothing has been accepted."""
        with self._lock:
            return self._may_repeat and _unowned_sends == self._unowned_before and sum(self._by_step.values()) <= refused


handler_sends: ContextVar[HandlerSends | None] = ContextVar("baton_handler_sends", default=None)
running_step: ContextVar[str] = ContextVar("baton_step_name", default="")


def check_may_send() -> None:
    """Raises Suspended in the code of a workflow that is being left. asyncio.wait() may have told that code that a wait is over."""
    if (sends := handler_sends.get()) and not running_step.get():
        sends.check()


def count_sends(change: int) -> None:
    global _unowned_sends
    if sends := handler_sends.get():
        sends.count(change)
    elif change > 0:
        _unowned_sends += 1


def postpones_for_memory(error: object) -> bool:
    sends = handler_sends.get()
    return is_memory_full(error) and sends is not None and sends.may_postpone()
