"""What reaches an `app.workflow` from outside, and what it publishes: messages, signals, a cancel, restarts and its state."""

import asyncio
import contextlib
from unittest import mock

from baton_client import CancelRequested, StepFailed, WaitTimedOut, current_job


def test_each_receive_takes_the_next_message(rig):
    run = rig.send(lambda job: [job.receive("item") for _ in range(3)])
    for value in (1, None):
        run.message("item", value)
    rig.recorder.drain()
    run.message("item", 3)
    run.message("other", 4)
    rig.recorder.drain()
    assert run.result() == [1, None, 3] and "1 unread messages: 'other'" in run.info()["logs"][-1]


def test_a_receive_that_has_timed_out_waits_anew_after_a_redrive(rig):
    run = rig.run(lambda job: job.receive("address", timeout="3d"))
    rig.recorder.drain()
    rig.is_dead(run, "'address' has timed out")
    run.message("address", "here")
    rig.redrive(run)
    assert run.result() == "here"


def test_a_message_after_the_timeout_stays_for_the_next_receive(rig):
    def handler(job):
        with contextlib.suppress(WaitTimedOut):
            return job.receive("m", timeout=60)
        return ["late", job.receive("m")]

    rig.recorder._replays_each_step = True
    run = rig.run(handler)
    rig.recorder._workflows[run.id].skip(61)
    run.message("m", 1)
    rig.recorder.drain()
    assert run.result() == ["late", 1]


def test_wait_any_returns_what_came_first(rig):
    def handler(job):
        return [job.wait_any("next", signals=names, messages=["m"], timeout=60) for names in (["s"], ["s"], [], [])] + [job.wait("no", 1)]

    run = rig.send(handler)
    run.message("m", 1)
    run.signal("s", 2)
    run.message("m", 3)
    for _ in range(3):
        rig.recorder.drain()
    assert run.result() == [["message", "m", 1], ["signal", "s", 2], ["message", "m", 3], ["timeout", None, None], None]


def test_a_cancel_is_raised_at_the_open_wait_and_the_handler_may_clean_up(rig):
    def handler(job):
        try:
            job.wait("go")
        except CancelRequested as error:
            job.sleep("nap", 1)
            job.step("tidy", rig.note(error.step))

    run = rig.run(handler)
    run.request_cancel()
    rig.recorder.drain()
    assert (run.status(), rig.seen) == ("CANCELLED", ["go"])


def test_a_begun_step_finishes_and_the_next_gets_the_cancel(rig):
    def first(step):
        rig.app.run(current_job().id).request_cancel()
        return 1 // (step.attempt - 1)

    run = rig.run(lambda job: [job.step("first", first), job.step("second", rig.note("second"))])
    assert (run.status(), rig.seen) == ("CANCELLED", [])
    assert [[record["name"] for record in rig.records(run, outcome)] for outcome in ("done", "cancelled")] == [["first"], ["second"]]


def test_a_cancel_that_the_save_of_a_steps_beginning_reveals_comes_before_its_function(rig):
    def handler(job):
        if not rig.pieces(job):
            rig.app.run(job.id).request_cancel()
        job.step("first", rig.note("first"))

    assert (rig.run(handler).status(), rig.seen) == ("CANCELLED", [])


def test_a_branch_whose_step_had_begun_does_not_go_on_beside_the_clean_up(rig):
    async def branch(job):
        await job.step_async("first", lambda step: [rig.app.run(job.id).request_cancel(), 1 // (step.attempt - 1)])
        await job.step_async("second", rig.note("second"))

    async def handler(job):
        try:
            await asyncio.gather(branch(job), job.wait_async("go"))
        except CancelRequested:
            await job.step_async("tidy", rig.note("tidy"))

    assert (rig.run(handler).status(), rig.seen) == ("CANCELLED", ["tidy"])


def test_a_cancel_does_not_hit_a_refund(rig):
    def handler(job):
        try:
            job.step("ship", lambda: [rig.app.run(job.id).request_cancel(), 1 / 0], attempts=1)
        except StepFailed:
            job.step("refund", rig.note("refund"))
            job.sleep("nap", 1)

    assert (rig.run(handler).status(), rig.seen) == ("CANCELLED", ["refund"])


def test_a_clean_up_that_fails_makes_the_workflow_dead(rig):
    async def handler(job):
        try:
            await asyncio.gather(job.wait_async("a"), job.wait_async("b"))
        except CancelRequested:
            await job.step_async("tidy", lambda: 1 / 0, attempts=1)

    run = rig.run(handler)
    run.request_cancel()
    rig.recorder.drain()
    rig.is_dead(run, "'tidy' has failed")


def test_a_cancel_reaches_the_children(rig):
    child = rig.app.workflow(name="child")(lambda: current_job().wait("never"))
    run = rig.run(lambda job: job.gather("all", [child.call()]))
    run.request_cancel()
    rig.recorder.drain()
    assert [run.status(), rig.app.run(rig.records(run, "begun")[0]["children"][0]).status()] == ["CANCELLED"] * 2


def test_a_restart_drops_steps_and_read_signals_and_keeps_the_rest(rig):
    def handler(job, month):
        job.step("bill", lambda step: rig.seen.append(step.key))
        if month == 2:
            return [job.wait("read", 0), job.wait("unread"), job.receive("m"), job.arguments]
        job.set_state("billed")
        job.wait("read")
        job.restart(month=month + 1)

    run = rig.send(handler, {"month": 1})
    run.signal("read", 1)
    run.signal("unread", 2)
    run.message("m", 3)
    rig.recorder.drain()
    assert (run.result(), run.state(), len(set(rig.seen))) == ([None, 2, 3, {"month": 2}], "billed", 2)
    assert [record["name"] for record in rig.records(run, "done")] == ["bill", "read", "unread", "m"]


def test_a_restart_keeps_a_cancel_request_that_the_handler_has_not_met(rig):
    def handler(job, month=1):
        if month == 1:
            job.restart(month=2)
        try:
            job.sleep("nap", "1h")
        except CancelRequested:
            rig.seen.append(month)

    run = rig.send(handler)
    run.request_cancel()
    rig.recorder.drain()
    assert (run.status(), rig.seen) == ("CANCELLED", [2])


def test_a_restart_waits_for_the_children_and_gives_the_next_ones_other_uids(rig):
    def handler(job, again=True):
        job.spawn(child.call())
        return job.restart(again=False) if again else job.step("look", lambda: rig.seen[:])

    child = rig.app.task(name="child")(lambda: rig.seen.append(current_job().uid))
    with rig.app.testing(strict=True) as rig.recorder:
        assert rig.result(handler)[:1] == rig.seen[:1] and len(set(rig.seen)) == 2


def test_a_message_that_would_start_the_workflow_is_not_lost_to_its_end(rig):
    @rig.app.workflow
    def batch():
        job = current_job()
        item = job.receive("item")
        job.step("note", rig.note(item))
        if item == 1:
            job.step("send", lambda: batch.message("k", "item", 2, start=batch.call()).id)

    run = batch.message("k", "item", 1, start=batch.call())
    rig.recorder.drain()
    assert (run.status(), rig.seen, len(rig.recorder.sent)) == ("SUCCESS", [1, 2], 1)


def test_a_replay_never_publishes_an_older_state(rig):
    def handler(job):
        job.set_state("new")
        breaks()
        job.step("a", int)
        job.set_state("waiting")
        job.wait("go")
        job.set_state("done")

    breaks = mock.Mock()
    run = rig.run(handler)
    assert run.state() == "waiting"
    breaks.side_effect = [OSError(), *[None] * 9]
    run.signal("go")
    rig.recorder.drain()
    assert [record["value"] for record in rig.records(run, "state")] == ["new", "waiting", "done"]
