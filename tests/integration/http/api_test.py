"""Tests that the REST API matches openapi.json and that everything described there is exercised.

One process has to see all answers for that, so this file also runs the cases of the *_cases.py files. Its own cases share a cluster,
and some rely on what earlier ones have left there.
"""
import gzip
import json
import re
import subprocess
from typing import Any

import pytest

from tests.harness.agent_process import AgentProcess
from tests.harness.cluster import Cluster
from tests.harness.paths import BIN
from tests.harness.rest import await_ready
from tests.harness.scripted_agents import SAVES_WHEN_ALLOWED, running_agent
from tests.harness.waiting import await_condition
from tests.integration.http.checked_api import DOCUMENT, OPERATIONS, SEEN, Api, Events, assert_has_fields, check, fields_of
from tests.integration.http.application_cases import *  # noqa: F401, F403
from tests.integration.http.exchange_cases import *  # noqa: F401, F403
from tests.integration.http.memory_cases import *  # noqa: F401, F403
from tests.integration.http.schedule_cases import *  # noqa: F401, F403
from tests.integration.http.stall_cases import *  # noqa: F401, F403
from tests.integration.http.topic_cases import *  # noqa: F401, F403
from tests.integration.http.worker_cases import *  # noqa: F401, F403
from tests.integration.http.inbox_cases import *  # noqa: F401, F403
from tests.integration.http.workflow_cases import *  # noqa: F401, F403

NOBODY = str((1 << 44) + 10**9)
pytestmark = pytest.mark.cluster(managers=2, http=True, shared=True)


@pytest.fixture
def a(cluster):
    await_ready(*cluster.managers)
    return Api(cluster.managers[0].http)


@pytest.fixture
def b(cluster):
    return Api(cluster.managers[1].http)


def await_state(a, task: str, state: str) -> Any:
    return await_condition(lambda: (found := a(f"GET /tasks/{task}"))["state"] == state and found, 60, state)


def listed(b, query: str) -> list[str]:
    return [task["taskId"] for task in b(f"GET /tasks?{query}")["tasks"]]


def filled(name: str, task: str = NOBODY) -> str:
    return name.format(id=task, token=1 << 60, queue="nowhere", name="nobody", agent="nobody", topic="nothing", entity="nobody",
                       exchange="nothing", signal="nothing", message="nothing", schedule="nothing")


@pytest.mark.smoke
def test_a_task_goes_through_its_statuses_at_any_manager(a, b):
    made = a("POST /api/tasks", {"taskName": "Résumé", "taskType": "mail", "payload": {"b": 1, "a": [2]}}, 201)
    task = made["taskId"]
    assert [made["status"], a.headers["Location"]] == ["PENDING", f"/api/v1/tasks/{task}"]
    assert_has_fields(b(f"GET /tasks/{task}"), {"status": "PENDING", "queue": "default", "taskName": "Résumé", "logs": []})
    assert b(f"GET /tasks/{task}/explain")["sentence"].startswith("no worker waits")
    claim = b.claim("default", worker="ada")
    assert_has_fields(claim, {"taskId": task, "payload": '{"b":1,"a":[2]}', "taskType": "mail", "attempt": 1})
    assert_has_fields(a(f"GET /tasks/{task}"), {"status": "DISPATCHED", "worker": "ada"})
    assert [listed(b, "status=DISPATCHED"), listed(b, "status=running")] == [[task], []]
    a(f"POST {claim['url']}/heartbeat")
    assert_has_fields(a(f"GET /tasks/{task}"), {"status": "RUNNING"})
    a(f"POST {claim['url']}/progress", {"percent": "40.5", "text": "page 7"})
    assert_has_fields(a(f"GET /tasks/{task}"), {"progress": {"percent": 40, "text": "page 7"}})
    worker, = a("GET /workers")["workers"]
    assert [worker["name"], worker["state"], worker["tasks"][0]["taskId"]] == ["ada", "busy", task]
    for api in (a, b):
        api(f"POST {claim['url']}/complete", {"result": "<b>\r\ntwo\n", "resultType": "text/html"})
    assert_has_fields(b(f"GET /tasks/{task}"), {"status": "SUCCESS", "attempts": 1, "logs": ["<b>", "two"]})
    assert [b(f"GET /tasks/{task}/result"), b.headers.get_content_type()] == [b"<b>\r\ntwo\n", "text/plain"]
    assert [event["cause"] for event in b(f"GET /tasks/{task}/history")["events"]] == ["created", "granted", "ack"]
    assert "next" in b(f"GET /tasks/{task}/history?limit=1")
    for name, operation in OPERATIONS.items():
        if name.startswith("GET") and "409" in operation["responses"] and "{id}" in name:
            assert a(filled(name + "?token={token}", task), status=409)["code"] == "claim_superseded"
        elif "{id}" in name and "409" in operation["responses"] and "retry" not in name:
            body = {"percent": 1} if "progress" in name else {"checkpoint": ""} if "checkpoint" in name else None
            assert a(filled(name, task), body, 409)["code"] == ("claim_superseded" if "token" in name else "conflict")


def test_what_was_cancelled_or_had_no_output_can_be_retried(a, b):
    task = a.make("default", payload="again", taskName="n")
    a(f"POST /tasks/{task}/retry", status=409)
    assert_has_fields(b(f"DELETE /tasks/{task}", status=202), {"message": "Cancel request accepted."})
    for _ in ("cancelled", "done"):
        copy = b(f"POST /tasks/{task}/retry", status=201, Idempotency_Key=task)["newTaskId"]
        assert_has_fields(a(f"POST /tasks/{task}/retry", Idempotency_Key=task), {"newTaskId": copy})
        assert_has_fields(a(f"GET /tasks/{copy}"), {"retryOf": task})
        claim = a.claim("default")
        assert_has_fields(claim, {"taskId": copy, "payload": "again", "taskName": "n"})
        a(f"POST {claim['url']}/complete")
        task = copy


def test_a_cancelled_task_is_retried_on_a_queue_that_keeps_only_results(a, b):
    task = a.make("again", payload="x")
    a(f"DELETE /tasks/{task}", status=202)
    copy = b(f"POST /tasks/{task}/retry", status=201)["newTaskId"]
    assert b(f"GET /tasks/{copy}/payload") == b"x"


def test_a_key_makes_one_task_and_a_list_has_one_outcome_each(a, b):
    task = a.make("keys", payload="x", requestId="k")
    assert_has_fields(b("POST /tasks", {"queue": "keys", "payload": "x"}, Idempotency_Key='"k"'), {"taskId": task, "duplicate": True})
    b("POST /tasks", {"queue": "keys", "payload": "y"}, 409, Idempotency_Key="k")
    b("POST /tasks", {"queue": "keys", "payload": "x", "taskType": "other"}, 409, Idempotency_Key="k")
    b("POST /tasks?queue=keys", status=400)
    items = [{"payload": 1}, {"paylod": 2}, {"payload": "x" * (2**20 + 1)}, {"delay": "5m"}]
    first, second = (api("POST /tasks?queue=keys", items, Idempotency_Key="all")["tasks"] for api in (a, b))
    assert [one.get("status") or one["error"]["code"] for one in first] == ["PENDING", "invalid_argument", "too_large", "SCHEDULED"]
    assert [one.get("taskId") for one in second] == [one.get("taskId") for one in first]
    a("POST /tasks", [{}] * 1025, 413)


def test_a_completion_claims_the_next_task_unless_it_is_refused(a, b):
    tasks = [a.make("chain") for _ in range(2)]
    claim = a.claim("chain")
    b(f"POST {claim['url']}0/complete?next=chain&lease=1h", status=409)
    claim, = a(f"POST {claim['url']}/complete?next=chain&wait=50")["claims"]
    assert_has_fields(claim, {"taskId": tasks[1], "attempt": 1})
    assert_has_fields(a(f"POST {claim['url']}/complete?next=chain"), {"claims": []})
    assert sorted(a(f"GET /tasks/{tasks[0]}")) == ["logs", "state", "status", "taskId"]


def test_prefer_wait_answers_with_the_result(cluster, a):
    asked = a.send("POST /tasks", {"queue": "waited", "payload": "abc"}, Prefer="wait=50")
    cluster.consume("waited", 1, "--exec", "tr a-z A-Z")
    assert_has_fields(a.answer("POST /tasks", asked), {"status": "SUCCESS", "result": "ABC"})
    assert_has_fields(a("POST /tasks", {"queue": "waited"}, 202, Prefer='respond-async, wait="0.1"'), {"status": "PENDING"})


def test_bytes_and_checkpoints_reach_the_next_attempt(a, b):
    task = a.make("a/b", payloadBase64="/wA=")
    assert b(f"GET /tasks/{task}/payload") == b"\xff\0"
    claim = b.claim("a%2Fb")
    for saved in ({"checkpoint": "page 7"}, {"checkpointBase64": "/w=="}):
        a(f"POST {claim['url']}/checkpoint", {"percent": 5, **saved})
        b(f"POST {claim['url']}/release", {"started": False})
        assert a(f"GET /tasks/{task}")["checkpointBytes"]
        claim = b.claim("a%2Fb")
        assert_has_fields(claim, {"payloadBase64": "/wA=", "attempt": 1, **saved})
    a(f"POST {claim['url']}/complete", {"result": "x" * (2**20 + 1)}, 413)
    a(f"POST {claim['url']}/complete", {"resultBase64": "/w=="})
    assert_has_fields(a(f"GET /tasks/{task}"), {"resultBase64": "/w=="})


def test_options_reach_the_ledger_and_lists_find_them(a, b):
    first = a.make("opts", orderKey="o", fairKey="f", priority="9", totalTimeout="1h", taskType="t")
    later = a.make("opts", runAt="2100-01-01 01:00+01:00", taskName="new year")
    behind = a.make("opts", after=[first])
    child = a.make("opts", parent=first, parentToken=a.claim("opts")["token"])
    assert_has_fields(a(f"GET /tasks/{first}"), {"priority": 9, "childrenOpen": 1})
    assert_has_fields(a(f"GET /tasks/{later}"), {"status": "SCHEDULED", "runAt": "2100-01-01T00:00:00.000Z"})
    assert_has_fields(a(f"GET /tasks/{behind}/explain"), {"waitsFor": first})
    for query, wanted in {"orderKey=o": [first], "fairKey=f": [first], "type=T": [first], "minAttempts=1": [first],
                          "name=w+y": [later], f"parent={first}": [child], "status=SCHEDULED": [behind, later],
                          "state=ready,claimed&newerThan=1h": [child, first], "olderThan=1h": []}.items():
        assert listed(b, f"queue=opts&{query}") == wanted
    page = a("GET /tasks?limit=2")
    assert [task["taskId"] for task in page["tasks"]] + listed(b, f"limit=2&cursor={page['next']}") == [child, behind, later, first]
    labelled = a.make("opts", labels=["zone=eu", "GPU"])
    assert_has_fields(b(f"GET /tasks/{labelled}"), {"labels": ["gpu", "zone=eu"]})
    assert "has the labels gpu, zone=eu" in a(f"GET /tasks/{labelled}/explain")["sentence"]
    for labels in ([""], ["two words"], list("abcdefghi")):
        a("POST /tasks", {"payload": "x", "labels": labels}, 400)  # its queue keeps no more


def test_lists_find_tasks_by_worker_priority_and_retry(cluster, a, b):
    failing, held = a.make("rows", priority=9), a.make("rows", priority=8)
    later = a.make("rows", delay="1h")
    a(f"POST {a.claim('rows', worker='ada')['url']}/fail", {"delay": "1h"})
    claim = a.claim("rows", worker="Zoë")
    for query, flags, wanted in (("worker=Zo%C3%AB", ["--worker", "Zoë"], [held]), ("worker=ada", ["--worker", "ada"], []),
                                 ("priority=5", ["--priority", "5"], [later]), ("retrying=true", ["--retrying"], [failing]),
                                 ("retrying=true&priority=8", ["--retrying", "--priority", "8"], [])):
        assert listed(b, f"queue=rows&{query}") == wanted
        assert [row["id"] for row in cluster.rows("task", "ls", "-q", "rows", *flags)] == wanted
    for query in ("worker=", "worker=" + "x" * 201, "priority=0", "priority=11", "retrying=false"):
        a(f"GET /tasks?{query}", status=400)
    rows = b("GET /tasks?queue=rows")["tasks"]
    assert [(row.get("retrying"), "duration" in row) for row in rows] == [(None, False), (None, True), (True, True)]
    await_condition(lambda: b(f"GET /tasks/{held}")["duration"] > rows[1]["duration"], 60, "the duration grows")
    assert_has_fields(b(f"GET /tasks/{failing}"), {"duration": rows[2]["duration"]})
    assert_has_fields(cluster.rows("task", "show", failing)[0], {"retrying": True, "duration_ms": round(rows[2]["duration"] * 1000)})
    a(f"POST {claim['url']}/complete", {"result": "kept"})
    assert b(f"GET /tasks/{held}")["duration"] > rows[1]["duration"]


def test_a_list_previews_text_from_any_manager_within_bounds(a, b):
    def previews(queue: str, size: int) -> list[Any]:
        return [task.get("payloadStart") for task in b(f"GET /tasks?queue={queue}&preview={size}")["tasks"]][::-1]

    def await_previews(queue: str, size: int, wanted: list[Any]) -> None:  # a busy machine can miss the page's deadline
        await_condition(lambda: previews(queue, size) == wanted, 60, f"the previews {wanted}")

    for fields in ({"payload": "<b>long"}, {"payload": "ab🦆"}, {"payload": ""}, {"payloadBase64": "/w=="}, {"payload": "a\0b"}):
        a.make("peek", **fields)
    await_previews("peek", 5, ["<b>lo", "ab", "", None, None])
    await_previews("peek", 6, ["<b>lon", "ab🦆", "", None, None])
    assert not any("payloadStart" in task for task in b("GET /tasks?queue=peek")["tasks"])
    for payload in ["x" * 2**20] * 4 + ["small"]:
        b.make("heavy", payload=payload)
    await_previews("heavy", 200, [None] + ["x" * 200] * 3 + ["small"])
    assert "next" in b("GET /tasks?queue=peek&preview=1&limit=1")
    for query in ("preview=0", "preview=201", "preview=1&limit=101"):
        a(f"GET /tasks?{query}", status=400)


def test_the_names_of_courses_are_filters(cluster, a, b):
    done, running, assigned, ready = (a.make("course") for _ in range(4))
    later = a.make("course", delay="1h")
    a(f"POST {a.claim('course')['url']}/complete", {"result": "kept"})
    a(f"POST {a.claim('course')['url']}/heartbeat")
    a.claim("course")
    for name, wanted in (("CREATED", [later, ready]), ("assigned", [assigned]), ("Completed", [done])):
        assert [listed(b, f"queue=course&{field}={name}") for field in ("status", "state")] == [wanted, wanted]
        assert [row["id"] for row in cluster.rows("task", "ls", "-q", "course", "--state", name)] == wanted[::-1]
    for query in ("status=ASSIGNED,RUNNING", "state=assigned,claimed", "state=claimed,assigned"):
        assert listed(b, f"queue=course&{query}") == [assigned, running]
    assert listed(b, "queue=course&status=CREATED,ASSIGNED,MIGRATING") == [later, ready, assigned]
    assert listed(b, "queue=course&status=SUCCESS,RECOVERING&limit=1") == [done]  # behind tasks that the door leaves out
    assert "ASSIGNED" in a("GET /tasks?status=ASIGNED", status=400)["detail"]
    for spelled, name in (("LeastLoad", "least-load"), ("RoundRobin", "round-robin")):
        assert_has_fields(a("PATCH /queues/course", {"strategy": spelled})["settings"], {"strategy": name})


def test_dead_tasks_are_grouped_redriven_and_discarded(a, b):
    tasks = [a.make("dying", retryCount=0) for _ in range(4)]
    for reason in ("timeout", "timeout", "timeout again", ""):
        a(f"POST {a.claim('dying')['url']}/fail", {"reason": reason})
    assert_has_fields(a(f"GET /tasks/{tasks[0]}"), {"status": "FAILED", "logs": ["timeout"]})
    assert_has_fields(a(f"GET /tasks/{tasks[0]}/history")["events"][-1], {"reason": "timeout"})
    assert_has_fields(b("GET /dead/reasons")["reasons"][0], {"queue": "dying", "reason": "timeout", "count": 2})
    assert_has_fields(b("POST /dead/redrive?dryRun", {"reason": "timeout"}), {"matched": 3, "changed": 0})
    b("POST /dead/discard?queue=", status=400)
    assert_has_fields(b("POST /dead/redrive", {"exactReason": "timeout"}), {"matched": 2, "changed": 2})
    for dry_run in (True, False):
        acted = a("POST /actions", {"action": "discard", "taskIds": tasks[1:3], "dryRun": dry_run})["tasks"]
        assert ["error" in one for one in acted] == [True, False]
    assert [task["taskId"] for task in a("GET /dead")["tasks"]] == tasks[3:]
    assert [a(f"POST /tasks/{tasks[3]}/{act}")["state"] for act in ("redrive", "kill", "discard")] == ["ready", "dead", "cancelled"]
    assert_has_fields(a(f"POST /tasks/{tasks[0]}/cancel"), {"status": "CANCELLED"})


def test_more_dead_tasks_than_one_request_takes_have_a_cursor(a):
    for _ in range(10):
        made = json.load(a.send("POST /tasks?queue=many", [{"payload": ""}] * 1024).getresponse())["tasks"]
        a.send("POST /actions", {"action": "kill", "taskIds": [one["taskId"] for one in made]}).getresponse().read()
    parts = [a("POST /dead/discard?queue=many")]
    while "next" in parts[-1]:
        parts.append(a("POST /dead/discard?queue=many", {"cursor": parts[-1]["next"]}))
    assert [len(parts) > 1, sum(part["changed"] for part in parts)] == [True, 10240]


def test_queues_are_set_paused_purged_and_removed(a, b):
    settings = a("PATCH /queues/q", {"lease": 45, "keepAge": "2h", "keep": "ALL", "maxBytes": "1MiB"})["settings"]
    assert_has_fields(settings, {"lease": 45, "keepAge": 7200, "keep": "all", "maxBytes": 2**20})
    assert_has_fields(b("PATCH /queues/same", settings)["settings"], settings)
    b("DELETE /queues/same", status=204)
    a.make("q")
    assert "pausedUntil" in a("POST /queues/q/pause", {"for": "1h"})["settings"]
    assert_has_fields(b("POST /queues/q/claims"), {"claims": []})
    assert_has_fields(a("POST /queues/q/resume"), {"paused": False})
    b("DELETE /queues/q", status=409)
    assert [b(f"POST /queues/q/purge?dryRun={dry}")["tasks"] for dry in ("true", "false", "true")] == [1, 1, 0]
    assert_has_fields(a("GET /queues/q"), {"cancelled": 1})
    a.make("second")
    a(f"POST {a.claim('second')['url']}/complete")
    assert "next" in a("GET /queues?limit=1") and "next" in a("GET /workers?limit=1")


def test_a_cut_result_says_so_and_has_no_type(cluster, a, b):
    task = a.make("short")
    a(f"POST {a.claim('short')['url']}/complete", {"result": "[1, 2", "resultType": "application/json", "resultCut": True})
    assert_has_fields(b(f"GET /tasks/{task}"), {"resultCut": True, "resultType": None, "writerKilled": None})
    b(f"GET /tasks/{task}/result")
    assert [b.headers["Baton-Result-Cut"], b.headers.get_content_type()] == ["true", "text/plain"]
    for verb in ("show", "result", "wait", "history"):
        assert_has_fields(cluster.rows("task", verb, task)[-1], {"result_cut": True})
    task = a.make("short")
    a(f"POST {a.claim('short')['url']}/complete", {"writerKilled": True})
    assert_has_fields(b(f"GET /tasks/{task}"), {"resultCut": None, "writerKilled": True})
    assert_has_fields(cluster.rows("task", "show", task)[0], {"writer_killed": True})


def test_a_task_has_the_attempt_limits_of_the_manual(a, b):
    for limit in ("maxAttempts", "maxTotalAttempts"):
        task = a.make("limits", **{limit: 1})
        a(f"POST {a.claim('limits')['url']}/fail")
        assert_has_fields(a(f"GET /tasks/{task}"), {"state": "dead"})
    a("POST /tasks", {"maxExpiries": 0}, 400)
    task = a.make("limits", maxExpiries=1, executionTimeout=0.5)
    assert_has_fields(a.claim("limits"), {"timeLimit": 0.5})
    assert_has_fields(await_state(a, task, "dead"), {"reason": "timeout after 0.5 s"})
    assert_has_fields(b(f"GET /tasks/{task}/history")["events"][-1], {"reason": "timeout after 0.5 s", "uncertain": True})
    task = a.make("total", totalTimeout=0.1)
    reason = await_state(a, task, "dead")["reason"]
    assert_has_fields(b(f"GET /tasks/{task}/history")["events"][-1], {"cause": "total_timeout", "reason": reason})
    assert_has_fields(a("POST /dead/discard?queue=limits&reason=timeout"), {"changed": 1})
    a("POST /dead/discard?queue=limits")


def test_reasons_are_exact_unless_similar_ones_are_asked_for(a, b):
    reasons = ["no row 7", "no row 12", "exit code 1", "exit code 2"]
    tasks = [a.make("similar") for _ in reasons]
    for task, reason in zip(tasks, reasons):
        a(f"POST /tasks/{task}/kill", {"reason": reason})
    assert len(a("GET /dead/reasons?queue=similar")["reasons"]) == 4
    groups = a("GET /dead/reasons?queue=similar&similar=true")["reasons"]
    assert [(one["count"], one["varies"]) for one in groups] == [(2, True), (1, False), (1, False)]
    assert listed(b, "queue=similar&reasonLike=no+row+1") == tasks[1::-1]
    assert [task["taskId"] for task in a("GET /tasks?queue=similar&reasonLike=no+row+1&limit=1")["tasks"]] == [tasks[1]]
    a("POST /dead/discard?queue=similar", {"reasonLike": "x" * 4000}, 400)
    assert_has_fields(a("POST /dead/discard?queue=similar", {"exactReason": "no row 1"}), {"changed": 0})
    assert_has_fields(a("POST /dead/discard?queue=similar", {"reasonLike": groups[0]["reason"]}), {"changed": 2})
    a("POST /dead/discard?queue=similar")


def test_events_go_on_without_a_gap_at_another_manager(a, b):
    events, few, everything = Events(a, "queue=told&type=t"), Events(a, "queue=told&rate=2"), Events(b)
    a.make("told", taskType="other")
    tasks = [one["taskId"] for one in a("POST /tasks?queue=told", [{"taskType": "t"}] * 50)["tasks"]]
    told = events.until(taskId=tasks[20])
    told += Events(b, "queue=told&type=t&from=1", Last_Event_ID=events.last_id).until(taskId=tasks[-1])
    assert [event["taskId"] for event in told] == tasks
    assert few.until(event="skipped")[-1]["byState"]["ready"] > 0
    claim = a.claim("told", worker="new")
    a(f"POST {claim['url']}/heartbeat")
    a(f"POST {claim['url']}/complete")
    everything.until(event="worker", worker="new", change="up")
    past = Events(b, f"task={claim['taskId']}&from=2020-01-01T00:00Z").until(state="done")
    assert [event["status"] for event in past] == ["PENDING", "DISPATCHED", "RUNNING", "SUCCESS"]


def test_past_events_page_back_and_lead_into_the_stream(a, b):
    def past(query: str) -> list[Any]:
        return [event for page in past_pages(a, query) for event in page["events"]]

    dispatch, status = Events(a, "queue=past&stream=dispatch"), Events(b, "queue=past&stream=Status&details=true")
    task = a.make("past", taskName="first", priority=9)
    a(f"POST {a.claim('past', worker='ada')['url']}/fail", {"reason": "no luck", "dead": True})
    tasks = [one["taskId"] for one in a("POST /tasks?queue=past", [{"payload": ""}] * 5)["tasks"]]
    assert_has_fields(dispatch.next(), {"taskId": task, "status": "DISPATCHED"})
    told = status.until(taskId=tasks[-1])
    assert_has_fields(told[0], {"taskName": "first", "priority": 9})
    assert_has_fields(told[1], {"status": "FAILED", "reason": "no luck", "worker": "ada"})
    same = "queue=past&stream=status&details=true"
    assert past(f"{same}&limit=3") == [{"kind": event.pop("event"), **event} for event in told]
    latest = b(f"GET /events/past?{same}&limit=3")
    assert [event["taskId"] for event in latest["events"]] == tasks[2:]
    newer = a.make("past")
    assert_has_fields(Events(a, f"{same}&from={latest['cursor']}").next(), {"taskId": newer})
    page, = past_pages(b, f"task={task}")
    assert [event["status"] for event in page["events"]] == ["PENDING", "DISPATCHED", "FAILED"]
    assert "reason" not in page["events"][2]
    assert {event["kind"] for event in past("limit=1000")} >= {"center", "manager", "worker", "task"}
    for wrong in ("stream=all", "before=x", f"before={10**12}", "limit=0", "limit=1001", "from=1"):
        a(f"GET /events/past?{wrong}", status=400)


def test_attempts_that_fail_or_are_cut_off_count_together(a, b):
    a("PATCH /queues/held", {"onUncertain": "hold", "lease": 3})
    held = [a.make("held"), a.make("held")]
    a.claim("held"), a.claim("held")
    task = a.make("cut", retryCount=1, executionTimeout=1)
    a(f"POST {a.claim('cut')['url']}/fail", {"delay": 0, "reason": "first\n" + "é\n" * 900 + "last"})
    logs = a(f"GET /tasks/{task}")["logs"]
    assert [logs[0], "[...]" in logs, logs[-1]] == ["first", True, "last"]
    late = a.claim("cut", lease="1h")
    assert_has_fields(await_state(a, task, "dead"), {"attempts": 2, "failures": 1, "expiries": 1})
    assert_has_fields(b(f"POST {late['url']}/complete", status=409), {"code": "claim_superseded"})
    queue = b("GET /queues/cut")
    assert_has_fields(queue, {"retrying": 0, "failedAttempts": 1, "timedOutAttempts": 1, "failuresInARow": 2})
    assert_has_fields(queue["lastFailure"], {"reason": "timeout after 1 s"})
    for one, act, state in zip(held, ("resume", "complete"), ("ready", "done")):
        assert_has_fields(await_state(a, one, "held"), {"status": "PENDING"})
        assert_has_fields(a(f"POST /tasks/{one}/{act}"), {"state": state})


def past_pages(api: Api, query: str) -> list[Any]:
    pages = [api(f"GET /events/past?{query}")]
    while "before" in pages[0]:
        pages.insert(0, api(f"GET /events/past?{query}&before={pages[0]['before']}"))
    return pages


def test_the_past_of_a_queue_and_of_the_cluster_is_remembered(a, b):
    for _ in range(4):
        a.make("charted")
    a(f"POST {a.claim('charted')['url']}/complete")
    a(f"POST {a.claim('charted')['url']}/fail", {"delay": "1h"})
    a.claim("charted")
    for span, step in (("", 10), ("&span=day", 300)):
        past = b(f"GET /past?queue=charted{span}")
        assert [sum(past[count]) for count in ("created", "done", "failed")] + [past["waiting"][-1], past["running"][-1]] == [4, 1, 1, 2, 1]
        assert 0 < past["lastStep"] <= past["step"] == step, past
    assert sum(b("GET /past")["created"]) >= 4
    assert_has_fields(b("GET /past?queue=nowhere"), {"created": [], "step": 10})
    b("GET /past?span=week", status=400)


def test_a_delayed_task_is_run_now(a, b):
    first, second = (a.make("later", delay="1h") for _ in range(2))
    assert_has_fields(b(f"POST /tasks/{first}/run-now", {"reason": "urgent"}), {"state": "ready"})
    assert_has_fields(a(f"GET /tasks/{first}/history")["events"][-1], {"cause": "run_now", "reason": "urgent"})
    for dry_run, state in ((True, "delayed"), (False, "ready")):
        refused, acted = a("POST /actions", {"action": "run-now", "taskIds": [first, second], "dryRun": dry_run})["tasks"]
        assert [refused["error"]["code"], "error" in acted, acted["state"]] == ["conflict", False, state]


def test_agents_are_shown_and_steered_and_their_tasks_migrate(cluster, a, b):
    def worker(name: str) -> Any:
        found, = [one for one in b("GET /workers?limit=1000")["workers"] if one["workerId"] == name]
        return found

    events = Events(b, "heartbeats=true")
    allowed = cluster.folder / "may-save"
    task = a.make("moving", taskName="sum", labels=["gpu"], taskType="SHELL", payload=SAVES_WHEN_ALLOWED.format(file=allowed))
    migrate = f"POST /tasks/{task}/migrate"
    assert "only a running task" in a(migrate, status=409)["detail"]
    with running_agent(cluster, "ada@home", "moving", "--label", "gpu"):
        await_condition(lambda: "progress" in a(f"GET /tasks/{task}"), 60, "the task runs")
        events.until(event="agent", change="heartbeat", workerId="ada@home")
        assert_has_fields(worker("ada@home"), {"agent": True, "status": "BUSY", "slots": 2, "freeSlots": 1, "labels": ["gpu"]})
        with running_agent(cluster, "bob", "moving", "--label", "gpu"):
            for verb, status, change in (("drain", "DRAINING", "draining"), ("overload", "OVERLOADED", "overloaded")):
                assert_has_fields(a(f"POST /workers/bob/{verb}"), {"status": status, "state": change})
                events.until(event="agent", change=change, worker="bob")
                assert change in a(migrate, {"to": "bob"}, 409)["detail"]
                assert_has_fields(b("POST /api/workers/bob/recover"), {"status": "IDLE"})
            a(migrate, {"to": "b o b"}, 400)
            asked = a(migrate, status=202)
            assert_has_fields(asked, {"status": "MIGRATING", "state": "claimed", "migratingTo": "bob"})
            events.until(taskId=task, status="MIGRATING")
            assert [listed(b, "status=migrating"), listed(b, "status=RECOVERING")] == [[task], []]
            assert_has_fields(worker("ada@home")["tasks"][0], {"taskName": "sum", "percent": 10, "migratingTo": "bob"})
            allowed.touch()
            moved = b(migrate, {"wait": 50, "token": asked["token"]})
            assert_has_fields(moved, {"worker": "bob", "workerId": worker("bob")["session"], "failures": 0, "expiries": 0})
            assert_has_fields(b(migrate, {"now": True, "token": asked["token"]}), {"token": moved["token"]})
            assert_has_fields(events.until(taskId=task, cause="migrated")[-1], {"status": "MIGRATING", "state": "ready"})
            history = a(f"GET /tasks/{task}/history")["events"]
            assert [one["cause"] for one in history if one.get("status") == "MIGRATING"] == ["migration_asked", "migrated"]
            grants = [one for one in history if one["cause"] == "granted"]
            assert [one.get("fromCheckpoint") for one in grants] == [None, True]
            assert_has_fields(a("POST /workers/ada%40home/overload"), {"withoutRoom": 0, "note": None})
            note = "1 task would move, but no agent has a free slot for it"
            assert_has_fields(a("POST /workers/bob/drain"), {"withoutRoom": 1, "note": note})
            assert_has_fields(worker("bob"), {"withoutRoom": 1, "note": None})
            assert cluster.baton("agent", "overload", "bob").splitlines()[1:] == [note]
            assert_has_fields(cluster.rows("agent", "drain", "bob")[0], {"without_room": 1})
            a(f"POST /tasks/{task}/cancel")
        events.until(event="agent", change="down", worker="bob")
        assert {event["kind"] for event in a("GET /events/past?stream=heartbeat")["events"]} == {"agent"}
        assert_has_fields(worker("bob"), {"status": "OFFLINE", "freeSlots": 0, "left": True})
        for verb in ("drain", "overload", "recover"):
            assert "offline" in a(f"POST /workers/bob/{verb}", status=409)["detail"]
        assert_has_fields(a("POST /workers/ada%40home/drain"), {"status": "DRAINING"})


def test_a_worker_that_ended_has_left_and_a_killed_one_has_not(cluster, a, b):
    def native() -> dict[str, Any]:
        return {one["workerId"]: one for one in b("GET /workers?limit=1000")["workers"] if one["protocol"] == "native"}

    def await_new(known: dict[str, Any], what: str, **wanted: Any) -> Any:
        return await_condition(lambda: [one for key, one in native().items() if key not in known and wanted.items() <= one.items()],
                               60, what)[0]

    known = native()
    a.make("ending")
    cluster.consume("ending", 1)
    assert_has_fields(await_new(known, "the consumer has ended", state="away"), {"left": True})
    known = native()
    with subprocess.Popen(cluster.command("consume", "-q", "ending")) as consumer:
        try:
            assert_has_fields(await_new(known, "the consumer waits", queues=["ending"]), {"left": None})
        finally:
            consumer.kill()
    assert_has_fields(await_new(known, "the consumer is lost", state="away"), {"left": None})


def test_the_cluster_is_shown_and_a_lost_manager_removed(cluster, a, b):
    events = Events(a)
    third = cluster.add_manager("m3").start()
    events.until(event="manager", manager="m3", change="up")
    task = a.make("far")
    Api(third.http)(f"POST {a.claim('far')['url']}/complete", {"result": "kept at m3"})
    stored = Api(third.http).make("far")
    a(f"GET /tasks/{stored}")
    a("DELETE /managers/m3", status=409)
    third.kill()
    cluster.managers.remove(third)  # The next case would start it again.
    events.until(event="manager", manager="m3", change="down")
    assert [manager["up"] for manager in a("GET /managers")["managers"]] == [True, True, False]
    assert [manager["page"] for manager in a("GET /managers")["managers"]] == [a.address, b.address, third.http]
    assert_has_fields(a("GET /center"), {"replicas": 1, "shardsDegraded": 0, "shardsUnavailable": 1})
    shards = {shard["owner"]: shard for shard in a("GET /shards")["shards"]}
    assert_has_fields(shards["m3"], {"state": "unavailable", "leader": None})
    assert_has_fields(shards["m1"], {"state": "ok", "leader": "m1", "sealed": False})
    assert shards["m1"]["copies"] == [{"manager": "m1", "role": "leader", "state": "up", "lag": 0, "bytes": shards["m1"]["bytes"]}]
    assert a("GET /managers")["managers"][0]["copies"] == [shards["m1"]["shard"]]
    assert a(f"GET /tasks/{task}")["resultError"]["retryable"]
    assert_has_fields(a("GET /tasks?queue=far&preview=9")["tasks"][0], {"taskId": stored, "payloadKept": True, "payloadStart": None})
    a("DELETE /managers/m3", status=204)
    assert_has_fields(a(f"GET /tasks/{stored}/payload", status=500), {"code": "data_loss"})
    assert [a("GET /center")["auditViolations"], a("GET /audit")["violations"]] == [0, 0]
    assert_has_fields(a("GET /center"), {"generation": 1})
    assert_has_fields(a("GET /center"), {"name": "center", "voters": 1, "tolerates": 0})
    sole, = a("GET /centers")["centers"]
    assert_has_fields(sole, {"name": "center", "id": "1", "address": cluster.center.address, "role": "leader", "state": "up", "lag": 0})
    assert_has_fields(b("GET /info"), {"payloadBytesMax": 2**20, "manager": "m2", "centerAwayFor": None})
    assert [manager["page"] for manager in cluster.rows("manager", "ls")] == [a.address, b.address]


@pytest.mark.cluster(managers=2, http=True)
def test_a_log_is_read_in_pages_and_as_events(cluster):
    with AgentProcess(cluster, "writer"):
        api = Api(cluster.managers[1].http)
        api("PATCH /queues/default", {"logBytes": 10})
        events, alone = Events(api, "logs=true"), Events(api, "stream=log")
        task = api.make("default", taskType="SHELL", payload="seq 9 >&2")
        log, piece = f"GET /tasks/{task}/logs", {"attempt": 1, "stream": "stderr"}
        (cursor, data), = re.findall(r"id: (.*)\nevent: log\ndata: (.*)", api(log, Accept="text/event-stream").decode())
        assert_has_fields(json.loads(data), piece | {"text": "1\n2\n3\n4\n5\n6\n7\n8\n9\n"})
        assert events.until(cause="output")[-1]["pieces"] == [json.loads(data)]
        assert alone.next()["pieces"] == [json.loads(data)]
        assert api(f"GET /events/past?stream=log&task={task}")["events"][0]["pieces"]
        end = api(log, Accept="text/event-stream", Last_Event_ID=cursor).decode()
        assert end == f"retry: 1000\n\nid: {cursor}.end\nevent: end\ndata: {{}}\n\n"
        api(log, status=204, Accept="text/event-stream", Last_Event_ID=f"{cursor}.end")
        kept = [piece | {"text": "1\n2\n3"}, {"attempt": 1, "omittedBytes": 8}, piece | {"text": "\n8\n9\n"}]
        assert_has_fields(api(log), {"pieces": kept, "cursor": cursor, "more": False, "ended": True})
        assert_has_fields(api(f"{log}?cursor={cursor}"), {"pieces": [], "cursor": cursor})
        api(f"{log}?cursor=7", status=400)
        assert_has_fields(api(f"GET /tasks/{task}"), {"logs": ["8", "9"]})
        twice = api.make("default", taskType="SHELL", retryCount=1,
                         payload='printf "try $BATON_ATTEMPT" >&2; echo delay 0s > "$BATON_NACK_FILE"; false')
        cluster.baton("task", "wait", twice, code=1)
        assert_has_fields(api(f"GET /tasks/{twice}"), {"logs": ["try 1", "try 2"]})
        api("PATCH /queues/default", {"logBytes": 2**21})
        long = api.make("default", taskType="SHELL", payload="seq 100000 >&2")
        cluster.baton("task", "wait", long)
        pages = past_pages(api, f"stream=log&task={long}")
        text = "".join(piece["text"] for page in pages for event in page["events"] for piece in event["pieces"])
        assert len(pages) > 1 and text.split() == [str(n + 1) for n in range(100000)], "a page has at most 512 KiB of text"
        cluster.managers[0].kill()
        assert_has_fields(api(log)["pieces"][0], {"unavailableBytes": 5, "manager": "m1"})
        cluster.center.kill()
        await_condition(lambda: api("GET /info").get("centerAwayFor"), 60, "the manager misses the center")
        assert_has_fields(api("GET /info"), {"droppedWrites": None})
        (cluster.managers[1].data / "dropped").mkdir(exist_ok=True)
        (cluster.managers[1].data / "dropped/log-1.from-0").write_bytes(b"half a write")
        assert_has_fields(api("GET /info"), {"droppedWrites": 1})


@pytest.mark.cluster(managers=1, http=True, center_arguments=["--replicas", "3"], start=False)
def test_a_manager_whose_shard_lacks_its_copies_says_so(cluster):
    cluster.center.start()
    manager, = cluster.managers
    api = Api(manager.start().http)
    await_condition(lambda: "centerAwayFor" not in (info := api("GET /info")) and info.get("refusesTasks"), 60, "it gives up")
    for body in ({"payload": "x"}, [{"payload": "x"}]):
        assert "lacks copies" in api("POST /tasks", body, status=503)["detail"]


@pytest.mark.cluster(managers=1, http=True, start=False)
def test_so_does_one_that_has_never_reached_the_center(cluster):
    assert_has_fields(Api(cluster.managers[0].start().http)("GET /info"), {"refusesTasks": True})


@pytest.mark.cluster(managers=2, http=True, manager_arguments=["--zone", "east", "--move-rate", "1KiB"])
def test_zones_backups_and_moves_are_shown(cluster):
    api = Api(cluster.managers[0].http)
    for _ in range(8):  # so much that the move does not end
        api.make("large", payload="x" * 400_000)
    cluster.baton("backup", "create", str(cluster.folder / "backup"))
    center = api("GET /center")
    assert center["lastBackup"] and center["lastBackupBytes"] > 3_200_000, center
    cluster.baton("manager", "drain", "m1")
    moving, = await_condition(lambda: [one for one in api("GET /shards")["shards"] if one.get("movingTo")], 60, "a shard moves")
    assert_has_fields(moving, {"movingFrom": "m1", "movingTo": "m2"})
    assert [copy["zone"] for copy in moving["copies"]] == ["east", "east"]
    assert_has_fields(api("GET /managers")["managers"][0], {"zone": "east", "drain": "draining"})


def test_a_manager_under_chaos_says_so(a):
    assert_has_fields(a("GET /info"), {"chaos": None})
    for given, plan in (([" delay = 1ms, "], "delay=1ms"), ([], "delay=50ms,again=5%,cut=1%")):
        with subprocess.Popen([BIN / "baton", "dev", "--chaos", *given, "--port-base", "0"], stdout=subprocess.DEVNULL,
                              stderr=subprocess.PIPE, text=True) as dev:
            try:
                address = next(found[1] for line in dev.stderr if (found := re.search("API: http://(.*)/", line)))
                assert_has_fields(Api(address)("GET /info"), {"chaos": plan})
            finally:
                dev.terminate()


def test_an_event_source_stops_after_a_log_without_output(a, b):
    task = a.make("default")
    a(f"POST /tasks/{task}/cancel")
    last, = re.findall(r"id: (.*)", a(f"GET /tasks/{task}/logs", Accept="text/event-stream").decode())
    b(f"GET /tasks/{task}/logs", status=204, Accept="text/event-stream", Last_Event_ID=last)


def test_integers_and_lengths_are_described_as_they_are(a):
    for schema in re.findall(r"{[^{}]*}", json.dumps(DOCUMENT)):
        assert '"type": "integer"' not in schema or '"format": "int64"' in schema, schema
        assert '"maxLength"' not in schema or '"x-maxBytes"' in schema, schema
    a("PATCH /queues/huge", {"maxBytes": 2**64 - 1})
    for name, field in DOCUMENT["components"]["schemas"]["NewTask"]["properties"].items():
        if "x-maxBytes" in field:
            a.make("huge", **{name: "é" * (field["x-maxBytes"] // 2)})
            assert "bytes" in a("POST /tasks", {name: "é" * (field["x-maxBytes"] // 2) + "e"}, 400)["detail"]


def test_a_caller_learns_who_it_is_and_history_names_it(a):
    assert_has_fields(a("GET /whoami"), {"user": None, "shown": "nothing", "allow": ["admin"]})
    a("POST /login", status=400)
    with Cluster(managers=1, tls=True) as cluster:
        cluster.baton("user", "add", "ann", "--allow", "look,produce:q")
        secret = cluster.rows("secret", "add", "ann", "--expires", "1d")[0]
        api = Api(cluster.door().http)
        api.connect = lambda: cluster.security.https(cluster.door())
        api("GET /whoami", status=401)
        assert api.headers["WWW-Authenticate"] == 'Bearer realm="baton"'
        api.always = {"Authorization": f"bearer  {secret['secret']} "}
        for request in ("GET /whoami", "POST /login"):
            assert_has_fields(api(request), {"user": "ann", "shown": "secret", "secretId": secret["id"], "allow": ["produce,look:q"]})
        api("GET /whoami?who=bob", status=400)
        api("POST /logout", status=204)
        assert "Max-Age=0" in api.headers["Set-Cookie"]
        events = Events(api)
        task = api.make("q")
        assert_has_fields(events.next(), {"taskId": task, "user": "ann"})
        for request in (f"GET /tasks/{task}/history", "GET /events/past"):
            assert_has_fields(api(request)["events"][0], {"cause": "created", "user": "ann"})
        api.always = {"Authorization": "Bearer " + cluster.security.add_user("eye", "look:*")}
        assert_has_fields(api("GET /managers")["managers"][0], {"tls": "required", "auth": True})


def test_other_sites_are_kept_out(a):
    a("GET /info", status=403, Host="other.example")
    a("POST /tasks", {"payload": ""}, 403, Origin="http://other.example")
    a("GET /info", Origin="http://other.example")
    assert "Access-Control-Allow-Origin" not in a.headers


def test_the_server_has_the_paths_methods_and_fields_of_the_document(a):
    assert a("GET /openapi.json") == DOCUMENT
    assert json.load(gzip.open(a.send("GET /openapi.json", Accept_Encoding="gzip").getresponse())) == DOCUMENT
    assert sorted(a("GET /")["routes"]) == sorted(OPERATIONS)
    for path, methods in DOCUMENT["paths"].items():
        allowed = {method.upper() for method in methods} | {"OPTIONS"} | ({"HEAD"} if "get" in methods else set())
        for method, status in (("OPTIONS", 204), ("TRACE", 405)):
            response = a.send(filled(f"{method} {path}")).getresponse()
            assert [response.status, set(response.headers["Allow"].split(", "))] == [status, allowed]
    for name, operation in OPERATIONS.items():
        described = {one["name"] for one in operation.get("parameters", []) if one["in"] == "query"}
        if "requestBody" in operation:
            schema = operation["requestBody"]["content"]["application/json"]["schema"]
            described |= set(schema.get("oneOf", [schema])[0].get("properties", ()))
        known = a(filled(name) + "?zzz=1", status=400)["detail"].partition("Known:")[2]
        assert [name, set(re.findall(r"\w+", known))] == [name, described]
        if "404" in operation["responses"]:
            needed = {"saveProgress": "percent=1", "saveCheckpoint": "checkpoint=", "publishEvents": "payload=x",
                      "setEntity": "payload=x", "seekSubscription": "to=end"}
            query = needed.get(operation["operationId"], "")
            a(f"{filled(name)}?{query}", status=404)


def test_every_status_and_field_of_the_document_was_seen():
    described = set()
    for name, operation in OPERATIONS.items():
        for status, response in operation["responses"].items():
            described |= set() if status == "default" else {f"{name} {status}"}
            for content in response.get("content", {}).values():
                for schema in [content.get("schema", {}), *content.get("x-events", {}).values()]:
                    described |= set(fields_of(schema, name))
    # These two need a broken ledger, and an archive that has dropped its oldest part.
    unseen = {"GET /audit.firstViolation", "GET /events.keptFrom"}
    # A schedule goes back only after a minute, so a slow case of schedules/troubles_test.py checks these.
    assert described - SEEN == unseen | {"Schedule.setBack", "Schedule.setBack.from", "Schedule.setBack.to"}


def test_the_check_notices_a_field_too_many_too_few_or_of_another_type():
    schema = OPERATIONS["GET /"]["responses"]["200"]["content"]["application/json"]["schema"]
    for value in ({"routes": [], "more": 1}, {}, {"routes": [1]}):
        with pytest.raises(AssertionError):
            check(schema, "", value)


def test_the_check_notices_an_answer_that_fits_two_choices():
    choices = [{"properties": {"a": {}}}, {"properties": {"a": {}, "b": {}}}]
    with pytest.raises(AssertionError, match="valid under each of"):
        check({"oneOf": choices}, "", {"a": 1, "b": 2})
