"""The stand-in for a cluster under `app.testing()`."""

import asyncio
import functools
import itertools
import json
import math
import os
import sys
from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import Future
from contextlib import closing
from contextvars import copy_context
from typing import Any

from .errors import BatonError, TimeoutError, invalid
from .internals import Internals
from .running.claim import Claim, Operation, to_claim
from .running.handler import Handler
from .sending.backend import ENDED, Backend
from .sending.call import Call
from .strict import Rules
from .topic import Event, to_event
from .transport.waiting import Waiter, block
from .values import Object
from .workflows.job import Execution

_SIGNALS_MAX = 32
_ROUNDS_MAX = 2000
_DEFAULT_FAILURES_MAX = 5


def _asgiref() -> Any:
    """Django's queries must run in the thread of the test, whose transaction has its rows. Only asgiref leads them there."""
    return "django.db" in sys.modules and sys.modules.get("asgiref.sync")


def _runs_in_loop(handler: Handler, claim: Claim) -> bool:
    """The hooks for a dead task, whose claim has no token, are called outside of the event loop."""
    return handler.is_async and bool(claim.token)


class Recorder(Backend):
    """`sent` has the calls that have made a task, and `published` has the events."""

    def __init__(self, app: Internals, strict: bool = False) -> None:
        super().__init__(app.sender.backend.cluster)
        self.sent: list[Call[Any]] = []
        self.published: list[Event] = []
        self._app = app
        self._tasks: dict[str, Object] = {}
        self._index = defaultdict[tuple[str, ...], list[Object]](list)  # By key, by `latest`, and by the attempt that has spawned them.
        self._output: dict[str, list[Object]] = {}
        self._rules = Rules(self._tasks, self._is_due) if strict else None
        self._numbers = map(str, itertools.count(1))

    def drain(self) -> None:
        """Runs the waiting tasks and those that they send, without delays or sleeps.

        A postponed task waits for the next drain. So does a wait for a signal, which then reaches its timeout if it has one.
        """
        with closing(asyncio.Runner(loop_factory=asyncio.new_event_loop)) as loop:
            for handler, claim in (attempts := self._attempts()):
                if (is_async := _runs_in_loop(handler, claim)) and (asgiref := _asgiref()):
                    asgiref.async_to_sync(self._run_in_loop)(itertools.chain([(handler, claim)], attempts))
                    break
                running, context = self._run(handler, claim), copy_context()  # No variable of one task reaches the next.
                self._end(claim, loop.run(running, context=context) if is_async else context.run(lambda: block(running)))

    async def drain_async(self) -> None:
        await self._run_in_loop(self._attempts())

    async def _run_in_loop(self, attempts: Iterator[tuple[Handler, Claim]]) -> None:
        for handler, claim in attempts:
            running = self._run(handler, claim)
            if not _runs_in_loop(handler, claim):
                call: Callable[[], Any] = functools.partial(block, running)
                running = asgiref.sync_to_async(call)() if (asgiref := _asgiref()) else asyncio.to_thread(call)
            self._end(claim, await asyncio.create_task(running))

    async def _run(self, handler: Handler, claim: Claim) -> Object:
        """A claim without a token is the notice of a dead task, and has no ending."""
        execution = Execution(claim, self, self._app)
        if claim.token:
            return dict(await execution.run(handler))
        execution.tell_error(handler, execution.error_for(self._tasks[claim.task_id]["reason"]), None, is_last=True)
        return {}

    def _attempts(self) -> Iterator[tuple[Handler, Claim]]:
        for task in self._tasks.values():
            if task["status"] == "SCHEDULED" and "delay" in task["waitsFor"]:
                task["status"] = "PENDING"
        for _ in range(_ROUNDS_MAX):
            is_idle = True
            for task in self._rules.round(self._may_run) if self._rules else list(filter(self._may_run, self._tasks.values())):
                if self._is_due(task):  # An earlier handler may have cancelled it.
                    is_idle = False
                    task.update(status="RUNNING", token=next(self._numbers), attempts=task["attempt"])
                    task.pop("waitsFor", None)
                    limit = task.get("maxAttempts") or task.get("maxTotalAttempts") or _DEFAULT_FAILURES_MAX
                    yield self._app.handlers[task["taskType"]], to_claim(dict(task, attemptLimit=limit))
            while self._rules and self._rules.deaths:
                if handler := self._app.handlers.get((task := self._rules.deaths.popleft())["taskType"]):
                    is_idle = False  # A hook may send tasks.
                    yield handler, to_claim(dict(task, token="", attempt=task.get("attempts", 0)))
            if is_idle:
                return
        raise invalid(f"the tasks still send new tasks or sleep after {_ROUNDS_MAX} rounds of drain()")

    def _may_run(self, task: Object) -> bool:
        return self._is_due(task) and task["taskType"] in self._app.handlers

    def _is_due(self, task: Object) -> bool:
        if task["status"] != "SCHEDULED":
            return bool(task["status"] == "PENDING")
        if "children" in task["waitsFor"] and self._rules:
            return not self._rules.open_children[task["taskId"]]
        if "children" in task["waitsFor"]:
            return all(child["status"] in ENDED for child in self._tasks.values() if child.get("parent") == task["taskId"])
        return task["waitsFor"].get("signal") in task.get("signals", {})

    def _end(self, claim: Claim, ending: Object) -> None:
        task, operation = self._tasks[claim.task_id], ending.pop("op", None)
        if not operation or (self._rules and task["status"] == "CANCELLED"):
            return
        if self._rules:
            backoff = min(task.get("backoffMin", 1) * 2 ** task["failures"], task.get("backoffMax", 300)) if operation == "fail" else 0
            self._rules.delay(task, backoff if ending.get("delay") is None or "signal" in ending else ending["delay"])
        if operation == "complete":
            task.update(ending, status="RETURNED" if self._rules else "SUCCESS")  # The rules wait for its children.
            return
        if "checkpoint" in ending:
            task["checkpoint"] = ending.pop("checkpoint")
            del ending["sequence"]
            task.update(waitsFor=ending, status="SCHEDULED" if "signal" in ending or "children" in ending else "PENDING")
            return
        for child in self._index["parentToken", claim.token]:
            self._change(child, status="CANCELLED", discarded=True)
        if operation == "release":
            task.update(waitsFor=ending, status="SCHEDULED")
            return
        task["failures"] += 1
        task["attempt"] += 1
        limit = min(filter(None, [task.get("maxAttempts"), task.get("maxTotalAttempts")]), default=_DEFAULT_FAILURES_MAX)
        task.update(reason=ending["reason"], status="FAILED" if ending.get("dead") or task["failures"] >= limit else "PENDING")

    def _change(self, task: Object, **changes: object) -> None:
        task.update(changes)
        if self._rules:
            self._rules.changed(task)

    def _task(self, task_id: str) -> Object:
        if task_id not in self._tasks:
            raise BatonError(f"there is no task {task_id}", code="not_found")
        return self._tasks[task_id]

    def _refusal_of(self, task: Object) -> str | None:
        if "latest" in task and ("parent" in task or task.get("orderKey", task["latest"]) != task["latest"]):
            return "latest excludes a parent and another ordering key"
        if task.get("maxDelay") and "latest" not in task:
            return "max_delay needs the option latest"
        if "awaited" in task and "requestId" in task:
            return "an awaited child cannot have an idempotency key"
        if "awaited" in task and "orderKey" in task:
            parent = self._task(task["parent"])
            if (task["queue"], task["orderKey"]) == (parent["queue"], parent.get("latest", parent.get("orderKey"))):
                return "the child would wait for its parent's ordering key"
        return None

    def _replace_by(self, task: Object) -> None:
        waiting = self._index["latest", task["queue"], repr(task["latest"])]
        waiting[:] = [old for old in waiting if old["status"] == "PENDING" and "token" not in old]
        for old in waiting:
            if not (self._rules and self._rules.closes_circle(task, old)):
                self._change(old, status="CANCELLED", replacedBy=task["taskId"])
        waiting.append(task)

    # What the app asks of its backend.

    async def send(self, waiter: Waiter, calls: Sequence[Call[Any]]) -> list[Object | BatonError]:
        outcomes: list[Object | BatonError] = []
        for call, task in [(call, dict(json.loads(call.encode()), queue=call.queue)) for call in calls]:
            task["headers"] = task["headers"] or {}
            if error := self._rules and self._rules.refusal_of(task):
                outcomes.append(error)
            elif refusal := self._refusal_of(task):
                outcomes.append(invalid(refusal))
            elif not (known := "requestId" in task and await self.find(waiter, call.queue, task["requestId"])):
                task.update(taskId=next(self._numbers), status="PENDING", attempt=1, failures=0, logs=[])
                task.setdefault("uid", os.urandom(16).hex())
                if self._rules:
                    self._rules.add(task)
                if "latest" in task:
                    self._replace_by(task)
                self._tasks[task["taskId"]] = task
                if "requestId" in task:
                    self._index["requestId", call.queue, repr(task["requestId"])].append(task)
                if task.get("withCompletion"):
                    self._index["parentToken", task.get("parentToken", "")].append(task)
                self._change(task)
                self.sent.append(call)
                outcomes.append(task)
            elif (self._tasks[known]["taskType"], self._tasks[known]["payload"]) == (call.name, call.payload):
                outcomes.append({"taskId": known, "duplicate": True})
            else:
                outcomes.append(BatonError(f"the key belongs to task {known}, which has another name or other arguments", code="conflict"))
        return outcomes

    async def enqueue(self, waiter: Waiter, tx: object, calls: Sequence[Call[Any]]) -> None:
        for outcome in await self.send(waiter, calls):
            if isinstance(outcome, BatonError):  # A relay would set the row aside, which a test should not overlook.
                raise outcome

    async def info(self, waiter: Waiter, task_id: str, wait_until: float | None = None) -> Object:
        task = await self.outcome(waiter, task_id)
        if wait_until is not None and task["status"] in ("PENDING", "SCHEDULED", "RUNNING"):
            raise TimeoutError(f"task {task_id} is {task['status']}: under app.testing(), only drain() runs tasks")
        return dict(task)

    async def outcome(self, waiter: Waiter, task_id: str) -> Object:
        return self._rules.show(self._task(task_id)) if self._rules else self._task(task_id)

    async def news(self, waiter: Waiter, task_id: str, cursor: str, deadline: float) -> tuple[Object, Object]:
        """The last progress stays in sight, as for a follower that was there in time."""
        task = self._task(task_id) | await self.outcome(waiter, task_id)
        pieces = self._output.get(task_id, [])[int(cursor or 0):]
        if cursor and not pieces and all(other["status"] != "RUNNING" for other in list(self._tasks.values())):
            await self.info(waiter, task_id, deadline)  # It raises if only drain() could end the wait.
        return task, {"pieces": pieces, "cursor": str(int(cursor or 0) + len(pieces)), "more": False}

    async def max_tasks(self, waiter: Waiter, queue: str) -> int:
        return 0

    async def signal(self, waiter: Waiter, task_id: str, name: str, value: object) -> None:
        task = self._task(task_id)
        if (await self.outcome(waiter, task_id))["status"] in ("SUCCESS", "CANCELLED"):
            raise BatonError(f"task {task_id} has ended, so it takes no signal", code="conflict")
        signals = {name: value} | task.get("signals", {})
        if len(signals) > _SIGNALS_MAX:
            raise BatonError(f"the task already has {_SIGNALS_MAX} signals, which is the limit", code="too_large")
        self._change(task, signals=signals)

    async def cancel(self, waiter: Waiter, task_id: str) -> None:
        if (await self.outcome(waiter, task_id))["status"] in ("SUCCESS", "FAILED"):
            raise BatonError(f"task {task_id} has already ended", code="conflict")
        self._change(self._tasks[task_id], status="CANCELLED")

    async def find(self, waiter: Waiter, queue: str, key: str, deadline: float = math.inf) -> str | None:
        tasks = self._index["requestId", queue, repr(key)]
        return next((task["taskId"] for task in tasks if not (self._rules and task.get("discarded"))), None)

    async def publish(self, waiter: Waiter, topic: str, event: Object) -> int:
        offset = 1 + sum(earlier.topic == topic for earlier in self.published)
        self.published.append(to_event(topic, dict(event, offset=offset)))
        return offset

    async def request(self, waiter: Waiter, method: str, path: str, body: Object | None = None) -> Object:
        raise invalid("under app.testing(), a topic only records what is published, and no schedule is set: use dev_cluster() for the rest")

    # What a job reports.

    def log(self, claim: Claim, text: str) -> None:
        self._tasks[claim.task_id]["logs"] += text.splitlines()
        self._output.setdefault(claim.task_id, []).append({"text": text, "attempt": claim.attempt})

    def progress(self, claim: Claim, operation: Operation) -> None:
        self._tasks[claim.task_id]["progress"] = {"percent": operation["percent"], "text": operation["text"]}

    def save(self, claim: Claim, operation: Operation) -> Future[int]:
        self._tasks[claim.task_id]["checkpoint"] = operation["checkpoint"]
        if operation.get("step"):
            self._tasks[claim.task_id]["failures"] = 0
        saved: Future[int] = Future()
        saved.set_result(0)
        return saved
