"""Stands in for scheduler, kubelet and name server: runs the pods of an API server's StatefulSets, and reports their readiness."""
import base64
import contextlib
import http.client
import json
import signal
import ssl
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from tests.harness.waiting import PATIENCE
from tests.integration.deployment.control_plane import TOKEN
from tests.integration.deployment.engine import addresses
from tests.integration.deployment.pods import DOMAIN, SPACE, Pod, Secrets

LOOKS_EVERY = 0.3  # seconds


def is_ready(pod: dict) -> bool:
    return "deletionTimestamp" not in pod["metadata"] and any(
        (one["type"], one["status"]) == ("Ready", "True") for one in pod["status"].get("conditions", ()))


def secrets_in(listed: dict) -> Secrets:
    return {one["metadata"]["name"]: {key: base64.b64decode(value) for key, value in one["data"].items()} for one in listed["items"]}


class Kubelet:
    def __init__(self, api: str) -> None:
        self.broken: set[str] = set()  # Pods of these names are killed, and not started.
        self.ready: dict[str, Pod] = {}  # by name
        self.stops: list[tuple[str, int]] = []  # each running pod that was deleted, and how many others of its kind were ready
        self._pods: dict[str, Pod] = {}  # by uid
        self._stopping: set[Pod] = set()
        self._api = http.client.HTTPSConnection(api, timeout=PATIENCE, context=ssl._create_unverified_context())

    @contextlib.contextmanager
    def running(self) -> Iterator["Kubelet"]:
        over = threading.Event()
        with ThreadPoolExecutor() as pool:
            work = pool.submit(self._work, over)
            try:
                yield self
            finally:
                over.set()
                work.result()

    def _ask(self, method: str, path: str, body: object = None) -> dict:
        self._api.request(method, f"/api/v1/namespaces/{SPACE}/{path}", body and json.dumps(body), {
            "Authorization": f"Bearer {TOKEN}", "Content-Type": f"application/{'merge-patch+' if method == 'PATCH' else ''}json"})
        answer = json.load(response := self._api.getresponse())
        assert response.status in (200, 201, 404, 409), answer
        return answer

    def _work(self, over: threading.Event) -> None:
        while not over.wait(LOOKS_EVERY):
            listed = self._ask("GET", "pods?labelSelector=statefulset.kubernetes.io/pod-name")["items"]
            self.ready = {one["metadata"]["name"]: self._pods[one["metadata"]["uid"]] for one in listed if is_ready(one)}
            for service, pods in (("baton", self.ready), ("baton-manager", self._pods)):
                addresses[f"{service}.{DOMAIN}"] = [pod.machine.address for pod in pods.values() if pod.name.startswith("baton-manager")]
            for one in listed:
                name, uid = one["metadata"]["name"], one["metadata"]["uid"]
                if "deletionTimestamp" in one["metadata"]:
                    self._stop(name, uid)
                else:
                    self._keep(name, uid, one)

    def _keep(self, name: str, uid: str, listed: dict) -> None:
        if uid not in self._pods:
            secrets = secrets_in(self._ask("GET", "secrets"))
            if any(one["secret"]["secretName"] not in secrets for one in listed["spec"]["volumes"] if "secret" in one):
                return
            self._ask("POST", f"pods/{name}/binding", {"metadata": {"name": name}, "target": {"name": "node"}})
            self._pods[uid] = Pod(name, listed["spec"], secrets, f"-{uid[:8]}")
        pod = self._pods[uid]
        if name in self.broken and pod.alive():
            pod.kill()
        elif name not in self.broken and not pod.alive():
            pod.start()
        if (passes := pod.passes("readiness")) != is_ready(listed) or listed["status"]["phase"] != "Running":
            self._ask("PATCH", f"pods/{name}/status", {"status": {"phase": "Running", "conditions": [
                {"type": "Ready", "status": str(passes), "lastTransitionTime": time.strftime("%FT%TZ", time.gmtime())}]}})

    def _stop(self, name: str, uid: str) -> None:
        pod = self._pods.get(uid)
        if not pod or not pod.alive():
            self._pods.pop(uid, None)
            self._ask("DELETE", f"pods/{name}", {"gracePeriodSeconds": 0, "preconditions": {"uid": uid}})
        elif pod not in self._stopping:
            self._stopping.add(pod)
            self.stops.append((name, sum(other[:-1] == name[:-1] for other in self.ready)))
            pod.expect_exit(0)
            pod.send(signal.SIGTERM)
