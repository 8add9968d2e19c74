"""Runs the commands of the systemd units, with a notify socket of its own in place of systemd."""
import itertools
import os
import re
import signal
import socket
import subprocess
import threading
from pathlib import Path

import pytest

from tests.harness.cluster import Cluster
from tests.harness.paths import BIN
from tests.harness.waiting import PATIENCE, await_condition
from tests.harness.watched import Watched
from tests.integration.operations.operator_tools import DEPLOY, program

pytestmark = [pytest.mark.rig, pytest.mark.cluster(managers=0, start=False)]
UNITS = {"center": "baton-center.service", "manager": "baton-manager@.service", "agent": "baton-agent@.service"}
WATCHDOG_SECONDS = 0.4


def installed(unit: str) -> str:
    return (DEPLOY / "systemd" / f"{unit}.in").read_text().replace("@BATON_BIN@", str(BIN)).replace("@BATON_ETC@", "/etc")


def setting(kind: str, key: str) -> str | None:
    found = re.search(rf"^{key}=(.*)$", installed(UNITS[kind]), re.MULTILINE)
    return found and found[1]


class Unit(Watched):
    """`told` has the lines that it has sent to the socket. Its log stands for the journal."""

    def __init__(self, cluster: Cluster, kind: str, flags: str, path: str = "", sends_to: str = "") -> None:
        super().__init__(kind, cluster.folder / f"{kind}.log")
        self.told: list[str] = []
        self.socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        path = path or str(cluster.folder / f"{kind}.socket")
        self.socket.bind(re.sub("^@", "\0", path))
        threading.Thread(target=self._listen, daemon=True).start()
        self.log.touch()
        line = setting(kind, "ExecStart").replace("%i", "one").replace("${STATE_DIRECTORY}", str(cluster.folder / kind))
        self.spawn(re.sub(r"\$\w+_FLAGS", flags, line).split(), env={
            **os.environ, "JOURNAL_STREAM": f"{self.log.stat().st_dev}:{self.log.stat().st_ino}",
            "NOTIFY_SOCKET": sends_to or path, "WATCHDOG_USEC": f"{WATCHDOG_SECONDS * 1e6:.0f}" if setting(kind, "WatchdogSec") else ""})

    def _listen(self) -> None:
        while True:
            self.told += self.socket.recv(4096).decode().split("\n")

    def await_told(self, pattern: str, since: int = 0) -> None:
        await_condition(lambda: any(re.fullmatch(pattern, line) for line in self.told[since:]), PATIENCE, (pattern, "in", self.told))


@pytest.mark.parametrize("order", list(itertools.permutations(UNITS)), ids="-".join)
def test_the_units_start_in_any_order(cluster, order):
    center, manager = cluster.free_address(), cluster.free_address()
    flags = {"center": f"--listen {center} --disk-free-min 16MiB", "agent": f"--manager {manager} --allow shell",
             "manager": f"--center {center} --listen {manager} --disk-free-min 16MiB"}
    units = {}
    for kind in order:
        unit = units[kind] = Unit(cluster, kind, flags[kind])
        unit.await_told("READY=1")
        if "center" not in units:
            unit.await_told("STATUS=not ready: " + ("center: .*" if kind == "manager" else "it has not reached the cluster"))
    units["center"].await_told("STATUS=ready: leader")
    units["manager"].await_told("STATUS=ready: manager one")
    units["agent"].await_told("STATUS=ready: agent one")
    assert "up" in cluster.baton("produce", "-q", "default", "--type", "SHELL", "--wait", "1m", stdin="echo up", managers=manager)


def test_a_center_is_started_without_its_quorum_and_extends_the_start_only_before(cluster):
    own, *others = (cluster.free_address() for _ in range(3))
    center = Unit(cluster, "center", f"--name c1 --listen {own} --peers c1={own},c2={others[0]},c3={others[1]}", f"@{cluster.folder}")
    center.await_told("STATUS=not ready: (ledger|quorum): .*")
    center.await_told("WATCHDOG=1")
    assert [line.split("=")[0] for line in center.told if line.startswith(("EXTEND", "READY"))][-2:] == ["EXTEND_TIMEOUT_USEC", "READY"]


def test_the_start_is_told_again_if_the_socket_did_not_take_it(cluster):
    early, late = (str(cluster.folder / name) for name in ("early", "late"))
    manager = Unit(cluster, "manager", f"--listen 127.0.0.1:0 --center {cluster.free_address()}", early, late)
    await_condition(lambda: "center cannot be reached" in manager.said(), PATIENCE, "its loop runs")
    os.rename(early, late)
    manager.await_told("READY=1")


@pytest.mark.parametrize("kind", ["center", "manager"])
def test_a_stopped_process_misses_the_watchdog_and_sighup_still_stops_it(cluster, kind):
    assert setting(kind, "WatchdogSec")
    unit = Unit(cluster, kind, "--listen 127.0.0.1:0" + (f" --center {cluster.free_address()}" if kind == "manager" else ""))
    unit.await_told("WATCHDOG=1")
    unit.process.send_signal(signal.SIGSTOP)
    os.waitid(os.P_PID, unit.process.pid, os.WSTOPPED)
    # Another daemon's beats measure the time.
    clock = Unit(cluster, "manager" if kind == "center" else "center", "--listen 127.0.0.1:0" + (
        f" --center {cluster.free_address()}" if kind == "center" else ""))
    clock.await_told("WATCHDOG=1")
    before = len(unit.told)
    await_condition(lambda: clock.told.count("WATCHDOG=1") > 5, PATIENCE, "the watchdog's time is over")
    assert unit.told[before:] == []
    unit.process.send_signal(signal.SIGCONT)
    unit.await_told("WATCHDOG=1", before)
    unit.process.send_signal(signal.SIGHUP)
    unit.await_exit(0)
    unit.await_told("STOPPING=1")


def test_a_daemon_waits_for_its_address_and_its_name(cluster):
    (hosts := cluster.folder / "hosts").write_text("")
    subprocess.run(["mount", "--bind", hosts, "/etc/hosts"], check=True)
    center = Unit(cluster, "center", "--listen 10.77.1.1:10000 --insecure --disk-free-min 16MiB")
    manager = Unit(cluster, "manager", "--center center.test:10000 --http own.test:8080 --insecure --disk-free-min 16MiB")
    never = Watched("never", cluster.folder / "never.log")
    never.spawn([BIN / "baton-center", "--listen", "10.77.1.2:10000", "--insecure", "--data", cluster.folder / "never"])
    center.await_told("STATUS=waiting for 10.77.1.1: this machine does not have that address")
    manager.await_told("STATUS=waiting for own.test: .*")
    hosts.write_text("127.0.0.1 own.test\n")
    manager.await_told("READY=1")
    subprocess.run(["ip", "address", "add", "10.77.1.1/32", "dev", "lo"], check=True)
    center.await_told("READY=1")
    hosts.write_text("10.77.1.1 center.test\n")
    manager.await_told("STATUS=ready: .*")
    await_condition(lambda: "waiting for its address" in never.said(), PATIENCE, "it waits")
    assert (never.terminate(), (cluster.folder / "never").exists(), never.said()[0]) == (0, False, "2")  # No journal, no priority.


def test_the_status_names_an_expired_certificate(cluster):
    def cert(*words: str) -> None:
        subprocess.run([BIN / "baton", "cert", *words, "--out", cluster.folder / "certs"], check=True, capture_output=True)
    cert("init", "--center", "h1", "--manager", "h1")
    center = Unit(cluster, "center", f"--listen 127.0.0.1:0 --disk-free-min 16MiB --tls-dir {cluster.folder}/certs/h1/center")
    center.await_told("STATUS=ready: leader")
    cert("renew", "c1", "--valid", "4s")
    center.await_told("STATUS=not ready: certificate: .* has expired")


def test_the_config_for_a_host_name_listens_on_both_kinds_of_address(cluster):
    if not (default := Path("/proc/sys/net/ipv6/bindv6only")).exists():
        pytest.skip("needs IPv6")
    default.write_text("1")  # It holds only in this network namespace.
    subprocess.run([BIN / "baton", "cert", "init", "--center", "h1", "--manager", "h1", "--out", cluster.folder / "certs"],
                   check=True, capture_output=True)
    (center := Unit(cluster, "center", f"--config {cluster.folder}/certs/h1/center.toml")).await_told("STATUS=ready.*")
    for address in itertools.product(("127.0.0.1", "::1"), (10000, 8180)):
        socket.create_connection(address).close()
    subprocess.check_output(["curl", "-s", "--noproxy", "*", "--cacert", cluster.folder / "certs/admin/ca.crt",
                             "-H", "Authorization: Bearer wrong", "https://127.0.0.1:8180/metrics"])
    assert await_condition(lambda: re.findall(r"from=(\S+) ", center.said()), PATIENCE, "it logs the caller") == ["127.0.0.1"]


def test_a_line_of_the_config_file_that_the_unit_overrides_is_named(cluster):
    (file := cluster.folder / "manager.toml").write_text(f"name = one\ndata = elsewhere\ncenter = {cluster.free_address()}\n")
    (manager := Unit(cluster, "manager", f"--listen 127.0.0.1:0 --config {file}")).await_told("READY=1")
    sentence = f"{file}:2: 'elsewhere' is not used, because the command line has --data {cluster.folder}/manager"
    await_condition(lambda: "listening" in manager.said(), PATIENCE, "it has logged its start")
    assert re.findall(r'^<4>.*config file overridden.*"(.*)"', manager.said(), re.MULTILINE) == [sentence]
    assert sentence in subprocess.check_output([*manager.process.args, "--check-config"], text=True)


def test_lines_carry_their_priority(cluster):
    manager = Unit(cluster, "manager", f"--listen 127.0.0.1:0 --center {cluster.free_address()} --log-format json")
    await_condition(lambda: "<4>" in manager.said(), PATIENCE, "it warns")
    assert set(re.findall(r'^(.*)\{"time":"[^"]*","level":"(\w+)"', manager.said(), re.MULTILINE)) == {("<6>", "info"), ("<4>", "warn")}
    (center := Unit(cluster, "center", "--replicas 2")).await_exit(2)
    assert center.said().startswith("<3>baton-center: --replicas"), center.said()


def check_valid_and_confined(exposure_max: float, service: Path, *others: Path) -> None:
    assert subprocess.run([program("systemd-analyze"), "verify", "--man=no", service, *others], capture_output=True).stderr == b""
    said = subprocess.check_output([program("systemd-analyze"), "security", "--offline=true", service], text=True)
    exposure = float(re.search(r"Overall exposure level for .*: ([\d.]+)", said)[1])
    print(f"exposure of {service.name}: {exposure}")
    assert exposure <= exposure_max


def test_the_units_are_valid_confined_and_never_give_up(cluster):
    for kind, exposure_max in (("center", 1.6), ("manager", 1.6), ("agent", 5.3)):
        assert [setting(kind, key) for key in ("Type", "StartLimitIntervalSec", "Restart", "RestartPreventExitStatus")] == [
            "notify", "0", "on-failure", None]
        (file := cluster.folder / UNITS[kind].replace("@", "@one")).write_text(installed(UNITS[kind]))
        check_valid_and_confined(exposure_max, file)


def test_the_backup_and_its_timer_are_valid_and_confined(cluster):
    (file := cluster.folder / "baton-backup.service").write_text(installed(file.name))
    check_valid_and_confined(1.6, file, DEPLOY / "systemd/baton-backup.timer")
