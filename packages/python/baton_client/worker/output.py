"""Copies what a handler prints and logs into its task's log."""

import io
import logging
import sys
import time
from contextvars import ContextVar
from typing import Any, TextIO

from ..running.context import running_context
from ..running.masking import filtered, handlers_of
from ..values import logger
from .console import Console, log_to_stderr

_copied_at = ContextVar("baton_copied_at", default=0.0)


class _Tee:
    def __init__(self, stream: TextIO) -> None:
        self._stream = stream

    def write(self, text: str) -> int:
        written = self._stream.write(text)
        if context := running_context.get():
            context.write(text)
            _copied_at.set(time.time())
        return written

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream, name)


class _TaskLog(logging.Handler):
    def emit(self, record: logging.LogRecord) -> None:
        """This handler comes last. Output since the record was made means that another has printed it, and so copied it."""
        if (context := running_context.get()) and _copied_at.get() < record.created:
            try:
                if line := self._line_for(record):
                    context.log(line)
            except Exception:
                self.handleError(record)

    def _line_for(self, record: logging.LogRecord) -> str | None:
        """If the application has handlers for the record's logger, they decide whether it is stored, and in which form."""
        source: logging.Logger | None = logging.getLogger(record.name)
        handlers: list[logging.Handler] = []
        while source:
            handlers += [each for each in handlers_of(source) if not isinstance(each, (_TaskLog, Console, logging.NullHandler))]
            source = source.parent
        for handler in sorted(handlers, key=lambda each: not each.formatter) or [self]:
            if record.levelno >= handler.level and (passed := filtered(handler, record)):
                return handler.format(passed) if handler.formatter else f"{passed.levelname} {passed.name}: {self.format(passed)}"
        return None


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
    logger.disabled = False  # By default, dictConfig() disables each logger that exists, and this one is older than the app.
    capture_streams()  # The app may have opened them anew.
