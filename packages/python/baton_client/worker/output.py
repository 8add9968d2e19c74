"""Copies what a handler prints and logs into its task's log."""

import io
import logging
import sys
import time
from contextvars import ContextVar
from typing import Any, TextIO

from ..running.context import running_context
from .console import log_to_stderr

_copied_at = ContextVar("baton_copied_at", default=0.0)


class _Tee:
    def __init__(self, stream: TextIO) -> None:
        self._stream = stream

    def write(self, text: str) -> int:
        written = self._stream.write(text)
        if context := running_context.get():
            context.reporter.log(context.claim, text)
            _copied_at.set(time.time())
        return written

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream, name)


class _TaskLog(logging.Handler):
    def emit(self, record: logging.LogRecord) -> None:
        """This handler comes last. Output since the record was made means that another has printed it, and so copied it."""
        if (context := running_context.get()) and _copied_at.get() < record.created:
            try:
                context.log(f"{record.levelname} {record.name}: {self.format(record)}")
            except Exception:
                self.handleError(record)


def capture_streams() -> None:
    """Call it before importing the app, whose loggers keep the streams that they find."""
    for name in ("stdout", "stderr"):
        if isinstance(stream := getattr(sys, name), io.TextIOWrapper):
            stream.reconfigure(line_buffering=True, errors="backslashreplace")
            setattr(sys, name, _Tee(stream))


def capture_logging() -> None:
    """Call it after importing the app, so that its own logging setup stands."""
    log_to_stderr(logging.INFO if logging.root.level == logging.WARNING else None)
    logging.root.addHandler(_TaskLog())
    capture_streams()  # The app may have opened them anew.
