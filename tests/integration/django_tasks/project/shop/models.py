"""The shop's customers, and a record of the signals that any process has received."""
import os
import sys

from django.db import models
from django.dispatch import receiver
from django.tasks import task_backends
from django.tasks.signals import task_enqueued, task_finished, task_started

SIGNALS = {task_enqueued: "enqueued", task_started: "started", task_finished: "finished"}


class Customer(models.Model):
    name = models.TextField()


class Heard(models.Model):
    result = models.TextField()
    what = models.TextField()


@receiver(list(SIGNALS))
def record(signal, sender, task_result, **_):
    Heard.objects.create(result=task_result.id, what=f"{sender.__name__} {SIGNALS[signal]} {task_result.status} {sys.exception()}")
    if signal is not task_enqueued and task_result.args == ["upset the receiver"]:
        raise RuntimeError("the receiver has a bug")


if "SHOP_HOOK" in os.environ:
    @task_backends["anywhere"].app.on_last_failure
    def bury(job, error):
        Heard.objects.create(result=job.id, what=f"hook {job.arguments['args']} {type(error).__name__}")
