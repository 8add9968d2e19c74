#!/usr/bin/python3
"""The pods of deploy/kubernetes work from the image, with the Secrets of `baton cert init --kubernetes`."""
import base64
import functools
import json
import os
import re
import signal
import subprocess
import sys
import tempfile
from pathlib import Path
from urllib.parse import urlsplit

import yaml

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / folder) for folder in ("centers", "copies")]
from namespaces import enter_rig
from centers import run
from engine import Container, addresses, await_all_well, check_moves, engine, folder, request, stop_at_once, tls_of, volume
from operator_tools import DEPLOY, PATIENCE, expect
from trio import BIN, await_condition

SPACE = "baton"
OBJECTS = {(one["kind"], one["metadata"]["name"]): one for file in (DEPLOY / "kubernetes").glob("*/*.yaml")
           for one in yaml.safe_load_all(file.read_text()) if "metadata" in one}
DOMAIN = f"{SPACE}.svc.cluster.local"


def cert(*words: str) -> dict[str, dict[str, bytes]]:
    """Returns the Secrets."""
    subprocess.run([BIN / "baton", "cert", *words, "--out", folder("certs")], check=True, capture_output=True)
    file = folder("certs") / "secrets.yaml"
    expect(file.stat().st_mode & 0o777, 0o600)
    return {one["metadata"]["name"]: {key: base64.b64decode(value) for key, value in one["data"].items()}
            for one in yaml.safe_load_all(file.read_text()) if one["metadata"]["namespace"] == SPACE}


@functools.cache
def secrets() -> dict[str, dict[str, bytes]]:
    """Follows the command in kustomization.yaml."""
    return cert(*re.search(r"baton cert (.*) --out", (DEPLOY / "kubernetes/kustomization.yaml").read_text())[1].split())


def files_of(secret: dict, group: int) -> Path:
    """As the kubelet writes them: they belong to root and to the pod's fsGroup."""
    (place := Path(tempfile.mkdtemp(dir=folder("secrets")))).chmod(0o755)
    data = secrets()[secret["secretName"]]
    for item in secret.get("items") or [{"key": key, "path": key} for key in data]:
        (file := place / item["path"]).parent.mkdir(exist_ok=True)
        file.write_bytes(data[item["key"]])
        file.chmod(secret["defaultMode"])
        os.chown(file, 0, group)
    return place


class Pod(Container):
    def __init__(self, kind: str, owner: str, name: str) -> None:
        spec = OBJECTS[kind, owner]["spec"]
        pod = spec["template"]["spec"]
        self.spec, = pod["containers"]
        self.grace = pod.get("terminationGracePeriodSeconds", 30)
        variables: dict[str, str] = {}

        def filled(text: str) -> str:
            return re.sub(r"\$\((\w+)\)", lambda found: variables[found[1]], text)
        for entry in self.spec["env"]:
            variables[entry["name"]] = filled(entry["value"]) if "value" in entry else {
                "metadata.name": name, "metadata.namespace": SPACE}[entry["valueFrom"]["fieldRef"]["fieldPath"]]
        given = {one["name"]: files_of(one["secret"], pod["securityContext"]["fsGroup"]) for one in pod["volumes"] if "secret" in one}
        mounts = [(given.get(one["name"]) or volume(f"{name}-{one['name']}"), one["mountPath"], not one.get("readOnly"))
                  for one in self.spec["volumeMounts"]]
        super().__init__(name, self.spec["image"], list(map(filled, self.spec["command"])), mounts,
                         {**variables, "BATON_CENTER_PORT": "tcp://10.0.0.1:10000"}, f"{name}.{spec.get('serviceName', 'none')}.{DOMAIN}")

    def passes(self, probe: str) -> bool:
        get = self.spec[f"{probe}Probe"]["httpGet"]
        port, = (one["containerPort"] for one in self.spec["ports"] if one["name"] == get["port"])
        return request(self.machine.address, port, get["path"], name=self.machine.address)[0] == 200

    def await_ready(self) -> None:
        await_condition(lambda: all(map(self.passes, ("startup", "liveness", "readiness"))), PATIENCE, f"{self.name} is ready")


@functools.cache
def pods(owner: str) -> list[Pod]:
    return [Pod("StatefulSet", owner, f"{owner}-{number}") for number in range(OBJECTS["StatefulSet", owner]["spec"]["replicas"])]


@functools.cache
def job() -> Pod:
    return Pod("Job", "baton-users", "baton-users")


def fill_service() -> None:
    addresses[f"baton.{DOMAIN}"] = [pod.machine.address for pod in pods("baton-manager") if pod.passes("readiness")]
    addresses[f"baton-manager.{DOMAIN}"] = [pod.machine.address for pod in pods("baton-manager")]


def demand() -> int:
    """Asks as KEDA does."""
    rule = OBJECTS["ScaledObject", "baton-worker"]["spec"]["triggers"][0]
    files = Path(tempfile.mkdtemp(dir=folder("secrets")))
    for one in OBJECTS["TriggerAuthentication", rule["authenticationRef"]["name"]]["spec"]["secretTargetRef"]:
        (files / {"ca": "ca.crt", "cert": "tls.crt", "key": "tls.key"}[one["parameter"]]).write_bytes(secrets()[one["name"]][one["key"]])
    url = urlsplit(rule["metadata"]["url"])
    status, text = request(addresses[f"{url.hostname}.cluster.local"][0], url.port, url.path, tls=tls_of(files), name=url.hostname)
    expect(status, 200)
    return json.loads(text)[rule["metadata"]["valueLocation"]]


def each_role_has_a_secret_and_none_has_the_authority() -> None:
    expect(set(secrets()), {"baton-center", "baton-manager", "baton-user-admin", "baton-user-worker", "baton-user-keda"})
    keys = [value for data in secrets().values() for key, value in data.items() if key.endswith(".key")]
    assert len(set(keys)) == 9 and (folder("certs") / "authority/ca.key").read_bytes() not in keys
    for role in ("baton-center", "baton-manager"):
        assert all(key.startswith(role) for key in secrets()[role])
        expect([one["secret"]["secretName"] for one in OBJECTS["StatefulSet", role]["spec"]["template"]["spec"]["volumes"]], [role])
    assert "baton-user-shop" in cert("add", "--user", "shop")
    assert cert("renew")["baton-center"].items() != secrets()["baton-center"].items()


def the_pods_become_ready_and_the_job_can_be_repeated() -> None:
    for pod in pods("baton-manager"):  # The centers' names are not there yet.
        pod.start()
        await_condition(lambda: pod.passes("startup"), PATIENCE, "it listens")
    for pod in pods("baton-center"):
        pod.start()
    for pod in pods("baton-center") + pods("baton-manager"):
        pod.await_ready()
    fill_service()
    for _ in range(2):
        job().start()
        job().await_exit(0)


def every_usual_name_of_a_service_passes_tls_and_http() -> None:
    tls = tls_of(files_of({"secretName": "baton-user-admin", "defaultMode": 0o400}, 0))
    for role, port, path, *more in (("baton-center", 8180, "/metrics"), ("baton-manager", 8080, "/api/v1/queues", "baton")):
        pod = pods(role)[1]
        for name in (role, f"{pod.name}.{role}", *more):
            for rest in ("", f".{SPACE}", f".{SPACE}.svc", f".{DOMAIN}"):
                status, text = request(pod.machine.address, port, path, tls=tls, name=name + rest)
                assert status == 200, (name + rest, text)


def a_busy_consumer_counts_and_drains_when_it_is_removed() -> None:
    expect(demand(), 0)
    script = "echo begun; until [ -e /data/go ]; do sleep 0.1; done"
    task = job().run("baton", "produce", "-q", "default", "--type", "SHELL", stdin=script).stdout.strip()
    await_condition(lambda: demand() == 1, PATIENCE, "the task is counted")
    (worker := Pod("Deployment", "baton-worker", "baton-worker-x")).start()
    await_condition(lambda: "begun" in job().run("baton", "task", "logs", task, code=None).stdout, PATIENCE, "it runs")
    expect(demand(), 1)
    worker.send(signal.SIGTERM)
    await_condition(lambda: "draining" in job().run("baton", "agent", "ls").stdout, PATIENCE, "it drains")
    (volume("baton-worker-x-data") / "go").touch()
    worker.await_exit(0, worker.grace)
    shown = json.loads(job().run("baton", "task", "show", task, "-o", "json").stdout)
    expect((shown["state"], shown["attempt"], demand()), ("done", 1, 0))


def new_addresses_are_followed() -> None:
    addresses[f"baton.{DOMAIN}"] = [pods("baton-manager")[2].machine.address]
    check_moves(job(), pods("baton-center"), pods("baton-manager"))


def managers_stay_in_the_service_without_centers_and_all_can_stop_at_once() -> None:
    for pod in pods("baton-center"):
        pod.kill()
    await_condition(lambda: all(request(pod.machine.address, 8080, "/readyz")[0] == 503 for pod in pods("baton-manager")), PATIENCE,
                    "they miss the centers")
    fill_service()
    expect(len(addresses[f"baton.{DOMAIN}"]), 3)
    task = job().run("baton", "produce", "-q", "kept", stdin="kept").stdout.strip()
    for pod in pods("baton-center"):
        pod.start()
    await_all_well(job())
    stop_at_once({pod: pod.grace for pod in pods("baton-center") + pods("baton-manager")})
    for pod in pods("baton-manager") + pods("baton-center"):
        pod.start()
    expect(json.loads(job().run("baton", "consume", "-q", "kept", "-n", 1, "--wait", "1m", "-o", "jsonl").stdout)["id"], task)


enter_rig()
with engine(f"{DOMAIN} svc.cluster.local cluster.local"):
    run([each_role_has_a_secret_and_none_has_the_authority],
        slow=[the_pods_become_ready_and_the_job_can_be_repeated, a_busy_consumer_counts_and_drains_when_it_is_removed,
              every_usual_name_of_a_service_passes_tls_and_http,
              new_addresses_are_followed, managers_stay_in_the_service_without_centers_and_all_can_stop_at_once])
