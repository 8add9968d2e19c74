"""The files in deploy/ that are for TLS, in a real HAProxy and a real Prometheus."""
import contextlib
import http.client
import json
import re
import shutil
import subprocess
from unittest import mock

import pytest

from tests.harness.rest import ask, ask_on
from tests.harness.security import context_of
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.operations.operator_tools import DEPLOY, hang_up_while_waiting, program, running, with_addresses
from tests.integration.operations.proxy import proxy_for


def plain_get(address: str, path: str) -> tuple[int, str]:
    with contextlib.closing(http.client.HTTPConnection(address, timeout=PATIENCE)) as connection:
        return ask_on(connection, path)


@pytest.mark.cluster(managers=2, tls=True)
def test_secrets_and_certificates_pass_through_haproxy(cluster):
    subprocess.run([program("haproxy"), "-c", "-dW", "-f", DEPLOY / "haproxy-tls.cfg"], stdout=subprocess.DEVNULL, check=True)
    with mock.patch("tests.integration.operations.proxy.ask", plain_get), proxy_for(cluster, "haproxy-tls.cfg") as proxy:
        secret = cluster.security.add_user("shop", "produce:q")
        cluster.security.run_as("shop", "produce", "-q", "q", stdin="x\n", managers=proxy.frames)
        assert cluster.rows("whoami", managers=proxy.frames)[0]["name"] == "admin"
        assert json.loads(ask(proxy.http, "/api/v1/whoami")[1])["user"] == "admin"
        with contextlib.closing(http.client.HTTPSConnection(proxy.http, context=context_of(cluster.security.trust_only()))) as connection:
            assert ask_on(connection, "/api/v1/tasks", {"queue": "q"}, Authorization=f"Bearer {secret}")[0] == 201
        hang_up_while_waiting(proxy.http)
        cluster.managers[1].kill()
        proxy.await_in_use("a", "c")


@pytest.mark.slow
@pytest.mark.cluster(copies=3, tls=True)
def test_prometheus_scrapes_with_a_secret(cluster):
    cluster.security.add_user("prometheus", "metrics")
    for file in (cluster.security.admin / "ca.crt", DEPLOY / "prometheus/alerts.yml"):
        shutil.copy(file, cluster.folder)
    ours = dict(zip((8180, 8080, 8081, 8082), (daemon.http for daemon in cluster.daemons())))
    config, log = cluster.folder / "prometheus.yml", cluster.folder / "prometheus.log"
    config.write_text(with_addresses(DEPLOY / "prometheus/prometheus-tls.yml", ours).replace("15s", "1s"))
    with running([program("prometheus"), f"--config.file={config}", f"--storage.tsdb.path={cluster.folder}/series",
                  "--web.listen-address=127.0.0.1:0"], log):
        address = await_condition(lambda: re.search(r'"Listening on" address=(\S+)\n', log.read_text()), PATIENCE, "it listens")[1]
        await_condition(lambda: plain_get(address, "/api/v1/query?query=up")[1].count(',"1"]') == 4, PATIENCE, "all are scraped")
