"""Prints the log records of a worker's process, each of them once."""

import logging
import sys


class Console(logging.StreamHandler):  # type: ignore[type-arg]
    """The package's own handler, as opposed to those of the application."""


def log_to_stderr(level: int | None) -> None:
    """Does nothing if the application has given the root logger a handler."""
    handler = Console(sys.__stderr__)
    handler.addFilter(_is_unprinted)
    logging.basicConfig(level=level, format="%(asctime)s %(levelname)s %(name)s: %(message)s", handlers=[handler])


def _is_unprinted(record: logging.LogRecord) -> bool:
    """A logger may print its records and still pass them on to the root, as Django's does with DEBUG."""
    source = logging.getLogger(record.name)
    while source.parent:
        if any(type(each) is logging.StreamHandler and record.levelno >= each.level and each.filter(record) for each in source.handlers):
            return False
        source = source.parent
    return True
