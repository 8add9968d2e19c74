"""The polls of idle workers on three real centers. tests/sim/door/bearer_claims_test.cc has the races with one center."""
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.harness.rest import post, submit
from tests.harness.waiting import PATIENCE, await_condition

pytestmark = pytest.mark.cluster(centers=3, managers=2)


def poll(manager, worker, wait=1.5):
    return post(manager.http, "/claims", {"queues": ["mail", "reports"], "worker": worker, "wait": wait})["claims"]


def test_a_new_leader_grants_nothing_to_a_poll_that_has_ended_and_serves_an_open_one(cluster):
    first, second = cluster.managers
    leader = cluster.group.leader()
    with ThreadPoolExecutor() as pool:
        patient = pool.submit(post, second.http, "/claims", {"queues": ["index"], "worker": "stays", "wait": PATIENCE})
        assert poll(first, "leaves") == []
        task, = submit(first, "mail", delay="3s")
        assert poll(first, "leaves") == []
        with cluster.without(leader):
            await_condition(lambda: cluster.task(task)["state"] == "ready", PATIENCE, "the delay is over")
            assert cluster.rows("center", "status")[0]["grants"] == 0
            other, = submit(first, "index")
            assert [claim["taskId"] for claim in patient.result()["claims"]] == [other]
            assert [(claim["taskId"], claim["attempt"]) for claim in poll(first, "leaves")] == [(task, 1)]
    cluster.stop_and_verify()
