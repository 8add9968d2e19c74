"""The processes of the demonstration. They outlive the command that starts them, so a file remembers them."""
import fcntl
import json
import os
import random
import re
import shutil
import signal
import socket
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Any

from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon
from tests.harness.processes import birth_of, uninterrupted
from tests.harness.waiting import wait_until
from tests.harness.watched import Watched

CENTERS = ("c1", "c2", "c3")
MANAGERS = ("A", "B", "C")
WORKERS = ("worker-1", "worker-2", "worker-3")
PROCESSES = (*CENTERS, *MANAGERS, *WORKERS)
SLOTS = 5  # two workers have room for the ten tasks of an exercise, so those of the third can move
# For tasks that bring no program: three steps to watch, and the payload as the result.
PRETEND_WORK = 'for n in 1 2 3; do echo "$((n * 25)) step $n of 3" > "$BATON_PROGRESS_FILE"; sleep 1; done; cat'
READY = re.compile(r" (?:ready name|listening address)=.*\n")


class DemoError(Exception):
    """An error whose message is shown to the user."""


def number_from(variable: str, default: int, highest: int) -> int:
    text = os.environ.get(variable, "").strip() or str(default)
    if not re.fullmatch(r"[0-9]{1,9}", text) or int(text) > highest:
        raise DemoError(f"{variable} must be a number from 0 to {highest}, not '{text}'")
    return int(text)


def task_seconds() -> int:
    return number_from("BATON_DEMO_SECONDS", 20, 3600)


def listen_from(port: int) -> socket.socket:
    """Takes the first free port from `port` on. Port 0 lets the system choose."""
    for candidate in range(port, min(port + 100, 65536)):
        with suppress(OSError):
            return socket.create_server(("127.0.0.1", candidate))
    return socket.create_server(("127.0.0.1", 0))


def unassigned_port() -> int:
    """Below the range from which the system gives ports to connections, which could take one before its daemon starts."""
    return random.randrange(20_000, 30_000)


def free_addresses(port: int, count: int) -> list[str]:
    with ExitStack() as probes:
        ports = [probes.enter_context(listen_from(port)).getsockname()[1] for _ in range(count)]
    return [f"127.0.0.1:{one}" for one in ports]


def free_address(port: int) -> str:
    """Port 0 is left to the daemon, so that nobody can take its port in between."""
    return free_addresses(port, 1)[0] if port else "127.0.0.1:0"


class Demo:
    def __init__(self) -> None:
        states = os.environ.get("XDG_STATE_HOME") or "~/.local/state"
        self.home = Path(os.environ.get("BATON_DEMO_DIR") or f"{states}/baton-demo").expanduser().resolve()
        self.folder = self.home / "baton-demo-cluster"  # the only thing that stop deletes
        self.load()

    def load(self) -> None:
        self.state: dict[str, Any] = {"processes": {}, "address": {}, "http": {}, "created": 0}
        with suppress(FileNotFoundError, json.JSONDecodeError):  # a power cut may leave it empty
            self.state = json.loads((self.folder / "state.json").read_text())

    def save(self) -> None:
        (self.folder / "state.new").write_text(json.dumps(self.state))
        (self.folder / "state.new").replace(self.folder / "state.json")

    @contextmanager
    def locked(self) -> Iterator[None]:
        """Commands that change the state take turns."""
        self.home.mkdir(parents=True, exist_ok=True)
        with open(self.home / "baton-demo.lock", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            self.load()
            yield

    def pid(self, name: str) -> int | None:
        """Returns the pid, or None if the process is not running."""
        pid, birth = self.state["processes"].get(name, (0, None))
        return pid if birth and birth_of(pid) == birth else None

    def running(self) -> list[str]:
        return [name for name in PROCESSES if self.pid(name)]

    def has_majority(self, of: tuple[str, ...] = CENTERS) -> bool:
        return sum(1 for name in of if self.pid(name)) > len(of) // 2

    def managers(self, first: int = 0) -> str:
        return ",".join(filter(None, map(self.state["address"].get, MANAGERS[first:] + MANAGERS[:first])))

    def page(self) -> str:
        return "http://" + self.state["http"].get(next(filter(self.pid, MANAGERS), "A"), "")

    def command(self, *arguments: object, first: int = 0) -> list[str]:
        return [f"{self.state['bin']}/baton", *map(str, arguments), "--manager", self.managers(first)]

    def ask(self, *arguments: object, stdin: str = "") -> list[dict[str, Any]]:
        """Runs `baton` and returns its rows."""
        done = subprocess.run(self.command(*arguments, "-o", "jsonl"), input=stdin, capture_output=True, text=True, check=False)
        if done.returncode:
            raise DemoError(done.stderr.strip().removeprefix("error: "))
        return [json.loads(line) for line in done.stdout.split("\n") if line]

    def daemon(self, name: str, popen: dict[str, Any]) -> Daemon:
        """Returns this center or manager, which does not run yet, with the addresses that it should have."""
        page_port = number_from("BATON_DEMO_PORT", 8080, 65535)
        center_port, metrics_port, manager_port = (10000, 10100, 7101) if page_port == 8080 else (unassigned_port(), 0, 0)
        addresses = self.state["address"]
        if CENTERS[0] not in addresses:  # the first center must know where the others will be
            addresses.update(zip(CENTERS, free_addresses(center_port, len(CENTERS))))
        cluster = Cluster(centers=3, copies=3, folder=self.folder, programs=Path(self.state["bin"]), popen=popen,
                          disk_floor=("--disk-free-min", "64MiB"))
        for center in cluster.centers:
            center.peers = {one: addresses[one] for one in CENTERS}
        daemon = cluster.centers[CENTERS.index(name)] if name in CENTERS else cluster.add_manager(name)
        cluster.tell_managers(*cluster.center.peers.values())
        # A restarted daemon keeps its address, because the others know it.
        daemon.address = addresses.get(name) or free_address(manager_port)
        daemon.http = self.state["http"].get(name) or free_address(metrics_port if name in CENTERS else page_port)
        return daemon

    def launch(self, name: str) -> None:
        """Starts the process and waits until it is ready. Call it under the lock."""
        self.folder.mkdir(exist_ok=True)
        environment = {key: value for key, value in os.environ.items() if not key.startswith("BATON_")}
        popen = {"env": environment, "cwd": self.folder, "start_new_session": True}
        one = Watched(name, self.folder / f"{name}.log") if name in WORKERS else self.daemon(name, popen)
        one.log.write_text("")
        with uninterrupted():
            if isinstance(one, Daemon):
                one.launch()
            else:
                one.spawn(self.command("agent", "--name", name, "--slots", SLOTS, "--work-dir", self.folder / name, "--drain", "1s",
                                       "--exec", PRETEND_WORK, "--exec-type", "mail", "--compute-time", f"{task_seconds()}s",
                                       first=WORKERS.index(name)), **popen)
            self.state["processes"][name] = (one.process.pid, birth_of(one.process.pid))
            try:
                self.save()
            except OSError:
                one.kill()
                raise
        wait_until(lambda: READY.search(one.said()) or not one.alive())
        if not READY.search(one.said()):
            one.kill()
            raise DemoError(f"{name} did not start:\n{one.said()[-1000:]}")
        if isinstance(one, Daemon):
            one.await_listening()
            self.state["address"][name], self.state["http"][name] = one.address, one.http
            self.save()

    def end(self, name: str, how: signal.Signals = signal.SIGTERM) -> None:
        """Returns when the process is gone."""
        for number in (how, signal.SIGKILL):
            if pid := self.pid(name):
                with suppress(ProcessLookupError):
                    os.kill(pid, number)
                    os.kill(pid, signal.SIGCONT)  # somebody may have paused it
                wait_until(lambda: not self.pid(name), 10)

    def remove(self) -> None:
        with uninterrupted():
            for name in reversed(self.state["processes"]):  # also those that an earlier version started
                self.end(name)
            shutil.rmtree(self.folder, ignore_errors=True)
