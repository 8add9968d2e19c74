"""Helpers for tests with third-party programs that read our files, such as proxies."""
import contextlib
import json
import os
import re
import shutil
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from unittest import SkipTest

from tests.harness import rest
from tests.harness.paths import ROOT
from tests.harness.rest import ask
from tests.harness.waiting import PATIENCE, await_condition
from tests.harness.watched import Watched

DEPLOY = ROOT / "deploy"


def hang_up_while_waiting(address: str, prefix: str = "") -> None:
    """Shows that a worker that has left gets no task."""
    queue = f"{prefix}/api/v1/queues/left"

    def await_waiting(workers: int) -> None:
        await_condition(lambda: json.loads(ask(address, queue)[1]).get("waitingWorkers", 0) == workers, PATIENCE, f"{workers} wait")

    with contextlib.closing(rest.connect(address)) as worker:  # A cluster with TLS replaces this function.
        worker.request("POST", f"{queue}/claims?wait=5m&lease=1h")
        await_waiting(1)
    await_waiting(0)
    assert ask(address, f"{prefix}/api/v1/tasks", {"queue": "left"})[0] == 201
    assert [claim["attempt"] for claim in json.loads(ask(address, f"{queue}/claims?wait=50", {})[1])["claims"]] == [1]


def program(name: str) -> str:
    """Returns the program's path, or skips the test if it is missing."""
    path = shutil.which(name, path=os.environ["PATH"] + ":/usr/sbin")
    if path is None:
        raise SkipTest(f"needs {name}")  # Benchmarks call this too, and need no pytest.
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
