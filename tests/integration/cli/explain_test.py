"""`baton task explain` reports each possible reason for a task's state."""
import json
import re
import signal
import subprocess

import pytest

from tests.harness.paths import BIN
from tests.harness.waiting import await_condition
from tests.harness.worker import Worker

HOLDS = "while ! test -e {ended}; do sleep 0.05; done"

pytestmark = pytest.mark.cluster(managers=2, shared=True)


def explain(cluster, task):
    return cluster.rows("task", "explain", task)[0]


def expect_because(cluster, task, state, because, words):
    """Checks both the machine-readable reason and the message."""
    row = explain(cluster, task)
    assert (row["state"], row["because"]) == (state, because)
    assert words in row["sentence"], row
    return row


def produce(cluster, queue, *lines, managers=None):
    text = "".join(json.dumps(line) + "\n" for line in lines)
    return cluster.baton("produce", "-q", queue, "--json-lines", stdin=text, managers=managers).split()


def test_a_task_that_waits_for_a_consumer_its_time_its_queue_or_a_limit(cluster):
    cluster.baton("queue", "set", "held", "--paused", "true")
    cluster.baton("queue", "set", "rated", "--max-rate", 1)
    nobody, = produce(cluster, "nobody", {"payload": "x"})
    later, = produce(cluster, "nobody", {"payload": "x", "delay": "1h"})
    paused, = produce(cluster, "held", {"payload": "x"})
    rated = produce(cluster, "rated", *[{"payload": str(n)} for n in range(20)])
    expect_because(cluster, nobody, "ready", "no_consumer", "no consumer waits")
    expect_because(cluster, later, "delayed", "delayed", "delayed for another ")
    expect_because(cluster, later, "delayed", "delayed", "; run-now ends the wait")
    expect_because(cluster, paused, "ready", "paused", "queue 'held' is paused")
    worker = Worker(cluster, "rated")
    await_condition(lambda: cluster.queue("rated")["ready"] < 20, 30, "the first is claimed")
    expect_because(cluster, rated[-1], "ready", "rate_limit", "limited to 1 claim a second")
    worker.signal(signal.SIGTERM)
    worker.finish(143)


def test_a_task_that_others_are_before(cluster):
    later, ready = produce(cluster, "turns", {"payload": "x", "delay": "1h"}, {"payload": "y"})
    worker = Worker(cluster, "turns", "--task", later)  # the consumer waits for another task
    await_condition(lambda: cluster.queue("turns")["waiting"], 30, "it waits")
    expect_because(cluster, ready, "ready", "no_consumer", "waiting for other, specific tasks")
    worker.signal(signal.SIGTERM)
    worker.finish(143)


def test_a_task_that_runs_failed_or_is_over(cluster):
    cluster.baton("queue", "set", "work", "--backoff", "1h..1h", "--backoff-jitter-percent", 0, "--keep", "all")
    cluster.baton("queue", "set", "once", "--max-attempts", 1)
    runs, turn = produce(cluster, "work", {"payload": "runs"}, {"payload": "turn"})
    worker = Worker(cluster, "work", "-n", "1", command=HOLDS + "; exit 3").await_begun()
    expect_because(cluster, runs, "claimed", "running", "works on it: attempt 1")
    worker.ended.touch()
    worker.finish(0)
    row = expect_because(cluster, runs, "delayed", "backoff", "exit code 3")
    assert re.search("retried in (1h|59m)", row["sentence"]), row
    cluster.consume("work", 1)
    expect_because(cluster, turn, "done", "finished", "it is done")
    dead, = produce(cluster, "once", {"payload": "x"})
    cluster.consume("once", 1, "--exec", "exit 4")
    expect_because(cluster, dead, "dead", "dead", "after 1 failure and 0 lost attempts (exit code 4)")
    cluster.baton("task", "cancel", runs, "--reason", "enough")
    expect_because(cluster, runs, "cancelled", "finished", "enough")


def test_a_child_waits_for_its_parents_completion(cluster):
    parent, = produce(cluster, "parents", {"payload": "x"})
    worker = Worker(cluster, "parents", "-n", "1", command=f"echo x | {BIN}/baton produce -q children --child --with-completion "
                    "> {folder}/child; touch {folder}/made; " + HOLDS)
    await_condition((worker.folder / "made").exists, 30, "the child is made")
    child = (worker.folder / "child").read_text().strip()
    assert expect_because(cluster, child, "pending", "pending", "is acked")["other"] == parent
    cluster.baton("consume", "-q", "children", "--wait", "0s", code=6)
    worker.ended.touch()
    worker.finish(0)
    expect_because(cluster, child, "ready", "no_consumer", "no consumer")
    expect_because(cluster, parent, "blocked", "children", "1 child")


def test_a_task_whose_manager_is_away_and_then_gone(cluster):
    away, waits = produce(cluster, "away", {"payload": "x"}, {"payload": "y"}, managers=cluster.managers[1].address)
    cluster.baton("manager", "remove", "m2", code=4)  # it is up
    cluster.managers[1].kill()
    await_condition(lambda: explain(cluster, away)["because"] == "manager_away", 30, "the center has noticed")
    expect_because(cluster, away, "ready", "manager_away", "manager 'm2'")
    waiter = subprocess.Popen(cluster.command("task", "wait", waits, "-o", "jsonl"), stdout=subprocess.PIPE, text=True)
    cluster.baton("manager", "remove", "m2")
    expect_because(cluster, away, "quarantined", "quarantined", "cannot be served")
    # A waiting client is answered, because the task cannot progress by itself.
    end = json.loads(waiter.communicate(timeout=60)[0])
    assert (waiter.returncode, end["outcome"]) == (1, "quarantined")
    assert json.loads(cluster.baton("task", "wait", away, "-o", "jsonl", code=1))["outcome"] == "quarantined"
