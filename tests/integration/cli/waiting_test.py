"""A command that waits for a task says on standard error what the task waits for."""
import pytest

from tests.harness.terminal import Terminal

pytestmark = pytest.mark.cluster(managers=1, shared=True)


def paused_task(cluster, queue):
    cluster.baton("queue", "pause", queue, "--create")
    return cluster.produce(queue, ["x"])[0]


def test_a_wait_that_times_out_says_what_the_task_waits_for(cluster):
    task = paused_task(cluster, "one")
    code, out, err = cluster.run("task", "wait", task, "--timeout", "1s")
    assert (code, out) == (6, f"{task}\tunfinished\t\n")
    assert err.startswith(f"gave up waiting for task {task}: queue 'one' is paused") and err.count("\n") == 1, err


def test_only_the_first_of_many_unfinished_tasks_are_explained(cluster):
    produced = cluster.run("produce", "-q", "many", "--wait", "0s", stdin="x\n" * 600)
    awaited = cluster.run("task", "wait", "-", "--timeout", "100ms", stdin=produced[1])
    for code, out, err in produced, awaited:
        assert (code, out.count("\tunfinished\t\n")) == (6, 600)
        assert err.count("gave up waiting for task") == 3 and err.count("\n") == 4, err
        assert "gave up waiting for 597 more" in err


@pytest.mark.cluster(managers=1)
def test_a_wait_that_times_out_says_that_the_center_does_not_answer(cluster):
    task, = cluster.produce("q", ["x"])
    cluster.center.pause()
    code, out, err = cluster.run("task", "wait", task, "--timeout", "1s")
    cluster.center.resume()
    assert (code, out) == (6, f"{task}\tunfinished\t\n")
    assert f"task {task}: the center cannot be asked about it (" in err


@pytest.mark.cluster(managers=1, tls=True)
def test_a_user_who_may_not_look_is_not_told_of_trouble_with_the_center(cluster):
    cluster.security.add_user("shop", "produce:q")
    said = cluster.security.run_as("shop", "produce", "-q", "q", "--wait", "0s", stdin="x\n", code=6)
    assert "gave up waiting for task" in said and "center" not in said, said


def test_on_a_terminal_a_long_wait_is_explained_before_its_end(cluster):
    task = paused_task(cluster, "watched")
    with Terminal(cluster.command("task", "wait", task)) as terminal:
        terminal.await_text(f"waiting for task {task}: queue 'watched' is paused")
        cluster.baton("task", "cancel", task)
        terminal.await_text(f"{task}\tcancelled")


def test_on_a_terminal_a_consumer_and_the_reader_of_a_log_name_a_paused_queue(cluster):
    task = paused_task(cluster, "idle")
    with Terminal(cluster.command("task", "logs", task, "-f")) as logs, \
            Terminal(cluster.command("consume", "-q", "absent", "-q", "idle")) as consume:
        logs.await_text(f"waiting for task {task}: queue 'idle' is paused")
        assert consume.await_text("waiting: queue 'idle' is paused") == ""
