"""Who gets in at each port of a daemon with TLS, and what the others are told."""
import contextlib
import http.client
import os
import shutil
import socket
import subprocess
from pathlib import Path

import pytest

from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon, run_program
from tests.harness.load import Load
from tests.harness.old_programs import programs_of
from tests.harness.rest import ask_on, await_metrics, metrics
from tests.harness.security import AUTH, OPTIONAL, REQUIRED, cert, issue, openssl
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.operations.operator_tools import program

ADMIN = "subjectAltName=URI:baton://baton/user/admin"


def plain_get(daemon: Daemon, path: str) -> tuple[int, str]:
    with contextlib.closing(http.client.HTTPConnection(daemon.http, timeout=PATIENCE)) as connection:
        return ask_on(connection, path)


def curl(daemon: Daemon, folder: Path, path: str) -> str:
    """Returns the status, which is 000 if the handshake fails."""
    own = ["--cert", folder / "tls.crt", "--key", folder / "tls.key"] if (folder / "tls.crt").exists() else []
    return subprocess.run([program("curl"), "-s", "--noproxy", "*", "-o", os.devnull, "-w", "%{http_code}", *own,
                           "--cacert", folder / "ca.crt", f"https://{daemon.http}{path}"],
                          capture_output=True, text=True, check=False).stdout


def shakes_hands(address: str, folder: Path, *offer: str) -> bool:
    return subprocess.run(["openssl", "s_client", "-connect", address, "-CAfile", folder / "ca.crt", "-verify_return_error", *offer,
                           "-verify_ip", "127.0.0.1"], stdin=subprocess.DEVNULL, capture_output=True, check=False).returncode == 0


def days_left(daemon: Daemon, file: str) -> int:
    return round(metrics(daemon.http)[f'baton_tls_remaining_seconds{{file="{file}"}}'] / 86400)


def foreign(cluster: Cluster) -> Path:
    """Folders with the same names from another authority. They trust the cluster's too."""
    cert("init", "--center", "127.0.0.1", "--manager", "127.0.0.1,127.0.0.1", "--out", out := cluster.folder / "foreign")
    for file in out.rglob("ca.crt"):
        file.write_text(file.read_text() + (cluster.security.admin / "ca.crt").read_text())
    return out


@pytest.mark.cluster(managers=1, tls=True)
def test_only_a_users_certificate_gets_in_and_the_others_learn_why(cluster):
    manager = cluster.door()
    for folder, status, code, words in (
            (cluster.security.admin, "200", 0, "required"),
            (cluster.security.trust_only(), "401", 7, "without a secret or a user's certificate"),
            (cluster.security.tls_dir(manager), "401", 7, "'baton://baton/manager/m1', which is no user"),
            (issue(cluster.folder / "two", cluster.security.authority, ADMIN + ",URI:baton://baton/user/eve"), "401", 7,
             "without a secret"),
            (issue(cluster.folder / "old", cluster.security.authority, ADMIN, days=-1), "000", 7, "our certificate: certificate expired"),
            (foreign(cluster) / "admin", "000", 7, "refuses our certificate: unknown CA")):
        said = run_program("baton", "manager", "ls", "--manager", manager.address, "--tls-dir", folder, code=code)
        assert words in said, said
        assert curl(manager, folder, "/api/v1/queues") == status
        assert [curl(daemon, folder, "/metrics") for daemon in cluster.daemons()] == [status] * 2

    without = {**os.environ, "BATON_TLS_DIR": ""}
    assert "takes only TLS" in run_program("baton", "queue", "ls", "--manager", manager.address, code=7, env=without)
    for daemon in cluster.daemons():
        assert [plain_get(daemon, path)[0] for path in ("/livez", "/readyz", "/metrics", "/", "/api/v1/queues")] == [
            200, 200, 401, 401, 401]
        assert "takes only TLS" in plain_get(daemon, "/metrics")[1]
        found = metrics(daemon.http)
        assert days_left(daemon, "tls.crt") == 365 and found["baton_unauthenticated_total"] >= 7, found
        for address in (daemon.address, daemon.http):
            assert [shakes_hands(address, cluster.security.admin, version) for version in ("-tls1_3", "-tls1_2")] == [
                True, address == daemon.http]
    assert not shakes_hands(manager.http, cluster.security.admin, "-tls1_2", "-cipher", "ALL:!AESGCM:!CHACHA20")
    manager.arguments += ["--tls-min", "1.3"]
    manager.restart()
    assert [shakes_hands(manager.http, cluster.security.admin, version) for version in ("-tls1_3", "-tls1_2")] == [True, False]


@pytest.mark.cluster(managers=1, tls=True, tls_flags=REQUIRED)
def test_commands_inherit_the_folder_and_large_payloads_pass(cluster):
    cluster.security.log_in(cluster.security.trust_only())
    cluster.produce("first", ["x" * 900_000])
    del os.environ["BATON_TLS_DIR"]
    run_program("baton", "consume", "-q", "first", "-n", 1, "--manager", cluster.addresses(), "--tls-dir", "trust", "--exec",
                "cd / && " + " ".join(cluster.command("produce", "-q", "second")), cwd=cluster.folder)
    cluster.security.log_in(cluster.security.admin)
    assert [row["payload"] for row in cluster.consume("second", 1)] == ["x" * 900_000]


@pytest.mark.cluster(managers=2, tls=True)
def test_a_manager_needs_the_certificate_of_its_own_name(cluster):
    first, second = cluster.managers
    for manager in cluster.managers:
        manager.terminate()
    plain = second.arguments[:second.arguments.index("--tls-dir")]

    second.arguments = plain
    cluster.security.protect(cluster.center, [*OPTIONAL, *AUTH])
    cluster.center.restart()
    second.start().await_said("this link needs the certificate of baton://baton/manager/m2")
    second.terminate()

    cluster.security.protect(second, AUTH, foreign(cluster) / "127.0.0.1/manager-2")
    second.start().await_said("refuses our certificate")
    first.start()
    cluster.await_down(second)
    second.terminate()

    cluster.security.protect(second, AUTH)
    cluster.start()
    await_metrics(cluster.center, {'baton_manager_up{manager="m2"}': 1})


@pytest.mark.slow
@pytest.mark.cluster(managers=1, tls=True, tls_flags=None, start=False)
def test_a_company_issues_the_certificates_below_its_own_root(cluster):
    (root := cluster.folder / "root").mkdir()
    openssl("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=root", "-keyout", root / "ca.key", "-out", root / "ca.crt")
    between = issue(cluster.folder / "between", root, "basicConstraints=critical,CA:TRUE", days=20)
    for end in ("crt", "key"):
        shutil.copy(between / f"tls.{end}", between / f"ca.{end}")

    def folder_of(who: str) -> Path:
        folder = issue(cluster.folder / who.replace("/", "-"), between, "extendedKeyUsage=serverAuth,clientAuth",
                       f"subjectAltName=URI:spiffe://company/{who},URI:baton://shop/{who},IP:127.0.0.1")
        (folder / "tls.crt").write_text((folder / "tls.crt").read_text() + (between / "ca.crt").read_text())
        shutil.copy(root / "ca.crt", folder)
        return folder

    cluster.security.protect(cluster.center, AUTH, folder_of("center/c1"))
    cluster.security.protect(cluster.managers[0], AUTH, folder_of("manager/m1"))
    cluster.security.log_in(folder_of("user/admin"))
    cluster.start()
    cluster.check_delivers("q", dict.fromkeys(cluster.produce("q", ["x"]), "x"))
    assert days_left(cluster.center, "ca.crt") == 20

    # The root counts also when ca.crt holds the authority below it.
    openssl("x509", "-in", root / "ca.crt", "-key", root / "ca.key", "-days", 5, "-out", root / "ending.crt")
    (cluster.folder / "center-c1/ca.crt").write_text((root / "ending.crt").read_text() + (between / "ca.crt").read_text())
    await_condition(lambda: days_left(cluster.center, "ca.crt") == 5, PATIENCE, "the root's end in the metric")

    # So does an older issue of that authority, which only tls.crt still has.
    old = openssl("x509", "-req", "-in", between / "request", "-extfile", between / "extensions",
                  "-CA", root / "ca.crt", "-CAkey", root / "ca.key", "-days", 3)
    (own := cluster.folder / "center-c1/tls.crt").write_text(openssl("x509", "-in", own) + old)
    await_condition(lambda: days_left(cluster.center, "ca.crt") == 3, PATIENCE, "the sent authority's end in the metric")


@pytest.mark.slow
def test_a_client_of_0_1_0_works_only_while_plain_links_do():
    programs = programs_of("0.1.0")
    for flags, words in ((OPTIONAL, "m1"), (REQUIRED, "takes only TLS"), ([*OPTIONAL, *AUTH], "without a secret"), (AUTH, "takes only TLS"),
                         ([*OPTIONAL, *AUTH, "--anonymous", "old"], "m1")):
        with Cluster(managers=1, tls=True, tls_flags=flags) as cluster:
            cluster.security.add_user("old", "look:*", "produce,consume:load")
            done = subprocess.run([programs / "baton", *cluster.command("manager", "ls", "--timeout", "1s")[1:]],
                                  capture_output=True, text=True, check=False)
            assert words in done.stdout + done.stderr and (done.returncode == 0) == (words == "m1"), done
            if words == "m1":
                with Load(cluster, programs=programs) as load:
                    load.await_progress(100)
            if "--anonymous" in flags:
                done = subprocess.run([programs / "baton", *cluster.command("produce", "-q", "other")[1:]], input="x\n",
                                      capture_output=True, text=True, check=False)
                assert done.returncode != 0 and "needs the right produce" in done.stderr, done
            await_condition(lambda: metrics(cluster.door().http)["baton_tls_plain_connections"] == 0, PATIENCE, "it has left")


@pytest.mark.cluster(managers=1, tls=True, manager_arguments=["--http-connections-max", "200"])
def test_neither_silent_nor_refused_callers_keep_a_probe_out(cluster):
    with contextlib.ExitStack() as callers:
        manager = cluster.managers[0]
        host, port = manager.http.split(":")
        for request in (b"GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n", b""):
            for _ in range(400):
                callers.enter_context(socket.create_connection((host, int(port)))).sendall(request)
            # A probe that had to wait for the sockets of the others would wait for many seconds.
            with contextlib.closing(http.client.HTTPConnection(manager.http, timeout=8)) as probe:
                assert ask_on(probe, "/livez")[0] == 200
