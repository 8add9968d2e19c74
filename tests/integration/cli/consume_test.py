"""Tests `baton consume`: the shares of several queues, and how command failures are reported."""
import time

import pytest

from tests.harness.waiting import await_condition
from tests.harness.worker import Worker

pytestmark = pytest.mark.cluster(managers=2, shared=True)


def fill(cluster, queue, count):
    """Produces `count` tasks and waits until the ledger knows them."""
    ids = cluster.produce(queue, [str(n) for n in range(count)])
    await_condition(lambda: cluster.queue(queue)["ready"] == count, 30, f"{queue} is full")
    return ids


def test_two_full_queues_are_served_as_their_weights_say(cluster):
    cluster.baton("queue", "set", "light", "--weight", 1)
    cluster.baton("queue", "set", "heavy", "--weight", 3)
    light, heavy = fill(cluster, "light", 60), fill(cluster, "heavy", 60)
    rows = cluster.consume("light", 48, "-q", "heavy", "--exec", "echo $BATON_QUEUE")
    assert [row["queue"] for row in rows] == ["light", "heavy", "heavy", "heavy"] * 12
    assert all(row["result"] == row["queue"] + "\n" for row in rows), "a command knows its task's queue"
    assert [row["id"] for row in rows if row["queue"] == "light"] == light[:12]
    assert [row["id"] for row in rows if row["queue"] == "heavy"] == heavy[:36]
    # New weights apply at once, and one queue's unused share goes to the other.
    cluster.baton("queue", "set", "light", "--weight", 2)
    cluster.baton("queue", "set", "heavy", "--weight", 2)
    rows = cluster.consume("light", 72, "-q", "heavy", "--exec", "true")
    assert [row["queue"] for row in rows[:48]] == ["light", "light", "heavy", "heavy"] * 12
    assert [row["queue"] for row in rows[48:]] == ["light"] * 24


def test_many_at_once_come_in_the_same_shares(cluster):
    cluster.baton("queue", "set", "small", "--weight", 1)
    cluster.baton("queue", "set", "large", "--weight", 3)
    fill(cluster, "small", 400), fill(cluster, "large", 400)
    rows = cluster.consume("small", 400, "-q", "large", "-j", 8, "--exec", "true")
    share = sum(row["queue"] == "large" for row in rows) / len(rows)
    # The first 8 of the 400 claims may all come from one queue.
    assert 0.72 <= share <= 0.76, share


def test_a_queue_that_is_made_later_is_waited_on_beside_one_that_is_there(cluster):
    fill(cluster, "there", 2)
    assert [row["queue"] for row in cluster.rows("consume", "-q", "later", "-q", "there", "--wait", "1s")] == ["there"] * 2
    fill(cluster, "later", 2), fill(cluster, "there", 1)
    rows = cluster.rows("consume", "-q", "later", "-q", "there", "--wait", "1s", "--pick", "round-robin")
    assert sorted(row["queue"] for row in rows) == ["later", "later", "there"]
    cluster.baton("consume", "-q", "later", "-q", "there", "--wait", "300ms", code=6)


def test_a_consumer_of_several_queues_goes_on_when_its_manager_dies(cluster):
    fill(cluster, "a", 30), fill(cluster, "b", 30)
    assert len({row["id"] for row in cluster.consume("a", 20, "-q", "b", "-j", 2, managers=cluster.addresses(1))}) == 20
    cluster.managers[1].kill()
    rows = cluster.consume("a", 10, "-q", "b", "-j", 2, "--exec", "true", managers=cluster.addresses(1))
    assert {row["queue"] for row in rows} == {"a", "b"}
    cluster.managers[1].start()


def test_a_failed_command_says_why_and_when_its_task_runs_again(cluster):
    cluster.baton("queue", "set", "why", "--backoff", "1h..1h")

    def failed(delay):
        task, = cluster.produce("why", [delay])
        row, = cluster.consume("why", 1, "--exec", "printf 'reason the server is away\ndelay %s\n' $(cat) > $BATON_NACK_FILE; exit 3")
        assert (row["id"], row["outcome"]) == (task, "nacked")
        return task

    page = cluster.task(failed("30m"))  # outlasts the slowest machine
    assert (page["state"], page["reason"], page["failures"]) == ("delayed", "the server is away", 1)
    assert 20 * 60_000 < page["ready_in_ms"] <= 30 * 60_000, page
    began = time.monotonic()
    task = failed("2s")
    again, = cluster.consume("why", 1)
    assert (again["id"], again["attempt"]) == (task, 2)
    assert 2 <= time.monotonic() - began < 60, "neither before its delay nor after the queue's backoff"


def test_a_failed_command_says_that_its_task_is_dead(cluster):
    cluster.baton("queue", "set", "dies", "--backoff", "1h..1h")  # even on a slow machine
    task, other, usual = cluster.produce("dies", ["dead", "65", "1"])
    command = "read what; if [ $what = dead ]; then echo dead > $BATON_NACK_FILE; exit 1; fi; exit $what"
    _, _, errors = cluster.run("consume", "-q", "dies", "-n", 3, "--dead-on", "64,65", "--exec", command)
    assert [(cluster.task(one)["state"], cluster.task(one)["reason"]) for one in (task, other)] == [
        ("dead", "exit code 1"), ("dead", "exit code 65")]
    assert cluster.task(usual)["state"] == "delayed"
    assert errors.count("it is dead") == 2


def test_nonsense_in_the_nack_file_is_told_and_the_task_nacked_all_the_same(cluster):
    task, = cluster.produce("nonsense", ["x"])
    code, out, errors = cluster.run("consume", "-q", "nonsense", "-n", 1, "--exec",
                            "printf 'reason still useful\ndelay soon\nretry\n' > $BATON_NACK_FILE; exit 3")
    assert (code, out) == (0, f"{task}\tnacked\t\n")
    assert "'delay soon'" in errors and "'retry' is not one of: reason TEXT, delay DURATION, dead" in errors, errors
    assert cluster.task(task)["reason"] == "still useful"


def test_the_next_attempt_finds_the_progress_of_the_one_before(cluster):
    cluster.baton("queue", "set", "book", "--backoff", "10ms..10ms")
    task, = cluster.produce("book", ["x"])
    command = ("cat $BATON_PROGRESS_FILE $BATON_CHECKPOINT_FILE; test $BATON_ATTEMPT = 3 && exit 0; "
               "echo $BATON_ATTEMPT > $BATON_CHECKPOINT_FILE; "
               "test $BATON_ATTEMPT = 1 && echo 40 page 4 > $BATON_PROGRESS_FILE; exit 1")
    rows = cluster.consume("book", 3, "--exec", command)
    assert [(row["id"], row["outcome"]) for row in rows] == [(task, "nacked"), (task, "nacked"), (task, "done")]
    assert rows[2]["result"] == "40 page 4\n2\n"  # the second attempt left it unchanged


def test_a_consumer_whose_task_an_operator_cancels_says_so(cluster):
    task, = cluster.produce("cancelled", ["x"])
    worker = Worker(cluster, "cancelled", "-n", "1", command="sleep 1000").await_begun()
    cluster.baton("task", "cancel", task, "--reason", "not needed")
    rows, errors = worker.finish(0)
    assert [row["outcome"] for row in rows] == ["cancelled"]
    assert errors == f"task {task}: cancelled: an operator cancelled the task\n"
