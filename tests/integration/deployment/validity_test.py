"""Compose and a real API server of Kubernetes accept the files of deploy. scripts/lib/conda.sh installs them."""
import os
import re
import subprocess
from pathlib import Path

import pytest

from tests.harness.paths import BIN
from tests.integration.deployment.control_plane import api_server, kubectl
from tests.integration.operations.operator_tools import DEPLOY, program

yaml = pytest.importorskip("yaml")
pytestmark = pytest.mark.slow


def test_compose_takes_its_file():
    done = subprocess.run([program("docker-compose"), "-f", DEPLOY / "compose.yaml", "config"], capture_output=True, text=True)
    assert (done.returncode, done.stderr) == (0, "")
    for service in yaml.safe_load(done.stdout)["services"].values():
        assert all(Path(one["source"]).exists() for one in service["volumes"] if one["type"] == "bind")
        assert "build" not in service or Path(os.path.normpath(Path(service["build"]["context"], service["build"]["dockerfile"]))).exists()


def test_a_center_requests_at_least_its_default_memory_max():
    centers, = (one for one in yaml.safe_load_all((DEPLOY / "kubernetes/cluster/centers.yaml").read_text()) if one["kind"] == "StatefulSet")
    resources = centers["spec"]["template"]["spec"]["containers"][0]["resources"]
    sizes = resources["requests"]["memory"], resources["limits"]["memory"]
    request, limit = (int(size[:-2]) * {"Mi": 1, "Gi": 1024}[size[-2:]] for size in sizes)
    assert limit / 3 <= request <= limit


def test_an_api_server_takes_the_manifests_and_the_secrets(tmp_path):
    def complaints(objects: list[dict]) -> str:
        done = kubectl("apply", "--dry-run=server", "--validate=strict", "--warnings-as-errors", "-f", "-",
                       stdin=yaml.safe_dump_all(objects))
        assert bool(done.returncode) == bool(done.stderr)
        return done.stderr
    with api_server(tmp_path):
        assert kubectl("apply", "-f", DEPLOY / "kubernetes/cluster/namespace.yaml").stderr == ""
        subprocess.run([BIN / "baton", "cert", "init", "--kubernetes", "baton", "--out", tmp_path / "certs"],
                       check=True, capture_output=True)
        text = kubectl("kustomize", DEPLOY / "kubernetes").stdout + (tmp_path / "certs/secrets.yaml").read_text()
        objects = [one for one in yaml.safe_load_all(text) if "keda" not in one["apiVersion"]]  # kubernetes_test.py reads those.
        assert complaints(objects) == ""
        check_selectors(objects)

        # The server does find mistakes.
        for words, right, wrong in (("unknown field", "readinessProbe:", "readynessProbe:"),
                                    ("PodSecurity", "runAsNonRoot: true", "runAsNonRoot: false")):
            assert words in complaints(list(yaml.safe_load_all(yaml.safe_dump_all(objects).replace(right, wrong))))


def test_a_server_side_apply_leaves_rolling_updates_after_the_patch_of_the_docs(tmp_path):
    with api_server(tmp_path):
        text = kubectl("kustomize", DEPLOY / "kubernetes/cluster").stdout
        earlier = list(yaml.safe_load_all(text))
        assert [one["spec"].pop("updateStrategy")["type"] for one in earlier if one["kind"] == "StatefulSet"] == ["OnDelete"] * 2
        assert kubectl("apply", "--server-side", "-f", "-", stdin=yaml.safe_dump_all(earlier)).stderr == ""
        page = (DEPLOY.parent / "docs/guides/upgrading.md").read_text()
        subprocess.check_output(re.search("kubectl -n baton patch [^']*'.*'", page)[0], shell=True)
        assert kubectl("apply", "--server-side", "-f", "-", stdin=text).stderr == ""


def check_selectors(objects: list[dict]) -> None:
    """The server does not look at what a service, a budget or a policy selects."""
    templates = [one["spec"]["template"] for one in objects if one["kind"] == "StatefulSet"]
    for one in objects:
        if one["kind"] in ("Service", "PodDisruptionBudget", "NetworkPolicy"):
            selector = one["spec"].get("selector") or one["spec"]["podSelector"]
            pod, = (pod for pod in templates if pod["metadata"]["labels"] == selector.get("matchLabels", selector))
            ports = {port["name"]: port["containerPort"] for port in pod["spec"]["containers"][0]["ports"]}
            assert all(ports[port["name"]] == port["port"] for port in one["spec"].get("ports", ())), one
            assert all(port["port"] in ports for rule in one["spec"].get("ingress", ()) for port in rule["ports"]), one
