#!/usr/bin/python3
"""Tests that the REST API matches openapi.json and that everything described there is exercised."""
import gzip
import json
import re
import subprocess
import unittest
from typing import Any

from tests.harness.agent_process import AgentProcess
from tests.harness.cluster import Cluster
from tests.harness.paths import BIN
from tests.harness.scripted_agents import SAVES_WHEN_ALLOWED, running_agent
from tests.harness.waiting import await_condition
from tests.integration.cases import run_cases
from tests.integration.http.checked_api import DOCUMENT, OPERATIONS, SEEN, Api, Events, check, expect, fields_of
from tests.integration.http.exchange_cases import exchanges_and_the_headers_of_messages_are_shown
from tests.integration.http.schedule_cases import schedules_are_set_listed_run_and_removed
from tests.integration.http.stall_cases import a_queue_behind_a_dead_tombstone_has_stopped_and_says_why
from tests.integration.http.topic_cases import topic_cases
from tests.integration.http.worker_cases import worker_cases
from tests.integration.http.workflow_cases import workflow_cases


NOBODY = str((1 << 44) + 10**9)


def await_state(task: str, state: str) -> Any:
    return await_condition(lambda: (found := A(f"GET /tasks/{task}"))["state"] == state and found, 60, state)


def listed(query: str) -> list[str]:
    return [task["taskId"] for task in B(f"GET /tasks?{query}")["tasks"]]


def filled(name: str, task: str = NOBODY) -> str:
    return name.format(id=task, token=1 << 60, queue="nowhere", name="nobody", agent="nobody", topic="nothing", entity="nobody",
                       exchange="nothing", signal="nothing", schedule="nothing")


def a_task_goes_through_its_statuses_at_any_manager() -> None:
    made = A("POST /api/tasks", {"taskName": "Résumé", "taskType": "mail", "payload": {"b": 1, "a": [2]}}, 201)
    task = made["taskId"]
    expect([made["status"], A.headers["Location"]], ["PENDING", f"/api/v1/tasks/{task}"])
    expect(B(f"GET /tasks/{task}"), {"status": "PENDING", "queue": "default", "taskName": "Résumé", "logs": []})
    assert B(f"GET /tasks/{task}/explain")["sentence"].startswith("no worker waits")
    claim = B.claim("default", worker="ada")
    expect(claim, {"taskId": task, "payload": '{"b":1,"a":[2]}', "taskType": "mail", "attempt": 1})
    expect(A(f"GET /tasks/{task}"), {"status": "DISPATCHED", "worker": "ada"})
    expect([listed("status=DISPATCHED"), listed("status=running")], [[task], []])
    A(f"POST {claim['url']}/heartbeat")
    expect(A(f"GET /tasks/{task}"), {"status": "RUNNING"})
    A(f"POST {claim['url']}/progress", {"percent": "40.5", "text": "page 7"})
    expect(A(f"GET /tasks/{task}"), {"progress": {"percent": 40, "text": "page 7"}})
    worker, = A("GET /workers")["workers"]
    expect([worker["name"], worker["state"], worker["tasks"][0]["taskId"]], ["ada", "busy", task])
    for api in (A, B):
        api(f"POST {claim['url']}/complete", {"result": "<b>\r\ntwo\n", "resultType": "text/html"})
    expect(B(f"GET /tasks/{task}"), {"status": "SUCCESS", "attempts": 1, "logs": ["<b>", "two"]})
    expect([B(f"GET /tasks/{task}/result"), B.headers.get_content_type()], [b"<b>\r\ntwo\n", "text/plain"])
    expect([event["cause"] for event in B(f"GET /tasks/{task}/history")["events"]], ["created", "granted", "ack"])
    assert "next" in B(f"GET /tasks/{task}/history?limit=1")
    for name, operation in OPERATIONS.items():
        if "{id}" in name and "409" in operation["responses"] and "retry" not in name:
            body = {"percent": 1} if "progress" in name else {"checkpoint": ""} if "checkpoint" in name else None
            expect(A(filled(name, task), body, 409)["code"], "claim_superseded" if "token" in name else "conflict")


def what_was_cancelled_or_had_no_output_can_be_retried() -> None:
    task = A.make("default", payload="again", taskName="n")
    A(f"POST /tasks/{task}/retry", status=409)
    expect(B(f"DELETE /tasks/{task}", status=202), {"message": "Cancel request accepted."})
    for _ in ("cancelled", "done"):
        copy = B(f"POST /tasks/{task}/retry", status=201, Idempotency_Key=task)["newTaskId"]
        expect(A(f"POST /tasks/{task}/retry", Idempotency_Key=task), {"newTaskId": copy})
        expect(A(f"GET /tasks/{copy}"), {"retryOf": task})
        claim = A.claim("default")
        expect(claim, {"taskId": copy, "payload": "again", "taskName": "n"})
        A(f"POST {claim['url']}/complete")
        task = copy


def a_cancelled_task_is_retried_on_a_queue_that_keeps_only_results() -> None:
    task = A.make("again", payload="x")
    A(f"DELETE /tasks/{task}", status=202)
    copy = B(f"POST /tasks/{task}/retry", status=201)["newTaskId"]
    expect(B(f"GET /tasks/{copy}/payload"), b"x")


def a_cut_result_says_so_and_has_no_type() -> None:
    task = A.make("short")
    A(f"POST {A.claim('short')['url']}/complete", {"result": "[1, 2", "resultType": "application/json", "resultCut": True})
    expect(B(f"GET /tasks/{task}"), {"resultCut": True, "resultType": None, "writerKilled": None})
    B(f"GET /tasks/{task}/result")
    expect([B.headers["Baton-Result-Cut"], B.headers.get_content_type()], ["true", "text/plain"])
    for verb in ("show", "result", "wait", "history"):
        expect(TRIO.rows("task", verb, task)[-1], {"result_cut": True})
    task = A.make("short")
    A(f"POST {A.claim('short')['url']}/complete", {"writerKilled": True})
    expect(B(f"GET /tasks/{task}"), {"resultCut": None, "writerKilled": True})
    expect(TRIO.rows("task", "show", task)[0], {"writer_killed": True})


def a_task_has_the_attempt_limits_of_the_manual() -> None:
    for limit in ("maxAttempts", "maxTotalAttempts"):
        task = A.make("limits", **{limit: 1})
        A(f"POST {A.claim('limits')['url']}/fail")
        expect(A(f"GET /tasks/{task}"), {"state": "dead"})
    A("POST /tasks", {"maxExpiries": 0}, 400)
    task = A.make("limits", maxExpiries=1, executionTimeout=0.5)
    expect(A.claim("limits"), {"timeLimit": 0.5})
    expect(await_state(task, "dead"), {"reason": "timeout after 0.5 s"})
    expect(B(f"GET /tasks/{task}/history")["events"][-1], {"reason": "timeout after 0.5 s", "uncertain": True})
    task = A.make("total", totalTimeout=0.1)
    reason = await_state(task, "dead")["reason"]
    expect(B(f"GET /tasks/{task}/history")["events"][-1], {"cause": "total_timeout", "reason": reason})
    expect(A("POST /dead/discard?queue=limits&reason=timeout"), {"changed": 1})
    A("POST /dead/discard?queue=limits")


def reasons_are_exact_unless_similar_ones_are_asked_for() -> None:
    reasons = ["no row 7", "no row 12", "exit code 1", "exit code 2"]
    tasks = [A.make("similar") for _ in reasons]
    for task, reason in zip(tasks, reasons):
        A(f"POST /tasks/{task}/kill", {"reason": reason})
    expect(len(A("GET /dead/reasons?queue=similar")["reasons"]), 4)
    groups = A("GET /dead/reasons?queue=similar&similar=true")["reasons"]
    expect([(one["count"], one["varies"]) for one in groups], [(2, True), (1, False), (1, False)])
    expect(listed("queue=similar&reasonLike=no+row+1"), tasks[1::-1])
    expect([task["taskId"] for task in A("GET /tasks?queue=similar&reasonLike=no+row+1&limit=1")["tasks"]], [tasks[1]])
    A("POST /dead/discard?queue=similar", {"reasonLike": "x" * 4000}, 400)
    expect(A("POST /dead/discard?queue=similar", {"exactReason": "no row 1"}), {"changed": 0})
    expect(A("POST /dead/discard?queue=similar", {"reasonLike": groups[0]["reason"]}), {"changed": 2})
    A("POST /dead/discard?queue=similar")


def a_key_makes_one_task_and_a_list_has_one_outcome_each() -> None:
    task = A.make("keys", payload="x", requestId="k")
    expect(B("POST /tasks", {"queue": "keys", "payload": "x"}, Idempotency_Key='"k"'),
           {"taskId": task, "duplicate": True})
    B("POST /tasks", {"queue": "keys", "payload": "y"}, 409, Idempotency_Key="k")
    B("POST /tasks", {"queue": "keys", "payload": "x", "taskType": "other"}, 409, Idempotency_Key="k")
    B("POST /tasks?queue=keys", status=400)
    items = [{"payload": 1}, {"paylod": 2}, {"payload": "x" * (2**20 + 1)}, {"delay": "5m"}]
    first, second = (api("POST /tasks?queue=keys", items, Idempotency_Key="all")["tasks"] for api in (A, B))
    expect([one.get("status") or one["error"]["code"] for one in first],
           ["PENDING", "invalid_argument", "too_large", "SCHEDULED"])
    expect([one.get("taskId") for one in second], [one.get("taskId") for one in first])
    A("POST /tasks", [{}] * 1025, 413)


def a_completion_claims_the_next_task_unless_it_is_refused() -> None:
    tasks = [A.make("chain") for _ in range(2)]
    claim = A.claim("chain")
    B(f"POST {claim['url']}0/complete?next=chain&lease=1h", status=409)
    claim, = A(f"POST {claim['url']}/complete?next=chain&wait=50")["claims"]
    expect(claim, {"taskId": tasks[1], "attempt": 1})
    expect(A(f"POST {claim['url']}/complete?next=chain"), {"claims": []})
    expect(sorted(A(f"GET /tasks/{tasks[0]}")), ["logs", "state", "status", "taskId"])  # its queue keeps no more


def prefer_wait_answers_with_the_result() -> None:
    asked = A.send("POST /tasks", {"queue": "waited", "payload": "abc"}, Prefer="wait=50")
    TRIO.consume("waited", 1, "--exec", "tr a-z A-Z")
    expect(A.answer("POST /tasks", asked), {"status": "SUCCESS", "result": "ABC"})
    expect(A("POST /tasks", {"queue": "waited"}, 202, Prefer='respond-async, wait="0.1"'), {"status": "PENDING"})


def bytes_and_checkpoints_reach_the_next_attempt() -> None:
    task = A.make("a/b", payloadBase64="/wA=")
    expect(B(f"GET /tasks/{task}/payload"), b"\xff\0")
    claim = B.claim("a%2Fb")
    for saved in ({"checkpoint": "page 7"}, {"checkpointBase64": "/w=="}):
        A(f"POST {claim['url']}/checkpoint", {"percent": 5, **saved})
        B(f"POST {claim['url']}/release", {"started": False})
        assert A(f"GET /tasks/{task}")["checkpointBytes"]
        claim = B.claim("a%2Fb")
        expect(claim, {"payloadBase64": "/wA=", "attempt": 1, **saved})
    A(f"POST {claim['url']}/complete", {"result": "x" * (2**20 + 1)}, 413)
    A(f"POST {claim['url']}/complete", {"resultBase64": "/w=="})
    expect(A(f"GET /tasks/{task}"), {"resultBase64": "/w=="})


def options_reach_the_ledger_and_lists_find_them() -> None:
    first = A.make("opts", orderKey="o", fairKey="f", priority="9", totalTimeout="1h", taskType="t")
    later = A.make("opts", runAt="2100-01-01 01:00+01:00", taskName="new year")
    behind = A.make("opts", after=[first])
    child = A.make("opts", parent=first, parentToken=A.claim("opts")["token"])
    expect(A(f"GET /tasks/{first}"), {"priority": 9, "childrenOpen": 1})
    expect(A(f"GET /tasks/{later}"), {"status": "SCHEDULED", "runAt": "2100-01-01T00:00:00.000Z"})
    expect(A(f"GET /tasks/{behind}/explain"), {"waitsFor": first})
    for query, wanted in {"orderKey=o": [first], "fairKey=f": [first], "type=T": [first], "minAttempts=1": [first],
                          "name=w+y": [later], f"parent={first}": [child], "status=SCHEDULED": [behind, later],
                          "state=ready,claimed&newerThan=1h": [child, first], "olderThan=1h": []}.items():
        expect(listed(f"queue=opts&{query}"), wanted)
    page = A("GET /tasks?limit=2")
    expect([task["taskId"] for task in page["tasks"]] + listed(f"limit=2&cursor={page['next']}"),
           [child, behind, later, first])
    labelled = A.make("opts", labels=["zone=eu", "GPU"])
    expect(B(f"GET /tasks/{labelled}"), {"labels": ["gpu", "zone=eu"]})
    assert "has the labels gpu, zone=eu" in A(f"GET /tasks/{labelled}/explain")["sentence"]
    for labels in ([""], ["two words"], list("abcdefghi")):
        A("POST /tasks", {"payload": "x", "labels": labels}, 400)


def lists_find_tasks_by_worker_priority_and_retry() -> None:
    failing, held = A.make("rows", priority=9), A.make("rows", priority=8)
    later = A.make("rows", delay="1h")
    A(f"POST {A.claim('rows', worker='ada')['url']}/fail", {"delay": "1h"})
    claim = A.claim("rows", worker="Zoë")
    for query, flags, wanted in (("worker=Zo%C3%AB", ["--worker", "Zoë"], [held]), ("worker=ada", ["--worker", "ada"], []),
                                 ("priority=5", ["--priority", "5"], [later]), ("retrying=true", ["--retrying"], [failing]),
                                 ("retrying=true&priority=8", ["--retrying", "--priority", "8"], [])):
        expect(listed(f"queue=rows&{query}"), wanted)
        expect([row["id"] for row in TRIO.rows("task", "ls", "-q", "rows", *flags)], wanted)
    for query in ("worker=", "worker=" + "x" * 201, "priority=0", "priority=11", "retrying=false"):
        A(f"GET /tasks?{query}", status=400)
    rows = B("GET /tasks?queue=rows")["tasks"]
    expect([(row.get("retrying"), "duration" in row) for row in rows], [(None, False), (None, True), (True, True)])
    await_condition(lambda: B(f"GET /tasks/{held}")["duration"] > rows[1]["duration"], 60, "the duration grows")
    expect(B(f"GET /tasks/{failing}"), {"duration": rows[2]["duration"]})
    expect(TRIO.rows("task", "show", failing)[0], {"retrying": True, "duration_ms": round(rows[2]["duration"] * 1000)})
    A(f"POST {claim['url']}/complete", {"result": "kept"})
    assert B(f"GET /tasks/{held}")["duration"] > rows[1]["duration"]


def a_list_previews_text_from_any_manager_within_bounds() -> None:
    def previews(queue: str, size: int) -> list[Any]:
        return [task.get("payloadStart") for task in B(f"GET /tasks?queue={queue}&preview={size}")["tasks"]][::-1]

    def await_previews(queue: str, size: int, wanted: list[Any]) -> None:  # a busy machine can miss the page's deadline
        await_condition(lambda: previews(queue, size) == wanted, 60, f"the previews {wanted}")

    for fields in ({"payload": "<b>long"}, {"payload": "ab🦆"}, {"payload": ""}, {"payloadBase64": "/w=="}, {"payload": "a\0b"}):
        A.make("peek", **fields)
    await_previews("peek", 5, ["<b>lo", "ab", "", None, None])
    await_previews("peek", 6, ["<b>lon", "ab🦆", "", None, None])
    assert not any("payloadStart" in task for task in B("GET /tasks?queue=peek")["tasks"])
    for payload in ["x" * 2**20] * 4 + ["small"]:
        B.make("heavy", payload=payload)
    await_previews("heavy", 200, [None] + ["x" * 200] * 3 + ["small"])
    assert "next" in B("GET /tasks?queue=peek&preview=1&limit=1")
    for query in ("preview=0", "preview=201", "preview=1&limit=101"):
        A(f"GET /tasks?{query}", status=400)


def the_names_of_courses_are_filters() -> None:
    done, running, assigned, ready = (A.make("course") for _ in range(4))
    later = A.make("course", delay="1h")
    A(f"POST {A.claim('course')['url']}/complete", {"result": "kept"})
    A(f"POST {A.claim('course')['url']}/heartbeat")
    A.claim("course")
    for name, wanted in (("CREATED", [later, ready]), ("assigned", [assigned]), ("Completed", [done])):
        expect([listed(f"queue=course&{field}={name}") for field in ("status", "state")], [wanted, wanted])
        expect([row["id"] for row in TRIO.rows("task", "ls", "-q", "course", "--state", name)], wanted[::-1])
    for query in ("status=ASSIGNED,RUNNING", "state=assigned,claimed", "state=claimed,assigned"):
        expect(listed(f"queue=course&{query}"), [assigned, running])
    expect(listed("queue=course&status=CREATED,ASSIGNED,MIGRATING"), [later, ready, assigned])
    assert "ASSIGNED" in A("GET /tasks?status=ASIGNED", status=400)["detail"]
    for spelled, name in (("LeastLoad", "least-load"), ("RoundRobin", "round-robin")):
        expect(A("PATCH /queues/course", {"strategy": spelled})["settings"], {"strategy": name})


def dead_tasks_are_grouped_redriven_and_discarded() -> None:
    tasks = [A.make("dying", retryCount=0) for _ in range(4)]
    for reason in ("timeout", "timeout", "timeout again", ""):
        A(f"POST {A.claim('dying')['url']}/fail", {"reason": reason})
    expect(A(f"GET /tasks/{tasks[0]}"), {"status": "FAILED", "logs": ["timeout"]})
    expect(A(f"GET /tasks/{tasks[0]}/history")["events"][-1], {"reason": "timeout"})
    expect(B("GET /dead/reasons")["reasons"][0], {"queue": "dying", "reason": "timeout", "count": 2})
    expect(B("POST /dead/redrive?dryRun", {"reason": "timeout"}), {"matched": 3, "changed": 0})
    B("POST /dead/discard?queue=", status=400)
    expect(B("POST /dead/redrive", {"exactReason": "timeout"}), {"matched": 2, "changed": 2})
    for dry_run in (True, False):
        acted = A("POST /actions", {"action": "discard", "taskIds": tasks[1:3], "dryRun": dry_run})["tasks"]
        expect(["error" in one for one in acted], [True, False])
    expect([task["taskId"] for task in A("GET /dead")["tasks"]], tasks[3:])
    expect([A(f"POST /tasks/{tasks[3]}/{act}")["state"] for act in ("redrive", "kill", "discard")],
           ["ready", "dead", "cancelled"])
    expect(A(f"POST /tasks/{tasks[0]}/cancel"), {"status": "CANCELLED"})


def more_dead_tasks_than_one_request_takes_have_a_cursor() -> None:
    for _ in range(10):
        made = json.load(A.send("POST /tasks?queue=many", [{"payload": ""}] * 1024).getresponse())["tasks"]
        A.send("POST /actions", {"action": "kill", "taskIds": [one["taskId"] for one in made]}).getresponse().read()
    parts = [A("POST /dead/discard?queue=many")]
    while "next" in parts[-1]:
        parts.append(A("POST /dead/discard?queue=many", {"cursor": parts[-1]["next"]}))
    expect([len(parts) > 1, sum(part["changed"] for part in parts)], [True, 10240])


def the_past_of_a_queue_and_of_the_cluster_is_remembered() -> None:
    for _ in range(4):
        A.make("charted")
    A(f"POST {A.claim('charted')['url']}/complete")
    A(f"POST {A.claim('charted')['url']}/fail", {"delay": "1h"})
    A.claim("charted")
    for span, step in (("", 10), ("&span=day", 300)):
        past = B(f"GET /past?queue=charted{span}")
        expect([sum(past[count]) for count in ("created", "done", "failed")] + [past["waiting"][-1], past["running"][-1]],
               [4, 1, 1, 2, 1])
        assert 0 < past["lastStep"] <= past["step"] == step, past
    assert sum(B("GET /past")["created"]) >= 4
    expect(B("GET /past?queue=nowhere"), {"created": [], "step": 10})
    B("GET /past?span=week", status=400)


def a_delayed_task_is_run_now() -> None:
    first, second = (A.make("later", delay="1h") for _ in range(2))
    expect(B(f"POST /tasks/{first}/run-now", {"reason": "urgent"}), {"state": "ready"})
    expect(A(f"GET /tasks/{first}/history")["events"][-1], {"cause": "run_now", "reason": "urgent"})
    for dry_run, state in ((True, "delayed"), (False, "ready")):
        refused, acted = A("POST /actions", {"action": "run-now", "taskIds": [first, second], "dryRun": dry_run})["tasks"]
        expect([refused["error"]["code"], "error" in acted, acted["state"]], ["conflict", False, state])


def queues_are_set_paused_purged_and_removed() -> None:
    settings = A("PATCH /queues/q", {"lease": 45, "keepAge": "2h", "keep": "ALL", "maxBytes": "1MiB"})["settings"]
    expect(settings, {"lease": 45, "keepAge": 7200, "keep": "all", "maxBytes": 2**20})
    expect(B("PATCH /queues/same", settings)["settings"], settings)
    B("DELETE /queues/same", status=204)
    A.make("q")
    assert "pausedUntil" in A("POST /queues/q/pause", {"for": "1h"})["settings"]
    expect(B("POST /queues/q/claims"), {"claims": []})
    expect(A("POST /queues/q/resume"), {"paused": False})
    B("DELETE /queues/q", status=409)
    expect([B(f"POST /queues/q/purge?dryRun={dry}")["tasks"] for dry in ("true", "false", "true")], [1, 1, 0])
    expect(A("GET /queues/q"), {"cancelled": 1})
    assert "next" in A("GET /queues?limit=1") and "next" in A("GET /workers?limit=1")


def events_go_on_without_a_gap_at_another_manager() -> None:
    events, few, everything = Events(A, "queue=told&type=t"), Events(A, "queue=told&rate=2"), Events(B)
    A.make("told", taskType="other")
    tasks = [one["taskId"] for one in A("POST /tasks?queue=told", [{"taskType": "t"}] * 50)["tasks"]]
    told = events.until(taskId=tasks[20])
    told += Events(B, "queue=told&type=t&from=1", Last_Event_ID=events.last_id).until(taskId=tasks[-1])
    expect([event["taskId"] for event in told], tasks)
    assert few.until(event="skipped")[-1]["byState"]["ready"] > 0
    claim = A.claim("told", worker="new")
    A(f"POST {claim['url']}/heartbeat")
    A(f"POST {claim['url']}/complete")
    everything.until(event="worker", worker="new", change="up")
    past = Events(B, f"task={claim['taskId']}&from=2020-01-01T00:00Z").until(state="done")
    expect([event["status"] for event in past], ["PENDING", "DISPATCHED", "RUNNING", "SUCCESS"])


def past_pages(api: Api, query: str) -> list[Any]:
    pages = [api(f"GET /events/past?{query}")]
    while "before" in pages[0]:
        pages.insert(0, api(f"GET /events/past?{query}&before={pages[0]['before']}"))
    return pages


def past_events_page_back_and_lead_into_the_stream() -> None:
    def past(query: str) -> list[Any]:
        return [event for page in past_pages(A, query) for event in page["events"]]

    dispatch, status = Events(A, "queue=past&stream=dispatch"), Events(B, "queue=past&stream=Status&details=true")
    task = A.make("past", taskName="first", priority=9)
    A(f"POST {A.claim('past', worker='ada')['url']}/fail", {"reason": "no luck", "dead": True})
    tasks = [one["taskId"] for one in A("POST /tasks?queue=past", [{"payload": ""}] * 5)["tasks"]]
    expect(dispatch.next(), {"taskId": task, "status": "DISPATCHED"})
    told = status.until(taskId=tasks[-1])
    expect(told[0], {"taskName": "first", "priority": 9})
    expect(told[1], {"status": "FAILED", "reason": "no luck", "worker": "ada"})
    same = "queue=past&stream=status&details=true"
    expect(past(f"{same}&limit=3"), [{"kind": event.pop("event"), **event} for event in told])
    latest = B(f"GET /events/past?{same}&limit=3")
    expect([event["taskId"] for event in latest["events"]], tasks[2:])
    newer = A.make("past")
    expect(Events(A, f"{same}&from={latest['cursor']}").next(), {"taskId": newer})
    page, = past_pages(B, f"task={task}")
    expect([event["status"] for event in page["events"]], ["PENDING", "DISPATCHED", "FAILED"])
    assert "reason" not in page["events"][2]
    assert {event["kind"] for event in past("limit=1000")} >= {"center", "manager", "worker", "task"}
    for wrong in ("stream=all", "before=x", f"before={10**12}", "limit=0", "limit=1001", "from=1"):
        A(f"GET /events/past?{wrong}", status=400)


def attempts_that_fail_or_are_cut_off_count_together() -> None:
    A("PATCH /queues/held", {"onUncertain": "hold", "lease": 3})
    held = [A.make("held"), A.make("held")]
    A.claim("held"), A.claim("held")
    task = A.make("cut", retryCount=1, executionTimeout=1)
    A(f"POST {A.claim('cut')['url']}/fail", {"delay": 0, "reason": "first\n" + "é\n" * 900 + "last"})
    logs = A(f"GET /tasks/{task}")["logs"]
    expect([logs[0], "[...]" in logs, logs[-1]], ["first", True, "last"])
    late = A.claim("cut", lease="1h")
    expect(await_state(task, "dead"), {"attempts": 2, "failures": 1, "expiries": 1})
    expect(B(f"POST {late['url']}/complete", status=409), {"code": "claim_superseded"})
    queue = B("GET /queues/cut")
    expect(queue, {"retrying": 0, "failedAttempts": 1, "timedOutAttempts": 1, "failuresInARow": 2})
    expect(queue["lastFailure"], {"reason": "timeout after 1 s"})
    for one, act, state in zip(held, ("resume", "complete"), ("ready", "done")):
        expect(await_state(one, "held"), {"status": "PENDING"})
        expect(A(f"POST /tasks/{one}/{act}"), {"state": state})


def agents_are_shown_and_steered_and_their_tasks_migrate() -> None:
    def worker(name: str) -> Any:
        found, = [one for one in B("GET /workers?limit=1000")["workers"] if one["workerId"] == name]
        return found

    events = Events(B, "heartbeats=true")
    allowed = TRIO.folder / "may-save"
    task = A.make("moving", taskName="sum", labels=["gpu"], taskType="SHELL", payload=SAVES_WHEN_ALLOWED.format(file=allowed))
    migrate = f"POST /tasks/{task}/migrate"
    assert "only a running task" in A(migrate, status=409)["detail"]
    with running_agent(TRIO, "ada@home", "moving", "--label", "gpu"):
        await_condition(lambda: "progress" in A(f"GET /tasks/{task}"), 60, "the task runs")
        events.until(event="agent", change="heartbeat", workerId="ada@home")
        expect(worker("ada@home"), {"agent": True, "status": "BUSY", "slots": 2, "freeSlots": 1, "labels": ["gpu"]})
        with running_agent(TRIO, "bob", "moving", "--label", "gpu"):
            for verb, status, change in (("drain", "DRAINING", "draining"), ("overload", "OVERLOADED", "overloaded")):
                expect(A(f"POST /workers/bob/{verb}"), {"status": status, "state": change})
                events.until(event="agent", change=change, worker="bob")
                assert change in A(migrate, {"to": "bob"}, 409)["detail"]
                expect(B("POST /api/workers/bob/recover"), {"status": "IDLE"})
            A(migrate, {"to": "b o b"}, 400)
            asked = A(migrate, status=202)
            expect(asked, {"status": "MIGRATING", "state": "claimed", "migratingTo": "bob"})
            events.until(taskId=task, status="MIGRATING")
            expect([listed("status=migrating"), listed("status=RECOVERING")], [[task], []])
            expect(worker("ada@home")["tasks"][0], {"taskName": "sum", "percent": 10, "migratingTo": "bob"})
            allowed.touch()
            moved = B(migrate, {"wait": 50, "token": asked["token"]})
            expect(moved, {"worker": "bob", "workerId": worker("bob")["session"], "failures": 0, "expiries": 0})
            expect(B(migrate, {"now": True, "token": asked["token"]}), {"token": moved["token"]})
            expect(events.until(taskId=task, cause="migrated")[-1], {"status": "MIGRATING", "state": "ready"})
            history = A(f"GET /tasks/{task}/history")["events"]
            expect([one["cause"] for one in history if one.get("status") == "MIGRATING"], ["migration_asked", "migrated"])
            grants = [one for one in history if one["cause"] == "granted"]
            expect([one.get("fromCheckpoint") for one in grants], [None, True])
            expect(A("POST /workers/ada%40home/overload"), {"withoutRoom": 0, "note": None})
            note = "1 task would move, but no agent has a free slot for it"
            expect(A("POST /workers/bob/drain"), {"withoutRoom": 1, "note": note})
            expect(worker("bob"), {"withoutRoom": 1, "note": None})
            expect(TRIO.baton("agent", "overload", "bob").splitlines()[1:], [note])
            expect(TRIO.rows("agent", "drain", "bob")[0], {"without_room": 1})
            A(f"POST /tasks/{task}/cancel")
        events.until(event="agent", change="down", worker="bob")
        expect({event["kind"] for event in A("GET /events/past?stream=heartbeat")["events"]}, {"agent"})
        expect(worker("bob"), {"status": "OFFLINE", "freeSlots": 0, "left": True})
        for verb in ("drain", "overload", "recover"):
            assert "offline" in A(f"POST /workers/bob/{verb}", status=409)["detail"]
        expect(A("POST /workers/ada%40home/drain"), {"status": "DRAINING"})


def a_worker_that_ended_has_left_and_a_killed_one_has_not() -> None:
    def native() -> dict[str, Any]:
        return {one["workerId"]: one for one in B("GET /workers?limit=1000")["workers"] if one["protocol"] == "native"}

    def await_new(known: dict[str, Any], what: str, **wanted: Any) -> Any:
        return await_condition(lambda: [one for key, one in native().items() if key not in known and wanted.items() <= one.items()],
                               60, what)[0]

    known = native()
    A.make("ending")
    TRIO.consume("ending", 1)
    expect(await_new(known, "the consumer has ended", state="away"), {"left": True})
    known = native()
    with subprocess.Popen(TRIO.command("consume", "-q", "ending")) as consumer:
        try:
            expect(await_new(known, "the consumer waits", queues=["ending"]), {"left": None})
        finally:
            consumer.kill()
    expect(await_new(known, "the consumer is lost", state="away"), {"left": None})


def the_cluster_is_shown_and_a_lost_manager_removed() -> None:
    events = Events(A)
    third = TRIO.add_manager("m3").start()
    events.until(event="manager", manager="m3", change="up")
    task = A.make("far")
    Api(third.http)(f"POST {A.claim('far')['url']}/complete", {"result": "kept at m3"})
    stored = Api(third.http).make("far")
    A(f"GET /tasks/{stored}")
    A("DELETE /managers/m3", status=409)
    third.kill()
    events.until(event="manager", manager="m3", change="down")
    expect([manager["up"] for manager in A("GET /managers")["managers"]], [True, True, False])
    expect([manager["page"] for manager in A("GET /managers")["managers"]], [A.address, B.address, third.http])
    expect(A("GET /center"), {"replicas": 1, "shardsDegraded": 0, "shardsUnavailable": 1})
    shards = {shard["owner"]: shard for shard in A("GET /shards")["shards"]}
    expect(shards["m3"], {"state": "unavailable", "leader": None})
    expect(shards["m1"], {"state": "ok", "leader": "m1", "sealed": False})
    expect(shards["m1"]["copies"], [{"manager": "m1", "role": "leader", "state": "up", "lag": 0, "bytes": shards["m1"]["bytes"]}])
    expect(A("GET /managers")["managers"][0]["copies"], [shards["m1"]["shard"]])
    assert A(f"GET /tasks/{task}")["resultError"]["retryable"]
    expect(A("GET /tasks?queue=far&preview=9")["tasks"][0], {"taskId": stored, "payloadKept": True, "payloadStart": None})
    A("DELETE /managers/m3", status=204)
    expect(A(f"GET /tasks/{stored}/payload", status=500), {"code": "data_loss"})
    expect([A("GET /center")["auditViolations"], A("GET /audit")["violations"]], [0, 0])
    expect(A("GET /center"), {"generation": 1})
    expect(A("GET /center"), {"name": "center", "voters": 1, "tolerates": 0})
    sole, = A("GET /centers")["centers"]
    expect(sole, {"name": "center", "id": "1", "address": TRIO.center.address, "role": "leader", "state": "up", "lag": 0})
    expect(B("GET /info"), {"payloadBytesMax": 2**20, "manager": "m2", "centerAwayFor": None})
    expect([manager["page"] for manager in TRIO.rows("manager", "ls")], [A.address, B.address])


def a_log_is_read_in_pages_and_as_events() -> None:
    with Cluster(managers=2, http=True) as trio, AgentProcess(trio, "writer"):
        api = Api(trio.managers[1].http)
        api("PATCH /queues/default", {"logBytes": 10})
        events, alone = Events(api, "logs=true"), Events(api, "stream=log")
        task = api.make("default", taskType="SHELL", payload="seq 9 >&2")
        log, piece = f"GET /tasks/{task}/logs", {"attempt": 1, "stream": "stderr"}
        (cursor, data), = re.findall(r"id: (.*)\nevent: log\ndata: (.*)", api(log, Accept="text/event-stream").decode())
        expect(json.loads(data), piece | {"text": "1\n2\n3\n4\n5\n6\n7\n8\n9\n"})
        expect(events.until(cause="output")[-1]["pieces"], [json.loads(data)])
        expect(alone.next()["pieces"], [json.loads(data)])
        assert api(f"GET /events/past?stream=log&task={task}")["events"][0]["pieces"]
        end = api(log, Accept="text/event-stream", Last_Event_ID=cursor).decode()
        expect(end, f"retry: 1000\n\nid: {cursor}.end\nevent: end\ndata: {{}}\n\n")
        api(log, status=204, Accept="text/event-stream", Last_Event_ID=f"{cursor}.end")
        kept = [piece | {"text": "1\n2\n3"}, {"attempt": 1, "omittedBytes": 8}, piece | {"text": "\n8\n9\n"}]
        expect(api(log), {"pieces": kept, "cursor": cursor, "more": False, "ended": True})
        expect(api(f"{log}?cursor={cursor}"), {"pieces": [], "cursor": cursor})
        api(f"{log}?cursor=7", status=400)
        expect(api(f"GET /tasks/{task}"), {"logs": ["8", "9"]})
        twice = api.make("default", taskType="SHELL", retryCount=1,
                         payload='printf "try $BATON_ATTEMPT" >&2; echo delay 0s > "$BATON_NACK_FILE"; false')
        trio.baton("task", "wait", twice, code=1)
        expect(api(f"GET /tasks/{twice}"), {"logs": ["try 1", "try 2"]})
        api("PATCH /queues/default", {"logBytes": 2**21})
        long = api.make("default", taskType="SHELL", payload="seq 100000 >&2")
        trio.baton("task", "wait", long)
        pages = past_pages(api, f"stream=log&task={long}")
        text = "".join(piece["text"] for page in pages for event in page["events"] for piece in event["pieces"])
        assert len(pages) > 1 and text.split() == [str(n + 1) for n in range(100000)], "a page has at most 512 KiB of text"
        trio.managers[0].kill()
        expect(api(log)["pieces"][0], {"unavailableBytes": 5, "manager": "m1"})
        trio.center.kill()
        await_condition(lambda: api("GET /info").get("centerAwayFor"), 60, "the manager misses the center")
        expect(api("GET /info"), {"droppedWrites": None})
        (trio.managers[1].data / "dropped").mkdir(exist_ok=True)
        (trio.managers[1].data / "dropped/log-1.from-0").write_bytes(b"half a write")
        expect(api("GET /info"), {"droppedWrites": 1})


def a_manager_whose_shard_lacks_its_copies_says_so() -> None:
    with Cluster(managers=1, http=True, center_arguments=["--replicas", "3"], start=False) as trio:
        trio.center.start()
        manager, = trio.managers
        manager.arguments[manager.arguments.index("--center") + 1] = trio.center.address
        api = Api(manager.start().http)
        await_condition(lambda: "centerAwayFor" not in (info := api("GET /info")) and info.get("refusesTasks"), 60, "it gives up")
        for body in ({"payload": "x"}, [{"payload": "x"}]):
            assert "lacks copies" in api("POST /tasks", body, status=503)["detail"]


def so_does_one_that_has_never_reached_the_center() -> None:
    with Cluster(managers=1, http=True, start=False) as trio:
        expect(Api(trio.managers[0].start().http)("GET /info"), {"refusesTasks": True})


def zones_backups_and_moves_are_shown() -> None:
    with Cluster(managers=2, http=True, manager_arguments=["--zone", "east", "--move-rate", "1KiB"]) as trio:
        api = Api(trio.managers[0].http)
        for _ in range(8):  # so much that the move does not end
            api.make("large", payload="x" * 400_000)
        trio.baton("backup", "create", str(trio.folder / "backup"))
        center = api("GET /center")
        assert center["lastBackup"] and center["lastBackupBytes"] > 3_200_000, center
        trio.baton("manager", "drain", "m1")
        moving, = await_condition(lambda: [one for one in api("GET /shards")["shards"] if one.get("movingTo")], 60, "a shard moves")
        expect(moving, {"movingFrom": "m1", "movingTo": "m2"})
        expect([copy["zone"] for copy in moving["copies"]], ["east", "east"])
        expect(api("GET /managers")["managers"][0], {"zone": "east", "drain": "draining"})


def a_manager_under_chaos_says_so() -> None:
    expect(A("GET /info"), {"chaos": None})
    for given, plan in (([" delay = 1ms, "], "delay=1ms"), ([], "delay=50ms,again=5%,cut=1%")):
        with subprocess.Popen([BIN / "baton", "dev", "--chaos", *given, "--port-base", "0"], stdout=subprocess.DEVNULL,
                              stderr=subprocess.PIPE, text=True) as dev:
            try:
                address = next(found[1] for line in dev.stderr if (found := re.search("API: http://(.*)/", line)))
                expect(Api(address)("GET /info"), {"chaos": plan})
            finally:
                dev.terminate()


def an_event_source_stops_after_a_log_without_output() -> None:
    task = A.make("default")
    A(f"POST /tasks/{task}/cancel")
    last, = re.findall(r"id: (.*)", A(f"GET /tasks/{task}/logs", Accept="text/event-stream").decode())
    B(f"GET /tasks/{task}/logs", status=204, Accept="text/event-stream", Last_Event_ID=last)


def integers_and_lengths_are_described_as_they_are() -> None:
    for schema in re.findall(r"{[^{}]*}", json.dumps(DOCUMENT)):
        assert '"type": "integer"' not in schema or '"format": "int64"' in schema, schema
        assert '"maxLength"' not in schema or '"x-maxBytes"' in schema, schema
    A("PATCH /queues/huge", {"maxBytes": 2**64 - 1})
    for name, field in DOCUMENT["components"]["schemas"]["NewTask"]["properties"].items():
        if "x-maxBytes" in field:
            A.make("huge", **{name: "é" * (field["x-maxBytes"] // 2)})
            assert "bytes" in A("POST /tasks", {name: "é" * (field["x-maxBytes"] // 2) + "e"}, 400)["detail"]


def a_caller_learns_who_it_is_and_history_names_it() -> None:
    expect(A("GET /whoami"), {"user": None, "shown": "nothing", "allow": ["admin"]})
    A("POST /login", status=400)
    with Cluster(managers=1, tls=True) as cluster:
        cluster.baton("user", "add", "ann", "--allow", "look,produce:q")
        secret = cluster.rows("secret", "add", "ann", "--expires", "1d")[0]
        api = Api(cluster.door().http)
        api.connect = lambda: cluster.security.https(cluster.door())
        api("GET /whoami", status=401)
        expect(api.headers["WWW-Authenticate"], 'Bearer realm="baton"')
        api.always = {"Authorization": f"bearer  {secret['secret']} "}
        for request in ("GET /whoami", "POST /login"):
            expect(api(request), {"user": "ann", "shown": "secret", "secretId": secret["id"], "allow": ["produce,look:q"]})
        api("GET /whoami?who=bob", status=400)
        api("POST /logout", status=204)
        assert "Max-Age=0" in api.headers["Set-Cookie"]
        events = Events(api)
        task = api.make("q")
        expect(events.next(), {"taskId": task, "user": "ann"})
        for request in (f"GET /tasks/{task}/history", "GET /events/past"):
            expect(api(request)["events"][0], {"cause": "created", "user": "ann"})
        api.always = {"Authorization": "Bearer " + cluster.security.add_user("eye", "look:*")}
        expect(api("GET /managers")["managers"][0], {"tls": "required", "auth": True})


def other_sites_are_kept_out() -> None:
    A("GET /info", status=403, Host="other.example")
    A("POST /tasks", {"payload": ""}, 403, Origin="http://other.example")
    A("GET /info", Origin="http://other.example")
    assert "Access-Control-Allow-Origin" not in A.headers


def the_server_has_the_paths_methods_and_fields_of_the_document() -> None:
    expect(A("GET /openapi.json"), DOCUMENT)
    expect(json.load(gzip.open(A.send("GET /openapi.json", Accept_Encoding="gzip").getresponse())), DOCUMENT)
    expect(sorted(A("GET /")["routes"]), sorted(OPERATIONS))
    for path, methods in DOCUMENT["paths"].items():
        allowed = {method.upper() for method in methods} | {"OPTIONS"} | ({"HEAD"} if "get" in methods else set())
        for method, status in (("OPTIONS", 204), ("TRACE", 405)):
            response = A.send(filled(f"{method} {path}")).getresponse()
            expect([response.status, set(response.headers["Allow"].split(", "))], [status, allowed])
    for name, operation in OPERATIONS.items():
        described = {one["name"] for one in operation.get("parameters", []) if one["in"] == "query"}
        if "requestBody" in operation:
            schema = operation["requestBody"]["content"]["application/json"]["schema"]
            described |= set(schema.get("oneOf", [schema])[0].get("properties", ()))
        known = A(filled(name) + "?zzz=1", status=400)["detail"].partition("Known:")[2]
        expect([name, set(re.findall(r"\w+", known))], [name, described])
        if "404" in operation["responses"]:
            needed = {"saveProgress": "percent=1", "saveCheckpoint": "checkpoint=", "publishEvents": "payload=x",
                      "setEntity": "payload=x", "seekSubscription": "to=end"}
            query = needed.get(operation["operationId"], "")
            A(f"{filled(name)}?{query}", status=404)


def every_status_and_field_of_the_document_was_seen() -> None:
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
    expect(described - SEEN, unseen | {"Schedule.setBack", "Schedule.setBack.from", "Schedule.setBack.to"})


def the_check_notices_a_field_too_many_too_few_or_of_another_type() -> None:
    schema = OPERATIONS["GET /"]["responses"]["200"]["content"]["application/json"]["schema"]
    for value in ({"routes": [], "more": 1}, {}, {"routes": [1]}):
        try:
            check(schema, "", value)
        except AssertionError:
            continue
        raise AssertionError(f"{value} passed")


def the_check_notices_an_answer_that_fits_two_choices() -> None:
    choices = [{"properties": {"a": {}}}, {"properties": {"a": {}, "b": {}}}]
    with unittest.TestCase().assertRaisesRegex(AssertionError, "valid under each of"):
        check({"oneOf": choices}, "", {"a": 1, "b": 2})


with Cluster(managers=2, http=True) as TRIO, Cluster(managers=2, http=True) as SECOND:
    A, B = (Api(manager.http) for manager in TRIO.managers)
    run_cases([
        a_task_goes_through_its_statuses_at_any_manager,
        what_was_cancelled_or_had_no_output_can_be_retried,
        a_cancelled_task_is_retried_on_a_queue_that_keeps_only_results,
        a_key_makes_one_task_and_a_list_has_one_outcome_each,
        a_completion_claims_the_next_task_unless_it_is_refused,
        prefer_wait_answers_with_the_result,
        bytes_and_checkpoints_reach_the_next_attempt,
        options_reach_the_ledger_and_lists_find_them,
        lists_find_tasks_by_worker_priority_and_retry,
        a_list_previews_text_from_any_manager_within_bounds,
        the_names_of_courses_are_filters,
        dead_tasks_are_grouped_redriven_and_discarded,
        more_dead_tasks_than_one_request_takes_have_a_cursor,
        queues_are_set_paused_purged_and_removed,
        a_cut_result_says_so_and_has_no_type,
        a_queue_behind_a_dead_tombstone_has_stopped_and_says_why,
        a_task_has_the_attempt_limits_of_the_manual,
        reasons_are_exact_unless_similar_ones_are_asked_for,
        events_go_on_without_a_gap_at_another_manager,
        past_events_page_back_and_lead_into_the_stream,
        attempts_that_fail_or_are_cut_off_count_together,
        the_past_of_a_queue_and_of_the_cluster_is_remembered,
        a_delayed_task_is_run_now,
        agents_are_shown_and_steered_and_their_tasks_migrate,
        a_worker_that_ended_has_left_and_a_killed_one_has_not,
        the_cluster_is_shown_and_a_lost_manager_removed,
        a_log_is_read_in_pages_and_as_events,
        *topic_cases(A, B),
        *worker_cases(*(Api(manager.http) for manager in SECOND.managers)),
        *workflow_cases(*(Api(manager.http) for manager in SECOND.managers)),
        exchanges_and_the_headers_of_messages_are_shown,
        schedules_are_set_listed_run_and_removed,
        a_manager_whose_shard_lacks_its_copies_says_so,
        so_does_one_that_has_never_reached_the_center,
        zones_backups_and_moves_are_shown,
        a_manager_under_chaos_says_so,
        an_event_source_stops_after_a_log_without_output,
        integers_and_lengths_are_described_as_they_are,
        a_caller_learns_who_it_is_and_history_names_it,
        other_sites_are_kept_out,
        the_server_has_the_paths_methods_and_fields_of_the_document,
        every_status_and_field_of_the_document_was_seen,
        the_check_notices_a_field_too_many_too_few_or_of_another_type,
        the_check_notices_an_answer_that_fits_two_choices,
    ])
