"""The stand-in for a cluster under `app.testing()`: keeps tasks, and answers what the app asks. A `Recorder` also runs them."""

import itertools
import json
import math
import os
from collections import defaultdict
from collections.abc import Sequence
from typing import Any

from .errors import BatonError, ClaimLost, TimeoutError, invalid
from .sending.backend import ENDED, Backend
from .sending.call import Call
from .stored_workflow import StoredWorkflow
from .strict import Clock, Rules
from .topic import Event, to_event
from .transport.cluster import Cluster
from .transport.waiting import Waiter
from .values import Object

DEFAULT_FAILURES_MAX = 5
DEFAULT_BACKOFF = {"backoffMin": 1, "backoffMax": 300}


class StandIn(Backend):
    def __init__(self, cluster: Cluster, strict: bool) -> None:
        super().__init__(cluster)
        self.sent: list[Call[Any]] = []
        self.published: list[Event] = []
        self._tasks: dict[str, Object] = {}
        self._workflows: dict[str, StoredWorkflow] = {}
        self._index = defaultdict[tuple[str, ...], list[Object]](list)  # By key, `latest`, parent, and the attempt that has spawned them.
        self._output: dict[str, list[Object]] = {}
        self._clock = Clock()
        self._rules = Rules(self._tasks, self._is_due, self._clock) if strict else None
        self._numbers = map(str, itertools.count(1))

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
        defaults = DEFAULT_BACKOFF | {"redrives": 0, "forced": False, "onUncertain": "retry"}
        settings = {name: task.get(name, default) for name, default in defaults.items()}
        settings["attempts"] = task.get("maxAttempts", DEFAULT_FAILURES_MAX)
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

    async def list_tasks(self, waiter: Waiter, query: Object) -> Object:
        raise invalid("app.tasks() needs a server, and app.testing() has none: look at the recorder's `sent`, or use dev_cluster()")

    async def publish(self, waiter: Waiter, topic: str, event: Object) -> int:
        offset = 1 + sum(earlier.topic == topic for earlier in self.published)
        self.published.append(to_event(topic, dict(event, offset=offset)))
        return offset

    async def request(self, waiter: Waiter, method: str, path: str, body: Object | None = None) -> Object:
        raise invalid("under app.testing(), a topic only records what is published, and no schedule is set: use dev_cluster() for the rest")
