"""`run.follow()` in an event loop, under `app.testing()`, and while a part of the log is out of reach."""

import asyncio
from unittest import mock

import pytest

from baton_client import current_job
from support import PATIENCE, raises

OUTPUT = {"type": "output", "text": "grüß\n", "attempt": 1}
PROGRESS = {"type": "progress", "percent": 50, "text": "half"}


def talk():
    current_job().log("grüß")
    current_job().progress(50, "half")


@pytest.mark.parametrize("strict", [False, True])
def test_under_testing_a_task_can_be_followed_after_the_drain(app, strict):
    with app.testing(strict=strict) as recorder:
        run = app.task(name="talk")(talk).send()
        with raises("deadline_exceeded", "drain"):
            list(run.follow())
        recorder.drain()
        assert list(run.follow()) == [OUTPUT, PROGRESS]


def test_under_testing_a_task_can_be_followed_during_the_drain(app, recorder):
    @app.task(name="talk")
    async def talk_and_wait():
        talk()
        await heard.wait()

    async def scenario():
        run, draining, items = talk_and_wait.send(), asyncio.create_task(recorder.drain_async()), []
        async for item in run.follow_async(PATIENCE):
            items.append(item)
            heard.set()
        await draining
        return items

    heard = asyncio.Event()
    assert asyncio.run(scenario()) == [OUTPUT, PROGRESS]


def looks_at(app, *pages):
    answers = [({"status": "SUCCESS"}, {"pieces": pieces, "cursor": "1", "more": False}) for pieces in pages]
    return mock.patch.object(app.internals.sender.backend, "news", side_effect=answers)


def test_output_that_is_out_of_reach_is_waited_for_and_at_last_becomes_a_gap(app):
    missing = [{"attempt": 1, "unavailableBytes": 7}]
    with looks_at(app, missing, missing, [{"attempt": 1, "text": "grüß\n"}]) as news:
        assert list(app.run(1).follow()) == [OUTPUT]
    assert [call.args[2] for call in news.call_args_list] == [""] * 3
    with looks_at(app, missing), mock.patch("baton_client.sending.run._GAP_PATIENCE", 0):
        assert list(app.run(1).follow()) == [{"type": "gap", "bytes": 7, "attempt": 1}]


def test_a_follower_that_is_left_or_cancelled_leaves_no_task_behind(tasks, app):
    async def scenario():
        with looks_at(app, [{"text": "a"}, {"text": "b"}]):
            async for _ in (items := app.run(1).follow_async()):
                break
        assert asyncio.all_tasks() == {asyncio.current_task()}
        await items.aclose()
        with pytest.raises(TimeoutError):
            await asyncio.wait_for(anext(tasks.echo.send(1).follow_async()), 0.05)
        assert asyncio.all_tasks() == {asyncio.current_task()}

    asyncio.run(scenario())
