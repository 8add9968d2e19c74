"""What the HTTP clients and JSON libraries of various languages send, byte for byte."""
import contextlib
import http.client
import json
import socket
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.harness.waiting import await_condition
from tests.integration.http.checked_api import Api, assert_has_fields

pytestmark = pytest.mark.cluster(managers=1, http=True, shared=True)


@pytest.fixture
def api(cluster):
    return Api(cluster.managers[0].http)


def head(request: str, length: int, *headers: str) -> bytes:
    method, path = request.split()
    return "\r\n".join([f"{method} /api/v1{path} HTTP/1.1", "Host: localhost", f"Content-Length: {length}", *headers, "\r\n"]).encode()


@contextlib.contextmanager
def sent(api, data: bytes) -> Iterator[socket.socket]:
    host, port = api.address.split(":")
    with socket.create_connection((host, int(port)), timeout=60) as connection:
        connection.sendall(data)
        yield connection


def answer_on(connection: socket.socket, status: int) -> Any:
    with http.client.HTTPResponse(connection) as response:
        response.begin()
        answer = json.load(response)
        assert response.status == status, answer
        return answer


def ask(api, request: str, body: str, status: int = 200) -> Any:
    with sent(api, head(request, len(body), "Content-Type: application/x-www-form-urlencoded") + body.encode()) as connection:
        return answer_on(connection, status)


def test_text_that_was_cut_inside_an_emoji_and_huge_numbers_are_taken(api):
    payload = r'{"text":"\ud83e","size":1e999}'
    task = ask(api, "POST /tasks", r'{"queue": "cut", "taskName": "\udd14", "payload": %s}' % payload, 201)["taskId"]
    claim = api.claim("cut")
    assert_has_fields(claim, {"payload": payload, "taskName": "\ufffd"})
    api(f"POST {claim['url']}/fail", {"reason": "no \ud83e", "dead": True})
    assert_has_fields(api(f"GET /tasks/{task}"), {"status": "FAILED", "reason": "no \ufffd"})
    for key in ("requestId", "orderKey", "fairKey"):
        ask(api, "POST /tasks", r'{"queue": "cut", "payload": "x", "%s": "f\udce4"}' % key, 400)


def test_an_empty_list_and_null_have_no_fields(api):
    for nothing in ("[]", "null"):
        ask(api, "POST /tasks?queue=php&payload=x", nothing, 201)
        claim, = ask(api, "POST /queues/php/claims?wait=50", nothing)["claims"]
        ask(api, f"POST {claim['url'].removeprefix('/api/v1')}/complete", nothing)
    assert_has_fields(ask(api, "POST /tasks?queue=php", "[]"), {"tasks": []})
    assert ["error" in one for one in ask(api, "POST /tasks?queue=php", '[[], {"payload": []}]')["tasks"]] == [True, False]
    ask(api, "POST /tasks?queue=php", "null", 400)
    ask(api, "POST /queues/php/claims", "[{}]", 400)
    for path in ("/dead/discard", "/dead/redrive", "/queues/php/purge", "/tasks?queue=php&priority=5"):
        ask(api, f"POST {path}", "[]", 400)


def test_a_list_may_repeat_its_name(api):
    tasks = [one["taskId"] for one in api("POST /tasks?queue=lists", [{"delay": 0}, {"delay": "1h"}] * 50)["tasks"]]
    api(f"GET /tasks/{tasks[-1]}")
    for query in ("status=PENDING&status=SCHEDULED", "state[]=ready&state[]=delayed", "state%5B0%5D=ready&state%5B1%5D=delayed"):
        assert len(api(f"GET /tasks?queue=lists&{query}")["tasks"]) == 100
    acted = ask(api, "POST /actions", "".join(f"taskIds[]={task}&" for task in tasks) + "action=cancel")["tasks"]
    assert [one["state"] for one in acted] == ["cancelled"] * 100
    api("GET /tasks?queue=lists&queue=other", status=400)
    ask(api, "POST /tasks?queue=lists&payload=x&labels=gpu&labels=", "", 400)


def test_whole_numbers_may_be_written_as_floats(api):
    settings = ask(api, "PATCH /queues/floats", '{"maxAttempts": 3.0, "maxBytes": 1.048576E7}')["settings"]
    assert_has_fields(settings, {"maxAttempts": 3, "maxBytes": 10 << 20})
    task = ask(api, "POST /tasks", '{"queue": "floats", "priority": 1e1, "retryCount": 2.00}', 201)["taskId"]
    assert_has_fields(api(f"GET /tasks/{task}"), {"priority": 10})
    ask(api, "PATCH /queues/floats", '{"maxAttempts": 3.5}', 400)


def test_a_malformed_preference_is_ignored(api):
    for preference in ("wait=abc", "wait", "wait=-1"):
        api("POST /tasks", {"queue": "preferred"}, 201, Prefer=preference)


def test_a_number_that_names_no_task_is_not_found(api):
    for task in (0, 999999999999, 1 << 44, 1 << 64):
        for request in ("GET /tasks/%s", "DELETE /tasks/%s", "POST /tasks/%s/claims/5/complete"):
            api(request % task, status=404)
    api("GET /tasks/undefined", status=400)


def test_a_claim_without_a_wait_is_answered_after_a_half_close(api):
    tasks = [api.make("half") for _ in range(2)]
    api(f"GET /tasks/{tasks[-1]}")
    path = "/queues/half/claims"
    for task in tasks:
        with sent(api, b"") as connection:
            connection.send(head(f"POST {path}", 0), socket.MSG_MORE)  # in one packet with the end
            connection.shutdown(socket.SHUT_WR)
            claim, = answer_on(connection, 200)["claims"]
        assert_has_fields(claim, {"taskId": task})
        path = f"{claim['url'].removeprefix('/api/v1')}/complete?next=half"


def test_but_a_caller_who_has_closed_gets_no_task(api):
    task = api.make("closed")
    api(f"GET /tasks/{task}")
    with sent(api, b"") as connection:
        connection.send(head("POST /queues/closed/claims?lease=1h", 0), socket.MSG_MORE)
    api("GET /info")
    assert_has_fields(api.claim("closed"), {"taskId": task, "attempt": 1})


def test_an_upload_that_is_too_large_and_slow_gets_its_answer(api):
    with sent(api, head("POST /tasks", 9 << 20)) as connection:
        for _ in range(3):  # It sends on for 1.8 s before it reads.
            api("POST /queues/empty/claims?wait=0.6")
            connection.sendall(b" " * (3 << 20))
        assert_has_fields(answer_on(connection, 413), {"code": "too_large"})


def test_the_kernel_hides_little_of_what_a_slow_reader_has_not_read(api):
    task = api.make("large", payload="x" * 2**20)
    with sent(api, head(f"GET /tasks/{task}/payload", 0)) as connection:
        connection.recv(1)
        api("GET /info")  # The manager's write has returned.
        ports = [f"{address[1]:04X}" for address in (connection.getpeername(), connection.getsockname())]

        def queues() -> list[str]:
            rows = (line.split() for line in Path("/proc/net/tcp").read_text().splitlines())
            return [row[4] for row in rows if [row[1][-4:], row[2][-4:]] == ports]

        unsent = int(await_condition(queues, 60, "the socket is listed")[0].partition(":")[0], 16)
        assert unsent < 256 << 10, unsent
