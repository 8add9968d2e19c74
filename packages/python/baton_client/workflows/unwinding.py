"""Makes sure that a suspension leaves an async handler as an exception.

The open calls raise `Suspended`, but `asyncio.wait()` and `gather(return_exceptions=True)` take that for their end and return. The
handler's next lines would then run as if the wait were over.
"""

from collections.abc import Coroutine, Generator
from typing import Any

from ..endings import Suspended
from .flow import Flow


class Unwinding(Generator[Any, Any, Any]):
    """Awaits the handler. If the attempt's outcome was decided during one of its awaits, that await raises."""

    def __init__(self, handler: Coroutine[Any, Any, Any], flow: Flow) -> None:
        self.cr_await = handler  # As in a coroutine, so that `has_time_limit` can follow it.
        self._flow, self._is_unwinding = flow, False

    def __await__(self) -> Generator[Any, Any, Any]:
        return self

    def send(self, value: object) -> Any:
        if self._flow.verdict and not self._is_unwinding:
            return self.throw(Suspended())
        return self._pause_at(self.cr_await.send(value))

    def throw(self, *error: Any) -> Any:
        return self._pause_at(self.cr_await.throw(*error))

    def _pause_at(self, awaited: object) -> object:
        self._is_unwinding = bool(self._flow.verdict)  # The awaits of its `finally` blocks return as usual.
        return awaited
