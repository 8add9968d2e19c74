"""A real cluster for tests: one center and some managers as processes on loopback, and the baton program.

Every port is given by the system at the first start and kept over restarts. Everything lives in one
temporary directory. Only processes that were started here are ever signalled, by pid; leaving the
`with` block ends them all, and fails if one had ended unasked or has logged a report (watched.py).
"""
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import weakref
from pathlib import Path

from cases import SKIPPED, run_cases  # noqa: F401  (the tests take run_cases from here)
from watched import START_SECONDS, Watched, check_log, fail_with, problems_in, watched_in

BIN = Path(os.environ.get("BATON_BIN", Path(__file__).resolve().parents[2] / "build/release/bin"))
LISTENING = re.compile(r"\blistening\b.*\baddress=\"?([^\s\"]+)")
HTTP = re.compile(r"\bhttp address=\"?([^\s\"]+)")


class StartError(Exception):
    """A daemon exited before listening. The message is its stderr."""


def await_condition(condition, seconds, what):
    """Returns the first true value of condition(); fails with `what` when there was none in time."""
    began = time.monotonic()
    while True:
        asked = time.monotonic()
        value = condition()
        if value:
            return value
        now = time.monotonic()
        if now > began + seconds:
            raise AssertionError(f"not within {seconds} s: {what}")
        # Many conditions start a sanitized program. Asked without pause, they would take a core from what they wait for.
        time.sleep(max(0.03, min(5 * (now - asked), (now - began) / 2, 0.5)))


class Daemon(Watched):
    """One daemon and its data directory, across restarts."""

    def __init__(self, folder, program, name, arguments=(), variables=None, http=False):
        self.folder = Path(folder)
        super().__init__(name, self.folder / f"{name}.log")
        self.variables = variables or {}  # added to its environment
        self.program = program
        self.arguments = list(arguments)
        self.data = self.folder / name
        self.address = None
        self.http = self.reserve_address() if http else None
        self.paused = False
        self.prefix = []  # a command that it runs under

    def reserve_address(self):
        """Returns an address that the system gives to no other test, even while this daemon is down."""
        port = socket.socket()
        weakref.finalize(self, port.close)
        port.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        port.bind(("127.0.0.1", 0))
        return f"127.0.0.1:{port.getsockname()[1]}"

    def command(self):
        listen = self.address or self.reserve_address()
        http = ["--http", self.http] if self.http else []
        return [str(BIN / self.program), "--listen", listen, *http, "--data", str(self.data), *self.arguments]

    def launch(self):
        """Starts the process and does not wait for it."""
        self.spawn([*self.prefix, *self.command()], env={**os.environ, **self.variables})
        self.paused = False

    def await_listening(self):
        """Waits until it listens. StartError when it ends instead."""
        deadline = time.monotonic() + START_SECONDS
        while True:
            found = LISTENING.search(self.said())
            if found:
                self.address = found.group(1)
                if self.http:
                    self.http = HTTP.search(self.said()).group(1)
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


class Trio:
    """with Trio() as trio: a center and `managers` managers that listen; trio.baton(...) runs the program.

    With http=True each daemon serves HTTP too, at its `.http` ("127.0.0.1:PORT").
    """

    def __init__(self, managers=3, manager_arguments=(), start=True, keep=False, center_arguments=(),
                 variables_of=None, http=False):
        self.folder = Path(tempfile.mkdtemp(prefix="baton-test-"))
        self._variables_of = variables_of or (lambda folder, name: {})  # the environment of a daemon
        self.keep = keep
        # The disk floor is for operators; a test machine may have little room left.
        self.center = Daemon(self.folder, "baton-center", "center", ["--disk-free-min", "16MiB", *center_arguments],
                             self._variables_of(self.folder, "center"), http)
        self._http = http
        self.managers = []
        self._manager_arguments = list(manager_arguments)
        self._managers_wanted = managers
        self._start = start

    def __enter__(self):
        try:
            if self._start:
                self.center.start()
            for number in range(1, self._managers_wanted + 1):
                self.add_manager(f"m{number}")
        except BaseException:
            self.__exit__(*sys.exc_info())
            raise
        return self

    def __exit__(self, kind, error, *_):
        started = watched_in(self.folder)
        for process in started:
            process.kill(wait=False)
        for process in started:
            process.kill()
        problems = problems_in(self.folder)
        passed = kind is None or (issubclass(kind, SystemExit) and error.code in (None, 0, SKIPPED))
        if problems or not passed:
            for daemon in self.daemons():
                if daemon.log.exists():
                    print(f"---- last words of {daemon.name}", daemon.log.read_text(errors="replace")[-3000:], sep="\n",
                          file=sys.stderr)
        if self.keep:
            print(f"kept: {self.folder}", file=sys.stderr)
        else:
            shutil.rmtree(self.folder, ignore_errors=True)
        fail_with(problems if passed or not problems else [f"{kind.__name__}: {error}", *problems])

    def add_manager(self, name):
        manager = Daemon(self.folder, "baton-manager", name,
                         ["--name", name, "--disk-free-min", "16MiB", "--center", self.center.address or "127.0.0.1:1",
                          *self._manager_arguments], self._variables_of(self.folder, name), self._http)
        self.managers.append(manager)
        if self._start:
            manager.start()
        return manager

    def daemons(self):
        return [self.center, *self.managers]

    def addresses(self, first=0):
        """Returns all managers' addresses, starting at index `first`."""
        order = self.managers[first:] + self.managers[:first]
        return ",".join(manager.address for manager in order if manager.address)

    def command(self, *arguments, managers=None):
        """The baton program with its verb and flags; --manager at the end, where every verb takes it."""
        return [str(BIN / "baton"), *map(str, arguments), "--manager", managers or self.addresses()]

    def baton(self, *arguments, stdin="", code=0, managers=None, timeout=120):
        """Runs the program and returns its stdout. Fails unless it exits with `code` (None:
        any)."""
        done = subprocess.run(self.command(*arguments, managers=managers), input=stdin, capture_output=True, text=True,
                              timeout=timeout, check=False)
        check_log("baton", done.stderr)
        if code is not None and done.returncode != code:
            raise AssertionError(f"baton {' '.join(map(str, arguments))}: exit {done.returncode} instead of {code}\n"
                                 f"stdout: {done.stdout[-1000:]}\nstderr: {done.stderr[-1000:]}")
        return done.stdout

    def rows(self, *arguments, **options):
        """The program's answer as a list of JSON objects."""
        return [json.loads(line) for line in self.baton(*arguments, "-o", "jsonl", **options).splitlines()]

    def produce(self, queue, payloads, **options):
        """Produces the payloads and returns the task ids in order."""
        text = "".join(f"{payload}\n" for payload in payloads)
        return self.baton("produce", "-q", queue, stdin=text, **options).split()

    def consume(self, queue, count, *arguments, **options):
        return self.rows("consume", "-q", queue, "-n", count, "--wait", "90s", *arguments, **options)

    def queue(self, name):
        """The row of `queue ls` for one queue, or None."""
        return next((row for row in self.rows("queue", "ls") if row["name"] == name), None)
