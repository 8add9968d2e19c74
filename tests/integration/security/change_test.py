"""Certificates, authorities and the need for TLS change under load, as the manual describes it, and no task fails."""
import contextlib
import http.client
import re
import shutil
import ssl
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon, run_program
from tests.harness.load import Load
from tests.harness.rest import ask_on, await_metrics, metrics
from tests.harness.security import AUTH, OPTIONAL, cert
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.centers.centers import start_on_data_of


def readiness(daemon: Daemon) -> str:
    """Asks in plain, as a probe does."""
    with contextlib.closing(http.client.HTTPConnection(daemon.http, timeout=PATIENCE)) as connection:
        return ask_on(connection, "/readyz?verbose")[1]


def await_shown(daemon: Daemon, folder: Path) -> None:
    def shown(address: str) -> str:
        host, port = address.split(":")
        return ssl.get_server_certificate((host, int(port)))
    wanted = (folder / "tls.crt").read_text()
    await_condition(lambda: shown(daemon.address) == shown(daemon.http) == wanted, PATIENCE, f"{daemon.name} shows {folder}")


@contextlib.contextmanager
def arrivals(cluster: Cluster) -> Iterator[None]:
    """Meanwhile one new client after the other logs in, by a certificate or a secret, and produces a task. None may fail."""
    over = threading.Event()
    cluster.security.add_user("newcomer", "produce:new")

    def arrive() -> None:
        while not over.is_set():
            cluster.baton("produce", "-q", "new", stdin="x\n")
            cluster.security.run_as("newcomer", "produce", "-q", "new", stdin="x\n")

    with ThreadPoolExecutor() as pool:
        arriving = pool.submit(arrive)
        try:
            yield
        finally:
            over.set()
        arriving.result()


@pytest.mark.cluster(managers=1, tls=True)
def test_a_daemon_is_not_ready_while_its_certificate_has_expired(cluster):
    cert("renew", "--out", cluster.security.certs, "--valid", "8s")
    for daemon in cluster.daemons():
        await_condition(lambda: "[-]certificate" in readiness(daemon), PATIENCE, f"{daemon.name} is not ready")
    cert("renew", "--out", cluster.security.certs)
    for daemon in cluster.daemons():
        await_condition(lambda: "[-]" not in readiness(daemon), PATIENCE, f"{daemon.name} is ready again")


@pytest.mark.cluster(managers=1, tls=True)
def test_a_new_certificate_of_an_hour_has_half_of_its_lifetime_left(cluster):
    cert("renew", "--out", cluster.security.certs, "--valid", "1h")
    await_metrics(cluster.center, {'baton_tls_lifetime_seconds{file="tls.crt"}': 7200,
                                   'baton_tls_lifetime_seconds{file="ca.crt"}': 3651 * 86400})


@pytest.mark.cluster(managers=1, tls=True)
def test_renewed_files_are_taken_up_also_behind_a_swapped_link(cluster):
    manager, link = cluster.door(), cluster.folder / "mounted"
    link.symlink_to(shutil.copytree(cluster.security.tls_dir(manager), cluster.folder / "first"))
    manager.terminate()
    cluster.security.protect(manager, AUTH, link)
    cluster.start()

    def swap_in(name: str, files: Path = cluster.security.tls_dir(manager)) -> None:
        (cluster.folder / "next").symlink_to(shutil.copytree(files, cluster.folder / name))
        (cluster.folder / "next").rename(link)

    with Load(cluster) as load, arrivals(cluster):
        for turn in range(10):  # about two a second
            cert("renew", "--out", cluster.security.certs)
            swap_in(f"turn-{turn}")
            await_shown(manager, link)
            await_shown(cluster.center, cluster.security.tls_dir(cluster.center))
            load.await_progress()
        shutil.copy(cluster.security.admin / "tls.key", cluster.security.tls_dir(manager))
        swap_in("unfit")
        await_metrics(manager, {"baton_tls_files_refused": 1})
        manager.await_said(f"{link}/tls.key is not the key")
        await_shown(manager, cluster.folder / "turn-9")
        swap_in("fit", cluster.folder / "turn-9")
        await_metrics(manager, {"baton_tls_files_refused": 0})
        await_condition(lambda: "TLS files taken up" in manager.said().rpartition("TLS files refused")[2], PATIENCE, "it says so")
    # On a busy machine either end may drop the link after 600 ms of silence. Nothing else may end it.
    connections = metrics(manager.http)["baton_center_connections_total"]
    losses = re.findall(r"center lost .*", manager.said())
    assert [line for line in losses if not re.search("no sign of life|offline after silence", line)] == []
    assert connections <= 1 + len(losses), f"{connections} connections after {losses}"


@pytest.mark.cluster(centers=3, copies=3, tls=True, tls_flags=None)
def test_a_plain_cluster_changes_over(cluster):
    with Load(cluster, "plain") as load:
        cluster.security.roll(OPTIONAL)
        load.await_progress()
        assert {(row["tls"], row["auth"]) for row in cluster.rows("manager", "ls")} == {("optional", False)}
    cluster.security.log_in(cluster.security.admin)
    with Load(cluster, "encrypted") as load:
        for daemon in cluster.daemons():
            await_metrics(daemon, {"baton_tls_plain_connections": 0})
        cluster.security.roll(AUTH)
        load.await_progress()
    assert {(row["tls"], row["auth"]) for row in cluster.rows("manager", "ls")} == {("required", True)}
    cluster.stop_and_verify()


@pytest.mark.cluster(copies=1, tls=True, tls_flags=None, start=False)
def test_data_that_is_not_finalized_takes_tls_and_admin_but_no_other_user(cluster):
    shutil.rmtree(cluster.security.certs)
    cert("init", "--center", "center=127.0.0.1", "--manager", ",".join(["127.0.0.1"] * 3), "--out", cluster.security.certs)
    cluster.security.log_in(cluster.security.admin)
    for daemon in cluster.daemons():
        cluster.security.protect(daemon, AUTH)
    start_on_data_of(cluster, "0.2.0")

    def creator(task: str) -> str | None:
        return cluster.rows("task", "history", task)[0].get("user")
    before, = cluster.produce("new", ["x"])
    assert cluster.baton("consume", "-q", "new", "-n", 1) == "x\n"
    run_program("baton", *cluster.command("queue", "ls", "--tls-dir", cluster.security.trust_only())[1:], code=7)
    assert "finalize" in run_program("baton", *cluster.command("user", "add", "ann")[1:], code=1)

    cluster.baton("center", "finalize", "--yes")
    cluster.security.add_user("ann", "produce:new")
    after = cluster.security.run_as("ann", "produce", "-q", "new", stdin="y\n").strip()
    assert cluster.baton("consume", "-q", "new", "-n", 1) == "y\n"
    assert (creator(before), creator(after)) == (None, "ann")


@pytest.mark.slow
@pytest.mark.cluster(centers=3, copies=3, tls=True)
def test_the_authority_is_replaced(cluster):
    with Load(cluster) as load:
        hosts = ",".join(["127.0.0.1"] * 3)
        cert("init", "--center", hosts, "--manager", hosts, "--out", new := cluster.folder / "new")
        successor = (new / "admin/ca.crt").read_text()

        def change(files: dict[str, str | None]) -> None:
            """None is the file of the new folder."""
            before = [daemon.said().count("TLS files taken up") for daemon in cluster.daemons()]
            for folder in (cluster.security.admin, *map(cluster.security.tls_dir, cluster.daemons())):
                for name, text in files.items():
                    (folder / name).write_text(text or (new / folder.relative_to(cluster.security.certs) / name).read_text())
            for daemon, count in zip(cluster.daemons(), before):
                await_condition(lambda: daemon.said().count("TLS files taken up") > count, PATIENCE, f"{daemon.name} takes them up")
            # New links prove that the step works.
            cluster.group.leader().restart()
            cluster.door().restart()
            cluster.start()
            load.await_progress()

        change({"ca.crt": (cluster.security.admin / "ca.crt").read_text() + successor})
        change({"tls.key": None, "tls.crt": None})
        change({"ca.crt": successor})
