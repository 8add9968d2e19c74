#!/usr/bin/python3
"""Seven more clients print the same at Baton as at RabbitMQ, also if a manager dies between their two steps. Three also use TLS.

Each script in clients/ declares and publishes in its step `fill`, and consumes in its step `work`.
"""
import os
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

from tests.harness.cluster import Cluster
from tests.harness.daemon import door_of
from tests.harness.waiting import PATIENCE
from tests.integration.amqp.doors import await_count, channel_at, fresh
from tests.integration.amqp.rabbitmq import rabbitmq, url_of
from tests.integration.cases import run_cases

JARS = [f"/usr/share/java/{name}.jar" for name in ("amqp-client", "slf4j-api", "slf4j-nop")]
CLIENTS = {"aio_pika": [sys.executable, "aio_client.py"], "bunny": ["ruby", "bunny_client.rb"],
           "amqplib": ["node", "amqplib_client.mjs"], "amqp_tools": ["./tools_client.sh"],
           "java": ["java", "-cp", ":".join([".", *JARS]), "JavaClient"], "go": ["./go_client"], "php": ["php", "php_client.php"]}


def story(command: list[str], first: str, second: str, between: Callable[[], object] = lambda: None) -> list[str]:
    def step(url: str, which: str) -> list[str]:
        printed = subprocess.check_output([*command, url, name, which], cwd=scripts, text=True, timeout=PATIENCE)
        return printed.replace(name, "NAME").splitlines()
    name = fresh("story")
    said = step(first, "fill")
    with channel_at(first) as channel:
        await_count(channel, name, 3)
    between()
    return said + step(second, "work")


def case_of(client: str) -> Callable[[], None]:
    def run() -> None:
        wanted = story(CLIENTS[client], rabbit, rabbit)
        assert len(wanted) > 5, wanted
        assert story(CLIENTS[client], cluster.amqp_url(0), cluster.amqp_url(0)) == wanted
        assert story(CLIENTS[client], cluster.amqp_url(0), cluster.amqp_url(1), lose_first_manager) == wanted
        cluster.start()
        if client in ("java", "go", "php"):
            with Cluster(managers=1, tls=True, tls_flags=[], amqp=True) as secured:
                os.environ["SSL_CERT_FILE"] = str(secured.security.trust_only() / "ca.crt")
                url = f"amqps://guest:guest@{door_of(secured.managers[0]).replace('127.0.0.1', 'localhost')}/%2F"
                assert story(CLIENTS[client], url, url) == wanted
    run.__name__ = f"{client}_gets_the_answers_of_rabbitmq"
    return run


def lose_first_manager() -> None:
    cluster.managers[0].kill()


with rabbitmq() as server, Cluster(copies=3, amqp=True) as cluster:
    rabbit = url_of(server)
    scripts = shutil.copytree(Path(__file__).with_name("clients"), server.folder / "clients")
    subprocess.run(["npm", "ci", "--silent", "--ignore-scripts"], cwd=scripts, check=True)
    subprocess.run(["javac", "-cp", JARS[0], "JavaClient.java"], cwd=scripts, check=True)
    subprocess.run(["go", "build", "go_client.go"], cwd=scripts, check=True,
                   env={**os.environ, "GO111MODULE": "off", "GOPATH": "/usr/share/gocode", "CGO_ENABLED": "0"})
    run_cases([case_of(client) for client in CLIENTS])
