"""What a kubelet makes of a pod's spec, on the containers of engine.py."""
import os
import re
import tempfile
from pathlib import Path

from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.deployment.engine import Container, folder, request, volume

SPACE = "baton"
DOMAIN = f"{SPACE}.svc.cluster.local"
SEARCH = f"{DOMAIN} svc.cluster.local cluster.local"
Secrets = dict[str, dict[str, bytes]]


def files_of(secret: dict, secrets: Secrets, group: int = 0) -> Path:
    """As the kubelet writes them: they belong to root and to the pod's fsGroup."""
    (place := Path(tempfile.mkdtemp(dir=folder("secrets")))).chmod(0o755)
    data = secrets[secret["secretName"]]
    for item in secret.get("items") or [{"key": key, "path": key} for key in data]:
        (file := place / item["path"]).parent.mkdir(exist_ok=True)
        file.write_bytes(data[item["key"]])
        file.chmod(secret["defaultMode"])
        os.chown(file, 0, group)
    return place


class Pod(Container):
    """`life` tells apart the pods that have had one name. They share their volumes."""

    def __init__(self, name: str, pod: dict, secrets: Secrets, life: str = "") -> None:
        self.spec, = pod["containers"]
        self.grace = pod.get("terminationGracePeriodSeconds", 30)
        variables: dict[str, str] = {}

        def filled(text: str) -> str:
            return re.sub(r"\$\((\w+)\)", lambda found: variables[found[1]], text)
        for entry in self.spec.get("env", ()):
            variables[entry["name"]] = filled(entry["value"]) if "value" in entry else {
                "metadata.name": name, "metadata.namespace": SPACE}[entry["valueFrom"]["fieldRef"]["fieldPath"]]
        given = {one["name"]: files_of(one["secret"], secrets, pod["securityContext"]["fsGroup"])
                 for one in pod["volumes"] if "secret" in one}
        given |= {one["name"]: volume(claim["claimName"]) for one in pod["volumes"] if (claim := one.get("persistentVolumeClaim"))}
        mounts = [(given.get(one["name"]) or volume(f"{name}-{one['name']}"), one["mountPath"], not one.get("readOnly"))
                  for one in self.spec["volumeMounts"]]
        super().__init__(name + life, self.spec["image"], list(map(filled, self.spec["command"])), mounts,
                         {**variables, "BATON_CENTER_PORT": "tcp://10.0.0.1:10000"}, f"{name}.{pod.get('subdomain', 'none')}.{DOMAIN}")

    def passes(self, probe: str) -> bool:
        get = self.spec[f"{probe}Probe"]["httpGet"]
        port, = (one["containerPort"] for one in self.spec["ports"] if one["name"] == get["port"])
        return request(self.machine.address, port, get["path"], name=self.machine.address)[0] == 200

    def await_ready(self) -> None:
        await_condition(lambda: all(map(self.passes, ("startup", "liveness", "readiness"))), PATIENCE, f"{self.name} is ready")
