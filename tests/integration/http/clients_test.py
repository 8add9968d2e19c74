#!/usr/bin/python3
"""What the HTTP clients and JSON libraries of various languages send, byte for byte."""
import contextlib
import http.client
import json
import socket
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from tests.harness.cluster import Cluster
from tests.harness.waiting import await_condition
from tests.integration.cases import run_cases
from tests.integration.http.checked_api import Api, expect


def head(request: str, length: int, *headers: str) -> bytes:
    method, path = request.split()
    return "\r\n".join([f"{method} /api/v1{path} HTTP/1.1", "Host: localhost", f"Content-Length: {length}", *headers, "\r\n"]).encode()


@contextlib.contextmanager
def sent(data: bytes) -> Iterator[socket.socket]:
    host, port = API.address.split(":")
    with socket.create_connection((host, int(port)), timeout=60) as connection:
        connection.sendall(data)
        yield connection


def answer_on(connection: socket.socket, status: int) -> Any:
    with http.client.HTTPResponse(connection) as response:
        response.begin()
        answer = json.load(response)
        assert response.status == status, answer
        return answer


def ask(request: str, body: str, status: int = 200) -> Any:
    with sent(head(request, len(body), "Content-Type: application/x-www-form-urlencoded") + body.encode()) as connection:
        return answer_on(connection, status)


def text_that_was_cut_inside_an_emoji_and_huge_numbers_are_taken() -> None:
    payload = r'{"text":"\ud83e","size":1e999}'
    task = ask("POST /tasks", r'{"queue": "cut", "taskName": "\udd14", "payload": %s}' % payload, 201)["taskId"]
    claim = API.claim("cut")
    expect(claim, {"payload": payload, "taskName": "\ufffd"})
    API(f"POST {claim['url']}/fail", {"reason": "no \ud83e", "dead": True})
    expect(API(f"GET /tasks/{task}"), {"status": "FAILED", "reason": "no \ufffd"})
    for key in ("requestId", "orderKey", "fairKey"):
        ask("POST /tasks", r'{"queue": "cut", "payload": "x", "%s": "f\udce4"}' % key, 400)


def an_empty_list_and_null_have_no_fields() -> None:
    for nothing in ("[]", "null"):
        ask("POST /tasks?queue=php&payload=x", nothing, 201)
        claim, = ask("POST /queues/php/claims?wait=50", nothing)["claims"]
        ask(f"POST {claim['url'].removeprefix('/api/v1')}/complete", nothing)
    expect(ask("POST /tasks?queue=php", "[]"), {"tasks": []})
    expect(["error" in one for one in ask("POST /tasks?queue=php", '[[], {"payload": []}]')["tasks"]], [True, False])
    ask("POST /tasks?queue=php", "null", 400)
    ask("POST /queues/php/claims", "[{}]", 400)
    for path in ("/dead/discard", "/dead/redrive", "/queues/php/purge", "/tasks?queue=php&priority=5"):
        ask(f"POST {path}", "[]", 400)


def a_list_may_repeat_its_name() -> None:
    tasks = [one["taskId"] for one in API("POST /tasks?queue=lists", [{"delay": 0}, {"delay": "1h"}] * 50)["tasks"]]
    API(f"GET /tasks/{tasks[-1]}")
    for query in ("status=PENDING&status=SCHEDULED", "state[]=ready&state[]=delayed", "state%5B0%5D=ready&state%5B1%5D=delayed"):
        expect(len(API(f"GET /tasks?queue=lists&{query}")["tasks"]), 100)
    acted = ask("POST /actions", "".join(f"taskIds[]={task}&" for task in tasks) + "action=cancel")["tasks"]
    expect([one["state"] for one in acted], ["cancelled"] * 100)
    API("GET /tasks?queue=lists&queue=other", status=400)
    ask("POST /tasks?queue=lists&payload=x&labels=gpu&labels=", "", 400)


def whole_numbers_may_be_written_as_floats() -> None:
    settings = ask("PATCH /queues/floats", '{"maxAttempts": 3.0, "maxBytes": 1.048576E7}')["settings"]
    expect(settings, {"maxAttempts": 3, "maxBytes": 10 << 20})
    task = ask("POST /tasks", '{"queue": "floats", "priority": 1e1, "retryCount": 2.00}', 201)["taskId"]
    expect(API(f"GET /tasks/{task}"), {"priority": 10})
    ask("PATCH /queues/floats", '{"maxAttempts": 3.5}', 400)


def a_malformed_preference_is_ignored() -> None:
    for preference in ("wait=abc", "wait", "wait=-1"):
        API("POST /tasks", {"queue": "preferred"}, 201, Prefer=preference)


def a_number_that_names_no_task_is_not_found() -> None:
    for task in (0, 999999999999, 1 << 44, 1 << 64):
        for request in ("GET /tasks/%s", "DELETE /tasks/%s", "POST /tasks/%s/claims/5/complete"):
            API(request % task, status=404)
    API("GET /tasks/undefined", status=400)


def a_claim_without_a_wait_is_answered_after_a_half_close() -> None:
    tasks = [API.make("half") for _ in range(2)]
    API(f"GET /tasks/{tasks[-1]}")
    path = "/queues/half/claims"
    for task in tasks:
        with sent(b"") as connection:
            connection.send(head(f"POST {path}", 0), socket.MSG_MORE)  # in one packet with the end
            connection.shutdown(socket.SHUT_WR)
            claim, = answer_on(connection, 200)["claims"]
        expect(claim, {"taskId": task})
        path = f"{claim['url'].removeprefix('/api/v1')}/complete?next=half"


def but_a_caller_who_has_closed_gets_no_task() -> None:
    task = API.make("closed")
    API(f"GET /tasks/{task}")
    with sent(b"") as connection:
        connection.send(head("POST /queues/closed/claims?lease=1h", 0), socket.MSG_MORE)
    API("GET /info")
    expect(API.claim("closed"), {"taskId": task, "attempt": 1})


def an_upload_that_is_too_large_and_slow_gets_its_answer() -> None:
    with sent(head("POST /tasks", 9 << 20)) as connection:
        for _ in range(3):  # It sends on for 1.8 s before it reads.
            API("POST /queues/empty/claims?wait=0.6")
            connection.sendall(b" " * (3 << 20))
        expect(answer_on(connection, 413), {"code": "too_large"})


def the_kernel_hides_little_of_what_a_slow_reader_has_not_read() -> None:
    task = API.make("large", payload="x" * 2**20)
    with sent(head(f"GET /tasks/{task}/payload", 0)) as connection:
        connection.recv(1)
        API("GET /info")  # The manager's write has returned.
        ports = [f"{address[1]:04X}" for address in (connection.getpeername(), connection.getsockname())]

        def queues() -> list[str]:
            rows = (line.split() for line in Path("/proc/net/tcp").read_text().splitlines())
            return [row[4] for row in rows if [row[1][-4:], row[2][-4:]] == ports]

        unsent = int(await_condition(queues, 60, "the socket is listed")[0].partition(":")[0], 16)
        assert unsent < 256 << 10, unsent


with Cluster(managers=1, http=True) as TRIO:
    API = Api(TRIO.managers[0].http)
    run_cases([
        text_that_was_cut_inside_an_emoji_and_huge_numbers_are_taken,
        an_empty_list_and_null_have_no_fields,
        a_list_may_repeat_its_name,
        whole_numbers_may_be_written_as_floats,
        a_malformed_preference_is_ignored,
        a_number_that_names_no_task_is_not_found,
        a_claim_without_a_wait_is_answered_after_a_half_close,
        but_a_caller_who_has_closed_gets_no_task,
        an_upload_that_is_too_large_and_slow_gets_its_answer,
        the_kernel_hides_little_of_what_a_slow_reader_has_not_read,
    ])
