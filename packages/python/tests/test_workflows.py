"""Steps, waits and gathers under `app.testing()`."""

import asyncio
import contextlib
import functools
import inspect
import json
import re
import threading
from concurrent.futures import Future, ThreadPoolExecutor
from unittest import mock
from urllib.error import HTTPError

import pytest

from baton_client import BatonError, ChildFailed, GiveUp, OutcomeUnknown, Postpone, Suspended, current_job
from support import PATIENCE, logs_warning, raises


@pytest.fixture
def seen():
    return []


def steps_of(run):
    return json.loads(run.info()["checkpoint"])["steps"]


@pytest.fixture
def drained(app, recorder):
    def send_and_drain(handler, **options):
        async def in_loop():
            return await handler(current_job())

        function = in_loop if inspect.iscoroutinefunction(handler) else lambda: handler(current_job())
        run = app.task(name=f"task {len(recorder.sent)}", **options)(function).send()
        recorder.drain()
        return run
    return send_and_drain


@pytest.fixture
def dies_at_once(drained):
    def check(handler, reason, **options):
        run = drained(handler, **options)
        with raises("task_failed", reason):
            run.result()
        assert run.info()["failures"] == 1
    return check


def redrive(recorder, *ids):
    for task in ids:
        recorder._tasks[task].update(status="PENDING", failures=0)
    recorder.drain()


def test_the_first_run_and_a_replay_get_the_same_value(drained, seen):
    def handler(job):
        value = job.step("read", action)
        seen.append(repr(value))
        value.clear()
        job.sleep("nap", "7d")
        job.sleep("nap", 0)

    action = mock.Mock(return_value={1: (2, None)})
    run = drained(handler)
    assert (seen, action.call_count) == (["{'1': [2, None]}"] * 3, 1)
    assert [step["name"] for step in steps_of(run) if "end" in step] == ["read", "nap", "nap#2"]


def test_steps_are_found_by_name_and_not_by_position(recorder, drained):
    def handler(job):
        values = [job.step(name, lambda: f"{name} of {len(names)}") for name in names]
        job.wait("deployed")
        return values

    names = ["a", "gone", "a#2"]
    run = drained(handler)
    names = ["new", "a#2", "a", "a"]
    run.signal("deployed")
    recorder.drain()
    assert run.result() == ["new of 4", "a#2 of 3", "a of 3", "a of 4"]


def test_each_step_has_its_attempts_and_its_key(drained, seen):
    def pay():
        seen.append(key := current_job().key("pay"))
        return 1 // (seen.count(key) - 1)

    for _ in range(2):
        assert drained(lambda job: [job.step("pay", pay) for _ in range(3)], attempts=2).result() == [1] * 3
    assert (len(seen), len(set(seen))) == (12, 6)


def test_a_timeout_stays_one_and_the_first_signal_answers_all_later_waits(recorder, drained):
    run = drained(lambda job: [job.wait("go", "3d"), job.wait("go"), job.wait("go")])
    for count in (1, 2, 2):
        assert (run.status(), len(steps_of(run))) == ("SCHEDULED", count)
        recorder.drain()
    for code, name, value in [("invalid_argument", "go", None), ("invalid_argument", "go\n", 1), ("too_large", "go", "x" * 1023)]:
        with raises(code):
            run.signal(name, value)
    asyncio.run(run.signal_async("go", False))
    run.signal("go")
    recorder.drain()
    assert run.result() == [None, False, False]
    with raises("conflict"):
        run.signal("late")


def test_neither_handler_nor_hook_takes_a_suspension_for_an_error(app, echo, drained, seen):
    @app.around_run
    def hook(job):
        yield
        seen.append("returned")

    def handler(job):
        try:
            with contextlib.suppress(Exception):
                job.wait("go")
            seen.append("swallowed")
        except Suspended:
            return reaction(job)

    for reaction in (lambda job: 1, lambda job: 1 / 0, lambda job: job.step("more", seen.clear), lambda job: job.sleep("nap", 1),
                     lambda job: job.save(1), lambda job: job.spawn(echo.call(1))):
        info = drained(handler).info()
        assert (info["waitsFor"], info["failures"], info["logs"]) == ({"signal": "go"}, 0, [])
    assert seen == ["returned"] * 6


def test_a_wait_lets_parallel_steps_finish(echo, drained, seen):
    async def action():
        seen.append("ran")
        for _ in range(5):
            await asyncio.sleep(0)

    async def handler(job):
        async with asyncio.TaskGroup() as group:
            for call in (job.step_async("before", action), job.sleep_async("nap", 1), job.step_async("after", action)):
                group.create_task(call)
        return await job.gather_async("all", [echo.call(1)])

    assert (drained(handler).result(), seen) == ([1], ["ran"] * 2)


def test_steps_that_end_during_a_save_share_the_next(recorder, drained, seen):
    def save(job, fields):
        seen.append((fields["sequence"], len(json.loads(fields["checkpoint"])["steps"])))
        asyncio.get_running_loop().call_soon((answer := Future()).set_result, None)
        return answer

    async def handler(job):
        await asyncio.gather(*(job.step_async("part", int) for _ in range(50)))

    recorder.save = save
    drained(handler).wait()
    assert seen == [(1, 1), (50, 50)]


def test_threads_do_not_save_over_each_other(drained, seen):
    def handler(job):
        with ThreadPoolExecutor(8) as pool:
            seen.append(list(pool.map(lambda name: job.step(name, barrier.wait), "abcdefgh")))
        barrier.abort()
        job.sleep("nap", 1)

    barrier = threading.Barrier(8, timeout=PATIENCE)
    drained(handler).wait()
    first, replayed = seen
    assert first == replayed


def test_what_can_never_work_fails_at_once_and_says_why(echo, dies_at_once, seen):
    async def two_waits(job):
        await asyncio.gather(job.wait_async("yes"), job.wait_async("no"), return_exceptions=True)

    def changes_kind(job):
        seen.append(1)
        job.sleep("x", 1) if len(seen) == 1 else job.wait("x")

    dies_at_once(two_waits, "'yes' and 'no' at once")
    dies_at_once(changes_kind, "saved as a sleep, and is now a wait")
    dies_at_once(lambda job: job.step("outer", lambda: job.sleep("nap", 1)), "'nap' is inside a step")
    dies_at_once(lambda job: job.step("odd", set), "'odd' cannot be written as JSON")
    dies_at_once(lambda job: [job.step("big", lambda: "ü" * 200_000) for _ in range(3)], "'big#3' does not fit")
    dies_at_once(lambda job: job.gather("all", [echo.call("x" * 600_000)] * 2), "'all' does not fit")
    dies_at_once(lambda job: job.gather("all", [echo.call(job.token)] * 1001), "'all' has changed")
    dies_at_once(lambda job: job.gather("all", [echo.options(order_key="k").call(1)]), "ordering key", order_key="k")
    dies_at_once(lambda job: [job.save(1), job.step("a", int)], "not both")


def test_steps_exclude_a_checkpoint_and_a_conditional_child(echo, drained):
    for action, reason in [(lambda job: job.save(1), "not both"), (lambda job: job.checkpoint, "not both"),
                           (lambda job: job.spawn(echo.call(1), with_completion=True), "cannot spawn")]:
        with raises("task_failed", reason):
            drained(lambda job: job.step("a", lambda: action(job))).wait()


def test_a_gather_goes_on_after_a_failed_child_and_reports_it(app, recorder, echo, drained, dies_at_once):
    @app.task
    def broken():
        raise GiveUp("no paper")

    def handler(job):
        try:
            job.gather("all", [broken.call(), quiet.call(), *map(echo.call, range(1000))])
        except ChildFailed as error:
            job.sleep("nap", 1)
            return error.failures, error.results, job.gather("none", [])

    quiet = app.task(name="quiet", result=False)(lambda: 1)
    assert drained(handler).result() == [[{"index": 0, "id": "3", "reason": "no paper"}], [None, None, *range(1000)], []]
    assert len(recorder.sent) == 1003
    dies_at_once(lambda job: job.gather("all", [broken.call()]), "1 of 1 children of 'all' failed.*no paper")


def test_children_whose_send_is_in_doubt_are_discarded_whatever_the_handler_catches(app, recorder, drained, seen):
    @app.around_send
    def lose_answer(calls):
        yield
        if len(recorder.sent) == 2:
            raise OutcomeUnknown("no answer")

    def handler(job):
        with contextlib.suppress(BaseException):
            return job.gather("all", [child.call()])

    child = app.task(name="child")(lambda: seen.append("ran"))
    run = drained(handler, attempts=1)
    recorder.drain()
    assert (run.result(), seen) == ([None], ["ran"])


def test_a_replaced_run_has_the_result_of_the_latest(recorder, echo):
    runs = [echo.options(latest=key, delay=5, max_delay="1m").send(value) for value, key in enumerate("aaba")]
    recorder.drain()
    assert [run.result() for run in runs] == [3, 3, 2, 3]
    with raises("invalid_argument"):
        echo.options(latest="a", order_key="b").send(1)


def test_cancel_and_signal_follow_a_replacement(app, recorder):
    task = app.task(name="waits")(lambda: current_job().wait("go"))
    runs = [task.options(latest=key).send() for key in "aaabbb"]
    runs[0].signal("go", 7)
    runs[3].cancel()
    recorder.drain()
    assert (runs[2].result(), runs[5].status()) == (7, "CANCELLED")


def test_a_caught_error_is_replayed_without_running_its_step(drained, dies_at_once, seen):
    class Local(OSError):
        pass

    def handler(job):
        for _ in range(4):
            try:
                job.step("pay", pay)
                break
            except HTTPError as error:
                seen.append((str(error), error.code))
            except caught as error:
                seen.append((str(error), error.errno))
        job.sleep("nap", 1)

    caught, pay = OSError, mock.Mock(side_effect=[HTTPError("", 503, "busy", {}, None), Local(5, "broken"), "paid"])
    drained(handler).wait()
    assert (seen, pay.call_count) == ([("HTTP Error 503: busy", 503), ("[Errno 5] broken", 5)] * 2, 3)
    caught, pay = Local, mock.Mock(side_effect=[Local(), "paid"])
    dies_at_once(handler, "once caught the error of the step 'pay'")


def test_an_error_that_leaves_the_handler_is_retried_whatever_was_saved_after_it(recorder, drained):
    def handler(job):
        try:
            return job.step("pay", pay)
        except OSError as error:
            raise ValueError("unpaid") from error
        finally:
            clean_up(job)

    for clean_up in (lambda job: job.step("tidy", int), lambda job: job.sleep("nap", 1)):
        pay = mock.Mock(side_effect=[HTTPError("", 503, "busy", {}, None), OSError(), "paid"])
        run = drained(handler, attempts=2)
        assert (run.info()["reason"], pay.call_count) == ("step 'pay': ValueError: unpaid", 2)
        redrive(recorder, run.id)
        assert run.result() == "paid"


def test_a_time_that_has_passed_is_no_error(recorder, drained):
    run = drained(lambda job: [job.sleep("nap", -1), job.wait("go", -0.5)])
    recorder.drain()
    assert run.result() == [None, None]


def test_branches_cannot_share_a_name(dies_at_once):
    async def handler(job):
        async def branch():
            await job.step_async("bill", int)
        await asyncio.gather(branch(), branch())

    dies_at_once(handler, "parallel branches repeat the step 'bill'")


def test_a_step_that_a_wait_has_stranded_is_reported(drained, caplog):
    async def handler(job):
        await asyncio.gather(job.wait_async("go"), return_exceptions=True)
        await job.step_async("mail", int)

    with logs_warning(caplog):
        drained(handler)
    assert re.search("'mail'.*'go'", caplog.messages[0])


def test_the_rounds_of_a_step_never_share_a_key_by_mistake(dies_at_once):
    with ThreadPoolExecutor() as pool:
        dies_at_once(lambda job: [job.step("a", lambda: pool.submit(job.key, "b").result()) for _ in "12"], "rounds")
    dies_at_once(lambda job: [job.step("a", functools.partial(str, job.key("a"))) for _ in "12"], "rounds")


def test_the_error_in_a_task_group_decides_even_beside_a_wait(echo, drained, dies_at_once):
    async def handler(job):
        async with asyncio.TaskGroup() as group:
            group.create_task(wait(job))
            group.create_task(job.step_async("pay", mock.Mock(side_effect=error)))

    for wait in (lambda job: job.gather_async("all", [echo.call(1)]), lambda job: job.wait_async("go")):
        error = GiveUp("declined")
        dies_at_once(handler, "step 'pay': declined")
        error = OSError("down")
        dies_at_once(handler, "step 'pay': OSError: down", attempts=1)
        error = Postpone(7)
        assert drained(handler).info()["waitsFor"] == {"delay": 7}


def test_a_wait_cannot_be_raced(dies_at_once):
    async def handler(job):
        await asyncio.wait_for(job.wait_async("go"), PATIENCE)

    dies_at_once(handler, "'go'.*wait_for")


def test_a_name_that_always_changes_gets_no_more_attempts(drained):
    run = drained(lambda job: 1 / job.step(f"mail-{job.token}", lambda: job.attempt // 9), attempts=3)
    assert (run.status(), len(steps_of(run))) == ("FAILED", 3)


def test_new_code_can_skip_a_gather_that_did_not_fit(recorder, echo, drained):
    calls = [echo.call("x" * 600_000)] * 2
    run = drained(lambda job: calls and job.gather("all", calls))
    calls.clear()
    redrive(recorder, run.id)
    assert run.result() == []


def test_a_redriven_parent_reads_its_failed_children_again(app, recorder, echo, drained):
    action = mock.Mock(side_effect=[GiveUp(), 2])
    child = app.task(name="child")(lambda: action())
    run = drained(lambda job: job.gather("all", [echo.call(1), child.call()]))
    redrive(recorder, run.id)
    redrive(recorder, run.id, steps_of(run)[0]["failed"][0]["id"])
    recorder.drain()
    assert run.result() == [1, 2]


def test_a_full_disk_postpones_a_gather(app, echo, drained):
    @app.around_send
    def refuse(calls):
        if calls[0].name == "echo":
            raise BatonError("the manager takes no new tasks, its disk is nearly full", code="denied", cause="disk_full")
        yield

    info = drained(lambda job: job.gather("all", [echo.call(1)])).info()
    assert (info["status"], info["failures"]) == ("SCHEDULED", 0)


def test_reading_failed_children_again_gives_no_more_attempts(app, drained, seen):
    def handler(job):
        try:
            job.gather("all", [child.call()])
        except ChildFailed as error:
            seen.append("caught")
            if len(seen) < 9:
                raise ValueError("no labels") from error

    child = app.task(name="child", attempts=1)(lambda: 1 / 0)
    assert (drained(handler, attempts=3).status(), len(seen)) == ("FAILED", 3)


def test_each_step_has_its_attempts_although_a_replay_skips_the_report_of_an_error(drained):
    def handler(job):
        for name in "abc":
            try:
                job.step(name, action)
            except OSError:
                if name == "a":
                    job.step("alert", int)
                raise

    action = mock.Mock(side_effect=[OSError(), OSError(), 1] * 3)
    run = drained(handler, attempts=3)
    assert (run.status(), [step for step in steps_of(run) if "error" in step]) == ("SUCCESS", [])


def test_a_gathered_child_that_is_sent_again_keeps_its_uid_only_if_it_is_the_same_work(app, recorder):
    pay = app.task(name="pay")(lambda invoice: current_job().uid)

    @app.task
    def pay_all(rounds):
        return [uid for due in rounds for uid in current_job().gather("pay", map(pay.call, due))]

    def uids(parent, *rounds):
        """A second task with the parent's uid stands for the parent after a restore."""
        run, = app.send_many([pay_all.call(rounds).copy(uid=parent)])
        recorder.drain()
        return run.result()

    before, after, other = uids("a", [1, 1, 2], [1]), uids("a", [1, 1, 3], [1]), uids("b", [1])
    assert len({*before, *other}) == 5
    assert [uid in before for uid in after] == [True, True, False, True] and after[:2] == before[:2]
