"""When the leader goes, clients only wait: claims, keys, cursors and delays go on."""
import json
import time
from datetime import datetime, timedelta, timezone
from pathlib import Path

import pytest

from tests.harness.cluster import Cluster
from tests.harness.daemon import Center
from tests.harness.load import Load
from tests.harness.rest import ask, failed_checks, metrics, post
from tests.harness.waiting import PATIENCE, await_condition
from tests.harness.worker import Worker
from tests.integration.centers.machine import own_machine
from tests.integration.releases.directories import answer
from tests.integration.restart.claiming import claim, complete


@pytest.mark.cluster(centers=3, managers=1)
def test_claims_keys_and_cursors_outlive_a_leader_that_is_killed_paused_or_stopped(cluster):
    door, tokens = cluster.managers[0].http, []
    cluster.produce("session", ["x"])
    worker = Worker(cluster, "session", "-n", 1, command="until [ -e {ended} ]; do sleep 0.1; done").await_begun()
    with Load(cluster) as load:
        for end in (Center.kill, Center.pause, Center.terminate):
            request = {"queue": "q", "requestId": end.__name__}
            post(door, "/tasks", request)
            task, token = claim(cluster, "q")
            tokens.append(token)
            before = cluster.rows("events", "--task", task)
            leader, term = cluster.group.leader(), cluster.group.term()

            end(leader)

            # The first request meets the election, and is not repeated.
            again = post(door, "/tasks", request)
            assert (again["taskId"], again["duplicate"]) == (str(task), True)
            assert complete(cluster, task, token) == 200
            after = cluster.rows("events", "--task", task, "--from", before[0]["cursor"])
            assert (after[:-1], after[-1]["to"]) == (before[1:], "done")
            assert cluster.group.term() > term
            assert end is not Center.terminate or "handing over" in leader.said(), leader.said()
            load.await_progress()
            if leader.paused:
                leader.resume()
            cluster.start()
    assert tokens == sorted(set(tokens))
    worker.ended.touch()
    assert [(row["attempt"], row["outcome"]) for row in worker.finish(0)[0]] == [(1, "done")]


@pytest.mark.cluster(centers=3, managers=1)
def test_the_next_leader_hands_out_the_notices_of_dead_tasks_that_were_not_confirmed(cluster):
    door = cluster.managers[0].http

    def take(**fields: object) -> list[str]:
        return [notice["taskId"] for notice in post(door, "/dead/notices", {"queues": ["q"], **fields})["notices"]]

    confirmed, taken, waiting = (post(door, "/tasks", {"queue": "q"})["taskId"] for _ in range(3))
    for task in (confirmed, taken, waiting):
        post(door, f"/tasks/{task}/kill", {})
    assert take() + take(done=confirmed) == [confirmed, taken]
    cluster.group.leader().kill()
    assert take() + take() + take() == [taken, waiting]


@pytest.mark.cluster(centers=3, managers=1)
def test_a_manager_remembers_the_centers_and_takes_plain_tasks_without_a_majority(cluster):
    manager, first = cluster.managers[0], cluster.center
    tasks = cluster.produce("q", ["before"])
    manager.kill()
    first.kill()  # the only one in its --center
    manager.start()
    cluster.await_up()

    leader = cluster.group.leader()
    cluster.group.followers()[0].kill()
    await_condition(lambda: "quorum" in failed_checks(leader) and "center" in failed_checks(manager), PATIENCE, "none is ready")
    found = metrics(leader.http)
    assert (found["baton_center_leader"], "baton_tasks_created_total" in found) == (0, False)
    tasks += cluster.produce("q", ["meanwhile"])
    for words in ("ls", "status", f"add c1 {first.address}", "remove c4", "transfer", "can-stop c1"):
        cluster.baton("center", *words.split(), "--timeout", "100ms", code=5)

    first.start()
    assert [row["id"] for row in cluster.consume("q", 2)] == tasks


@pytest.mark.slow
@pytest.mark.cluster(centers=3, managers=1)
def test_without_a_majority_requests_that_need_the_ledger_end_as_unavailable(cluster):
    cluster.produce("q", ["x"])
    for center in cluster.group.followers():
        center.pause()
    for path, body in (("/queues/q/claims", {}), ("/centers", None)):
        status, text = ask(cluster.managers[0].http, "/api/v1" + path, body)
        assert (status, json.loads(text)["code"]) == (503, "unavailable")
    cluster.baton("produce", "-q", "q", "--key", "k", "--timeout", "1s", stdin="x", code=5)
    for center in cluster.centers:
        center.resume()
    cluster.await_up()


def test_clocks_that_are_an_hour_apart_end_no_delay_early_and_stretch_none():
    def variables_of(folder: Path, name: str) -> dict[str, str]:
        return own_machine(folder, name, {"c2": 3600, "c3": -3600}.get(name, 0))

    # Absolute times follow the median clock, so two managers outvote the leader.
    with Cluster(centers=3, managers=2, variables_of=variables_of) as cluster:
        began, due = time.monotonic(), datetime.now(timezone.utc) + timedelta(minutes=30)
        tasks = [post(cluster.managers[0].http, "/tasks", {"queue": "later", **when})["taskId"]
                 for when in ({"delay": "30m"}, {"runAt": due.isoformat()})]

        def check_waiting() -> None:
            cluster.await_up()
            rows = cluster.rows("task", "ls", "-q", "later")
            assert sorted((row["id"], row["state"]) for row in rows) == [(task, "delayed") for task in sorted(tasks)]
            for row in rows:
                assert 1800 - (time.monotonic() - began) - 1 <= row["ready_in_ms"] / 1000 <= 1801, row

        for name in ("c2", "c3"):
            cluster.baton("center", "transfer", name)
            check_waiting()
        short = time.monotonic()
        cluster.baton("produce", "-q", "soon", "--delay", "1s", stdin="x\n")
        cluster.group.leader().kill()
        cluster.consume("soon", 1)
        assert time.monotonic() - short >= 1
        check_waiting()

        # The next leader has restarted since it heard from the last, whose clock is an hour or two behind its own.
        cluster.start()
        cluster.baton("center", "transfer", "c3")
        for center in cluster.centers:
            center.kill()
        for center in cluster.centers[:2]:
            center.arguments.append("--trust-tail")  # A kill may have torn a write.
            center.start()
        check_waiting()
        assert answer(cluster, "center", "status")["audit_violations"] == 0


@pytest.mark.slow
@pytest.mark.cluster(centers=3, variables_of=lambda folder, name: own_machine(folder, name, 3600 * (name in ("c2", "m2"))))
def test_a_machine_whose_clock_is_wrong_does_not_set_the_calendar_when_it_takes_the_lead(cluster):
    due = datetime.now(timezone.utc) + timedelta(minutes=30)
    post(cluster.managers[0].http, "/tasks", {"queue": "later", "runAt": due.isoformat()})
    with Load(cluster) as load:
        for name in ("c2", "c1") * 8:
            cluster.baton("center", "transfer", name)
            load.await_progress(100)
    assert [row["state"] for row in cluster.rows("task", "ls", "-q", "later")] == ["delayed"]


@pytest.mark.slow
@pytest.mark.cluster(centers=3, managers=1)
def test_failures_of_an_earlier_lead_do_not_return(cluster):
    first = cluster.group.leader()
    cluster.produce("q", ["x"])
    task, token = claim(cluster, "q")
    post(cluster.managers[0].http, f"/tasks/{task}/claims/{token}/fail", {})
    assert cluster.queue("q")["failures_in_a_row"] == 1
    cluster.baton("center", "transfer")
    cluster.consume("q", 1)
    cluster.baton("center", "transfer", first.name)
    assert cluster.queue("q")["failures_in_a_row"] == 0


@pytest.mark.cluster(centers=3, managers=1)
def test_the_charts_outlast_an_election(cluster):
    cluster.produce("q", ["x"] * 3)
    cluster.consume("q", 2)
    cluster.baton("center", "transfer")
    past = json.loads(ask(cluster.managers[0].http, "/api/v1/past")[1])
    assert (sum(past["created"]), sum(past["done"])) == (3, 2)


@pytest.mark.slow
@pytest.mark.cluster(centers=3, managers=1)
def test_after_a_minute_every_door_of_the_next_leader_shows_which_queues_have_stopped(cluster):
    door = cluster.managers[0].http
    for queue in ("long", "forgotten", "polled", "given-back"):
        cluster.produce(queue, ["x"])
    Worker(cluster, "long", "-q", "second", command="until [ -e {ended} ]; do sleep 0.1; done").await_begun()
    cluster.produce("second", ["x"])
    cluster.baton("queue", "set", "held-up", "--on-dead", "hold")
    holder, _ = cluster.baton("produce", "-q", "held-up", "--order-key", "k", stdin="1\n2\n").split()
    cluster.baton("task", "kill", holder)
    cluster.baton("center", "transfer")

    def has_stalled() -> bool:
        cluster.produce("polled", ["x"])
        cluster.consume("polled", 1)
        task, token = claim(cluster, "given-back")
        post(door, f"/tasks/{task}/claims/{token}/release", {})
        return "flow" in cluster.queue("held-up")

    await_condition(has_stalled, 60 + PATIENCE, "a minute has passed")
    flows = {"long": "busy", "second": "busy", "polled": "flowing"} | dict.fromkeys(("forgotten", "given-back", "held-up"), "stopped")
    assert {row["name"]: row.get("flow", "flowing") for row in cluster.rows("queue", "ls")} == flows
    queues = {queue["name"]: queue for queue in json.loads(ask(door, "/api/v1/queues")[1])["queues"]}
    assert {name: queue["flow"] for name, queue in queues.items()} == flows
    assert f"task {holder}, which is dead" in queues["held-up"]["stalled"]["reason"] and queues["given-back"]["failuresInARow"] > 0
    scraped = metrics(cluster.group.leader().http)
    for name, flow in flows.items():
        assert (scraped[f'baton_queue_stalled_seconds{{queue="{name}"}}'] >= 60) == (flow == "stopped")


@pytest.mark.cluster(centers=1, managers=1)
def test_a_manager_knows_an_added_center_before_that_can_lead(cluster):
    for center in [cluster.new_center(name).start() for name in ("c2", "c3")]:
        cluster.baton("center", "add", center.name, center.address)
    center.await_said("voters=c1,c2,c3")
    cluster.center.kill()
    cluster.group.leader()
