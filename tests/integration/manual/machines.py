"""A workstation and hosts h1, h2 and so on, each with a shell. They have a network, files and processes of their own (enter.sh)."""
import os
import re
import shutil
import subprocess
import tempfile
from itertools import count
from pathlib import Path

import pytest

from tests.harness.paths import BIN, ROOT
from tests.harness.terminal import PROMPT, Terminal
from tests.harness.waiting import await_condition
from tests.harness.watched import check_log

PATIENCE = int(os.environ.get("BATON_PATIENCE", 180))
WITHOUT_ROOT = os.geteuid() != 0
UNSHARE = ["unshare", *["--user", "--map-root-user"] * WITHOUT_ROOT, "--net", "--uts", "--mount", "--pid", "--fork", "--mount-proc",
           "--kill-child"]
ENTER = "tests/integration/manual/enter.sh"
JOB_NOTICE = re.compile(r"^\[\d+\][ +-].*\n", re.M)
NODE_FOLDER = os.path.dirname(shutil.which("node") or "/usr/bin/node")


class Machines:
    def __init__(self) -> None:
        if not shutil.which("unshare") or subprocess.run([*UNSHARE, "ip", "link", "set", "lo", "up"], check=False).returncode:
            pytest.skip("no network namespace can be made here")
        self.folder = Path(tempfile.mkdtemp(prefix="baton-test-"))  # their /tmp
        self.folder.chmod(0o1777)
        (self.folder / "typed").mkdir()
        shutil.copytree(ROOT / "packages", self.folder / "baton/packages", ignore=shutil.ignore_patterns("node_modules", "dist", "build"))
        self._numbers = count()
        self._terminals: dict[str, Terminal] = {}
        self._open("workstation", [*UNSHARE, ROOT / ENTER, PROMPT, "workstation", self.folder, ROOT, BIN.resolve()])

    def _open(self, name: str, command: list) -> None:
        terminal = self._terminals[name] = Terminal(["env", f"NODE_FOLDER={NODE_FOLDER}", *command])
        try:
            terminal.await_text(PROMPT, PATIENCE)
        except OSError:
            raise AssertionError(f"{name} has not started: {terminal.text}") from None

    def add_host(self, name: str) -> None:
        """Host hN has the address 10.0.0.N. At the workstation, `ip link set hN down` disconnects it."""
        if name in self._terminals:
            return
        if len(self._terminals) == 1:
            self.run("ip link add hub up address 02:00:00:00:00:01 type bridge && ip address add 10.0.0.100/24 dev hub")
        self.run(f"ip netns add {name} && ip link add {name} up master hub type veth peer name eth0 netns {name}")
        parent = self._terminals["workstation"].process.pid
        shell = subprocess.check_output(["pgrep", "-P", str(parent)], text=True).strip()
        self._open(name, ["nsenter", "-t", shell, *["--user", "--preserve-credentials"] * WITHOUT_ROOT, "--mount", "--pid",
                          "nsenter", f"--net=/run/netns/{name}", "unshare", "--mount", "--uts", f"/tmp/baton/{ENTER}", PROMPT, name])
        self.run(f"ip address add 10.0.0.{name[1:]}/24 dev eth0 && ip link set eth0 up", name)

    def attempt(self, command: str, on: str = "workstation") -> tuple[int, str]:
        """Returns the exit code and the output. Each command prints to its own file, so jobs in the background do not mix in."""
        self.add_host(on)
        name = f"typed/{next(self._numbers)}"
        (self.folder / name).write_text(command)
        log = self.folder / f"{name}.log"
        self._terminals[on].type(f". /tmp/{name} < /dev/null &>> /tmp/{name}.log")
        try:
            notices, _, code = self._terminals[on].await_text(PROMPT, PATIENCE).rpartition("exit ")
        except AssertionError:
            raise AssertionError(f"{command} has not ended, and has printed: {log.read_text(errors='replace')}") from None
        if re.search(r"baton dev\b.*&", command):  # A person waits for its greeting, too.
            await_condition(lambda: "BATON_MANAGER=" in log.read_text(), PATIENCE, "baton dev has started")
        printed = log.read_text(errors="replace")
        # Codes above 128 report the signal with which a page has stopped the job.
        assert not re.search(r"^\[\d+\]\S* +Exit (?!129|130|143)", notices + "\n" + printed, re.M), f"a job has failed: {notices}{printed}"
        return int(code), JOB_NOTICE.sub("", printed)

    def run(self, command: str, on: str = "workstation") -> str:
        code, printed = self.attempt(command, on)
        assert code == 0, f"exit {code} on {on}: {command}\n{printed}"
        return printed

    def close(self, failed: bool = False) -> None:
        for terminal in self._terminals.values():
            terminal.process.kill()  # The workstation takes everything in its namespaces along.
            terminal.close()
            terminal.process.wait()
        patterns = ("typed/*.log", "machines/*/run/*.log", ".local/state/*/*.log", "baton/*.log")
        logs = {log: log.read_text(errors="replace") for pattern in patterns for log in self.folder.glob(pattern)}
        for log, text in logs.items():
            if failed and (log.parent.name != "typed" or "&" in log.with_suffix("").read_text().split()):
                print(f"last words of {log.relative_to(self.folder)}:", *text.splitlines()[-6:], sep="\n  ")
        shutil.rmtree(self.folder, ignore_errors=True)
        for log, text in logs.items():
            check_log(log.name, text)
