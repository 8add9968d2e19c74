"""The figures of the types and the profiles of the workers, through REST and in the metrics."""
import contextlib
import json

import pytest

from tests.harness.rest import ask, ask_on, await_metrics, await_ready, metrics, operate, post, submit

ODD = 'say "hi"\\\n<b>'  # A type is a user's text.


def get(manager, path):
    status, text = ask(manager.http, "/api/v1" + path)
    assert status == 200, text
    return json.loads(text)


def types(manager, query=""):
    return {row["type"]: row for row in get(manager, "/types" + query)["types"]}


def announce(manager, worker, **profile):
    return ask(manager.http, "/api/v1/workers/announce", {"worker": worker, **profile})[0]


def claim(manager, worker):
    one, = post(manager.http, "/claims", {"queues": ["mail"], "worker": worker, "wait": 30, "lease": "10m"})["claims"]
    return one


@pytest.mark.cluster(managers=1, http=True)
def test_types_workers_and_metrics_tell_who_runs_what(cluster):
    await_ready(*cluster.daemons())
    door, = cluster.managers
    serves = [{"queue": "mail", "types": ["send", "idle"], "anyType": False}]
    assert announce(door, "w1", host="box", software="shop 1.0", concurrency=4, serves=serves) < 300
    for ending, fields in (("complete", {}), ("fail", {"reason": "no route", "dead": True}), (None, {})):
        submit(door, "mail", taskType="send")
        held = claim(door, "w1")
        assert ending is None or operate(door, held, ending, **fields) == 200
    submit(door, "mail", taskType=ODD, delay="1h")

    found = types(door, "?steps=true")
    assert {name: (row["waiting"], row["running"], row["workers"], row["unserved"]) for name, row in found.items()} == {
        "idle": (0, 0, 1, False), ODD: (1, 0, 0, True), "send": (0, 1, 1, False)}
    total = found["send"]["total"]
    assert [total[count] for count in ("created", "done", "failed", "dead")] == [3, 1, 1, 1]
    assert {"waitP50", "waitP95", "runP50", "runP95"} < set(total)
    assert sum(step["created"] for step in found["send"]["steps"]) == 3
    assert found["send"]["lastFailure"]["reason"] == "no route"
    assert list(types(door, "?type=send&span=day")) == ["send"]
    assert types(door, "?queue=other") == {}

    worker = next(row for row in get(door, "/workers")["workers"] if row["claims"])
    assert (worker["host"], worker["software"], worker["concurrency"]) == ("box", "shop 1.0", 4)
    assert worker["serves"] == [{"queue": "mail", "types": ["idle", "send"], "anyType": False}]

    send = 'queue="mail",type="send"'
    await_metrics(cluster.center, {
        f"baton_type_created_total{{{send}}}": 3, f"baton_type_failures_total{{{send}}}": 1, f"baton_type_workers{{{send}}}": 1,
        f'baton_type_finished_total{{{send},outcome="dead"}}': 1, f'baton_type_tasks{{{send},state="claimed"}}': 1,
        f'baton_type_unserved{{queue="mail",type={json.dumps(ODD)}}}': 1})
    assert f'baton_type_run_seconds{{{send},percentile="95"}}' in metrics(cluster.center.http)

    assert announce(door, "w1", leaving=True) < 300
    assert {name: row["workers"] for name, row in types(door).items()} == {ODD: 0, "send": 0}
    assert announce(door, "w1", serves=[{"queue": "mail", "types": ["t" * 201]}]) == 400


@pytest.mark.cluster(centers=3, managers=1, http=True)
def test_a_new_leader_has_the_same_figures_and_counts_its_metrics_from_zero(cluster):
    await_ready(*cluster.daemons())
    door, = cluster.managers
    submit(door, "mail", taskType="send")
    assert operate(door, claim(door, "w1"), "fail", reason="no route", delay="1h") == 200
    before = types(door)["send"]
    with cluster.without(cluster.group.leader()):
        submit(door, "mail", taskType="other")
        await_metrics(cluster.group.leader(), {'baton_type_failures_total{queue="mail",type="send"}': 0,
                                               'baton_type_tasks{queue="mail",type="send",state="delayed"}': 1})
        after = types(door)["send"]
    assert (after["total"], after["waiting"], after["lastFailure"]["reason"]) == (before["total"], 1, "no route")
    assert after["failingFor"] >= before["failingFor"]


@pytest.mark.cluster(managers=1, tls=True)
def test_a_user_sees_only_the_types_of_their_queues_and_replaces_no_profile_of_another(cluster):
    rights = {"shop": "produce,consume:*", "ann": "look,consume:mail"}
    secrets = {name: cluster.security.add_user(name, allow) for name, allow in rights.items()}

    def ask_as(user, path, body=None):
        with contextlib.closing(cluster.security.https(cluster.managers[0])) as connection:
            status, text = ask_on(connection, "/api/v1" + path, body, Authorization=f"Bearer {secrets[user]}")
        assert status < 300, text
        return text

    serves = [{"queue": "mail", "types": ["send"]}, {"queue": "payroll", "types": ["pay"]}]
    ask_as("shop", "/workers/announce", {"worker": "w1", "host": "box", "serves": serves})
    ask_as("ann", "/workers/announce", {"worker": "w1", "host": "laptop"})
    ask_as("shop", "/tasks", [{"queue": one["queue"], "taskType": one["types"][0], "payload": "x"} for one in serves])
    ask_as("shop", "/claims", {"queues": ["mail"], "worker": "w1", "wait": 30})
    assert [(row["type"], row["workers"]) for row in json.loads(ask_as("ann", "/types"))["types"]] == [("send", 1)]
    worker, = json.loads(ask_as("ann", "/workers"))["workers"]
    assert (worker["host"], [one["queue"] for one in worker["serves"]]) == ("box", ["mail"])
