"""Waits for a condition, so that no test has to sleep."""
import time
from collections.abc import Callable
from typing import Any

PATIENCE = 60  # seconds; nothing waits that long when all is well
Row = dict[str, Any]


def await_condition(condition, seconds, what):
    """Returns the first true value of condition(); fails with `what` when there was none in time."""
    began = time.monotonic()
    while True:
        asked = time.monotonic()
        value = condition()
        if value:
            return value
        now = time.monotonic()
        if now > began + seconds:
            raise AssertionError(f"not within {seconds} s: {what}")
        # Many conditions start a sanitized program. Asked without pause, they would take a core from what they wait for.
        time.sleep(max(0.03, min(5 * (now - asked), (now - began) / 2, 0.5)))


def wait_until(condition: Callable[[], object], seconds: float = PATIENCE) -> bool:
    """Like await_condition, but returns whether the condition held in time."""
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.05)
    return True


def await_fields(look: Callable[[], Row], wanted: Row) -> Row:
    seen: Row = {}
    await_condition(lambda: seen.update(look()) or all(seen[name] == wanted[name] for name in wanted), PATIENCE, (wanted, "but", seen))
    return seen
