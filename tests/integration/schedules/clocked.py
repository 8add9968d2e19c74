"""Helpers for schedules at real daemons, whose clocks a test sets instead of waiting."""
import json
import math
import time
from datetime import UTC, datetime

import pytest

from tests.harness.daemon import run_program
from tests.harness.rest import ask
from tests.harness.waiting import PATIENCE, await_condition
from tests.rig.faults import Clock, why_not

HOUR = 3600


def get(cluster, path):
    status, text = ask(cluster.door().http, "/api/v1" + path)
    assert status == 200, text
    return json.loads(text)


def tasks_of(cluster, queue):
    """All that the queue keeps, sorted by name."""
    pages = [get(cluster, first := f"/tasks?queue={queue}&limit=500")]
    while "next" in pages[-1]:
        pages.append(get(cluster, f"{first}&cursor={pages[-1]['next']}"))
    return sorted((task for page in pages for task in page["tasks"]), key=lambda task: task.get("taskName", ""))


def seconds_of(text):
    """Takes a time, or the name of a run."""
    return datetime.fromisoformat(text.rpartition("@")[2]).timestamp()


class Clocked:
    """Starts a cluster with one wall clock for all daemons. It shows ten minutes after a full hour, and a test counts hours from there."""

    def __init__(self, cluster):
        if missing := why_not("clock_jump"):
            pytest.skip(missing)
        self.cluster, self.clock, self.now = cluster, Clock(cluster.folder, "all"), time.time()
        for daemon in cluster.daemons():
            daemon.variables = self.clock.variables
        self.start_over()
        cluster.start()

    def start_over(self):
        self.origin = (self.now // HOUR + 1) * HOUR
        self.jump(0, minutes=10)

    def jump(self, hour, minutes=0):
        self.now = self.origin + hour * HOUR + minutes * 60
        self.clock.jump(math.ceil(self.now - time.time()))

    def name_of(self, name, hour):
        return f"{name}@{datetime.fromtimestamp(self.origin + hour * HOUR, UTC):%Y-%m-%dT%H:%M:%SZ}"

    def schedule(self, *arguments, code=0):
        """Returns all that `baton schedule` printed."""
        return run_program("baton", *self.cluster.command("schedule", *arguments, "--timeout", "60s")[1:], code=code)

    def hourly(self, name, *arguments):
        """Its queue has the same name."""
        return self.schedule("set", name, "-q", name, "--cron", "@hourly", *arguments)

    def await_shown(self, name, condition):
        seen = {}

        def holds():
            seen.clear()
            seen.update(get(self.cluster, f"/schedules/{name}"))
            return condition(seen)
        await_condition(holds, 3 * PATIENCE, seen)
        return seen

    def settled(self, name):
        """Waits until the schedule has dealt with all times so far. Returns the hours of its runs, and its count of skipped times."""
        shown = self.await_shown(name, lambda shown: seconds_of(shown["nextTimes"][0]) > self.now)
        return [(seconds_of(run["taskName"]) - self.origin) / HOUR for run in tasks_of(self.cluster, shown["queue"])], shown["skipped"]
