"""Handlers: which handler gets a claim, and how what it returns or raises ends the claim."""

from __future__ import annotations

import inspect
import json
import math
import re
from asyncio import CancelledError
from collections.abc import Callable, Container
from contextlib import suppress
from types import AsyncGeneratorType, GeneratorType
from typing import Any, NamedTuple

from ..endings import GiveUp, Retry, summary_of
from ..errors import BatonError, ChildFailed, invalid
from ..values import MIB, Object, encode
from .claim import Claim, Operation
from .fingerprints import with_fingerprint
from .masking import masked

ENQUEUED_HEADER = "baton-enqueued-at"  # The time that enqueue() of Django has returned. The cluster's own time differs from it.
_NO_GENERATORS = "a handler cannot be a generator, because calling one does not run it: remove its `yield`"


def subscription_name(topic: str, queue: str) -> str:
    """The name of a subscription's handler. A task's name has only the start of a very long topic."""
    return f"{topic[:160]} in the queue {queue}"


def choose_handler(claim: Claim, names: Container[str]) -> str | None:
    event = re.fullmatch(r"(?P<topic>.+)@\d+( deleted)?", claim.task_name)
    if event and (name := subscription_name(event["topic"], claim.queue)) in names:
        return name
    return claim.task_type if claim.task_type in names else None


def arguments_of(claim: Claim) -> Object:
    with suppress(ValueError):
        if not claim.payload_base64 and isinstance(arguments := json.loads(claim.payload or "{}"), dict):
            return arguments
    raise GiveUp("the payload is not a JSON object of arguments")


def failure_of(error: BaseException, prefix: str, module: str) -> Operation:
    if isinstance(error, (KeyboardInterrupt, CancelledError)):
        return {"op": "fail", "reason": "the handler was interrupted"}
    if isinstance(error, (GiveUp, ChildFailed)):  # Children stay failed until somebody redrives them.
        return with_fingerprint({"op": "fail", "reason": masked(prefix + str(error))[:4096], "dead": True}, error, module)
    cause, delay = (error.__cause__ or error, error.delay) if isinstance(error, Retry) else (error, None)
    return with_fingerprint({"op": "fail", "reason": masked(prefix + summary_of(cause))[:4096], "delay": delay}, error, module)


def is_last_failure(claim: Claim, ending: Operation, failures: int, expiries: int, max_attempts: int | None = None) -> bool:
    """The counts are those before this failure. Below feature level 8, a claim does not have the limit of its queue."""
    limit = min(claim.attempt_limit or math.inf, claim.max_attempts or max_attempts or math.inf)
    return bool(ending.get("dead")) or failures + 1 >= limit or failures + expiries + 1 >= (claim.max_total_attempts or math.inf)


class Handler(NamedTuple):
    invoke: Callable[[Claim], Any]  # Calls the user's function.
    queue: str
    is_async: bool
    keeps_result: bool
    defaults: Object | None = None  # Options as REST names them, which the worker applies to a task that lacks them.
    bind: Callable[[Claim], Object] = arguments_of  # Makes `job.arguments`.
    module: str = ""  # That of the user's function.
    restart_arguments: Callable[[Object], Object] | None = None  # Only a workflow has it. It checks them as a send would.

    @staticmethod
    def of(function: object, invoke: Callable[[Claim], Any], bind: Callable[[Claim], Object], queue: str, keeps_result: bool,
           restart_arguments: Callable[[Object], Object] | None = None) -> Handler:
        if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
            raise invalid(_NO_GENERATORS)
        return Handler(invoke, queue, inspect.iscoroutinefunction(function), keeps_result, None, bind, getattr(function, "__module__", ""),
                       restart_arguments)

    def may_repeat(self, claim: Claim) -> bool:
        """Tells whether the task's own limits allow another attempt. A claim does not have those of its queue."""
        max_attempts = claim.max_attempts or (self.defaults or {}).get("maxAttempts") or math.inf
        return claim.failures + 1 < max_attempts and claim.attempt < (claim.max_total_attempts or math.inf)

    def completion(self, value: object) -> Operation:
        if isinstance(value, (GeneratorType, AsyncGeneratorType)):  # A decorator has hidden it.
            raise GiveUp(_NO_GENERATORS)
        if not self.keeps_result:
            return {"op": "complete"}
        try:
            return {"op": "complete", "result": encode(value, "the result", MIB).decode(), "resultType": "application/json"}
        except BatonError as error:  # Another attempt would do the work again, and end in the same way.
            raise GiveUp(str(error)) from None
