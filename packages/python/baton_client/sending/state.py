"""Reads the state that a workflow has published, from the end of its saved steps."""

from contextlib import suppress
from typing import Any

from ..errors import BatonError
from ..transport.waiting import Waiter
from ..values.journal import last_state
from .backend import Backend

_FIRST_WINDOW = 64 * 1024
_GROWTH = 16
_TRIES = 10


async def read_state(waiter: Waiter, backend: Backend, task_id: str) -> Any:
    """A save only appends, so it disturbs no reader. A restart replaces all that is saved, and the reader then begins again."""
    for _ in range(_TRIES):
        with suppress(EOFError, ValueError):
            return await _search(waiter, backend, task_id)
    raise BatonError(f"the saved steps of task {task_id} were replaced while they were read", code="unavailable", retryable=True)


async def _search(waiter: Waiter, backend: Backend, task_id: str) -> Any:
    size, window = sum((await backend.workflow(waiter, task_id))["pieces"]), _FIRST_WINDOW
    while True:
        start, end = max(size - window, 0), b""
        while start + len(end) < size:
            if not (piece := await backend.checkpoint_from(waiter, task_id, start + len(end))):
                raise EOFError
            end += piece
        if (record := last_state(end)) or not start:
            return record and record.get("value")
        window *= _GROWTH
