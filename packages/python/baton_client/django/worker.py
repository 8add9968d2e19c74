"""The module that the processes of `manage.py baton_worker` import. It sets Django up, and gives `app` a handler for each task."""

import json
import logging
import os
import runpy
import sys
import traceback
from contextlib import suppress
from functools import partial

import django
from django import db
from django.apps import apps
from django.tasks import Task, TaskContext, TaskResult, TaskResultStatus, task_backends
from django.tasks.base import TaskError
from django.tasks.exceptions import InvalidTask
from django.tasks.signals import task_finished, task_started
from django.utils import timezone
from django.utils.json import normalize_json

from ..endings import GiveUp, Postpone, Suspended, decisive
from ..errors import BatonError
from ..running.claim import Claim
from ..running.context import running_context
from ..running.handler import ENQUEUED_HEADER, Handler, arguments_of
from ..sending.handler_sends import postpones_for_memory
from ..sending.task import to_fields
from ..values import MIB, encode
from .discovery import discover_tasks
from .results import ERROR_MARK, add_history, local_time, new_result, update

_given = json.loads(os.environ.pop("BATON_DJANGO"))
os.environ.pop("PYTHONPATH")
os.environ.update(_given["environment"])
if _given["command"]:  # manage.py may prepare the process, as django-configurations does. The command itself then does nothing.
    sys.argv = _given["command"]
    try:
        runpy.run_path(sys.argv[0], run_name="__main__")
    except SystemExit as end:
        if end.code:
            raise
if not apps.ready:
    django.setup()
backend = task_backends[_given["backend"]]
app = backend.app


def _running_result(task: Task, claim: Claim) -> TaskResult:
    result_id = f"{claim.request_id}@{claim.queue}" if claim.request_id else claim.task_id
    try:
        enqueued_at = local_time(claim.headers.get(ENQUEUED_HEADER, claim.created_at))
        result = new_result(task, backend.alias, result_id, claim.queue, arguments_of(claim), enqueued_at)
    except (ValueError, TypeError, InvalidTask) as error:
        raise GiveUp(str(error)) from None
    update(result, status=TaskResultStatus.RUNNING, worker_ids=[""] * claim.attempt)
    if claim.attempt > 1:
        with suppress(BatonError):  # A worker need not have the right `look`.
            add_history(result, app.internals.sender.backend, claim.task_id)
    result.worker_ids[-1], now = _given["worker"], timezone.now()
    update(result, started_at=result.started_at or now, last_attempted_at=now)
    return result


def _finish(result: TaskResult, status: TaskResultStatus) -> None:
    update(result, status=status, finished_at=timezone.now())
    db.close_old_connections()  # The task may have broken a connection that a receiver needs.
    task_finished.send_robust(type(backend), task_result=result)


def _call(task: Task, claim: Claim) -> object:
    result, attempt = _running_result(task, claim), running_context.get()
    assert attempt
    task_started.send_robust(type(backend), task_result=result)
    context, returned = [TaskContext(task_result=result)] if result.task.takes_context else [], False
    try:
        value = result.task.call(*context, *result.args, **result.kwargs)
        attempt.check_stop()
        returned = True
        value = normalize_json(value)
        encode(value, "the result", MIB)
    except BaseException as error:
        if attempt.stopped or isinstance(decisive(error), (Postpone, Suspended)) or postpones_for_memory(decisive(error)):
            raise
        path = f"{type(error).__module__}.{type(error).__qualname__}"
        result.errors.append(TaskError(exception_class_path=path, traceback=traceback.format_exc()))
        _finish(result, TaskResultStatus.FAILED)  # Receivers expect to be called while the exception is being handled.
        attempt.is_failure_logged = logging.getLogger("django.tasks").isEnabledFor(logging.ERROR)
        attempt.log(ERROR_MARK.format(token=attempt.claim.token, path=path))
        if returned:  # Another attempt would do the work again, and end in the same way.
            raise GiveUp(f"the return value cannot be stored: {error}") from error
        raise
    update(result, _return_value=value)
    _finish(result, TaskResultStatus.SUCCESSFUL)
    return value


# An async task gets a process or thread too. Django runs its queries there, so that no two tasks share a connection.
for name, found in discover_tasks(backend.checked_options.imports).items():
    app.internals.register(name, Handler(partial(_call, found), found.queue_name, is_async=False, keeps_result=True,
                                         defaults=to_fields(backend.checked_options.of_tasks), module=found.func.__module__))
db.connections.close_all()
