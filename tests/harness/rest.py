"""HTTP requests to one daemon: its REST API, its ready checks and its metrics."""
import contextlib
import http.client
import json
import re
from typing import Any

from tests.harness.daemon import Daemon
from tests.harness.waiting import PATIENCE, Row, await_condition


def connect(address: str) -> http.client.HTTPConnection:
    return http.client.HTTPConnection(address, timeout=PATIENCE)


def ask_on(connection: http.client.HTTPConnection, path: str, body: object = None, **headers: str) -> tuple[int, str]:
    """Status and text of a GET, or of a POST of `body` as JSON."""
    if body is None:
        connection.request("GET", path, headers=headers)
    else:
        connection.request("POST", path, json.dumps(body), {"Content-Type": "application/json", **headers})
    response = connection.getresponse()
    return response.status, response.read().decode()


def ask(address: str, path: str, body: object = None, **headers: str) -> tuple[int, str]:
    with contextlib.closing(connect(address)) as connection:
        return ask_on(connection, path, body, **headers)


def post(address: str, path: str, body: object) -> Any:
    """The answer of the API to a request that must succeed."""
    status, text = ask(address, "/api/v1" + path, body)
    assert status in (200, 201), f"{path}: {status} {text}"
    return json.loads(text)


def failed_checks(daemon: Daemon) -> set[str]:
    status, text = ask(daemon.http, "/readyz?verbose")
    failed = set(re.findall(r"^\[-\](\w+)", text, re.M))
    assert status == (503 if failed else 200)
    return failed


def await_ready(*daemons: Daemon) -> None:
    await_condition(lambda: not any(map(failed_checks, daemons)), PATIENCE, "all are ready")


def metrics(address: str) -> dict[str, float]:
    """Returns the metrics, keyed by name and labels as printed."""
    status, text = ask(address, "/metrics")
    assert status == 200
    return {name: float(value) for name, value in re.findall(r"^([^#].*) (\S+)$", text, re.M)}


def await_metrics(daemon: Daemon, wanted: dict[str, float]) -> None:
    wrong: dict[str, float | None] = {}

    def all_there() -> bool:
        found = metrics(daemon.http)
        wrong.clear()
        wrong.update({name: found.get(name) for name in wanted if found.get(name) != wanted[name]})
        return not wrong

    await_condition(all_there, PATIENCE, wrong)


def submit(manager: Daemon, queue: str, payload: str = "x", **options: object) -> dict[str, str]:
    """Produces at this manager and no other. Returns {id: payload}."""
    return {post(manager.http, "/tasks", dict(options, queue=queue, payload=payload))["taskId"]: payload}


def claims(manager: Daemon, queue: str, wait: int = 30) -> list[Row]:
    return post(manager.http, f"/queues/{queue}/claims?wait={wait}&lease=10m", {})["claims"]


def operate(manager: Daemon, claim: Row, operation: str, **fields: object) -> int:
    """What an operation stores goes into the shard of this manager. Returns the status."""
    return ask(manager.http, f"/api/v1/tasks/{claim['taskId']}/claims/{claim['token']}/{operation}", fields)[0]


def new_claim(manager: Daemon, queue: str) -> Row:
    submit(manager, queue)
    claim, = claims(manager, queue)
    return claim
