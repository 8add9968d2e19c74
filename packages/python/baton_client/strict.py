"""The cluster's rules for `app.testing(strict=True)`: what it refuses, which task runs next, and what it shows of a task."""

import re
import threading
import time
from collections import defaultdict, deque
from collections.abc import Callable, Iterator
from datetime import datetime
from heapq import heappop, heappush
from itertools import islice

from .errors import BatonError, invalid
from .sending.backend import ENDED
from .values import MIB, Object

_COUNTS = {"priority": 10, "maxAttempts": 1000, "maxExpiries": 1000, "maxTotalAttempts": 1000, "fairWeight": 100}
_TEXTS = {"queue": r"(?!\.\.?$)[\w.:/+-]{1,200}", "labels": r"[\w.:/+=-]{1,100}", "after": r"\d+", "onFailed": "fail|ignore|wait",
          **dict.fromkeys(["requestId", "orderKey", "latest", "fairKey"], ".{1,200}"), "taskType": ".{,200}", "taskName": ".{,200}"}
_STATES = {"RUNNING": "claimed", "SUCCESS": "done", "FAILED": "dead", "CANCELLED": "cancelled"}
_SHOWN = ("taskId status state queue taskType taskName orderKey fairKey parent failures reason result resultType replacedBy "
          "fingerprint progress signals logs").split()


def _mistakes_in(task: Object) -> Iterator[str]:
    for name, value in task.items():
        if name in _COUNTS and not (str(value).isdecimal() and 1 <= int(value) <= _COUNTS[name]):
            yield f"{name} must be a whole number from 1 to {_COUNTS[name]}"
        texts = value if isinstance(value, list) else [value]
        if name in _TEXTS and not all(re.fullmatch(_TEXTS[name].encode(), str(text).encode(), re.DOTALL) for text in texts):
            yield f"{name} is empty, is too long, or has a value that is not allowed: {value!r:.100}"
    after, headers = task.get("after", []), task["headers"]
    rules = {"a task may have 8 labels": len(task.get("labels", ())) > 8,
             "after may name 16 tasks, each once, and not the parent": len({*after} - {task.get("parent")}) < len(after) or len(after) > 16,
             "a task may have 64 headers": len(headers) > 64,
             "a header needs a name of 1 to 200 bytes, and a string as its value":
                 not all(0 < len(name.encode()) <= 200 and isinstance(value, str | None) for name, value in headers.items()),
             "the shortest backoff is longer than the longest": task.get("backoffMin", 0) > task.get("backoffMax", 0),
             "at excludes delay and max_delay": "runAt" in task and (task.get("delay") or task.get("maxDelay")),
             "with_completion needs a parent": task.get("withCompletion") and "parent" not in task}
    yield from (rule for rule, broken in rules.items() if broken)


class Clock:
    """It moves only when no task is ready, so delays decide the order and take no time."""

    def __init__(self) -> None:
        self.now = 0.0
        self.timers: list[tuple[float, int, str]] = []  # A heap of the ends, ids and tokens of suspended workflows. Some are outdated.


class Rules:
    """A task is looked at again only after a change to itself, to a child, or to a task that holds it up."""

    def __init__(self, tasks: dict[str, Object], is_due: Callable[[Object], bool], clock: Clock) -> None:
        self._tasks, self._is_due, self._clock = tasks, is_due, clock
        self.open_children = defaultdict[str, set[str]](set)
        self.deaths = deque[Object]()  # The tasks that a dependency or child has made dead, until drain() tells of them.
        self._failed_children = defaultdict[str, set[str]](set)
        self._held_up_by = defaultdict[str, set[str]](set)
        self._last_with_key: dict[tuple[str, str], Object] = {}
        self._ahead: dict[str, Object | None] = {}  # For each task, an earlier one with its ordering key.
        self._stale: list[tuple[int, int]] = []  # A heap of sweeps and ids. Each sweep settles tasks from the oldest to the newest.
        self._sweep = (0, 0)
        self._waiting: list[tuple[float, int, int]] = []  # A heap of starts, negated priorities and ids. Some are outdated.
        self._lock = threading.RLock()

    def refusal_of(self, task: Object) -> BatonError | None:
        if mistake := next(_mistakes_in(task), None):
            return invalid(mistake)
        if len(task["payload"].encode()) > MIB or sum(len(f"{name}{value}".encode()) for name, value in task["headers"].items()) > 16384:
            return BatonError("a task may have 1 MiB of arguments and 16 KiB of headers", code="too_large")
        if not self._tasks.keys() >= {*task.get("after", ())}:
            return BatonError("it runs after a task that does not exist", code="not_found")
        is_full = "parent" in task and len(self.open_children[task["parent"]]) >= 1024
        return BatonError("its parent has 1,024 unfinished children, which is the limit", code="too_large") if is_full else None

    def delay(self, task: Object, delay: float | None = None) -> None:
        """Without a number, the task's options decide."""
        if delay is None:
            delay = datetime.fromisoformat(task["runAt"]).timestamp() - time.time() if "runAt" in task else task.get("delay", 0)
        task["dueAt"] = self._clock.now + delay

    def add(self, task: Object) -> None:
        self.delay(task)
        if key := task.get("latest", task.get("orderKey")):
            self._ahead[task["taskId"]] = self._last_with_key.get((task["queue"], key))
            self._last_with_key[task["queue"], key] = task

    def changed(self, task: Object) -> None:
        """Must follow each change to a task, except for the start of an attempt."""
        task_id, parent = task["taskId"], task.get("parent", "")
        with self._lock:
            self._touch(task_id, *self._held_up_by.pop(task_id, ()))
            if parent in self._tasks:
                self._touch(parent)
            is_failed = task["status"] in ("FAILED", "CANCELLED") and not (task.get("awaited") or task.get("discarded"))
            for children, belongs in (self.open_children, task["status"] not in ENDED), (self._failed_children, is_failed):
                (children[parent].add if belongs else children[parent].discard)(task_id)

    def round(self, may_run: Callable[[Object], bool]) -> Iterator[Object]:
        """Yields the task that runs next, as many times as there are unfinished tasks."""
        self._touch(*(unfinished := [task["taskId"] for task in self._tasks.values() if task["status"] not in ENDED]))
        for _ in unfinished:
            self._settle()
            while self._waiting:
                if self._clock.timers and self._clock.timers[0][0] < self._waiting[0][0]:
                    return
                start, _, number = heappop(self._waiting)
                task = self._tasks[str(number)]
                if may_run(task) and task["state"] in ("ready", "delayed") and start == max(task["dueAt"], self._clock.now):
                    break
            else:
                return
            self._clock.now = start
            yield task
            self.changed(task)

    def show(self, task: Object) -> Object:
        self._touch(task["taskId"])  # The clock may have reached its start.
        self._settle()
        info = {name: task[name] for name in _SHOWN if name in task and not (name == "progress" and task["status"] in ENDED)}
        if task["status"] in _STATES:
            info["state"] = _STATES[task["status"]]
        else:
            info["status"] = "PENDING" if task["state"] == "ready" else "SCHEDULED"
            info |= {"waitsFor": {"signal": task["waitsFor"]["signal"]}} if "signal" in task.get("waitsFor", ()) else {}
        info["attempts"] = task.get("attempts", 0) - ("waitsFor" in task)  # An attempt that ends by waiting does not count.
        return {**info, "priority": int(task.get("priority", 5)), "childrenOpen": len(self.open_children[task["taskId"]])}

    def closes_circle(self, task: Object, old: Object) -> bool:
        """Tells whether the task runs after another one that waits for the task that it would replace."""
        awaited = list(self._dependencies(task))
        for other in awaited:
            awaited += [earlier for earlier in self._dependencies(other) if earlier not in awaited]
        return any(old in self._dependencies(other) for other in awaited)

    def _dependencies(self, task: Object) -> Iterator[Object]:
        """The tasks of `after`, or their replacements. A task does not wait for one that it has replaced."""
        for other in map(self._tasks.__getitem__, task.get("after", ())):
            while "replacedBy" in other and other is not task:
                other = self._tasks[other["replacedBy"]]
            if other is not task:
                yield other

    def _touch(self, *task_ids: str) -> None:
        sweep, reached = self._sweep
        for number in map(int, task_ids):
            heappush(self._stale, (sweep + (number <= reached), number))

    def _settle(self) -> None:
        """Gives the stale tasks their states, and ends those whose dependencies or children decide that."""
        with self._lock:
            while self._stale:
                self._sweep = heappop(self._stale)
                if (task := self._tasks[str(self._sweep[1])])["status"] not in ENDED:
                    self._update(task)
            self._sweep = (0, 0)

    def _deciding_children(self, task_id: str) -> list[Object]:
        """One failed and one unfinished child stand for all."""
        unfinished = (child for child in self.open_children[task_id] if not self._tasks[child].get("awaited"))
        return [self._tasks[child] for children in (self._failed_children[task_id], unfinished) for child in islice(children, 1)]

    def _update(self, task: Object) -> None:
        task_id, returned, policy = task["taskId"], task["status"] == "RETURNED", task.get("onFailed", "fail")
        while (ahead := self._ahead.get(task_id)) and ahead["status"] in ENDED:
            self._ahead[task_id] = self._ahead[ahead["taskId"]]
        awaited = self._deciding_children(task_id) if returned else self._dependencies(task)
        missing = [other for other in awaited if other["status"] != "SUCCESS" and not (other["status"] in ENDED and policy == "ignore")]
        if policy == "fail" and (failed := [other["taskId"] for other in missing if other["status"] in ENDED]):
            reason = "one of its children failed" if returned else f"it was to run after task {failed[0]}, which failed"
            task.update(status="FAILED", reason=reason)
            self.deaths.append(task)
        elif returned and not missing:
            task["status"] = "SUCCESS"
        if task["status"] in ENDED:
            return self.changed(task)
        is_due, parent = self._is_due(task), self._tasks.get(task.get("parent", ""), {})
        if task.get("withCompletion") and (parent["status"], parent["token"]) == ("RUNNING", task["parentToken"]):
            task["state"] = "pending"
            missing.append(parent)
        elif missing or ahead or not (is_due or "delay" in task.get("waitsFor", ())):
            task["state"] = "blocked"
        else:
            task["state"] = "ready" if is_due and task["dueAt"] <= self._clock.now else "delayed"
            heappush(self._waiting, (max(task["dueAt"], self._clock.now), -int(task.get("priority", 5)), int(task_id)))
        for other in filter(None, [*missing, ahead]):
            self._held_up_by[other["taskId"]].add(task_id)
