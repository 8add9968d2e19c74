"""Copies what a handler prints and logs into its task's log."""

import gc
import io
import logging
import sys
import time
from collections.abc import Iterable
from contextvars import ContextVar
from logging.handlers import QueueHandler, QueueListener
from typing import Any, TextIO

from ..running.context import running_context
from ..running.masking import all_loggers, filtered, masked, receivers_of, routes_of
from ..values import logger
from .console import log_to_stderr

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
        if not (routes := receivers_of(logging.getLogger(record.name))):
            return f"{record.levelname} {record.name}: {masked(self.format(record))}"
        for route in sorted(routes, key=lambda each: not each[-1].formatter):
            passed: logging.LogRecord | None = record
            for handler in route:
                passed = filtered(handler, passed) if passed and record.levelno >= handler.level else None
            if passed and not isinstance(handler, QueueHandler):  # The masks of a listener in another process are unknown.
                line = handler.format(passed) if handler.formatter else f"{passed.levelname} {passed.name}: {self.format(passed)}"
                return masked(line) if any(each.formatter for each in route[:-1]) else line
        return None


def capture_streams() -> None:
    """Call it before importing the app, whose loggers keep the streams that they find."""
    for name in ("stdout", "stderr"):
        if isinstance(stream := getattr(sys, name), io.TextIOWrapper):
            stream.reconfigure(line_buffering=True, errors="backslashreplace")
            setattr(sys, name, _Tee(stream))


def _has_logging_setup(own_modules: Iterable[str]) -> bool:
    """Libraries such as Django and Sentry give their own loggers handlers in any application."""
    settings = getattr(sys.modules.get("django.conf"), "settings", None)
    if settings is not None and settings.configured and settings.LOGGING:
        return True
    packages = {each.name.partition(".")[0] for each in all_loggers() if routes_of(each)}
    is_own = not packages.isdisjoint(name.partition(".")[0] for name in own_modules)
    modules = [sys.modules.get(name.lower()) for name in packages]
    return is_own or not all("-packages" in str(getattr(module, "__path__", module)) for module in modules)


def _find_listeners() -> None:
    """Only dictConfig() tells a QueueHandler its listener, and only from Python 3.12 on."""
    for *_, handler in [route for source in all_loggers() for route in routes_of(source)]:
        if isinstance(handler, QueueHandler):
            listeners = (each for each in gc.get_objects() if issubclass(type(each), QueueListener) and each.queue is handler.queue)
            setattr(handler, "listener", next(listeners, None))


def capture_logging(own_modules: Iterable[str]) -> None:
    """Call it after importing the app, so that its own logging setup stands. `own_modules` are those of its handlers."""
    if not logging.root.handlers and logging.root.level == logging.WARNING:
        if not _has_logging_setup(own_modules):
            logging.root.setLevel(logging.INFO)
        logger.setLevel(logger.level or logging.INFO)
    log_to_stderr(None)
    _find_listeners()
    logging.root.addHandler(_TaskLog())
    logger.disabled = False  # By default, dictConfig() disables each logger that exists, and this one is older than the app.
    capture_streams()  # The app may have opened them anew.
