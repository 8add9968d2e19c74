"""--check-config, `baton check`, and what probes and autoscalers read."""
import json
import os
import re
import socket
import subprocess

import pytest

from tests.harness.paths import BIN
from tests.harness.rest import ask, post
from tests.harness.waiting import PATIENCE, await_condition
from tests.harness.watched import check_log

pytestmark = pytest.mark.cluster(centers=1, managers=1)


@pytest.fixture(autouse=True)
def in_temporary_folder(monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)


def program(*words: object, code: int = 0) -> subprocess.CompletedProcess:
    done = subprocess.run([BIN / str(words[0]), *map(str, words[1:])], capture_output=True, text=True, timeout=PATIENCE,
                          env={**os.environ, "BATON_CENTER_PORT": "tcp://10.0.0.1:10000", "BATON_CENTER": "x", "BATON_DATA": "x"})
    check_log(words[0], done.stderr)
    assert done.returncode == code, done
    return done


def values_of(done: subprocess.CompletedProcess) -> dict[str, tuple[str, str]]:
    return {name: (value, source) for name, value, source in re.findall(r'^(\S+) = "(.*)" +# (.*)$', done.stdout, re.MULTILINE)}


def test_a_check_prints_each_value_with_its_source_and_opens_nothing(cluster, tmp_path):
    manager, = cluster.managers
    program("baton", "cert", "init", "--center", "h1", "--manager", "h1", "--out", "certs")
    for role in ("center", "manager"):
        file = f"certs/h1/{role}.toml"
        done = program(f"baton-{role}", "--check-config", "--config", file, "--data", "unmade", "--listen", manager.address)
        values = values_of(done)
        line = (tmp_path / file).read_text().split("\n").index("auth = true") + 1
        assert [values[name] for name in ("auth", "data", "log-level", "insecure")] == [
            ("true", f"{file}:{line}"), ("unmade", "command line"), ("info", "default"), ("false", "default")]
        assert set(values) == (set(re.findall(r"^  --([\w-]+)", program(f"baton-{role}", "--help").stdout, re.MULTILINE))
               - {"version", "config", "check-config"})
        assert f"is for baton://baton/{role}/" in done.stdout and not (tmp_path / "unmade").exists()


def test_a_check_names_each_mistake(tmp_path):
    program("baton", "cert", "init", "--center", "h1", "--manager", "h1", "--out", "other")
    (tmp_path / "wrong.toml").write_text("data = x\nlissen = 1\n")
    for words, flags in (
            ("wrong.toml:2: unknown name 'lissen'", "baton-center --config wrong.toml"),
            ("--peers", "baton-center --data x --name c9 --peers c1=h1:1,c2=h2:1,c3=h3:1"),
            ("not loopback", "baton-center --data x --listen 0.0.0.0:1"),
            ("port 1 is given twice", "baton-center --data x --listen 127.0.0.1:1 --http 127.0.0.1:1"),
            ("port 2 is given twice", "baton-manager --data x --center h1:1 --insecure --http 127.0.0.1:2 --amqp 0.0.0.0:2"),
            *(("port 3 is given twice", f"baton-center --data x --insecure --listen {one}:3 --http {other}:3") for one, other in (
                ("[::]", "127.0.0.1"), ("0.0.0.0", "[::]"), ("[::1]", "[0::1]"), ("[::ffff:127.0.0.1]", "127.0.0.1"),
                ("localhost", socket.getaddrinfo("localhost", 3)[0][4][0].replace("::1", "[::1]")))),
            ("is not a directory", "baton-center --data wrong.toml"),
            ("is not a directory", "baton-center --data wrong.toml/below"),
            ("ca.crt", "baton-center --data x --tls-dir nowhere"),
            ("manager", "baton-center --data x --tls-dir other/h1/manager"),
            ("certificate is for", "baton-manager --config other/h1/manager.toml --name m9"),
            ("16 MiB", "baton-manager --data x --center h1:1 --payload-max 1GiB"),
            ("--advertise", "baton-manager --data x --center h1:1 --advertise 0.0.0.0:1"),
            ("example.org", "baton-manager --data x --center h1:1 --http 127.0.0.1:1 --http-origin example.org")):
        assert words in (said := program(*flags.split(), "--check-config", code=2).stderr), said
    program("baton-center", "--data", "x", "--insecure", "--listen", "0.0.0.0:1", "--http", "[::1]:1", "--check-config")


def test_demand_counts_claimed_tasks_and_ready_ones_unless_the_queue_is_paused(cluster):
    manager, = cluster.managers

    def demand() -> int:
        return json.loads(ask(manager.http, "/api/v1/queues/q")[1])["demand"]
    cluster.produce("q", range(5))
    cluster.baton("produce", "-q", "q", "--delay", "1h", stdin="later")
    post(manager.http, "/queues/q/claims?wait=30&lease=1h", {})
    await_condition(lambda: demand() == 5, PATIENCE, "one is claimed and four are ready")
    cluster.baton("queue", "pause", "q")
    assert demand() == 1


def test_a_manager_without_a_center_is_live_and_ready_for_producers(cluster):
    manager, = cluster.managers
    for daemon in cluster.daemons():
        assert program("baton", "check", "ready", "--http", daemon.http).stderr == ""
    cluster.center.kill()
    await_condition(lambda: ask(manager.http, "/readyz")[0] == 503, PATIENCE, "it misses the center")
    assert "[-]center failed" in program("baton", "check", "ready", "--http", manager.http, code=1).stderr
    program("baton", "check", "live", "--http", manager.http)
    program("baton", "check", "ready", "--http", manager.http, "--exclude", "center, registered")
    assert [ask(manager.http, f"/readyz?{query}")[0] for query in (
        "exclude=center,registered", "exclude=center%2C+registered&verbose", "exclude=center&exclude=registered", "exclude=center,x")] == [
        200, 200, 200, 503]
    cluster.produce("q", ["without a center"])
    assert "refused" in program("baton", "check", "live", "--http", cluster.center.http, code=1).stderr
    assert "not an HTTP port" in program("baton", "check", "live", "--http", manager.address, code=1).stderr
    manager.pause()
    assert "no answer within" in program("baton", "check", "live", "--http", manager.http, "--timeout", "100ms", code=1).stderr
