"""What the supervisor and a runner say to each other. A message is a line of JSON: a list of its class's name and its fields."""

import json
from dataclasses import astuple
from typing import NamedTuple, get_args

from ..errors import Problem
from ..running.claim import Claim, Operation
from ..transport.settings import Settings
from ..values import Object, utf8

INTERRUPTED = "its worker was killed, or has lost the cluster for longer than the lease"


class HandlerInfo(NamedTuple):
    queue: str
    is_async: bool
    defaults: Object | None


class Ready(NamedTuple):
    """The runner has imported the app."""
    handlers: dict[str, HandlerInfo]
    schedules: dict[str, Object]
    settings: Settings
    has_failure_hooks: bool
    software: str = ""  # The versions of the package and of Python.


class Begin(NamedTuple):
    """The answer to Ready. A runner without shared slots runs one task at a time."""
    shared_slots: int


class Up(NamedTuple):
    """The runner has called the start hooks. With a problem, it exits."""
    problem: str


class Failure(NamedTuple):
    """How an attempt has failed whose runner could not log that itself."""
    reason: str
    is_last: bool
    attempt: int | None  # None if no attempt has failed, and the cluster has made the task dead.
    stop: Operation | None = None  # The report of a handler that was stopped.
    is_cut_off: bool = False


class Assign(NamedTuple):
    """A shared runner says Started, and looks at the clock after that. So a task without Started by `start_by` will never start.

    With `failure`, the runner tells that to the application instead of calling the handler, and `token` is not that of the claim.
    """
    token: str
    handler: str
    claim: Claim
    start_by: float
    failure: Failure | None


class Started(NamedTuple):
    token: str


class Lost(NamedTuple):
    """The attempt no longer holds its task. With `stop`, it does so for the grace period, and its handler is interrupted."""
    token: str
    stop: bool


class Draining(NamedTuple):
    """The worker is stopping, so no attempt begins a further step."""


class Blocked(NamedTuple):
    """Another handler blocks the event loop, so the attempt cannot take its cancellation."""
    token: str


class Report(NamedTuple):
    """Output, progress or the end of an attempt.

    An attempt that was stopped ends with `cutOff` and `frames`. If it has raised another error, the reason is that error's traceback.
    """
    token: str
    operation: Operation


class Save(NamedTuple):
    token: str
    number: int
    operation: Operation


class Saved(NamedTuple):
    """The answer to the Save of this number."""
    number: int
    problem: Problem | None
    news: int = 0


Message = Ready | Begin | Up | Assign | Started | Lost | Draining | Blocked | Report | Save | Saved
_KINDS: dict[str, type[Message]] = {kind.__name__: kind for kind in get_args(Message)}
_ENCODER = json.JSONEncoder(ensure_ascii=False, separators=(",", ":"), default=astuple)


def to_line(message: Message) -> bytes:
    return utf8(_ENCODER.encode([type(message).__name__, *message])) + b"\n"


def from_line(line: bytes) -> Message:
    kind, *fields = json.loads(line.decode())
    message = _KINDS[kind](*fields)
    if isinstance(message, Assign):
        token, handler, claim, start_by, failure = fields
        return Assign(token, handler, Claim(*claim), start_by, failure and Failure(*failure))
    if isinstance(message, Ready):
        handlers, schedules, settings, *rest = fields
        return Ready({name: HandlerInfo(*info) for name, info in handlers.items()}, schedules, Settings(*settings), *rest)
    return message
