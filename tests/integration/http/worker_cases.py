"""The cases of api_test.py for what a client library needs: numbered tasks, several queues and lists of operations."""
from collections import Counter

import pytest

from tests.harness.waiting import await_condition
from tests.integration.http.checked_api import Api, assert_has_fields


def on(claim, op, **fields):
    return {"op": op, "taskId": claim["taskId"], "token": claim["token"], **fields}


def codes(items):
    return [item.get("error", {}).get("code", "ok") for item in items]


def operate(api, *operations):
    return codes(api("POST /operations", {"operations": operations})["results"])


def numbered(producer, seq, more=""):
    return f"POST /tasks?producer={producer:032x}&seq={seq}{more}"


@pytest.mark.cluster(managers=2, http=True)
def test_queues_take_turns_by_their_weights_even_if_each_request_takes_one_task(a, b):
    a("PATCH /queues/heavy", {"weight": 3})
    a("POST /tasks", [{"queue": queue, "payload": queue} for queue in ("light", "heavy") * 30])
    a("GET /queues/heavy")  # It waits until the ledger knows them.
    wish = {"queues": ["light", "unused", "heavy", "light"], "lease": "1h"}
    singly = [claim for _ in range(8) for claim in b("POST /claims", {**wish, "worker": "one"})["claims"]]
    at_once = b("POST /claims", {**wish, "worker": "many", "max": 8})["claims"]
    for claims in (singly, at_once):
        assert_has_fields(Counter(claim["queue"] for claim in claims), {"light": 2, "heavy": 6})
        assert all(claim["queue"] == claim["payload"] for claim in claims)
        operate(a, *(on(claim, "complete") for claim in claims))
    for queues in ([], ["no queue"], [f"q{n}" for n in range(65)]):
        b("POST /claims", {"queues": queues}, 400)


@pytest.mark.cluster(managers=2, http=True)
def test_a_wait_ends_with_a_task_of_any_queue_or_when_its_worker_says_so(a, b):
    wish = {"queues": [f"any{n}" for n in range(64)], "worker": "waits", "wait": "5m", "max": 4}
    for end in (lambda: [b.make("any63")], lambda: [b.make("any0")], lambda: a("POST /claims", {**wish, "max": 0})["claims"]):
        waiting = a.send("POST /claims", wish)
        await_condition(lambda: b("PATCH /queues/any63")["waitingWorkers"] == 1, 30, "it waits")
        tasks = end()
        assert [claim["taskId"] for claim in a.answer("POST /claims", waiting)["claims"]] == tasks
    overlapping = [a.send("POST /claims", {**wish, "wait": wait}) for wait in (0, 0.03, 0.06, 300)]
    assert [a.answer("POST /claims", one)["claims"] for one in overlapping[:3]] == [[], [], []]
    task = b.make("any63")
    assert_has_fields(a.answer("POST /claims", overlapping[3])["claims"][0], {"taskId": task})


@pytest.mark.cluster(managers=2, http=True)
def test_a_list_has_an_outcome_for_each_operation_and_claims_more(a, b):
    a("PATCH /queues/listed", {"onUncertain": "hold"})
    tasks = [a.make("listed") for _ in range(6)]
    done, failed, released, crashed, running = (b.claim("listed") for _ in range(5))
    answer = a("POST /operations", {"claim": {"queues": ["listed"], "wait": 30}})
    assert [answer["results"], answer["claims"][0]["taskId"]] == [[], tasks[5]]
    more = a.make("more")
    answer = a("POST /operations", {"claim": {"queues": "more", "wait": 30}, "operations": [
        on(done, "complete", result="x" * (2**20 + 1)), on(done, "complete", result={"a": None}), on(done, "heartbeat"),
        on(failed, "fail", reason="no", dead=True), on(released, "release"), on(crashed, "fail", reason="crash", cutOff=True),
        on(running, "checkpoint", checkpoint="7"), on(running, "progress", percent=5), on(running, "heartbeat", lease=3),
        on(running, "sing"), {"op": "heartbeat"}]})
    assert codes(answer["results"]) == ["too_large", "ok", "claim_superseded", *["ok"] * 5, *["invalid_argument"] * 3]
    assert_has_fields(answer["claims"][0], {"taskId": more})
    for task, wanted in zip(tasks, ({"result": '{"a":null}'}, {"state": "dead"}, {"state": "ready"},
                                    {"state": "held", "reason": "crash"}, {"checkpointBytes": 1, "progress": {"percent": 5, "text": ""}})):
        assert_has_fields(b(f"GET /tasks/{task}"), wanted)
    a(f"POST {running['url']}/release?cutOff")
    assert_has_fields(b(f"GET /tasks/{running['taskId']}"), {"state": "held", "failures": 0})
    for wrong in ({}, {"operations": {}}, {"claim": {"queue": "listed"}}, {"claim": 7}):
        a("POST /operations", wrong, 400)
    a("POST /operations", {"operations": [on(running, "check")] * 1025}, 413)


@pytest.mark.cluster(managers=2, http=True)
def test_the_attempt_limit_of_a_claim_tells_which_failure_is_the_last(a, b):
    a("PATCH /queues/last", {"maxAttempts": 2})
    for options, limit in (({}, 2), ({"maxAttempts": 1}, 1), ({"maxTotalAttempts": 3}, 3), ({"maxAttempts": 3, "maxTotalAttempts": 9}, 3)):
        task = a.make("last", **options)
        for failures in range(limit):
            claim = b.claim("last")
            assert_has_fields(claim, {"taskId": task, "failures": failures, "attemptLimit": limit})
            b(f"POST {claim['url']}/fail", {"delay": 0})
        assert_has_fields(a(f"GET /tasks/{task}"), {"state": "dead"})
    a("POST /tasks", [{"queue": "last", "maxAttempts": limit} for limit in (4, 5)])
    a("GET /queues/last")  # It waits until the ledger knows them.
    assert [claim["attemptLimit"] for claim in b("POST /queues/last/claims?max=2")["claims"]] == [4, 5]


@pytest.mark.cluster(managers=2, http=True)
@pytest.mark.parametrize("limit", ["executionTimeout", "totalTimeout"])
def test_a_heartbeat_with_a_grace_keeps_its_claim_past_the_time_limit(a, b, limit):
    claims = []
    for _ in range(3):
        a.make(limit, maxExpiries=1, **{limit: 3})
        claims.append(a.claim(limit))
        if len(claims) == 1:
            b(f"POST {claims[0]['url']}/heartbeat", {"grace": claims[0]["maxGrace"]})
        else:
            assert operate(b, on(claims[-1], "heartbeat", grace=300 if len(claims) == 2 else 1)) == ["ok"]
    *stopping, hung = claims
    b(f"POST {hung['url']}/heartbeat", {"grace": hung["maxGrace"] + 1}, 400)
    await_condition(lambda: operate(b, on(hung, "heartbeat", grace=1)) == ["claim_superseded"], 60, "heartbeats do not keep it for ever")
    assert "timeout" in a(f"GET /tasks/{hung['taskId']}")["reason"]
    assert operate(b, *(on(claim, "fail", reason="stopped", delay=0) for claim in stopping)) == ["ok", "ok"]
    for claim in stopping:
        assert_has_fields(a(f"GET /tasks/{claim['taskId']}"), {"failures": 1, "expiries": 0})
        if limit == "totalTimeout":
            assert_has_fields(a(f"GET /tasks/{claim['taskId']}", Prefer="wait=30"), {"state": "dead"})


@pytest.mark.cluster(managers=2, http=True)
def test_log_lines_may_be_repeated_and_merged_at_any_manager(a, b):
    task = a.make("logging")
    claim = a.claim("logging")
    first, merged = on(claim, "log", offset=0, text="grün\n"), on(claim, "log", offset=0, text="grün\nblau\n")
    assert operate(a, first, first) + operate(b, merged) + operate(a, first) == ["ok"] * 4
    assert operate(b, on(claim, "log", offset=11, text="rot\n", stream="stderr"), on(claim, "fail", dead=True)) == ["ok"] * 2
    assert_has_fields(a(f"GET /tasks/{task}"), {"logs": ["grün", "blau", "rot"]})
    assert_has_fields(a(f"GET /tasks/{task}?logs=false", Prefer="wait=5"), {"state": "dead", "logs": []})
    assert_has_fields(a(f"GET /tasks/{task}/logs")["pieces"][-1], {"stream": "stderr"})
    assert operate(a, on(claim, "log", text="x"), on(claim, "log", offset=0, text="")) == ["invalid_argument"] * 2


@pytest.mark.cluster(managers=2, http=True)
def test_a_check_tells_of_a_cancel_and_writes_no_entry(a, b):
    cancelled, running = ((a.make("checked"), a.claim("checked"))[1] for _ in range(2))
    a(f"DELETE /tasks/{cancelled['taskId']}", status=202)
    checks = [on(cancelled, "check"), on(running, "check"), on({**running, "token": cancelled["token"]}, "check")]
    assert operate(b, *checks) == ["claim_superseded", "ok", "claim_superseded"]

    def no_entry_is_written():  # The clock writes entries too, so it may take several tries.
        before = a("GET /center")["index"]
        operate(b, checks[1])
        return a("GET /center")["index"] == before
    await_condition(no_entry_is_written, 60, "a check without an entry")


@pytest.mark.cluster(managers=2, http=True)
def test_postponing_counts_nothing_and_a_task_has_its_own_backoff(a, b):
    a("PATCH /queues/postponed", {"backoffJitterPercent": 0})
    task = a.make("postponed", retryCount=3, backoffMin="1h", backoffMax="3h")
    for failures, backoff in enumerate((1, 2, 3)):
        for delay in (0, 0.01, "9h"):
            claim = b.claim("postponed")
            assert_has_fields(claim, {"attempt": failures + 1, "failures": failures})
            a(f"POST {claim['url']}/release", {"delay": delay})
        assert_has_fields(b(f"GET /tasks/{task}"), {"state": "delayed", "attempts": failures, "retrying": None})
        assert_has_fields(b("GET /queues/postponed"), {"delayed": 1, "retrying": 0, "failedAttempts": failures})
        assert b(f"GET /tasks/{task}/explain")["sentence"].startswith("it is postponed")
        a(f"POST /tasks/{task}/run-now")
        a(f"POST {b.claim('postponed')['url']}/fail", {"cutOff": True})
        shown = b(f"GET /tasks/{task}")
        assert [round(shown["readyIn"] / 3600), shown["retrying"]] == [backoff, True]
        a(f"POST /tasks/{task}/run-now")
    assert [event["cause"] for event in b(f"GET /tasks/{task}/history")["events"][2:4]] == ["postponed", "delay_over"]
    a("POST /tasks", {"backoffMin": 2, "backoffMax": 1}, 400)


@pytest.mark.cluster(managers=2, http=True)
def test_a_claim_has_the_options_headers_and_age_of_its_task(a, b):
    a("PATCH /queues/detailed", {"keep": "all"})
    earlier = a.make("detailed", runAt="2020-01-01T00:00:00Z")
    claim = b.claim("detailed")
    assert_has_fields(claim, {"runAt": "2020-01-01T00:00:00.000Z", "createdAt": a(f"GET /tasks/{earlier}")["createdAt"], "headers": None})
    a(f"POST {claim['url']}/complete")
    parent = a(f"POST /tasks/{earlier}/retry", status=201)["newTaskId"]
    claim = b.claim("detailed")
    assert_has_fields(claim, {"retryOf": earlier})
    options = {"priority": 7, "requestId": "k", "fairKey": "f", "fairWeight": 2, "maxAttempts": 3, "maxExpiries": 4, "maxTotalAttempts": 5,
               "executionTimeout": 600, "delay": 0.001, "ttl": 700, "waitTimeout": 800, "totalTimeout": 900, "backoffMin": 1.5,
               "backoffMax": 9, "after": [earlier], "onFailed": "wait", "parent": parent, "withCompletion": True,
               "headers": {"traceparent": "00-1", 'Zoë "\n': "<b>\r\n", "empty": ""}}
    child = a.make("detailed", **options, parentToken=claim["token"])
    a(f"POST {claim['url']}/complete")
    assert_has_fields(b.claim("detailed"), options)
    assert_has_fields(b(f"GET /tasks/{child}/headers"), {"headers": options["headers"], "amqp": None})
    for headers, status in (({"n": 1}, 400), ({"": "x"}, 400), (["x"], 400), ({"x": "y" * 2**14}, 413)):
        a("POST /tasks", {"headers": headers}, status)


@pytest.mark.cluster(managers=2, http=True)
def test_a_task_is_found_by_its_key_and_waited_for(a, b):
    task = a.make("found", requestId="order 7/ü")
    assert_has_fields(b("GET /tasks?queue=found&requestId=order+7/%C3%BC")["tasks"][0], {"taskId": task, "state": "ready"})
    assert [b(f"GET /tasks?queue={queue}&requestId=order")["tasks"] for queue in ("found", "nowhere")] == [[], []]
    b("GET /tasks?requestId=order", status=400)
    assert_has_fields(b(f"GET /tasks/{task}", Prefer="wait=0.05"), {"state": "ready"})
    waiting = b.send(f"GET /tasks/{task}", Prefer="wait=300")
    a(f"POST {a.claim('found')['url']}/complete", {"result": "here"})
    assert_has_fields(b.answer(f"GET /tasks/{task}", waiting), {"result": "here"})


@pytest.mark.cluster(managers=2, http=True)
def test_a_repeated_number_makes_no_second_task_whichever_try_comes_first(a, b):
    tasks = [{"queue": "once" if n % 5 else "once2", "payload": str(n), "priority": 1 + n // 2 % 2} for n in range(20)]
    first = a(numbered(1, 1), tasks)["tasks"]
    a("GET /queues/once")
    for api in (b, a):
        assert api(numbered(1, 1, "&repeat=true"), tasks)["tasks"] == first
    assert b(numbered(1, 3, "&repeat=true"), [tasks[2], {**tasks[8], "seq": 9}, tasks[9]])["tasks"] == [first[2], first[8], first[9]]
    winner = b(numbered(1, 21, "&resolvedBelow=21&repeat=true"), tasks[1], 201)["taskId"]
    late = a(numbered(1, 21, "&resolvedBelow=21"), tasks[1], 201)["taskId"]
    assert [a(f"GET /tasks/{task}")["state"] for task in (winner, late)] == ["ready", "void"]
    assert [a(f"GET /queues/{queue}")["ready"] for queue in ("once", "once2")] == [17, 4]
    for wrong in ("POST /tasks?seq=1", "POST /tasks?producer=me&seq=1", numbered(2, 1025), numbered(2, 1, "&resolvedBelow=2")):
        a(wrong, tasks[1], 400)
    a(numbered(2, 1), tasks, 400, Idempotency_Key="k")


@pytest.mark.cluster(managers=2, http=True)
def test_a_numbered_list_is_refused_item_by_item_without_a_wait(a, b):
    a("PATCH /queues/small", {"maxTasks": 1})
    a.make("small")
    items = [{"queue": "small"}, {"payload": "x" * (2**20 + 1)}, {"paylod": 1}, {"withCompletion": True}, {"payload": "fits"}]
    answers = a(numbered(3, 1, "&queue=roomy"), items)["tasks"]
    assert codes(answers) == ["retry_later", "too_large", "invalid_argument", "invalid_argument", "ok"]
    assert not any("outcomeUnknown" in answer.get("error", {}) for answer in answers)
    large = [{"payload": "x" * 4000, "headers": {"n": str(n) * 50}} for n in range(1024)]
    assert len({task["taskId"] for task in b(numbered(4, 1, "&queue=roomy"), large)["tasks"]}) == 1024


@pytest.mark.cluster(managers=1, http=True)
def test_a_first_try_needs_no_center_and_a_repeat_says_when_its_outcome_is_unknown(cluster):
    manager, = cluster.managers
    api = Api(manager.http)
    api.make("q")
    cluster.center.kill()
    task = api(numbered(1, 1), {"queue": "q"}, 201)["taskId"]
    assert_has_fields(api(numbered(1, 1, "&repeat=true"), {"queue": "q"}, 503), {"outcomeUnknown": True})
    answer = api(numbered(1, 1, "&repeat=true"), [{"queue": "q"}])  # The center has been away for long by now.
    assert_has_fields(answer, {"centerAway": True})
    assert_has_fields(answer["tasks"][0]["error"], {"code": "unavailable", "outcomeUnknown": None})
    cluster.center.start()
    await_condition(lambda: "centerAwayFor" not in api("GET /info"), 60, "the center is back")
    assert_has_fields(api(numbered(1, 1, "&repeat=true"), {"queue": "q"}, 201), {"taskId": task})
    assert_has_fields(api("GET /queues/q"), {"ready": 2})


@pytest.mark.cluster(managers=1, tls=True)
def test_users_have_their_own_numbers_and_learn_nothing_of_other_queues(cluster):
    ann, bob = Api(cluster.door().http), Api(cluster.door().http)
    for api, name in ((ann, "ann"), (bob, "bob")):
        api.connect = lambda: cluster.security.https(cluster.door())
        api.always = {"Authorization": "Bearer " + cluster.security.add_user(name, "produce:both", f"produce,consume:{name}")}
    assert ann(numbered(1, 1), {"queue": "both"}, 201) != bob(numbered(1, 1), {"queue": "both"}, 201)
    assert codes(bob(numbered(1, 2), [{"queue": "ann"}, {"queue": "bob"}])["tasks"]) == ["denied", "ok"]
    task = ann.make("ann", requestId="k")
    assert_has_fields(ann("GET /tasks?queue=ann&requestId=k")["tasks"][0], {"taskId": task})
    assert bob.send("GET /tasks?queue=ann&requestId=k").getresponse().status == 404
    check = on(ann.claim("ann"), "check")
    assert operate(ann, check) + operate(bob, check) == ["ok", "claim_superseded"]
    assert_has_fields(bob("POST /operations", {"claim": {"queues": ["ann", "bob"]}})["claimError"], {"code": "denied"})
    assert_has_fields(bob.claim("bob"), {"attempt": 1})


@pytest.mark.cluster(managers=2, http=True)
def test_a_worker_is_told_of_a_task_that_has_died_without_its_failure(a, b):
    options = {"queue": "told", "taskType": "mail[a,b]", "taskName": "welcome", "requestId": "r", "headers": {"tenant": "7"},
               "payload": "x" * 200_000}
    task = a("POST /tasks", options, 201)["taskId"]
    claim, = b("POST /queues/told/claims?wait=20")["claims"]
    operate(b, on(claim, "checkpoint", checkpoint="half"), on(claim, "fail", delay="1h"))
    wish = {"queues": ["unused", "told"]}
    assert b("POST /dead/notices", wish) == {"notices": []}
    a(f"POST /tasks/{task}/kill", {"reason": "unwanted"})
    assert b("POST /dead/notices", {**wish, "max": 0}) == {"notices": []}
    assert b("POST /dead/notices", {**wish, "types": ["mail"]}) == {"notices": []}
    notice, = b("POST /dead/notices", {**wish, "types": ["mail", "mail[a,b]"]})["notices"]
    same = {name: claim[name] for name in ("taskId", "uid", "createdAt")}
    assert_has_fields(notice, {**options, **same, "reason": "unwanted", "attempt": 1, "failures": 1, "checkpoint": "half"})
    assert a("POST /dead/notices", {**wish, "keep": task}) == {"notices": []}
    assert a("POST /dead/notices", {**wish, "done": task}) == {"notices": []}
    a(f"POST /tasks/{task}/redrive")
    claim, = b("POST /queues/told/claims?wait=20")["claims"]
    operate(b, on(claim, "checkpoint", checkpointBase64="/w=="), on(claim, "fail", delay="1h"))
    a(f"POST /tasks/{task}/kill")
    assert_has_fields(a("POST /dead/notices", {**wish, "lease": "1h"})["notices"][0], {"taskId": task, "checkpointBase64": "/w=="})
    binary = a("POST /tasks", {"queue": "told", "payloadBase64": "/w=="}, 201)["taskId"]
    a(f"POST /tasks/{binary}/kill")
    assert_has_fields(a("POST /dead/notices", wish)["notices"][0], {"taskId": binary, "payloadBase64": "/w==", "attempt": 0})
    for wrong in ({"queues": []}, {"lease": 1}, {"max": 2}, {"done": "soon"}, {"types": []}, {"types": "mail"}, {"types": ["t"] * 1025}):
        a("POST /dead/notices", {**wish, **wrong}, 400)


@pytest.mark.cluster(managers=1, http=True)
def test_the_notice_of_an_event_names_its_entity_and_its_deletion(cluster):
    api = Api(cluster.managers[0].http)
    for words in ("queue set q --wait-timeout 100ms", "topic create t --compact", "topic subscribe t -q q", "topic delete t k"):
        cluster.baton(*words.split())
    notice, = await_condition(lambda: api("POST /dead/notices", {"queues": ["q"]})["notices"], 30, "the task is dead")
    assert_has_fields(notice, {"tombstone": True, "orderKey": "k", "attempt": 0})
