"""The HTTP flags of the daemons and of `baton dev`, what /readyz says, and how a daemon stops."""
import contextlib
import random
import re
import resource
import signal
import socket
import subprocess
from collections.abc import Iterator

import pytest

from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon, logged_address
from tests.harness.paths import BIN
from tests.harness.rest import ask, ask_on, await_metrics, await_ready, connect, failed_checks, metrics, post
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.operations.operator_tools import running


def await_failed(daemon: Daemon, *checks: str) -> None:
    await_condition(lambda: failed_checks(daemon) == set(checks), PATIENCE, f"{daemon.name} fails {checks}")
    assert ask(daemon.http, "/livez")[0] == 200
    await_metrics(daemon, {f'baton_ready{{check="{check}"}}': 0 for check in checks})


@pytest.mark.cluster(managers=1, http=True)
def test_a_manager_is_ready_while_it_has_a_center(cluster):
    await_ready(*cluster.daemons())
    assert ask(cluster.center.http, "/api/v1/queues")[0] == 404
    cluster.center.kill()
    await_failed(cluster.managers[0], "center", "registered")
    cluster.center.start()
    await_ready(*cluster.daemons())
    assert [daemon.terminate() for daemon in cluster.daemons()] == [0, 0]


@pytest.mark.cluster(managers=1, http=True)
def test_a_daemon_with_a_full_disk_is_not_ready(cluster):
    await_ready(*cluster.daemons())
    for daemon in reversed(cluster.daemons()):
        daemon.arguments[daemon.arguments.index("--disk-free-min") + 1] = "100000000GiB"
        await_failed(daemon.restart(), "disk")


@pytest.mark.cluster(managers=1, http=True, manager_arguments=["--drain", "1h"], center_arguments=["--drain", "1h"])
def test_while_it_drains_everything_is_served_and_a_second_signal_ends_it(cluster):
    await_ready(*cluster.daemons())
    for daemon in cluster.daemons():
        daemon.process.send_signal(signal.SIGTERM)
        await_failed(daemon, "draining")
    task = post(cluster.managers[0].http, "/tasks", {"queue": "late", "payload": "x"})
    assert [row["id"] for row in cluster.consume("late", 1)] == [task["taskId"]]
    assert [daemon.terminate() for daemon in cluster.daemons()] == [0, 0]


@pytest.mark.cluster(managers=1, http=True, manager_arguments=["--drain", "200ms"])
def test_after_the_drain_a_waiting_claim_is_answered_and_the_manager_ends(cluster):
    manager = cluster.managers[0]
    await_ready(manager)
    with contextlib.closing(connect(manager.http)) as waiting:
        waiting.request("POST", "/api/v1/queues/empty/claims?wait=60")
        await_metrics(cluster.center, {'baton_workers{state="idle"}': 1})
        assert manager.terminate() == 0
        assert waiting.getresponse().status == 200


@pytest.mark.cluster(managers=1)
def test_names_and_origins_come_from_flags_or_from_a_file(cluster):
    manager, config = cluster.managers[0], cluster.folder / "manager.toml"
    assert not logged_address("http", manager.said()), "HTTP is off unless it is asked for"
    config.write_text('http = "127.0.0.1:0"\nhttp-name = ["a.example", "b.example"]\n'
                      'http-origin = "https://app.example"\nhttp-connections-max = 10\ndrain = "1s"\n')
    flags = "--http 127.0.0.1:0 --http-name a.example --http-name=b.example --http-origin https://app.example"
    usual = manager.arguments
    for arguments in (["--config", str(config)], flags.split()):
        manager.arguments = usual + arguments
        (address,) = re.findall(r'\bhttp address="?([^\s"]+)', manager.restart().said())
        assert [ask(address, "/api/v1/info", Host=f"{name}.example")[0] == 200 for name in "abc"] == [True, True, False]
        assert ask(address, "/metrics", Host="c.example")[0] == 200
        wrong = {"noSuchField": 1}
        assert [ask(address, "/api/v1/tasks", wrong, Origin=f"https://{site}.example")[0] for site in ("app", "c")] == [400, 403]


@pytest.mark.cluster(managers=0)
def test_wrong_flags_are_refused_with_a_sentence(cluster):
    with socket.create_server(("127.0.0.1", 0)) as other:
        taken = f"127.0.0.1:{other.getsockname()[1]}"
        dev = [str(BIN / "baton"), "dev", "--port-base", "0", "--managers", "1"]
        center = Daemon(cluster.folder, "baton-center", "second").command()
        manager = Daemon(cluster.folder, "baton-manager", "m", ["--name", "m", "--center", cluster.center.address]).command()
        for commands, flags, code, words in (
                ((center, manager, dev), "--http 0.0.0.0:0", 2, "--http 0.0.0.0:0 is not loopback"),
                ((center, manager, dev), f"--http {taken}", 1, taken),
                ((manager, dev), "--http localhost", 2, "the port is missing"),
                ((manager,), "--http-name a.example", 2, "requires --http"),
                ((manager,), "--http 127.0.0.1:0 --http-origin app.example", 2, "app.example"),
                ((center, dev), "--replicas 2", 2, "--replicas"),
                ((dev,), "--replicas 3", 2, "at least three managers"),
                ((center, manager), "--election-timeout 11s", 2, "between 60ms and 10s"),
                ((manager,), "--drain 2h", 2, "at most 1h")):
            for command in commands:
                done = subprocess.run(command + flags.split(), capture_output=True, text=True, timeout=PATIENCE, check=False)
                assert (done.returncode, done.stdout) == (code, "") and words in done.stderr, done


@pytest.mark.cluster(managers=1, http=True)
def test_more_connections_than_files_leave_room_for_store_and_frames(cluster):
    with contextlib.ExitStack() as stack:
        manager, log = cluster.managers[0], cluster.folder / "few.log"
        manager.kill()
        stack.enter_context(running(manager.command(), log,
                                    preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (128, 128))))
        await_condition(lambda: "listening" in log.read_text(), PATIENCE, "it listens")
        assert "below the HTTP connection limit" in log.read_text()
        await_ready(manager)
        crowd = [stack.enter_context(contextlib.closing(connect(manager.http))) for _ in range(128)]
        assert ask_on(crowd[0], "/livez")[0] == 200
        for connection in crowd[1:]:
            connection.connect()
        assert len(cluster.produce("q", ["x"])) == 1
        (open_files,) = re.findall(r"^process_open_fds (\d+)", ask_on(crowd[0], "/metrics")[1], re.M)
        assert int(open_files) < 80, open_files


def two_free_ports() -> int:
    """Returns the first. They are below the range from which the system hands ports to other tests."""
    while True:
        first = random.randrange(20_000, 30_000)
        with contextlib.suppress(OSError), socket.create_server(("127.0.0.1", first)), socket.create_server(("127.0.0.1", first + 1)):
            return first


@contextlib.contextmanager
def dev_addresses(*arguments: str) -> Iterator[list[str]]:
    """Runs `baton dev` and yields the HTTP addresses that it prints on stderr."""
    command = [str(BIN / "baton"), "dev", "--port-base", str(two_free_ports()), "--managers", "1", *arguments]
    with Cluster(managers=0, start=False) as scratch:
        log = scratch.folder / "dev.log"
        with running([*command, "--data", str(scratch.folder)], log, stdout=subprocess.PIPE, text=True) as dev:
            await_condition(lambda: "In another terminal" in log.read_text(), PATIENCE, "baton dev runs")
            yield re.findall(r"http://(127\.0\.0\.1:\d+)/", log.read_text())
            assert dev.terminate() == 0
            assert re.fullmatch(r"BATON_MANAGER=\S+\n", dev.process.communicate()[0])


def test_baton_dev_serves_on_the_next_free_port_or_not_at_all():
    with dev_addresses() as (first, _), dev_addresses() as (second, center), dev_addresses("--http", "off") as none:
        assert none == []
        assert first != second and all(8080 <= int(address.split(":")[1]) < 8180 for address in (first, second))
        assert ask(first, "/")[0] == 200
        post(second, "/tasks", {"payload": "x"})
        await_condition(lambda: metrics(center).get("baton_tasks_created_total") == 1, PATIENCE, "its center counts")
