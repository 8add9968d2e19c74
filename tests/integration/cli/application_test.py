"""One command tells which function fails, what is going wrong, where a customer's task is, and whether all is well."""
import json
import re
import socket
import subprocess

import pytest

from tests.harness.agent_process import AgentProcess
from tests.harness.cluster import Cluster
from tests.harness.rest import ask, claims, operate, post
from tests.harness.terminal import Terminal
from tests.harness.waiting import PATIENCE, await_condition

pytestmark = pytest.mark.cluster(managers=2, http=True, shared=True)
HARM = "\x1b[31m\x1b]0;title\a\u202e"


def on_terminal(cluster: Cluster, *words: object, columns: int = 120) -> str:
    """Returns what the command prints on a terminal, from both streams."""
    script = f'stty cols {columns}; "$@"; echo "[exit $?]"'
    with Terminal(["sh", "-c", script, "sh", *cluster.command(*words)]) as terminal:
        return terminal.await_text("[exit ").replace("\r\n", "\n")


def send(cluster: Cluster, queue: str, function: str | None, arguments: object, at: int = 0, **options: object) -> str:
    """Returns the task's id once the ledger knows it."""
    typed = {"taskType": function} if function else {}
    task = post(cluster.managers[at].http, "/tasks", dict(options, queue=queue, payload=json.dumps(arguments), **typed))["taskId"]
    await_condition(lambda: cluster.run("task", "explain", task)[0] == 0, PATIENCE, "the ledger knows the task")
    return task


def die(cluster: Cluster, queue: str, function: str, reason: str, **failure: str) -> str:
    task = send(cluster, queue, function, {"customer": 1})
    claim, = claims(cluster.managers[0], queue)
    assert operate(cluster.managers[0], claim, "fail", reason=reason, dead=True, **failure) == 200
    return task


def ids(rows: list[dict[str, str]]) -> list[str]:
    return [row["id"] for row in rows]


def test_a_task_reads_as_a_call_on_a_terminal_and_keeps_its_form_in_a_pipe(cluster):
    task = send(cluster, "calls", "send_invoice", {"customer": 4875, "api_key": "hush"}, headers={"tenant": "acme", "X-Auth-Token": "hush"})
    call = "send_invoice(customer=4875, api_key=***)"
    listed, shown, events = (on_terminal(cluster, *words, columns=200) for words in (
        ("task", "ls", "-q", "calls"), ("task", "show", task), ("events", "-q", "calls")))
    assert re.match(rf"CALL +ID .*\n{re.escape(call)}  {task}  ready", listed)
    assert re.match(rf"call +{re.escape(call)}\nid +{task}\n", shown)
    assert re.search(r"\nheader tenant +acme\nheader X-Auth-Token +\*\*\*\n", shown)
    assert f" task {call} {task} " in events
    assert "hush" not in listed + shown + events

    row = cluster.task(task)
    assert row["named_headers"] == {"tenant": "acme", "X-Auth-Token": "hush"} and "call" not in row
    assert cluster.baton("task", "ls", "-q", "calls") == (
        f"{'ID':{len(task)}}  STATE  PRIORITY  ATTEMPT  FAILURES  EXPIRIES  MANAGER  CREATED                   REASON\n"
        f"{task}  ready  5         0        0         0         m1       {row['created']}  -\n")
    assert cluster.baton("task", "show", task).startswith("id ")
    assert re.search(rf" task {task} created .* queue=calls type=send_invoice", cluster.baton("events", "-q", "calls"))
    assert "4875" not in on_terminal(cluster, "task", "ls", "-q", "calls", "-o", "jsonl").replace(task, "")


def test_tasks_without_a_type_look_the_same_on_a_terminal(cluster):
    task = send(cluster, "plain", None, {"customer": 1})
    for words in (("task", "ls", "-q", "plain"), ("task", "show", task), ("events", "-q", "plain")):
        assert on_terminal(cluster, *words, columns=60) == cluster.baton(*words)


def test_long_calls_are_cut_to_the_terminal_and_stay_text(cluster):
    name = "evil" + HARM
    task = send(cluster, "harm", name, {HARM: HARM, **{f"field{i}": "é" * 30 for i in range(9)}})
    listed = on_terminal(cluster, "task", "ls", "-q", "harm", columns=90)
    title, row = listed.splitlines()
    assert len(title) <= 90 and len(row) <= 90 and f"…)  {task}" in row and title.index("ID") == row.index(task)
    claim, = claims(cluster.managers[0], "harm")
    printed = [listed, on_terminal(cluster, "worker", "ls")]
    assert operate(cluster.managers[0], claim, "fail", reason=HARM, fingerprint=HARM, dead=True) == 200
    printed += [on_terminal(cluster, *words) for words in (
        ("task", "show", task), ("dead", "show", task), ("dead", "ls"), ("dead", "groups"), ("dead", "groups", "--traceback"),
        ("events", "-q", "harm"), ("type", "ls"), ("type", "show", name), ("status", "--all"))]
    for text in printed:
        assert "evil" in text and not re.search("[\x1b\a\u202e]", text), text


def test_a_group_is_redriven_without_the_task_that_died_after_it_was_shown(cluster):
    shown = [die(cluster, "groups", "charge", f"card {name} was declined", fingerprint="Declined in charge") for name in ("ada", "bob")]
    other = die(cluster, "groups", "charge", "HTTP 503")
    first, second = cluster.rows("dead", "groups", "-q", "groups")
    assert (first["count"], first["type"], first["fingerprint"], first["example"]) == (2, "charge", "Declined in charge", shown[1])
    assert (second["count"], second["reason"]) == (1, "HTTP 503") and first["first"] <= first["last"]
    assert len(cluster.rows("dead", "reasons", "-q", "groups")) == 3
    assert cluster.task(shown[0])["fingerprint"] == "Declined in charge"
    assert "fingerprint" not in cluster.baton("task", "show", shown[0]) + cluster.baton("dead", "show", shown[0])

    late = die(cluster, "groups", "charge", "card eve was declined", fingerprint="Declined in charge")
    redrive = ("dead", "redrive", "--group", first["group"])
    cluster.baton(*redrive, code=2)
    cluster.baton(*redrive, "--older-than", "1h", "--yes", code=2)
    cluster.baton("dead", "redrive", "--group", "no-group", "--yes", code=2)
    assert ids(cluster.rows(*redrive, "--dry-run")) == ids(cluster.rows(*redrive, "--yes")) == shown[::-1]
    assert cluster.rows(*redrive, "--yes") == []
    assert ids(cluster.rows("dead", "purge", "--group", second["group"], "--yes")) == [other]
    assert ids(cluster.rows("dead", "ls", "-q", "groups")) == [late]


def test_a_function_shows_its_figures_and_its_last_failure(cluster):
    die(cluster, "figures", "resize", "out of memory")
    send(cluster, "figures", "resize", {})
    row, = cluster.rows("type", "ls", "-q", "figures")
    assert [row[key] for key in ("type", "created", "waiting", "failed", "dead", "last_failure")] == ["resize", 2, 1, 1, 1, "out of memory"]
    assert row["failing_since"] and row["run_p95_ms"] is not None
    day, = cluster.rows("type", "show", "resize", "--day")
    assert sum(step["failed"] for step in day["steps"]) == 1
    assert re.search(r"^FROM .*\n\d{4}-(?s:.*)\nlast_failure +\S+ ago: out of memory\n", cluster.baton("type", "show", "resize"))
    cluster.baton("type", "show", "unknown", code=3)


@pytest.mark.slow
def test_workers_agents_and_consumers_are_listed_with_their_calls(cluster):
    profile = {"worker": "web", "host": "web-1", "software": "shop 1.0", "concurrency": 4,
               "serves": [{"queue": "work", "types": ["ship", "pack"]}]}
    assert ask(cluster.managers[0].http, "/api/v1/workers/announce", profile)[0] == 204
    tasks = [send(cluster, "work", "ship", {"order": order}) for order in (7, 8)]
    for manager in cluster.managers:
        post(manager.http, "/queues/work/claims", {"worker": "web", "lease": "10m", "wait": 30})
    failing = send(cluster, "scripts", "SHELL", "no-such-program", maxAttempts=1)

    def workers():
        return {row["name"]: row for row in cluster.rows("worker", "ls") if row["host"]}

    with subprocess.Popen(cluster.command("consume", "-q", "idle")) as consume:
        try:
            with AgentProcess(cluster, "a1", "-q", "scripts", "--allow", "shell"):
                found = await_condition(lambda: len(now := workers()) == 3 and now, PATIENCE, "all have announced themselves")
                cluster.baton("task", "wait", failing, code=1)
        finally:
            consume.terminate()
    web, agent, consumer = found["web"], found["a1"], found[f"pid-{consume.pid}@{socket.gethostname()}"]
    assert (web["state"], web["running"], web["types"], sorted(ids(web["tasks"]))) == ("busy", 2, ["pack", "ship"], sorted(tasks))
    assert agent["agent"] and consumer["any_type"] and agent["host"] == consumer["host"] == socket.gethostname()
    assert agent["software"] == consumer["software"] and agent["software"] in cluster.baton("--version")
    screen = on_terminal(cluster, "worker", "ls")
    assert re.search(r"\nweb +busy +2/4 +web-1 +shop 1.0 +work +pack,ship\n", screen)
    assert re.search(rf"\nship\(order=7\) +{tasks[0]} +web ", screen)
    assert re.search(r"\n  \| .*not found\n", cluster.baton("dead", "groups", "-q", "scripts", "--traceback"))


def test_a_search_finds_tasks_in_all_queues_and_says_how_far_it_looked(cluster):
    done = send(cluster, "found", "refund", {"order": {"customer": 4711}})
    cluster.consume("found", 1, "--exec", "echo refunded")
    ready = send(cluster, "found/too", "invoice", {"customer": 4711, "lang": "de"}, at=1)
    code, out, err = cluster.run("task", "ls", "--where", "customer=4711")
    assert code == 0 and done in out and ready in out
    assert re.fullmatch(r"searched \d+ payloads back to \S+, found 2\n", err)
    assert ids(cluster.rows("task", "ls", "--where", "customer=4711", "--where", "lang=de")) == [ready]
    assert ids(cluster.rows("task", "ls", "--where", "customer=4711", "--state", "done")) == [done]
    assert "keep_payload_bytes" in cluster.run("task", "ls", "--where", "customer=nobody")[2]
    cluster.baton("task", "ls", "--where", "customer", code=2)
    assert cluster.run("queue", "set", "found", "--keep-payload-bytes", "0")[::2] == (0, "queue found: keep_payload_bytes is 0\n")
    assert ids(cluster.rows("task", "ls", "-q", "found", "--where", "customer=4711")) == [done]


def test_a_list_can_be_limited_to_the_children_of_a_task(cluster):
    parent = send(cluster, "family", "order", {})
    claim, = claims(cluster.managers[0], "family")
    child = send(cluster, "family/children", "pack", {}, parent=parent, parentToken=claim["token"])
    assert ids(cluster.rows("task", "ls", "--parent", parent)) == [child]


def test_a_manager_that_is_down_makes_a_search_partial_and_the_status_bad(cluster):
    reachable, lost = (send(cluster, "partial", "ship", {"parcel": 9}, at=at) for at in (0, 1))
    cluster.baton("task", "kill", reachable, lost, "--yes")
    with cluster.without(cluster.managers[1]):
        cluster.await_down(cluster.managers[1])
        code, out, err = cluster.run("dead", "ls", "--where", "parcel=9")
        assert code == 8 and reachable in out and lost not in out and "the result is partial" in err
        code, out, err = cluster.run("dead", "redrive", "-q", "partial", "--where", "parcel=9", "--yes")
        assert code == 8 and reachable in out and lost not in out and "the result is partial" in err
        listed = on_terminal(cluster, "task", "ls", "-q", "partial")
        assert re.search(rf"ship\(…\) +{lost}", listed) and re.search(rf"ship\(parcel=9\) +{reachable}", listed)

        await_condition(lambda: "m2" in cluster.run("status", "--all")[1], PATIENCE, "the status names the manager")
        code, out, _ = cluster.run("status", "-o", "json")
        report = json.loads(out)
        assert code == {"warning": 8, "critical": 1}[report["status"]] and report["totals"]["managers_up"] == 1
        screen = on_terminal(cluster, "status", columns=80).splitlines()
        assert screen[0].startswith("Needs attention") and len(screen) < 24 and max(map(len, screen)) <= 80, screen


@pytest.mark.slow
@pytest.mark.cluster(managers=1)
def test_the_exit_code_of_status_follows_the_cluster(cluster):
    await_condition(lambda: cluster.run("status")[1].startswith("All is well.\n"), PATIENCE, "all is well")
    cluster.baton("status")
    with cluster.without(cluster.center):
        await_condition(lambda: cluster.run("status")[0] == 1, PATIENCE, "the status is critical")
        assert cluster.rows("status", code=1)[0]["totals"] is None
        with cluster.without(*cluster.managers):
            cluster.baton("status", "--timeout", "100ms", code=5)
