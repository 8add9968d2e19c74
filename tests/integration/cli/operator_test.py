"""Tests output for operators: accurate dry runs, the attempts of dead tasks, and unknown names."""
import json
import signal
import subprocess

import pytest

from tests.harness.paths import BIN
from tests.harness.waiting import await_condition
from tests.harness.worker import Worker

pytestmark = pytest.mark.cluster(managers=2, shared=True)


def await_state(cluster, task, state):
    return await_condition(lambda: (page := cluster.task(task))["state"] == state and page, 30, f"{task} is {state}")


def dry_run(cluster, verb, task, *flags):
    """Returns a dry run's report on one task, and its exit code."""
    code, out, _ = cluster.run(*verb, task, *flags, "--dry-run", "-o", "jsonl")
    return json.loads(out), code


def expect_word_kept(cluster, verb, task, code):
    """Checks that a dry run predicts the outcome of the real command."""
    row, foreseen = dry_run(cluster, verb, task)
    assert row["outcome"] == "would be refused" if code else row["outcome"].startswith("would be "), row
    assert (verb, foreseen, cluster.run(*verb, task)[0]) == (verb, code, code)
    return row


def test_a_dead_task_tells_each_attempt_and_its_last_error(cluster):
    cluster.baton("queue", "set", "cut", "--max-expiries", 1, "--backoff", "0ms..0ms")
    task, = cluster.produce("cut", ["x"])
    cluster.consume("cut", 1, "--exec", "exit 7")
    worker = Worker(cluster, "cut", "--lease", "3s", command="exec sleep 1000").await_begun()
    worker.signal(signal.SIGKILL)
    worker.finish(-signal.SIGKILL)
    await_state(cluster, task, "dead")
    page = json.loads(cluster.baton("dead", "show", task, "-o", "json"))
    assert [(row["attempt"], row["outcome"], row["reason"]) for row in page["attempts"]] == [
        (1, "failed", "exit code 7"), (2, "expired", None)]
    assert page["last_error"] == "exit code 7"
    assert page["cause"] == "expiries_spent" and page["died"], page
    for row in page["attempts"]:
        assert row["consumer"] and row["began"] <= row["ended"], row
    table = cluster.baton("dead", "show", task)
    assert "exit code 7" in table and "expired" in table and page["attempts"][1]["consumer"] in table, table
    assert cluster.rows("center", "status")[0]["tasks_dead"] >= 1


def test_a_dry_run_of_complete_and_resume_keeps_its_word(cluster):
    first, = cluster.produce("first", ["x"])
    after, = cluster.baton("produce", "-q", "second", "--after", first, stdin="x\n").split()
    waits, = cluster.baton("produce", "-q", "second", "--after", first, "--on-failed", "wait", stdin="x\n").split()
    await_state(cluster, waits, "blocked")
    assert cluster.rows("center", "status")[0]["tasks_blocked"] >= 2
    expect_word_kept(cluster, ["task", "complete"], after, 4)
    expect_word_kept(cluster, ["task", "resume"], waits, 4)
    cluster.baton("task", "cancel", first)
    await_condition(lambda: cluster.rows("task", "explain", waits)[0]["because"] == "decision", 30, "it waits for a person")
    expect_word_kept(cluster, ["task", "complete"], waits, 4)
    expect_word_kept(cluster, ["task", "resume"], waits, 0)


def parents(cluster, queue, flags=(), children="children"):
    """Makes acked parents that each wait for one child."""
    parent, = cluster.baton("produce", "-q", queue, *flags, stdin="x\n").split()
    cluster.consume(queue, 1, "--exec", f"echo x | {BIN}/baton produce -q {children} --child > /dev/null")
    await_state(cluster, parent, "blocked")
    return parent


def test_parents_that_wait_are_not_purged_and_not_counted(cluster):
    parent = parents(cluster, "books")
    waiting, = cluster.produce("books", ["waits"])
    await_state(cluster, waiting, "ready")
    assert json.loads(cluster.baton("queue", "purge", "books", "--dry-run", "-o", "json"))["would_be_cancelled"] == 1
    assert json.loads(cluster.baton("queue", "purge", "books", "--yes", "-o", "json"))["cancelled"] == 1
    assert cluster.task(parent)["state"] == "blocked"
    row, code = dry_run(cluster, ["task", "resume"], parent)
    assert (code, row["state"]) == (4, "blocked")
    expect_word_kept(cluster, ["task", "complete"], parent, 0)


def test_a_dry_run_of_redrive_knows_why_the_task_is_dead(cluster):
    cluster.baton("queue", "set", "failing", "--max-attempts", 1)
    parent = parents(cluster, "families", children="failing")
    child, = [row["id"] for row in cluster.consume("failing", 1, "--exec", "exit 3")]
    await_state(cluster, parent, "dead")
    row = expect_word_kept(cluster, ["dead", "redrive"], parent, 4)
    assert "its children" in row["message"], row
    expect_word_kept(cluster, ["dead", "redrive"], child, 0)


def test_a_dry_run_of_retry_keeps_its_word(cluster):
    cluster.baton("queue", "set", "kept", "--keep", "all")
    kept, = cluster.produce("kept", ["x"])
    gone, = cluster.produce("gone", ["x"])
    for queue in ("kept", "gone"):
        cluster.consume(queue, 1)
    waits, = cluster.produce("kept", ["y"])
    await_state(cluster, waits, "ready")
    for task, code in ((kept, 0), (gone, 3), (waits, 4)):
        expect_word_kept(cluster, ["task", "retry"], task, code)
    row, _ = dry_run(cluster, ["task", "retry"], kept, "-q", "elsewhere")
    assert (row["queue"], row["id"]) == ("elsewhere", None)


def test_what_is_forgotten_is_refused_as_a_dry_run_says(cluster):
    cluster.baton("queue", "set", "forgets", "--keep", "none")
    task, = cluster.produce("forgets", ["x"])
    await_state(cluster, task, "ready")
    cluster.baton("task", "cancel", task)
    assert cluster.task(task)["state"] == "cancelled"  # the center remembers how it ended, and nothing else
    for verb in ("cancel", "kill", "resume", "complete"):
        row = expect_word_kept(cluster, ["task", verb], task, 4)
        assert "nothing of it is kept" in row["message"], row


def test_a_decision_that_lets_a_parent_wait_on_is_in_its_history(cluster):
    cluster.baton("queue", "set", "broken", "--max-attempts", 1)
    parent = parents(cluster, "waiting", ["--on-failed", "wait"], children="broken")
    cluster.consume("broken", 1, "--exec", "exit 3")
    await_condition(lambda: cluster.rows("task", "explain", parent)[0]["because"] == "decision", 30, "it waits for a person")
    cluster.baton("task", "resume", parent, "--reason", "BOB")
    events = [(row["cause"], row["reason"]) for row in cluster.rows("task", "history", parent)]
    assert events[-2:] == [("resumed", "BOB"), ("children_done", None)]


def test_a_task_that_does_not_exist_is_not_found_at_any_manager(cluster):
    task, = cluster.produce("there", ["x"], managers=cluster.managers[0].address)
    missing = int(task) + 5000
    for manager in cluster.managers:
        code, out, err = cluster.run("task", "cancel", str(missing), "--timeout", "20s", managers=manager.address)
        assert code == 3 and "does not exist" in out, (code, out, err)


def test_a_name_that_nobody_used_is_said_to_be_none_and_makes_no_queue(cluster):
    for words in (["queue", "pause"], ["queue", "resume"], ["dead", "ls", "-q"], ["dead", "redrive", "--yes", "-q"],
                  ["dead", "purge", "--yes", "-q"], ["task", "ls", "-q"]):
        code, out, err = cluster.run(*words, "typo")
        assert (words, code, out) == (words, 3, "")
        assert "no queue 'typo'" in err, err
    assert cluster.queue("typo") is None
    cluster.baton("queue", "pause", "early", "--create")
    assert cluster.queue("early")["paused"] is True
    cluster.baton("queue", "resume", "early")
    assert cluster.rows("task", "ls", "-q", "early") == []


def test_settings_are_judged_by_what_holds_and_a_time_pauses(cluster):
    cluster.baton("queue", "set", "settings", "--backoff-max", "1h")
    cluster.baton("queue", "set", "settings", "--backoff-min", "10m", "--ordered", "1")
    code, _, err = cluster.run("queue", "set", "settings", "--backoff-max", "1m")
    assert code == 2 and "backoff" in err, err
    cluster.baton("queue", "set", "settings", "--paused-until", "+2s")
    assert cluster.queue("settings")["paused"] is True
    await_condition(lambda: not cluster.queue("settings")["paused"], 30, "the pause ends by itself")


def test_an_interrupted_bulk_command_tells_what_it_did(cluster):
    tasks = cluster.produce("bulk", [str(number) for number in range(16)])
    killing = subprocess.Popen(cluster.command("task", "kill", "-", "--yes", "-o", "table"),
                               stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    for piece in (tasks[:15], tasks[15:]):
        killing.stdin.write("".join(f"{task}\n" for task in piece))
        killing.stdin.flush()
        for task in piece:
            await_state(cluster, task, "dead")
    killing.send_signal(signal.SIGINT)
    assert killing.wait(30) == 130  # its input has not ended
    out, err = killing.communicate()
    # The second batch was sent after the first was answered, and may still be unanswered.
    rows = out.splitlines()[1:]
    assert len(rows) in (15, 16) and all(task in row for task, row in zip(tasks, rows)), out
    assert f"interrupted: {len(rows)} killed, 0 refused" in err, err


def test_tasks_of_all_states_are_listed(cluster):
    cluster.baton("queue", "set", "mixed", "--keep", "all", "--max-attempts", 1)
    done, dead = cluster.produce("mixed", ["0", "1"])
    cluster.consume("mixed", 2, "--exec", "read code; exit $code")
    later, = cluster.baton("produce", "-q", "mixed", "--delay", "1h", stdin="x\n").split()
    ready, = cluster.produce("mixed", ["x"])
    await_state(cluster, ready, "ready")
    wanted = {done: "done", dead: "dead", later: "delayed", ready: "ready"}
    assert {row["id"]: row["state"] for row in cluster.rows("task", "ls", "-q", "mixed")} == wanted
    assert [row["id"] for row in cluster.rows("task", "ls", "-q", "mixed", "--state", "done")] == [done]
    code, out, err = cluster.run("task", "history", done, "--limit", 2, "-o", "jsonl")
    assert (code, len(out.splitlines())) == (0, 2)
    assert "there is more" in err, err


def test_with_one_manager_away_nobody_is_told_to_start_a_cluster(cluster):
    task, = cluster.produce("away", ["x"], managers=cluster.managers[1].address)
    await_state(cluster, task, "ready")
    cluster.managers[1].kill()
    code, _, err = cluster.run("task", "payload", task, "--timeout", "1s")
    assert code == 5 and "baton dev" not in err, (code, err)
    cluster.managers[1].start()
