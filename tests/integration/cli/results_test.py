"""Waiting for results, and tasks that make tasks: `task wait`, `produce --wait`, `produce --child`."""
import subprocess

import pytest

from tests.harness.paths import BIN
from tests.harness.worker import Worker

pytestmark = pytest.mark.cluster(managers=2, shared=True)


def explain(cluster, task):
    row, = cluster.rows("task", "explain", task)
    return row["state"], row["because"], row.get("other")


def test_a_waiter_gets_each_result_when_it_is_there_through_any_manager(cluster):
    worker = Worker(cluster, "squares", "--result-type", "text/plain", managers=cluster.addresses(1),
                    command="read n; test $n -lt 9 && echo $((n * n))")
    cluster.baton("queue", "set", "squares", "--max-attempts", 1)
    ends = cluster.rows("produce", "-q", "squares", "--wait", "60s", stdin="2\n3\n9\n", code=8)
    assert [(end["outcome"], end.get("result"), end.get("content_type")) for end in ends] == [
        ("done", "4\n", "text/plain"), ("done", "9\n", "text/plain"), ("dead", None, None)]
    cluster.managers[1].kill()  # the one that has the results
    cluster.center.restart()
    cluster.managers[1].start()
    lines = cluster.baton("task", "wait", "-", "--timeout", "60s", stdin="".join(end["id"] + "\n" for end in ends), code=8)
    assert [line.split("\t")[1:] for line in lines.splitlines()] == [["done", "4"], ["done", "9"], ["dead", "exit code 1"]]
    result, = cluster.rows("task", "result", ends[0]["id"])
    assert (result["result"], result["content_type"]) == ("4\n", "text/plain")
    worker.signal(15)
    worker.finish(143)


def test_a_wait_ends_with_its_time_and_follows_a_task_over_a_killed_center(cluster):
    task, = cluster.produce("slow", ["x"])
    cluster.baton("task", "wait", task, "--timeout", "300ms", code=6)
    waiter = subprocess.Popen(cluster.command("task", "wait", task), stdout=subprocess.PIPE, text=True)
    cluster.center.restart()
    cluster.consume("slow", 1, "--exec", "echo late")
    assert (waiter.communicate(timeout=60)[0], waiter.returncode) == (f"{task}\tdone\tlate\n", 0)


SPAWN = "printf 'one\\ntwo\\n' | {baton} produce -q {queue} --child {flags} > /dev/null && echo spawned"


def spawn(queue, *flags, after=""):
    return SPAWN.format(baton=BIN / "baton", queue=queue, flags=" ".join(flags)) + after


def test_children_come_with_the_completion_of_their_parent_or_not_at_all(cluster):
    cluster.baton("queue", "set", "books", "--max-attempts", 2, "--backoff", "0ms..0ms")
    book, = cluster.produce("books", ["x"])
    # The first attempt fails after spawning its children, so they become void.
    worker = Worker(cluster, "books", "-n", "2", managers=cluster.addresses(1),
                    command=spawn("chapters", "--with-completion", after="; test $BATON_ATTEMPT = 2"))
    assert [row["outcome"] for row in worker.finish(0)[0]] == ["nacked", "done"]
    cluster.center.restart()
    page = cluster.task(book)
    assert (page["state"], page["children_open"], explain(cluster, book)) == ("blocked", 2, ("blocked", "children", None))
    rows = cluster.consume("chapters", 2)
    assert sorted((row["payload"], row["parent"]) for row in rows) == [("one", book), ("two", book)]
    end, = cluster.rows("task", "wait", book, "--timeout", "60s")
    assert (end["outcome"], end["result"]) == ("done", "spawned\n")
    cluster.baton("consume", "-q", "chapters", "--wait", "300ms", code=6)


def test_children_that_fail_do_with_their_parent_what_its_policy_says(cluster):
    parents = {}
    for policy in ("fail", "ignore", "wait"):
        parents[policy], = cluster.baton("produce", "-q", "parents", "--on-failed", policy, stdin="x\n").split()
    cluster.baton("queue", "set", "failing", "--max-attempts", 1)
    rows = cluster.consume("parents", 3, "-j", 3, "--exec", spawn("failing"))
    assert [row["outcome"] for row in rows] == ["done"] * 3
    cluster.consume("failing", 6, "-j", 4, "--exec", "read n; test $n = one")
    ends = cluster.rows("task", "wait", parents["fail"], parents["ignore"], "--timeout", "60s", code=8)
    assert [end["outcome"] for end in ends] == ["dead", "done"]
    assert explain(cluster, parents["wait"])[:2] == ("blocked", "decision")
    cluster.baton("task", "complete", parents["wait"])
    assert cluster.task(parents["wait"])["state"] == "done"
    dead = cluster.rows("dead", "ls", "-q", "failing")
    assert len(dead) == 3


def test_a_command_without_a_claim_makes_no_children(cluster):
    code = subprocess.run(cluster.command("produce", "-q", "orphans", "--parent", cluster.produce("plain", ["x"])[0], "--token", "77"),
                          input="x\n", text=True, capture_output=True, timeout=60, check=False)
    assert code.returncode == 4
    assert "claim_superseded" in code.stderr, code.stderr
    assert (cluster.queue("orphans")["ready"] if cluster.queue("orphans") else 0) == 0
