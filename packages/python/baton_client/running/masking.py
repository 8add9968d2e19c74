"""Applies the application's logging setup to what is stored in the cluster."""

import copy
import json
import logging
import re
from collections import deque
from contextlib import suppress
from typing import Any

from ..values import logger

_BEGIN, _END = "batonbegin ", " batonend"
Route = list[logging.Handler]  # A handler, or a QueueHandler and one of the handlers behind it.


def all_loggers() -> list[logging.Logger]:
    return [logging.root, *(each for each in logging.root.manager.loggerDict.copy().values() if isinstance(each, logging.Logger))]


def routes_of(source: object) -> list[Route]:
    """Leaves out the package's own handlers."""
    return [[handler, *rest] for handler in getattr(source, "handlers", ())
            if not isinstance(handler, logging.NullHandler) and not type(handler).__module__.startswith("baton_client.")
            for rest in routes_of(getattr(handler, "listener", None)) or [[]]]


def receivers_of(source: logging.Logger) -> list[Route]:
    """The application's handlers that get the records of a logger."""
    return routes_of(source) + (receivers_of(source.parent) if source.parent and source.propagate else [])


def filtered(check: Any, record: logging.LogRecord) -> logging.LogRecord | None:
    """`check` is a filter or a handler. From Python 3.12 on, a filter may return another record."""
    outcome: object = getattr(check, "filter", check)(record)
    return outcome if isinstance(outcome, logging.LogRecord) else record if outcome else None


def _twin(check: object) -> object:
    """A filter that limits a rate or drops duplicates must not count a record that nobody has logged."""
    if not isinstance(check, logging.Filter):
        return check
    twin = copy.copy(check)
    vars(twin).update({name: copy.copy(value) for name, value in vars(check).items() if isinstance(value, (dict, list, set, deque))})
    return twin


def masked(text: str) -> str:
    """Passes a text through the filters and formatters of all loggers and handlers, and leaves out what they write around a message."""
    sources = all_loggers()
    owners: list[logging.Filterer] = [source for source in sources if source.filters]
    for owner in owners + [handler for source in sources for route in routes_of(source) for handler in route]:
        with suppress(Exception):  # A formatter may need fields that only its own records have.
            if isinstance(owner, logging.Logger) and _END not in _passed(owner, re.sub(r"\S", ".", text)).getMessage():
                continue  # This logger shortens even a harmless text, as it would a long query.
            text = _message_in((record := _passed(owner, text)).getMessage())
            if isinstance(owner, logging.Handler) and _BEGIN in (line := owner.format(record)):
                text = _message_in(line)
    return text


def _passed(owner: logging.Filterer, text: str) -> logging.LogRecord:
    record = logger.makeRecord(f"{logger.name}.masking", logging.ERROR, "", 0, _BEGIN + text + _END, (), None)
    for check in owner.filters:
        record = filtered(_twin(check), record) or record
    return record


def _message_in(line: str) -> str:
    message = line.rpartition(_BEGIN)[2]
    if line.startswith("{"):
        with suppress(ValueError):
            message = json.JSONDecoder().raw_decode('"' + message)[0]
    return message.partition(_END)[0]
