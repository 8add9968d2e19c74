"""Keeps the winner of a race between a call and something that is not saved, such as the timeout of `asyncio.wait()`.

A call is late if a timer or other I/O has led to it while another call was awaited. A replay would deliver the saved outcome of that
other call at once, and the timer would lose. So a replay holds back the outcomes that the handler had not seen before the late call.
"""

import math
from collections.abc import Container
from time import monotonic

from ..values import Object
from .history import History

_MARGIN = 1.0


class LateCalls:
    def __init__(self, history: History) -> None:
        saved = [(entry.late["seen"], name, entry.late["ms"]) for name, entry in history.entries.items() if entry.late]
        self._expected: list[tuple[int, str, int]] = sorted(saved, reverse=True)  # The earliest is last.
        self._began = self._delivered_at = monotonic()
        self._is_quiet = False  # The handler has been quiet with an open call, and has seen no outcome since.

    def note_delivery(self) -> None:
        self._delivered_at, self._is_quiet = monotonic(), False

    def note_quiet(self, awaits_call: bool) -> None:
        self._is_quiet = awaits_call

    def mark_of_new_call(self, seen: int) -> Object | None:
        """Returns what the call's first record says, if the call is late."""
        return {"seen": seen, "ms": math.ceil((monotonic() - self._began) * 1000)} if self._is_quiet else None

    def missing_before(self, position: int, called: Container[str]) -> str | None:
        """Returns the late call that must be made before the outcome at this position is delivered."""
        while self._expected and self._expected[-1][1] in called:
            self._expected.pop()
        return self._expected[-1][1] if self._expected and self._expected[-1][0] < position else None

    def give_up_if_overdue(self) -> bool:
        """The code has then probably changed."""
        if is_overdue := monotonic() > self._delivered_at + self._expected[-1][2] / 1000 + _MARGIN:
            self._expected.clear()
        return is_overdue
