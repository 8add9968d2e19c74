#!/usr/bin/python3
"""Compose and a real API server of Kubernetes accept the files of deploy. scripts/lib/container_tools.sh installs them."""
import os
import socket
import subprocess
import sys
from pathlib import Path

import yaml

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "centers"))
from centers import Centers, run
from operator_tools import DEPLOY, PATIENCE, expect, program, running
from trio import BIN, await_condition

os.environ["PATH"] += f":{os.environ.get('XDG_CACHE_HOME') or Path.home() / '.cache'}/baton/container-tools/bin"


def compose_takes_its_file() -> None:
    done = subprocess.run([program("docker-compose"), "-f", DEPLOY / "compose.yaml", "config"], capture_output=True, text=True)
    expect((done.returncode, done.stderr), (0, ""))
    for service in yaml.safe_load(done.stdout)["services"].values():
        assert all(Path(one["source"]).exists() for one in service["volumes"] if one["type"] == "bind")
        assert "build" not in service or Path(os.path.normpath(Path(service["build"]["context"], service["build"]["dockerfile"]))).exists()


def an_api_server_takes_the_manifests_and_the_secrets() -> None:
    kubectl, etcd, server = map(program, ("kubectl", "etcd", "kube-apiserver"))
    with Centers(1, 0, start=False) as scratch:
        folder = scratch.folder
        store, peer, api = (f"127.0.0.1:{free_port()}" for _ in range(3))
        subprocess.run(["openssl", "genrsa", "-out", folder / "key", "2048"], check=True, capture_output=True)
        (folder / "tokens").write_text("token,admin,1,system:masters\n")

        def ask(*words: object, stdin: str = "") -> subprocess.CompletedProcess:
            return subprocess.run([kubectl, f"--server=https://{api}", "--insecure-skip-tls-verify", "--token=token",
                                   "--kubeconfig=/dev/null", f"--cache-dir={folder}/cache", *words],
                                  input=stdin, capture_output=True, text=True)

        def complaints(objects: list[dict]) -> str:
            done = ask("apply", "--dry-run=server", "--validate=strict", "--warnings-as-errors", "-f", "-",
                       stdin=yaml.safe_dump_all(objects))
            expect(bool(done.returncode), bool(done.stderr))
            return done.stderr
        with (running([etcd, f"--data-dir={folder}/etcd", f"--listen-client-urls=http://{store}", f"--advertise-client-urls=http://{store}",
                       f"--listen-peer-urls=http://{peer}"], folder / "etcd.log"),
              running([server, f"--etcd-servers=http://{store}", "--bind-address=127.0.0.1", f"--secure-port={api.split(':')[1]}",
                       "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", f"--cert-dir={folder}",
                       f"--token-auth-file={folder}/tokens", f"--service-account-key-file={folder}/key",
                       f"--service-account-signing-key-file={folder}/key", "--service-account-issuer=baton",
                       "--service-cluster-ip-range=10.96.0.0/16"], folder / "server.log")):
            await_condition(lambda: ask("get", "--raw=/readyz").returncode == 0, 2 * PATIENCE, "the API server is ready")
            expect(ask("apply", "-f", DEPLOY / "kubernetes/cluster/namespace.yaml").stderr, "")
            subprocess.run([BIN / "baton", "cert", "init", "--kubernetes", "baton", "--out", folder / "certs"],
                           check=True, capture_output=True)
            text = ask("kustomize", DEPLOY / "kubernetes").stdout + (folder / "certs/secrets.yaml").read_text()
            objects = [one for one in yaml.safe_load_all(text) if "keda" not in one["apiVersion"]]  # kubernetes_test.py reads those.
            expect(complaints(objects), "")
            check_selectors(objects)

            # The server does find mistakes.
            for words, right, wrong in (("unknown field", "readinessProbe:", "readynessProbe:"),
                                        ("PodSecurity", "runAsNonRoot: true", "runAsNonRoot: false")):
                assert words in complaints(list(yaml.safe_load_all(yaml.safe_dump_all(objects).replace(right, wrong))))


def free_port() -> int:
    """These programs cannot share a port with a socket that holds it."""
    with socket.create_server(("127.0.0.1", 0)) as probe:
        return probe.getsockname()[1]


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


run([compose_takes_its_file, an_api_server_takes_the_manifests_and_the_secrets])
