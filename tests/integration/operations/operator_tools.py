"""Helpers for this folder: HTTP requests, metrics, and third-party programs that read our files."""
import contextlib
import http.client
import json
import os
import re
import shutil
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from cases import skip
from trio import Daemon, await_condition
from watched import Watched

DEPLOY = Path(__file__).resolve().parents[3] / "deploy"
PATIENCE = 60  # seconds; nothing waits that long when all is well


def expect(actual: object, wanted: object) -> None:
    assert actual == wanted, f"{actual!r} instead of {wanted!r}"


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


def hang_up_while_waiting(address: str, prefix: str = "") -> None:
    """Shows that a worker that has left gets no task."""
    queue = f"{prefix}/api/v1/queues/left"

    def await_waiting(workers: int) -> None:
        await_condition(lambda: json.loads(ask(address, queue)[1]).get("waitingWorkers", 0) == workers, PATIENCE, f"{workers} wait")

    with contextlib.closing(connect(address)) as worker:
        worker.request("POST", f"{queue}/claims?wait=5m&lease=1h")
        await_waiting(1)
    await_waiting(0)
    expect(ask(address, f"{prefix}/api/v1/tasks", {"queue": "left"})[0], 201)
    expect([claim["attempt"] for claim in json.loads(ask(address, f"{queue}/claims?wait=50", {})[1])["claims"]], [1])


def failed_checks(daemon: Daemon) -> set[str]:
    status, text = ask(daemon.http, "/readyz?verbose")
    failed = set(re.findall(r"^\[-\](\w+)", text, re.M))
    expect(status, 503 if failed else 200)
    return failed


def await_ready(*daemons: Daemon) -> None:
    await_condition(lambda: not any(map(failed_checks, daemons)), PATIENCE, "all are ready")


def metrics(address: str) -> dict[str, float]:
    """Returns the metrics, keyed by name and labels as printed."""
    status, text = ask(address, "/metrics")
    expect(status, 200)
    return {name: float(value) for name, value in re.findall(r"^([^#].*) (\S+)$", text, re.M)}


def await_metrics(daemon: Daemon, wanted: dict[str, float]) -> None:
    wrong: dict[str, float | None] = {}

    def all_there() -> bool:
        found = metrics(daemon.http)
        wrong.clear()
        wrong.update({name: found.get(name) for name in wanted if found.get(name) != wanted[name]})
        return not wrong

    await_condition(all_there, PATIENCE, wrong)


def program(name: str) -> str:
    """Returns the program's path, or skips the test if it is missing."""
    path = shutil.which(name, path=os.environ["PATH"] + ":/usr/sbin")
    if path is None:
        skip(f"needs {name}")
    return path


def with_addresses(file: Path, ours: dict[int, str]) -> str:
    """Returns the text of `file` with its ports replaced by the test's addresses. Raises KeyError for an unmapped port."""
    return re.sub(r"127\.0\.0\.1:(\d+)", lambda found: ours[int(found[1])], file.read_text())


@contextlib.contextmanager
def running(command: list[str], log: Path, **options: Any) -> Iterator[Watched]:
    """Runs a watched process during the block. Its output goes to `log`, and is shown if the block fails."""
    watched = Watched(command[0], log)
    watched.spawn(command, **options)
    try:
        yield watched
    except BaseException:
        print(f"---- last words of {command[0]}", log.read_text()[-3000:], sep="\n", file=sys.stderr)
        raise
    finally:
        watched.kill()
