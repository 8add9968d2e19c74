"""Workflows wait without a slot, and neither repeat a saved step nor make a child twice, wherever their worker dies."""
import itertools
from collections import Counter
from collections.abc import Callable

import pytest

from tests.harness.rest import post
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.packages.holding_proxy import COMPLETION, SEND, STEPS
from tests.integration.packages.shops import LEASE, Shop, assert_fields, kill_with_children, plain_get, raises, start_chaos

SAVE, SUSPEND, READ, POLL = rb'"op": ?"checkpoint"', rb'"op": ?"release"', rb"^GET \S*/tasks/", rb"^POST \S*/claims"


def saved_steps(shop: Shop, task: str) -> list[str]:
    return [step["name"] for step in shop.get(f"/tasks/{task}/checkpoint").get("steps", []) if "end" in step]


def step_runs(shop: Shop) -> Counter[str]:
    return Counter(note["step"] for note in shop.notes("step"))


def awaits_signal(shop: Shop, task: str) -> bool:
    return "signal" in shop.get(f"/tasks/{task}").get("waitsFor", {})


def approve_and_finish(shop: Shop, task: str, is_interrupted: Callable[[], bool] = bool) -> None:
    """The signal comes only once the task waits for it, so that every run makes the same requests."""
    def is_over() -> bool:
        if awaits_signal(shop, task):
            post(shop.cluster.door().http, f"/tasks/{task}/signals/approved", {"by": "ada"})
        return is_interrupted() or shop.get(f"/tasks/{task}")["status"] in ("SUCCESS", "FAILED")
    await_condition(is_over, PATIENCE, "the order ends")


@pytest.mark.smoke
def test_a_workflow_needs_one_slot_and_goes_on_in_the_other_language(shop: Shop):
    first = shop.worker(concurrency=1)
    task = shop.sender.send("fulfil", {"order": 7})
    await_condition(lambda: awaits_signal(shop, task), PATIENCE, "it waits for the approval")
    assert first.terminate() == 0
    shop.worker(shop.other, concurrency=1)
    shop.sender.call("signal", task, "approved", True)
    assert shop.sender.result(task) == [7, [0, 1]]
    assert saved_steps(shop, task) == ["charge", "cooling-off", "approved", "labels", "ship"]
    assert step_runs(shop) == {"charge": 1, "ship": 1}
    assert len({note["key"] for note in shop.notes("step")}) == 1
    shop.await_task(task, attempts=1, failures=0)
    shop.check_tasks(3)
    with raises(code="conflict"):
        shop.sender.call("signal", task, "late", True)


def test_without_the_right_to_look_a_hook_gets_the_keys_and_arguments_of_the_last_restart(shop: Shop):
    shop.variables["SHOP_MONTHLY"] = "1"
    shop.worker()
    task = shop.sender.send("monthly", {"month": 1})
    waits, = shop.await_notes(1, "waits")
    shop.await_task(task, state="blocked")
    shop.cluster.baton("task", "kill", task)
    assert_fields(shop.await_notes(1, "told")[0], key=waits["key"], month=2)


def test_an_early_signal_needs_no_suspend_and_a_wait_can_time_out(shop: Shop):
    name, value = "a/b ?&#%+ü", {"by": ["Zoë\n", False]}
    shop.await_task(task := shop.sender.send("listen", {"name": name, "timeout": "3d"}), state="ready")
    shop.sender.call("signal", task, name, value)
    shop.worker(BATON_URL=(proxy := shop.proxy()).url)
    assert (shop.sender.result(task), proxy.seen(SUSPEND)) == (value, [])
    assert shop.sender.result(shop.sender.send("listen", {"name": name, "timeout": 0})) is None


def test_a_replaced_task_has_the_result_of_the_latest(shop: Shop):
    ids = [shop.sender.send("echo", {"value": value}, latest="ada", delay="1h", max_delay="100ms") for value in range(3)]
    shop.worker()
    assert [shop.sender.result(task) for task in ids] == [2] * 3
    shop.sender.call("wait", ids[0], PATIENCE)
    assert [note["id"] for note in shop.notes()] == ids[2:]


@pytest.mark.slow
def test_a_gather_of_ten_thousand_needs_no_kept_results(shop: Shop):
    shop.cluster.baton("queue", "set", f"{shop.queue}.parts", "--keep", "none")
    shop.worker(concurrency=32, threads=True, SHOP_PARTS=1)
    task = shop.driver(SHOP_PARTS=1).send("fan_out", {"count": 10_000})
    for done in range(1000, 10_001, 1000):
        await_condition(lambda: shop.get(f"/queues/{shop.queue}.parts")["done"] >= done, PATIENCE, f"{done} children are done")
    assert shop.sender.result(task) == list(range(10_000))
    shop.await_fields(f"/queues/{shop.queue}.parts", done=10_000, ready=0, claimed=0)


@pytest.mark.slow
def test_a_failed_child_can_be_caught_and_one_in_its_parents_series_is_refused(shop: Shop):
    shop.worker(concurrency=1)
    with raises(type="TaskFailed") as error:
        shop.sender.result(shop.sender.send("tolerate", order_key="child"))
    assert "ordering key" in error["reason"], error
    assert shop.notes() == []
    assert shop.sender.result(shop.sender.send("tolerate")) == {"reason": "no such user", "results": [1, None, None]}


@pytest.mark.slow
def test_a_gather_waits_again_for_a_child_that_was_redriven(shop: Shop):
    trap = (proxy := shop.proxy()).hold(READ, "request")
    shop.worker(concurrency=1, BATON_URL=proxy.url)
    task = shop.sender.send("tolerate", {"skip": 2})
    trap.await_caught()
    assert_fields(post(shop.cluster.door().http, "/dead/redrive", {"queue": shop.queue}), changed=1)
    trap.release()
    assert [result["failures"] for result in shop.sender.result(task)] == [0]
    assert len(proxy.seen(rb'"children":true')) == 2
    shop.check_tasks(2)


@pytest.mark.slow
def test_a_gather_makes_its_rounds_as_small_as_the_limits_need(shop: Shop):
    shop.worker(concurrency=8, threads=True)
    shop.await_task(task := shop.sender.send("crowd", {"spawned": 30, "count": 1000}, attempts=1), state="blocked")
    shop.open_gate()
    assert shop.sender.result(task) == list(range(1000))
    shop.cluster.baton("queue", "set", shop.queue, "--max-tasks", "10")
    assert shop.sender.result(shop.sender.send("crowd", {"spawned": 0, "count": 23}, attempts=1)) == list(range(23))
    shop.check_tasks(1031 + 24)


@pytest.mark.slow
def test_a_parent_that_died_of_its_child_is_repaired_by_two_redrives(shop: Shop):
    shop.worker()
    shop.await_task(task := shop.sender.send("insist"), state="dead")
    for dead in (shop.get(f"/tasks/{task}/checkpoint")["steps"][0]["failed"][0]["id"], task):
        shop.cluster.baton("dead", "redrive", dead)
        shop.await_task(dead, state="done")
    assert shop.sender.result(task)[1]["failures"] == 0
    shop.check_tasks(3)


@pytest.mark.slow
def test_a_signal_and_a_cancellation_reach_the_replacement(shop: Shop):
    first, last = [shop.sender.send("echo", {"value": value}, latest="ada", delay="1h") for value in range(2)]
    shop.sender.call("signal", first, "go", 7)
    shop.await_task(last, signals={"go": 7})
    shop.driver(BATON_SECRET_FILE=shop.cluster.security.secret_file("owner")).call("cancel", first)
    shop.await_task(last, state="cancelled")


@pytest.mark.slow
def test_a_step_that_outlasts_the_drain_is_the_only_one_to_run_again(shop: Shop):
    worker = shop.worker(drain=0)
    task = shop.sender.send("linger", attempts=1)
    shop.await_notes(1)
    assert worker.terminate() == 0
    shop.open_gate()
    shop.worker()
    assert (shop.sender.result(task), step_runs(shop), len(shop.notes())) == (1, {"charge": 1}, 2)


@pytest.mark.slow
@pytest.mark.parametrize("pattern", (SAVE, SUSPEND, SEND, READ), ids=["save", "suspend", "send", "read"])
@pytest.mark.parametrize("step", STEPS)
def test_a_cut_request_of_a_workflow_repeats_no_step(shop: Shop, pattern: bytes, step: str):
    trap = (proxy := shop.proxy()).hold(pattern, step)
    shop.worker(lease=2 * LEASE, BATON_URL=proxy.url)
    task = shop.sender.send("fulfil", {"order": 7}, attempts=1)
    approve_and_finish(shop, task, trap.has_caught)
    trap.await_caught()
    trap.cut()
    approve_and_finish(shop, task)
    assert (shop.sender.result(task), step_runs(shop)) == ([7, [0, 1]], {"charge": 1, "ship": 1})
    shop.check_tasks(3)


@pytest.mark.slow
@pytest.mark.parametrize("pattern", (SAVE, SUSPEND, SEND, READ, COMPLETION, POLL),
                         ids=["save", "suspend", "send", "read", "completion", "poll"])
@pytest.mark.parametrize("step", STEPS)
def test_a_worker_is_killed_before_and_after_each_request_of_a_workflow(shop: Shop, pattern: bytes, step: str):
    """Each kind of request is counted apart, so that a heartbeat or one more poll does not make the count skip a request."""
    orphans = []
    for skip in itertools.count():
        trial = shop.enter_context(Shop(shop.cluster, shop.project, shop.language))
        trap = (proxy := trial.proxy()).hold(pattern, step, skip)
        task = shop.sender.send("fulfil", {"order": 7}, queue=trial.queue, attempts=1)
        doomed = trial.worker(concurrency=1, lease=LEASE, BATON_URL=proxy.url)
        approve_and_finish(trial, task, trap.has_caught)
        kill_with_children(doomed)
        trap.cut()
        if len(proxy.seen(pattern)) <= skip:
            break
        orphans.append((trial, task, {name: step_runs(trial)[name] for name in saved_steps(trial, task)}))
    assert len(orphans) >= {SAVE: 5, SUSPEND: 3, SEND: 1, READ: 2, COMPLETION: 3, POLL: 1}[pattern], len(orphans)
    for trial, task, saved_runs in orphans:
        trial.worker(concurrency=1)
        approve_and_finish(trial, task)
        assert shop.sender.result(task) == [7, [0, 1]]
        assert {name: step_runs(trial)[name] for name in saved_runs} == saved_runs
        assert step_runs(trial).total() <= 3, step_runs(trial)
        assert len({note["key"] for note in trial.notes("step")}) == 1
        assert len({note["id"] for note in trial.notes()}) == 2
        trial.check_tasks(3)
        trial.close()


@pytest.mark.slow
def test_under_chaos_and_kills_every_workflow_ends_and_makes_each_child_once(shop: Shop):
    address = start_chaos(shop)
    ids = [shop.sender.send("fulfil", {"order": order}, max_expiries=100) for order in range(40)]
    for number, task in enumerate(ids):
        if number % 10 == 0:
            worker = shop.worker(concurrency=16, threads=True, lease=LEASE)
        shop.sender.call("signal", task, "approved", True)
        if number % 10 == 9:
            await_condition(lambda: len({note["id"] for note in shop.notes()}) > 2 * number - 10, PATIENCE, "children run")
            kill_with_children(worker)
    shop.worker(concurrency=16, threads=True, lease=LEASE)
    assert [shop.sender.result(task) for task in ids] == [[order, [0, 1]] for order in range(40)]
    assert_fields(plain_get(address, f"/api/v1/queues/{shop.queue}"), done=120, ready=0, claimed=0, delayed=0, blocked=0, dead=0)
    assert len({note["key"] for note in shop.notes("step")}) == 40
    assert len(shop.notes()) > 80, "no child has run again"


@pytest.mark.slow
def test_a_refused_save_or_wait_fails_the_attempt_and_starts_no_child(shop: Shop):
    """To the manager, a misspelt field is what a new field is to an older version."""
    (proxy := shop.proxy()).edit_request = lambda request: request.replace(b'"sequence"', b'"seqwence"')
    shop.worker(BATON_URL=proxy.url)
    for name, arguments in [("tolerate", {}), ("listen", {"name": "go", "timeout": 1}), ("linger", {})]:
        with raises(type="TaskFailed") as error:
            shop.sender.result(shop.sender.send(name, arguments, attempts=1))
        assert "seqwence" in error["reason"], error
    assert shop.notes() == []
    shop.check_tasks(3)
