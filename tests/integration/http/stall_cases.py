"""The case of api_test.py for a queue that has stalled."""
import pytest

from tests.harness.waiting import await_condition
from tests.integration.centers.machine import own_machine
from tests.integration.http.checked_api import Api, assert_has_fields


@pytest.mark.cluster(managers=1, http=True)
def test_a_queue_behind_a_dead_tombstone_has_stopped_and_says_why(cluster):
    """The center's machine reboots and finds that two minutes have passed, so that the test need not wait for them."""
    api = Api(cluster.managers[0].http)
    for words in ("queue set q --on-dead hold", "topic create t --compact", "topic subscribe t -q q", "topic delete t k"):
        cluster.baton(*words.split())
    claim, = api("POST /queues/q/claims", {"wait": 30})["claims"]
    for shown in (claim, api(f"GET /tasks/{claim['taskId']}")):
        assert_has_fields(shown, {"tombstone": True, "orderKey": "k"})
    behind = api("POST /tasks", {"queue": "q", "orderKey": "k"}, 201)["taskId"]
    api(f"POST /tasks/{claim['taskId']}/claims/{claim['token']}/fail", {"dead": True})
    assert_has_fields(api("GET /queues/q"), {"flow": "flowing", "stalled": None})

    cluster.center.kill()
    cluster.center.variables = own_machine(cluster.folder, "center", 120)
    cluster.center.start()
    await_condition(lambda: cluster.queue("q").get("flow") == "stopped", 60, "the queue has stopped")
    stalled = api("GET /queues/q")["stalled"]
    assert_has_fields(stalled, {"taskId": behind, "because": "order_key"})
    assert stalled["duration"] >= 60 and "which is dead" in stalled["reason"], stalled
