"""The cases of api_test.py for what `app.workflow` uses: checkpoints in pieces, messages, requests to cancel and the task's clock."""
import pytest

from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.http.checked_api import assert_has_fields
from tests.integration.http.worker_cases import on, operate
from tests.integration.http.workflow_cases import post_bytes

two_managers = pytest.mark.cluster(managers=2, http=True)


def take(api, queue):
    """Claims as a worker that can read pieces."""
    claim, = api(f"POST /queues/{queue}/claims", {"wait": 30, "lease": "10m"}, Baton_Saved_Steps="2")["claims"]
    return claim


def read_pieces(api, task):
    pieces = []
    while piece := api(f"GET /tasks/{task}/checkpoint?offset={sum(map(len, pieces))}"):
        pieces.append(piece)
    return pieces


def inbox_of(api, task):
    return [(message["name"], message.get("value", "no value")) for message in api(f"GET /tasks/{task}/workflow")["messages"]]


@two_managers
def test_a_save_keeps_the_first_pieces_and_adds_one(a, b):
    task = a.make("pieces")
    claim = take(a, "pieces")
    save = f"POST {claim['url']}/checkpoint"
    for sequence, (api, keep, text) in enumerate([(a, 0, "one "), (b, 1, "two "), (a, 2, "three "), (b, 1, "two three four")], 1):
        api(save, {"keep": keep, "checkpoint": text, "sequence": sequence})
    a(save, {"keep": 2, "checkpoint": "late", "sequence": 3})
    for fields in ({"keep": 3, "checkpoint": "x"}, {"checkpoint": "whole"}, {"checkpoint": ""}):
        a(save, fields, 409)
    for fields in ({"keep": 64, "checkpoint": "x"}, {"keep": 0, "checkpoint": ""}, {"checkpoint": "x", "received": [1]}):
        a(save, fields, 400)
    assert read_pieces(b, task) == [b"one ", b"two three four"]
    assert a(f"GET /tasks/{task}/checkpoint?offset=8&token={claim['token']}") == b"three four"
    assert_has_fields(b(f"GET /tasks/{task}"), {"checkpointPieces": 2, "checkpointBytes": 18, "hasSteps": True})

    a(f"POST {claim['url']}/release")
    for route in ("checkpoint", "workflow"):
        assert_has_fields(a(f"GET /tasks/{task}/{route}?token={claim['token']}", status=409), {"code": "claim_superseded"})
    claim = take(b, "pieces")
    assert_has_fields(claim, {"checkpointPieces": 2, "checkpoint": None})
    assert_has_fields(a(f"GET /tasks/{task}/workflow?token={claim['token']}"), {"pieces": [4, 14], "news": 0, "onUncertain": "retry"})


@two_managers
def test_a_whole_checkpoint_is_never_continued_in_pieces(a):
    task = a.make("whole")
    claim = take(a, "whole")
    a(f"POST {claim['url']}/checkpoint", {"checkpoint": "of 0.4.0", "step": True})
    a(f"POST {claim['url']}/release", {"keep": 0, "checkpoint": "new", "news": 0}, 409)
    assert read_pieces(a, task) == [b"of 0.4.0"]
    assert_has_fields(a(f"GET /tasks/{task}"), {"state": "claimed"})


@two_managers
def test_a_worker_that_cannot_read_pieces_gets_only_the_other_tasks(a):
    task = a.make("mixed")
    a(f"POST {take(a, 'mixed')['url']}/release", {"keep": 0, "checkpoint": "new", "delay": 0})
    plain = a.make("mixed")
    assert a.claim("mixed")["taskId"] == plain
    assert_has_fields(a(f"GET /tasks/{task}"), {"attempts": 0, "failures": 0})


@two_managers
def test_messages_queue_up_and_leave_with_the_save_that_receives_them(a, b):
    task = a.make("inbox")
    for api, number, value in ((a, 1, "tea"), (b, 1, "tea"), (b, 2, {"cups": 2}), (a, 3, "tea")):
        api(f"POST /tasks/{task}/messages/add?id={number}", value if isinstance(value, dict) else [value])
    assert post_bytes(a, f"/tasks/{task}/messages/add", b"null")[0] == 200
    assert inbox_of(b, task) == [("add", ["tea"]), ("add", {"cups": 2}), ("add", ["tea"]), ("add", None)]
    claim = take(a, "inbox")
    assert a(f"POST {claim['url']}/checkpoint", {"keep": 0, "checkpoint": "x", "received": [1, 2], "sequence": 2})["news"] == 4
    late = on(claim, "checkpoint", keep=0, checkpoint="y", received=[3], sequence=1)
    assert b("POST /operations", {"operations": [late]})["results"] == [{"news": 4}]
    b(f"POST /tasks/{task}/messages/add?id=1", ["tea"])
    assert inbox_of(b, task) == [("add", ["tea"]), ("add", None)]

    a(f"POST {claim['url']}/fail", {"dead": True})
    b(f"POST /tasks/{task}/messages/late")
    a(f"POST /tasks/{task}/redrive", {"force": True})
    assert_has_fields(a(f"GET /tasks/{task}/workflow"), {"redrives": 1, "forced": True, "news": 5})
    claim = take(a, "inbox")
    a(f"POST {claim['url']}/checkpoint", {"keep": 1, "checkpoint": "x", "received": [3]})
    assert_has_fields(a(f"GET /tasks/{task}/workflow"), {"redrives": 1, "forced": False})
    a(f"POST {claim['url']}/complete", {"news": 5})
    assert inbox_of(a, task) == [("add", "no value"), ("late", "no value")]
    assert_has_fields(b(f"GET /tasks/{task}"), {"state": "done", "unreadMessages": 2})
    b(f"POST /tasks/{task}/messages/add?id=3", ["tea"])
    b(f"POST /tasks/{task}/messages/add?id=4", ["tea"], 409)


@two_managers
def test_messages_are_json_within_limits(a):
    task = a.make("full-inbox")
    for path, body, status, words in (("x", b"yes", 400, "not JSON"), ("x", b"1" * 4097, 413, "4,096"), ("%0A", b"", 400, "name"),
                                      ("x?id=" + "i" * 201, b"", 400, "id")):
        found = post_bytes(a, f"/tasks/{task}/messages/{path}", body)
        assert found[0] == status and words in found[1], (path, found)
    assert {post_bytes(a, f"/tasks/{task}/messages/x", b'"%s"' % (b"x" * 4093))[0] for _ in range(64)} == {200}
    status, detail = post_bytes(a, f"/tasks/{task}/messages/x", b"1")
    assert status in (429, 503) and "inbox is full" in detail
    assert {post_bytes(a, f"/tasks/{task}/messages/{name}", b'"%s"' % (b"x" * 4090))[0] for name in range(64)} == {200}
    assert len(inbox_of(a, task)) == 128


@two_managers
def test_the_notice_of_a_dead_workflow_has_its_first_piece(a):
    task = a.make("dead-pieces")
    claim = take(a, "dead-pieces")
    for keep, piece in enumerate(["first", "second"]):
        a(f"POST {claim['url']}/checkpoint", {"keep": keep, "sequence": keep + 1, "checkpoint": piece})
    a(f"POST {claim['url']}/release", {"news": 0})
    a(f"POST /tasks/{task}/kill", {})
    notice, = a("POST /dead/notices", {"queues": ["dead-pieces"]})["notices"]
    assert notice["checkpoint"] == "first"


@two_managers
def test_a_signal_says_that_a_second_value_was_ignored_and_can_be_forgotten(a):
    task = a.make("ignored")
    assert [a(f"POST /tasks/{task}/signals/a,%22b", [value]).get("ignored") for value in (1, 1, 2)] == [None, None, True]
    signal, = a(f"GET /tasks/{task}/workflow")["signals"]
    assert_has_fields(signal, {"name": 'a,"b', "value": [1], "number": 1})
    a(f"POST {take(a, 'ignored')['url']}/checkpoint", {"keep": 0, "checkpoint": "x", "forgetSignals": ['a,"b'], "received": []})
    assert_has_fields(a(f"POST /tasks/{task}/signals/a,%22b", [2]), {"ignored": None})
    assert a(f"GET /tasks/{task}")["signals"] == {'a,"b': [2]}


@two_managers
def test_any_news_that_the_worker_has_not_read_ends_its_wait(a, b):
    task = a.make("news")
    claim = take(a, "news")
    b(f"POST /tasks/{task}/messages/early")
    a(f"POST {claim['url']}/release", {"news": 0, "keep": 0, "checkpoint": "x"})
    for news, path in enumerate(("messages/m", "signals/s", "request-cancel"), 1):
        a(f"POST {take(a, 'news')['url']}/release", {"news": news, "wait": "address"})
        assert_has_fields(b(f"GET /tasks/{task}"), {"state": "blocked", "waitsFor": {"step": "address"}})
        assert_has_fields(b(f"POST /tasks/{task}/{path}"), {"state": "ready"})
    assert_has_fields(b(f"GET /tasks/{task}"), {"cancelRequested": True})

    before = a(f"GET /tasks/{task}/workflow")["clock"]
    a(f"POST {take(a, 'news')['url']}/release", {"news": 4, "delay": "7d", "wait": "pause"})
    assert "waits at 'pause'" in b(f"GET /tasks/{task}/explain")["sentence"]
    b(f"POST /tasks/{task}/run-now")
    assert round((a(f"GET /tasks/{task}/workflow")["clock"] - before) / 86_400_000, 2) == 7


@two_managers
def test_a_request_to_cancel_reaches_the_children_that_exist_and_ends_as_cancelled(a, b):
    a("PATCH /queues/family", {"maxTasks": 1})
    task = a.make("family")
    claim = take(a, "family")
    child = {"parent": task, "parentToken": claim["token"], "overLimit": True}
    first = b.make("family", **child)
    a("POST /tasks", {"queue": "family", "overLimit": True}, 400)
    a("POST /tasks", {"queue": "strangers", **child}, 400)
    assert b("POST /actions", {"action": "request-cancel", "taskIds": [task]})["tasks"][0]["state"] == "claimed"
    assert operate(a, on(claim, "checkpoint", keep=0, checkpoint="x", cancelChildren=True, childrenRead=True)) == ["ok"]
    second = b.make("family", **child)
    assert [a(f"GET /tasks/{each}/workflow")["cancelRequested"] for each in (first, second)] == [True, False]
    assert_has_fields(take(b, "family"), {"overLimit": True})
    a(f"POST {claim['url']}/fail", {"cancelled": True, "dead": True}, 400)
    a(f"POST {claim['url']}/fail", {"cancelled": True, "reason": "refunded"})
    assert_has_fields(b(f"GET /tasks/{task}"), {"state": "cancelled", "reason": "refunded", "failures": 0, "uncertain": 0})
    assert_has_fields(b(f"GET /tasks/{task}/history")["events"][-1], {"cause": "cleaned_up", "uncertain": False})
    b(f"POST /tasks/{task}/request-cancel")


@two_managers
@pytest.mark.parametrize("keep", ["none", "all"])
def test_a_message_that_would_start_the_task_is_not_lost_at_its_end(a, b, keep):
    queue = f"starts-{keep}"
    a(f"PATCH /queues/{queue}", {"keep": keep})
    task = a.make(queue, requestId="cart")
    claim = take(a, queue)
    b(f"POST /tasks/{task}/messages/add?starts=true&id=1")
    a(f"POST {claim['url']}/complete", {"news": 0})
    claim = take(a, queue)
    assert_has_fields(claim, {"taskId": task, "attempt": 1})
    assert a(f"GET /tasks/{task}/workflow")["messages"][0]["starts"]
    a(f"POST {claim['url']}/checkpoint", {"keep": 0, "checkpoint": "x", "received": [1]})
    a(f"POST {claim['url']}/complete", {"news": 1})

    b(f"POST /tasks/{task}/messages/add?starts=true&id=1")
    b(f"POST /tasks/{task}/messages/add?id=2", status=409)
    assert a("POST /tasks", {"queue": queue, "requestId": "cart"}, 200)["taskId"] == task
    b(f"POST /tasks/{task}/messages/add?starts=true&id=2", status=409)
    successor = a.make(queue, requestId="cart")
    b(f"POST /tasks/{task}/messages/add?starts=true&id=3", status=409)
    assert a("POST /tasks", {"queue": queue, "requestId": "cart"}, 200)["taskId"] == successor != task
    b(f"POST /tasks/{task}/request-cancel", status=409)


@two_managers
def test_the_time_to_live_ends_with_the_first_piece(a):
    task = a.make("mortal", ttl="1h")
    claim = take(a, "mortal")
    a(f"POST {claim['url']}/checkpoint", {"keep": 0, "checkpoint": "charged"})
    a(f"POST {claim['url']}/release", {"started": False})
    assert_has_fields(a(f"GET /tasks/{task}"), {"state": "ready", "expiresIn": None})


@two_managers
def test_a_dead_task_that_expires_still_lists_its_unread_messages(a):
    task = a.make("expiring")
    a(f"POST /tasks/{task}/messages/add")
    a(f"POST /tasks/{task}/kill")
    a("PATCH /queues/expiring", {"discardDeadAfter": "1s"})
    await_condition(lambda: a(f"GET /tasks/{task}")["state"] == "cancelled", PATIENCE, "it has expired")
    assert inbox_of(a, task) == [("add", "no value")]
