"""The fingerprint that a failure sends, by which dead tasks are grouped."""

import asyncio
import errno
import json
import logging
import smtplib
import socket
import subprocess
import urllib.error
from http import HTTPStatus
from types import SimpleNamespace

import pytest

from baton_client import BatonError, GiveUp, Postpone, Retry, StepFailed, current_job
from baton_client.running.fingerprints import fingerprint_of


class Refused(Exception):
    def __init__(self, **members):
        vars(self).update(members)


class Strange(Exception):
    code = "E_STRANGE"
    status = response = property(lambda self: 1 / 0)


class Declined(GiveUp):
    pass


class Falsy(SimpleNamespace):
    """A response of `requests` is false if its status is an error."""

    def __bool__(self):
        return False


def push(error):
    raise error


def caused(error, cause):
    try:
        push(cause)
    except BaseException as raised:
        error.__cause__ = raised
    return error


@pytest.fixture
def died(app, recorder):
    def run(handler):
        sent = app.task(name=f"task {len(recorder.sent)}", attempts=1)(handler).send()
        recorder.drain()
        assert sent.status() == "FAILED"
        return sent.info()
    return run


def test_a_logged_traceback_has_only_the_applications_frames(died):
    log = "\n".join(died(lambda: push(KeyError("x")))["logs"])
    assert "in push" in log and "baton_client" not in log


@pytest.mark.parametrize("error, label", [
    (KeyError("customer 4711"), "KeyError"),
    (Refused(status=404), "Refused 404"),
    (Refused(sqlite_errorcode=5, sqlite_errorname="SQLITE_BUSY"), "Refused SQLITE_BUSY"),
    (smtplib.SMTPRecipientsRefused({"ada@example.com": (450, b"Try later")}), "SMTPRecipientsRefused 450"),
    (Refused(status="fail", status_code=HTTPStatus.SERVICE_UNAVAILABLE), "Refused 503"),
    (Refused(response=Falsy(status_code=429)), "Refused 429"),
    (Refused(response={"Error": {"Code": "InvalidInstanceID.NotFound"}}), "Refused InvalidInstanceID.NotFound"),
    (Refused(code="gkpj", orig=Refused(pgcode="42P01")), "Refused 42P01"),
    (caused(Refused(), Refused(sqlstate="23505")), "Refused 23505"),
    (Refused(status="RESOURCE_EXHAUSTED"), "Refused RESOURCE_EXHAUSTED"),
    (urllib.error.HTTPError("http://shop.invalid/7", 404, "Not Found", {}, None), "HTTPError 404"),
    (urllib.error.URLError(OSError(errno.ECONNREFUSED, "refused")), "URLError ECONNREFUSED"),
    (OSError(errno.ECONNRESET, "reset"), "ConnectionResetError ECONNRESET"),
    (socket.gaierror(-2, "unknown"), "gaierror -2"),
    (smtplib.SMTPDataError(552, b"full"), "SMTPDataError 552"),
    (subprocess.CalledProcessError(3, "convert"), "CalledProcessError 3"),
    (BatonError("full", code="retry_later"), "BatonError retry_later"),
    (ExceptionGroup("both", [Postpone(1), caused(GiveUp(), Refused(status=410))]), "Refused 410"),
    (Strange(), "Strange E_STRANGE"),
    (Declined("card 4242"), "Declined"),
    (Retry(0), "Retry"),
    (caused(Retry(0), Refused(status=503)), "Refused 503"),
    *[(Refused(code=code), "Refused") for code in (0, True, 4711007, "sk_12345678", "a3f9c2d1", "10.0.0.7", "/tmp/x", "a b", "x" * 99)],
], ids=lambda value: value if isinstance(value, str) else "")
def test_a_fingerprint_has_the_class_the_code_and_the_function(died, error, label):
    assert died(lambda: push(error))["fingerprint"] == f"{label} in push"


@pytest.mark.parametrize("error", [GiveUp("no such user"), Exception("no such user"), caused(GiveUp("no"), Exception("no such user"))])
def test_an_error_that_only_its_message_describes_has_none(died, error):
    assert "fingerprint" not in died(lambda: push(error))


def test_a_give_up_has_the_fingerprint_and_the_traceback_of_its_cause(died):
    def mail():
        try:
            push(smtplib.SMTPRecipientsRefused({"ada@example.invalid": (550, b"No such user")}))
        except OSError as error:
            raise GiveUp("refused") from error

    info = died(mail)
    assert info["fingerprint"] == "SMTPRecipientsRefused 550 in push"
    assert any(line.endswith("in push") for line in info["logs"]) and info["logs"][-1].endswith("GiveUp: refused")


def test_the_function_is_the_innermost_of_the_application(died):
    async def parse():
        await asyncio.sleep(0)
        return [(lambda: json.loads(text))() for text in ["{"]]

    assert died(parse)["fingerprint"] == "JSONDecodeError in parse"


@pytest.mark.parametrize("module, function", [("shop.tasks", "pay"), ("other", "connect")])
def test_an_installed_application_is_no_library(module, function):
    names = {"shop.tasks": {"__name__": "shop.tasks"}, "bank": {"__name__": "bank"}}
    exec(compile("def connect(): raise KeyError", "/venv/site-packages/bank.py", "exec"), names["bank"])
    exec(compile("def pay(connect): connect()", "/venv/site-packages/shop/tasks.py", "exec"), names["shop.tasks"])
    with pytest.raises(KeyError) as caught:
        names["shop.tasks"]["pay"](names["bank"]["connect"])
    assert fingerprint_of(caught.value.with_traceback(caught.tb.tb_next), module) == f"KeyError in {function}"


def test_a_fingerprint_is_masked_and_then_cut_to_200_bytes(died, cleanup):
    def hide(record):
        record.msg = record.msg.replace("secret", "***")
        return True

    logging.root.addFilter(hide)
    cleanup.callback(logging.root.removeFilter, hide)
    assert died(lambda: push(type("secret" + "ü" * 200, (Exception,), {})()))["fingerprint"] == "***" + "ü" * 98


def test_a_task_that_dies_of_a_replayed_error_has_the_fingerprint_of_the_original(died):
    def handler():
        try:
            current_job().step("push", lambda: push(Refused(response=Falsy(status_code=404))))
        except Refused:
            current_job().sleep("nap", 1)
            raise

    assert died(handler)["fingerprint"] == "Refused 404 in push"


def test_a_workflow_that_dies_of_a_step_has_the_fingerprint_and_the_traceback_of_its_error(rig):
    def handler(job):
        try:
            job.step("push", lambda: push(Refused(response=Falsy(status_code=404))), attempts=2)
        except StepFailed as error:
            job.step("undo", int)
            raise ValueError("undone") from error

    info = rig.dies(handler, "undone").info()
    assert info["fingerprint"] == "Refused 404 in push" and any(line.endswith("in push") for line in info["logs"])


def test_the_timeout_of_a_step_has_none(rig):
    async def handler(job):
        await job.step_async("hang", asyncio.Event().wait, attempts=1, timeout=0.001)

    assert "fingerprint" not in rig.dies(handler, "timeout").info()


def test_each_retried_failure_of_a_step_is_told_once(rig, monkeypatch):
    told, save = [], rig.recorder._save
    monkeypatch.setattr(rig.recorder, "_save", lambda task, operation: (told.append(operation.get("stepFailure")), save(task, operation)))

    async def handler(job):
        def flaky(name):
            return lambda step: push(KeyError(name)) if step.attempt == 1 else name

        await asyncio.gather(*(job.step_async(name, flaky(name)) for name in "abc"))
        await job.step_async("last", lambda: push(KeyError("last")), attempts=2)

    rig.dies(handler, "last")
    assert sorted(filter(None, told)) == [f"KeyError: {name!r}" for name in ("a", "b", "c", "last")]
