#!/usr/bin/python3
"""A PostgreSQL server for one test, in a temporary folder. It listens only on a socket in that folder."""
import contextlib
import json
import os
import pwd
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from unittest import mock

from tests.harness.waiting import await_condition

PROGRAMS = max((path.parent for path in Path("/usr/lib/postgresql").glob("*/bin/initdb")), default=Path("/usr/bin"))


def without_libpq_settings() -> contextlib.AbstractContextManager[object]:
    """Hides variables such as PGPORT during a block, because they would change what a URL means."""
    return mock.patch.dict(os.environ, {name: value for name, value in os.environ.items() if not name.startswith("PG")}, clear=True)


class PostgresServer:
    """The user `admin` needs no password; all others do."""

    def __init__(self) -> None:
        # Not in TMPDIR, which may be closed to other users or too long for a socket's name.
        self.folder = Path(tempfile.mkdtemp(prefix="baton-postgres-", dir="/tmp"))
        self.process: subprocess.Popen[bytes] | None = None
        self.as_owner: dict[str, Any] = {"cwd": self.folder, "env": {"LC_ALL": "C", "TZ": "UTC"}}
        if os.getuid() == 0:  # PostgreSQL refuses to run as root.
            nobody = pwd.getpwnam("nobody")
            os.chown(self.folder, nobody.pw_uid, nobody.pw_gid)
            self.as_owner.update(user=nobody.pw_uid, group=nobody.pw_gid, extra_groups=[])

    def create(self) -> None:
        subprocess.run([PROGRAMS / "initdb", "--no-sync", "-A", "trust", "-U", "admin", "-E", "UTF8", "data"],
                       check=True, stdout=subprocess.DEVNULL, **self.as_owner)
        (self.folder / "data/pg_hba.conf").write_text("local all admin trust\nlocal all all scram-sha-256\n")

    def start(self, *settings: str) -> None:
        self.process = subprocess.Popen(
            [PROGRAMS / "postgres", "-D", "data", "-k", self.folder, "--listen_addresses=", "--fsync=off",
             "--shared_buffers=16MB", "--log_min_messages=fatal", *settings], **self.as_owner)
        ready = [str(PROGRAMS / "pg_isready"), "-q", "-d", self.url()]
        await_condition(lambda: subprocess.call(ready) == 0, 60, "PostgreSQL is ready")

    def crash(self) -> None:
        if self.process:
            self.process.send_signal(signal.SIGQUIT)
            self.process.wait(60)

    def close(self) -> None:
        self.crash()
        shutil.rmtree(self.folder)

    def url(self, user: str = "admin", database: str = "postgres") -> str:
        return f"postgresql://{user}@/{database}?host={self.folder}"

    @contextlib.contextmanager
    def pooler(self, mode: str) -> Iterator[str]:
        """Runs a PgBouncer whose clients share one session, and yields its URL. The port only names its socket."""
        (self.folder / "users").write_text('"admin" ""\n')
        (self.folder / "pooler.ini").write_text(
            f"[databases]\npostgres = host={self.folder}\n[pgbouncer]\nunix_socket_dir = {self.folder}\nlisten_port = 6432\n"
            f"auth_type = trust\nauth_file = users\npool_mode = {mode}\ndefault_pool_size = 1\n")
        url = self.url() + "&port=6432"
        with subprocess.Popen(["/usr/sbin/pgbouncer", "-q", "pooler.ini"], **self.as_owner) as pooler:
            try:
                ready = [str(PROGRAMS / "pg_isready"), "-q", "-d", url + "&dbname=pgbouncer"]  # It answers without the server.
                await_condition(lambda: subprocess.call(ready) == 0, 60, "PgBouncer is ready")
                yield url
            finally:
                pooler.terminate()

    def run(self, sql: str, url: str = "") -> str:
        return subprocess.check_output([PROGRAMS / "psql", "-XqAt", "-c", sql, url or self.url()], encoding="utf-8", timeout=60)

    def rows(self, query: str) -> list[tuple[Any, ...]]:
        lines = self.run(f"SELECT row_to_json(q) FROM ({query}) q").split("\n")[:-1]
        return [tuple(json.loads(line).values()) for line in lines]
