"""A server under test: its processes, its temporary folder, and what they use."""
import os
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any, Self

from tests.harness.ports import reserved_port
from tests.harness.processes import birth_of, cpu_seconds_of, family_of, memory_of, uninterrupted
from tests.harness.waiting import wait_until


HOST = "127.0.0.1"


class BenchError(Exception):
    """An error whose message is shown to the user."""


class Server:
    """Runs inside a `with` block, and leaves nothing behind."""

    adapter = ""  # of baton_load
    title = ""
    package = ""
    confirmed = ""  # what a confirm promises
    usage = ""
    synced = True
    relay = 0  # the process of an emulated network, whose work is not the server's
    crash_signal = signal.SIGKILL
    scratch: tuple[str, ...] = ()  # beginnings of the names of files that are no cost of a waiting task

    def __enter__(self) -> Self:
        self.processes: list[subprocess.Popen[bytes]] = []
        self.cleanup = ExitStack()
        self.ports = [self.cleanup.enter_context(reserved_port()).getsockname()[1] for _ in range(7)]
        self.address = f"{HOST}:{self.ports[0]}"
        self.folder = Path(tempfile.mkdtemp(prefix="baton-bench-"))
        try:
            self.prepare()
            self.launch()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        with uninterrupted():
            self.crash()
            self.cleanup.close()
            shutil.rmtree(self.folder, ignore_errors=True)

    def prepare(self) -> None:
        """Runs before the first launch."""

    def launch(self) -> None:
        """Starts the processes. It need not wait, because baton_load does."""
        raise NotImplementedError

    def check(self) -> None:
        """Raises BenchError if the server has failed in a way that its clients need not notice."""

    def forget(self, queue: str) -> None:
        """Removes a drained queue that would cause work later."""

    def backlog_figures(self) -> dict[str, float]:
        """What the server itself says about the cost of its backlog."""
        return {}

    def version(self) -> str:
        return subprocess.run(["dpkg-query", "-W", "-f", "${Version}", self.package], capture_output=True, text=True, check=False).stdout

    def popen(self, variables: dict[str, str] | None = None) -> dict[str, Any]:
        """The arguments of Popen that keep the user's environment and Ctrl-C away from a process."""
        environment = {"PATH": "/usr/sbin:/usr/bin:/bin", "LC_ALL": "C.UTF-8", "HOME": str(self.folder), **(variables or {})}
        return {"cwd": self.folder, "env": environment, "start_new_session": True}

    def spawn(self, *command: object, variables: dict[str, str] | None = None, **options: Any) -> subprocess.Popen[bytes]:
        with open(self.folder / "output", "ab") as log, uninterrupted():
            self.processes.append(subprocess.Popen(list(map(str, command)), stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                                   **self.popen(variables), **options))
        return self.processes[-1]

    def await_start(self, ready: Callable[[], bool], seconds: float) -> None:
        """Raises BenchError with the server's output if one of its processes ends, or if it is not ready in time."""
        def has_ended() -> bool:
            return any(process.poll() is not None for process in self.processes)

        if not wait_until(lambda: has_ended() or ready(), seconds) or has_ended():
            raise BenchError(f"{self.title} has not started:\n{self.output()[-3000:]}")

    def output(self) -> str:
        return (self.folder / "output").read_text(errors="replace")

    def running(self) -> list[subprocess.Popen[bytes]]:
        return [process for process in self.processes if process.poll() is None]

    def pids(self) -> list[int]:
        return [pid for process in self.running() for pid in family_of(process.pid)]

    def crash(self) -> None:
        """Ends all processes without letting them save anything."""
        births = {pid: birth for pid in self.pids() if (birth := birth_of(pid))}

        def alive() -> list[int]:
            return [pid for pid, birth in births.items() if birth_of(pid) == birth]

        for number in (self.crash_signal, signal.SIGKILL):
            for pid in alive():
                with suppress(ProcessLookupError):
                    os.kill(pid, number)
            wait_until(lambda: not alive(), 10)
        while self.processes:
            self.processes.pop().wait()

    def cpu_seconds(self) -> float:
        return sum(cpu_seconds_of(pid) for pid in self.pids() if pid != self.relay)

    def memory_bytes(self) -> int:
        """Resident memory without files and shared buffers. A forked child would count the same pages again."""
        return sum(memory_of(process.pid) for process in self.running())

    def disk_bytes(self) -> int:
        total = 0
        for folder, folders, files in os.walk(self.folder):
            folders[:] = [name for name in folders if not name.startswith(self.scratch)]
            for name in files:
                with suppress(FileNotFoundError):
                    total += 0 if name.startswith(self.scratch) else 512 * os.stat(f"{folder}/{name}").st_blocks
        return total

    def settle(self) -> None:
        """Waits up to 3 s for background work to end, so that it does not slow the next run."""
        for _ in range(60):
            before = self.cpu_seconds()
            time.sleep(0.05)
            if self.cpu_seconds() - before < 0.005:
                break
        if not self.synced:
            subprocess.run(["sync", "--file-system", self.folder], check=False)
