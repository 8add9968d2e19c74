"""Daemons with a low open-file limit refuse excess clients and keep running."""
import os
import re
import resource
import signal
import subprocess
import sys
import tempfile

import pytest

from tests.harness.paths import BIN
from tests.harness.protocol import error
from tests.harness.waiting import await_condition
from tests.harness.watched import check_log
from tests.integration.python_client.baton_client import BatonError, Connection, ConnectionLost

FILES = 256
CLIENTS = 400  # more than that


def start_with_few_files(cluster):
    for daemon in cluster.daemons():
        daemon.prefix = ["prlimit", f"--nofile={FILES}:{FILES}"]
    cluster.start()


def crowd(address, clients=CLIENTS):
    """Opens many connections. Returns the accepted ones and the error codes of the rest."""
    inside, codes = [], []
    for _ in range(clients):
        try:
            inside.append(Connection(address))
        except BatonError as refused:
            codes.append(refused.code)
        except ConnectionLost:
            codes.append(None)
    return inside, codes


def check_crowd(address):
    inside, codes = crowd(address)
    try:
        assert len(inside) >= 10, f"only {len(inside)} were let in"
        assert codes and set(codes) == {error.RETRY_LATER}, f"{len(inside)} were let in, the others got {set(codes)}"
    finally:
        for connection in inside:
            connection.close()


def open_files(daemon):
    return len(os.listdir(f"/proc/{daemon.process.pid}/fd"))


@pytest.mark.cluster(managers=2, start=False)
def test_a_manager_with_more_clients_than_files_refuses_them_and_keeps_storing(cluster):
    start_with_few_files(cluster)
    manager = cluster.managers[0]
    lowered = re.search(r"the file limit is below the connection limit .*lowered_to=(\d+)", manager.said())
    assert lowered and 10 <= int(lowered.group(1)) < FILES, manager.said()
    cluster.produce("before", ["a", "b"], managers=manager.address)
    # The other manager must connect first. Later it would be let in above the limit, and use up the room that is freed below.
    cluster.consume("before", 1, managers=cluster.managers[1].address)
    inside, codes = crowd(manager.address)
    try:
        assert set(codes) == {error.RETRY_LATER}, set(codes)
        assert len(inside) <= int(lowered.group(1)), f"{len(inside)} are in"
        assert open_files(manager) < FILES
        # Free one connection and do enough work for the store to open new files.
        inside.pop().close()
        connection = await_condition(lambda: crowd(manager.address, 1)[0], 10, "there is room for one again")[0]
        connection.close()
        cluster.produce("large", ["x" * 900_000] * 60, managers=manager.address)
        assert "Too many open files" not in manager.said(), manager.said()[-2000:]
    finally:
        for connection in inside:
            connection.close()
    assert len(cluster.consume("large", 60)) == 60
    assert all(daemon.alive() for daemon in cluster.daemons())


@pytest.mark.cluster(managers=1, start=False)
def test_connections_that_never_say_hello_do_not_keep_others_out(cluster):
    start_with_few_files(cluster)
    host, port = cluster.managers[0].address.rsplit(":", 1)
    silent = subprocess.Popen(
        [sys.executable, "-c", "import socket,sys,time\n"
         f"kept=[socket.create_connection(({host!r}, {port})) for _ in range({CLIENTS})]\n"
         "print('there', flush=True); sys.stdin.read()"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    try:
        assert silent.stdout.readline() == "there\n"
        cluster.produce("q", ["a"])
        assert [row["payload"] for row in cluster.consume("q", 1)] == ["a"]
    finally:
        silent.stdin.close()
        silent.wait()
        silent.stdout.close()
    assert all(daemon.alive() for daemon in cluster.daemons())


def test_a_cluster_in_one_process_shares_its_files():
    def few():
        resource.setrlimit(resource.RLIMIT_NOFILE, (64, FILES + 32))  # the soft limit is raised

    with tempfile.TemporaryDirectory(prefix="baton-test-") as scratch:
        dev = subprocess.Popen([str(BIN / "baton"), "dev", "--port-base", "0"], text=True, preexec_fn=few,
                               stdout=subprocess.PIPE, stderr=subprocess.PIPE, env={**os.environ, "TMPDIR": scratch})
        try:
            said = dev.stdout.readline()
            assert said.startswith("BATON_MANAGER="), said + dev.stderr.read()
            managers = said.strip().split("=", 1)[1]
            for address in managers.split(","):
                check_crowd(address)
            tasks = "".join(f"{number}\n" for number in range(100))
            for command in (["produce", "-q", "q"], ["consume", "-q", "q", "-n", "100", "--wait", "30s"]):
                done = subprocess.run([str(BIN / "baton"), *command, "--manager", managers], input=tasks, text=True,
                                      capture_output=True, timeout=100, check=False)
                assert done.returncode == 0 and len(done.stdout.splitlines()) == 100, done
        finally:
            dev.send_signal(signal.SIGINT)
            _, err = dev.communicate(timeout=30)
        assert dev.returncode == 0, err
        check_log("baton dev", err)
