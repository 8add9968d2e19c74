"""An HTTPS proxy that holds back one request or its answer, so that a test can cause a failure at exactly that step."""
import asyncio
import contextlib
import re
import ssl
import threading
from collections.abc import Callable
from concurrent.futures import Future
from functools import partial

from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon
from tests.harness.security import context_of
from tests.harness.waiting import PATIENCE

STEPS = ("request", "answer")
SEND, COMPLETION, CLAIM, PUBLISH = rb"^POST \S*/tasks\?", rb'"op": ?"complete"', rb'"max": ?[1-9]', rb"^POST \S*/events"


class Trap:
    """Catches the first request that matches after `skip` others, at one of the STEPS."""

    def __init__(self, pattern: bytes, step: str, skip: int) -> None:
        self.pattern, self.step, self._skip = pattern, step, skip
        self.answered = asyncio.Event()
        self._manager: Future[Daemon] = Future()
        self._goes_on: Future[bool] = Future()

    def takes(self, request: bytes) -> bool:
        self._skip -= bool(re.search(self.pattern, request))
        return self._skip < 0

    def has_caught(self) -> bool:
        return self._manager.done()

    def await_caught(self) -> Daemon:
        """Returns the manager that the request is for."""
        return self._manager.result(PATIENCE)

    def release(self) -> None:
        self._goes_on.set_result(True)

    def cut(self) -> None:
        self._goes_on.set_result(False)

    async def reach(self, step: str, manager: Daemon) -> None:
        if step == self.step and not self._manager.done():
            self._manager.set_result(manager)
            if not await asyncio.shield(asyncio.wrap_future(self._goes_on)):
                raise ConnectionAbortedError


class HoldingProxy:
    """`url` has an address for each manager. `requests` lists all that clients have sent, each with its manager."""

    def __init__(self, cluster: Cluster) -> None:
        self.requests: list[tuple[Daemon, bytes]] = []
        self.swallows = False  # Whether every new request is dropped without an answer.
        self.edit_answer: Callable[[bytes], bytes] = bytes  # It must keep the length.
        self.edit_request: Callable[[bytes], bytes] = bytes  # Likewise.
        self._cluster = cluster
        self._trust = context_of(cluster.security.trust_only())
        self._trap: Trap | None = None
        self._closed: Future[None] = Future()
        url: Future[str] = Future()
        self._thread = threading.Thread(target=asyncio.run, args=[self._serve(url)], daemon=True)
        self._thread.start()
        self.url = url.result(PATIENCE)

    def hold(self, pattern: bytes, step: str, skip: int = 0) -> Trap:
        self._trap = trap = Trap(pattern, step, skip)
        return trap

    def seen(self, pattern: bytes) -> list[bytes]:
        return [request for _, request in self.requests if re.search(pattern, request)]

    def close(self) -> None:
        self._closed.set_result(None)
        self._thread.join(PATIENCE)

    async def _serve(self, url: Future[str]) -> None:
        servers = []
        for manager in self._cluster.managers:
            identity, folder = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), self._cluster.security.tls_dir(manager)
            identity.load_cert_chain(folder / "tls.crt", folder / "tls.key")
            servers.append(await asyncio.start_server(partial(self._relay, manager), "127.0.0.1", 0, ssl=identity))
        url.set_result(",".join(f"https://127.0.0.1:{server.sockets[0].getsockname()[1]}" for server in servers))
        await asyncio.wrap_future(self._closed)
        for server in servers:
            server.close()

    async def _relay(self, manager: Daemon, requests: asyncio.StreamReader, client: asyncio.StreamWriter) -> None:
        trap: Trap | None = None
        upstream = None

        async def pass_on(answers: asyncio.StreamReader) -> None:
            with contextlib.suppress(OSError), contextlib.closing(client):
                while data := await answers.read(1 << 16):
                    if caught := trap:
                        caught.answered.set()
                        await caught.reach("answer", manager)
                    client.write(self.edit_answer(data))

        with contextlib.suppress(OSError, EOFError, asyncio.CancelledError), contextlib.ExitStack() as cleanup:
            cleanup.callback(client.close)
            while True:
                request = await requests.readuntil(b"\r\n\r\n")
                if length := re.search(rb"(?i)\ncontent-length: *(\d+)", request):
                    request += await requests.readexactly(int(length[1]))
                self.requests.append((manager, request))
                if self.swallows:
                    continue
                if trap := self._trap if self._trap and self._trap.takes(request) else None:
                    self._trap = None
                    await trap.reach("request", manager)
                if not upstream:
                    answers, upstream = await asyncio.open_connection(*manager.http.split(":"), ssl=self._trust)
                    cleanup.callback(upstream.transport.abort)
                    cleanup.callback(asyncio.create_task(pass_on(answers)).cancel)
                upstream.write(self.edit_request(request))
                if trap:  # A late request has its full effect, even if its client has left.
                    await trap.answered.wait()
