"""Suspended tasks and rates over an upgrade, a fail-over and the loss of a machine."""
import json
import time
from concurrent.futures import ThreadPoolExecutor
from urllib.request import ProxyHandler, Request, build_opener

import pytest

from tests.harness.rest import ask, claims, metrics, new_claim, operate, post, submit
from tests.integration.centers.centers import start_on_data_of


def patch(address: str, queue: str, settings: object) -> object:
    request = Request(f"http://{address}/api/v1/queues/{queue}", json.dumps(settings).encode(), method="PATCH")
    with build_opener(ProxyHandler({})).open(request, timeout=60) as response:
        return json.load(response)["settings"]


@pytest.mark.cluster(centers=1, start=False)
def test_what_is_new_is_refused_until_the_upgrade_is_finalized(cluster):
    start_on_data_of(cluster, "0.3.0")
    door = cluster.door()
    settings = patch(door.http, "q", {"maxRate": "50/s"})
    assert patch(door.http, "q", settings) == settings
    claim = new_claim(door, "q")
    requests = ((f"/api/v1/tasks/{claim['taskId']}/signals/go", {}), ("/api/v1/tasks", {"latest": "k"}),
                ("/api/v1/tasks", {"awaited": True, "parent": claim["taskId"], "parentToken": claim["token"]}),
                (claim["url"] + "/checkpoint", {"checkpoint": "x", "step": True}), (claim["url"] + "/release", {"signal": "go"}))
    for path, body in requests:
        status, text = ask(door.http, path, body)
        assert status >= 400 and "finalize" in text, (path, status, text)
    for flag in ("--max-rate", "--max-rate-per-fair-key"):
        cluster.baton("queue", "set", "q", flag, "100/min", code=1)
    task, = submit(door, "script")
    cluster.consume("script", 1, "--exec", 'echo children > "$BATON_SUSPEND_FILE"', code=1)
    assert cluster.rows("task", "show", task)[0]["state"] != "done"

    cluster.baton("center", "finalize", "--yes")
    assert [ask(door.http, path, body)[0] for path, body in requests] == [200, 201, 201, 200, 200]
    assert patch(door.http, "q", settings) == settings


@pytest.mark.slow
@pytest.mark.cluster(centers=3, managers=1)
def test_rates_hold_over_a_fail_over_of_the_centers(cluster):
    door = cluster.door()
    rates = {"slow": {"maxRate": "1/h"}, "by-key": {"maxRatePerFairKey": "1/h"}, "fast": {"maxRate": "1200/min"}}
    for queue, settings in rates.items():
        patch(door.http, queue, settings)
        post(door.http, f"/tasks?queue={queue}", [{"fairKey": "acme"}] * 200)
    assert [len(claims(door, queue)) for queue in ("slow", "by-key")] == [1, 1]
    began, taken = time.monotonic(), 0
    for goal in (20, 40, 60):
        while taken < goal:
            taken += len(post(door.http, "/queues/fast/claims?wait=30&max=200&lease=10m", {})["claims"])
            assert taken <= 20 * (time.monotonic() - began) + 3, taken  # A slow machine only loosens this.
        cluster.group.leader().kill()
        cluster.group.leader()
        cluster.start()
        assert claims(door, "slow", wait=1) + claims(door, "by-key", wait=1) == []
    cluster.stop_and_verify()


@pytest.mark.slow
@pytest.mark.cluster(centers=3, copies=3)
def test_a_suspended_task_outlives_the_machine_of_its_checkpoint(cluster):
    owner, other, _ = cluster.managers
    shard, claim = cluster.shards.owned_by(owner), new_claim(owner, "q")
    assert operate(owner, claim, "release", signal="approved", checkpoint="charged", step=True) == 200
    cluster.baton("task", "signal", claim["taskId"], "early", 1)
    for daemon in (cluster.group.leader(), owner):
        daemon.kill()
    cluster.shards.await_keeper(shard, owner)
    figures = metrics(cluster.group.leader().http)
    assert (figures['baton_queue_suspended_tasks{queue="q"}'], figures["baton_signal_bytes"] > 0) == (1, True)
    assert cluster.baton("task", "checkpoint", claim["taskId"]) == "charged"
    cluster.baton("task", "signal", claim["taskId"], "approved")
    woken, = claims(other, "q")
    assert (woken["attempt"], woken["checkpoint"], woken["signals"]) == (1, "charged", {"early": 1, "approved": True})
    assert operate(other, woken, "complete") == 200
    assert metrics(cluster.group.leader().http)["baton_signal_bytes"] == 0
    cluster.start()
    cluster.stop_and_verify()


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_the_highest_of_concurrent_saves_is_kept(cluster):
    with ThreadPoolExecutor(16) as pool:
        door = cluster.door()
        claim = new_claim(door, "q")
        for highest in range(16, 161, 16):
            saves = [pool.submit(operate, door, claim, "checkpoint", checkpoint=str(number), sequence=number, step=True)
                     for number in range(highest, highest - 16, -1)]
            assert {save.result() for save in saves} == {200}
            assert cluster.baton("task", "checkpoint", claim["taskId"]) == str(highest)
        assert metrics(cluster.group.leader().http)['baton_queue_steps_total{queue="q"}'] >= 10
        cluster.stop_and_verify()
