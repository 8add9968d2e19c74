# mypy: enable-incomplete-feature=Unpack
"""A function that can be sent as a task, and its options."""

from __future__ import annotations

import copy
import functools
import json
import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from datetime import datetime
from time import monotonic
from typing import Any, Generic, Literal, ParamSpec, TypedDict, Unpack

from ..errors import BatonError, invalid
from ..transport.cluster import pause_after
from ..transport.waiting import ASYNC, BLOCKING, Waiter, block
from ..values import Duration, Object, encode, seconds, seconds_left, timestamp
from .call import Call, Parent, R
from .handler_sends import check_may_send
from .message import Message
from .parameters import Parameters
from .run import Run
from .sender import Sender

P = ParamSpec("P")


class Options(TypedDict, total=False):
    """What `app.task()` and `task.options()` take. None takes back an option that was given earlier."""
    queue: str
    attempts: int | None
    max_total_attempts: int | None
    max_expiries: int | None
    backoff: Duration | None
    timeout: Duration | None
    total_timeout: Duration | None
    wait_timeout: Duration | None
    ttl: Duration | None
    delay: Duration | None
    at: datetime | str | None
    priority: int | None
    key: str | None
    order_key: str | None
    latest: str | None
    max_delay: Duration | None
    fair_key: str | None
    fair_weight: int | None
    title: str | None
    labels: Sequence[str] | None
    headers: Mapping[str, str] | None
    after: Sequence[Run[Any] | str] | None
    on_failed: Literal["fail", "ignore", "wait"] | None
    parent: Parent | None
    with_completion: bool | None
    tx: object


_PLAIN = {"queue": "queue", "attempts": "maxAttempts", "max_expiries": "maxExpiries", "max_total_attempts": "maxTotalAttempts",
          "priority": "priority", "key": "requestId", "order_key": "orderKey", "fair_key": "fairKey", "fair_weight": "fairWeight",
          "title": "taskName", "labels": "labels", "on_failed": "onFailed", "with_completion": "withCompletion", "latest": "latest"}
_DURATIONS = {"timeout": "executionTimeout", "total_timeout": "totalTimeout", "wait_timeout": "waitTimeout", "ttl": "ttl", "delay": "delay",
              "max_delay": "maxDelay"}


def merge(defaults: Mapping[str, Any], given: Mapping[str, Any]) -> Object:
    """`at` and `delay` both say when a task starts, so either replaces both."""
    replaced = () if given.get("at") is None and given.get("delay") is None else ("at", "delay")
    return {name: value for name, value in defaults.items() if name not in replaced} | dict(given)


def _sort_fields(fields: Object) -> Object:
    """Array indexes come first and by their value, as they must in JavaScript."""
    indexes = {name: int(name) for name in fields if re.fullmatch("0|[1-9][0-9]{0,9}", name) and int(name) < 2**32 - 1}
    return {name: fields[name] for name in sorted(fields, key=lambda name: (indexes.get(name, 2**32), name))}


def _sorted(payload: str) -> str:
    """The cluster compares the payloads of one key byte by byte."""
    return encode(json.loads(payload, object_hook=_sort_fields)).decode()


def to_fields(options: Mapping[str, Any]) -> Object:
    fields: Object = {}
    for name, value in options.items():
        if name not in Options.__annotations__:
            raise invalid(f"there is no option {name!r}. The options are {', '.join(Options.__annotations__)}")
        if value is None or name == "tx":
            continue
        if name in _PLAIN:
            fields[_PLAIN[name]] = value
        elif name in _DURATIONS:
            fields[_DURATIONS[name]] = seconds_left(value) if name == "delay" else seconds(value)
        elif name == "backoff":
            ends = value.split("..", 1) if isinstance(value, str) else [value]
            fields.update(backoffMin=seconds(ends[0]), backoffMax=seconds(ends[-1]))
        elif name == "at":
            fields["runAt"] = timestamp(value)
        elif name == "headers" and isinstance(value, Mapping):
            fields["headers"] = dict(value)
        elif name == "after":
            runs = [value] if isinstance(value, (Run, str, int)) else value
            fields["after"] = [run.id if isinstance(run, Run) else str(run) for run in runs]
            if None in fields["after"]:
                raise invalid("the option after needs ids, and a run that was sent with tx has no id until it is found by its key")
        elif name == "parent" and isinstance(value, Parent):
            fields.update(parent=value.id, parentToken=value.token)
        else:
            expected = {"headers": "a dictionary of strings", "parent": "a job"}
            raise invalid(f"the option {name} must be {expected[name]}, not {value!r}")
    return fields


class Task(Generic[P, R]):
    """What `@app.task` and `@app.declare` make of a function."""

    def __init__(self, sender: Sender, function: Callable[..., Any], name: str, options: Mapping[str, Any]) -> None:
        functools.update_wrapper(self, function, updated=())
        self.name = name
        self._sender, self._function = sender, function
        self.given_options, self.rest_fields = options, to_fields(options)  # These and the next are not public.
        self.parameters = Parameters(function, name, sender.converts)

    def __call__(self, /, *args: P.args, **kwargs: P.kwargs) -> Any:
        """Calls the function here and now, without Baton."""
        return self._function(*args, **kwargs)

    def options(self, **options: Unpack[Options]) -> Task[P, R]:
        """Returns a copy of the task with these options over its own. Headers are merged."""
        task, merged = copy.copy(self), merge(self.given_options, options)
        task.given_options, task.rest_fields = merged, to_fields(merged)
        if "headers" in task.rest_fields:
            merged["headers"] = task.rest_fields["headers"] = self.rest_fields.get("headers", {}) | task.rest_fields["headers"]
        return task

    def call(self, /, *args: P.args, **kwargs: P.kwargs) -> Call[R]:
        """Returns a call that is not sent yet, for `app.send_many()`, `job.spawn()` or `job.gather()`."""
        return self._bind(args, kwargs)

    def send(self, /, *args: P.args, **kwargs: P.kwargs) -> Run[R]:
        """Returns when the task is on the cluster's disk, or with the option `tx`, when its row is written in that transaction."""
        return block(self._sender.send(BLOCKING, [self._bind(args, kwargs)]))[0]

    async def send_async(self, /, *args: P.args, **kwargs: P.kwargs) -> Run[R]:
        return (await self._sender.send(ASYNC, [self._bind(args, kwargs)]))[0]

    def send_many(self, arguments: Iterable[Mapping[str, Any]]) -> list[Run[R]]:
        """Sends a task for each dictionary of arguments, as `app.send_many()` does."""
        return block(self._sender.send(BLOCKING, [self._bind((), each) for each in arguments], many=True))

    async def send_many_async(self, arguments: Iterable[Mapping[str, Any]]) -> list[Run[R]]:
        return await self._sender.send(ASYNC, [self._bind((), each) for each in arguments], many=True)

    def signal(self, key: str, name: str, value: object = True) -> bool:
        """Like `run.signal()`, for the task that was sent with this key."""
        return block(self._known(BLOCKING, key)).signal(name, value)

    async def signal_async(self, key: str, name: str, value: object = True) -> bool:
        return await (await self._known(ASYNC, key)).signal_async(name, value)

    def message(self, key: str, name: str, value: object = True, *, start: Call[R] | None = None) -> Run[R]:
        """Like `run.message()`, for the workflow that was sent with this key. Returns its run.

        If no such workflow is running, the call `start` is first sent with the key. The message then reaches a workflow that can read it,
        even if the earlier one ends at that moment.
        """
        if start:
            return block(self._start_with(BLOCKING, key, Message(name, value), start))
        (run := block(self._known(BLOCKING, key))).message(name, value)
        return run

    async def message_async(self, key: str, name: str, value: object = True, *, start: Call[R] | None = None) -> Run[R]:
        if start:
            return await self._start_with(ASYNC, key, Message(name, value), start)
        await (run := await self._known(ASYNC, key)).message_async(name, value)
        return run

    async def _find(self, waiter: Waiter, queue: str, key: str) -> Run[R] | None:
        if not (isinstance(key, str) and key):
            raise invalid(f"a task's key must be a string that is not empty, not {key!r}")
        found = await self._sender.backend.find(waiter, queue, key)
        return Run(self._sender.backend, found, _read=self.parameters.read_result) if found else None

    async def _known(self, waiter: Waiter, key: str) -> Run[R]:
        if run := await self._find(waiter, queue := self.rest_fields.get("queue", "default"), key):
            return run
        raise BatonError(f"the queue {queue!r} has no task with the key {key!r}", code="not_found")

    async def _start_with(self, waiter: Waiter, key: str, message: Message, start: Call[R]) -> Run[R]:
        """A workflow that refuses the message has given up its key, so the next send makes a new one."""
        if not isinstance(start, Call) or start.options.get("tx") is not None:
            raise invalid(f"start must be a call without tx, such as {self.name}.call(...)")
        start = start.copy({"key": key}, requestId=key)
        check_may_send()
        start.payload = _sorted(start.payload)
        deadline, failures, unknown = monotonic() + self._sender.backend.cluster.timeout, 0, None
        while True:
            run = await self._find(waiter, start.queue, key)
            try:
                run = run or (await self._sender.send(waiter, [start.copy()]))[0]
                await message.post(waiter, self._sender.backend, run.id, starts=True)
                return run
            except BatonError as error:  # A send has a conflict if somebody else has just used the key with other arguments.
                if run and error.code == "not_found" and run.id != unknown:  # If the key still leads to it, the manager knows no messages.
                    unknown = run.id
                elif error.code != "conflict" or monotonic() >= deadline:
                    raise
            await waiter.sleep(pause_after(failures) if failures else 0)
            failures += 1

    def _bind(self, args: Sequence[object], kwargs: Mapping[str, object]) -> Call[R]:
        arguments, positional = self.parameters.bind(args, kwargs)
        payload = encode(arguments, f"the arguments of {self.name!r}").decode()
        payload = _sorted(payload) if "requestId" in self.rest_fields else payload
        return Call(self.name, payload, self.given_options, dict(self.rest_fields.get("headers", {})), self.rest_fields,
                    positional, self.parameters.read_result)
