"""`manage.py baton_worker`: the package's worker, with the project's tasks as its handlers."""

import json
import os
import sys
from argparse import ArgumentParser, Namespace
from contextlib import suppress
from typing import Any
from urllib.parse import quote

from django.core.management import BaseCommand, CommandError
from django.db import connections
from django.tasks import task_backends

from ....errors import BatonError
from ....runner import load
from ....transport.waiting import BLOCKING, block
from ....worker.command import add_flags, check_flags, run_worker
from ....worker.reloading import watch
from ...backend import Backend
from ...discovery import discover_tasks

_RUNNER = "baton_client.django.worker"


class Command(BaseCommand):  # type: ignore[misc]
    help = "Runs the tasks that were enqueued in Baton."
    _command: list[str] = []

    def run_from_argv(self, argv: list[str]) -> None:
        if _RUNNER not in sys.modules:  # Otherwise a child process is running manage.py only to be prepared by it.
            self._command = [os.path.abspath(sys.argv[0]), *argv[1:]] if os.path.isfile(sys.argv[0]) else []
            super().run_from_argv(argv)

    def add_arguments(self, parser: ArgumentParser) -> None:
        self._parser = parser
        parser.add_argument("--backend", metavar="ALIAS", default="default", help="an entry of the setting TASKS (default: default)")
        add_flags(parser, default_queues="the back end's QUEUES")

    def handle(self, **options: Any) -> None:
        flags = Namespace(app=f"{_RUNNER}:app", **options)
        check_flags(self._parser, flags)
        if flags.reload and watch():
            return
        if flags.backend not in task_backends or not isinstance(backend := task_backends[flags.backend], Backend):
            raise CommandError(f"TASKS[{flags.backend!r}] must have the BACKEND 'baton_client.django.Backend'")
        if not (tasks := discover_tasks(backend.checked_options.imports)):
            raise CommandError("the project has no tasks: put them into an application's tasks.py, or use the option imports")
        if backend.queues and (unknown := set(flags.queue) - backend.queues):
            raise CommandError(f"the queue {min(unknown)!r} is not in the back end's QUEUES")
        flags.queue = flags.queue or sorted(backend.queues or {task.queue_name for task in tasks.values()})
        with suppress(BatonError):  # The worker reports such problems itself, and waits for a cluster that is down.
            for queue in flags.queue:
                if not _keeps_payloads(backend, queue):
                    self.stderr.write(f"warning: the queue {queue} may not keep results. Run `baton queue set {queue} --keep all`")
        connections.close_all()
        # A child process needs this path to find the package. It then restores the variable for the programs that tasks start.
        given = {"backend": flags.backend, "worker": flags.name, "command": [] if flags.single_process else self._command,
                 "environment": {name: value for name, value in os.environ.items() if name == "PYTHONPATH"}}
        os.environ.update(BATON_DJANGO=json.dumps(given), PYTHONPATH=os.pathsep.join(map(str, sys.path)))
        try:
            run_worker(flags, load)
        except BatonError as error:
            raise CommandError(f"{error.code}: {error}") from None


def _keeps_payloads(backend: Backend, queue: str) -> bool:
    cluster = backend.app.internals.sender.backend.cluster
    try:
        shown = block(cluster.try_once(BLOCKING, cluster.current, "GET", f"/queues/{quote(queue, safe='')}", b"", timeout=5))
    except BatonError as error:
        if error.code != "not_found":
            raise
        return queue == "default"  # Whether another new queue keeps small payloads depends on the cluster's past.
    settings = shown["settings"]
    return bool(settings["keep"] == "all" or (settings["keep"] == "results" and settings.get("keepPayloadBytes")))
