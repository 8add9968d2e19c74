#!/usr/bin/python3
"""Waiting for results, and tasks that make tasks: `task wait`, `produce --wait`, `produce --child`."""
import subprocess

from tests.harness.cluster import Cluster
from tests.harness.paths import BIN
from tests.harness.worker import Worker
from tests.integration.cases import run_cases


def show(task):
    return TRIO.rows("task", "show", task)[0]


def explain(task):
    row, = TRIO.rows("task", "explain", task)
    return row["state"], row["because"], row.get("other")


def a_waiter_gets_each_result_when_it_is_there_through_any_manager():
    worker = Worker(TRIO, "squares", "--result-type", "text/plain", managers=TRIO.addresses(1),
                    command="read n; test $n -lt 9 && echo $((n * n))")
    TRIO.baton("queue", "set", "squares", "--max-attempts", 1)
    ends = TRIO.rows("produce", "-q", "squares", "--wait", "60s", stdin="2\n3\n9\n", code=8)
    assert [(end["outcome"], end.get("result"), end.get("content_type")) for end in ends] == [
        ("done", "4\n", "text/plain"), ("done", "9\n", "text/plain"), ("dead", None, None)]
    TRIO.managers[1].kill()  # the one that has the results
    TRIO.center.restart()
    TRIO.managers[1].start()
    lines = TRIO.baton("task", "wait", "-", "--timeout", "60s", stdin="".join(end["id"] + "\n" for end in ends), code=8)
    assert [line.split("\t")[1:] for line in lines.splitlines()] == [["done", "4"], ["done", "9"], ["dead", "exit code 1"]]
    result, = TRIO.rows("task", "result", ends[0]["id"])
    assert (result["result"], result["content_type"]) == ("4\n", "text/plain")
    worker.signal(15)
    worker.finish(143)


def a_wait_ends_with_its_time_and_follows_a_task_over_a_killed_center():
    task, = TRIO.produce("slow", ["x"])
    TRIO.baton("task", "wait", task, "--timeout", "300ms", code=6)
    waiter = subprocess.Popen(TRIO.command("task", "wait", task), stdout=subprocess.PIPE, text=True)
    TRIO.center.restart()
    TRIO.consume("slow", 1, "--exec", "echo late")
    assert (waiter.communicate(timeout=60)[0], waiter.returncode) == (f"{task}\tdone\tlate\n", 0)


SPAWN = "printf 'one\\ntwo\\n' | {baton} produce -q {queue} --child {flags} > /dev/null && echo spawned"


def spawn(queue, *flags, after=""):
    return SPAWN.format(baton=BIN / "baton", queue=queue, flags=" ".join(flags)) + after


def children_come_with_the_completion_of_their_parent_or_not_at_all():
    TRIO.baton("queue", "set", "books", "--max-attempts", 2, "--backoff", "0ms..0ms")
    book, = TRIO.produce("books", ["x"])
    # The first attempt fails after spawning its children, so they become void.
    worker = Worker(TRIO, "books", "-n", "2", managers=TRIO.addresses(1),
                    command=spawn("chapters", "--with-completion", after="; test $BATON_ATTEMPT = 2"))
    assert [row["outcome"] for row in worker.finish(0)[0]] == ["nacked", "done"]
    TRIO.center.restart()
    page = show(book)
    assert (page["state"], page["children_open"], explain(book)) == ("blocked", 2, ("blocked", "children", None))
    rows = TRIO.consume("chapters", 2)
    assert sorted((row["payload"], row["parent"]) for row in rows) == [("one", book), ("two", book)]
    end, = TRIO.rows("task", "wait", book, "--timeout", "60s")
    assert (end["outcome"], end["result"]) == ("done", "spawned\n")
    TRIO.baton("consume", "-q", "chapters", "--wait", "300ms", code=6)


def children_that_fail_do_with_their_parent_what_its_policy_says():
    parents = {}
    for policy in ("fail", "ignore", "wait"):
        parents[policy], = TRIO.baton("produce", "-q", "parents", "--on-failed", policy, stdin="x\n").split()
    TRIO.baton("queue", "set", "failing", "--max-attempts", 1)
    rows = TRIO.consume("parents", 3, "-j", 3, "--exec", spawn("failing"))
    assert [row["outcome"] for row in rows] == ["done"] * 3
    TRIO.consume("failing", 6, "-j", 4, "--exec", "read n; test $n = one")
    ends = TRIO.rows("task", "wait", parents["fail"], parents["ignore"], "--timeout", "60s", code=8)
    assert [end["outcome"] for end in ends] == ["dead", "done"]
    assert explain(parents["wait"])[:2] == ("blocked", "decision")
    TRIO.baton("task", "complete", parents["wait"])
    assert show(parents["wait"])["state"] == "done"
    dead = TRIO.rows("dead", "ls", "-q", "failing")
    assert len(dead) == 3


def a_command_without_a_claim_makes_no_children():
    code = subprocess.run(TRIO.command("produce", "-q", "orphans", "--parent", TRIO.produce("plain", ["x"])[0], "--token", "77"),
                          input="x\n", text=True, capture_output=True, timeout=60, check=False)
    assert code.returncode == 4
    assert "claim_superseded" in code.stderr, code.stderr
    assert (TRIO.queue("orphans")["ready"] if TRIO.queue("orphans") else 0) == 0


if __name__ == "__main__":
    with Cluster(managers=2) as TRIO:
        run_cases([
            a_waiter_gets_each_result_when_it_is_there_through_any_manager,
            a_wait_ends_with_its_time_and_follows_a_task_over_a_killed_center,
            children_come_with_the_completion_of_their_parent_or_not_at_all,
            children_that_fail_do_with_their_parent_what_its_policy_says, a_command_without_a_claim_makes_no_children])
