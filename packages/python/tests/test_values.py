"""Values as people give them, and the errors for those that cannot work."""

import json
import pickle
from datetime import datetime, timedelta, timezone
from unittest import mock

import pytest

from baton_client import App, Postpone, Retry, TaskFailed, TimeoutError
from baton_client.running.claim import Claim
from baton_client.sending.task import to_fields
from baton_client.transport.settings import Settings
from baton_client.values import seconds
from baton_client.worker.attempt import Attempt, Log
from baton_client.worker.supervisor import unknown_type_ending
from support import ROOT, logs_warning, raises

GRAMMAR = json.loads((ROOT / "../../tests/support/typed_values.json").read_text())


def test_durations_are_numbers_texts_or_timedeltas():
    for given, expected in [(2, 2), ("1.1", 1.1), (" 1h 30m ", 5400), ("250ms", 0.25), (timedelta(days=1), 86400), (1e-5, 0.001)]:
        assert seconds(given) == expected
    for given in ("", "soon", "5 months", "-1s", "1h30", -1, True, float("nan"), float("inf")):
        with raises("invalid_argument", "not a duration"):
            seconds(given)


@pytest.mark.parametrize("case", GRAMMAR["durations"], ids=lambda case: repr(case["text"]))
def test_a_duration_follows_the_common_grammar(case):
    milliseconds = case.get("python", case.get("value"))
    if milliseconds is None:
        with raises("invalid_argument", "could mean months" if "months" in case["refused"] else "not a duration"):
            seconds(case["text"])
    else:
        assert json.dumps(seconds(case["text"])) == json.dumps(milliseconds / 1000)


def test_the_text_of_a_time_or_size_is_left_to_the_manager(app, echo, recorder):
    for case in GRAMMAR["times"]:
        assert json.loads(echo.options(at=case["text"]).call(1).encode())["runAt"] == case["text"]
    with mock.patch.object(recorder, "request") as request:
        for case in GRAMMAR["sizes"]:
            app.topic("orders").create(keep_bytes=case["text"])
            assert request.call_args.args[-1]["keepBytes"] == case["text"]


def test_a_negative_delay_means_now(tasks):
    for delay in (-0.5, timedelta(days=-1)):
        assert tasks.echo.options(delay=delay).send(1).status() == "PENDING"
        assert (Retry(delay).delay, Postpone(delay).delay) == (0, Postpone(0).delay)
        with raises("invalid_argument", "not a duration"):
            tasks.echo.options(timeout=delay)
    for year in (1, 2020):
        assert tasks.echo.options(at=datetime(year, 1, 1, tzinfo=timezone(timedelta(hours=2)))).send(1).status() == "PENDING"


def test_options_become_fields():
    at = datetime(2030, 1, 1, 12, tzinfo=timezone(timedelta(hours=2)))
    assert to_fields({"attempts": 3, "backoff": "10s..1h", "at": at, "after": "17", "key": None}) == {
        "maxAttempts": 3, "backoffMin": 10, "backoffMax": 3600, "runAt": "2030-01-01T10:00:00.000+00:00", "after": ["17"]}
    for options, cause in [({"retries": 1}, "no option"), ({"parent": 7}, "a job"), ({"at": datetime(2030, 1, 1)}, "time zone")]:
        with raises("invalid_argument", cause):
            to_fields(options)


def test_options_make_a_copy_and_merge_headers():
    task = App().task(name="task", headers={"a": "1"})(lambda: None)
    assert task.options(headers={"b": "2"}).options(priority=1).call().headers == {"a": "1", "b": "2"}
    assert task.call().options == {"headers": {"a": "1"}}


def test_arguments_are_a_json_object_in_the_order_of_the_signature():
    task = App().task(name="task")(lambda self, queue=1, **more: None)
    assert task.call(more="ü\ud83e", queue=2, self=(1,)).payload == '{"self":[1],"queue":2,"more":"ü\\ud83e"}'
    for value in ({1}, b"", float("nan"), object()):
        with raises("invalid_argument", "JSON"):
            task.call(value)
    with raises("invalid_argument", "missing"):
        task.call()


def test_a_task_needs_a_name_of_its_own_and_named_parameters():
    app = App()
    app.declare(name="taken")(lambda: None)
    for name, function, cause in [("taken", lambda: None, "already"), ("new", lambda *all: None, "by name"), ("", print, "a name")]:
        with raises("invalid_argument", cause):
            app.task(name=name)(function)


def test_urls_work_as_typed_or_are_refused(tmp_path):
    managers = Settings(" a, b:1/ HTTPS://c/baton/api/v1/,[::1]:2,\n").managers()
    assert list(map(str, managers)) == ["http://a:8080", "http://b:1", "https://c:443/baton", "http://[::1]:2"]
    for url in ("amqp://a", "a:port", "::1", "http://", "http://user:secret@a"):
        with raises("invalid_argument", "URL"):
            App(url)
    with raises("invalid_argument", "no TLS"):
        App("http://a", tls_dir=tmp_path)


def test_a_secret_file_may_come_from_windows(tmp_path):
    settings = Settings("", secret_file=str(file := tmp_path / "secret"))
    for encoding in ("utf-8", "utf-8-sig", "utf-16"):
        file.write_text("word\r\n", encoding)
        assert settings.read_secret() == "word"
    file.write_text("two\nlines")
    with raises("invalid_argument", "one word"):
        settings.read_secret()


def test_errors_can_pass_between_processes():
    for error in (TaskFailed("failed", reason="why"), TimeoutError("late")):
        copy = pickle.loads(pickle.dumps(error))
        assert (repr(copy), vars(copy)) == (repr(error), vars(error))


def test_an_unknown_type_is_postponed_ever_longer_and_fails_after_a_day(caplog):
    claim = Claim(task_id="1", task_type="new", created_at="1970-01-01T00:00:00Z", delay=100)
    log = Log()
    with logs_warning(caplog):
        assert [unknown_type_ending(claim, now, log)["delay"] for now in (100, 700, 86499)] == [1, 60, 300]
    assert unknown_type_ending(claim, 86500, log)["dead"]
    with logs_warning(caplog):
        assert unknown_type_ending(claim._replace(checkpoint='{"batonSteps":1,"steps":[]}'), 86500, log)["op"] == "release"
    assert "unknown type 'new'" in log.chunk()["text"]


def test_a_log_that_is_refused_again_and_again_makes_way_for_the_ending(caplog):
    attempt = Attempt({"taskId": "1", "token": "2", "lease": 30})
    attempt.log.append("printed")
    attempt.ending = {"op": "complete"}
    with logs_warning(caplog):
        for expected in (["log", "complete"], ["complete"]):
            attempt.log_refused(limit=2)
            assert [operation["op"] for operation in attempt.operations(0)] == expected
