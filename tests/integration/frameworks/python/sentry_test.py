"""What Sentry's SDK for Python reports of a worker. It sends its last events as the worker ends, so the cases count after that."""
import json

import pytest

from tests.integration.frameworks.sentry_receiver import exception_of, text_of

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def project(site, sentry):
    site.use_python()
    site.add_samples("python-sentry")
    site.follow("In Python")


@pytest.mark.parametrize("task, function, flags", [("divide", "divide", ""), ("divide", "divide", "--threads"),
                                                   ("divide", "divide", "--single-process"), ("divide_async", "divide_async", ""),
                                                   ("divide_in_a_step", "<lambda>", "")])
def test_each_failed_attempt_is_one_event_with_the_name_and_the_traceback(site, sentry, task, function, flags):
    worker = site.worker(flags)
    assert site.outcome(site.send(task, maxAttempts=2, backoffMin="10ms")) == "dead"
    assert worker.terminate() == 0
    assert [exception_of(event) for event in sentry.events] == [("ZeroDivisionError", "division by zero", function)] * 2
    for event in sentry.events:
        assert (event["level"], event["logger"]) == ("error", "baton_client") and task in text_of(event)


@pytest.mark.parametrize("task, options, cause", [("crash", {}, "killed by signal 9"),
                                                  ("hang", {"executionTimeout": "1s"}, "timeout after 1 s"),
                                                  ("resist", {"executionTimeout": "1s"}, "timeout after 1 s")])
def test_a_crash_and_a_stop_at_the_time_limit_are_one_event_with_the_name_and_the_cause(site, sentry, task, options, cause):
    worker = site.worker("--grace 1s")
    assert site.outcome(site.send(task, **options)) == "dead"
    sentry.await_events(1)  # It must not wait for another task.
    assert worker.terminate() == 0
    event, = sentry.events
    assert event["level"] == "error" and task in text_of(event) and cause in text_of(event)
    assert task in event["exception"]["values"][-1]["value"]  # Sentry groups events without frames by this text.


@pytest.mark.parametrize("task", ["hang", "hang_async"])
def test_a_stop_at_the_time_limit_has_the_frames_in_which_the_handler_stood(site, sentry, task):
    site.worker()
    assert site.outcome(site.send(task, executionTimeout="1s")) == "dead"
    sentry.await_events(1)
    first, *_, last = sentry.events[0]["exception"]["values"][-1]["stacktrace"]["frames"]
    assert (first["module"], first["function"], last["function"]) == ("shop", task, "wait") and "Event().wait()" in first["context_line"]


def test_an_argument_that_sentry_scrubs_is_in_no_other_frame(site, sentry):
    site.worker()
    assert site.outcome(site.send("log_in", {"password": "hunter2"})) == "dead"
    sentry.await_events(1)
    assert "password" in json.dumps(sentry.events) and "hunter2" not in json.dumps(sentry.events)


def test_an_event_has_the_user_of_its_own_task_and_of_no_other(site, sentry):
    worker = site.worker()
    assert site.outcome(site.send("fail_for", {"user": "Ada"})) == site.outcome(site.send("divide")) == "dead"
    assert worker.terminate() == 0
    users = {exception_of(event)[0]: event.get("user", {}).get("id") for event in sentry.events}
    assert users == {"PermissionError": "Ada", "ZeroDivisionError": None}


def test_postponing_and_suspending_are_no_events(site, sentry):
    worker = site.worker()
    assert [site.result(site.send(task)) for task in ("postpone", "suspend")] == ["later", "awake"]
    assert site.outcome(site.send("divide")) == "dead"  # Its event shows that the SDK was at work.
    assert worker.terminate() == 0
    assert [exception_of(event)[2] for event in sentry.events] == ["divide"]


@pytest.mark.parametrize("task", ["divide", "divide_async"])
def test_no_event_is_lost_when_its_process_is_replaced(site, sentry, task):
    worker = site.worker("--max-tasks-per-child 1")
    assert [site.outcome(sent) for sent in [site.send(task) for _ in range(3)]] == ["dead"] * 3
    assert worker.terminate() == 0
    assert [exception_of(event)[2] for event in sentry.events] == [task] * 3
