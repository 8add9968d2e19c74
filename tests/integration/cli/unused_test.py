"""Confirmed changes are visible to the next query, and unused keys, tasks and queues can be
removed."""
import json
import subprocess

import pytest

from tests.harness.cluster import Cluster
from tests.harness.waiting import await_condition
from tests.integration.releases.directories import DIRECTORIES, opened

pytestmark = pytest.mark.cluster(shared=True)


def produce(cluster: Cluster, queue: str, key: str, payload: str = "x") -> str:
    return cluster.baton("produce", "-q", queue, "--key", key, stdin=payload + "\n").strip()


def test_what_was_confirmed_at_one_manager_is_known_at_another_at_once(cluster):
    for number in range(20):
        queue = f"told{number}"
        cluster.produce(queue, ["a", "b", "c"], managers=cluster.addresses(0))
        other = cluster.addresses(1)
        if number % 2:
            listed = cluster.baton("task", "ls", "-q", queue, "-o", "jsonl", managers=other).splitlines()
            assert len(listed) == 3
        purged = json.loads(cluster.baton("queue", "purge", queue, "--yes", "-o", "json", managers=other))
        assert purged["cancelled"] == 3


def test_the_key_of_a_failed_task_is_free_where_the_queue_says_so(cluster):
    first = produce(cluster, "keys", "k")
    cluster.baton("task", "cancel", first)
    assert produce(cluster, "keys", "k") == first
    cluster.baton("queue", "set", "keys", "--failed-keys", "free")
    second = produce(cluster, "keys", "k", "other")
    assert second != first, "the key still names the cancelled task"
    assert produce(cluster, "keys", "k", "other") == second


def test_a_redriven_task_counts_its_attempts_anew_for_everybody(cluster):
    cluster.baton("queue", "set", "again", "--max-attempts", 2, "--backoff", "0ms..0ms")
    task, = cluster.produce("again", ["x"])
    cluster.consume("again", 2, "--exec", "exit 7")
    cluster.baton("dead", "redrive", task)
    row, = cluster.consume("again", 1, "--exec", "echo $BATON_ATTEMPT; exit 7")
    assert row["attempt"] == 1
    assert cluster.rows("task", "show", task)[0]["attempt"] == 1
    attempts = [event["attempt"] for event in cluster.rows("task", "history", task) if event["cause"] == "granted"]
    assert attempts == [1, 2, 1]


def test_a_queue_is_removed_when_nothing_is_in_it(cluster):
    assert cluster.run("queue", "remove", "gone", "--yes")[0] == 3
    assert json.loads(cluster.run("queue", "remove", "gone", "--yes", "--if-exists", "-o", "json")[1]) == {
        "name": "gone", "removed": False}
    cluster.baton("queue", "set", "gone", "--max-attempts", 1, "--backoff", "0ms..0ms")
    task, = cluster.produce("gone", ["x"])
    code, _, err = cluster.run("queue", "remove", "gone", "--yes")
    assert code == 4 and "1 waiting task" in err, err
    cluster.consume("gone", 1, "--exec", "exit 1")
    code, _, err = cluster.run("queue", "remove", "gone", "--yes")
    assert code == 4 and "1 dead task" in err, err
    cluster.baton("dead", "purge", task)
    code, _, err = cluster.run("queue", "remove", "gone")
    assert code == 2 and "--yes" in err and "--dry-run" not in err, err
    assert "--dry-run" in cluster.run("queue", "purge", "gone")[2]
    await_condition(lambda: cluster.run("queue", "remove", "gone", "--yes")[0] == 0, 30, "the consumer's wait is over")
    cluster.center.restart()
    assert cluster.run("queue", "show", "gone")[0] == 3
    cluster.produce("gone", ["y"])
    queue = json.loads(cluster.baton("queue", "show", "gone", "-o", "json"))
    assert (queue["ready"], queue["created"], queue["settings"]["max_attempts"]) == (1, 1, 5)


@pytest.mark.cluster(managers=2)
def test_tasks_of_a_removed_manager_are_discarded(cluster):
    lost = cluster.produce("lost", ["a", "b", "c"], managers=cluster.addresses(0))
    dead, = cluster.produce("grave", ["x"], managers=cluster.addresses(0))
    cluster.baton("task", "kill", dead)
    kept = cluster.produce("lost", ["d"], managers=cluster.addresses(1))
    cluster.managers[0].kill()
    other = cluster.addresses(1)

    def remove() -> bool:
        command = cluster.command("manager", "remove", cluster.managers[0].name, managers=other)
        return subprocess.run(command, capture_output=True, timeout=60, check=False).returncode == 0

    await_condition(remove, 30, "the manager is down")
    for task, of_copy in ((lost[0], ("conflict", 4)), (dead, ("not_found", 3))):
        for verb, (code, status) in ((["payload"], ("data_loss", 1)), (["retry"], of_copy), (["retry", "--dry-run"], of_copy)):
            told = subprocess.run(cluster.command("task", *verb, task, "--timeout", "1h", managers=other),
                                  capture_output=True, text=True, timeout=60, check=False)  # None may wait.
            assert code in told.stdout + told.stderr and told.returncode == status, told
    assert "redriven" not in cluster.baton("task", "explain", dead, managers=other)
    foreseen = cluster.baton("task", "discard", "-q", "lost", "--dry-run", "-o", "jsonl", managers=other).splitlines()
    assert [json.loads(row)["outcome"] for row in foreseen] == ["would be dropped"] * 3
    cluster.baton("task", "discard", lost[0], managers=other)
    cluster.baton("task", "discard", "-q", "lost", "--yes", managers=other)
    queue = json.loads(cluster.baton("queue", "show", "lost", "-o", "json", managers=other))
    assert (queue["quarantined"], queue["ready"], queue["cancelled"]) == (0, len(kept), 3)


def test_no_new_queue_gets_a_name_that_urls_lack(cluster):
    for name in (".", ".."):
        for verb in (["produce", "-q", name], ["queue", "set", name, "--weight", 2], ["consume", "-q", name, "--wait", "5s"]):
            code, _, err = cluster.run(*verb, stdin="x\n")
            assert code == 2 and "no URL" in err, (verb, code, err)
        assert cluster.queue(name) is None
    cluster.produce("...", ["x"])
    with opened(DIRECTORIES / "0.2.0") as (old, _):
        old.baton("queue", "set", ".", "--weight", 2)  # Feature level 5 still allows it.
        old.baton("center", "finalize", "--yes")
        task, = old.produce(".", ["x"])
        assert old.consume(".", 1)[0]["id"] == task
