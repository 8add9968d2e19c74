"""GET /status: what needs attention, as a manager tells it."""
import socket

import pytest

from tests.harness.cluster import Cluster
from tests.harness.rest import await_ready
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.http.checked_api import Api, assert_has_fields


def await_kinds(api: Api, *kinds: str) -> dict:
    reports = []

    def has_them() -> bool:
        reports.append(api("GET /status"))
        return [warning["kind"] for warning in reports[-1]["warnings"]] == list(kinds)
    try:
        await_condition(has_them, PATIENCE, f"the warnings are {kinds}")
    finally:
        print(reports[-1:])
    return reports[-1]


def make_dead(api: Api, queue: str, function: str, reason: str) -> str:
    task = api.make(queue, taskType=function, payload='{"customer": 4711}')
    api(f"POST {api.claim(queue)['url']}/fail?dead", {"reason": reason})
    return task


@pytest.mark.cluster(managers=1, http=True)
def test_all_is_well_until_tasks_die_and_the_loss_of_the_center_is_told_without_it(cluster):
    api = Api(cluster.managers[0].http)
    await_ready(cluster.managers[0])
    report = api("GET /status")
    assert_has_fields(report, {"warnings": [], "moreWarnings": 0, "partial": False})
    assert_has_fields(report["totals"], {"managers": 1, "managersUp": 1, "centers": 1, "centersUp": 1, "dead": 0})

    task = make_dead(api, "mail", "send_invoice", "no route")
    report = api("GET /status")
    dead, failing = report["warnings"]
    assert failing["text"] == "send_invoice in mail: the latest failure:"
    assert_has_fields(dead, {"text": "1 dead task in mail (send_invoice):", "quote": "no route", "taskId": task})
    assert dead["facts"]["group"] == api("GET /dead/groups")["groups"][0]["group"]
    assert "4711" not in str([failing["text"], failing["facts"], dead["text"]])

    with cluster.without(cluster.center):
        report = await_kinds(api, "center_away")
        assert report["warnings"][0]["severity"] == "critical" and "totals" not in report
        assert report["warnings"][0]["text"].endswith("New tasks are still accepted.")
    await_kinds(api, "tasks_dead")  # A center counts failures from its start.


@pytest.mark.cluster(managers=1, http=True)
def test_a_function_that_no_worker_knows_is_a_warning_until_one_does(cluster):
    api = Api(cluster.managers[0].http)

    def announce(*functions: str) -> None:
        api("POST /workers/announce", {"worker": "ada", "serves": [{"queue": "mail", "types": functions}]}, 204)
    api.make("mail", taskType="remind")
    announce("remind")
    api.claim("mail", worker="ada", lease="5m")
    task = api.make("mail", taskType="send_invoice")
    warning, = await_kinds(api, "unknown_function")["warnings"]
    assert_has_fields(warning, {"taskId": task, "facts": {"queue": "mail", "type": "send_invoice", "count": 1}})
    announce("remind", "send_invoice")
    await_kinds(api)


def address_at(cluster: Cluster, host: str) -> str:
    """Like Cluster.free_address, at another loopback address."""
    holder = cluster.cleanup.enter_context(socket.socket())
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    holder.bind((host, 0))
    return f"{host}:{holder.getsockname()[1]}"


@pytest.mark.cluster(centers=3, copies=3, start=False)
def test_a_dead_host_of_three_is_one_warning_and_so_is_one_dead_daemon(cluster):
    for number, (center, manager) in enumerate(zip(cluster.centers, cluster.managers), 1):
        center.address, manager.address = (address_at(cluster, f"127.0.0.{number}") for _ in range(2))
    for center in cluster.centers:
        center.peers = {one.called: one.address for one in cluster.centers}
    cluster.tell_managers(*(center.address for center in cluster.centers))
    cluster.start()
    api = Api(cluster.managers[0].http)
    await_kinds(api)

    cluster.managers[2].kill()
    assert await_kinds(api, "manager_down")["warnings"][0]["text"].startswith("Manager m3 has been unreachable for")
    cluster.centers[2].kill()
    report = await_kinds(api, "host_down")
    assert_has_fields(report["warnings"][0]["facts"], {"host": "127.0.0.3", "managers": "m3", "centers": "c3"})
    assert_has_fields(report["totals"], {"managersUp": 2, "centersUp": 2})

    cluster.centers[1].kill()
    await_kinds(api, "no_leader")


@pytest.mark.cluster(managers=2, tls=True)
def test_a_user_gets_only_the_warnings_of_the_queues_that_they_may_look_at(cluster):
    def api_of(name: str, right: str) -> Api:
        api = Api(cluster.managers[0].http)
        api.connect = lambda: cluster.security.https(cluster.managers[0])
        api.always = {"Authorization": f"Bearer {cluster.security.add_user(name, right)}"}
        return api
    root, ann, bob = api_of("root", "admin"), api_of("ann", "look:own.*"), api_of("bob", "produce:own.*")
    for queue in ("own.mail", "hidden"):
        make_dead(root, queue, f"job_of_{queue}", f"reason of {queue}")
    cluster.managers[1].kill()
    await_kinds(root, "manager_down", "tasks_dead", "tasks_dead", "queue_failing", "queue_failing")

    report = await_kinds(ann, "tasks_dead", "queue_failing")
    assert "hidden" not in str(report) and not report["partial"]
    assert_has_fields(report["totals"], {"queues": 1, "dead": 1, "managers": None})
    bob("GET /status", status=403)
