"""Runs `baton outbox` for a test."""
import contextlib
import re
import subprocess
import sys
import tempfile
import urllib.request
from collections.abc import Iterator
from pathlib import Path

from tests.harness.paths import BIN
from tests.harness.waiting import await_condition
from tests.harness.watched import START_SECONDS, Watched, fail_with, problems_in
from tests.integration.postgres.postgres_server import PostgresServer


class Relay(Watched):
    def await_said(self, words: str) -> None:
        await_condition(lambda: not self.alive() or words in self.said(), START_SECONDS, f"the relay says {words!r}")
        assert words in self.said(), self.said()

    def metrics(self) -> str:
        self.await_said("/metrics\n")
        with urllib.request.urlopen(re.findall(r"http://\S+", self.said())[0], timeout=START_SECONDS) as answer:
            return str(answer.read().decode())

    def metric(self, name: str) -> float:
        return float(re.findall(rf"^baton_outbox_{name} (\S+)", self.metrics(), re.M)[0])


def init(url: str, bin_dir: Path | None = None) -> None:
    subprocess.run([Path(bin_dir or BIN) / "baton", "outbox", "init", "--postgres", url], check=True, timeout=START_SECONDS)


@contextlib.contextmanager
def running(command: list[str]) -> Iterator[Relay]:
    """Runs a command line of `baton outbox run`. At the end the relay frees its lease, unless it was killed."""
    with tempfile.TemporaryDirectory(prefix="baton-relay-") as folder:
        process = Relay("baton outbox run", Path(folder) / "notes")
        process.spawn([*command, "--http", "127.0.0.1:0"])
        try:
            process.await_said(" relay ")
            yield process
            process.terminate()
        except BaseException:
            print("---- last words of the relay", process.said()[-3000:], sep="\n", file=sys.stderr)
            raise
        finally:
            process.kill()
            fail_with(problems_in(Path(folder)))


def relay(url: str, managers: str, bin_dir: Path | None = None) -> contextlib.AbstractContextManager[Relay]:
    """Creates the outbox in the database, and runs a relay."""
    init(url, bin_dir)
    return running([str(Path(bin_dir or BIN) / "baton"), "outbox", "run", "--postgres", url, "--manager", managers])


@contextlib.contextmanager
def database(*settings: str) -> Iterator[PostgresServer]:
    with contextlib.closing(PostgresServer()) as server:
        server.create()
        server.start(*settings)
        yield server


@contextlib.contextmanager
def outbox(managers: str, bin_dir: Path | None = None) -> Iterator[PostgresServer]:
    """Runs a new PostgreSQL with an outbox and its relay."""
    with database() as server, relay(server.url(), managers, bin_dir):
        yield server
