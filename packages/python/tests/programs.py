"""Small apps that a test writes and gives to a worker. Their handlers tell what happens through a journal."""

import contextlib
import json
import textwrap
from pathlib import Path

from support import PATIENCE, raises, wait_for

HEAD = '''
import asyncio, contextvars, json, logging, os, signal, subprocess, sys, threading, time
from pathlib import Path
from baton_client import *

def note(*words):
    with open("journal", "a") as journal:
        journal.write(json.dumps(words) + "\\n")

def wait_until(name):
    while not Path(name).exists():
        time.sleep(0.01)

app = App(task_logs=not Path("no-logs").exists())
task = app.task(queue=os.environ["SAMPLE_QUEUE"], attempts=1, backoff=0)
pid = task(name="pid")(lambda: os.getpid())
'''
# Like an error tracker, this handler delivers its records only when the process exits in good order.
TRACKER = '''
class Tracker(logging.Handler):
    records = []
    def emit(self, record):
        self.records.append(["error", record.getMessage(), logging.Formatter().formatException(record.exc_info or (None,) * 3)])
    def flush(self):
        while self.records:
            note(*self.records.pop(0))
logging.root.addHandler(Tracker(logging.ERROR))
'''


class Program:
    def __init__(self, folder, app, queue, start_worker):
        self.folder, self._app, self._queue, self._start_worker = folder, app, queue, start_worker
        self._tasks = {}

    def write(self, *sources):
        (self.folder / "program.py").write_text(HEAD + "".join(map(textwrap.dedent, sources)))

    def work(self, *flags):
        return self._start_worker(*flags, app="program:app")

    def send(self, name, arguments=None, **options):
        if name not in self._tasks:
            self._tasks[name] = self._app.declare(name=name, queue=self._queue, attempts=1, backoff=0)(lambda **arguments: None)
        return self._tasks[name].options(**options).send(**arguments or {})

    def notes(self, kind):
        lines = (self.folder / "journal").read_text().splitlines() if (self.folder / "journal").exists() else []
        return [words[1:] for words in map(json.loads, lines) if words[0] == kind]

    def await_notes(self, kind, count=1):
        wait_for(lambda: len(self.notes(kind)) >= count)
        return self.notes(kind)


def fails(run, reason):
    with raises("task_failed", reason):
        run.wait(PATIENCE)
    return run.info()


def stop(worker):
    worker.terminate()
    assert worker.wait(PATIENCE) == 0


def has_ended(pid):
    with contextlib.suppress(OSError):
        return not Path(f"/proc/{pid}/cmdline").read_bytes()
    return True
