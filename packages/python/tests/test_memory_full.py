"""When a send that is refused for want of memory postpones its handler's task. The server is a mock."""

import asyncio
import contextlib
import http.server
import json
import threading
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import pytest

from baton_client import App, BatonError, current_job
from baton_client.transport import cluster

FULL = {"code": "retry_later", "detail": "short of memory", "retryable": True, "cause": "memory_full"}
LOST = {"code": "unavailable", "detail": "no answer", "outcomeUnknown": True}


class Manager(http.server.BaseHTTPRequestHandler):
    """A task's argument lists the problems that its tries meet. The try after those is accepted."""

    def do_POST(self):
        outcomes = []
        for task in json.loads(self.rfile.read(int(self.headers["Content-Length"]))):
            problems = self.server.problems.setdefault(task["payload"], json.loads(task["payload"])["problems"])
            outcomes.append({"error": problems.pop(0)} if problems else {"taskId": "1"})
        self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + json.dumps({"tasks": outcomes}).encode())


@pytest.fixture
def mail():
    with http.server.HTTPServer(("127.0.0.1", 0), Manager) as server, mock.patch.object(cluster, "pause_after", return_value=0):
        server.problems = {}
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        with contextlib.closing(App(f"127.0.0.1:{server.server_port}")) as app:
            task = app.declare(name="mail")(lambda problems: None)
            task.send_list = lambda *lists: app.send_many(map(task.call, lists))
            yield task
        server.shutdown()


@pytest.fixture
def run(app, recorder):
    def run(handler, **options):
        sent = app.task(name="handler", **options)(handler).send()
        recorder.drain()
        return sent
    return run


def in_thread(function):
    with ThreadPoolExecutor() as pool:
        pool.submit(function).result()


@pytest.mark.parametrize("options, status", [({}, "SCHEDULED"), ({"attempts": 2}, "SCHEDULED"), ({"max_total_attempts": 2}, "SCHEDULED"),
                                             ({"attempts": 1}, "SUCCESS"), ({"max_total_attempts": 1}, "SUCCESS")])
def test_a_send_waits_in_the_last_attempt(run, mail, options, status):
    assert run(lambda: mail.send([FULL]).id, **options).status() == status


@pytest.mark.parametrize("status, before", [
    pytest.param("SUCCESS", lambda mail: mail.send([]), id="accepted"),
    pytest.param("SUCCESS", lambda mail: in_thread(lambda: mail.send([])), id="from a thread"),
    pytest.param("SUCCESS", lambda mail: mail.send([LOST, {"code": "denied", "detail": "no"}]), id="in doubt"),
    pytest.param("SUCCESS", lambda mail: current_job().step("send", lambda: [mail.send([]), 1 / 0]), id="in a failed step"),
    pytest.param("SCHEDULED", lambda mail: mail.send([{"code": "denied", "detail": "no"}]), id="refused"),
    pytest.param("SCHEDULED", lambda mail: current_job().step("send", lambda: mail.send([]).id), id="in a saved step"),
    pytest.param("SCHEDULED", lambda mail: mail.options(parent=current_job(), with_completion=True).send([]), id="discarded"),
])
def test_a_send_waits_if_postponing_would_repeat_an_earlier_one(run, mail, status, before):
    def handler():
        with contextlib.suppress(BatonError, ZeroDivisionError):
            before(mail)
        mail.send([FULL])

    assert run(handler).status() == status


@pytest.mark.parametrize("lists, status", [([[FULL], [FULL, FULL]], "SCHEDULED"), ([[], [FULL]], "SUCCESS"), ([[LOST, FULL]], "SUCCESS"),
                                           ([[]] * 1024 + [[FULL]], "SUCCESS")])
def test_a_list_waits_once_part_of_it_may_be_stored(run, mail, lists, status):
    assert run(lambda: len(mail.send_list(*lists))).status() == status


def test_a_send_waits_while_another_is_under_way(run, mail):
    async def handler():
        await asyncio.gather(mail.send_async([FULL]), mail.send_async([]))

    assert run(handler).status() == "SUCCESS"


def test_a_handler_may_catch_the_refusal(run, mail):
    def handler():
        try:
            mail.send([FULL])
        except BatonError as error:
            return error.cause

    assert run(handler).result() == "memory_full"


def test_a_refusal_fails_the_attempt_if_another_task_was_accepted_since(run, mail):
    def handler():
        if current_job().failures:
            return "failed once"
        try:
            mail.send([FULL])
        finally:
            mail.send([])

    assert run(handler).status() == "SUCCESS"


def test_a_refusal_that_cannot_postpone_is_a_steps_error_like_any_other(run, mail):
    def handler():
        try:
            current_job().step("send", lambda: mail.send([FULL]).id)
        except BatonError as error:
            return error.cause

    with mock.patch.object(cluster, "pause_after", return_value=3600):
        sent = run(handler, attempts=1)
    assert sent.status() == "SUCCESS" and sent.result() == "memory_full"
