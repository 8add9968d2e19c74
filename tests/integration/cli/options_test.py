"""Tests the task options of `baton produce`, through any manager and across kill -9."""
import json
import subprocess
import time

import pytest

from tests.harness.waiting import await_condition
from tests.harness.worker import Worker

pytestmark = pytest.mark.cluster(managers=2, shared=True)


def produce(cluster, queue, *flags, stdin="x\n", **options):
    """Produces tasks and returns one JSON object per task."""
    return cluster.rows("produce", "-q", queue, *flags, stdin=stdin, **options)


def produce_lines(cluster, queue, lines, *flags, **options):
    """Produces tasks with individual options and returns their ids."""
    text = "".join(json.dumps(line) + "\n" for line in lines)
    return [row["id"] for row in produce(cluster, queue, "--json-lines", *flags, stdin=text, **options)]


def test_everything_a_task_says_reaches_its_consumer_and_its_page(cluster):
    ids = produce_lines(cluster, "said", [
        {"payload": "low", "priority": 1},
        {"payload": "full", "type": "letter", "key": "k-1", "order_key": "alice", "fair_key": "acme", "fair_weight": 3},
        {"payload": "high", "priority": 9}, {"payload": "usual"}])
    page = cluster.task(ids[1])
    assert [page[name] for name in ("order_key", "fair_key", "priority", "payload_bytes")] == ["alice", "acme", 5, 4]
    rows = cluster.consume("said", 4, managers=cluster.addresses(1))
    assert [row["payload"] for row in rows][0] == "high"
    assert [row["payload"] for row in rows][-1] == "low"
    full = next(row for row in rows if row["payload"] == "full")
    assert [full[name] for name in ("type", "key", "order_key", "fair_key")] == ["letter", "k-1", "alice", "acme"]
    assert [row.get("priority") for row in rows if row["payload"] in ("high", "low")] == [9, 1]


def test_a_delay_ends_when_it_said_also_when_the_center_is_killed_meanwhile(cluster):
    began = time.monotonic()
    lines = [{"payload": "now"}, {"payload": "later", "delay": "2s"}, {"payload": "last", "delay": "1h"}]
    first, later, last = produce_lines(cluster, "later", lines)
    cluster.center.restart()
    assert [row["id"] for row in cluster.consume("later", 2)] == [first, later]
    assert time.monotonic() - began >= 2, "a delayed task came before its time"
    assert [row["id"] for row in cluster.rows("task", "ls", "-q", "later", "--state", "delayed")] == [last]


def test_what_nobody_claims_in_its_time_is_cancelled_or_dead(cluster):
    cluster.baton("queue", "set", "dies", "--keep", "all")  # so that a late query still gets the outcome
    text = "".join(json.dumps(line) + "\n" for line in (
        {"payload": "dies", "ttl": "300ms"}, {"payload": "too late", "delay": "1h", "ttl": "300ms"},
        {"payload": "waits", "wait_timeout": "300ms"}, {"payload": "in all", "delay": "1h", "total_timeout": "300ms"}))
    ends = produce(cluster, "dies", "--json-lines", "--wait", "60s", stdin=text, code=1)
    assert [end["outcome"] for end in ends] == ["cancelled", "cancelled", "dead", "dead"]
    for end, reason in zip(ends, ("time to live", "time to live", "waited too long", "whole task")):
        assert reason in end["reason"], end
    assert cluster.queue("dies")["dead"] == 2


def test_a_key_makes_one_task_at_any_manager_and_over_every_restart(cluster):
    first, = produce(cluster, "once", "--key", "order-1", managers=cluster.managers[0].address)
    assert "duplicate" not in first, first
    cluster.managers[0].kill()
    again, = produce(cluster, "once", "--key", "order-1", managers=cluster.managers[1].address)
    assert (again["id"], again["duplicate"], again["state"]) == (first["id"], True, "ready")
    cluster.center.restart()
    cluster.managers[0].start()
    done = subprocess.run(cluster.command("produce", "-q", "once", "--key", "order-1"), input="x\n", capture_output=True,
                          text=True, timeout=60, check=False)
    assert (done.returncode, done.stdout.split()) == (0, [first["id"]])
    assert "already existed" in done.stderr, done.stderr
    assert cluster.baton("produce", "-q", "once", "--key", "order-1", stdin="other\n", code=4) == ""
    assert [row["id"] for row in cluster.rows("consume", "-q", "once", "--wait", "1s")] == [first["id"]]
    again, = produce(cluster, "once", "--key", "order-1")
    assert (again["id"], again["state"]) == (first["id"], "done")


def test_tasks_of_one_ordering_key_run_one_at_a_time_in_their_order(cluster):
    ids = produce(cluster, "orderly", "--order-key", "alice", stdin="1\n2\n", managers=cluster.addresses(0))
    ids += produce(cluster, "orderly", "--order-key", "alice", stdin="3\n", managers=cluster.addresses(1))
    other, = produce(cluster, "orderly", "--order-key", "bob", stdin="4\n")
    worker = Worker(cluster, "orderly", "-j", "4", "-n", "4", command="read n; echo begin $n >> {folder}/seen; sleep 0.2; "
                    "echo end $n >> {folder}/seen; if test $n$BATON_ATTEMPT = 11; then exit 1; fi; cat {folder}/seen")
    # The first fails once, and the others of its key wait for its second attempt all the same.
    waiting = await_condition(lambda: cluster.rows("task", "explain", ids[1]["id"]), 30, "an explanation")[0]
    assert (waiting["because"], waiting["other"]) == ("order_key", ids[0]["id"])
    seen = worker.await_begun(3) and worker.finish(0)[0]
    assert [row["id"] for row in seen if row["id"] != other["id"]] == [ids[0]["id"], ids[0]["id"], ids[1]["id"]]
    lines = seen[-1]["result"].splitlines() if seen[-1]["id"] != other["id"] else seen[-2]["result"].splitlines()
    alice = [line for line in lines if not line.endswith("4")]
    assert alice[:6] == ["begin 1", "end 1", "begin 1", "end 1", "begin 2", "end 2"]


def test_fairness_keys_take_turns(cluster):
    lines = [{"payload": "big", "fair_key": "big"}] * 6 + [{"payload": "small", "fair_key": "small"}] * 2
    produce_lines(cluster, "fair", lines)
    rows = cluster.consume("fair", 8)
    assert [row["payload"] for row in rows][:4].count("small") == 2


def test_a_task_runs_after_others_and_follows_its_policy_when_one_fails(cluster):
    good, bad = produce_lines(cluster, "first", [{"payload": "good"}, {"payload": "bad"}])
    after, fails, ignores, waits = produce_lines(cluster, "second", [
        {"payload": "after", "after": [good]}, {"payload": "fails", "after": [good, bad]},
        {"payload": "ignores", "after": [bad], "on_failed": "ignore"},
        {"payload": "waits", "after": [bad], "on_failed": "wait"}])
    why, = cluster.rows("task", "explain", after)
    assert (why["state"], why["because"], why["other"]) == ("blocked", "after", good)
    cluster.baton("task", "cancel", bad, "--reason", "not wanted")
    cluster.center.restart()
    end, = cluster.rows("task", "wait", fails, "--timeout", "60s", code=1)
    assert end["outcome"] == "dead"
    assert cluster.rows("task", "explain", waits)[0]["because"] == "decision"
    cluster.consume("first", 1)
    rows = cluster.consume("second", 2)
    assert sorted(row["id"] for row in rows) == sorted([after, ignores])
    cluster.baton("task", "resume", waits)
    assert [row["id"] for row in cluster.consume("second", 1)] == [waits]
