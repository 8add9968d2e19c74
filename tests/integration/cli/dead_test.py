"""A task whose command fails five times is dead, and can be seen. Slow: the backoffs are real time."""
import pytest


@pytest.mark.slow
@pytest.mark.cluster(managers=1)
def test_five_failures_make_a_task_dead(cluster):
    task, = cluster.produce("failing", ["x"])
    rows = cluster.consume("failing", 5, "--exec", "echo $BATON_ATTEMPT >&2; exit 7")
    assert [(row["id"], row["attempt"], row["outcome"]) for row in rows] == [
        (task, attempt, "nacked") for attempt in range(1, 6)], rows
    dead, = cluster.rows("task", "ls", "-q", "failing", "--state", "dead")
    assert (dead["id"], dead["failures"], dead["reason"]) == (task, 5, "exit code 7"), dead
    assert cluster.rows("task", "show", task)[0]["state"] == "dead"
    queue = cluster.queue("failing")
    assert [queue[state] for state in ("ready", "delayed", "claimed", "dead")] == [0, 0, 0, 1], queue
    cluster.baton("consume", "-q", "failing", "--wait", "500ms", code=6)
