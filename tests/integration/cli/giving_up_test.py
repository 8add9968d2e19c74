"""A command that gives up data says how much. It asks on a terminal, and scripts keep working."""
import pytest

from tests.harness.rest import claims, operate, submit
from tests.harness.terminal import Terminal

pytestmark = pytest.mark.cluster(managers=2, http=True, shared=True)


def said(cluster, words, code=0):
    exit_code, _, err = cluster.run(*words.split(), managers=cluster.managers[0].address)
    assert exit_code == code, f"{words}: exit {exit_code}: {err}"
    return err


def answer(cluster, words, reply):
    """Returns what the command says on a terminal before its question."""
    with Terminal(cluster.command(*words.split(), managers=cluster.managers[0].address)) as terminal:
        before = terminal.await_text("[y/N]")
        terminal.type(reply)
        assert terminal.process.wait(30) == (0 if reply == "y" else 1)
    return before


def finish(manager, queue, count, operation="complete", **fields):
    for _ in range(count):
        claim, = claims(manager, queue)
        assert operate(manager, claim, operation, **fields) < 300


@pytest.mark.parametrize("way", ["terminal", "script"])
def test_removing_a_manager_names_what_only_that_manager_stores(cluster, way):
    first = cluster.managers[0]
    leaving = cluster.add_manager(f"leaves-{way}")
    cluster.start()
    cluster.produce(f"waits-{way}", range(100), managers=leaving.address)
    cluster.produce(f"waits-{way}", range(7), managers=first.address)
    for _ in range(3):
        submit(leaving, f"ends-{way}")
    finish(first, f"ends-{way}", 2, "fail", dead=True)
    finish(first, f"ends-{way}", 1, result="stored at the other manager")
    submit(first, f"ends-{way}")
    finish(leaving, f"ends-{way}", 1, result="stored here")
    cluster.await_known(f"waits-{way}", 107)
    remove = f"manager remove {leaving.name}"
    assert "manager drain" in said(cluster, f"{remove} --dry-run", code=4)
    leaving.kill()
    cluster.managers.remove(leaving)
    cluster.await_down(leaving)

    loss = "gives up the only copy of 100 unfinished tasks, 2 dead tasks, 1 payload of finished tasks and 1 result"
    assert loss in said(cluster, f"{remove} --dry-run")
    assert loss in answer(cluster, remove, "n")
    assert cluster.queue(f"waits-{way}")["ready"] == 107
    assert loss in (answer(cluster, remove, "y") if way == "terminal" else said(cluster, remove))
    assert cluster.queue(f"waits-{way}")["quarantined"] == 100
    said(cluster, f"{remove} --dry-run", code=3)
    said(cluster, f"{remove} --yes", code=3)


def test_a_removal_counts_more_tasks_than_the_center_examines_in_one_step(cluster):
    first = cluster.managers[0]
    leaving = cluster.add_manager("large")
    cluster.start()
    cluster.baton("queue", "set", "large", "--keep", "all")
    cluster.produce("large", range(1200), managers=leaving.address)
    cluster.consume("large", 1200)
    cluster.produce("large", range(9000), managers=leaving.address)
    cluster.produce("others", range(700), managers=first.address)
    cluster.baton("queue", "set", "others", "--keep", "all")
    cluster.consume("others", 699)
    finish(leaving, "others", 1, result="stored here")
    cluster.await_known("large", 9000)
    leaving.kill()
    cluster.managers.remove(leaving)
    cluster.await_down(leaving)
    assert "of 9000 unfinished tasks, 1200 payloads of finished tasks and 1 result" in said(cluster, "manager remove large")


def test_removing_a_drained_manager_asks_nothing(cluster):
    leaving = cluster.add_manager("drained")
    cluster.start()
    submit(leaving, "moved")
    said(cluster, "manager drain drained --wait")
    assert "nothing would be given up" in said(cluster, "manager remove drained --dry-run")
    with Terminal(cluster.command("manager", "remove", "drained", managers=cluster.managers[0].address)) as terminal:
        assert "warning" not in terminal.await_text("is free")
    leaving.await_exit(0)
    cluster.managers.remove(leaving)


def test_purges_count_their_tasks_before_they_ask(cluster):
    manager = cluster.managers[0]
    cluster.produce("purged", range(9))
    finish(manager, "purged", 3, "fail", dead=True, reason="this")
    finish(manager, "purged", 1, "fail", dead=True, reason="that")
    assert "gives up 5 waiting tasks" in answer(cluster, "queue purge purged", "n")
    assert "gives up 4 dead tasks" in answer(cluster, "dead purge -q purged", "n")
    assert "gives up 2 dead tasks" in answer(cluster, "dead purge -q purged --limit 2", "n")
    assert "gives up 3 dead tasks" in answer(cluster, "dead purge -q purged --reason this", "y")
    assert "--yes" in said(cluster, "queue purge purged", code=2)
    assert (cluster.queue("purged")["ready"], cluster.queue("purged")["dead"]) == (5, 1)


def test_a_queue_names_the_finished_tasks_and_keys_that_it_would_drop(cluster):
    for number in range(5):
        submit(cluster.managers[0], "kept", requestId=f"key-{number}")
    cluster.consume("kept", 5, "--exec", "cat")
    assert "warning" not in said(cluster, "queue set kept --keep-count 5 --keep-age 2d")
    assert "gives up 3 finished tasks" in answer(cluster, "queue set kept --keep-count 2", "n")
    assert "at most 5 finished tasks" in said(cluster, "queue set kept --keep-age 1h --dry-run")
    assert "at most 4 idempotency keys" in said(cluster, "queue set kept --key-count 1 --dry-run")
    assert "gives up 1 finished task" in said(cluster, "queue set kept --keep-count 4")
    loss = "gives up 4 finished tasks and 5 idempotency keys"
    assert loss in said(cluster, "queue remove kept --dry-run")
    assert loss in answer(cluster, "queue remove kept", "n")
    said(cluster, "queue remove kept", code=2)
    assert loss in said(cluster, "queue remove kept --yes")
    said(cluster, "queue remove kept --dry-run --if-exists")
    said(cluster, "queue set kept --keep-count 1 --dry-run")
    said(cluster, "queue show kept", code=3)


def test_a_topic_names_the_events_and_tasks_that_it_would_drop(cluster):
    cluster.topics.run("create orders")
    cluster.topics.run("subscribe orders -q billing --ahead 2")
    cluster.topics.publish("orders", range(10))
    cluster.topics.await_subscription("orders", "billing", lag=8, unfinished=2)
    assert "gives up 8 events that the queue has not received" in answer(cluster, "topic unsubscribe orders -q billing", "n")
    assert "8 events that the queue has not received and 2 waiting tasks" in answer(
        cluster, "topic seek orders -q billing --to end --purge", "n")
    assert "gives up 5 events" in said(cluster, "topic seek orders -q billing --to -3 --dry-run")
    assert "nothing would be given up" in said(cluster, "topic seek orders -q billing --to first --dry-run")
    assert "gives up 3 events" in said(cluster, "topic seek orders -q billing --to 6")
    cluster.topics.await_subscription("orders", "billing", lag=5, unfinished=2)
    assert "gives up 10 events and 1 subscription" in answer(cluster, "topic remove orders", "n")
    assert "gives up 5 events" in said(cluster, "topic unsubscribe orders -q billing")
    assert "gives up 10 events" in said(cluster, "topic remove orders --yes")
    said(cluster, "topic remove orders --dry-run", code=3)
