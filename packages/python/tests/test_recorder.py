"""`app.testing()`, and with its help handlers and hooks."""

import asyncio
import contextlib

import pytest

from baton_client import GiveUp, Postpone, Retry, current_job
from support import raises


@pytest.fixture
def echo(app, recorder):
    return app.task(name="echo", queue="mail")(lambda value: value)


@pytest.fixture
def drained(app, recorder):
    def send_and_drain(function, **options):
        run = app.task(name=f"task {len(recorder.sent)}", **options)(function).send()
        recorder.drain()
        return run
    return send_and_drain


def test_nothing_runs_before_the_drain(recorder, echo):
    run = echo.options(delay="1h").send((1, 2))
    call, = recorder.sent
    assert (call.name, call.queue, call.arguments, call.options["delay"]) == ("echo", "mail", {"value": [1, 2]}, "1h")
    with raises("deadline_exceeded", "drain", TimeoutError):
        run.result()
    recorder.drain()
    assert run.result() == [1, 2]


def test_a_result_is_never_invented(drained):
    assert drained(lambda: None).result() is None
    with raises("result_expired"):
        drained(lambda: 1, result=False).result()
    with raises("task_failed", "2000002 bytes"):
        drained(lambda: "ü" * 1_000_000).result()


def test_what_a_handler_raises_decides_about_further_attempts(drained):
    def handler():
        raise error

    for error, status, failures in [(ValueError(), "FAILED", 3), (SystemExit(), "FAILED", 3), (StopIteration(), "FAILED", 3),
                                    (Retry("1h"), "FAILED", 3), (GiveUp("no"), "FAILED", 1), (Postpone(1), "SCHEDULED", 0)]:
        info = drained(handler, attempts=3).info()
        assert (info["status"], info["failures"]) == (status, failures), repr(error)
        assert info["logs"].count("Traceback (most recent call last):") == failures


def test_a_checkpoint_outlives_an_attempt_and_its_conditional_child_does_not(echo, drained):
    children = []

    async def handler():
        job = current_job()
        children.append(job.spawn(echo.call(1), with_completion=True))
        if not job.checkpoint:
            job.save("saved")
            raise Retry()
        return job.checkpoint

    assert drained(handler).result() == "saved"
    assert [child.status() for child in children] == ["CANCELLED", "SUCCESS"]
    with raises("invalid_argument", "outside"):
        current_job()


def test_keys_cancels_declared_tasks_and_events_need_no_server(app, recorder, echo):
    keyed = echo.options(key="k")
    first, second, declared = keyed.send(1), keyed.send(1), app.declare(name="other")(lambda: ...).send()
    assert (second, second.duplicate, app.find("mail", "k")) == (first, True, first)
    with raises("conflict"):
        keyed.send(2)
    first.cancel()
    recorder.drain()
    assert (first.status(), declared.status()) == ("CANCELLED", "PENDING")
    app.topic("orders").publish("12")
    assert [(event.topic, event.payload) for event in recorder.published] == [("orders", "12")]


def test_an_async_test_can_drain_an_async_handler_behind_a_plain_decorator(app, recorder):
    run = app.task(name="hidden")(lambda: asyncio.sleep(0, "slept")).send()
    asyncio.run(recorder.drain_async())
    assert run.result() == "slept"


def test_hooks_nest_and_pass_headers(app, drained):
    seen = []

    @app.around_send
    def add_tenant(calls):
        calls[0].headers["tenant"] = "ada"
        yield

    for name in ("outer", "inner"):
        @app.around_run
        def surround(job, name=name):
            seen.append(name)
            yield
            seen.append(name)

    drained(lambda: seen.append(current_job().headers["tenant"]))
    assert seen == ["outer", "inner", "ada", "inner", "outer"]


def test_a_hook_cannot_turn_a_failure_into_a_success(app, drained):
    app.around_run(lambda job: contextlib.suppress(Exception))
    with raises("task_failed", "ZeroDivisionError"):
        drained(lambda: 1 / 0).result()


def test_generators_are_refused(app, drained):
    def plain():
        yield

    async def asynchronous():
        yield

    for function in (plain, asynchronous):
        for register in (app.task, app.topic("orders").on("billing")):
            with raises("invalid_argument", "generator"):
                register(function)
        with raises("task_failed", "generator"):
            drained(lambda: function(), result=False).wait()


def test_the_reason_of_a_retry_is_its_cause(drained):
    def handler():
        raise Retry(1) from ValueError("paper jam")

    assert drained(handler).info()["reason"] == "ValueError: paper jam"
