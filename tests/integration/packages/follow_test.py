"""`run.follow()` yields each piece of output once, whatever happens to the task and to the managers."""
import json
import re
from collections.abc import Callable

import pytest

from tests.harness.rest import post
from tests.harness.waiting import PATIENCE
from tests.integration.packages.shops import Driver, Row, Shop, raises, repair

pytestmark = pytest.mark.slow


class Writer:
    """A worker by hand, so that a case decides what is written when."""

    def __init__(self, shop: Shop) -> None:
        self._shop, self._offset = shop, 0
        claim, = self._post("/claims", {"queues": [shop.queue], "wait": 20, "lease": 300})["claims"]
        self._claim = {"taskId": claim["taskId"], "token": claim["token"]}

    def _post(self, path: str, body: Row) -> Row:
        return post(self._shop.cluster.managers[0].http, path, body)

    def do(self, op: str, **fields: object) -> None:
        assert self._post("/operations", {"operations": [{"op": op, **self._claim, **fields}]})["results"] == [{}]

    def write(self, text: str) -> None:
        self.do("log", offset=self._offset, text=text)
        self._offset += len(text.encode())


def follower(shop: Shop, task: str, timeout: float | None = None, **variables: object) -> Driver:
    """Each item is an answer, and None is the end. Reading a log needs the right `look`."""
    (driver := shop.driver(BATON_SECRET_FILE=shop.cluster.security.secret_file("owner"), **variables)).begin("follow", task, timeout)
    return driver


def items_of(driver: Driver) -> Callable[[], Row | None]:
    """Unlike `Driver.answer()`, it also finds a line that is already in the pipe's buffer."""
    return lambda: json.loads(driver.process.stdout.readline())["value"]


def output(text: str, attempt: int = 1) -> Row:
    return {"type": "output", "text": text, "attempt": attempt}


def test_output_and_progress_come_while_a_task_runs_and_once_across_a_retry(shop: Shop):
    following = items_of(follower(shop, shop.sender.send("quiet", backoff=0)))
    (first := Writer(shop)).write("grü")
    assert following() == output("grü")
    first.do("log", offset=0, text="grüß 🦆\n")  # Workers send a short piece again as it grows.
    assert following() == output("ß 🦆\n")
    first.do("progress", percent=40, text="wärmer")
    assert following() == {"type": "progress", "percent": 40, "text": "wärmer"}
    first.do("fail", reason="again")
    (second := Writer(shop)).write("once more\n")
    second.do("fail", reason="no", dead=True)
    assert [following(), following()] == [output("once more\n", 2), None]


def test_the_output_of_a_real_handler_is_whole(shop: Shop):
    following = items_of(follower(shop, shop.sender.send("chatter", {"lines": 20_000})))
    shop.worker()
    assert "".join(item["text"] for item in iter(following, None)) == "".join(f"🦆 {number}\n" for number in range(20_000))


def test_a_late_follower_is_told_of_the_middle_that_a_long_log_has_lost(shop: Shop):
    task, writer = shop.sender.send("quiet"), Writer(shop)
    for _ in range(8):
        writer.write("€" * 80_000)
    writer.do("complete")
    items = list(iter(items_of(follower(shop, task)), None))
    assert {item["type"] for item in items} == {"output", "gap"}
    assert set("".join(item.get("text", "") for item in items)) == {"€"}
    assert sum(item.get("bytes") or len(item["text"].encode()) for item in items) == 8 * 240_000


def test_a_follower_goes_on_with_the_task_that_replaces_its_own(shop: Shop):
    following = items_of(follower(shop, shop.sender.send("quiet", latest="k")))
    shop.sender.send("quiet", latest="k")
    (writer := Writer(shop)).write("newer\n")
    writer.do("complete")
    assert [following(), following()] == [output("newer\n"), None]


def test_nothing_is_repeated_or_skipped_when_the_managers_and_the_center_are_killed(shop: Shop):
    following, writer = items_of(follower(shop, shop.sender.send("quiet"), SHOP_SEND_TIMEOUT=1)), Writer(shop)
    writer.write("before\n")
    assert following() == output("before\n")
    for manager in shop.cluster.managers[1:]:
        manager.kill()
        repair(shop.cluster)
    writer.write("between\n")
    for daemon in shop.cluster.daemons():
        daemon.kill()
    repair(shop.cluster)
    assert following() == output("between\n")
    writer.do("complete")
    assert following() is None


def test_a_follower_asks_only_for_what_is_new(shop: Shop):
    task, proxy = shop.sender.send("quiet"), shop.proxy()
    following, writer = items_of(follower(shop, task, BATON_URL=proxy.url)), Writer(shop)
    writer.write("old text")
    assert following() == output("old text")
    proxy.requests.clear()
    writer.write("new")
    assert following() == output("new")
    assert proxy.seen(rb"/logs\?cursor=")
    assert [request for request in proxy.seen(rb"GET") if not re.search(rb"logs=false|cursor=", request)] == []


def test_following_ends_at_its_timeout_and_for_an_unknown_task(shop: Shop):
    task = shop.sender.send("quiet")
    with raises(type="TimeoutError", code="deadline_exceeded"):
        follower(shop, task, 0.1).answer()
    with raises(code="not_found"):
        follower(shop, str(int(task) + 10**9), PATIENCE).answer()
