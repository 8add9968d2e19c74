"""Searches by payload and header (GET /tasks?where=), and tasks shown as calls (GET /calls)."""
import json
from typing import Any
from urllib.parse import quote, urlencode

import pytest

from tests.harness.cluster import Cluster
from tests.harness.rest import await_ready
from tests.harness.security import AUTH, OPTIONAL
from tests.harness.waiting import await_condition
from tests.integration.http.checked_api import Api

pytestmark = pytest.mark.cluster(managers=2, http=True, shared=True)


@pytest.fixture
def doors(cluster) -> list[Api]:
    await_ready(*cluster.managers)
    return [Api(manager.http) for manager in cluster.managers]


def pages(api: Api, *where: str, **filters: object) -> list[Any]:
    query = urlencode({"where": where, **filters}, doseq=True, quote_via=quote)
    found = [api(f"GET /tasks?{query}")]
    while "next" in found[-1]:
        found.append(api(f"GET /tasks?{query}&cursor={found[-1]['next']}"))
    return found


def ids(found: list[Any]) -> list[str]:
    return [task["taskId"] for page in found for task in page["tasks"]]


def search(api: Api, *where: str, **filters: object) -> set[str]:
    return set(ids(pages(api, *where, **filters)))


def shard_of(task: str) -> int:
    return int(task) >> 44


@pytest.mark.smoke
def test_tasks_are_found_by_nested_fields_and_headers_at_any_manager(doors):
    a, b = doors
    plain = a.make("shop", payload={"customer": 4711})
    nested = b.make("shop", payload={"order": {"customer": "4711", "items": [{"product": "tea"}, {"product": "café"}]}})
    headed = b.make("shop", payload="no JSON", headers={"Customer": "4711", "tenant": "acme"})
    a.make("shop", payload={"customer": 47110, "note": 4711})
    for api in doors:
        assert search(api, "customer=4711") == {plain, nested, headed}
    assert search(a, "order.customer=4711") == search(a, "items.product=café") == {nested}
    assert search(a, "customer=4711", "tenant=acme") == {headed}
    assert search(a, json.dumps({"customer": 4711, "product": "tea"})) == {nested}
    last = pages(a, "customer=0", queue="shop")[-1]
    assert last["tasks"] == []
    assert last["search"] | {"backTo": ""} == {"searched": 4, "percent": 100, "backTo": "", "partial": False, "unreachableShards": []}


def test_a_done_task_is_found_only_if_its_queue_keeps_the_payload(doors):
    a, b = doors
    a("PATCH /queues/forgets", {"keep": "results"})
    tasks = [a.make(queue, payload={"email": "done@example.com", "text": text})
             for queue, text in (("keeps", ""), ("keeps", "x" * 4096), ("forgets", ""))]
    for queue in ("keeps", "keeps", "forgets"):
        a(f"POST {a.claim(queue)['url']}/complete", {"result": "null"})
    assert search(b, "email=done@example.com") == {tasks[0]}


def test_the_other_filters_of_a_list_hold_too(doors):
    a, b = doors
    dead = a.make("bills", payload={"bill": 1}, taskType="charge")
    a(f"POST {a.claim('bills')['url']}/fail?dead")
    ready = b.make("bills", payload={"bill": 1}, taskType="refund")
    elsewhere = b.make("letters", payload={"bill": 1}, taskType="charge")
    assert search(a, "bill=1", queue="bills") == {dead, ready}
    assert search(a, "bill=1", type="Charge") == {dead, elsewhere}
    assert search(a, "bill=1", state="dead") == {dead}
    assert search(a, "bill=1", newerThan="1h") == {dead, ready, elsewhere}
    assert search(a, "bill=1", olderThan="1h") == search(a, "bill=1", queue="nowhere") == set()


def test_small_pages_have_the_tasks_of_the_plain_list_in_its_order(doors):
    for number in range(12):
        doors[number % 2].make("paged", payload={"paged": True})
    found = pages(doors[0], "paged=true", queue="paged", limit=5)
    assert ids(found) == ids([doors[0]("GET /tasks?queue=paged")])
    assert len(ids(found)) == found[-1]["search"]["searched"] == 12


def test_bad_conditions_and_cursors_are_refused(doors):
    a = doors[0]
    for where in ("customer", "=1", "total>=5", "a=" + "x" * 1025, "{}", '{"a":{"b":1}}', json.dumps(dict.fromkeys("abcdefghi", 1))):
        a(f"GET /tasks?where={quote(where)}", status=400)
    for cursor in ("x", "17592186044417", "0.0.0", "0.0.0-1.0.0.0.0.0.0", "0.0.0-1.2.0.0.9.0.0", "0.0.0-77.5.0.0.0.0.0"):
        a(f"GET /tasks?where=a=1&cursor={cursor}", status=400)


def test_a_manager_that_is_down_makes_the_answer_partial_on_every_page(cluster, doors):
    a, b = doors
    near = {a.make("halves", payload={"half": 1}) for _ in range(3)}
    far = b.make("halves", payload={"half": 1})
    with cluster.without(cluster.managers[1]):
        found = pages(a, "half=1", limit=1)
    assert set(ids(found)) == near
    assert all(page["search"]["partial"] and page["search"]["unreachableShards"] == [shard_of(far)] for page in found)
    await_condition(lambda: search(a, "half=1") == near | {far}, 30, "the search is whole again")


def test_three_copies_give_each_task_once_also_while_a_manager_is_down():
    with Cluster(copies=3) as cluster:
        doors = [Api(manager.http) for manager in cluster.managers]
        tasks = sorted(doors[number % 3].make("q", payload={"n": 1}) for number in range(9))
        assert sorted(ids(pages(doors[0], "n=1", limit=2))) == tasks
        cluster.managers[2].kill()
        found = pages(doors[0], "n=1", limit=2)
        assert sorted(ids(found)) == tasks
        assert [found[-1]["search"]["searched"], found[-1]["search"]["partial"]] == [9, False]


def test_a_user_finds_and_reads_only_tasks_of_queues_that_they_may_look_at():
    with Cluster(managers=1, tls=True, tls_flags=[*OPTIONAL, *AUTH]) as cluster:
        def user(name: str, *allow: str) -> Api:
            api = Api(cluster.door().http)
            api.connect = lambda: cluster.security.https(cluster.door())
            api.always = {"Authorization": f"Bearer {cluster.security.add_user(name, *allow)}"}
            return api

        sender, reader = user("sender", "produce:*"), user("reader", "look:own.*", "produce:other")
        tasks = [sender.make(queue, payload={"bill": 1}, taskType="pay") for queue in ("own.a", "other", "other", "own.b", "other")]
        found = pages(reader, "bill=1", limit=1)
        assert ids(found) == [tasks[3], tasks[0]]
        assert found[-1]["search"]["searched"] == 2
        assert reader(f"GET /calls?tasks={','.join(tasks[:2])}")["calls"] == [{"taskId": tasks[0], "call": "pay(bill=1)"}]
        reader("GET /tasks?where=bill=1&queue=other", status=403)
        sender("GET /tasks?where=bill=1", status=403)
        sender(f"GET /calls?tasks={tasks[0]}", status=403)


def test_calls_mask_secrets_and_leave_forgotten_tasks_out(doors):
    a, b = doors
    a("PATCH /queues/brief", {"keep": "none"})
    forgotten = a.make("brief", payload={"n": 1}, taskType="count")
    a(f"POST {a.claim('brief')['url']}/complete")
    secret = b.make("calls", payload={"user": "ada", "password": "hunter2"}, taskType="log_in")
    untyped = a.make("calls", payload={"n": 1})
    calls = await_condition(lambda: len(found := a(f"GET /calls?tasks={secret},{forgotten},{untyped}")["calls"]) == 2 and found, 30,
                            "the ledger knows both")
    assert calls == [{"taskId": secret, "call": 'log_in(user="ada", password=***)'}, {"taskId": untyped}]
    a("GET /calls", status=400)
