"""What Sentry's SDK for Node.js reports of a worker. It sends its last events as the worker ends, so the cases count after that."""
import signal

import pytest

from tests.integration.frameworks.sentry_receiver import exception_of, text_of

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def project(site, sentry):
    site.add_samples("js-sentry")
    site.follow("In JavaScript")


def use_pino(site):
    site.edit("shop.mjs", "export const app = new App();", 'import pino from "pino";\nexport const app = new App({ logger: pino() });')
    site.edit("worker.mjs", 'captureConsoleIntegration({ levels: ["error"] })', 'pinoIntegration({ error: { levels: ["error"] } })')


@pytest.mark.parametrize("task, logger", [("calculate", "console"), ("calculateInAStep", "console"), ("calculate", "pino")])
def test_each_failed_attempt_is_one_event_with_the_name_and_the_traceback(site, sentry, task, logger):
    if logger == "pino":
        use_pino(site)
    worker = site.worker()
    assert site.outcome(sent := site.send(task, maxAttempts=2, backoffMin="10ms")) == "dead"
    assert ("division by zero" in site.get(f"/tasks/{sent}")["reason"]) == (logger == "console")  # Sentry's wrapper changes no text.
    assert worker.terminate() == 0
    assert [exception_of(event) for event in sentry.events] == [("RangeError", "division by zero", "divide")] * 2
    for event in sentry.events:
        assert event["level"] == "error" and task in text_of(event)


@pytest.mark.parametrize("task", ["hang", "resist"])
def test_a_stop_at_the_time_limit_is_one_event_with_the_name_and_the_cause(site, sentry, task):
    site.edit("worker.mjs", "app.work()", "app.work({ grace: 1 })")
    worker = site.worker()
    assert site.outcome(site.send(task, executionTimeout="1s")) == "dead"
    sentry.await_events(1)
    assert worker.terminate() == 0
    event, = sentry.events
    assert event["level"] == "error" and task in text_of(event) and "timeout after 1 s" in text_of(event)


def test_the_next_worker_reports_a_crash(site, sentry):
    site.edit("worker.mjs", "app.work()", "app.work({ lease: 3 })")
    task = site.send("crash", maxAttempts=2, backoffMin="10ms")
    site.worker().await_exit(-signal.SIGKILL)
    worker = site.worker()
    assert site.outcome(task) == "done"
    assert worker.terminate() == 0
    event, = sentry.events
    assert event["level"] == "error" and "crash" in text_of(event)


def test_an_event_has_the_user_of_its_own_task_and_of_no_other(site, sentry):
    worker = site.worker()
    assert site.outcome(site.send("failFor", {"user": "Ada"})) == site.outcome(site.send("calculate")) == "dead"
    assert worker.terminate() == 0
    users = {exception_of(event)[0]: event.get("user", {}).get("id") for event in sentry.events}
    assert users == {"Error": "Ada", "RangeError": None}


def test_postponing_and_suspending_are_no_events(site, sentry):
    worker = site.worker()
    assert [site.result(site.send(task)) for task in ("postpone", "suspend")] == ["later", "awake"]
    assert site.outcome(site.send("calculate")) == "dead"  # Its event shows that the SDK was at work.
    assert worker.terminate() == 0
    assert [exception_of(event)[2] for event in sentry.events] == ["divide"]
