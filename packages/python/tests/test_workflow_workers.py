"""Workflows in real workers: crashes, a stop between two steps, steps that ignore their timeout, and queues that hold."""

import os
import signal

import pytest

from baton_client.transport.waiting import BLOCKING, block
from programs import fails, stop
from support import PATIENCE, wait_for

pytestmark = pytest.mark.slow
WORKFLOW = '''
    workflow = app.workflow(queue=os.environ["SAMPLE_QUEUE"])
'''
STUBBORN = '''
    def ignore(step):
        note("attempt", step.attempt)
        while step.attempt == 1:
            try:
                wait_until("never")
            except Stopped:
                note("aborted", step.aborted.is_set())
        return "whole"

    async def ignore_async(step):
        note("attempt", step.attempt)
        while step.attempt == 1:
            try:
                await asyncio.sleep(999)
            except asyncio.CancelledError:
                note("aborted", step.aborted.is_set())
        return "whole"

    @workflow
    def plain():
        return current_job().step("slow", ignore, timeout="200ms", attempts=2)

    @workflow
    async def awaiting():
        return await current_job().step_async("slow", ignore_async, timeout="200ms", attempts=2)
'''


def configure(tasks, queue, **settings):
    block(tasks.app.internals.sender.backend.request(BLOCKING, "PATCH", f"/queues/{queue}", settings))


def test_a_workflow_sleeps_receives_restarts_and_is_cancelled(program):
    program.write(WORKFLOW, '''
        @workflow
        async def counter(total=0):
            job = current_job()
            await job.sleep_async("nap", "10ms")
            job.set_state(total)
            try:
                number = await job.receive_async("add")
            except CancelRequested:
                await job.step_async("tidy", lambda: note("tidy", total))
                raise
            number, = await job.gather_async("double", [double.call(number)])
            job.restart(total=total + number)

        double = task(name="double")(lambda number: 2 * number)
        app.on_last_failure(lambda job, error: note("dead"))
    ''')
    program.work()
    run = program.send("counter")
    for number in (1, 2, 3):
        run.message("add", number)
    wait_for(lambda: run.state() == 12)
    run.request_cancel()
    wait_for(lambda: run.status() == "CANCELLED")
    assert (program.notes("tidy"), program.notes("dead")) == ([[12]], [])


def test_a_crash_in_a_step_uses_the_attempts_of_the_step_and_not_those_of_the_task(program):
    program.write(WORKFLOW, '''
        @workflow
        def crashes(until):
            return current_job().step("risky", lambda step: step.attempt if step.attempt == until else os._exit(3), attempts=3)
    ''')
    program.work()
    assert program.send("crashes", {"until": 3}).result(PATIENCE) == 3
    fails(program.send("crashes", {"until": 4}), "'risky' has failed in attempt 3: Interrupted")


def test_a_killed_worker_leaves_its_step_to_the_next(program):
    program.write(WORKFLOW, '''
        @workflow
        def row():
            job = current_job()
            job.step("first", lambda: note("first"))
            return job.step("second", lambda step: [note("second", step.key), step.attempt > 1 or wait_until("never")], attempts=2)
    ''')
    worker, run = program.work("--lease", "3s"), program.send("row")
    program.await_notes("second")
    os.kill(worker.pid, signal.SIGKILL)
    program.work()
    run.wait(PATIENCE)
    first, second = program.notes("second")
    assert (program.notes("first"), first) == ([[]], second)


def test_a_stopping_worker_hands_over_between_two_steps(program):
    program.write(WORKFLOW, '''
        @workflow
        def row():
            job, number = current_job(), 0
            while job.step("short", lambda: [note("ran", number), not Path("enough").exists()])[1]:
                number += 1
            return job.attempt
    ''')
    worker, run = program.work("--drain", "1h"), program.send("row", ttl="1h")
    program.await_notes("ran", 3)
    stop(worker)
    assert "expiresIn" not in run.info()
    (program.folder / "enough").touch()
    program.work()
    assert run.result(PATIENCE) == 1
    numbers = program.notes("ran")
    assert numbers == [[number] for number in range(len(numbers))]


@pytest.mark.parametrize("name, flags", [("plain", []), ("plain", ["--threads"]), ("awaiting", [])])
def test_a_step_that_ignores_its_timeout_ends_the_attempt_after_the_grace_period(program, name, flags):
    program.write(WORKFLOW, STUBBORN)
    program.work("--grace", "200ms", *flags)
    assert program.send(name).result(PATIENCE) == "whole"
    assert (program.notes("attempt"), program.notes("aborted")[0]) == ([[1], [2]], [True])


@pytest.mark.parametrize("action", ["wait_until('never')", "os._exit(3)"])
def test_a_queue_that_holds_uncertain_tasks_holds_a_step_that_was_cut_off(program, tasks, queue, action):
    program.write(WORKFLOW, f'''
        @workflow
        def pay():
            current_job().step("pay", lambda: [note("paying"), {action}], timeout="200ms", attempts=5)
    ''')
    run = program.send("pay")
    configure(tasks, queue, onUncertain="hold")
    program.work()
    wait_for(lambda: run.info()["state"] == "held")
    assert program.notes("paying") == [[]]


def test_the_time_limit_of_the_task_stops_its_running_steps(program):
    program.write(WORKFLOW, '''
        async def slow(step):
            try:
                await asyncio.sleep(999)
            finally:
                note("stopped", step.aborted.is_set())

        @workflow
        async def limited():
            await current_job().step_async("slow", slow)
    ''')
    program.work("--grace", "1h")
    fails(program.send("limited", timeout=1), "timeout after 1 s")
    assert program.notes("stopped") == [[True]]


def test_parents_that_fill_their_queue_do_not_block_their_children(program, tasks, queue):
    program.write(WORKFLOW, '''
        @workflow
        def parent():
            return current_job().gather("all", [pid.call(), pid.call()])
    ''')
    runs = [program.send("parent") for _ in range(4)]
    configure(tasks, queue, maxTasks=4)
    program.work()
    assert [len(run.result(PATIENCE)) for run in runs] == [2] * 4


def test_after_a_crash_the_hook_has_the_keys_and_arguments_of_the_last_restart(program):
    program.write(WORKFLOW, '''
        @workflow(attempts=1)
        def monthly(month=1):
            job = current_job()
            if month == 1:
                job.restart(month=2)
            job.step("charge", lambda step: note("charged", step.key, month))
            os._exit(1)

        app.on_last_failure(lambda job, error: note("told", job.key("charge"), job.arguments.get("month")))
    ''')
    program.work()
    program.send("monthly")
    assert program.await_notes("told") == program.notes("charged")
