"""The steps of an `app.workflow`: their attempts, errors, keys and timeouts, and what a redrive repeats."""

import asyncio
import functools
import logging
import time
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import pytest

from baton_client import BatonError, ChildFailed, GiveUp, Postpone, Retry, StepFailed, current_job
from support import PATIENCE, raises


class Declined(Exception):
    def __init__(self):
        super().__init__("no money")
        vars(self).update(code="no_funds", status=402, request="secret")


def fail():
    raise Declined


def test_a_step_has_its_own_attempts_and_keeps_its_key(rig):
    def flaky(step):
        rig.seen.append((step.key, step.attempt))
        assert step.key == current_job().key("pay")
        return 1 // (step.attempt // 3)

    run = rig.run(lambda job: [job.step("pay", flaky, attempts=3) for _ in range(2)], attempts=1)
    assert (run.result(), run.info()["failures"]) == ([1, 1], 0)
    assert [attempt for _, attempt in rig.seen] == [1, 2, 3] * 2 and len({key for key, _ in rig.seen}) == 2


def test_only_a_required_parameter_gets_the_step(rig):
    assert rig.result(lambda job: [job.step("a", lambda x=7: x), job.step("b", int), job.step("c", lambda step: step.attempt)]) == [7, 0, 1]


def test_attempts_and_backoff_default_to_those_of_the_task(rig):
    run = rig.dies(lambda job: job.step("pay", fail), "'pay' has failed in attempt 4: Declined: no money", attempts=4, backoff="10s..25s")
    assert [round((each["until"] - each["at"]) / 1000) for each in rig.records(run, "retry")] == [10, 20, 25]


def test_the_first_run_and_a_replay_see_the_same_final_error(rig):
    def handler(job):
        try:
            job.step("pay", fail, attempts=2)
        except StepFailed as error:
            rig.seen.append((error.step, error.attempts, error.error_name, error.message, error.code, error.fields, error.__context__))
        job.sleep("nap", 1)

    rig.run(handler).wait()
    assert rig.seen == [("pay", 2, "Declined", "no money", "no_funds", {"code": "no_funds", "status": 402}, None)] * 2


def test_give_up_is_final_and_postpone_counts_nothing(rig):
    action = mock.Mock(side_effect=[Postpone(5), Retry(7), Postpone(5), GiveUp("never")])
    run = rig.send(lambda job: job.step("pay", lambda: action(), attempts=9))
    for _ in range(3):
        rig.recorder.drain()
    rig.is_dead(run, "attempt 2: GiveUp: never")
    assert [round((each["until"] - each["at"]) / 1000) for each in rig.records(run, "retry")] == [5, 7, 5]


def test_each_failed_attempt_is_logged_with_its_traceback(rig, caplog):
    run = rig.run(lambda job: job.step("pay", lambda step: 1 // (step.attempt - 1)))
    assert "ZeroDivisionError" in run.info()["logs"][-1] and "'pay' has failed in attempt 1" in run.info()["logs"][0]
    record, = caplog.records
    assert (record.levelno, record.exc_info[0]) == (logging.ERROR, ZeroDivisionError)


def test_a_crash_inside_a_step_is_one_of_its_failures(rig):
    run = rig.send(lambda job: job.step("pay", mock.Mock(side_effect=KeyboardInterrupt), attempts=2))
    for _ in range(2):
        with pytest.raises(KeyboardInterrupt):
            rig.recorder.drain()
        rig.recorder._tasks[run.id]["status"] = "PENDING"
    rig.recorder.drain()
    rig.is_dead(run, "attempt 2: Interrupted")


def test_a_timeout_interrupts_the_function_and_counts_when_it_has_ended(rig):
    def blocks(step):
        try:
            time.sleep(PATIENCE)
        finally:
            rig.seen.append(step.aborted.is_set())

    async def swallows(step):
        await asyncio.gather(asyncio.sleep(PATIENCE), return_exceptions=True)

    async def handler(job):
        await job.step_async("slow", swallows, timeout="5ms", attempts=1)

    rig.dies(lambda job: job.step("slow", blocks, timeout="50ms", attempts=2), "attempt 2: TimeoutError: timeout after 0.05 s")
    rig.dies(lambda job: job.race({"slow": lambda step: step.aborted.wait(PATIENCE)}, timeout="5ms", attempts=1), "TimeoutError")
    rig.dies(handler, "TimeoutError")
    assert rig.seen == [True, True]


def saga(rig, ship, refund=None):
    def handler(job):
        job.step("charge", rig.note("charge"))
        try:
            return job.step("ship", ship, attempts=1)
        except StepFailed:
            job.step("refund", refund or rig.note("refund"), attempts=1)
            raise
    return handler


def test_a_saga_that_has_refunded_ships_only_if_the_operator_insists(rig):
    run = rig.dies(saga(rig, mock.Mock(side_effect=[OSError(), "shipped"])), "'ship' has failed")
    rig.redrive(run)
    rig.is_dead(run, "'refund' began after that failure.*--force")
    rig.redrive(run, force=True)
    assert (run.result(), rig.seen) == ("shipped", ["charge", "refund"])


def test_a_redrive_repeats_a_failed_refund_and_not_the_step_before_it(rig):
    ship, refund = mock.Mock(side_effect=OSError), mock.Mock(side_effect=[OSError(), 1])
    run = rig.dies(saga(rig, ship, refund), "'refund' has failed")
    rig.redrive(run)
    rig.is_dead(run, "'ship' has failed.*'refund' began")
    assert (ship.call_count, refund.call_count) == (1, 2)


@pytest.mark.parametrize("wrapper", [ValueError(), Postpone(1), Retry()])
def test_a_wrapped_failure_is_final_and_a_redrive_gives_fresh_attempts_with_the_same_key(rig, wrapper):
    def pay(step):
        rig.seen.append((step.key, step.attempt))
        return 1 // (len(rig.seen) // 4)

    def handler(job):
        try:
            return job.step("pay", pay, attempts=2)
        except StepFailed:
            raise wrapper from None

    run = rig.dies(handler, "'pay' has failed")
    rig.redrive(run)
    assert (run.result(), rig.seen) == (1, [(rig.seen[0][0], attempt) for attempt in (1, 2, 1, 2)])


def test_one_redrive_repeats_all_parallel_failures(rig):
    async def handler(job):
        return await asyncio.gather(*(job.step_async(name, mock_of(name), attempts=1) for name in "abc"))

    mock_of = functools.cache(lambda name: mock.Mock(side_effect=[OSError(), name]))
    run = rig.dies(handler, "'a' has failed")
    rig.redrive(run)
    assert run.result() == ["a", "b", "c"]


def test_one_forced_redrive_repeats_all_parallel_failures_before_a_refund(rig):
    async def handler(job):
        try:
            return await asyncio.gather(*(job.step_async(name, mock_of(name), attempts=1) for name in "ab"))
        except StepFailed:
            await job.step_async("refund", int)
            raise

    mock_of = functools.cache(lambda name: mock.Mock(side_effect=[OSError(), name]))
    run = rig.dies(handler, "'a' has failed")
    rig.redrive(run, force=True)
    assert run.result() == ["a", "b"]


def test_a_refund_for_one_failure_also_keeps_a_redrive_from_repeating_the_failure_beside_it(rig):
    async def handler(job):
        first, ship = [asyncio.create_task(job.step_async(name, lambda: [rig.seen.append("ran"), fail()], attempts=1)) for name in "ab"]
        try:
            await first
        except StepFailed:
            await job.step_async("refund", int)
        await ship

    run = rig.dies(handler, "'b' has failed")
    rig.redrive(run)
    rig.is_dead(run, "'refund' began after")
    assert len(rig.seen) == 2


def test_a_failure_is_seen_only_after_the_steps_beside_it_are_saved(rig):
    async def handler(job):
        try:
            await asyncio.gather(job.step_async("a", fail, attempts=1), job.step_async("b", lambda step: 1 // (step.attempt - 1)))
        except StepFailed:
            return [record["name"] for record in rig.records(job, "done")]

    assert rig.result(handler) == ["b"]


def test_a_redriven_parent_reads_its_failed_children_again(rig, echo):
    action = mock.Mock(side_effect=[GiveUp("no paper"), 2])
    child = rig.app.task(name="child")(lambda: action())
    run = rig.dies(lambda job: job.gather("all", [echo.call(1), child.call()]), "1 of 2 children of 'all' failed.*no paper")
    rig.redrive(run)
    rig.is_dead(run, "no paper")
    rig.redrive(rig.app.run(rig.records(run, "round")[0]["failed"][0]["id"]))
    rig.redrive(run)
    assert run.result() == [1, 2]


def test_gathers_have_rounds_and_may_run_side_by_side(rig, echo):
    async def handler(job):
        try:
            await job.gather_async("bad", [*map(echo.call, range(1001)), broken.call()])
        except ChildFailed as error:
            assert (error.results, error.failures[0]["index"]) == ([*range(1001), None], 1001)
        return await asyncio.gather(job.gather_async("a", [echo.call(1)]), job.gather_async("b", [echo.call(2)]), job.gather_async("c", []))

    broken = rig.app.task(name="broken", attempts=1)(fail)
    assert rig.result(handler) == [[1], [2], []]


def test_a_replay_spawns_nothing(rig, echo):
    def handler(job):
        runs = [job.spawn(echo.call(number)) for number in (1, 2)]
        job.sleep("nap", 1)
        return [run.result() for run in runs]

    run = rig.run(handler)
    assert (run.result(), len(rig.recorder.sent)) == ([1, 2], 3)
    assert [record["name"] for record in rig.records(run, "done")] == ["spawn echo", "spawn echo#2", "nap"]


def test_threads_run_steps_side_by_side_in_their_own_thread(rig):
    def handler(job):
        with ThreadPoolExecutor(4) as pool:
            values = list(pool.map(lambda name: job.step(name, lambda: name), "abcdefgh"))
        job.sleep("nap", 1)
        return values

    assert rig.result(handler) == [*"abcdefgh"]


def test_a_name_that_always_changes_gets_no_more_attempts(rig):
    rig.recorder._replays_each_step = False
    run = rig.run(lambda job: 1 / job.step(f"mail-{job.token}", lambda: job.attempt // 9), attempts=3)
    assert (run.status(), len(rig.records(run, "done"))) == ("FAILED", 3)


def test_what_can_never_work_fails_at_once_and_says_why(rig):
    rig.dies(lambda job: job.step("outer", lambda: job.sleep("nap", 1)), "'nap' is inside a step")
    rig.dies(lambda job: job.step("outer", job.restart), "restart.. is inside a step")
    rig.dies(lambda job: job.step("odd", set), "'odd' cannot be written as JSON")
    rig.dies(lambda job: job.sleep("x", 1) if not rig.pieces(job) else job.wait("x"), "saved as a sleep, and is now a wait")
    rig.dies(lambda job: job.save(1), "cannot use job.save", attempts=1)
    rig.dies(lambda job: job.step("a", int, attempts=0), "whole number", attempts=1)


def test_a_task_refuses_the_calls_of_a_workflow(app, recorder):
    calls = [lambda job: job.step("a", int, attempts=2), lambda job: job.receive("a"), lambda job: job.restart(),
             lambda job: job.set_state(1), lambda job: job.race({"a": int}), lambda job: job.wait_any("a", timeout=1)]
    for number, call in enumerate(calls):
        run = app.task(name=str(number), attempts=1)(lambda: call(current_job())).send()
        recorder.drain()
        with raises("task_failed", "app.workflow"):
            run.result()


@pytest.mark.parametrize("change, reason", [({"uid": ""}, "feature level 8"), ({"checkpoint": '{"batonSteps":1,"steps":[]}'}, "app.task")])
def test_a_workflow_postpones_what_it_cannot_run(rig, change, reason, caplog):
    run = rig.send(lambda job: rig.seen.append("ran"))
    rig.recorder._tasks[run.id].update(change)
    rig.recorder.drain()
    assert (run.status(), rig.seen) == ("SCHEDULED", []) and reason in run.info()["logs"][0] and reason in caplog.text


def test_a_task_postpones_the_steps_of_a_workflow(rig):
    run = rig.run(lambda job: job.wait("go"))
    handlers = rig.app.internals.handlers
    handlers["workflow 0"] = handlers["workflow 0"]._replace(restart_arguments=None)
    run.signal("go")
    rig.recorder.drain()
    assert run.status() == "SCHEDULED" and "app.workflow" in run.info()["logs"][0]


def test_a_lost_piece_starts_over_only_if_the_operator_insists(rig):
    def handler(job):
        job.step("a", lambda step: rig.seen.append(step.key))
        return job.wait("go")

    run = rig.run(handler)
    with mock.patch.object(rig.recorder, "checkpoint_from", side_effect=BatonError("lost", code="data_loss")):
        run.signal("go", 7)
        rig.recorder.drain()
        rig.redrive(run)
        rig.is_dead(run, "is lost.*--force")
        rig.recorder._replays_each_step = False
        rig.redrive(run, force=True)
    assert (run.result(), rig.seen) == (7, rig.seen[:1] * 2)


def test_the_hook_for_the_last_failure_gets_the_error_and_may_spawn(rig, echo):
    rig.app.on_last_failure(lambda job, error: rig.seen.append((error.step, bool(job.spawn(echo.call(1))))))
    rig.dies(lambda job: job.step("pay", fail, attempts=1), "Declined")
    assert rig.seen == [("pay", True)]


def test_the_reason_has_the_error_that_the_handler_has_raised_after_a_failure(rig):
    def handler(job):
        try:
            job.step("pay", fail, attempts=1)
        except StepFailed:
            return {}["typo"]

    rig.dies(handler, "'pay' has failed.*Declined.*then raised KeyError: .*typo")
