"""What the cluster has told a workflow: its clock, its signals and messages, and whether it is to cancel."""

import math
from collections.abc import Container
from time import monotonic
from typing import Any, Literal, NamedTuple

from ..running.context import Context
from ..transport.waiting import Waiter
from ..values import Object


class Arrival(NamedTuple):
    """What has ended a `job.wait_any()`. At the timeout, `name` and `value` are None."""
    kind: Literal["signal", "message", "timeout"]
    name: str | None
    value: Any


class Event(NamedTuple):
    """The earlier of two events has the lower `clock`, or else the lower `number`."""
    clock: float
    number: float
    arrival: Arrival


class Inbox:
    """Times are milliseconds of the task's clock."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self.answer: Object = {}  # That of the last read.
        self.read_at = 0  # The answer has all that came until then.
        self.asked_at = 0.0  # The same in this process's monotonic seconds.
        self.announced = 0  # The news that a save has been answered with.
        self._received: set[float] = set()
        self._offset, self._offset_max = -math.inf, math.inf  # The bounds of the clock's lead over monotonic time.

    @property
    def news(self) -> int:
        return int(self.answer["news"])

    def now(self) -> int:
        return math.floor(monotonic() * 1000 + self._offset)

    def latest_for(self, moment: float) -> float:
        """Converts monotonic seconds, so that whatever has arrived before that moment has no later time."""
        return moment * 1000 + max(self._offset, self._offset_max)

    def is_behind(self) -> bool:
        return self.announced > self.news

    async def read(self, waiter: Waiter) -> None:
        asked_at, claim = monotonic(), self._context.claim
        self.answer = await self._context.sender.backend.workflow(waiter, claim.task_id, claim.token)
        clock, self.asked_at, self.announced = self.answer["clock"], asked_at, 0
        self._offset = max(self._offset, clock - monotonic() * 1000)
        self._offset_max = min(self._offset_max, clock + 1 - asked_at * 1000)
        self.read_at = max(math.floor(asked_at * 1000 + self._offset), clock)

    def unread(self) -> list[Object]:
        return [message for message in self.answer["messages"] if message["number"] not in self._received]

    def remove(self, number: float) -> None:
        self._received.add(number)

    def first_event(self, signals: Container[str], messages: Container[str], due: int | None) -> Event | None:
        """What ends a wait. The timeout may lie in the future."""
        events = [] if due is None else [Event(due, math.inf, Arrival("timeout", None, None))]
        events += [Event(each["clock"], each["number"], Arrival("signal", each["name"], each["value"]))
                   for each in self.answer["signals"] if each["name"] in signals]
        events += [Event(each["clock"], each["number"], Arrival("message", each["name"], each["value"]))
                   for each in self.unread() if each["name"] in messages]
        return min(events, key=lambda event: event[:2]) if events else None
