"""deploy/haproxy.cfg in a real HAProxy: a manager stops under load, and no request fails."""
import contextlib
import json
import subprocess
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest

from tests.harness.rest import ask, ask_on, connect, metrics, post
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.operations.operator_tools import DEPLOY, hang_up_while_waiting, program, running
from tests.integration.operations.proxy import proxy_for


class Load:
    """Creates, claims and completes tasks over keep-alive connections, without retries."""

    def __init__(self, address: str) -> None:
        self.address = address
        self.made: list[str] = []
        self.done: list[str] = []
        self.making = True
        self.stop = threading.Event()

    def run(self) -> None:
        def send(path: str, body: object) -> Any:
            status, text = ask_on(connection, "/api/v1" + path, body)
            assert status in (200, 201), f"{path}: {status} {text}"
            return json.loads(text)

        with contextlib.closing(connect(self.address)) as connection:
            while not self.stop.is_set():
                if self.making:
                    self.made.append(send("/tasks", {"queue": "web", "payload": "x"})["taskId"])
                for claim in send("/queues/web/claims?wait=1&max=2", {})["claims"]:
                    send(f"/tasks/{claim['taskId']}/claims/{claim['token']}/complete", {})
                    self.done.append(claim["taskId"])

    def await_more(self) -> None:
        wanted = len(self.done) + 30
        await_condition(lambda: len(self.done) >= wanted, PATIENCE, "work goes on")


@contextlib.contextmanager
def load_on(address: str) -> Iterator[Load]:
    load = Load(address)
    with ThreadPoolExecutor(3) as pool:
        clients = [pool.submit(load.run) for _ in range(3)]
        try:
            yield load
        finally:
            load.stop.set()
            for client in clients:
                client.result()


def test_haproxy_accepts_the_file_without_a_warning():
    subprocess.run([program("haproxy"), "-c", "-dW", "-f", DEPLOY / "haproxy.cfg"], stdout=subprocess.DEVNULL, check=True)


@pytest.mark.cluster(http=True, manager_arguments=["--drain", "5s"])
def test_a_manager_drains_and_comes_back_without_a_failed_request(cluster):
    with proxy_for(cluster) as proxy:
        first = cluster.managers[0]
        command = cluster.command("produce", "-q", "frames", managers=proxy.frames)
        with running(command, cluster.folder / "produce.log", stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as native:
            print("before", file=native.process.stdin, flush=True)
            await_condition(lambda: metrics(first.http)["baton_produce_confirmed_total"] == 1, PATIENCE,
                            "the first connection for frames leads to the first manager")
            with load_on(proxy.http) as load:
                await_condition(lambda: all(metrics(manager.http)["baton_deliveries_total"] for manager in cluster.managers),
                                PATIENCE, "all managers get work")
                assert first.terminate() == 0
                proxy.await_in_use("b", "c")
                ids = native.process.communicate("after\n", PATIENCE)[0].split()
                native.await_exit(0)
                assert len(ids) == 2
                load.await_more()
                first.start()
                proxy.await_in_use("a", "b", "c")
                load.await_more()
                load.making = False
                await_condition(lambda: sorted(load.made) == sorted(load.done), PATIENCE, "each task is done, once")
        assert sorted(row["id"] for row in cluster.consume("frames", 2, managers=proxy.frames)) == sorted(ids)


@pytest.mark.cluster(http=True)
def test_without_a_center_tasks_are_still_taken(cluster):
    with proxy_for(cluster) as proxy:
        cluster.center.kill()
        proxy.await_in_use()
        ids = [post(proxy.http, "/tasks", {"queue": "q", "payload": "x"})["taskId"],
               *cluster.produce("q", ["y"], managers=proxy.frames)]
        cluster.center.start()
        assert sorted(row["id"] for row in cluster.consume("q", 2, managers=proxy.frames)) == sorted(ids)


@pytest.mark.cluster(managers=1, http=True)
def test_hang_ups_and_large_headers_are_passed_on(cluster):
    with proxy_for(cluster) as proxy:
        hang_up_while_waiting(proxy.http)
        assert ask(proxy.http, "/api/v1/info", **{f"X-{number}": "x" * 245 for number in range(126)})[0] == 200
