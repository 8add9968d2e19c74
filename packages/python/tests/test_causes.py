"""The cause of a server's problem decides what the package does. The server is a mock."""

import contextlib
import http.server
import json
import threading
from unittest import mock

import pytest

from baton_client import App, BatonError, current_job
from baton_client.transport import cluster

DENIED = {"code": "denied", "detail": "no", "hint": "Ask.", "retryable": False}
LATER = {"code": "retry_later", "detail": "not now", "retryable": True}


class Refuser(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        status, answer = (200, {"tasks": [{"error": self.server.problem}]}) if self.server.in_list else (503, self.server.problem)
        self.wfile.write(b"HTTP/1.0 %d Status\r\n\r\n%b" % (status, json.dumps(answer).encode()))


def test_an_empty_answer_of_another_server_fails_at_once():
    class Silent(Refuser):
        def do_POST(self):
            self.rfile.read(int(self.headers["Content-Length"]))
            self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n")

    with http.server.HTTPServer(("127.0.0.1", 0), Silent) as server, mock.patch.object(cluster, "pause_after", return_value=3600):
        threading.Thread(target=server.handle_request).start()
        with contextlib.closing(App(f"127.0.0.1:{server.server_port}")) as app, pytest.raises(BatonError) as refusal:
            app.declare(name="task")(lambda: None).send()
    assert refusal.value.cause == "wrong_address"


@pytest.fixture(params=["request", "item of a list"])
def send_refused(request):
    """A function that sends a task to a server which answers with the given problem. The sender has no time for a second try."""
    def send(problem):
        server.problem = problem
        app.send_many([task.call()])

    with http.server.HTTPServer(("127.0.0.1", 0), Refuser) as server, mock.patch.object(cluster, "pause_after", return_value=3600):
        server.in_list = request.param != "request"
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        with contextlib.closing(App(f"127.0.0.1:{server.server_port}")) as app:
            task = app.declare(name="task")(lambda: None)
            yield send
        server.shutdown()


@pytest.mark.parametrize("problem, cause, status", [
    (DENIED | {"cause": "disk_full"}, "disk_full", "SCHEDULED"),
    (DENIED | {"detail": "its disk is nearly full"}, "disk_full", "SCHEDULED"),
    (DENIED | {"detail": "its disk is nearly full", "cause": "invented_later"}, "invented_later", "FAILED"),
    (DENIED, None, "FAILED"),
    (DENIED | {"code": "invalid_argument", "detail": "'nearly full' is not a duration"}, None, "FAILED"),
    (LATER | {"cause": "queue_has_limit"}, "queue_has_limit", "FAILED"),
    (LATER | {"cause": "queue_has_limit", "outcomeUnknown": True}, "queue_has_limit", "FAILED"),
    (LATER | {"detail": "queue q has a limit (max_tasks)"}, "queue_has_limit", "FAILED"),
    (LATER | {"detail": "queue q has a limit (max_tasks)", "cause": "invented_later"}, "invented_later", "SCHEDULED"),
    (LATER, None, "SCHEDULED"),
])
def test_the_cause_decides_whether_a_gather_is_postponed(app, recorder, echo, send_refused, problem, cause, status):
    with pytest.raises(BatonError) as refusal:
        send_refused(problem)
    assert refusal.value.cause == cause

    @app.around_send
    def refuse(calls):
        if calls[0].name == "echo":
            raise refusal.value.outcomes[0]
        yield

    run = app.task(name="parent", attempts=1)(lambda: current_job().gather("all", [echo.call(1)])).send()
    recorder.drain()
    assert run.status() == status


@pytest.mark.parametrize("others, status", [([], "SCHEDULED"), ([ValueError()], "FAILED")])
def test_a_refusal_for_want_of_memory_postpones_unless_something_else_has_failed(app, recorder, send_refused, others, status):
    @app.task(attempts=2)
    def handler():
        try:
            send_refused(LATER | {"cause": "memory_full"})
        except BatonError as error:
            raise ExceptionGroup("several", [error, *others]) from None

    run = handler.send()
    recorder.drain()
    assert run.status() == status


def test_a_replayed_error_has_its_cause(app, recorder, send_refused):
    seen = []

    @app.task
    def handler():
        try:
            current_job().step("send", lambda: send_refused(DENIED | {"cause": "disk_full"}))
        except BatonError as error:
            seen.append(error.cause)
        current_job().sleep("nap", 1)

    handler.send()
    recorder.drain()
    assert seen == ["disk_full"] * 2
