"""Applies the application's logging setup to what is stored in the cluster."""

import json
import logging
from contextlib import suppress

from ..values import logger

_BEGIN, _END = "batonbegin ", " batonend"


def all_loggers() -> list[logging.Logger]:
    return [logging.root, *(each for each in logging.root.manager.loggerDict.copy().values() if isinstance(each, logging.Logger))]


def handlers_of(source: object) -> list[logging.Handler]:
    """Leaves out the package's own. A QueueHandler stands for the handlers of its listener, if it knows them."""
    return [each for handler in getattr(source, "handlers", ()) for each in handlers_of(getattr(handler, "listener", None)) or [handler]
            if not isinstance(each, logging.NullHandler) and not type(each).__module__.startswith("baton_client.")]


def receivers_of(source: logging.Logger) -> list[logging.Handler]:
    """The application's handlers that get the records of a logger."""
    return handlers_of(source) + (receivers_of(source.parent) if source.parent and source.propagate else [])


def filtered(handler: logging.Filterer, record: logging.LogRecord) -> logging.LogRecord | None:
    """From Python 3.12 on, a filter may return another record."""
    outcome: object = handler.filter(record)
    return outcome if isinstance(outcome, logging.LogRecord) else record if outcome else None


def masked(text: str) -> str:
    """Passes a text through the filters and formatters of all loggers and handlers, and leaves out what they write around a message."""
    for source in all_loggers():
        for each in [source, *handlers_of(source)] if source.filters else handlers_of(source):
            with suppress(Exception):  # A formatter may need fields that only its own records have.
                record = logger.makeRecord(logger.name, logging.ERROR, "", 0, _BEGIN + text + _END, (), None)
                for filterer in (logger, each):
                    record = filtered(filterer, record) or record
                text = _message_in(record.getMessage())
                if isinstance(each, logging.Handler) and _BEGIN in (line := each.format(record)):
                    text = _message_in(line)
    return text


def _message_in(line: str) -> str:
    message = line.rpartition(_BEGIN)[2]
    if line.startswith("{"):
        with suppress(ValueError):
            message = json.JSONDecoder().raw_decode('"' + message)[0]
    return message.partition(_END)[0]
