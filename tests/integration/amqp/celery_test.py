#!/usr/bin/python3
"""A Celery project on Baton, also while the manager of its worker dies."""
from doors import Doors, channel_at, declare, drain
import celery_cases
from centers import run
from operator_tools import PATIENCE, expect
from trio import await_condition


def a_worker_goes_on_at_another_manager_and_loses_nothing() -> None:
    with channel_at(cluster.url(1)) as channel:
        results = declare(channel)
        for number in range(20):
            celery_cases.project.app.send_task("celery_app.add", (number, 0), countdown=2, reply_to=results)
        cluster.managers[0].kill()
        answers: set[str] = set()
        await_condition(lambda: answers.update(drain(channel, results)) or len(answers) >= 20, PATIENCE, "all tasks answer")
        expect(len(answers), 20)


def a_task_that_is_too_large_fails_alone() -> None:
    try:
        celery_cases.project.add.delay("x" * 2**20, "")
        raise AssertionError("the task was taken")
    except Exception as error:
        assert "--payload-max" in str(error), repr(error)
    expect(celery_cases.project.add.delay(1, 2).get(PATIENCE), 3)


with Doors() as cluster, celery_cases.Worker(cluster.folder, f"{cluster.url(0)};{cluster.url(1)}"):
    run([*celery_cases.CASES, a_task_that_is_too_large_fails_alone], slow=[a_worker_goes_on_at_another_manager_and_loses_nothing])
