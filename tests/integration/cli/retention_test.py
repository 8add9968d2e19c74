"""The cluster's limit of finished tasks, how far back results reach, and dead tasks that expire."""
import json

import pytest

from tests.harness.rest import ask
from tests.harness.waiting import await_fields

pytestmark = pytest.mark.cluster(managers=1, http=True)


def status(cluster):
    return cluster.rows("center", "status")[0]


def show(cluster, queue):
    return cluster.rows("queue", "show", queue)[0]


def get(cluster, path):
    return json.loads(ask(cluster.door().http, "/api/v1" + path)[1])


def finish(cluster, queue, count):
    tasks = cluster.produce(queue, ["x"] * count)
    cluster.consume(queue, count, "--exec", "echo result")
    return tasks


def test_ten_busy_queues_leave_the_only_result_of_another_queue_alone(cluster):
    assert status(cluster)["finished_max"] == 1_000_000
    cluster.baton("center", "set", "--finished-max", 21)
    cluster.baton("queue", "set", "reports", "--keep-age", "30d", "--keep-count", 50_000_000)
    report, = finish(cluster, "reports", 1)
    for number in range(10):
        finish(cluster, f"busy{number}", 4)
    cluster.center.restart()

    assert cluster.baton("task", "result", report) == "result\n"
    await_fields(lambda: status(cluster), {"finished_kept": 21, "finished_max": 21})
    await_fields(lambda: show(cluster, "reports"), {"results_reach_back_ms": 30 * 86_400_000, "results_limited_by": "keep_age"})
    busy = show(cluster, "busy0")
    assert (busy["finished_kept"], busy["results_limited_by"]) == (2, "finished_max")
    assert busy["results_reach_back_ms"] < 3_600_000
    await_fields(lambda: get(cluster, "/queues/busy0"), {"resultsLimitedBy": "finishedMax", "keysReachBack": 86_400})
    await_fields(lambda: get(cluster, "/queues/reports"), {"resultsLimitedBy": "keepAge", "resultsReachBack": 30 * 86_400})

    assert "give up 10 finished tasks" in cluster.run("center", "set", "--finished-max", 11)[2]
    await_fields(lambda: get(cluster, "/center"), {"finishedKept": 11, "finishedMax": 11})
    assert cluster.baton("task", "result", report) == "result\n"


def test_a_dead_task_expires_in_an_idle_cluster_once_it_holds_no_ordering_key(cluster):
    cluster.baton("queue", "set", "mail", "--on-dead", "hold", "--max-attempts", 1)
    holder = cluster.baton("produce", "-q", "mail", "--order-key", "ann", stdin="x\n").strip()
    plain, = cluster.produce("mail", ["x"])
    cluster.consume("mail", 2, "--exec", "exit 1", code=None)
    assert "at most 2 dead tasks" in cluster.run("queue", "set", "mail", "--discard-dead-after", "1s")[2]
    await_fields(lambda: cluster.task(plain), {"state": "cancelled"})
    assert cluster.rows("task", "history", plain)[-1]["cause"] == "dead_too_long"
    cluster.baton("task", "payload", plain, code=3)
    assert cluster.task(holder)["state"] == "dead"

    cluster.baton("queue", "set", "mail", "--on-dead", "release")
    await_fields(lambda: show(cluster, "mail"), {"dead": 0, "cancelled": 2})
