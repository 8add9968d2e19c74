"""Kubernetes' real controllers take real daemons from the newest release's manifests and image to today's, under load.

`scripts/dev rehearse rollout` gives this file to pytest, and sets BATON_OLD_BIN and BATON_OLD_COMMIT. The cases build on each other.
"""
import json
import os
import random
import shutil
import subprocess
from pathlib import Path

import pytest

from tests.harness.paths import BIN
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.deployment.clients import at_work, await_copies, external_cluster
from tests.integration.deployment.control_plane import api_server, controllers, kube
from tests.integration.deployment.engine import addresses, build_images, folder, images, request, start_engine, tls_of
from tests.integration.deployment.kubelet import Kubelet
from tests.integration.deployment.pods import DOMAIN, SEARCH, SPACE
from tests.integration.operations.operator_tools import DEPLOY, running

pytestmark = [pytest.mark.rig, pytest.mark.timeout(900)]
OLD = Path(os.environ["BATON_OLD_BIN"])
FIRST_PODS = ("baton-center-0", "baton-manager-0")


@pytest.fixture(scope="module")
def kubelet():
    images()["baton:old"] = build_images(OLD)["baton"]
    start_engine(SEARCH)
    with api_server(folder("api")) as api, controllers(folder("api")), Kubelet(api).running() as kubelet:
        subprocess.run(["mount", "--bind", folder("etc") / "resolv.conf", "/etc/resolv.conf"], check=True)  # Only the rig sees this.
        yield kubelet


@pytest.fixture
def clients():
    with external_cluster(f"baton-manager.{SPACE}.svc:7101") as cluster:
        yield cluster


def apply_secrets(programs: Path, *verb: str) -> None:
    subprocess.run([programs / "baton", "cert", *verb, "--out", folder("certs")], check=True, capture_output=True)
    kube("apply", "-f", folder("certs") / "secrets.yaml")


def await_ready(kubelet: Kubelet, count: int) -> None:
    await_condition(lambda: len(kubelet.ready) == count, PATIENCE, f"{count} pods are ready")


def post_a_task() -> str:
    """Asks any pod of the service `baton`, and does not try again."""
    status, text = request(random.choice(addresses[f"baton.{DOMAIN}"]), 8080, "/api/v1/tasks", {"queue": "single", "payload": "x"},
                           tls_of(folder("admin")), "baton")
    return "" if status == 201 else f"{status} {text}"


def test_the_release_founds_a_cluster(kubelet, clients):
    files = subprocess.check_output(["git", "archive", f"{os.environ['BATON_OLD_COMMIT']}:deploy/kubernetes/cluster"], cwd=DEPLOY.parent)
    subprocess.run(["tar", "-x", "-C", folder("old")], input=files, check=True)
    kube("apply", "-f", folder("old") / "namespace.yaml")
    apply_secrets(OLD, "init", "--kubernetes", SPACE)
    os.environ["BATON_TLS_DIR"] = str(shutil.copytree(folder("certs/admin"), folder("admin"), dirs_exist_ok=True))
    kube("apply", "-f", "-", stdin=kube("kustomize", folder("old")).replace("image: baton", "image: baton:old"))
    await_ready(kubelet, 6)
    await_copies(clients)


def test_an_upgrade_stops_no_second_pod_and_fails_no_request(kubelet, clients):
    kubelet.broken.update(FIRST_PODS)
    await_ready(kubelet, 4)
    with at_work(clients, post_a_task):
        apply_secrets(BIN, "renew")
        kube("apply", "-k", DEPLOY / "kubernetes/cluster")
        kube("patch", "statefulsets", "baton-center", "baton-manager", "-p", '{"spec": {"minReadySeconds": 4}}')  # It saves half a minute.
        with running([DEPLOY / "kubernetes/upgrade.sh"], folder("logs") / "upgrade.log") as script:
            for name in FIRST_PODS:
                kind = name.removesuffix("-0")
                await_condition(lambda: f"waiting for {name}" in script.said(), 2 * PATIENCE, f"it waits for {name}")
                # The others serve. Meanwhile a script or controller that did not wait would stop one of them.
                assert [post_a_task() for _ in range(50)] == [""] * 50
                assert [stop for stop in kubelet.stops if stop[0].startswith(kind)] == []
                kubelet.broken.remove(name)
            script.await_exit(0, 2 * PATIENCE)
            print(script.said(), end="")
        assert [others for _, others in kubelet.stops] == [2] * 4
        assert [pod.image for pod in kubelet.ready.values()] == ["baton"] * 6
        clients.baton("center", "finalize", "--yes")


def test_the_cluster_comes_back_after_all_pods_have_stopped(kubelet, clients):
    tasks = clients.produce("kept", ["x"], managers="baton-manager:7101")

    def uids() -> set[str]:
        return set(kube("get", "pods", "-o", "jsonpath={.items[*].metadata.uid}").split())
    old = uids()
    kube("delete", "pods", "--all", "--wait=false")  # kubectl's own wait can hang when new pods get the same names.
    await_condition(lambda: not old & uids(), PATIENCE, "all old pods have ended")
    await_ready(kubelet, 6)
    assert [row["id"] for row in clients.consume("kept", 1)] == tasks


def test_todays_manifests_found_a_cluster(kubelet, clients):
    kube("delete", "statefulsets", "--all")
    kube("delete", "pods", "--all")
    assert json.loads(kube("get", "pods", "-o", "json"))["items"] == []
    shutil.rmtree(folder("volumes"))
    kube("apply", "-k", DEPLOY / "kubernetes/cluster")
    await_ready(kubelet, 6)
    assert (post_a_task(), clients.queue("kept")) == ("", None)
