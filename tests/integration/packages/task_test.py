"""Tasks, handlers and errors, while the cluster is well."""
import json
import re
from datetime import datetime

import pytest

from tests.harness.rest import post
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.packages.shops import Shop, assert_fields, numbered, raises

VALUES = [None, False, 0, "", "null", '{"a": 1}', -2.5, 2**53 - 1, [], {"Grüße 🦆": ["\0\r\n\u2028\"\\", None]}, "x" * 100_000]


@pytest.mark.smoke
def test_one_language_sends_what_the_other_runs(shop: Shop):
    worker = shop.worker(shop.other)
    ids = [shop.sender.send("echo", {"value": value}) for value in VALUES]
    ids += shop.sender.call("send_many", "echo_async", [{"value": value} for value in VALUES])
    assert json.dumps([shop.sender.result(task) for task in ids]) == json.dumps(VALUES * 2)
    assert shop.sender.call("status", ids[0]) == "SUCCESS"
    assert_fields(shop.get(f"/tasks/{ids[0]}"), taskType="echo", resultType="application/json")
    shop.check_done(ids)
    shop.sender.close()
    assert worker.terminate() == 0


@pytest.mark.smoke
def test_a_handler_decides_how_its_attempt_ends(shop: Shop):
    shop.worker()
    sender = shop.sender
    postponed = sender.send("stumble", {"how": "postpone", "times": 4}, attempts=1)
    assert sender.result(postponed) == {"attempt": 1, "failures": 0}
    assert_fields(shop.await_queue(done=1), failedAttempts=0)
    retried = sender.send("stumble", {"how": "retry", "times": 2}, backoff="1h")
    failed = sender.send("stumble", {"how": "raise", "times": 9}, attempts=2, backoff="10ms")
    given_up = sender.send("stumble", {"how": "give up", "times": 9})
    large, no_json = sender.send("large_result"), sender.send("result_that_is_no_json")
    assert sender.result(retried) == {"attempt": 3, "failures": 2}
    for task, reason, attempts in ((failed, "out of stock", 2), (given_up, "no such user", 1), (large, "2,?000,?002", 1),
                                   (no_json, "JSON", 1)):
        with raises(type="TaskFailed", code="task_failed", retryable=False) as error:
            sender.result(task)
        assert re.search(reason, error["reason"]), error
        assert_fields(shop.get(f"/tasks/{task}"), state="dead", attempts=attempts)
    assert re.search(r'shop\.(py", line |mjs:)\d+', shop.log_of(failed)), shop.log_of(failed)


def test_errors_are_plain_and_nothing_is_half_sent(shop: Shop):
    sender = shop.sender
    for kind in ("nan", "set", "cycle", "foreign"):
        with raises(code="invalid_argument", retryable=False):
            sender.call("send_no_json", kind)
    with raises(code="denied", retryable=False):
        sender.send("echo", {"value": 1}, queue="bank")
    with raises(code="too_large", retryable=False):
        sender.send("echo", {"value": "x" * 1_100_000})
    with raises() as error:
        sender.call("declare", "echo")
    assert "echo" in error["message"], error
    shop.check_tasks(0)
    with raises(type="SendManyError") as error:
        sender.call("send_calls", [{}, {"queue": "bank"}, {}])
    assert [outcome.get("code") for outcome in error["outcomes"]] == [None, "denied", None]
    shop.await_task(error["outcomes"][2]["id"], state="ready")
    shop.check_tasks(2)


@pytest.mark.slow
def test_a_wrong_secret_is_named_but_not_shown(shop: Shop):
    right = shop.cluster.security.secret_file("shop").read_text().strip()
    (file := shop.folder / "secret").write_text(wrong := right[:-9] + right[-9:][::-1])
    worker = shop.worker(BATON_SECRET_FILE=file)
    with raises(code="unauthenticated", retryable=False) as error:
        shop.driver(BATON_SECRET_FILE=file).send("quiet")
    worker.await_exit(1)
    for said in (error["message"], worker.said()):
        assert "secret" in said and wrong not in said and "Traceback" not in said, said


@pytest.mark.slow
def test_no_manager_and_an_untrusted_one_are_plain_errors(shop: Shop):
    lonely, wary = shop.driver(BATON_URL=f"https://{shop.cluster.free_address()}"), shop.driver(BATON_TLS_DIR=None)
    lonely.begin("send", "quiet", {}, {})
    with raises() as error:
        wary.send("quiet")
    assert "certificate" in error["message"], error
    with raises(code="unavailable", retryable=True) as error:
        lonely.answer()
    assert "baton dev" in error["message"], error
    shop.check_tasks(0)


@pytest.mark.slow
def test_settings_work_as_people_type_them(shop: Shop):
    (file := shop.folder / "secret").write_text(f"\ufeff{shop.cluster.security.secret_file('shop').read_text().strip()}\r\n")
    address = shop.cluster.door().http
    urls = [address, f"https://{address}/api/v1/", f" https://{shop.cluster.free_address()}/ , https://{address}/,"]
    for url in urls:
        shop.driver(BATON_URL=url, BATON_SECRET_FILE=file).send("quiet")
    shop.check_tasks(len(urls))


@pytest.mark.slow
def test_a_result_is_never_invented(shop: Shop):
    sender = shop.driver(BATON_SECRET_FILE=shop.cluster.security.secret_file("owner"))
    kept, quiet, cancelled = sender.send("echo", {"value": None}), sender.send("quiet"), sender.send("quiet")
    with raises(type="TimeoutError", code="deadline_exceeded"):
        sender.result(kept, 0.2)
    sender.call("cancel", cancelled)
    with raises(type="TaskCancelled", code="task_cancelled"):
        sender.result(cancelled)
    shop.worker()
    assert sender.result(kept) is None
    sender.call("wait", quiet, PATIENCE)
    shop.cluster.baton("queue", "set", shop.queue, "--keep", "none")
    for task in (quiet, sender.send("echo", {"value": 1})):
        with raises(type="ResultExpired", code="result_expired", retryable=False):
            sender.result(task)


@pytest.mark.slow
def test_every_option_reaches_the_cluster(shop: Shop):
    sender = shop.driver(BATON_SECRET_FILE=shop.cluster.security.secret_file("owner"))
    key = "a/b ?&#%+ü"
    first = sender.send("echo", {"value": 1}, key=key, priority=9, title="Grüße", order_key="ada", fair_key="eu", fair_weight=3,
                        attempts=4, max_total_attempts=8, max_expiries=6, backoff="10s..1h", timeout="5m", total_timeout="2h",
                        wait_timeout=600, ttl="1d", headers={"tenant": "Zoë\r\n"})
    claim, = post(shop.cluster.door().http, "/claims", {"queues": [shop.queue], "wait": 30})["claims"]
    assert_fields(claim, taskId=first, requestId=key, priority=9, taskName="Grüße", orderKey="ada", fairKey="eu", fairWeight=3,
                  maxAttempts=4, maxExpiries=6, backoffMin=10, backoffMax=3600, executionTimeout=300, totalTimeout=7200, waitTimeout=600,
                  ttl=86400, maxTotalAttempts=8, headers={"tenant": "Zoë\r\n"})
    assert json.loads(claim["payload"]) == {"value": 1}
    assert sender.call("send", "echo", {"value": 1}, {"key": key, "title": "Grüße", "headers": {"tenant": "Zoë\r\n"}}) == {
        "id": first, "duplicate": True}
    with raises(code="conflict", retryable=False):
        sender.send("echo", {"value": 2}, key=key)
    assert [sender.call("find", shop.queue, wanted) for wanted in (key, "another")] == [first, None]
    assert 200 < shop.await_task(sender.send("quiet", delay="5m", labels=["gpu"]), state="delayed", labels=["gpu"])["readyIn"] <= 302
    shop.await_task(sender.send("quiet", at=f"{datetime.now().year + 2}-01-01T00:00:00Z"), state="delayed")
    shop.await_task(later := sender.send("quiet", after=[first], on_failed="ignore"), state="blocked")
    sender.call("cancel", first)
    shop.await_task(later, state="ready")


@pytest.mark.slow
def test_a_key_means_the_same_task_in_both_languages(shop: Shop):
    with Shop(shop.cluster, shop.project, shop.other) as other:
        first, second = (sender.send("echo", {"value": {"z": "ü", "a": [1, 2.5]}}, key="k", queue=shop.queue)
                         for sender in (shop.sender, other.sender))
        assert first == second


@pytest.mark.slow
def test_a_list_may_be_longer_and_larger_than_a_request(shop: Shop):
    shop.worker(concurrency=16, threads=True)
    inputs = numbered(2100) + [{"value": "ü" * 400_000}] * 12
    ids = shop.sender.call("send_many", "echo", inputs)
    shop.check_done(ids)
    for place in (0, 1023, 1024, 2099, 2111):
        assert shop.sender.result(ids[place]) == inputs[place]["value"]
    assert shop.sender.send_many(0) == []


@pytest.mark.slow
def test_a_full_queue_delays_a_list_and_keeps_its_order(shop: Shop):
    shop.cluster.baton("queue", "set", shop.queue, "--max-tasks", 10)
    shop.worker()
    ids = shop.sender.call("send_calls", [{"order_key": "ada"}] * 40)
    shop.check_done(ids)
    assert [note["id"] for note in shop.notes()] == ids


@pytest.mark.slow
def test_many_callers_share_one_app(shop: Shop):
    shop.worker(concurrency=8)
    pairs = shop.sender.call("round_trips_at_once", 100)
    assert [result for _, result in pairs] == list(range(100))
    shop.check_done([task for task, _ in pairs])


def test_a_running_task_shows_its_log_and_progress_and_learns_of_a_cancel(shop: Shop):
    shop.worker(lease=600)  # No heartbeat is due, so only a check can bring the news.
    sender = shop.driver(BATON_SECRET_FILE=shop.cluster.security.secret_file("owner"))
    cancelled, kept = ids = sender.send_many(2, "gated")
    for number, task in enumerate(ids):
        shown = shop.await_task(task, status="RUNNING", progress={"percent": 40, "text": "waiting"})
        assert (task, shown["token"]) in [(note["id"], note["token"]) for note in shop.notes()]
        await_condition(lambda: shop.log_of(task).count("✓") >= 3, PATIENCE, "the log is live")
        assert sorted(re.findall(r"\w+ ✓ \d", shop.log_of(task))) == [f"{way} ✓ {number}" for way in ("job", "printed", "warned")]
    sender.call("cancel", cancelled)
    lost, = await_condition(lambda: shop.notes("lost"), 5, "the handler learns of the cancel")
    assert_fields(lost, id=cancelled, saving="claim_superseded")
    shop.open_gate()
    assert (sender.result(kept), sender.call("status", cancelled)) == (1, "CANCELLED")


@pytest.mark.slow
def test_a_checkpoint_survives_a_failure_and_only_the_last_attempt_has_children(shop: Shop):
    shop.worker(concurrency=1)
    assert shop.sender.result(parent := shop.sender.send("resume", backoff="10ms")) == {"page": 7}
    child, = shop.notes()
    assert shop.sender.result(child["id"]) == 2
    assert_fields(shop.get(f"/tasks/{child['id']}"), parent=parent)


@pytest.mark.slow
def test_events_of_a_topic_are_read_and_handled_by_the_other_language(shop: Shop):
    shop.variables |= {"SHOP_TOPIC": f"{shop.queue}/news", "BATON_SECRET_FILE": shop.cluster.security.secret_file("owner")}
    events = [[1, "eu.paid", {"eur": 12}], [2, "eu.sent", "12"], [3, "us.paid", None]]
    shop.sender.call("create_topic", "*.paid")
    assert [shop.sender.call("publish", subject, payload) for _, subject, payload in events] == [1, 2, 3]
    assert shop.sender.call("read", 3) == events
    shop.worker(shop.other)
    assert sorted(note["event"] for note in shop.await_notes(2)) == events[::2]


@pytest.mark.slow
def test_hooks_surround_sending_and_running(shop: Shop):
    shop.variables["SHOP_HOOKS"] = "1"
    shop.worker(shop.other)
    for task in ("echo", "echo_async"):
        assert shop.sender.result(shop.sender.send(task, {"value": 7})) == 7
    assert [(note["tenant"], note["starts"]) for note in shop.notes("before")] == [("ada", 0)] * 2
    assert [note["starts"] for note in shop.notes("after")] == [1, 1]
