"""Tests whether `baton consume --exec` stops or finishes its commands when the cluster is unreachable beyond the lease."""
import signal

import pytest

from tests.harness.cluster import Cluster
from tests.harness.waiting import await_condition
from tests.harness.worker import Worker

GOES_ON = "the command keeps running"


def at_work(cluster: Cluster, queue: str, *arguments: str) -> Worker:
    """Starts a worker on one task with the shortest lease."""
    return Worker(cluster, queue, "-n", 1, "--lease", "3s", *arguments,
                  command="until test -e {ended}; do sleep 0.1; done; cat").await_begun()


def outcomes(worker: Worker, code: int) -> list[tuple[str, str]]:
    return [(row["id"], row["outcome"]) for row in worker.finish(code)[0]]


@pytest.mark.cluster(managers=2)
def test_a_command_finishes_while_the_center_is_away(cluster):
    task, = cluster.produce("away", ["work"])
    worker = at_work(cluster, "away", "--cut-off", "finish")
    cluster.center.kill()
    worker.await_said(GOES_ON)
    worker.ended.touch()
    cluster.center.start()
    assert outcomes(worker, 0) == [(task, "done")]


@pytest.mark.cluster(managers=1)
def test_a_command_that_goes_on_keeps_its_claim_when_the_center_is_back(cluster):
    cluster.baton("queue", "set", "back", "--cut-off", "finish")
    task, = cluster.produce("back", ["work"])
    worker = at_work(cluster, "back")
    cluster.baton("queue", "show", "back")  # Answered after the worker's own question about the setting.
    cluster.center.kill()
    worker.await_said(GOES_ON)
    cluster.center.start()

    def lease_time() -> int:
        return int(cluster.rows("center", "status")[0]["lease_time_ms"])

    # Outlast the grace period plus the lease, to prove that the claim is renewed.
    began = lease_time()
    await_condition(lambda: lease_time() > began + 15_000, 90, "15 s of lease time")
    worker.ended.touch()
    assert outcomes(worker, 0) == [(task, "done")]


@pytest.mark.cluster(managers=1)
def test_a_command_is_stopped_when_nobody_said_that_it_may_finish(cluster):
    task, = cluster.produce("stops", ["work"])
    worker = at_work(cluster, "stops")
    cluster.center.kill()
    worker.await_said("superseded")
    assert GOES_ON not in worker.said()
    cluster.center.start()
    assert outcomes(worker, 4) == [(task, "superseded")]


@pytest.mark.cluster(managers=1)
def test_a_stopped_command_does_not_run_again_in_a_queue_that_holds(cluster):
    cluster.baton("queue", "set", "once", "--on-uncertain", "hold")
    task, = cluster.produce("once", ["work"])
    worker = at_work(cluster, "once")
    cluster.center.kill()
    worker.await_said("superseded")
    cluster.center.start()
    await_condition(lambda: cluster.rows("task", "show", task)[0]["state"] != "claimed", 60, "its claim ends")
    assert cluster.rows("task", "show", task)[0]["state"] == "held"
    worker.finish(4)


@pytest.mark.cluster(managers=1)
def test_a_command_that_goes_on_is_stopped_when_somebody_else_got_its_task(cluster):
    task, = cluster.produce("taken", ["work"])
    worker = at_work(cluster, "taken", "--cut-off", "finish")
    worker.signal(signal.SIGSTOP)
    assert [row["id"] for row in cluster.consume("taken", 1)] == [task]
    worker.signal(signal.SIGCONT)
    assert outcomes(worker, 4) == [(task, "superseded")]
