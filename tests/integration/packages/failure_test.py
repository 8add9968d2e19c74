"""Nothing is lost or made twice when connections, managers, the center, senders or workers fail."""
import time

import pytest

from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.packages.holding_proxy import CLAIM, COMPLETION, PUBLISH, SEND, STEPS, Trap
from tests.integration.packages.shops import (LEASE, Shop, assert_fields, kill_with_children, numbered, plain_get, raises, repair,
                                              start_chaos)


def strike(shop: Shop, trap: Trap, victim: str) -> None:
    manager = trap.await_caught()
    if victim == "manager":
        manager.kill()
    if victim == "center":
        shop.cluster.center.kill()
        shop.cluster.center.launch()
    trap.cut()
    if victim == "center":
        shop.cluster.center.await_listening()


def test_a_cut_at_each_step_of_a_send_and_a_completion_changes_nothing(shop: Shop):
    shop.variables["BATON_URL"] = (proxy := shop.proxy()).url
    ids = []
    for step in STEPS:
        trap = proxy.hold(SEND, step)
        shop.sender.begin("send_many", "echo", numbered(3))
        strike(shop, trap, "connection")
        ids += shop.sender.answer()
    assert [b"repeat=true" in request for request in proxy.seen(SEND)[:2]] == [False, True]
    assert proxy.seen(rb"(?i)requestId|Idempotency-Key") == []
    first = proxy.hold(COMPLETION, "request")
    shop.await_queue(ready=len(ids))
    shop.worker(concurrency=len(ids), threads=True, lease=2 * LEASE)  # A claim in the lost answer has to wait for its lease.
    first.await_caught()
    second = proxy.hold(COMPLETION, "answer")
    first.cut()
    strike(shop, second, "connection")
    assert [shop.sender.result(task) for task in ids] == [0, 1, 2] * 2
    shop.check_done(ids)


@pytest.mark.slow
@pytest.mark.parametrize("victim", ("manager", "center"))
@pytest.mark.parametrize("step", STEPS)
def test_a_daemon_is_killed_at_each_step_of_a_send(shop: Shop, victim: str, step: str):
    trap = (proxy := shop.proxy()).hold(SEND, step)
    (sender := shop.driver(BATON_URL=proxy.url)).begin("send_many", "echo", numbered(5))
    strike(shop, trap, victim)
    ids = sender.answer()
    repair(shop.cluster)
    shop.worker()
    shop.check_done(ids)


@pytest.mark.slow
def test_a_manager_is_killed_before_it_can_report_a_send(shop: Shop):
    shop.variables["BATON_URL"] = (proxy := shop.proxy()).url
    first = shop.sender.send("quiet")
    shop.cluster.center.kill()
    trap = proxy.hold(SEND, "answer")
    shop.sender.begin("send_many", "echo", numbered(5))
    strike(shop, trap, "manager")
    shop.cluster.center.start()
    ids = shop.sender.answer()
    repair(shop.cluster)
    shop.worker()
    shop.check_done([first, *ids])


@pytest.mark.slow
@pytest.mark.parametrize("step", STEPS)
def test_a_sender_is_killed_at_each_step_and_sends_its_key_again(shop: Shop, step: str):
    trap = (proxy := shop.proxy()).hold(SEND, step)
    (doomed := shop.driver(BATON_URL=proxy.url)).begin("send", "quiet", {}, {"key": "order-7"})
    trap.await_caught()
    doomed.kill()
    trap.cut()
    assert_fields(shop.sender.call("send", "quiet", {}, {"key": "order-7"}), duplicate=step == "answer")
    shop.check_tasks(1)


@pytest.mark.slow
@pytest.mark.parametrize("victim", ("manager", "center"))
@pytest.mark.parametrize("step", STEPS)
def test_a_daemon_is_killed_at_each_step_of_a_completion(shop: Shop, victim: str, step: str):
    trap = (proxy := shop.proxy()).hold(COMPLETION, step)
    shop.worker(lease=2 * LEASE, BATON_URL=proxy.url)  # The second task may go to the dead manager, and then waits for a lease.
    first = shop.sender.send("echo", {"value": 1})
    strike(shop, trap, victim)
    assert shop.sender.result(first) == 1
    assert shop.sender.result(second := shop.sender.send("echo", {"value": 2})) == 2
    repair(shop.cluster)
    shop.check_done([first, second])


@pytest.mark.slow
@pytest.mark.parametrize("step", STEPS)
def test_a_worker_is_killed_at_each_step_of_a_completion(shop: Shop, step: str):
    trap = (proxy := shop.proxy()).hold(COMPLETION, step)
    doomed = shop.worker(lease=LEASE, BATON_URL=proxy.url)
    task = shop.sender.send("echo", {"value": 1})
    trap.await_caught()
    kill_with_children(doomed)
    trap.cut()
    shop.worker()
    assert shop.sender.result(task) == 1
    shop.check_done([task], starts=2 if step == "request" else 1)


@pytest.mark.slow
def test_a_lost_claim_and_a_killed_worker_use_up_no_attempt(shop: Shop):
    shop.await_task(task := shop.sender.send("gated", {"value": 1}, attempts=1), state="ready")
    trap = (proxy := shop.proxy()).hold(CLAIM, "answer")
    doomed = shop.worker(lease=LEASE, BATON_URL=proxy.url)
    strike(shop, trap, "connection")
    shop.await_notes(1)
    kill_with_children(doomed)
    shop.await_task(task, state="ready", expiries=2)
    shop.open_gate()
    shop.worker()
    shop.check_done([task], starts=2)


@pytest.mark.slow
def test_a_late_first_request_or_answer_makes_no_second_task(shop: Shop):
    sends, ids = [], []
    for step in STEPS:
        trap = (proxy := shop.proxy()).hold(SEND, step)
        (sender := shop.driver(BATON_URL=proxy.url)).begin("send_many", "echo", numbered(2))
        sends.append((trap, sender))
    for trap, sender in sends:
        ids += sender.answer()
        ids.append(sender.send("quiet"))  # This tells the cluster that the earlier numbers are resolved.
        trap.release()
        await_condition(trap.answered.is_set, PATIENCE, "the first try is answered")
        ids.append(sender.send("quiet"))
    shop.worker()
    shop.check_done(ids)


@pytest.mark.slow
def test_a_send_that_is_never_answered_has_an_unknown_outcome(shop: Shop):
    (proxy := shop.proxy()).swallows = True
    sender = shop.driver(BATON_URL=proxy.url, SHOP_SEND_TIMEOUT=3)
    sender.begin("send", "quiet", {}, {})
    assert sender.has_answered(within=9), "the send has outlasted its time-out"
    with raises(type="OutcomeUnknown", code="outcome_unknown"):
        sender.answer()
    proxy.swallows = False
    sender.send("quiet")
    shop.check_tasks(1)


@pytest.mark.slow
def test_an_event_whose_answer_is_lost_is_not_published_again(shop: Shop):
    trap = (proxy := shop.proxy()).hold(PUBLISH, "answer")
    sender = shop.driver(BATON_URL=proxy.url, SHOP_TOPIC=f"{shop.queue}.news", BATON_SECRET_FILE=shop.cluster.security.secret_file("owner"))
    sender.call("create_topic", "none")
    sender.begin("publish", "paid", 1)
    strike(shop, trap, "connection")
    with raises(type="OutcomeUnknown"):
        sender.answer()
    assert sender.call("publish", "paid", 2) == 2


@pytest.mark.slow
def test_a_log_whose_answer_is_lost_has_each_line_once(shop: Shop):
    trap = (proxy := shop.proxy()).hold(rb'"op": ?"log"', "answer")
    shop.worker(BATON_URL=proxy.url)
    task = shop.sender.send("chatter", {"lines": 2000})
    strike(shop, trap, "connection")
    shop.sender.result(task)
    assert shop.log_of(task) == "".join(f"🦆 {number}\n" for number in range(2000)), shop.log_of(task)[:300]


@pytest.mark.slow
def test_a_worker_and_a_sender_leave_a_hanging_manager(shop: Shop):
    """The worker's lease is shorter than the time that a manager may take for an answer."""
    shop.worker(lease=2 * LEASE, BATON_URL=(proxy := shop.proxy()).url)
    trap = proxy.hold(rb'"op": ?"heartbeat"', "request")
    running = shop.sender.send("gated", {"value": 1}, max_expiries=1)
    hanging = trap.await_caught()
    trap.release()
    for _ in range(60):  # A sender starts at a random manager.
        trap = proxy.hold(SEND, "request")
        (sender := shop.driver(BATON_URL=proxy.url)).begin("send", "echo", {"value": 2}, {})
        if trap.await_caught() is hanging:
            break
        sender.kill()
        trap.cut()
    hanging.pause()
    paused = time.monotonic()
    trap.release()
    assert sender.result(sent := sender.answer()["id"]) == 2
    await_condition(lambda: shop.notes("lost") or time.monotonic() > paused + 3 * LEASE, PATIENCE, "more than the lease has passed")
    shop.open_gate()
    assert sender.result(running) == 1
    repair(shop.cluster)
    shop.check_done([running, sent])


@pytest.mark.slow
def test_without_a_center_sends_succeed_and_completions_wait(shop: Shop):
    shop.worker(lease=LEASE)
    ids = [shop.sender.send("gated", {"value": 1}, max_expiries=1)]
    shop.await_task(ids[0], status="RUNNING")
    shop.cluster.center.kill()
    ids += shop.driver().send_many(5)
    shop.sender.begin("result", ids[0], PATIENCE)
    (keyed := shop.driver()).begin("send", "quiet", {}, {"key": "needs the center"})
    shop.open_gate()
    assert not keyed.has_answered(within=2 * LEASE), keyed.answer()
    repair(shop.cluster)
    assert shop.sender.answer() == 1
    shop.check_done([*ids, keyed.answer()["id"]])


@pytest.mark.slow
def test_under_chaos_tasks_run_again_but_none_is_lost_or_made_twice(shop: Shop):
    address = start_chaos(shop)
    shop.worker(concurrency=32, threads=True, lease=2 * LEASE)
    ids = shop.sender.call("send_each", 75) + shop.sender.send_many(75)
    assert [shop.sender.result(task) for task in ids] == [*range(75)] * 2
    queue = plain_get(address, f"/api/v1/queues/{shop.queue}")
    assert_fields(queue, done=len(ids), ready=0, claimed=0, delayed=0, dead=0)
    assert {note["id"] for note in shop.notes()} == set(ids)
    assert len(shop.notes()) > len(ids), "no task has run again"
