"""Tasks in the place where the worker looks first."""
import os
import sys
import threading

from baton_client import Postpone, current_job
from django.db import connection
from django.tasks import task

from .models import Customer


class OutOfStock(Exception):
    pass


@task
def echo(*args, **kwargs):
    return args, kwargs


@task(takes_context=True)
def flaky(context, failures, message="none left"):
    print("looking for stock", end="")
    if context.attempt <= failures:
        raise OutOfStock(f"{context.attempt}: {message}")
    result = context.task_result
    return result.id, result.status, result.worker_ids, len(result.errors)


@task(takes_context=True)
def postponed(context):
    if not current_job().checkpoint:
        current_job().save(True)
        raise Postpone(0)
    return context.attempt


@task
def forward():
    return echo.using(backend="impatient").enqueue().id


@task
def misbehave(how):
    return {"hang": threading.Event().wait, "crash": lambda: os._exit(3), "set": set, "large": lambda: "x" * 2**20}[how]()


@task(takes_context=True)
def hang_once(context):
    if context.attempt == 1:
        threading.Event().wait()


@task
def session():
    with connection.cursor() as cursor:
        return cursor.execute("SELECT pg_backend_pid()").fetchone()[0]


@task(takes_context=True)
async def create_customer(context, name):
    return (await Customer.objects.acreate(name=name)).pk, context.task_result.id == current_job().id


@task
def surroundings():
    return {"prepared": hasattr(sys, "is_prepared"), "PYTHONPATH": os.environ.get("PYTHONPATH"), "headers": current_job().headers}
