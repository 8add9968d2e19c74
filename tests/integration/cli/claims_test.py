"""What becomes of a consumer's claims when it is interrupted, suspended, killed, or nobody reads its output."""
import json
import signal
import subprocess
import time

import pytest

from tests.harness.waiting import await_condition
from tests.harness.worker import Worker, alive

LEASE_SECONDS = 3

pytestmark = pytest.mark.cluster(shared=True)


def test_an_interrupted_consumer_gives_its_task_back_at_once(cluster):
    for number, code in ((signal.SIGINT, 130), (signal.SIGTERM, 143)):
        queue = f"interrupted-{code}"
        task = cluster.produce(queue, ["x"])[0]
        consumer = Worker(cluster, queue, command="sleep 1000").await_begun()
        pid = consumer.pids()[0]
        assert cluster.task(task)["state"] == "claimed"
        consumer.signal(number)
        rows, _ = consumer.finish(code)
        assert [row["outcome"] for row in rows] == ["released"]
        assert not alive(pid), "the command outlived its consumer"
        again = cluster.consume(queue, 1)[0]  # long before the lease of 30 s is over
        assert (again["id"], again["attempt"]) == (task, 2)


def test_an_idle_consumer_is_interrupted_too(cluster):
    consumer = Worker(cluster, "idle")
    await_condition(lambda: (cluster.queue("idle") or {"waiting": 0})["waiting"], 30, "it waits")
    consumer.signal(signal.SIGINT)
    assert consumer.finish(130)[0] == []


def test_a_suspended_consumer_is_superseded_and_its_late_result_refused(cluster):
    task = cluster.produce("suspended", ["x"])[0]
    consumer = Worker(cluster, "suspended", "-n", "1", "--lease", f"{LEASE_SECONDS}s",
                      command="while ! test -e {ended}; do sleep 0.05; done; echo late").await_begun()
    consumer.signal(signal.SIGSTOP)
    winner = cluster.consume("suspended", 1, "--exec", "echo mine")[0]
    consumer.ended.touch()  # the first command ends, too late
    consumer.signal(signal.SIGCONT)
    rows, errors = consumer.finish(4)
    assert (winner["id"], winner["outcome"], winner["attempt"]) == (task, "done", 2)
    assert [(row["id"], row["outcome"]) for row in rows] == [(task, "superseded")]
    assert "superseded" in errors, errors
    assert int(winner["token"]) > int(rows[0]["token"]), "tokens grow"
    assert cluster.baton("task", "result", task) == "mine\n"


def test_the_command_of_a_lost_claim_is_ended(cluster):
    cluster.produce("ended", ["x"])
    consumer = Worker(cluster, "ended", "-n", "1", "--lease", f"{LEASE_SECONDS}s", command="sleep 1000").await_begun()
    pid = consumer.pids()[0]
    consumer.signal(signal.SIGSTOP)
    cluster.consume("ended", 1)
    consumer.signal(signal.SIGCONT)
    consumer.finish(4)
    assert not alive(pid), "the command outlived its claim"


def test_a_lost_claim_goes_before_a_wait_that_ended(cluster):
    cluster.produce("both", ["x"])
    consumer = Worker(cluster, "both", "-n", "2", "--wait", "1s", "--lease", f"{LEASE_SECONDS}s",
                      command="sleep 1000").await_begun()
    consumer.signal(signal.SIGSTOP)
    cluster.consume("both", 1)
    consumer.signal(signal.SIGCONT)
    consumer.finish(4)  # and not 6, though only one of two tasks came


def test_a_killed_consumer_loses_its_task_to_the_next_after_the_lease(cluster):
    task = cluster.produce("killed", ["x"])[0]
    consumer = Worker(cluster, "killed", "--lease", f"{LEASE_SECONDS}s", command="sleep 1000").await_begun()
    command = consumer.pids()[0]
    began = time.monotonic()
    consumer.signal(signal.SIGKILL)
    again = cluster.consume("killed", 1)[0]
    assert not alive(command), "the command outlived its consumer"
    consumer.finish(-signal.SIGKILL)
    assert (again["id"], again["attempt"]) == (task, 2)
    assert time.monotonic() - began > LEASE_SECONDS * 0.6, "before its lease was over"
    assert cluster.task(task)["state"] == "done"


def test_a_long_task_keeps_its_claim_far_beyond_its_lease(cluster):
    task = cluster.produce("long", ["x"])[0]
    row = cluster.consume("long", 1, "--lease", f"{LEASE_SECONDS}s", "--exec", f"sleep {LEASE_SECONDS * 2.5}; echo ok")[0]
    assert (row["outcome"], row["attempt"]) == ("done", 1)
    assert cluster.task(task)["state"] == "done"


def test_nobody_holds_more_than_it_works_on(cluster):
    cluster.produce("modest", [str(n) for n in range(6)])
    consumer = Worker(cluster, "modest", "-j", "2", command="while ! test -e {ended}; do sleep 0.05; done").await_begun(2)
    queue = cluster.queue("modest")
    assert (queue["claimed"], queue["ready"]) == (2, 4)
    consumer.ended.touch()
    await_condition(lambda: not cluster.queue("modest")["ready"], 60, "all are taken")
    consumer.signal(signal.SIGTERM)
    consumer.finish(143)


def test_a_closed_stdout_releases_what_nobody_read(cluster):
    total = 3000
    cluster.produce("closed", ["x" * 100] * total)
    command = cluster.command("consume", "-q", "closed", "-o", "jsonl")
    consumer = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    seen = {json.loads(consumer.stdout.readline())["id"] for _ in range(10)}
    consumer.stdout.close()
    assert consumer.wait(60) == 1
    rest = {row["id"] for row in cluster.rows("consume", "-q", "closed", "--wait", "2s")}
    assert len(rest) > 0 and not seen & rest, "what was read was acked, what was not comes again"


def test_a_reader_that_stops_reading_costs_no_claim(cluster):
    cluster.produce("stuck", ["x" * 1000] * 500)
    consumer = subprocess.Popen(cluster.command("consume", "-q", "stuck", "-n", "500", "--lease", f"{LEASE_SECONDS}s"),
                                stdout=subprocess.PIPE, text=True)
    await_condition(lambda: cluster.queue("stuck")["claimed"] > 0 and cluster.queue("stuck")["done"] > 0, 30, "it has begun")
    time.sleep(LEASE_SECONDS * 2)  # the pipe is full, and stays so for longer than the lease
    lines = consumer.stdout.read().splitlines()
    assert (consumer.wait(60), len(lines)) == (0, 500)
    assert cluster.queue("stuck")["done"] == 500


def test_pulling_round_robin_and_at_random_finds_every_task(cluster):
    for pick in ("round-robin", "random", "RoundRobin"):
        ids = []
        for first in range(3):
            ids += cluster.produce(f"pick-{pick}", [str(n) for n in range(20)], managers=cluster.addresses(first))
        rows = cluster.consume(f"pick-{pick}", 60, "--pick", pick)
        assert sorted(row["id"] for row in rows) == sorted(ids)
        assert len({row["manager"] for row in rows}) > 1, "through more than one manager"
