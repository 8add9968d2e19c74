#!/usr/bin/python3
"""Starts a Baton cluster, the shop's workers and web service, and the load generator. Ctrl-C stops them all."""

import argparse
import os
import re
import signal
import subprocess
import sys
import tempfile
import threading
import tomllib
from contextlib import ExitStack
from pathlib import Path

HERE = Path(__file__).resolve().parent
STOP_SECONDS = 40  # A worker gives its running tasks 30 seconds.


class Stopped(Exception):
    """The user has asked for the end."""


class Programs:
    """Runs programs with a log file each, and stops them in reverse order, so that the workers can still reach the cluster."""

    def __init__(self, logs: Path, cleanup: ExitStack) -> None:
        logs.mkdir(parents=True, exist_ok=True)
        self._logs, self._cleanup = logs, cleanup
        self._running: dict[str, subprocess.Popen[bytes]] = {}
        self._stopping = threading.Event()
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, lambda *_: self._stopping.set())

    def start(self, name: str, *command: object) -> None:
        with open(self._logs / f"{name}.log", "w") as log:
            # In a session of its own, the program does not get the terminal's Ctrl-C.
            process = subprocess.Popen(list(map(str, command)), cwd=HERE, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                       start_new_session=True)
        self._running[name] = process
        self._cleanup.callback(self._stop, process)

    def wait_for_output(self, name: str, pattern: str) -> str:
        """Returns the pattern's first group."""
        while not (found := re.search(pattern, self._log_of(name))):
            self.watch()
        return found[1]

    def watch(self) -> None:
        """Waits a moment. Raises Stopped after a signal, and exits if a program has ended."""
        if self._stopping.wait(0.1):
            raise Stopped
        for name, process in self._running.items():
            if process.poll() is not None:
                sys.exit(f"error: {name} has ended with code {process.returncode}:\n{self._log_of(name)[-2000:]}")

    def _log_of(self, name: str) -> str:
        return (self._logs / f"{name}.log").read_text(errors="replace")

    @staticmethod
    def _stop(process: subprocess.Popen[bytes]) -> None:
        process.terminate()
        try:
            process.wait(STOP_SECONDS)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()


def run(flags: argparse.Namespace, data: Path, programs: Programs) -> None:
    programs.start("baton", "baton", "dev", "--data", data / "baton", *(["--port-base", 0] if flags.any_ports else []))
    managers = programs.wait_for_output("baton", r"Baton runs: .* managers (\S+)\n")
    page = programs.wait_for_output("baton", r"REST API: (http://\S+)/\s")
    os.environ.update(BATON_MANAGER=managers, BATON_URL=page)

    for queue, settings in tomllib.loads((HERE / "queues.toml").read_text()).items():
        subprocess.run(["baton", "queue", "set", queue, "--yes", *(f"--{name}={value}" for name, value in settings.items())],
                       stdout=subprocess.DEVNULL, start_new_session=True, check=True)
    subprocess.run([sys.executable, "-m", "baton_client", "sync", "shop.tasks:app", "--prune"],
                   cwd=HERE, stdout=subprocess.DEVNULL, start_new_session=True, check=True)

    programs.start("web", sys.executable, "-m", "shop.web", 0 if flags.any_ports else 8000)
    shop = programs.wait_for_output("web", r"listening on (\S+)\n")
    programs.start("python-worker", sys.executable, "-m", "baton_client", "work", "shop.tasks:app", "--concurrency", 4)
    programs.start("js-worker", "node", "js/worker.mjs")
    if flags.rate:
        programs.start("load", sys.executable, "load.py", shop, "--rate", flags.rate, "--seed", flags.seed)

    print(f"The shop:      {shop}\nBaton's page:  {page}\nData and logs: {data}\n"
          f"For `baton`:   export BATON_MANAGER={managers}\nCtrl-C stops everything.", flush=True)
    while True:
        programs.watch()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--data", metavar="DIR", type=Path, help="keep the data and the logs here (default: a temporary folder)")
    parser.add_argument("--rate", type=float, default=20, help="requests a second of the load generator; 0 leaves it out (default: 20)")
    parser.add_argument("--seed", type=int, default=0, help="chooses the requests of the load generator (default: 0)")
    parser.add_argument("--failure-rate", type=float, default=0.05, help="the share of calls to other services that fail (default: 0.05)")
    parser.add_argument("--any-ports", action="store_true", help="use free ports instead of 8000 and those of `baton dev`")
    flags = parser.parse_args()

    with ExitStack() as cleanup:
        data = (flags.data or Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="shop-")))).resolve()
        for name in ("BATON_TLS_DIR", "BATON_SECRET_FILE"):  # They belong to another cluster.
            os.environ.pop(name, None)
        os.environ.update(SHOP_DATA=str(data), SHOP_FAILURE_RATE=str(flags.failure_rate))
        try:
            run(flags, data, Programs(data / "logs", cleanup))
        except Stopped:
            pass
        except (OSError, subprocess.CalledProcessError) as error:
            sys.exit(f"error: {error}\nREADME.md says what the shop needs.")


if __name__ == "__main__":
    main()
