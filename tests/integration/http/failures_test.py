"""HTTP while managers, the center and callers go away."""
import socket
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from http.client import HTTPConnection

import pytest

from tests.harness.cluster import Cluster
from tests.harness.paths import ROOT
from tests.harness.waiting import await_condition
from tests.integration.http.checked_api import Api, Events, assert_has_fields


def await_waiting(api: Api, queue: str, workers: int) -> None:
    await_condition(lambda: api(f"PATCH /queues/{queue}")["waitingWorkers"] == workers, 30, f"{workers} wait")


@pytest.mark.cluster(managers=2, http=True)
def test_a_claim_outlives_the_manager_that_handed_it_out(cluster):
    dying, other = (Api(manager.http) for manager in cluster.managers)
    tasks = [other.make("q") for _ in range(3)]
    claims = [dying.claim("q", lease="5m") for _ in tasks]
    events = Events(other)
    cluster.managers[0].kill()
    events.until(event="manager", change="down")
    for claim, end in zip(claims, ("complete", "fail?dead", "release")):
        for step in ("heartbeat", "checkpoint?checkpoint=7", end):
            other(f"POST {claim['url']}/{step}")
    assert [other(f"GET /tasks/{task}")["state"] for task in tasks] == ["done", "dead", "ready"]


def test_the_urllib_example_survives_kill_9():
    count = 200
    with Cluster(managers=2, http=True) as cluster:
        other = Api(cluster.managers[1].http)
        other("PATCH /queues/squares", {"lease": 3})
        events = Events(other, "queue=squares")
        example = [sys.executable, str(ROOT / "docs/examples/squares.py"), ",".join(one.http for one in cluster.managers)]
        with subprocess.Popen([*example, "work"]) as worker:
            try:
                with subprocess.Popen([*example, "produce"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                      text=True, bufsize=1) as producer:
                    print(*range(count - 10), sep="\n", file=producer.stdin)
                    events.until(state="done")
                    cluster.managers[0].kill()
                    tasks = producer.communicate("\n".join(map(str, range(count - 10, count))), 120)[0].split()
                events.until(state="done", taskId=tasks[-1])
                cluster.managers[0].start()  # it has payloads and results
                await_condition(lambda: other("GET /queues/squares")["done"] == count, 90, "all are done")
            finally:
                worker.kill()
        assert [other(f"GET /tasks/{task}")["result"] for task in tasks] == [str(n * n) for n in range(count)]
        assert_has_fields(other("GET /queues/squares"), {"done": count, "ready": 0, "claimed": 0})


@pytest.mark.cluster(managers=1, http=True)
def test_without_a_center_plain_tasks_are_confirmed_and_streams_go_on_afterwards(cluster):
    api = Api(cluster.managers[0].http)
    cluster.produce("q", ["before"])  # The manager knows the queues, and its door has made no task yet.
    events = Events(api)
    cluster.center.kill()
    events.until(event="center", change="down")
    asked = {request: api.send(request) for request in
             ("GET /tasks", "GET /events/past", "POST /queues/q/claims", "POST /tasks?payload=x&queue=q&requestId=k")}
    task = api.make("q", taskName="as the form sends it", taskType="COMPUTE", priority=7, retryCount=2)
    for request, connection in asked.items():
        assert api.answer(request, connection, 503)["retryable"] and api.headers["Retry-After"]
    await_condition(lambda: api("GET /info")["centerAwayFor"] >= 5, 60, "a long outage")
    for request in ("GET /queues", "GET /events/past", "POST /tasks?payload=x&queue=q&requestId=refused"):
        assert "has been away for" in api(request, status=503)["detail"]
    api.make("q")
    cluster.center.start()
    assert any(event.get("change") == "up" for event in events.until(taskId=task))
    assert "centerAwayFor" not in api("GET /info")
    api.make("q", requestId="refused", payload="another")
    api.claim("q")


@pytest.mark.cluster(managers=1, http=True)
def test_a_caller_who_hangs_up_holds_nothing_and_sigterm_answers_who_waits(cluster):
    api = Api(cluster.managers[0].http)
    poll = api.send("POST /queues/q/claims?wait=5m&lease=1h")
    await_waiting(api, "q", 1)
    poll.close()
    task = api.make("q")
    assert_has_fields(api.claim("q", worker="next"), {"taskId": task, "attempt": 1})
    poll = api.send("POST /queues/empty/claims?wait=5m")
    waited = api.send("POST /tasks?payload=x&queue=q", Prefer="wait=300")
    await_waiting(api, "empty", 1)
    Events(api, "from=1").until(taskId=str(int(task) + 1))
    assert cluster.managers[0].terminate() == 0
    assert_has_fields(api.answer("POST /queues/empty/claims", poll), {"claims": []})
    api.answer("POST /tasks", waited, 202)


@pytest.mark.cluster(managers=1, http=True)
def test_a_full_queue_holds_up_no_other(cluster):
    api = Api(cluster.managers[0].http)
    api("PATCH /queues/full", {"maxTasks": 1})
    api.make("full")
    refused = api.send("POST /tasks", {"queue": "full"})
    api.make("other")
    assert_has_fields(api.answer("POST /tasks", refused, 429), {"code": "retry_later"})


@pytest.mark.cluster(managers=1, http=True)
def test_large_results_reach_many_callers_at_once(cluster):
    api = Api(cluster.managers[0].http)
    task = api.make("q")
    api(f"POST {api.claim('q')['url']}/complete", {"result": "x" * 2**20})
    with ThreadPoolExecutor(24) as pool:
        assert set(pool.map(lambda _: len(api(f"GET /tasks/{task}/result")), range(24))) == {2**20}


@pytest.mark.cluster(managers=1, http=True, manager_arguments=["--http-connections-max", "2"])
def test_one_connection_too_many_is_told_so(cluster):
    host, port = cluster.managers[0].http.split(":")
    with socket.create_connection((host, int(port))), socket.create_connection((host, int(port))):
        assert_has_fields(Api(cluster.managers[0].http)("GET /info", status=503), {"code": "retry_later"})


def test_probes_and_scrapes_are_answered_however_many_connections_are_idle():
    limit = ["--http-connections-max", "2"]
    with_amqp = [*limit, "--amqp", "127.0.0.1:0"]
    with Cluster(managers=1, http=True, center_arguments=limit, manager_arguments=with_amqp) as cluster, ExitStack() as idle:
        cluster.produce("q", ["x"])
        for daemon in cluster.daemons():
            host, port = daemon.http.split(":")
            for _ in range(200):
                idle.enter_context(socket.create_connection((host, int(port))))
            for path in ("/livez", "/readyz", "/metrics"):
                with closing(HTTPConnection(daemon.http, timeout=30)) as probe:
                    probe.request("GET", path)
                    answer = probe.getresponse()
                    assert (answer.status, answer.headers["Connection"]) == (200, "close")
