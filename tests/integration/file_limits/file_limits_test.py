#!/usr/bin/python3
"""Daemons with a low open-file limit refuse excess clients and keep running.

usage: file_limits_test.py FOLDER_WITH_PROTOC_OUTPUT [case ...]
"""
import os
import re
import resource
import signal
import subprocess
import sys
import tempfile

sys.path.insert(0, sys.argv.pop(1))
try:
    import google.protobuf  # noqa: F401
except ImportError:
    print("skipped: python3-protobuf is not installed")
    sys.exit(77)

from tests.integration.python_client.baton_client import BatonError, Connection, ConnectionLost
from proto import error_pb2 as error
from tests.harness.paths import BIN
from tests.harness.daemon import Daemon
from tests.harness.cluster import Cluster
from tests.harness.waiting import await_condition
from tests.integration.cases import run_cases
from tests.harness.watched import check_log

FILES = 256
CLIENTS = 400  # more than that


class Frugal(Daemon):
    """A daemon whose hard limit of open files is FILES."""

    def command(self):
        return ["prlimit", f"--nofile={FILES}:{FILES}", *super().command()]


class FrugalTrio(Cluster):
    """Every daemon is frugal."""

    def __init__(self, **options):
        super().__init__(**options)
        self.center.__class__ = Frugal

    def add_manager(self, name):
        manager = super().add_manager(name)
        manager.__class__ = Frugal
        return manager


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


def a_manager_with_more_clients_than_files_refuses_them_and_keeps_storing():
    with FrugalTrio(managers=2) as cluster:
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


def connections_that_never_say_hello_do_not_keep_others_out():
    with FrugalTrio(managers=1) as cluster:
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


def a_cluster_in_one_process_shares_its_files():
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


if __name__ == "__main__":
    run_cases([a_manager_with_more_clients_than_files_refuses_them_and_keeps_storing,
               connections_that_never_say_hello_do_not_keep_others_out,
               a_cluster_in_one_process_shares_its_files])
