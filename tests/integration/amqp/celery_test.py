"""A Celery project on Baton, also while the manager of its worker dies."""
import pytest

from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.amqp import celery_cases
from tests.integration.amqp.doors import channel_at, declare, drain

pytestmark = pytest.mark.cluster(copies=3, amqp=True, shared=True)


@pytest.fixture(scope="module")
def project(shared_cluster):
    with celery_cases.Worker(shared_cluster.folder, f"{shared_cluster.amqp_url(0)};{shared_cluster.amqp_url(1)}") as worker:
        yield worker.project


@pytest.mark.parametrize("case", celery_cases.CASES)
def test_celery(project, case):
    case(project)


def test_a_task_that_is_too_large_fails_alone(project):
    with pytest.raises(Exception) as caught:
        project.add.delay("x" * 2**20, "")
    assert "--payload-max" in str(caught.value)
    assert project.add.delay(1, 2).get(PATIENCE) == 3


@pytest.mark.slow
def test_a_worker_goes_on_at_another_manager_and_loses_nothing(cluster, project):
    with channel_at(cluster.amqp_url(1)) as channel:
        results = declare(channel)
        for number in range(20):
            project.app.send_task("celery_app.add", (number, 0), countdown=2, reply_to=results)
        cluster.managers[0].kill()
        answers: set[str] = set()
        await_condition(lambda: answers.update(drain(channel, results)) or len(answers) >= 20, PATIENCE, "all tasks answer")
        assert len(answers) == 20
