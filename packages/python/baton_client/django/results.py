"""Converts between Django's TaskResult and a task's payload, history and log."""

import re
from datetime import datetime
from itertools import groupby
from typing import Any

from django.conf import settings
from django.tasks import Task, TaskResult, TaskResultStatus
from django.tasks.base import TaskError
from django.utils import timezone

from ..errors import from_problem
from ..sending.backend import Backend
from ..sending.run import result_of
from ..values import Object

_PAGES_MAX = 64
_TASK_FAILED, _TASK_CANCELLED = "baton_client.TaskFailed", "baton_client.TaskCancelled"
_FAILED_STATES = {"dead": _TASK_FAILED, "quarantined": _TASK_FAILED, "cancelled": _TASK_CANCELLED}
_STATUSES = {"claimed": TaskResultStatus.RUNNING, "done": TaskResultStatus.SUCCESSFUL,
             **dict.fromkeys(_FAILED_STATES, TaskResultStatus.FAILED)}
# The worker logs this line just before a traceback, for which the reason of a failure is too short.
ERROR_MARK = "[baton: claim {token} raised {path}]"
_ERROR_MARKS = re.compile(r"\[baton: claim (\d+) raised (\S+)\]\n")


def local_time(text: str | None) -> datetime | None:
    if not text:
        return None
    time = datetime.fromisoformat(text)
    return time if settings.USE_TZ else timezone.make_naive(time, timezone.get_default_timezone())


def update(result: TaskResult, **fields: Any) -> None:
    """A TaskResult is frozen. Django's own back ends change it in this way."""
    for name, value in fields.items():
        object.__setattr__(result, name, value)


def new_result(task: Task, alias: str, result_id: str, queue: str, payload: Object, enqueued_at: datetime | None) -> TaskResult:
    """Raises ValueError, TypeError or InvalidTask if the payload does not fit, which happens if another program has sent it."""
    args, kwargs = payload.get("args", []), payload.get("kwargs", {})
    if payload.keys() - {"args", "kwargs", "priority", "run_after"} or not isinstance(args, list) or not isinstance(kwargs, dict):
        raise ValueError('the payload of a Django task must look like {"args": [7], "kwargs": {"lang": "en"}}')
    task = task.using(backend=alias, queue_name=queue, priority=payload.get("priority"), run_after=local_time(payload.get("run_after")))
    return TaskResult(task=task, id=result_id, status=TaskResultStatus.READY, enqueued_at=enqueued_at, started_at=None, finished_at=None,
                      last_attempted_at=None, args=args, kwargs=kwargs, backend=alias, errors=[], worker_ids=[])


def error_without_exception(reason: str, state: str = "dead") -> TaskError:
    path = _FAILED_STATES.get(state, _TASK_FAILED)
    return TaskError(exception_class_path=path, traceback=f"{path}: {reason}\n")


def _logged_errors(cluster: Backend, task_id: str) -> dict[str, TaskError]:
    """Returns the exceptions by the tokens of their claims."""
    errors = {}
    for _, pieces in groupby(cluster.read_pages(f"/tasks/{task_id}/logs", "pieces", _PAGES_MAX), lambda piece: piece.get("attempt")):
        parts = _ERROR_MARKS.split("".join(piece.get("text", "") for piece in pieces))
        for token, path, traceback in zip(parts[1::3], parts[2::3], parts[3::3]):
            errors[token] = TaskError(exception_class_path=path, traceback=traceback)
    return errors


def add_history(result: TaskResult, cluster: Backend, task_id: str) -> None:
    """Fills in the times, the errors, and the names in `worker_ids`, which must already have an item for each attempt."""
    failures: list[Object] = []
    for change in cluster.read_pages(f"/tasks/{task_id}/history", "events", _PAGES_MAX, limit=1000):
        time = local_time(change.get("time"))
        if change["cause"] == "redriven":  # The attempts count from 1 again.
            failures.clear()
            update(result, started_at=None, last_attempted_at=None)
        if change.get("from") == change.get("to") or change.get("attempt", 0) > result.attempts:
            continue
        if change["cause"] == "granted" and change.get("attempt"):
            result.worker_ids[change["attempt"] - 1] = change.get("worker", "")
            update(result, started_at=result.started_at or time, last_attempted_at=time)
        elif change.get("to") in _FAILED_STATES or change["cause"] in ("nack", "attempt_timeout"):
            failures.append(change)
        if result.is_finished and _STATUSES.get(change.get("to", "")) == result.status:
            update(result, finished_at=time)
    logged = _logged_errors(cluster, task_id) if failures else {}
    result.errors.extend(logged.pop(each.get("token", ""), None) or error_without_exception(each.get("reason", each["cause"]), each["to"])
                         for each in failures)


def add_outcome(result: TaskResult, cluster: Backend, info: Object) -> None:
    """`info` is the task as the REST API shows it."""
    if "resultError" in info:
        raise from_problem(info["resultError"])
    update(result, status=_STATUSES.get(info["state"], TaskResultStatus.READY), worker_ids=[""] * info["attempts"],
           _return_value=result_of(info))
    if result.attempts or result.is_finished:
        add_history(result, cluster, info["taskId"])
    if result.status == TaskResultStatus.FAILED and not result.errors:  # The history is no longer kept.
        result.errors.append(error_without_exception(info.get("reason", info["state"]), info["state"]))
