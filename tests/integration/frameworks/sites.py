"""An application that a case puts together from a recipe of the guide and from the files in samples/."""
import contextlib
import itertools
import json
import os
import shlex
import shutil
import socket
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from tests.harness.cluster import Cluster
from tests.harness.paths import CACHE, ROOT
from tests.harness.ports import reserved_port
from tests.harness.rest import ask, post
from tests.harness.waiting import PATIENCE, Row, await_condition
from tests.harness.watched import Watched
from tests.integration.manual.blocks import blocks_in
from tests.integration.packages.shops import kill_with_children
from tests.integration.postgres.postgres_server import PostgresServer

GUIDE = ROOT / "docs/guides/frameworks.md"
SAMPLES = Path(__file__).with_name("samples")
# No tool may report its use or look for a newer version.
OFFLINE = {"NEXT_TELEMETRY_DISABLED": "1", "DENO_NO_UPDATE_CHECK": "1", "DO_NOT_TRACK": "1", "npm_config_offline": "true"}
_numbers = itertools.count(1)


class Database:
    """A new database. The one table is that of the recipes, and has the customer Ada."""

    def __init__(self, server: PostgresServer) -> None:
        self.server, self.name = server, f"shop{next(_numbers)}"
        self.url = server.url(database=self.name)
        self.sqlalchemy_url = self.url.replace("postgresql:", "postgresql+psycopg:")
        server.run(f"CREATE DATABASE {self.name}")
        self.run("CREATE TABLE customer (id serial PRIMARY KEY, name text, welcomed boolean DEFAULT false);"
                 "INSERT INTO customer (name) VALUES ('Ada')")

    def run(self, sql: str) -> list[str]:
        return self.server.run(sql, self.url).splitlines()

    def welcomed(self) -> list[str]:
        return self.run("SELECT name FROM customer WHERE welcomed ORDER BY id")

    def connections(self, column: str = "state") -> list[str]:
        return self.server.run(f"SELECT {column} FROM pg_stat_activity WHERE datname = '{self.name}' AND usename = 'admin'").splitlines()

    def drop_connections(self) -> int:
        """Returns how many there were."""
        return len(self.connections(f"pg_terminate_backend(pid, {PATIENCE * 1000})"))


class Site(contextlib.ExitStack):
    """Its folder is inside the installation, so that Node.js finds the packages. Its processes end with it."""

    def __init__(self, cluster: Cluster, installed: Path) -> None:
        super().__init__()
        self.cluster, self.installed = cluster, installed
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="site-", dir=installed)))
        self.variables = {"BATON_URL": f"http://{cluster.door().http}", "PYTHONPATH": str(installed), "HOME": str(cluster.folder),
                          "PATH": f"{installed}/node_modules/.bin:{os.environ['PATH']}", **OFFLINE}
        self.worker_command = ""

    def use_python(self, environment: str = "frameworks") -> None:
        """Takes `python3` and its tools from an environment that install_frameworks of scripts/lib/conda.sh makes."""
        if not (CACHE / environment / "bin/python3").exists():
            pytest.skip(f"needs the environment {environment} from conda-forge")
        self.variables["PATH"] = f"{CACHE / environment}/bin:{self.variables['PATH']}"

    def follow(self, heading: str) -> None:
        """Saves the files of this section of the guide. Its one command starts the worker."""
        blocks = [block for block in blocks_in(GUIDE.read_text()) if block.headings[-1] == heading]
        self.worker_command, = (block.text.strip() for block in blocks if not block.file())
        for block in blocks:
            if file := block.file():
                self.write(file["name"], block.text)

    def add_samples(self, name: str) -> None:
        shutil.copytree(SAMPLES / name, self.folder, dirs_exist_ok=True)

    def write(self, name: str, text: str) -> None:
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / name).write_text(text)

    def edit(self, name: str, old: str, new: str) -> None:
        text = (self.folder / name).read_text()
        assert old in text, f"{name} lacks {old!r}"
        self.write(name, text.replace(old, new))

    def run(self, command: str) -> str:
        """Returns all that a command printed. It must succeed."""
        process = self.start(command)
        process.await_exit(0, 4 * PATIENCE)
        return process.said()

    def start(self, command: str) -> Watched:
        words = shlex.split(command)
        name = f"{Path(words[0]).name}-{next(_numbers)}"
        process = Watched(name, self.cluster.folder / f"{name}.log")
        process.spawn(words, cwd=self.folder, env=self.variables, start_new_session=True)
        self.callback(kill_with_children, process)
        return process

    def worker(self, flags: str = "") -> Watched:
        return self.start(f"{self.worker_command} {flags}")

    def serve(self, command: str) -> str:
        """Starts a web server at the `{port}` in its command, and returns its address once it listens."""
        address = self.enter_context(reserved_port()).getsockname()
        server = self.start(command.format(port=address[1]))

        def listens() -> bool:
            assert server.alive(), server.said()
            with socket.socket() as probe:
                return probe.connect_ex(address) == 0
        await_condition(listens, PATIENCE, f"{server.name} listens")
        return f"{address[0]}:{address[1]}"

    def send(self, name: str, arguments: Row | None = None, queue: str = "default", **options: object) -> str:
        """Sends a task over REST. It has one attempt, unless the options allow more."""
        task = {"queue": queue, "taskType": name, "payload": json.dumps(arguments or {}), "maxAttempts": 1, **options}
        return post(self.cluster.door().http, "/tasks", task)["taskId"]

    def get(self, path: str) -> Row:
        return json.loads(ask(self.cluster.door().http, f"/api/v1{path}")[1])

    def await_task(self, task_id: str, condition: Callable[[Row], object]) -> Row:
        seen: Row = {}
        await_condition(lambda: seen.update(self.get(f"/tasks/{task_id}")) or condition(seen), PATIENCE, seen)
        return seen

    def outcome(self, task_id: str) -> str:
        return self.await_task(task_id, lambda task: task["state"] in ("done", "dead"))["state"]

    def result(self, task_id: str) -> Any:
        assert self.outcome(task_id) == "done", self.get(f"/tasks/{task_id}")
        return self.get(f"/tasks/{task_id}/result")

    def check_reload(self, file: str, web: str, path: str) -> None:
        """Changes the queue of a recipe's task, and waits until requests send it there. No request may get an error."""
        def queue() -> str:
            with contextlib.suppress(ConnectionError):  # A server that starts anew drops its connections.
                return self.get(f"/tasks/{request_task(web, path)}")["queue"]
            return ""
        assert queue() == "mail"
        self.edit(file, '"mail"', '"letters"')
        await_condition(lambda: queue() == "letters", PATIENCE, "the server has loaded the changed file")


def request_task(web: str, path: str, name: str = "Ada") -> str:
    """Makes the web request of a recipe, and returns the id of the task that it has sent."""
    status, text = ask(web, path, {"name": name})
    assert status in (200, 201), text
    return json.loads(text)["task"]
