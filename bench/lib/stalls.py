"""The part `stalls` of scripts/dev bench http: the costliest requests within the limits, alone and 24 at once.

The stall is the longest time that the manager takes meanwhile to answer the end of a connection at its other port.
"""
import contextlib
import json
import socket
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from tests.harness.cluster import Cluster
from tests.harness.rest import await_ready, post

BODY = (8 << 20) - 100


def request(line: str, body: bytes = b"", headers: str = "") -> bytes:
    return (f"{line} HTTP/1.1\r\nHost: localhost\r\nAccept-Encoding: gzip\r\nConnection: close\r\n"
            f"Content-Type: application/x-www-form-urlencoded\r\n{headers or f'Content-Length: {len(body)}'}\r\n\r\n").encode() + body


def filled(start: bytes, piece: bytes, end: bytes = b"") -> bytes:
    return start + piece * (BODY // len(piece)) + end


def costly_requests(address: str) -> Iterator[tuple[str, bytes]]:
    bodies = {
        "blank lines, then junk": filled(b"", b"\n", b"x"),
        "a string without an end": filled(b'{"payload":"', b"\\n"),
        "half surrogates": filled(b'{"payload":["', b"\\ud83e", b'"]}'),
        "nested lists": filled(b'{"payload":', b"["),
        "small numbers": filled(b'{"payload":[', b"1,", b"1]}"),
        "one number": filled(b'{"priority":', b"9", b"}"),
        "a duration": filled(b'{"delay":"', b"1s", b'"}'),
        "base64": filled(b'{"payloadBase64":"', b"////", b'"}'),
        "UTF-16": filled(b"\xff\xfe", b"\xac\x20"),
        "an empty form": filled(b"a=1", b"&"),
        "a form with long names": b"&".join(b"x" * 7600 + b"%d=" % (n % 64) for n in range(1088)),
        "1,024 unknown fields": json.dumps([{"x" * 8000: 1}] * 1024).encode(),
        "1,024 queues": json.dumps([{"queue": f"q{n}", "payload": "x" * 8000} for n in range(1024)]).encode(),
    }
    yield from ((name, request("POST /api/tasks", body)) for name, body in bodies.items())
    yield "chunks of one byte", request("POST /api/tasks", filled(b"", b"1\r\n \r\n", b"0\r\n\r\n"), "Transfer-Encoding: chunked")
    again = b"HEAD /api/openapi.json HTTP/1.1\r\nHost: localhost\r\nAccept-Encoding: gzip\r\n\r\n"
    yield "200 pipelined requests", again * 200 + request("GET /livez")
    escaped = "\1" * 2**20
    task = post(address, "/tasks", {"payload": "x"})["taskId"]
    claim, = post(address, "/queues/default/claims?wait=20", {})["claims"]
    post(address, claim["url"].removeprefix("/api/v1") + "/complete", {"result": escaped})
    yield "a result of control characters", request(f"GET /api/tasks/{task}")
    for _ in range(100):
        post(address, "/tasks", {"queue": "escaped", "payload": escaped})
    yield "claims of control characters", request("POST /api/queues/escaped/claims?max=4&lease=1h")


def connect(address: str) -> socket.socket:
    host, port = address.split(":")
    return socket.create_connection((host, int(port)), timeout=300)


def converse(connection: socket.socket, data: bytes) -> None:
    with connection:
        connection.sendall(data) if data else connection.shutdown(socket.SHUT_WR)
        with contextlib.suppress(ConnectionResetError):
            while connection.recv(1 << 20):
                pass


def longest_stall(address: str, over: threading.Event) -> float:
    longest = 0.0
    accepted = connect(address)
    while not over.wait(0.002):
        connection, accepted = accepted, connect(address)
        began = time.monotonic()
        converse(connection, b"")
        longest = max(longest, time.monotonic() - began)
    accepted.close()
    return longest


def stalls(_seconds: int) -> Iterator[tuple[str, float]]:
    with Cluster(managers=1, http=True) as cluster, ThreadPoolExecutor(25) as pool:
        await_ready(*cluster.daemons())
        manager = cluster.managers[0]
        since = cluster.rows("manager", "ls")[0]["since"]
        for name, data in costly_requests(manager.http):
            for callers in (1, 24):
                over = threading.Event()
                stall = pool.submit(longest_stall, manager.address, over)
                try:
                    list(pool.map(converse, [connect(manager.http) for _ in range(callers)], [data] * callers))
                finally:
                    over.set()
                yield f"{callers} x {name}: ms", 1000 * stall.result()
        assert cluster.rows("manager", "ls")[0]["since"] == since, "the manager was declared offline"
