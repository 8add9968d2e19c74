"""The steps, messages and cancel requests of an `app.workflow` on the command line. The tests play the worker, over REST."""
import json
import re
import subprocess

import pytest

from tests.harness.rest import new_claim, operate
from tests.harness.security import AUTH, OPTIONAL

HEADER = '{"batonSteps":2,"run":0}\n'
UNTIL = 1_893_456_000_000

pytestmark = pytest.mark.cluster(managers=1, http=True, shared=True)


def line(*records):
    return json.dumps(records) + "\n"


def record(name, what, kind="step", **fields):
    return {"name": name, "is": what, "kind": kind, "at": 1, **fields}


def begin(cluster, queue, *pieces):
    """Returns the claim of a new task that has saved these pieces."""
    cluster.baton("queue", "set", queue, "--keep", "all")
    claim = new_claim(cluster.door(), queue)
    for keep, piece in enumerate(pieces):
        assert operate(cluster.door(), claim, "checkpoint", keep=keep, sequence=keep + 1, checkpoint=piece) == 200
    return claim


def statuses(cluster, task):
    return [step["status"] for step in cluster.task(task)["steps"]]


def test_show_has_the_running_step_and_the_attempts_of_each(cluster):
    journal = ('{"batonSteps":2,"run":3}\n'
               + line(record("charge", "begun", attempt=1), record("charge", "retry", error="OSError: 503", until=UNTIL))
               + line(record("charge", "begun", attempt=2), record("charge", "done", value=7), {"is": "state", "value": "old"})
               + line(record("mail", "begun", attempt=1), record("mail", "retry", error="busy", until=UNTIL))
               + line(record("ship", "begun", attempt=1), record("address", "begun", "receive"), {"is": "state", "value": {"paid": 7}})
               + line(record("ship", "done"))[:-1])  # This save is not complete.
    claim = begin(cluster, "shown", journal[:100], journal[100:200], journal[200:])
    task = claim["taskId"]
    shown = cluster.task(task)
    assert [shown[key] for key in ("running_steps", "workflow_state", "restarts")] == [["ship"], {"paid": 7}, 3]
    assert shown["steps"] == [
        {"name": "charge", "kind": "step", "status": "done", "attempts": 2, "last_error": "OSError: 503"},
        {"name": "mail", "kind": "step", "status": "retrying", "attempts": 1, "until": "2030-01-01T00:00:00.000Z", "last_error": "busy"},
        {"name": "ship", "kind": "step", "status": "running", "attempts": 1},
        {"name": "address", "kind": "receive", "status": "waiting"}]
    assert re.search(r"running_steps +ship\n.*\ncharge +step +done +2 +- +OSError: 503\n", cluster.baton("task", "show", task), re.S)
    assert cluster.baton("task", "checkpoint", task) == cluster.rows("task", "checkpoint", task)[0]["checkpoint"] == journal

    assert operate(cluster.door(), claim, "release", news=0, wait="address") == 200
    shown = cluster.task(task)
    assert (shown["waits_for"], shown["waits_at"], "running_steps" in shown) == ("step", "address", False)
    assert statuses(cluster, task) == ["done", "retrying", "interrupted", "waiting"]
    cluster.baton("task", "kill", task)
    assert statuses(cluster, task) == ["done"] + ["unfinished"] * 3


def test_a_wait_that_has_lost_a_race_is_not_shown_as_waiting(cluster):
    lost = line(record("limit", "begun", "sleep", until=UNTIL)) + line({"name": "limit", "is": "abandoned"})
    task = begin(cluster, "lost", HEADER + lost)["taskId"]
    assert cluster.task(task)["steps"] == [{"name": "limit", "kind": "sleep", "status": "abandoned"}]


def test_the_table_of_10000_steps_is_short_and_keeps_those_with_trouble(cluster):
    steps = [line(record(f"row#{n}", "begun", attempt=1), record(f"row#{n}", "done", value=n)) for n in range(10_000)]
    steps[5] = line(record("early", "begun", attempt=3), record("early", "failed", error="no paper"))
    steps[100:200] = [line(record(f"shaky#{n}", "retry", error="busy"), record(f"shaky#{n}", "done")) for n in range(100)]
    task = begin(cluster, "long", HEADER + "".join(steps[:5000]), "".join(steps[5000:]))["taskId"]
    assert len(cluster.task(task)["steps"]) == 10_000
    table = cluster.baton("task", "show", task)
    assert re.search(r"\nearly +step +failed +3 .*\nrow#9999 .*\(50 of 10000 are shown", table, re.S)
    assert table.count("\n") < 100


def test_a_checkpoint_of_any_content_leaves_the_rest_of_show(cluster):
    for foreign in ("row 7", "[]\n", '{"batonSteps":3}\n', HEADER + "[broken\n"):
        shown = cluster.task(begin(cluster, "foreign", foreign)["taskId"])
        assert (shown["state"], shown["steps_error"]) == ("claimed", "the checkpoint has an unknown format")
    odd = line(None, 7, {"name": {}}, record("new", "newer"), record("a", "begun", attempt="x", until=2**64 - 1, error=[]))
    deep = '[{"value":' + "[" * 200_000 + "]" * 200_000 + ',"is":"state","a":1,"b":2}]\n'
    shown = cluster.task(begin(cluster, "foreign", HEADER + "{}\n" + odd + deep)["taskId"])
    assert (shown["running_steps"], len(shown["steps"])) == (["a"], 1)
    assert "too deeply" in shown["workflow_state"]


def test_the_example_of_task_checkpoint_lists_the_steps_that_are_done(cluster):
    task = begin(cluster, "example", HEADER, line(record("a", "begun"), record("a", "done", value=7)))["taskId"]
    program, = re.findall(r"\| jq -c '(.*)'", cluster.baton("task", "checkpoint", "--help"))
    printed = subprocess.check_output(["jq", "-c", program], input=cluster.baton("task", "checkpoint", task), text=True)
    assert json.loads(printed)["value"] == 7


def test_messages_queue_up_and_those_left_unread_are_warned_of(cluster):
    claim = begin(cluster, "inbox", HEADER)
    task = claim["taskId"]
    assert operate(cluster.door(), claim, "release", news=0) == 200
    assert cluster.rows("task", "message", task, "item") == [{"id": task, "message": "item", "state": "ready"}]
    for words in (["null"], ["\ufeff-5"], ['{"a": 1}', "--message-id", "x"], ['{"a": 1}', "--message-id", "x"]):
        cluster.baton("task", "message", task, "item", *words)
    for value, words in (("yes", "double quotes"), ("1" * 4097, "4,096")):
        code, _, said = cluster.run("task", "message", task, "item", value)
        assert code == 2 and words in said, said
    assert [message["value"] for message in cluster.task(task)["messages"]] == [True, None, -5, {"a": 1}]
    _, table, said = cluster.run("task", "show", task)
    assert re.search(r"UNREAD_MESSAGE +VALUE\nitem +true\nitem +null\n", table) and not said

    cluster.baton("task", "kill", task)
    assert "is dead with 4 unread messages, which it can read after a redrive" in cluster.run("task", "show", task)[2]
    cluster.baton("dead", "redrive", task)
    for verb in ("cancel", "show"):
        code, _, said = cluster.run("task", verb, task)
        assert code == 0 and "is cancelled with 4 unread messages, which it will never read" in said
    assert cluster.task(task)["messages"] == [{"name": "item"}] * 4
    cluster.baton("task", "message", task, "late", code=4)

    discarded = begin(cluster, "discarded", HEADER)
    cluster.baton("task", "message", discarded["taskId"], "item")
    assert operate(cluster.door(), discarded, "fail", dead=True) == 200
    assert "is cancelled with 1 unread message" in cluster.run("task", "discard", discarded["taskId"])[2]


def test_a_task_is_found_by_its_key_and_says_when_it_ignores_a_signal(cluster):
    task = cluster.baton("produce", "-q", "keyed", "--key", "order-7", stdin="x\n").strip()
    cluster.await_known("keyed", 1)
    assert cluster.rows("task", "message", "order-7", "item", "-q", "keyed")[0]["id"] == task
    for _ in range(2):
        assert cluster.rows("task", "signal", "-q", "keyed", "order-7", "paid", 1) == [{"id": task, "signal": "paid", "state": "ready"}]
    code, printed, said = cluster.run("task", "signal", task, "paid", 2, "-o", "json")
    assert (code, json.loads(printed)["ignored"]) == (0, True) and "the value was ignored" in said
    cluster.baton("task", "signal", "-q", "keyed", "order-8", "paid", code=3)
    cluster.baton("task", "signal", "order-7", "paid", code=2)


def test_a_request_to_cancel_wakes_the_workflow(cluster):
    claim = begin(cluster, "asked", HEADER)
    task = claim["taskId"]
    assert operate(cluster.door(), claim, "release", news=0, wait="ship") == 200
    assert cluster.rows("task", "request-cancel", task, "--dry-run")[0]["outcome"] == "would be asked to cancel"
    assert "cancel_requested" not in cluster.task(task)
    assert cluster.rows("task", "request-cancel", task, "--reason", "returned")[0]["state"] == "ready"
    assert cluster.task(task)["cancel_requested"] is True
    reasons = {row["cause"]: row.get("reason") for row in cluster.rows("task", "history", task)}
    assert (reasons["suspended"], reasons["cancel_requested"]) == ("the workflow waits at 'ship'", "returned")


@pytest.mark.cluster(managers=1, tls=True, tls_flags=[*OPTIONAL, *AUTH])
def test_show_works_without_the_right_to_read_steps_or_messages(cluster):
    task = begin(cluster, "secret", HEADER + line(record("ship", "begun")))["taskId"]
    cluster.baton("task", "message", task, "item")
    for right, parts in (("look", {"steps", "messages"}), ("produce", {"steps_error", "messages_error"}),
                         ("consume", {"steps_error", "messages_error"})):
        cluster.security.add_user(right, f"{right}:secret")
        shown = json.loads(subprocess.check_output(cluster.security.command_of(right, "task", "show", task, "-o", "json"), timeout=60))
        assert (shown["unread_messages"], {key for key in shown if key.startswith(("steps", "messages"))}) == (1, parts)
