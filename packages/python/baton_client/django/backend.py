"""The class that Django's setting TASKS names. It enqueues tasks and finds their results."""

import json
import math
import re
import uuid
from collections.abc import Mapping, Sequence
from datetime import datetime, timedelta
from functools import cached_property
from typing import Any

from django.core import checks
from django.core.exceptions import ImproperlyConfigured
from django.db import ProgrammingError, connections
from django.tasks import Task, TaskResult, TaskResultStatus
from django.tasks.backends.base import BaseTaskBackend
from django.tasks.exceptions import InvalidTask, TaskResultDoesNotExist
from django.tasks.signals import task_enqueued
from django.utils import timezone
from django.utils.json import normalize_json

from ..app import App
from ..errors import BatonError
from ..running.handler import ENQUEUED_HEADER
from ..sending.task import Task as BatonTask
from ..values import Object, timestamp, utf8
from .discovery import find_task
from .options import Options
from .results import add_outcome, error_without_exception, local_time, new_result, update

_QUEUE = r"[A-Za-z0-9_.:/+-]{1,200}"
_QUEUE_RULE = "the name of a queue must have 1 to 200 of the characters A-Z a-z 0-9 - _ . : / +"
_SEARCH_PAGES_MAX = 4096  # The cluster looks at about 260,000 tasks for a page.
_ROW_OF_OUTBOX = """
    SELECT options ->> 'taskType', payload, to_json(enqueued_at), options -> 'headers' ->> %(header)s, NULL
    FROM baton.outbox WHERE key = %(key)s AND queue = %(queue)s
    UNION ALL
    SELECT options ->> 'taskType', payload, to_json(enqueued_at), options -> 'headers' ->> %(header)s, reason
    FROM baton.outbox_refused WHERE key = %(key)s AND queue = %(queue)s
    LIMIT 1"""
# Django makes a back end for each thread and each async request. They share one app, with its connections and hooks.
_shared: dict[tuple[str, str], Options] = {}


def _priority(of_django: int) -> int:
    """Maps -100..100 to 1..10. Only Django's default becomes Baton's default, so that 1 runs before it and -1 after it."""
    return 5 + (math.ceil(of_django / 20) if of_django > 0 else math.floor(of_django / 25))


class Backend(BaseTaskBackend):  # type: ignore[misc]
    """The id of a result is the task's id, or KEY@QUEUE if the task goes through the outbox."""
    supports_defer = supports_async_task = supports_get_result = supports_priority = True

    @cached_property
    def checked_options(self) -> Options:
        key = self.alias, repr(self.options)
        return _shared.get(key) or _shared.setdefault(key, Options(self.options))

    @property
    def app(self) -> App:
        """The app that sends and runs the tasks."""
        return self.checked_options.app

    def check(self, **kwargs: Any) -> list[checks.CheckMessage]:
        where = f"TASKS[{self.alias!r}]"
        errors = [checks.Error(f"{queue!r} is in QUEUES, but {_QUEUE_RULE}", obj=where, id="baton_client.E002")
                  for queue in sorted(self.queues) if not re.fullmatch(_QUEUE, queue)]
        try:
            Options(self.options)
        except ImproperlyConfigured as error:
            errors.append(checks.Error(str(error), obj=where, id="baton_client.E001"))
        return errors

    def validate_task(self, task: Task) -> None:
        super().validate_task(task)
        if not re.fullmatch(_QUEUE, task.queue_name):
            raise InvalidTask(f"{task.queue_name!r} cannot be used: {_QUEUE_RULE}")
        if len(utf8(task.module_path)) > 200:
            raise InvalidTask(f"the path {task.module_path!r} has more than 200 bytes")

    def enqueue(self, task: Task, args: Sequence[object], kwargs: Mapping[str, object]) -> TaskResult:
        self.validate_task(task)
        payload = normalize_json({"args": args, "kwargs": kwargs, "priority": task.priority})
        options: Object = {**self.checked_options.of_tasks, "queue": task.queue_name, "priority": _priority(task.priority)}
        options["headers"] = {ENQUEUED_HEADER: (now := timestamp(datetime.now().astimezone()))}
        if time := task.run_after:
            time = time if timezone.is_aware(time) else timezone.make_aware(time, timezone.get_default_timezone())
            payload["run_after"] = time.isoformat()
            options["at"] = time.astimezone(timezone.get_fixed_timezone(0)) + timedelta(microseconds=999)  # It is cut to milliseconds.
        if outbox := self.checked_options.outbox:
            key = str(uuid.uuid4())
            options.update(tx=connections[outbox], key=key, title=f"{task.name[:40]} {key}")
        sender: BatonTask[..., Any] = BatonTask(self.app.internals.sender, lambda **payload: None, task.module_path, options)
        try:
            run = sender.send(**payload)
        except ProgrammingError as error:
            error.add_note("The option outbox needs `baton outbox init` on this database, and a role that may use the schema baton.")
            raise
        result_id = run.id or f"{run.key}@{run.queue}"
        result = new_result(task, self.alias, result_id, task.queue_name, payload, local_time(now))
        task_enqueued.send(type(self), task_result=result)
        return result

    def get_result(self, result_id: str) -> TaskResult:
        result_id, result = str(result_id), None
        try:
            if re.fullmatch("[0-9]{1,20}", result_id):
                result = self._by_id(result_id, result_id)
            elif re.fullmatch(f"[!-~]{{1,200}}@{_QUEUE}", result_id):
                # The relay may create the task and delete its row between the first two looks.
                result = self._by_key(result_id) or self._in_outbox(result_id) or self._by_key(result_id) or self._by_name(result_id)
        except BatonError as error:
            if error.code != "not_found":
                raise
        if not result:
            raise TaskResultDoesNotExist(f"there is no task {result_id!r}, or it is no longer kept")
        return result

    def _by_id(self, result_id: str, task_id: str) -> TaskResult | None:
        cluster = self.app.internals.sender.backend
        if not 0 < int(task_id) < 2**64 or "queue" not in (info := cluster.read(f"/tasks/{task_id}", logs="false")):
            return None
        task = self._task_of(result_id, info.get("taskType", ""))
        if not info["payloadKept"]:
            raise TaskResultDoesNotExist(f"the arguments of task {result_id} were not kept. For later tasks, run "
                                         f"`baton queue set {info['queue']} --keep all`")
        payload = cluster.read(f"/tasks/{task_id}/payload") if info["payloadBytes"] else {}
        headers = cluster.read(f"/tasks/{task_id}/headers").get("headers", {})
        result = self._new_result(task, result_id, info["queue"], payload, headers.get(ENQUEUED_HEADER, info.get("createdAt")))
        add_outcome(result, cluster, info)
        return result

    def _by_key(self, result_id: str) -> TaskResult | None:
        key, _, queue = result_id.rpartition("@")
        run = self.app.find(queue, key)
        return self._by_id(result_id, run.id) if run else None

    def _by_name(self, result_id: str) -> TaskResult | None:
        """Searches for a task whose key the queue has forgotten. A copy of the task has the same name."""
        key, _, queue = result_id.rpartition("@")
        if not re.fullmatch("[0-9a-f-]{36}", key):
            return None
        named = self.app.internals.sender.backend.read_pages("/tasks", "tasks", _SEARCH_PAGES_MAX, queue=queue, name=key)
        return next((self._by_id(result_id, task["taskId"]) for task in named if "retryOf" not in task), None)

    def _in_outbox(self, result_id: str) -> TaskResult | None:
        if not self.checked_options.outbox:
            return None
        key, _, queue = result_id.rpartition("@")
        with connections[self.checked_options.outbox].cursor() as cursor:
            cursor.execute(_ROW_OF_OUTBOX, {"key": key, "queue": queue, "header": ENQUEUED_HEADER})
            if not (row := cursor.fetchone()):
                return None
        path, payload, written_at, given, refusal = row
        task = self._task_of(result_id, path)
        result = self._new_result(task, result_id, queue, json.loads(bytes(payload) or b"{}"), given or written_at)
        if refusal is not None:
            update(result, status=TaskResultStatus.FAILED, errors=[error_without_exception(refusal)])
        return result

    def _task_of(self, result_id: str, path: str) -> Task:
        if task := find_task(path, self.checked_options.imports):
            return task
        raise TaskResultDoesNotExist(f"task {result_id} has the type {path!r}, which is not a task of this project")

    def _new_result(self, task: Task, result_id: str, queue: str, payload: Object, enqueued_at: str | None) -> TaskResult:
        try:
            return new_result(task, self.alias, result_id, queue, payload, local_time(enqueued_at))
        except (ValueError, TypeError, InvalidTask) as error:
            raise TaskResultDoesNotExist(f"task {result_id} does not belong to this back end: {error}") from None
