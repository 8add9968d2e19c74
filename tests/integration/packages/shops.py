"""Runs the application in project/ for a case, in either language, and counts what became of its tasks."""
import contextlib
import functools
import http.client
import itertools
import json
import os
import random
import re
import select
import signal
import subprocess
import sys
import uuid
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from tests.harness.cluster import Cluster
from tests.harness.paths import BIN
from tests.harness.rest import ask, ask_on, post
from tests.harness.waiting import PATIENCE, await_condition
from tests.harness.watched import Watched
from tests.integration.packages.holding_proxy import HoldingProxy

LANGUAGES = ("python", "js")
LEASE = 3  # seconds, the shortest that there is
Row = dict[str, Any]
_numbers = itertools.count(1)


class Raised(Exception):
    """What the package has raised in a driver."""


class Driver(Watched):
    """A process that makes one call of the package for each line of its input."""

    def begin(self, call: str, *arguments: object) -> None:
        self.process.stdin.write(json.dumps([call, *arguments]).encode() + b"\n")
        self.process.stdin.flush()

    def has_answered(self, within: float = 0) -> bool:
        return bool(select.select([self.process.stdout], [], [], within)[0])

    def answer(self) -> Any:
        assert self.has_answered(PATIENCE), f"{self.name} does not answer"
        assert (line := self.process.stdout.readline()), f"{self.name} has ended"
        if "error" in (answer := json.loads(line)):
            raise Raised(answer["error"])
        return answer["value"]

    def call(self, call: str, *arguments: object) -> Any:
        self.begin(call, *arguments)
        return self.answer()

    def send(self, task: str, arguments: Row | None = None, **options: object) -> str:
        return self.call("send", task, arguments or {}, options)["id"]

    def send_many(self, count: int, task: str = "echo") -> list[str]:
        return self.call("send_many", task, numbered(count))

    def result(self, task_id: str, timeout: float = PATIENCE - 10) -> Any:
        return self.call("result", task_id, timeout)

    def close(self) -> None:
        """The process must end by itself once it has closed its App."""
        self.process.stdin.close()
        self.await_exit(0, 10)


def numbered(count: int) -> list[Row]:
    return [{"value": number} for number in range(count)]


def plain_get(address: str, path: str) -> Any:
    """Returns the JSON of a server that has no TLS."""
    with contextlib.closing(http.client.HTTPConnection(address, timeout=PATIENCE)) as connection:
        return json.loads(ask_on(connection, path)[1])


def assert_fields(row: Row, **wanted: object) -> None:
    assert wanted.items() <= row.items(), f"{str(row)[:2000]} instead of {wanted}"


@contextlib.contextmanager
def raises(**wanted: object) -> Iterator[Row]:
    """The block must raise a BatonError with these fields. Afterwards the yielded row has all its fields."""
    error: Row = {}
    try:
        yield error
    except Raised as raised:
        error.update(raised.args[0])
    assert_fields(error, **wanted)
    assert isinstance(error["retryable"], bool) and error["code"] and error["message"], error


class Shop(contextlib.ExitStack):
    """The senders and workers of one case in one language, with a queue and a folder of their own."""

    def __init__(self, cluster: Cluster, project: Path, language: str) -> None:
        super().__init__()
        self.cluster, self.project, self.language = cluster, project, language
        self.python = Path(sys.executable)
        self.other, = set(LANGUAGES) - {language}
        self.queue = f"shop.{language}-{next(_numbers)}"
        self.folder = self.cluster.folder / self.queue
        self.folder.mkdir()
        (self.folder / "journal").touch()
        self.variables = {"BATON_URL": ",".join(f"https://{manager.http}" for manager in self.cluster.managers),
                          "BATON_TLS_DIR": cluster.security.trust_only(), "BATON_SECRET_FILE": cluster.security.secret_file("shop"),
                          "SHOP_QUEUE": self.queue, "SHOP_FOLDER": self.folder, "PATH": os.environ["PATH"]}

    def spawn(self, command: list[object], kind: type[Watched] = Watched, cwd: Path | None = None, **variables: object) -> Any:
        name = f"{self.queue}-{Path(str(command[0])).name}-{next(_numbers)}"
        process = kind(name, self.folder / f"{name}.log")
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE} if kind is Driver else {}
        process.spawn(list(map(str, command)), cwd=cwd or self.project, start_new_session=True, **pipes,
                      env={key: str(value) for key, value in (self.variables | variables).items() if value is not None})
        self.callback(kill_with_children, process)
        return process

    def driver(self, **variables: Any) -> Driver:
        return self.spawn([self.python, "driver.py"] if self.language == "python" else ["node", "driver.mjs"], Driver, **variables)

    @functools.cached_property
    def sender(self) -> Driver:
        return self.driver()

    def worker(self, language: str = "", concurrency: int = 2, lease: int = 30, drain: int = 30, threads: bool = False,
               **variables: Any) -> Watched:
        options = {"concurrency": concurrency, "lease": lease, "drain": drain}
        if (language or self.language) == "js":
            return self.spawn(["node", "worker.mjs", json.dumps(options)], **variables)
        flags = [f"--{name}={value}" for name, value in options.items()] + ["--threads"] * threads
        return self.spawn([self.python, "-m", "baton_client", "work", "shop:app", *flags], **variables)

    def proxy(self) -> HoldingProxy:
        return self.enter_context(contextlib.closing(HoldingProxy(self.cluster)))

    def get(self, path: str) -> Row:
        """Asks the cluster itself, not the package. An error is returned as its problem object."""
        return json.loads(ask(self.cluster.door().http, f"/api/v1{path}")[1])

    def await_fields(self, path: str, **wanted: object) -> Row:
        seen: Row = {}

        def holds() -> bool:
            seen.clear()
            seen.update(self.get(path))
            return wanted.items() <= seen.items()
        await_condition(holds, PATIENCE, (path, wanted, "but", seen))
        return seen

    def await_task(self, task_id: str, **wanted: object) -> Row:
        return self.await_fields(f"/tasks/{task_id}", **wanted)

    def await_queue(self, **wanted: object) -> Row:
        return self.await_fields(f"/queues/{self.queue}", **wanted)

    def log_of(self, task_id: str) -> str:
        return "".join(piece.get("text", "") for piece in self.get(f"/tasks/{task_id}/logs").get("pieces", []))

    def notes(self, what: str = "start") -> list[Row]:
        """What the handlers have written into the journal."""
        return [note for note in map(json.loads, (self.folder / "journal").read_text().split("\n")[:-1]) if note["what"] == what]

    def await_notes(self, count: int, what: str = "start") -> list[Row]:
        await_condition(lambda: len(self.notes(what)) >= count, PATIENCE, f"{count} notes of {what!r}")
        return self.notes(what)

    def open_gate(self) -> None:
        """Lets the task `gated` return."""
        (self.folder / "gate").touch()

    def check_tasks(self, count: int) -> None:
        """The queue has had exactly so many tasks."""
        for manager in self.cluster.managers:
            if manager.alive() and not manager.paused:  # The ledger confirms a key after all that the shard had before it.
                post(manager.http, "/tasks", {"queue": "barrier", "requestId": uuid.uuid4().hex})
        queue = self.get(f"/queues/{self.queue}")
        assert queue.get("code", "not_found") == "not_found", queue
        assert sum(queue.get(state, 0) for state in ("ready", "delayed", "blocked", "claimed", "held", "done", "dead", "cancelled")) == (
            count)

    def check_done(self, ids: list[str], starts: int = 1) -> None:
        """These tasks and no others were made and completed, and each one's handler was started `starts` times."""
        assert len(set(ids)) == len(ids)
        self.check_tasks(len(ids))
        self.await_queue(done=len(ids))
        wanted, got = Counter(ids * starts), Counter(note["id"] for note in self.notes())
        assert got == wanted, f"not run: {list(wanted - got)[:10]}, run too often or unknown: {list(got - wanted)[:10]}"


def kill_with_children(process: Watched) -> None:
    """As when its machine dies."""
    if process.alive():
        process.expect_exit(-signal.SIGKILL)
        os.killpg(process.process.pid, signal.SIGKILL)
        process.process.wait()


def start_chaos(shop: Shop) -> str:
    """Gives the shop a cluster of its own, and returns its address."""
    seed = os.environ.get("BATON_SEED") or random.randrange(1, 1 << 31)
    print(f"BATON_SEED={seed}")
    shop.variables |= {"BATON_TLS_DIR": None, "BATON_SECRET_FILE": None}  # Only `baton dev` has chaos, and it has no TLS.
    dev = shop.spawn([BIN / "baton", "dev", "--port-base=0", "--data", shop.folder / "data", "--chaos=delay=20ms,again=10%,cut=5%",
                      f"--chaos-seed={seed}"])
    shop.variables["BATON_URL"] = url = await_condition(lambda: re.search(r"(http://[\d.:]+)\D", dev.said()), PATIENCE, "it listens")[1]
    return url.removeprefix("http://")


def repair(cluster: Cluster) -> None:
    for daemon in cluster.daemons():
        if daemon.paused:
            daemon.resume()
    cluster.start()
