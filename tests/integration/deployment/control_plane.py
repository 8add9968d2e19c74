"""A real etcd and API server of Kubernetes on loopback. scripts/lib/conda.sh installs them."""
import contextlib
import json
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

from tests.harness.ports import reserved_port
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.operations.operator_tools import program, running

TOKEN = "token"


def kubectl(*words: object, stdin: str = "") -> subprocess.CompletedProcess:
    return subprocess.run([program("kubectl"), *words], input=stdin, capture_output=True, text=True)


def kube(*words: object, stdin: str = "") -> str:
    done = kubectl("-n", "baton", *words, stdin=stdin)
    assert done.returncode == 0, done
    return done.stdout


def controllers(folder: Path, *more: str) -> contextlib.AbstractContextManager:
    """Runs the controllers that StatefulSets need, and `more`, for the API server of this folder."""
    return running([program("kube-controller-manager"), f"--kubeconfig={folder}/config", "--leader-elect=false", "--secure-port=0",
                    "--controllers=" + ",".join(["statefulset", "serviceaccount", "disruption", *more])], folder / "controllers.log")


@contextlib.contextmanager
def api_server(folder: Path) -> Iterator[str]:
    """Yields its address, and points KUBECONFIG at it."""
    etcd, server = map(program, ("etcd", "kube-apiserver"))
    ports = contextlib.ExitStack()
    store, peer, api = (f"127.0.0.1:{ports.enter_context(reserved_port()).getsockname()[1]}" for _ in range(3))
    subprocess.run(["openssl", "genrsa", "-out", folder / "key", "2048"], check=True, capture_output=True)
    (folder / "tokens").write_text(f"{TOKEN},admin,1,system:masters\n")
    (folder / "config").write_text(json.dumps({
        "clusters": [{"name": "test", "cluster": {"server": f"https://{api}", "insecure-skip-tls-verify": True}}],
        "users": [{"name": "test", "user": {"token": TOKEN}}],
        "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}], "current-context": "test"}))
    os.environ.update(KUBECONFIG=f"{folder}/config", KUBECACHEDIR=f"{folder}/cache")
    with (ports,
          running([etcd, f"--data-dir={folder}/etcd", f"--listen-client-urls=http://{store}", f"--advertise-client-urls=http://{store}",
                   f"--listen-peer-urls=http://{peer}"], folder / "etcd.log"),
          running([server, f"--etcd-servers=http://{store}", "--bind-address=127.0.0.1", f"--secure-port={api.split(':')[1]}",
                   "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", f"--cert-dir={folder}",
                   f"--token-auth-file={folder}/tokens", f"--service-account-key-file={folder}/key",
                   f"--service-account-signing-key-file={folder}/key", "--service-account-issuer=baton",
                   "--service-cluster-ip-range=10.96.0.0/16"], folder / "server.log")):
        await_condition(lambda: kubectl("get", "--raw=/readyz").returncode == 0, 2 * PATIENCE, "the API server is ready")
        yield api
