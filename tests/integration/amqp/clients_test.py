"""Seven more clients print the same at Baton as at RabbitMQ, also if a manager dies between their two steps. Three also use TLS.

Each script in clients/ declares and publishes in its step `fill`, and consumes in its step `work`.
"""
import os
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.harness.cluster import Cluster
from tests.harness.waiting import PATIENCE
from tests.integration.amqp.doors import await_count, channel_at, fresh

JARS = [f"/usr/share/java/{name}.jar" for name in ("amqp-client", "slf4j-api", "slf4j-nop")]
CLIENTS = {"aio_pika": [sys.executable, "aio_client.py"], "bunny": ["ruby", "bunny_client.rb"],
           "amqplib": ["node", "amqplib_client.mjs"], "amqp_tools": ["./tools_client.sh"],
           "java": ["java", "-cp", ":".join([".", *JARS]), "JavaClient"], "go": ["./go_client"], "php": ["php", "php_client.php"]}
pytestmark = [pytest.mark.slow, pytest.mark.cluster(copies=3, amqp=True, shared=True)]


@pytest.fixture(scope="module")
def scripts(shared_cluster):
    folder = shutil.copytree(Path(__file__).with_name("clients"), shared_cluster.folder / "clients")
    subprocess.run(["npm", "ci", "--silent", "--ignore-scripts"], cwd=folder, check=True)
    subprocess.run(["javac", "-cp", JARS[0], "JavaClient.java"], cwd=folder, check=True)
    subprocess.run(["go", "build", "go_client.go"], cwd=folder, check=True,
                   env={**os.environ, "GO111MODULE": "off", "GOPATH": "/usr/share/gocode", "CGO_ENABLED": "0"})
    return folder


def story(scripts, command: list[str], first: str, second: str, between: Callable[[], object] = lambda: None) -> list[str]:
    def step(url: str, which: str) -> list[str]:
        printed = subprocess.check_output([*command, url, name, which], cwd=scripts, text=True, timeout=PATIENCE)
        return printed.replace(name, "NAME").splitlines()
    name = fresh("story")
    said = step(first, "fill")
    with channel_at(first) as channel:
        await_count(channel, name, 3)
    between()
    return said + step(second, "work")


@pytest.mark.parametrize("client", CLIENTS)
def test_a_client_gets_the_answers_of_rabbitmq(scripts, cluster, rabbitmq_url, monkeypatch, client):
    wanted = story(scripts, CLIENTS[client], rabbitmq_url, rabbitmq_url)
    assert len(wanted) > 5, wanted
    assert story(scripts, CLIENTS[client], cluster.amqp_url(0), cluster.amqp_url(0)) == wanted
    assert story(scripts, CLIENTS[client], cluster.amqp_url(0), cluster.amqp_url(1), cluster.managers[0].kill) == wanted
    if client in ("java", "go", "php"):
        with Cluster(managers=1, tls=True, tls_flags=[], amqp=True) as secured:
            monkeypatch.setenv("SSL_CERT_FILE", str(secured.security.trust_only() / "ca.crt"))
            url = secured.amqp_url().replace("amqp:", "amqps:").replace("127.0.0.1", "localhost")
            assert story(scripts, CLIENTS[client], url, url) == wanted
