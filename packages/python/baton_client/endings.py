"""The exceptions that end an attempt in a particular way."""

import traceback
from types import TracebackType

from .errors import ChildFailed, is_memory_full
from .values import Duration, seconds_left


class Retry(Exception):
    """Raise it to fail this attempt, and to have the next one after `delay` instead of the backoff."""

    def __init__(self, delay: Duration | None = None) -> None:
        self.delay = None if delay is None else seconds_left(delay)
        super().__init__(*([] if delay is None else [delay]))


class Postpone(Exception):
    """Raise it to run the task again after `delay`. That counts as neither a failure nor an attempt."""

    def __init__(self, delay: Duration) -> None:
        self.delay = max(seconds_left(delay), 0.001)
        super().__init__(delay)


class GiveUp(Exception):
    """Raise it to fail the task for good, however many attempts it has left."""

    def __init__(self, reason: str = "the handler gave up") -> None:
        super().__init__(reason)


class Suspended(BaseException):
    """Leaves a handler whose workflow waits, or cannot go on. The attempt's outcome is already decided, so catching it changes nothing."""


class Stopped(BaseException):
    """Raised in a handler at its time limit, or at the end of the worker's drain. Its `finally` blocks have the grace period to run."""


def decisive(error: BaseException) -> BaseException:
    """Returns the member of an exception group that decides how the attempt ends. Any other error is returned as it is."""
    if not isinstance(error, BaseExceptionGroup):
        return error
    return max(map(decisive, error.exceptions),
               key=lambda each: (isinstance(each, (GiveUp, ChildFailed)), isinstance(each, Exception), not isinstance(each, Postpone),
                                 not is_memory_full(each)))


def outside_frames(error: BaseException) -> TracebackType | None:
    """The traceback without this package's frames. Their variables hold arguments under names that an error tracker does not scrub."""
    outside = None
    for frame, line in reversed(list(traceback.walk_tb(error.__traceback__))):
        if not str(frame.f_globals.get("__package__")).startswith("baton_client"):
            outside = TracebackType(outside, frame, -1, line or 0)
    return outside


def traceback_of(error: BaseException) -> str:
    """For the task's log, where this package's frames would come first and say nothing."""
    return "".join(traceback.format_exception(type(error), error, outside_frames(error) or error.__traceback__))


def summary_of(error: BaseException) -> str:
    return "".join(traceback.format_exception_only(type(error), error)).strip()
