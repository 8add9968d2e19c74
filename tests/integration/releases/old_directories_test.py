"""Today's programs open a release's data directories, find the recorded state and finish the work."""
import json
from typing import Any

import pytest

from tests.harness.agent_process import AgentProcess
from tests.harness.cluster import Cluster
from tests.harness.rest import post
from tests.harness.waiting import await_condition
from tests.integration.releases.directories import (DIRECTORIES, Told, answer, check_queues_and_events, check_same, check_tasks, opened,
                                                    stop_and_check)
from tests.integration.releases.levels import VERSIONS

RECORDINGS = VERSIONS + [f"{later}-from-{earlier}{end}" for earlier, later in zip(VERSIONS, VERSIONS[1:]) for end in ("", "-finalized")]


def in_state(told: Told, *states: str) -> list[str]:
    return [task["show"]["id"] for task in told["tasks"] if task["show"]["state"] in states]


def of_queue(told: Told, queue: str) -> list[str]:
    return [task["show"]["id"] for task in told["tasks"] if task["show"]["queue"] == queue]


@pytest.mark.parametrize("recording", [pytest.param(name, marks=pytest.mark.smoke if name == VERSIONS[-1] else ()) for name in RECORDINGS])
def test_all_is_as_it_was_told(recording):
    with opened(DIRECTORIES / recording) as (cluster, told):
        check_tasks(cluster, told["tasks"])
        for kind, verb in (("center", "center status"), ("agents", "agent ls")):
            if kind in told:
                check_same(told[kind], cluster.rows(*verb.split()), verb)
        check_queues_and_events(cluster, told)


@pytest.mark.parametrize("recording", RECORDINGS)
def test_work_goes_on(recording):
    with opened(DIRECTORIES / recording) as (cluster, told):
        newest = max(int(event["token"] or 0) for task in told["tasks"] for event in task["history"])
        check_keys(cluster, told)
        decide(cluster, told)
        elsewhere = complete_bearer_claims(cluster, told) + finish_scripts(cluster, told)
        told["tasks"] = [task for task in told["tasks"] if task["show"]["id"] not in elsewhere]
        done = work_off(cluster)
        assert all(int(row["token"]) > newest for row in done.values()), "tokens grow"
        check_what_was_left(cluster, told, done)
        stop_and_check(cluster)


def check_keys(cluster: Cluster, told: Told) -> None:
    """Checks that a used key still names its task and is refused with another payload."""
    line = {"payload": "42 EUR", "key": "order-4711"}
    again = json.loads(cluster.baton("produce", "-q", "mail", "--json-lines", "-o", "jsonl", stdin=json.dumps(line)))
    assert again["duplicate"] and again["id"] in of_queue(told, "mail"), again
    cluster.baton("produce", "-q", "mail", "--json-lines", stdin=json.dumps({**line, "payload": "42000 EUR"}), code=4)


def decide(cluster: Cluster, told: Told) -> None:
    """Frees the tasks that wait for an operator or for a distant time."""
    cluster.baton("dead", "redrive", *in_state(told, "dead"), "--yes")
    cluster.baton("task", "resume", *in_state(told, "held"))
    cluster.baton("task", "cancel", *in_state(told, "delayed"), "--yes")
    cluster.baton("queue", "resume", "asleep")


def complete_bearer_claims(cluster: Cluster, told: Told) -> list[str]:
    return [post(cluster.managers[1].http, path + "/complete", {})["taskId"] for path in told.get("bearer_claims", [])]


def finish_scripts(cluster: Cluster, told: Told) -> list[str]:
    """An agent continues the tasks of lost agents from their checkpoints, and their logs get a second attempt."""
    tasks = sorted(set(of_queue(told, "scripts")) & set(in_state(told, "ready"))) + told.get("running", [])
    if tasks:
        with AgentProcess(cluster, "ada", "-q", "scripts", "--label", "gpu", "--label", "arm", "--allow", "shell"):
            ends = cluster.rows("task", "wait", *tasks, "--timeout", "100s")
        assert [end["result"] for end in ends] == ["half"] * len(tasks), ends
    for task in tasks:
        log = [(piece["attempt"], piece["text"]) for piece in cluster.rows("task", "logs", task)]
        assert log == [(1, "begun\n"), (2, "half")], log
    return tasks


def work_off(cluster: Cluster) -> dict[str, dict[str, Any]]:
    """Consumes all tasks, including those whose leases must first expire. Returns them by id."""
    done: dict[str, dict[str, Any]] = {}
    queues = [flag for queue in cluster.rows("queue", "ls", "--all") for flag in ("-q", queue["name"])]

    def finished() -> bool:
        echo = 'cat; cat "$BATON_CHECKPOINT_FILE" 2> /dev/null || true'
        rows = cluster.rows("consume", *queues, "--wait", "1s", "--exec", echo, code=None)
        done.update((row["id"], row) for row in rows)
        return all(row["ready"] + row["claimed"] + row["blocked"] == 0 for row in cluster.rows("queue", "ls", "--all"))
    await_condition(finished, 120, "all tasks are done")
    return done


def check_what_was_left(cluster: Cluster, told: Told, done: dict[str, dict[str, Any]]) -> None:
    waited = in_state(told, "ready", "claimed", "dead", "held") + told.get("unreported", [])
    assert set(waited) <= set(done), f"never came: {set(waited) - set(done)}"
    assert not set(in_state(told, "done", "cancelled", "quarantined")) & set(done), "what had ended ran again"
    for task in in_state(told, "claimed"):
        assert done[task]["attempt"] == 2 and done[task]["expiries"] == 1, done[task]
    for task in in_state(told, "pending"):  # the claim that spawned it has ended
        assert answer(cluster, "task", "show", task)["state"] == "void", task
    book, = of_queue(told, "books")
    assert done[book]["result"] == "a long bookpage 4", done[book]
    line = [int(done[task]["token"]) for task in of_queue(told, "line")]
    assert line == sorted(line), f"out of order: {line}"
