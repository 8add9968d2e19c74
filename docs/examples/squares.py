#!/usr/bin/python3
"""A producer and a worker that need only urllib, and go on at the next manager when one dies.

    seq 100 | squares.py 127.0.0.1:8080,127.0.0.1:8081 produce
    squares.py 127.0.0.1:8080,127.0.0.1:8081 work
"""
import http.client
import json
import os
import sys
import time
import urllib.error
import urllib.request
import uuid
from typing import Any


def post(managers: list[str], path: str, body: Any) -> Any:
    """Tries one manager after the other for two minutes. HTTPError: refused for good."""
    deadline = time.monotonic() + 120
    while time.monotonic() < deadline:
        try:
            with urllib.request.urlopen(f"http://{managers[0]}{path}", json.dumps(body).encode(), 30) as response:
                return json.load(response)
        except urllib.error.HTTPError as error:
            if error.code not in (429, 503):
                raise
        except (OSError, http.client.HTTPException):
            pass
        managers.append(managers.pop(0))
        time.sleep(0.2)
    raise TimeoutError(f"none of {managers} answers")


def produce(managers: list[str]) -> None:
    for line in sys.stdin:
        # With a requestId, sending it twice makes one task.
        task = {"queue": "squares", "payload": line.strip(), "requestId": str(uuid.uuid4())}
        print(post(managers, "/api/v1/tasks", task)["taskId"])


def work(managers: list[str]) -> None:
    wish = {"wait": 20, "worker": f"squares-{os.getpid()}"}
    while True:
        for claim in post(managers, "/api/v1/queues/squares/claims", wish)["claims"]:
            try:
                end, body = "/complete", {"result": str(int(claim["payload"]) ** 2)}
            except ValueError as error:
                end, body = "/fail", {"reason": str(error)}
            try:
                post(managers, claim["url"] + end, body)
            except urllib.error.HTTPError as error:
                if error.code != 409:  # too late: the task is not ours any more
                    raise


if __name__ == "__main__":
    if sys.argv[2:] not in (["produce"], ["work"]):
        sys.exit(__doc__)
    {"produce": produce, "work": work}[sys.argv[2]](sys.argv[1].split(","))
