"""The cluster's rules for `app.testing(strict=True)`: what it refuses, which task runs next, and what it shows of a task."""

import re
import time
from collections.abc import Callable, Iterator
from datetime import datetime

from .errors import BatonError, invalid
from .sending.backend import ENDED
from .values import MIB, Object

_COUNTS = {"priority": 10, "maxAttempts": 1000, "maxExpiries": 1000, "maxTotalAttempts": 1000, "fairWeight": 100}
_TEXTS = {"queue": r"(?!\.\.?$)[\w.:/+-]{1,200}", "labels": r"[\w.:/+=-]{1,100}", "after": r"\d+", "onFailed": "fail|ignore|wait",
          **dict.fromkeys(["requestId", "orderKey", "latest", "fairKey"], ".{1,200}"), "taskType": ".{,200}", "taskName": ".{,200}"}
_STATES = {"RUNNING": "claimed", "SUCCESS": "done", "FAILED": "dead", "CANCELLED": "cancelled"}
_SHOWN = ("taskId status state queue taskType taskName orderKey fairKey parent failures reason result resultType replacedBy "
          "progress signals logs").split()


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


class Rules:
    """Its clock moves only when no task is ready, so delays decide the order and take no time."""

    def __init__(self, tasks: dict[str, Object], is_due: Callable[[Object], bool]) -> None:
        self._tasks, self._is_due, self._now = tasks, is_due, 0.0

    def refusal_of(self, task: Object) -> BatonError | None:
        if mistake := next(_mistakes_in(task), None):
            return invalid(mistake)
        if len(task["payload"].encode()) > MIB or sum(len(f"{name}{value}".encode()) for name, value in task["headers"].items()) > 16384:
            return BatonError("a task may have 1 MiB of arguments and 16 KiB of headers", code="too_large")
        if not self._tasks.keys() >= {*task.get("after", ())}:
            return BatonError("it runs after a task that does not exist", code="not_found")
        is_full = "parent" in task and self._open_children(task["parent"]) >= 1024
        return BatonError("its parent has 1,024 unfinished children, which is the limit", code="too_large") if is_full else None

    def delay(self, task: Object, delay: float | None = None) -> None:
        """Without a number, the task's options decide."""
        if delay is None:
            delay = datetime.fromisoformat(task["runAt"]).timestamp() - time.time() if "runAt" in task else task.get("delay", 0)
        task["dueAt"] = self._now + delay

    def round(self, may_run: Callable[[Object], bool]) -> Iterator[Object]:
        """Yields the task that runs next, as many times as there are unfinished tasks."""
        for _ in [task for task in self._tasks.values() if task["status"] not in ENDED]:
            self._settle()
            if not (waiting := [task for task in self._tasks.values() if may_run(task) and task["state"] in ("ready", "delayed")]):
                return
            task = min(waiting, key=lambda task: (max(task["dueAt"], self._now), -int(task.get("priority", 5))))
            self._now = max(task["dueAt"], self._now)
            yield task

    def show(self, task: Object) -> Object:
        self._settle()
        info = {name: task[name] for name in _SHOWN if name in task and not (name == "progress" and task["status"] in ENDED)}
        if task["status"] in _STATES:
            info["state"] = _STATES[task["status"]]
        else:
            info["status"] = "PENDING" if task["state"] == "ready" else "SCHEDULED"
            info |= {"waitsFor": {"signal": task["waitsFor"]["signal"]}} if "signal" in task.get("waitsFor", ()) else {}
        info["attempts"] = task.get("attempts", 0) - ("waitsFor" in task)  # An attempt that ends by waiting does not count.
        return {**info, "priority": int(task.get("priority", 5)), "childrenOpen": self._open_children(task["taskId"])}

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

    def _open_children(self, task_id: str) -> int:
        return sum(task.get("parent") == task_id and task["status"] not in ENDED for task in self._tasks.values())

    def _settle(self) -> None:
        """Gives each task its state, and ends those whose dependencies or children decide that."""
        while True:
            keys: set[tuple[str, object]] = set()
            if not [task for task in self._tasks.values() if task["status"] not in ENDED and self._ends(task, keys)]:
                return

    def _ends(self, task: Object, keys: set[tuple[str, object]]) -> bool:
        """`keys` collects the ordering keys of the unfinished tasks."""
        returned, policy = task["status"] == "RETURNED", task.get("onFailed", "fail")
        awaited = [child for child in self._tasks.values() if child.get("parent") == task["taskId"]
                   and not (child.get("awaited") or child.get("discarded"))] if returned else self._dependencies(task)
        missing = [other for other in awaited if other["status"] != "SUCCESS" and not (other["status"] in ENDED and policy == "ignore")]
        if policy == "fail" and (failed := [other["taskId"] for other in missing if other["status"] in ENDED]):
            reason = "one of its children failed" if returned else f"it was to run after task {failed[0]}, which failed"
            task.update(status="FAILED", reason=reason)
        elif returned and not missing:
            task["status"] = "SUCCESS"
        is_due = self._is_due(task)
        key, parent = (task["queue"], task.get("latest", task.get("orderKey"))), self._tasks.get(task.get("parent", ""), {})
        if task.get("withCompletion") and (parent["status"], parent["token"]) == ("RUNNING", task["parentToken"]):
            task["state"] = "pending"
        elif missing or (key[1] and key in keys) or not (is_due or "delay" in task.get("waitsFor", ())):
            task["state"] = "blocked"
        else:
            task["state"] = "ready" if is_due and task["dueAt"] <= self._now else "delayed"
        keys.add(key)
        return task["status"] in ENDED
