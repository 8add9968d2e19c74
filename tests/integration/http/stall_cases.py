"""The case of api_test.py for a queue that has stalled."""
import sys
from pathlib import Path

from checked_api import Api, expect
from trio import Trio, await_condition

sys.path += [str(Path(__file__).resolve().parents[2] / folder) for folder in ("", "integration/centers")]
from machine import own_machine


def a_queue_behind_a_dead_tombstone_has_stopped_and_says_why() -> None:
    """The center's machine reboots and finds that two minutes have passed, so that the test need not wait for them."""
    with Trio(managers=1, http=True) as trio:
        api = Api(trio.managers[0].http)
        for words in ("queue set q --on-dead hold", "topic create t --compact", "topic subscribe t -q q", "topic delete t k"):
            trio.baton(*words.split())
        claim, = api("POST /queues/q/claims", {"wait": 30})["claims"]
        for shown in (claim, api(f"GET /tasks/{claim['taskId']}")):
            expect(shown, {"tombstone": True, "orderKey": "k"})
        behind = api("POST /tasks", {"queue": "q", "orderKey": "k"}, 201)["taskId"]
        api(f"POST /tasks/{claim['taskId']}/claims/{claim['token']}/fail", {"dead": True})
        expect(api("GET /queues/q"), {"flow": "flowing", "stalled": None})

        trio.center.kill()
        trio.center.variables = own_machine(trio.folder, "center", 120)
        trio.center.start()
        await_condition(lambda: trio.queue("q").get("flow") == "stopped", 60, "the queue has stopped")
        stalled = api("GET /queues/q")["stalled"]
        expect(stalled, {"taskId": behind, "because": "order_key"})
        assert stalled["duration"] >= 60 and "which is dead" in stalled["reason"], stalled
