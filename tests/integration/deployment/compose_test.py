"""The image is complete, and the services of compose.yaml work from it. The cases build on each other."""
import functools
import json
import os
import shutil
import subprocess
import threading
import time
from pathlib import Path

import pytest

from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.deployment.engine import (Container, await_all_well, buildah, check_moves, folder, images, request, start_engine,
                                                 stop_at_once, tls_of, unpacked, volume)
from tests.integration.deployment.rig_reader import ALL_SHARDS_OK, RigReader, Workstation, forwarded
from tests.integration.operations.operator_tools import DEPLOY, program

pika = pytest.importorskip("pika")
yaml = pytest.importorskip("yaml")
pytestmark = pytest.mark.rig
SERVICES = yaml.safe_load((DEPLOY / "compose.yaml").read_text())["services"]
CENTERS, MANAGERS = ("c1", "c2", "c3"), ("m1", "m2", "m3")
started: set[str] = set()


@pytest.fixture(scope="module", autouse=True)
def containers():
    start_engine()


def mount_of(entry: str | dict) -> tuple[Path, str, bool]:
    if isinstance(entry, dict):
        return volume(entry["source"]) / entry["volume"]["subpath"], entry["target"], not entry["read_only"]
    source, target, *mode = entry.split(":")
    return DEPLOY / source if source.startswith(".") else volume(source), target, mode != ["ro"]


@functools.cache
def container(name: str) -> Container:
    service = SERVICES[name]
    image = service.get("image") or ("baton-agent" if service["build"]["dockerfile"].endswith(".agent") else "baton")
    mounts = [*map(mount_of, service["volumes"]), *((volume(f"{name}-tmp"), target, True) for target in service.get("tmpfs", ()))]
    if "image" in service:
        program(service["entrypoint"][0])
        volume(name).chmod(0o777)  # The image has it for its own user.
    return Container(name, image, service.get("entrypoint") or service["command"], mounts, service.get("environment", {}))


def await_healthy(name: str) -> None:
    kind, *command = SERVICES[name]["healthcheck"]["test"]
    assert kind == "CMD"
    command = ["curl", "-sf", command[-1]] if command[0] == "wget" else command
    await_condition(lambda: container(name).run(*command, code=None).returncode == 0, PATIENCE, f"{name} is healthy")


def up(*names: str) -> None:
    for name in names:
        if name in started:
            continue
        needs = SERVICES[name]["depends_on"]
        up(*needs)
        for other, need in needs.items():
            if need["condition"] == "service_completed_successfully":
                container(other).await_exit(0)
        container(name).start()
        started.add(name)


def grace_of(name: str) -> int:
    return int(SERVICES[name].get("stop_grace_period", "10s").removesuffix("s"))


def published(port: int, name: str = "proxy") -> tuple[str, int]:
    inner, = (int(entry.split(":")[2]) for entry in SERVICES[name]["ports"] if entry.startswith(f"127.0.0.1:{port}:"))
    return container(name).machine.address, inner


def as_admin(path: str, body: object = None, **headers: str) -> tuple[int, str]:
    return request(*published(8000), f"/api/v1{path}", body, tls_of(volume("certs") / "certs/admin"), **headers)


def test_the_image_runs_as_its_user_and_has_what_ldd_does_not_show():
    root, config = unpacked("baton")
    assert (config["User"], list(config["Volumes"]), os.stat(f"{root}/data").st_uid) == ("10001:10001", ["/data"], 10001)
    for file in ("usr/share/zoneinfo/Europe/Berlin", "opt/baton/lib/libpq.so.5", "opt/baton/lib/libcurl.so.4",
                 "etc/ssl/certs/ca-certificates.crt"):
        assert Path(root, file).stat().st_size, file
    buildah("run", "--isolation", "chroot", images()["baton"], "--", "baton-center", "--data", "/data", "--check-config")
    print(f"baton.tar has {(folder('image') / 'baton.tar').stat().st_size / 1e6:.0f} MB")


def test_baton_dev_runs_in_the_image_with_a_larger_payload_limit():
    dev = Container("dev", "baton", ["baton", "dev", "--managers", "1", "--payload-max", "3MiB"], [(volume("dev"), "/data", True)], {})
    dev.start()
    await_condition(lambda: "Baton runs" in dev.said() or not dev.alive(), PATIENCE, "it has started")
    assert dev.alive(), dev.said()
    dev.run("baton", "produce", "-q", "large", stdin="x" * (3 << 20))
    assert "16MiB" in dev.run("baton", "dev", "--payload-max", "17MiB", code=2).stderr
    stop_at_once({dev: PATIENCE})
    assert os.listdir(volume("dev")) == ["lost+found"]


def test_every_service_is_confined_and_publishes_on_loopback():
    for name, service in SERVICES.items():
        assert service["read_only"] and all(entry.startswith("127.0.0.1:") for entry in service.get("ports", ())), name
        assert (name, "healthcheck" in service) == (name, service["restart"] == "unless-stopped")


def test_up_gives_a_cluster_behind_the_proxy():
    up("certs")
    container("certs").await_exit(0)
    began = time.monotonic()
    up(*CENTERS, *MANAGERS, "proxy")
    await_condition(lambda: as_admin("/tasks", {"queue": "first", "payload": "x"})[0] == 201, PATIENCE, "a task is taken")
    print(f"from the start of the six daemons to the first task: {time.monotonic() - began:.1f} s")
    up(*SERVICES)
    for name in SERVICES.keys() - {"certs", "admin"}:
        await_healthy(name)
    assert json.loads(as_admin("/tasks", {"taskType": "SHELL", "payload": "echo hi | tr a-z A-Z"}, Prefer="wait=50")[1])["result"] == "HI\n"
    admin = container("admin")
    admin.run("baton", "produce", "-q", "doors", "--manager", f"proxy:{published(7100)[1]}", stdin="by frames")
    host, port = published(5671)
    with pika.BlockingConnection(pika.ConnectionParameters(host, port, credentials=pika.credentials.ExternalCredentials(), ssl_options=(
            pika.SSLOptions(tls_of(volume("certs") / "certs/admin"), "localhost")))) as connection:
        assert connection.channel().basic_get("doors", auto_ack=True)[2] == b"by frames"
    assert request(*published(8000), "/api/v1/queues")[0] == 401
    archiver = Container("archiver", "baton", [], admin.mounts, admin.variables)
    assert "port 2 failed" in (said := archiver.run("baton", "archive", "--postgres", "host=127.0.0.1 port=2", "--once", "--timeout", "1s",
                                                    code=None).stderr), said  # That is libpq speaking.
    await_condition(lambda: '"6"' in request(*published(9090, "prometheus"), "/api/v1/query?query=sum(up)")[1], PATIENCE, "six are scraped")
    assert "BatonQueueFailing" in request(*published(9090, "prometheus"), "/api/v1/rules")[1]


@pytest.mark.slow
def test_no_request_fails_during_a_rolling_restart():
    answers, over = [], threading.Event()

    def produce() -> None:
        while not over.wait(0.01):
            answers.append(as_admin("/tasks", {"queue": "rolling", "payload": "x"}))
    await_all_well(container("admin"))
    (producer := threading.Thread(target=produce)).start()
    try:
        for name in CENTERS + MANAGERS:
            stop_at_once({container(name): grace_of(name)})
            container(name).start()
            await_healthy(name)
    finally:
        over.set()
        producer.join()
    assert [answer for answer in answers if answer[0] != 201] == []
    await_condition(lambda: json.loads(as_admin("/queues/rolling")[1])["created"] == len(answers), PATIENCE, "each is there once")
    print(f"rolling restart: 0 of {len(answers):,} requests failed")


@pytest.mark.slow
def test_new_addresses_are_followed():
    check_moves(container("admin"), list(map(container, CENTERS)), list(map(container, MANAGERS)))
    for other in MANAGERS[1:]:
        container(other).machine.run("ip", "link", "set", "eth0", "down")
    await_condition(lambda: as_admin("/info")[0] == 200, PATIENCE, "the proxy has found the first")
    for other in MANAGERS[1:]:
        container(other).machine.run("ip", "link", "set", "eth0", "up")
    await_all_well(container("admin"))


@pytest.mark.slow
def test_all_can_stop_at_once_and_come_back_in_any_order():
    task = container("admin").run("baton", "produce", "-q", "kept", stdin="kept").stdout.strip()
    ours = [name for name in SERVICES if container(name).alive()]
    stop_at_once({container(name): grace_of(name) for name in ours})
    for name in reversed(ours):
        container(name).start()
    assert json.loads(container("admin").run("baton", "consume", "-q", "kept", "-n", 1, "--wait", "1m", "-o", "jsonl").stdout)["id"] == task
    for name in ("certs", "admin"):  # A second `up` runs them again.
        container(name).start()
        container(name).await_exit(0)
    await_healthy("proxy")
    assert json.loads(as_admin("/tasks", {"taskType": "SHELL", "payload": "echo again"}, Prefer="wait=50")[1])["result"] == "again\n"


def stop(*names: str) -> None:
    stop_at_once({container(name): grace_of(name) for name in names if container(name).alive()})
    started.difference_update(names)


def docker(command: str) -> str | None:
    """Stands in for the manual's `docker` commands. With --help, the real Compose parses the flags and needs no engine."""
    pipe, found, rest = command.partition("docker ")
    if not found:
        return None
    noun, verb, *words = rest.split()
    if noun == "compose":
        subprocess.check_output([program("docker-compose"), verb, "--help", *words],
                                env={"HOME": folder("home"), "DOCKER_HOST": f"unix://{folder('home')}/no-engine"})
    match noun, verb, *words:
        case "compose", "up", "-d":
            started.difference_update(("certs", "admin"))
            up(*SERVICES)
            container("admin").await_exit(0)
        case "compose", "up", "-d", "--no-deps", *_, name:
            stop(name)
            up(name)
            await_healthy(name)
        case ("compose", "run", "--rm", "--no-deps", "-T", name, *line) | ("compose", "run", "--rm", "--no-deps", name, *line):
            return container(name).run(*line, stdin=subprocess.getoutput(pipe.rstrip("| "))).stdout
        case "compose", "cp", source, target:
            name, path = source.split(":/data/")
            shutil.copytree(volume(name) / path, folder("home") / target.removeprefix("~/"))
        case "compose", "logs", *_, name:
            return container(name).said()
        case "compose", "stop" | "down", *names:
            stop(*names or SERVICES)
        case "volume", "rm", name:
            shutil.rmtree(volume(name := name.removeprefix("baton_")))
            volume(name)
        case _:
            assert verb in ("build", "rm"), f"the stand-in lacks {command}"
    return ""


@pytest.mark.slow
def test_the_commands_of_the_manual_work():
    stop(*SERVICES)
    with (Workstation(docker) as workstation, forwarded({7100: published(7100)}), RigReader("docs/guides/compose.md", workstation) as guide,
          RigReader("docs/reference/deployment.md", workstation) as reference):
        guide.follow("Start the cluster", "Connect from the host", "Upgrade")
        reference.leave_to("deployment/kubectl_test.py", "Under Kubernetes", blocks=6)
        *repairs, restart = reference.section("Under Compose")
        assert "clean" in (printed := "".join(map(reference.type, repairs))), printed
        await_condition(lambda: workstation.attempt("baton manager remove m2")[0] == 0, PATIENCE, "it is removed")
        reference.type(restart)
        await_condition(lambda: workstation.attempt(ALL_SHARDS_OK)[0] == 0, PATIENCE, "the new manager has its copies")
        guide.follow("Stop the cluster")
