"""A race keeps its winner in every replay, or is refused by name."""

import asyncio
import threading
from concurrent.futures import FIRST_COMPLETED, ThreadPoolExecutor, as_completed, wait

import pytest

from baton_client import StepFailed, current_job
from baton_client.running.context import running_context
from support import PATIENCE


async def first_of(cancels, **calls):
    tasks = {asyncio.ensure_future(call): name for name, call in calls.items()}
    done, pending = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
    for task in pending if cancels else ():
        task.cancel()
    task, = done
    task.result()
    return tasks[task]


async def until(condition):
    async with asyncio.timeout(PATIENCE):
        while not condition():
            await asyncio.sleep(0.001)


@pytest.mark.parametrize("cancels", [False, True])
@pytest.mark.parametrize("kind", ["task", "workflow"])
def test_a_race_of_two_steps_keeps_its_winner(rig, kind, cancels):
    async def handler():
        job = current_job()
        slow = job.step_async("slow", lambda: until(lambda: rig.seen))
        rig.seen.append(await first_of(cancels, slow=slow, fast=job.step_async("fast", int)))
        await job.sleep_async("nap", 1)
        await job.sleep_async("nap", 1)

    run = getattr(rig.app, kind)(handler).send()
    rig.recorder.drain()
    run.wait()
    assert len(rig.seen) >= 3 and set(rig.seen) == {"fast"}


@pytest.mark.parametrize("kind", ["task", "workflow"])
def test_steps_that_end_together_are_seen_one_after_the_other(rig, kind):
    async def handler():
        job = current_job()
        rig.seen.append(await first_of(False, a=job.step_async("a", int), b=job.step_async("b", int)))
        await job.sleep_async("nap", 1)

    getattr(rig.app, kind)(handler).send()
    rig.recorder.drain()
    assert len(rig.seen) >= 2 and set(rig.seen) == {"a"}


def test_the_losers_of_job_race_finish_their_attempt_and_their_failure_is_only_logged(rig):
    def slow():
        assert has_won.wait(PATIENCE)
        raise OSError("late")

    def handler(job):
        rig.seen.append(job.race({"slow": slow, "fast": lambda: 7}))
        has_won.set()
        job.sleep("nap", "1h")

    has_won = threading.Event()
    run = rig.run(handler)
    run.wait()
    assert set(rig.seen) == {("fast", 7)} and "OSError: late" in run.info()["logs"]
    assert [record["is"] for record in rig.records(run) if record["name"] == "slow" and record["is"] != "abandoned"] == ["begun", "retry"]


def test_a_failure_can_win_a_race(rig):
    async def handler(job):
        try:
            await job.race_async({"slow": lambda: until(lambda: rig.records(job, "failed")), "bad": lambda: 1 / 0}, attempts=1)
        except StepFailed as error:
            return error.step

    assert rig.result(handler) == "bad"


def test_a_sleep_wins_against_a_step_that_is_still_running(rig):
    async def handler(job):
        slow = job.step_async("slow", lambda: until(lambda: rig.seen))
        rig.seen.append(await first_of(True, step=slow, nap=job.sleep_async("nap", 0.1)))
        await job.sleep_async("later", 1)

    run = rig.run(handler)
    assert set(rig.seen) == {"nap"} and [record["name"] for record in rig.records(run, "done")] == ["nap", "slow", "later"]


@pytest.mark.parametrize("cancels", [False, True])
def test_a_step_wins_against_a_long_sleep(rig, cancels):
    async def handler(job):
        return await first_of(cancels, nap=job.sleep_async("nap", "1d"), step=job.step_async("quick", int))

    run = rig.run(handler)
    assert (run.result(), [record["name"] for record in rig.records(run, "done")]) == ("step", ["quick"])


def test_a_message_that_comes_during_a_step_wins(rig):
    async def handler(job):
        send = job.step_async("send", lambda: rig.app.run(job.id).message_async("stop", 1))
        return await first_of(True, step=send, message=job.receive_async("stop"))

    assert rig.result(handler) == "message"


def test_a_running_step_does_not_hide_a_signal(rig):
    async def work():
        await rig.app.run(current_job().id).signal_async("stop")
        await until(lambda: rig.seen)

    async def handler(job):
        rig.seen.append(await first_of(True, step=job.step_async("work", work), signal=job.wait_async("stop")))

    rig.run(handler).wait()
    assert set(rig.seen) == {"signal"}


def test_a_receive_that_has_lost_takes_nothing(rig):
    async def handler(job):
        winner = await first_of(True, a=job.receive_async("a"), b=job.receive_async("b"))
        return [winner, await job.receive_async("a")]

    run = rig.send(handler)
    run.message("b", 1)
    run.message("a", 2)
    rig.recorder.drain()
    assert run.result() == ["b", 2]


def test_a_gather_may_lose_against_a_sleep(rig):
    async def handler(job):
        return await first_of(True, children=job.gather_async("all", [elsewhere.call()]), nap=job.sleep_async("nap", 1))

    elsewhere = rig.app.declare(name="elsewhere")(lambda: None)
    assert rig.result(handler) == "nap"


@pytest.mark.filterwarnings("ignore:coroutine .* was never awaited")
def test_a_race_that_a_replay_could_not_repeat_is_refused(rig, echo):
    async def timed_step(job):
        try:
            await asyncio.wait_for(job.step_async("slow", lambda: until(lambda: rig.seen)), 0.1)
        except TimeoutError:
            rig.seen.append("timeout")

    async def timed_wait(job):
        await asyncio.wait_for(job.wait_async("go"), PATIENCE)

    async def timed_block(job):
        async with asyncio.timeout(PATIENCE):
            await job.wait_async("go")

    async def wait_with_timeout(job):
        await asyncio.wait([asyncio.create_task(job.wait_async("go"))], timeout=3600)

    async def race_against_sleep(job):
        await asyncio.gather(first_of(True, go=job.wait_async("go"), limit=asyncio.sleep(3600)))

    async def lost_gather(job):
        await first_of(True, children=job.gather_async("all", [echo.call(1)]), step=job.step_async("quick", int))

    async def second_receive(job):
        await first_of(False, message=job.receive_async("m"), step=job.step_async("quick", int))
        await job.receive_async("m")

    async def forgotten(job):
        job.sleep_async("nap", 1)

    async def blocking(job):
        await first_of(False, nap=job.sleep_async("nap", 1), step=job.step_async("quick", int))
        job.step("blocks", int)

    rig.dies(timed_step, "'slow' was cancelled by something other")
    rig.dies(timed_wait, "time limit around 'go'")
    rig.dies(timed_block, "time limit around 'go'")
    rig.dies(wait_with_timeout, "time limit around 'go'")
    rig.dies(race_against_sleep, "time limit around 'go'")
    rig.dies(lost_gather, "the gather 'all' has lost a race")
    rig.dies(second_receive, "'m#2' waits for the message 'm' while 'm' still does")
    rig.dies(forgotten, "without awaiting 'nap'")
    rig.dies(blocking, "'blocks' would block the event loop")


def test_a_task_group_that_fails_is_no_race(rig):
    async def handler(job):
        async with asyncio.TaskGroup() as group:
            group.create_task(job.wait_async("go"))
            group.create_task(job.step_async("pay", lambda: 1 / 0, attempts=1))

    rig.dies(handler, "'pay' has failed")


def test_a_step_that_nobody_awaits_has_its_failure_logged(rig, caplog):
    async def handler():
        task = asyncio.create_task(current_job().step_async("mail", lambda: 1 / 0))
        await asyncio.sleep(0)
        task.add_done_callback(lambda task: task.cancelled() or task.exception())

    for kind in ("task", "workflow"):
        caplog.clear()
        run = getattr(rig.app, kind)(name=kind)(handler).send()
        rig.recorder.drain()
        run.wait()
        assert "'mail'" in caplog.text and "ZeroDivisionError: division by zero" in run.info()["logs"]


def test_a_stopping_worker_lets_the_running_steps_of_a_task_group_finish(rig):
    async def slow():
        rig.seen.append("slow")
        await until(lambda: "stopping" in rig.seen)
        for _ in range(500):
            await asyncio.sleep(0)

    def stop():
        running_context.get().is_draining = True
        rig.seen.append("stopping")

    async def handler():
        async with asyncio.TaskGroup() as group:
            group.create_task(current_job().step_async("slow", slow))
            await current_job().step_async("stop", stop)
            await current_job().step_async("next", lambda: rig.seen.append(running_context.get().is_draining))

    run = rig.app.workflow(handler).send()
    rig.recorder.drain()
    assert (run.status(), sorted(rig.seen, key=str)) == ("SUCCESS", [False, "slow", "stopping"])


@pytest.mark.parametrize("collect", [asyncio.wait, lambda tasks: asyncio.gather(*tasks, return_exceptions=True)])
def test_a_suspension_does_not_look_like_the_end_of_a_wait(rig, collect):
    async def handler(job):
        try:
            await collect([asyncio.create_task(job.wait_async("approved"))])
            rig.seen.append("approved")
        finally:
            await asyncio.sleep(0)
            rig.seen.append("closed")

    run = rig.run(handler)
    assert rig.seen == ["closed"]
    run.signal("approved")
    rig.recorder.drain()
    assert (run.status(), rig.seen) == ("SUCCESS", ["closed", "approved", "closed"])


def test_a_step_is_not_repeated_in_the_order_in_which_threads_end(rig):
    def handler(job, is_in_pool):
        with ThreadPoolExecutor(2) as pool:
            futures = [pool.submit(job.step, name, name.upper) for name in "ab"]
            for future in as_completed(futures) if is_in_pool else ():
                job.step("record", future.result)
        return [job.step("report", future.result) for future in futures]

    rig.dies(handler, "'record#2' repeats a name beside threads", arguments={"is_in_pool": True})
    assert rig.result(handler, arguments={"is_in_pool": False}) == ["A", "B"]


@pytest.mark.parametrize("call", [lambda job: job.receive("answer"), lambda job: job.gather("answer", [])], ids=["receive", "gather"])
def test_threads_do_not_share_the_name_of_a_wait_that_has_a_value_of_its_own(rig, call):
    def handler(job):
        for _ in range(2):
            with ThreadPoolExecutor(1) as pool:
                pool.submit(call, job).result()

    run = rig.send(handler)
    run.message("answer", 1)
    rig.recorder.drain()
    rig.is_dead(run, "parallel branches repeat the")


def test_a_task_keeps_running_its_steps_on_a_stopping_worker(rig):
    def handler():
        rig.seen.append("began")
        running_context.get().is_draining = True
        return current_job().step("last", lambda: 1)

    run = rig.app.task(handler).send()
    rig.recorder.drain()
    assert (run.result(), rig.seen) == (1, ["began"])


def test_the_journal_says_that_a_loser_is_abandoned(rig):
    async def handler(job):
        await first_of(True, limit=job.sleep_async("limit", "2h"), nap=job.sleep_async("nap", "1h"))
        await job.receive_async("never")

    assert [record["is"] for record in rig.records(rig.run(handler)) if record["name"] == "limit"] == ["begun", "abandoned"]


@pytest.mark.parametrize("is_alone", [True, False])
def test_a_branch_sends_nothing_when_a_suspension_ends_its_asyncio_wait(rig, is_alone):
    @rig.app.task
    def remind():
        rig.seen.append("reminded")

    async def branch(job):
        limit = asyncio.create_task(job.sleep_async("limit", "2h"))
        done, _ = await asyncio.wait([limit, asyncio.create_task(job.sleep_async("nap", "1h"))], return_when=asyncio.FIRST_COMPLETED)
        if limit in done:
            await remind.send_async()
        limit.cancel()

    async def handler(job):
        await asyncio.gather(branch(job), *([] if is_alone else [job.sleep_async("beside", "1h")]))

    rig.run(handler).wait()
    assert rig.seen == []


def test_the_handler_sends_nothing_when_a_suspension_ends_its_wait_for_threads(rig):
    @rig.app.task
    def remind():
        rig.seen.append("reminded")

    def handler(job):
        with ThreadPoolExecutor(1) as pool:
            approval = pool.submit(job.wait, "approved")
            wait([approval], return_when=FIRST_COMPLETED)
            remind.send()
            return approval.result()

    run = rig.run(handler)
    assert rig.seen == []
    run.signal("approved", "yes")
    rig.recorder.drain()
    assert (run.result(), rig.seen) == ("yes", ["reminded"])


def test_a_finally_block_sends_at_a_restart(rig):
    @rig.app.task
    def report(month):
        rig.seen.append(month)

    def handler(job, month=1):
        try:
            if month < 3:
                job.restart(month=month + 1)
        finally:
            report.send(month)

    rig.run(handler).wait()
    assert sorted(rig.seen) == [1, 2, 3]


def test_a_branch_that_pauses_before_its_step_is_no_time_limit(rig):
    async def paced(job):
        await asyncio.sleep(0.05)
        return await job.step_async("paced", int)

    async def handler(job):
        pending = {asyncio.create_task(job.sleep_async("nap", "1h")), asyncio.create_task(paced(job))}
        while pending:
            _, pending = await asyncio.wait(pending, return_when=asyncio.FIRST_COMPLETED)
        return "done"

    assert rig.result(handler) == "done"


def test_a_replay_that_takes_another_branch_is_named_in_a_warning(rig, caplog):
    async def handler(job):
        done, _ = await asyncio.wait([asyncio.create_task(job.step_async("charge", lambda: until(lambda: rig.seen)))], timeout=0.1)
        name = "ship" if done else "apologise"
        await job.step_async(name, lambda: rig.seen.append(name))
        await job.sleep_async("nap", "1h")

    rig.result(handler)
    assert "ends without having replayed 'apologise'" in caplog.text


def test_the_steps_that_a_pool_drops_after_a_failure_are_no_other_branch(rig, caplog):
    def handler(job):
        with ThreadPoolExecutor(1) as pool:
            failing = pool.submit(job.step, "fails", lambda: 1 / 0, attempts=1)
            if not rig.seen:  # Whether a pool gets to its next step before that is cancelled differs in a replay.
                pool.submit(job.step, "next", lambda: rig.seen.append("next"))
        assert isinstance(failing.exception(), StepFailed)
        job.sleep("nap", "1h")

    run = rig.run(handler)
    run.result()
    assert (rig.seen, "without having replayed" in caplog.text) == (["next"], False)
