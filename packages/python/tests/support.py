"""What the tests share: waiting for a condition, and checking an error."""

import contextlib
import logging
import time
from pathlib import Path

import pytest

from baton_client import BatonError

ROOT = Path(__file__).resolve().parents[1]
PATIENCE = 30


def wait_for(condition):
    deadline = time.monotonic() + PATIENCE
    while not (value := condition()):
        assert time.monotonic() < deadline, "the condition did not come true"
        time.sleep(0.01)
    return value


@contextlib.contextmanager
def raises(code, pattern=None, kind=BatonError):
    with pytest.raises(kind, match=pattern) as caught:
        yield
    assert caught.value.code == code, caught.value


@contextlib.contextmanager
def logs_warning(caplog):
    caplog.clear()
    yield
    assert any(name.startswith("baton_client") and level >= logging.WARNING for name, level, _ in caplog.record_tuples)
