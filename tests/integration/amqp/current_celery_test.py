"""Celery 5.6 sees the same at Baton as at RabbitMQ 4.2."""
import pytest

from bench.lib.systems import RabbitMq
from tests.integration.amqp.celery_cases import CASES, QUORUM_CASES, Worker

pytestmark = [pytest.mark.slow, pytest.mark.own_process(python=RabbitMq.PREFIX / "bin/python3")]


@pytest.mark.parametrize("queue_type", ["classic", "quorum"])
def test_celery_with_each_type_of_queue(urls, tmp_path, queue_type):
    with Worker(tmp_path, urls[-1], queue_type, caller_url=urls[0]) as worker:
        for case in QUORUM_CASES if queue_type == "quorum" else CASES:
            case(worker.project)
