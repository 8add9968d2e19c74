"""The stand-in for a cluster under `app.testing()`."""

import asyncio
import functools
import itertools
import json
import math
import os
import sys
from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import Future
from contextlib import closing
from contextvars import copy_context
from heapq import heappop, heappush
from typing import Any

from .errors import BatonError, ClaimLost, TimeoutError, invalid
from .internals import Internals
from .running.claim import Claim, Operation, to_claim
from .running.handler import Handler
from .sending.backend import ENDED, Backend
from .sending.call import Call
from .stored_workflow import StoredWorkflow
from .strict import Clock, Rules
from .topic import Event, to_event
from .transport.waiting import Waiter, block
from .values import Object
from .workflows.job import Execution

_ROUNDS_MAX = 2000
_DEFAULT_FAILURES_MAX = 5
_DEFAULT_BACKOFF = {"backoffMin": 1, "backoffMax": 300}
_LEAST_DELAY = 0.001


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
        self._workflows: dict[str, StoredWorkflow] = {}
        self._index = defaultdict[tuple[str, ...], list[Object]](list)  # By key, `latest`, parent, and the attempt that has spawned them.
        self._output: dict[str, list[Object]] = {}
        self._clock = Clock()
        self._rules = Rules(self._tasks, self._is_due, self._clock) if strict else None
        self._replays_each_step = True
        self._numbers = map(str, itertools.count(1))

    def drain(self) -> None:
        """Runs the waiting tasks and those that they send, without delays, backoffs or sleeps.

        A postponed task waits for the next drain. So does a wait for a signal or message, which then reaches its timeout if it has one.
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
        execution.replays_each_step = self._replays_each_step
        if claim.token:
            return dict(await execution.run(handler))
        execution.tell_error(handler, execution.error_for(self._tasks[claim.task_id]["reason"]), None, is_last=True)
        return {}

    def _attempts(self) -> Iterator[tuple[Handler, Claim]]:
        for task in self._tasks.values():
            if task["status"] == "SCHEDULED" and "delay" in task["waitsFor"]:
                if "news" not in task["waitsFor"]:
                    task["status"] = "PENDING"
                elif not self._is_due(task):
                    self._start_timer(task)
        rounds = 0
        while rounds < _ROUNDS_MAX:
            is_idle = True
            for task in self._rules.round(self._may_run) if self._rules else list(filter(self._may_run, self._tasks.values())):
                goes_on = self._is_due(task)  # An earlier handler may have cancelled it.
                while goes_on:
                    is_idle = False
                    yield self._app.handlers[task["taskType"]], self._claim(task)
                    goes_on = task.pop("replays", False)
            while self._rules and self._rules.deaths:
                if handler := self._app.handlers.get((task := self._rules.deaths.popleft())["taskType"]):
                    is_idle = False  # A hook may send tasks.
                    yield handler, to_claim(dict(task, token="", attempt=task.get("attempts", 0)))
            if is_idle and not self._end_next_timer():
                return
            rounds += not is_idle
        raise invalid(f"the tasks still send new tasks or sleep after {_ROUNDS_MAX} rounds of drain()")

    def _claim(self, task: Object) -> Claim:
        stored = self._workflows[task["taskId"]]
        if "since" in (wait := task.pop("waitsFor", {})):  # The clock of a workflow at which drain() has stopped stands still.
            stored.skip(min(self._clock.now - wait["since"], wait["delay"]))
        task.update(status="RUNNING", token=next(self._numbers), attempts=task["attempt"])
        limit = task.get("maxAttempts") or task.get("maxTotalAttempts") or _DEFAULT_FAILURES_MAX
        return to_claim(dict(task, attemptLimit=limit, checkpointPieces=len(stored.pieces)))

    def _start_timer(self, task: Object) -> None:
        task["waitsFor"]["since"] = self._clock.now
        heappush(self._clock.timers, (self._clock.now + task["waitsFor"]["delay"], int(task["taskId"]), task["token"]))

    def _end_next_timer(self) -> bool:
        if not self._clock.timers:
            return False
        end, number, token = heappop(self._clock.timers)
        if ((task := self._tasks[str(number)])["status"], task["token"]) == ("SCHEDULED", token):
            self._clock.now = max(self._clock.now, end)
            self._change(task, status="PENDING")
        return True

    def _may_run(self, task: Object) -> bool:
        return self._is_due(task) and task["taskType"] in self._app.handlers

    def _is_due(self, task: Object) -> bool:
        if task["status"] != "SCHEDULED":
            return bool(task["status"] == "PENDING")
        if self._workflows[task["taskId"]].news > task["waitsFor"].get("news", math.inf):
            return True
        if task["waitsFor"].get("children") and self._rules:
            return not self._rules.open_children[task["taskId"]]
        if task["waitsFor"].get("children"):
            return all(child["status"] in ENDED for child in self._index["parent", task["taskId"]])
        return task["waitsFor"].get("signal") in task.get("signals", {})

    def _end(self, claim: Claim, ending: Object) -> None:
        task, operation = self._tasks[claim.task_id], ending.pop("op", None)
        stored = self._workflows[claim.task_id]
        if not operation or ((self._rules or stored.pieces) and task["status"] == "CANCELLED"):
            return
        if self._rules:
            ends = _DEFAULT_BACKOFF | task
            backoff = min(ends["backoffMin"] * 2 ** task["failures"], ends["backoffMax"]) if operation == "fail" else 0
            self._rules.delay(task, backoff if ending.get("delay") is None or ending.keys() & {"signal", "news"} else ending["delay"])
        if operation == "release":
            self._release(task, ending)
        elif operation == "fail":
            self._fail(task, ending)
        elif stored.is_started_after(ending.pop("news", math.inf)):
            task["status"] = "PENDING"
        else:
            task.update(ending, status="RETURNED" if self._rules else "SUCCESS")  # The rules wait for its children.

    def _release(self, task: Object, ending: Object) -> None:
        wait = {name: ending[name] for name in ("delay", "signal", "children", "news") if ending.get(name) is not None}
        if "checkpoint" in ending:
            self._save(task, ending)
        elif "news" not in wait:
            self._discard_children(task)
        if wait.keys() <= {"delay"} and not wait.get("delay") and ending.get("keep") != 0:  # It has stopped only to be replayed.
            task.update(waitsFor=wait, status="PENDING", replays=True)
        elif wait.keys() <= {"delay"} and "checkpoint" in ending and ("keep" not in ending or wait.get("delay", 0) <= _LEAST_DELAY):
            task.update(waitsFor=wait, status="PENDING")
        else:
            task.update(waitsFor=wait, status="SCHEDULED")
            if wait.keys() >= {"news", "delay"} and not ending.get("pausesTest"):
                self._start_timer(task)

    def _fail(self, task: Object, ending: Object) -> None:
        self._discard_children(task)
        if ending.get("cancelled"):
            task.update(reason=ending.get("reason", ""), status="CANCELLED")
            return
        task["failures"] += 1
        task["attempt"] += 1
        limit = min(filter(None, [task.get("maxAttempts"), task.get("maxTotalAttempts")]), default=_DEFAULT_FAILURES_MAX)
        task.update(reason=ending["reason"], status="FAILED" if ending.get("dead") or task["failures"] >= limit else "PENDING")

    def _discard_children(self, task: Object) -> None:
        for child in self._index["parentToken", task["token"]]:
            self._change(child, status="CANCELLED", discarded=True)

    def _save(self, task: Object, operation: Mapping[str, Any]) -> None:
        self._workflows[task["taskId"]].save(task["token"], operation)
        task.pop("forced", None)
        if operation.get("step"):
            task["failures"] = 0
        for child in self._index["parent", task["taskId"]] if operation.get("cancelChildren") else ():
            if child["status"] not in ENDED:
                self._workflows[child["taskId"]].request_cancel()
                self._change(child)

    def _change(self, task: Object, **changes: object) -> None:
        task.update(changes)
        if self._rules:
            self._rules.changed(task)

    def _task(self, task_id: str) -> Object:
        if task_id not in self._tasks:
            raise BatonError(f"there is no task {task_id}", code="not_found")
        return self._tasks[task_id]

    def _workflow(self, task_id: str, token: str = "") -> StoredWorkflow:
        task = self._task(task_id)
        if token and (task["status"], task["token"]) != ("RUNNING", token):
            raise ClaimLost("this attempt no longer holds its task")
        return self._workflows[task_id]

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
                self._tasks[task["taskId"]], self._workflows[task["taskId"]] = task, StoredWorkflow(task)
                if "parent" in task:
                    self._index["parent", task["parent"]].append(task)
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
        if self._rules:
            return self._rules.show(self._task(task_id))
        return self._task(task_id) | {"childrenOpen": sum(child["status"] not in ENDED for child in self._index["parent", task_id])}

    async def news(self, waiter: Waiter, task_id: str, cursor: str, deadline: float) -> tuple[Object, Object]:
        """The last progress stays in sight, as for a follower that was there in time."""
        task = self._task(task_id) | await self.outcome(waiter, task_id)
        pieces = self._output.get(task_id, [])[int(cursor or 0):]
        if cursor and not pieces and all(other["status"] != "RUNNING" for other in list(self._tasks.values())):
            await self.info(waiter, task_id, deadline)  # It raises if only drain() could end the wait.
        return task, {"pieces": pieces, "cursor": str(int(cursor or 0) + len(pieces)), "more": False}

    async def max_tasks(self, waiter: Waiter, queue: str) -> int:
        return 0

    async def workflow(self, waiter: Waiter, task_id: str, token: str = "") -> Object:
        stored, task = self._workflow(task_id, token), self._tasks[task_id]
        defaults = _DEFAULT_BACKOFF | {"redrives": 0, "forced": False, "onUncertain": "retry"}
        settings = {name: task.get(name, default) for name, default in defaults.items()}
        settings["attempts"] = task.get("maxAttempts", _DEFAULT_FAILURES_MAX)
        return stored.show(has_ended=task["status"] in ("SUCCESS", "CANCELLED")) | settings

    async def checkpoint_from(self, waiter: Waiter, task_id: str, offset: int, token: str = "") -> bytes:
        return self._workflow(task_id, token).read(offset)

    async def signal(self, waiter: Waiter, task_id: str, name: str, value: object) -> bool:
        if (await self.outcome(waiter, task_id))["status"] in ("SUCCESS", "CANCELLED"):
            raise BatonError(f"task {task_id} has ended, so it takes no signal", code="conflict")
        counts = self._workflows[task_id].signal(name, value)
        self._change(self._tasks[task_id])
        return counts

    async def message(self, waiter: Waiter, task_id: str, name: str, value: bytes, message_id: str, starts: bool = False) -> None:
        stored, task = self._workflow(task_id), self._tasks[task_id]
        if stored.has_had(message_id):
            return
        if task["status"] in ("RETURNED", "SUCCESS", "CANCELLED") or (starts and stored.is_cancel_requested):
            if starts and task in (keyed := self._index["requestId", task["queue"], repr(task.get("requestId"))]):
                keyed.remove(task)
            raise BatonError(f"task {task_id} is ending or has ended, so it takes no message", code="conflict")
        stored.add_message(name, value, message_id, starts)
        self._change(task)

    async def request_cancel(self, waiter: Waiter, task_id: str) -> None:
        if (await self.outcome(waiter, task_id))["status"] in ("SUCCESS", "FAILED"):
            raise BatonError(f"task {task_id} has already ended", code="conflict")
        self._workflows[task_id].request_cancel()
        self._change(self._tasks[task_id])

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
        saved: Future[int] = Future()
        try:
            stored = self._workflow(claim.task_id, claim.token if "keep" in operation else "")
            self._save(self._tasks[claim.task_id], operation)
            saved.set_result(stored.news)
        except BatonError as error:
            saved.set_exception(error)
        return saved
