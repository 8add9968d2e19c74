#!/usr/bin/python3
"""A Celery project on Baton, also while the manager of its worker dies."""
from tests.harness.cluster import Cluster
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.amqp import celery_cases
from tests.integration.amqp.doors import channel_at, declare, drain
from tests.integration.cases import run


def a_worker_goes_on_at_another_manager_and_loses_nothing() -> None:
    with channel_at(cluster.amqp_url(1)) as channel:
        results = declare(channel)
        for number in range(20):
            celery_cases.project.app.send_task("celery_app.add", (number, 0), countdown=2, reply_to=results)
        cluster.managers[0].kill()
        answers: set[str] = set()
        await_condition(lambda: answers.update(drain(channel, results)) or len(answers) >= 20, PATIENCE, "all tasks answer")
        assert len(answers) == 20


def a_task_that_is_too_large_fails_alone() -> None:
    try:
        celery_cases.project.add.delay("x" * 2**20, "")
        raise AssertionError("the task was taken")
    except Exception as error:
        assert "--payload-max" in str(error), repr(error)
    assert celery_cases.project.add.delay(1, 2).get(PATIENCE) == 3


with Cluster(copies=3, amqp=True) as cluster, celery_cases.Worker(cluster.folder, f"{cluster.amqp_url(0)};{cluster.amqp_url(1)}"):
    run([*celery_cases.CASES, a_task_that_is_too_large_fails_alone], slow=[a_worker_goes_on_at_another_manager_and_loses_nothing])
