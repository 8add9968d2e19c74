"""Defining a schedule on a task."""

from contextlib import closing
from datetime import timedelta
from zoneinfo import ZoneInfo

from baton_client import App, current_job
from support import raises


def report(lang="en"):
    return str(current_job().scheduled_for)


def test_a_schedule_that_cannot_work_is_refused_at_its_definition():
    for options, reason in [({"cron": "@daily"}, "either cron"), ({"zone": "UTC"}, "either cron"), ({"every": 0}, "every second"),
                            ({"every": None, "missed": "all"}, "either cron"), ({"overlap": "no"}, "skip, queue, allow"),
                            ({"key": "k"}, "option key"), ({"title": "t"}, "option title"), ({"name": "größe"}, "cannot name")]:
        with raises("invalid_argument", reason):
            App(name="shop").task(**{"every": 5} | options)(report)
    for name, reason in [(None, "needs a name"), ("a/b", "no / in"), ("shop", "without arguments")]:
        with raises("invalid_argument", reason):
            App(name=name).task(name="report", every=5)(lambda user: None)


def test_scheduled_for_comes_from_the_name_of_the_run():
    app = App(name="shop")
    task = app.task(cron="@daily")(report)
    titles = ["a@2027-01-04T01:30:00Z", "a@2027-01-04T01:30:00.250Z", "a@2027-13-04T01:30:00Z", "orders@20270104", None]
    with app.testing() as recorder:
        runs = [task.options(title=title).send() for title in titles]
        recorder.drain()
    assert [run.result() for run in runs] == ["2027-01-04 01:30:00+00:00", "2027-01-04 01:30:00.250000+00:00", *["None"] * 3]


def test_a_program_can_sync_its_schedules(cluster_url, cleanup):
    app, emptied = (cleanup.enter_context(closing(App(cluster_url, name="synced"))) for _ in range(2))
    app.task(cron="@yearly", zone=ZoneInfo("Europe/Berlin"))(report)
    app.declare(name="tidy", every=timedelta(days=300))(report)
    assert app.sync_schedules() == {"synced/report": "created", "synced/tidy": "created"}
    assert list(emptied.sync_schedules(prune=True).values()) == ["removed"] * 2
