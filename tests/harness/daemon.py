"""One center or manager as a process. The system gives it a port at the first start, which it keeps across restarts."""
import os
import re
import shutil
import signal
import subprocess
import time
import weakref
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from tests.harness.paths import BIN
from tests.harness.ports import reserved_port
from tests.harness.waiting import PATIENCE, await_condition
from tests.harness.watched import START_SECONDS, Watched, check_log

LISTENING = re.compile(r"\blistening\b.*\baddress=\"?([^\s\"]+)")


def logged_address(event: str, log: str) -> str:
    """Returns the address in the log's first line about `event`, or an empty string."""
    found = re.search(rf'\b{event} address="?([^\s"]+)', log)
    return found[1] if found else ""


class StartError(Exception):
    """A daemon exited before listening. The message is its stderr."""


class Daemon(Watched):
    """One daemon and its data directory, across restarts."""

    def __init__(self, folder, program, name, arguments=(), variables=None, http=False):
        self.folder = Path(folder)
        super().__init__(name, self.folder / f"{name}.log")
        self.variables = variables or {}  # added to its environment
        self.program = program
        self.arguments = list(arguments)
        self.data = self.folder / name
        self.address: Any = None
        self.http: Any = self.reserve_address() if http else None
        self.paused = False
        self.programs = BIN  # the folder of its program
        self.prefix: list[str] = []  # a command that it runs under
        self.popen: dict[str, Any] = {}  # more arguments for Popen

    def reserve_address(self):
        """Returns an address that the system gives to no other test, even while this daemon is down."""
        port = reserved_port()
        weakref.finalize(self, port.close)
        return f"127.0.0.1:{port.getsockname()[1]}"

    def command(self):
        listen = self.address or self.reserve_address()
        http = ["--http", self.http] if self.http else []
        return [str(self.programs / self.program), "--listen", listen, *http, "--data", str(self.data), *self.arguments]

    def launch(self):
        """Starts the process and does not wait for it."""
        self.spawn([*self.prefix, *self.command()], **{**self.popen, "env": {**self.popen.get("env", os.environ), **self.variables}})
        self.paused = False

    def await_listening(self):
        """Waits until it listens. StartError when it ends instead."""
        deadline = time.monotonic() + START_SECONDS
        while True:
            found = LISTENING.search(self.said())
            if found:
                self.address = found.group(1)
                if self.http:
                    self.http = logged_address("http", self.said())
                return self
            if self.process.poll() is not None:
                if self.process.returncode > 0:
                    self.expect_exit(self.process.returncode)  # a refusal fails the test unless it is caught
                raise StartError(self.said())
            if time.monotonic() > deadline:
                raise AssertionError(f"{self.name} does not listen after {START_SECONDS} s:\n{self.said()}")
            time.sleep(0.02)

    def start(self):
        self.launch()
        return self.await_listening()

    def pause(self):
        self.process.send_signal(signal.SIGSTOP)
        self.paused = True

    def resume(self):
        self.process.send_signal(signal.SIGCONT)
        self.paused = False

    def restart(self):
        self.kill()
        return self.start()

    def await_said(self, words):
        await_condition(lambda: words in self.said(), START_SECONDS, f"{self.name} says {words!r}")

    def wipe(self):
        self.kill()
        shutil.rmtree(self.data)


class Center(Daemon):
    """A center whose address is known before it starts. Its next start has `called` as --name and `peers` as --peers, if set."""

    def __init__(self, folder: Path, name: str, address: str, arguments: Sequence[str], variables: dict[str, str], http: bool) -> None:
        super().__init__(folder, "baton-center", name, arguments, variables, http)
        self.address = address
        self.called = ""
        self.peers: dict[str, str] = {}

    def command(self) -> list[str]:
        peers = ",".join(f"{name}={address}" for name, address in self.peers.items())
        return [*super().command(), *(["--name", self.called] if self.called else []), *(["--peers", peers] if peers else [])]


def peers_of(*centers: Center) -> dict[str, str]:
    return {center.called: center.address for center in centers}


def start(*daemons: Daemon) -> None:
    """Starts them at the same time."""
    for daemon in daemons:
        daemon.launch()
    for daemon in daemons:
        daemon.await_listening()


def examine(daemon: Daemon, command: str, *other_codes: int) -> str:
    done = subprocess.run([BIN / "baton", *command.split(), "--data", daemon.data], capture_output=True, text=True, check=False)
    assert done.returncode in (0, *other_codes), f"{command} of {daemon.name}: {done.stdout}{done.stderr}"
    return done.stdout


def set_flag(daemon: Daemon, flag: str, value: str) -> None:
    """For its next start."""
    daemon.arguments[daemon.arguments.index(flag) + 1] = value


def door_of(manager: Daemon) -> str:
    """Returns the manager's AMQP address."""
    address = logged_address("amqp", manager.said())
    assert address, f"{manager.name} does not serve AMQP"
    return address


def run_program(name: str, *arguments: object, code: int = 0, **options: Any) -> str:
    """Returns all that it printed."""
    done = subprocess.run([BIN / name, *map(str, arguments)], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          timeout=PATIENCE, check=False, **options)
    check_log(name, done.stdout)
    assert done.returncode == code, f"{name} {arguments}: exit {done.returncode} instead of {code}\n{done.stdout}"
    return done.stdout
