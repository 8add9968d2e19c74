"""While the center has no memory for new tasks, handlers that send are postponed if that is safe, and other tasks go on."""
import json
import re

import pytest

from tests.harness.cluster import Cluster
from tests.harness.daemon import set_flag
from tests.harness.rest import ask
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.packages.holding_proxy import CLAIM, SEND
from tests.integration.packages.shops import Shop, assert_fields, raises

WAYS = ("send", "list", "spawn", "gather", "group", "step")
MARK = rb"Baton-From-Handler: 1\r\n"


@pytest.fixture
def cluster_with_users():
    with Cluster(managers=1, tls=True, center_arguments=["--memory-max", "4GiB"]) as cluster:
        cluster.security.add_user("shop", "produce:shop.*", "consume:shop.*")
        yield cluster


def set_memory_max(cluster: Cluster, size: str, status_of_a_send: int) -> None:
    set_flag(cluster.center, "--memory-max", size)
    cluster.center.restart()
    await_condition(lambda: ask(cluster.door().http, "/api/v1/tasks", {"queue": "probe"})[0] == status_of_a_send, PATIENCE,
                    f"a send gets {status_of_a_send}")


def test_a_handler_whose_send_finds_no_memory_is_postponed_at_once(shop: Shop):
    parents = [shop.sender.send("forward", {"how": how}, attempts=2) for how in WAYS]
    behind = shop.sender.send("echo", {"value": 1})
    shop.await_queue(ready=len(WAYS) + 1)
    set_memory_max(shop.cluster, "64KiB", 429)
    shop.worker(concurrency=1, BATON_URL=(proxy := shop.proxy()).url, SHOP_PARTS=1, SHOP_SEND_TIMEOUT=3600)

    assert shop.sender.result(behind) == 1
    shop.await_queue(delayed=len(WAYS), done=1)
    for parent in parents:
        assert_fields(shop.get(f"/tasks/{parent}"), status="SCHEDULED", failures=0)
        assert re.fullmatch(r"\[baton: postponed by 60 s, because a send was refused: .*short of memory.*\]\n", shop.log_of(parent))
    assert len(proxy.seen(SEND)) == len(proxy.seen(MARK)) == len(WAYS)
    wishes = [json.loads(request.partition(b"\r\n\r\n")[2]) for request in proxy.seen(CLAIM)]
    assert [f"{shop.queue}.parts"] in [wish.get("claim", wish)["queues"] for wish in wishes]

    with raises(code="retry_later"):  # Outside a handler, a send is not marked, and is tried until its timeout.
        shop.driver(BATON_URL=proxy.url, SHOP_SEND_TIMEOUT=1).send("echo", {"value": 2})
    assert len(proxy.seen(SEND)) > len(WAYS) + 1 and len(proxy.seen(MARK)) == len(WAYS)

    set_memory_max(shop.cluster, "4GiB", 201)
    for parent in parents:
        shop.cluster.baton("task", "run-now", parent)
    assert [shop.sender.result(parent) for parent in parents] == ["sent"] * len(WAYS)
    shop.check_tasks(2 * len(WAYS) + 2)


def test_a_handler_that_must_not_be_repeated_waits_for_memory_and_then_fails(shop: Shop):
    shop.worker(concurrency=4, BATON_URL=(proxy := shop.proxy()).url, SHOP_SEND_TIMEOUT=2)
    once = [shop.sender.send("send_around_gate", {"before": 0}, **{limit: 1}) for limit in ("attempts", "max_total_attempts")]
    partly_sent = shop.sender.send("send_around_gate", {"before": 1}, attempts=2, backoff=3600)
    shop.await_notes(4)  # The accepted task has started too.
    set_memory_max(shop.cluster, "64KiB", 429)
    shop.open_gate()

    for task, status in zip([*once, partly_sent], ["FAILED", "FAILED", "SCHEDULED"]):
        shop.await_task(task, status=status, failures=1)
        assert "postponed" not in shop.log_of(task)
    assert len(shop.notes()) == 4
    assert len(proxy.seen(SEND)) == len(proxy.seen(MARK)) > 4
