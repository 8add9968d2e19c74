"""The cases of api_test.py for what shows an application: types, groups of dead tasks, searches, calls, workers and the status."""
import json
from urllib.parse import quote

import pytest

from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.http.checked_api import assert_has_fields

own_cluster = pytest.mark.cluster(managers=2, http=True)


def fail(api, queue, reason, **fields):
    claim = api.claim(queue, worker="ada")
    api(f"POST {claim['url']}/fail", {"reason": reason, "dead": True, **fields})
    return claim["taskId"]


def die(api, queue, reason, task_type="notify", **fields):
    api.make(queue, taskType=task_type)
    return fail(api, queue, reason, **fields)


def state_of(api, task):
    return api(f"GET /tasks/{task}")["state"]


def found(api, query):
    tasks, cursor = [], ""
    while cursor is not None:
        page = api(f"GET /tasks?{query}&cursor={quote(cursor)}")
        tasks += [task["taskId"] for task in page["tasks"]]
        cursor = page.get("next")
    assert_has_fields(page["search"], {"percent": 100, "partial": False})
    return tasks


@own_cluster
def test_dead_tasks_are_grouped_by_function_and_fingerprint_or_else_by_their_reason(a, b):
    refused = [die(a, "grouped", reason, fingerprint="Refused 550 in deliver") for reason in ("no ada", "no bob", "")]
    for reason in ("HTTP 404 for ada@a.example", "HTTP 404 for bob@b.example", "HTTP 503 for ada@a.example"):
        die(a, "grouped", reason)
    die(a, "grouped", "no ada", "remind", fingerprint="Refused 550 in deliver")
    groups = b("GET /dead/groups?queue=grouped")["groups"]
    assert [group["count"] for group in groups] == [3, 2, 1, 1]
    assert_has_fields(groups[0], {"type": "notify", "fingerprint": "Refused 550 in deliver", "varies": True})
    assert groups[0]["example"] in refused and groups[0]["firstAt"] <= groups[0]["lastAt"]
    assert b(f"GET /tasks/{refused[0]}")["fingerprint"] == "Refused 550 in deliver"
    assert len(b("GET /dead/groups?queue=grouped&type=remind")["groups"]) == 1
    assert_has_fields(a("POST /dead/discard", {"queue": "grouped", "reasonLike": "HTTP 1 for ada@a.example"}), {"changed": 2})
    a("POST /dead/discard?queue=grouped")


@own_cluster
def test_an_action_on_a_group_takes_exactly_the_tasks_that_were_shown(a, b):
    older = a.make("shown", taskType="notify", delay="1h")
    shown = [die(a, "shown", f"no row {row}") for row in range(3)]
    other = die(a, "shown", "another error")
    group = a("GET /dead/groups?queue=shown")["groups"][0]["group"]
    a(f"POST /tasks/{older}/run-now")
    later = [fail(a, "shown", "no row 8"), die(a, "shown", "no row 9")]
    assert [task["taskId"] for task in b(f"GET /tasks?group={group}")["tasks"]] == shown[::-1]
    assert_has_fields(b("POST /dead/redrive", {"group": group, "dryRun": True}), {"matched": 3, "changed": 0})
    a(f"POST /tasks/{shown[0]}/redrive")
    fail(a, "shown", "no row 0")
    assert_has_fields(b("POST /dead/redrive", {"group": group}), {"changed": 2})
    assert [state_of(a, task) for task in [*shown, other, *later]] == ["dead", "ready", "ready", "dead", "dead", "dead"]
    assert "copy the whole id" in b("POST /dead/discard", {"group": group.split("-")[0]}, 400)["detail"]
    a("POST /dead/discard?queue=shown")
    a("POST /queues/shown/purge")


@own_cluster
def test_conditions_come_repeated_or_as_an_object(a, b):
    task = a.make("where", taskType="invoice", payload={"customer": 4711, "to": {"name": "Doe, Jo"}})
    a.make("where", payload={"customer": 4712})
    as_object = quote(json.dumps({"customer": 4711, "to.name": "Doe, Jo"}))
    for query in ("where=customer=4711", "where=name=Doe,+Jo&where=customer=4711", f"where={as_object}"):
        assert found(b, f"queue=where&{query}") == [task]
    for query, cause in {"where=4711": "FIELD=VALUE", "where={}": "no condition", 'where={"a":[1]}': "single value"}.items():
        assert cause in b(f"GET /tasks?{query}", status=400)["detail"]
    assert b(f"GET /calls?tasks={task}")["calls"] == [{"taskId": task, "call": 'invoice(customer=4711, to={name: "Doe, Jo"})'}]
    a("POST /queues/where/purge")


@own_cluster
def test_a_function_shows_with_its_figures_its_worker_and_its_warnings(cluster, a, b):
    profile = {"host": "web-1", "software": "baton-client 0.5.0", "concurrency": 2}
    serves = [{"queue": "mail", "types": ["send"], "anyType": False}]
    a("POST /workers/announce", {"worker": "ada", "serves": serves, **profile}, 204)
    die(a, "mail", "refused", "send")
    a.make("mail", taskType="send")
    a.claim("mail", worker="ada")
    worker, = b("GET /workers")["workers"]
    assert_has_fields(worker, {**profile, "serves": serves})
    assert worker["tasks"][0]["taskType"] == "send"
    function, = b("GET /types?steps")["types"]
    assert_has_fields(function, {"type": "send", "queue": "mail", "running": 1, "workers": 1, "unserved": False})
    assert_has_fields(function["total"], {"created": 2, "failed": 1, "dead": 1})
    assert function["lastFailure"]["reason"] == "refused"
    assert any(warning.get("quote") == "refused" and "taskId" in warning for warning in b("GET /status")["warnings"])
    assert_has_fields(b("GET /status")["totals"], {"running": 1, "dead": 1, "managers": 2})

    a("POST /workers/announce", {"worker": "ada", "leaving": True}, 204)
    worker, = b("GET /workers")["workers"]
    assert worker["left"] and "host" not in worker
    assert "queue is required" in a("POST /workers/announce", {"worker": "ada", "serves": [{}]}, 400)["detail"]
    task = b.make("mail", taskType="send", payload={"customer": 7})
    await_condition(lambda: a(f"GET /calls?tasks={task}")["calls"], PATIENCE, "the ledger knows the task")
    cluster.managers[1].kill()
    assert a(f"GET /calls?tasks={task}")["calls"] == [{"taskId": task, "call": "send(…)", "unread": True}]
