"""Sending to a workflow: messages, signals, cancel requests and its state. The stand-in and a cluster pass the same cases."""

import asyncio
import functools
import runpy
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace
from unittest import mock

import pytest

from baton_client import BatonError, OutcomeUnknown, TaskCancelled, current_job
from baton_client.transport import cluster
from baton_client.transport.waiting import BLOCKING, block
from baton_client.values import encode
from support import PATIENCE, ROOT, raises, wait_for

slow = pytest.mark.slow


@pytest.fixture
def flows(tasks, cleanup):
    module = SimpleNamespace(**runpy.run_path(str(ROOT / "tests/inboxes.py")))
    cleanup.callback(module.app.close)
    return module


@pytest.fixture(params=["stand-in", "strict stand-in", pytest.param("cluster", marks=slow)])
def work(request, flows, cleanup, start_worker):
    """Chooses where the tasks go, and returns the function that has them run."""
    if request.param == "cluster":
        return functools.cache(lambda: start_worker("--threads", "--concurrency=4", app="inboxes:app"))
    return cleanup.enter_context(flows.app.testing(strict=request.param != "stand-in")).drain


def test_messages_are_received_in_order_with_any_json_value(flows, work):
    run, values = flows.collect.send(5), [None, False, "ü", {"a": [1]}]
    for value in values:
        run.message("item", value)
    work()
    wait_for(lambda: run.state() == values)
    asyncio.run(run.message_async("item"))
    work()
    assert run.result(PATIENCE) == run.state() == asyncio.run(run.state_async()) == [*values, True]
    with raises("conflict"):
        run.message("item")


def test_a_message_that_is_too_large_or_badly_named_is_refused(flows, work):
    run = flows.collect.send(1)
    run.message("a name/with?signs&ü", "x" * 4094)
    with raises("too_large"):
        run.message("item", "x" * 4095)
    for name, value in ("", 1), ("..", 1), ("item", {1}):
        with raises("invalid_argument"):
            run.message(name, value)


@pytest.mark.parametrize("count, size", [(256, 1), (64, 4090)])
def test_a_full_inbox_asks_the_sender_to_retry_later(flows, work, count, size):
    run = flows.collect.send(1)
    for _ in range(count):
        run.message("item", "x" * size)
    with raises("retry_later"), mock.patch.object(cluster, "pause_after", return_value=3600):
        run.message("item", "x" * 4000)
    run.message("another name", "x" * 4000)


def test_a_signal_says_whether_it_was_ignored(flows, work):
    run = flows.collect.options(key="k").send(1)
    assert [run.signal("a", 1), run.signal("a", 1), run.signal("a", 2), asyncio.run(run.signal_async("a", 2))] == [True, True, False, False]
    assert [flows.collect.signal("k", "a", 2), asyncio.run(flows.collect.signal_async("k", "b", 2))] == [False, True]
    assert run.info()["signals"] == {"a": 1, "b": 2}


def test_a_cancel_request_lets_the_workflow_clean_up(flows, work):
    run, ended = flows.collect.send(1), flows.collect.send(0)
    work()
    assert run.state() is None
    run.request_cancel()
    asyncio.run(run.request_cancel_async())
    work()
    with raises("task_cancelled", kind=TaskCancelled):
        run.wait(PATIENCE)
    run.request_cancel()
    assert run.state() == "cleaned up"
    ended.wait(PATIENCE)
    with raises("conflict"):
        ended.request_cancel()


def test_a_message_and_a_cancel_request_reach_the_task_that_has_replaced_theirs(flows, work):
    first = flows.collect.options(latest="k", delay="1h").send(1)
    second = flows.collect.options(latest="k").send(2)
    first.message("item", 1)
    work()
    wait_for(lambda: second.state() == [1])
    first.request_cancel()
    work()
    wait_for(lambda: second.status() == "CANCELLED")


def test_the_state_is_found_behind_megabytes_of_later_steps(flows, work):
    run, plain = flows.bury_state.send("early", 4), flows.double.send(1)
    work()
    run.wait(PATIENCE)
    assert (run.state(), plain.state()) == ("early", None)


def test_a_message_by_key_needs_a_workflow_or_starts_one(flows, work):
    with raises("not_found", "'k'"):
        flows.collect.message("k", "item")
    with raises("not_found", "'k'"):
        flows.collect.signal("k", "item")
    run = flows.collect.message("k", "item", 1, start=flows.collect.call(4))
    assert run == flows.collect.message("k", "item", 2, start=flows.collect.call(99)) == flows.collect.message("k", "item", 3)
    assert run == asyncio.run(flows.collect.message_async("k", "item", 4)) == flows.collect.options(key="k").send(4)
    work()
    assert run.result(PATIENCE) == [1, 2, 3, 4]
    with raises("conflict"):
        flows.collect.message("k", "item")
    again = asyncio.run(flows.collect.message_async("k", "item", 5, start=flows.collect.call(1)))
    work()
    assert again != run and again.result(PATIENCE) == [5]


def test_a_workflow_that_was_asked_to_cancel_is_not_given_a_message_that_could_start_another(flows, work):
    (first := flows.collect.options(key="k").send(1)).request_cancel()
    second = flows.collect.message("k", "item", 1, start=flows.collect.call(1))
    work()
    assert second != first and second.result(PATIENCE) == [1]


def test_a_message_with_start_says_at_once_that_an_old_manager_takes_no_messages(flows):
    backend = flows.app.internals.sender.backend
    with raises("not_found", "no such path"), mock.patch.object(backend, "message") as message:
        message.side_effect = [BatonError("no such path", code="not_found")] * 2
        flows.collect.message("k", "item", start=flows.collect.call(1))


def test_a_wrong_key_or_start_is_refused(flows, work):
    for key, start in (7, None), ("", flows.collect.call(1)), ("k", {"count": 1}), ("k", flows.collect.options(tx=object()).call(1)):
        with raises("invalid_argument"):
            flows.collect.message(key, "item", start=start)


@pytest.mark.parametrize("strict", [False, True])
@pytest.mark.parametrize("moment", ["in its last step", "before its completion", "after its completion", "after the search"])
def test_a_message_with_start_is_read_although_the_workflow_ends_at_that_moment(app, strict, moment):
    read = []

    def send_second(now):
        if now == moment and not sent:
            sent.append(True)
            take_one.message("k", "item", 2, start=take_one.call())

    @app.workflow
    def take_one():
        item = current_job().receive("item")
        current_job().step("note", lambda: (read.append(item), send_second("in its last step")))

    def around(method, before, after):
        def call(*arguments):
            before(*arguments)
            outcome = method(*arguments)
            after(*arguments)
            return outcome
        return call

    def at_completion(now):
        return lambda claim, ending: ending.get("result") and send_second(now)

    with app.testing(strict=strict) as recorder:
        sent = []
        take_one.message("k", "item", 1, start=take_one.call())
        recorder._end = around(recorder._end, at_completion("before its completion"), at_completion("after its completion"))
        if moment == "after the search":
            recorder.message = around(recorder.message, lambda *_: recorder.drain(), lambda *_: None)
            send_second(moment)
        recorder.drain()
    assert read == [1, 2]


@slow
def test_no_message_is_lost_or_doubled_while_senders_race_with_the_ends_of_their_workflow(flows, start_worker, tmp_path):
    (folder := tmp_path / "read").mkdir()
    start_worker("--threads", "--concurrency=4", app="inboxes:app")

    def send(number):
        run = flows.take_one.message("k", "item", number, start=flows.take_one.call(str(folder)))
        wait_for(lambda: number % 2 or str(number) in [path.read_text() for path in folder.iterdir()])
        return run

    with ThreadPoolExecutor(3) as senders:
        runs = set(senders.map(send, range(150)))
    for run in runs:
        run.wait(PATIENCE)
    assert sorted(int(path.read_text()) for path in folder.iterdir()) == list(range(150))


@slow
def test_a_message_whose_answer_is_lost_is_added_once(flows):
    run, backend, losses = flows.collect.send(1), flows.app.internals.sender.backend, iter([True, False, True])
    try_once = backend.cluster.try_once

    async def lose_answer(*arguments):
        answer = await try_once(*arguments)
        if next(losses):
            raise OutcomeUnknown("no answer")
        return answer

    with mock.patch.object(backend.cluster, "try_once", lose_answer):
        run.message("item", 1)
        with raises("outcome_unknown", kind=OutcomeUnknown), mock.patch.object(cluster, "pause_after", return_value=3600):
            run.message("item", 2)
    assert [message["value"] for message in block(backend.workflow(BLOCKING, run.id))["messages"]] == [1, 2]


@slow
def test_a_signal_whose_answer_is_lost_does_not_reach_the_run_after_a_restart(flows, queue):
    run, backend = flows.collect.send(1), flows.app.internals.sender.backend
    try_once, losses = backend.cluster.try_once, iter([True, False])
    claim, = block(backend.request(BLOCKING, "POST", f"/queues/{queue}/claims", {"wait": 30}))["claims"]

    async def restart_and_lose_answer(waiter, manager, *request):
        answer = await try_once(waiter, manager, *request)
        if next(losses):
            restart = encode({"keep": 0, "sequence": 1, "checkpoint": "{}", "forgetSignals": ["renew"]})
            await try_once(waiter, manager, "POST", f"/tasks/{run.id}/claims/{claim['token']}/checkpoint", restart, PATIENCE)
            raise OutcomeUnknown("no answer")
        return answer

    with mock.patch.object(backend.cluster, "try_once", restart_and_lose_answer):
        run.signal("renew")
    assert "signals" not in run.info()
    run.signal("renew")
    assert run.info()["signals"] == {"renew": True}


@slow
def test_parents_that_fill_their_queue_do_not_block_their_children(flows, queue, start_worker):
    backend = flows.app.internals.sender.backend
    block(backend.request(BLOCKING, "PATCH", f"/queues/{queue}", {"maxTasks": 20}))
    parents = flows.spread.send_many([{"count": 3}] * 20)
    with pytest.raises(BatonError), mock.patch.object(cluster, "pause_after", return_value=3600):
        flows.double.send(1)
    start_worker("--threads", "--concurrency=4", app="inboxes:app")
    assert [parent.result(PATIENCE) for parent in parents] == [6] * 20


def test_drain_skips_sleeps_and_backoffs_and_leaves_a_timeout_to_the_next_drain(app, recorder):
    @app.workflow
    def patient():
        job = current_job()
        job.sleep("nap", "3d")
        job.step("flaky", lambda step: 1 / (step.attempt - 1), backoff="1h")
        return [job.wait_any(name, messages=["m"], timeout="1h").kind for name in ("first", "second")]

    late, prompt = patient.send(), patient.send()
    recorder.drain()
    prompt.message("m")
    recorder.drain()
    assert [late.status(), prompt.status()] == ["SCHEDULED"] * 2
    late.message("m")
    recorder.drain()
    assert [late.result(), prompt.result()] == [["timeout", "message"], ["message", "timeout"]]


@pytest.mark.parametrize("strict", [False, True])
def test_drain_ends_the_sleeps_of_several_workflows_in_the_order_of_their_times(app, strict):
    woken = []

    @app.workflow
    def sleeper(naps):
        for nap in naps:
            current_job().sleep("nap", nap)
        current_job().step("note", lambda: woken.append(naps))

    with app.testing(strict=strict) as recorder:
        sleeper.send_many({"naps": naps} for naps in (["2h", "2h"], ["3h"], ["1h"]))
        recorder.drain()
    assert woken == [["1h"], ["3h"], ["2h", "2h"]]
