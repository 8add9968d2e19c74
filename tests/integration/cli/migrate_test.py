"""Tests `baton task migrate` and `baton agent ls|drain|overload|recover` with real agents."""
import shlex
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from tests.harness.cluster import Cluster
from tests.harness.scripted_agents import SAVES_WHEN_ALLOWED, running_agent
from tests.harness.terminal import Terminal
from tests.harness.waiting import await_condition

pytestmark = pytest.mark.cluster(managers=2, shared=True)


@pytest.fixture(scope="module", autouse=True)
def agents(shared_cluster):
    with running_agent(shared_cluster, "worker-1", "jobs"), running_agent(shared_cluster, "worker-2", "jobs"):
        yield


def refusal(cluster: Cluster, code: int, *arguments: str) -> str:
    done = subprocess.run(cluster.command(*arguments), input="", capture_output=True, text=True, timeout=120, check=False)
    assert (done.returncode, done.stdout) == (code, ""), done
    return done.stderr


def statuses(cluster: Cluster, task: str) -> list[tuple[str, str]]:
    return [(event["cause"], event["status"]) for event in cluster.rows("events", "--task", task) if "status" in event]


@contextmanager
def running_task(cluster: Cluster, file: str) -> Iterator[tuple[str, str, str]]:
    """Yields the task, its agent and the other agent. The task saves only if `file` exists in the test's folder."""
    script = cluster.folder / "task.sh"
    script.write_text(SAVES_WHEN_ALLOWED.format(file=cluster.folder / file))
    task, = cluster.baton("produce", "-q", "jobs", "--type", "SHELL", stdin=f". '{script}'\n").split()
    try:
        await_condition(lambda: "progress" in cluster.task(task), 60, "the task runs")
        holder = cluster.task(task)["consumer"]
        yield task, holder, "worker-2" if holder == "worker-1" else "worker-1"
    finally:
        cluster.baton("task", "cancel", task)


def test_agents_are_listed_drained_overloaded_and_recovered(cluster):
    table = [line.split()[:4] for line in cluster.baton("agent", "ls").splitlines()]
    assert table == [["NAME", "STATE", "RUNNING", "SLOTS"], ["worker-1", "idle", "0", "2"], ["worker-2", "idle", "0", "2"]], table
    assert cluster.baton("agent", "overload", "worker-1").startswith("worker-1 is overloaded")
    assert cluster.rows("agent", "drain", "worker-1")[0]["state"] == "draining"
    assert cluster.baton("agent", "recover", "worker-1") == "worker-1 is idle and takes tasks\n"
    assert "did you mean 'worker-1'" in refusal(cluster, 3, "agent", "drain", "wroker-1")
    assert "may only have" in refusal(cluster, 2, "agent", "drain", "worker 1")
    causes = [event["cause"] for event in cluster.rows("events") if (event["kind"], event["consumer"]) == ("agent", "worker-1")]
    assert causes == ["up", "overloaded", "draining", "recovered"], causes
    assert "running=0 free_slots=2" in cluster.baton("events", "--heartbeats")
    beats = cluster.rows("events", "--stream", "heartbeat")
    assert {event["kind"] for event in beats} == {"agent"} and {"up", "heartbeat"} <= {event["cause"] for event in beats}
    assert "dispatch, status, heartbeat and log" in refusal(cluster, 2, "events", "--stream", "all")


def test_a_task_migrates_with_its_checkpoint(cluster):
    with running_task(cluster, "task.sh") as (task, holder, other):
        assert "STATUS" not in cluster.baton("task", "ls", "-q", "jobs")
        assert "runs the task already" in refusal(cluster, 4, "task", "migrate", task, "--to", holder)
        assert "no agent 'nobody'" in refusal(cluster, 4, "task", "migrate", task, "--to", "nobody")
        said = cluster.baton("task", "migrate", task, "--wait", "60s")
        assert said == f"task {task} migrated from {holder} to {other} and runs from its last checkpoint\n", said
        grants = [row for row in cluster.rows("task", "history", task) if row["cause"] == "granted"]
        assert [(row["consumer"], row.get("from_checkpoint")) for row in grants] == [(holder, None), (other, True)], grants
        assert "FROM_CHECKPOINT" in cluster.baton("task", "history", task)
        assert statuses(cluster, task) == [("migration_asked", "MIGRATING"), ("migrated", "MIGRATING")]
        assert [row["consumer"] for row in cluster.rows("events", "--stream", "dispatch", "--task", task)] == [holder, other]
    assert "is cancelled" in refusal(cluster, 4, "task", "migrate", task)
    refusal(cluster, 3, "task", "migrate", str(int(task) + 1000))


def test_without_a_terminal_a_silent_holder_leads_to_both_commands(cluster):
    with running_task(cluster, "never") as (task, holder, other):
        said = refusal(cluster, 6, "task", "migrate", task, "--to", other, "--wait", "100ms")
        assert all(f"`baton task migrate {task} --to {other} {flag}`" in said for flag in ("--now", "--wait 1m")), said
        assert {"state": "claimed", "status": "MIGRATING", "migrating_to": other}.items() <= cluster.task(task).items()
        row = cluster.baton("task", "ls", "-q", "jobs", "--state", "claimed").splitlines()[1].split()
        assert (row[1], row[-1]) == ("claimed", "MIGRATING"), row
        moved, = cluster.rows("task", "migrate", task, "--now")
        assert {"from": holder, "consumer": other, "failures": 0, "expiries": 0}.items() <= moved.items(), moved
        assert statuses(cluster, task)[-1] == ("migration_forced", "MIGRATING")


def test_a_terminal_asks_whether_to_wait_or_to_move(cluster):
    with running_task(cluster, "never") as (task, holder, other), Terminal() as terminal:
        terminal.type(shlex.join(cluster.command("task", "migrate", task, "--wait", "100ms")))
        for answer in ("w", "maybe", " Move "):
            terminal.await_text("[W/m/q] ")
            assert cluster.task(task)["consumer"] == holder
            terminal.type(answer)
        terminal.await_text(f"migrated from {holder} to {other} and runs from the beginning")


def test_the_task_of_a_lost_agent_is_recovering(cluster):
    with running_agent(cluster, "lone", "lonely") as agent:
        task, = cluster.baton("produce", "-q", "lonely", "--type", "SHELL", stdin="sleep 60\n").split()
        await_condition(lambda: cluster.task(task)["state"] == "claimed", 60, "the task runs")
        agent.kill()
    await_condition(lambda: cluster.task(task).get("status") == "RECOVERING", 60, "the lease expires")
    assert cluster.task(task)["state"] == "ready"
    assert statuses(cluster, task) == [("expired", "RECOVERING")]
    assert [step.get("status") for step in cluster.rows("task", "history", task)] == [None, None, "RECOVERING"]
    await_condition(lambda: cluster.rows("agent", "ls")[0]["state"] == "offline", 60, "the agent is offline")
