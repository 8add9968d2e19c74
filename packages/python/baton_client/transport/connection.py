"""One HTTP/1.1 connection to a manager. `http.client` cannot serve an event loop, and takes longer to parse a head than a task to run."""

import ipaddress
import os
import re
import socket
import ssl
from collections.abc import Callable
from contextlib import closing, suppress
from dataclasses import replace
from time import monotonic
from typing import Any

from ..errors import invalid
from ..values import MIB
from .settings import Manager, Settings
from .waiting import T, Waiter, is_ready

_IDLE_MAX = 45  # Managers close an idle connection after 75 s, and many proxies after 60 s.
_ANSWER_MAX = 128 * MIB
_READ_SIZE = 65536
_CONTENT_LENGTH = re.compile(rb"\ncontent-length:\s*(\d+)")
_CHUNKED = re.compile(rb"\ntransfer-encoding:\s*chunked")
_CLOSING = re.compile(rb"\nconnection:\s*close")
# Harmless greetings, and the answers that identify a server. Redis and memcached come first, because they ignore some of the others.
_GREETINGS = {b"PING\r\n\r\n": {rb"\+PONG|-(NOAUTH|NOPERM|DENIED|LOADING) ": "Redis or Valkey", rb"ERROR\r\n": "memcached"},
              b"BTN\0\r\n\r\n": {rb"BTN\x01": "Baton, but not its HTTP port, which is usually 8080"},  # A frame of a wrong version.
              b"\0\0\0\x08\x04\xd2\x16\x2f": {rb"[NS]\Z": "PostgreSQL"}}  # Its SSLRequest.


class NotHttp(ValueError):
    """The first bytes of an answer are those of another protocol."""


class Connection:
    """Has one user at a time. Failures are OSError, or ValueError for a malformed answer; after either it must be closed."""

    def __init__(self, sock: socket.socket, manager: Manager, waiter: Waiter, timeout: float) -> None:
        self._socket, self._manager = sock, manager
        self._waiter, self._deadline = waiter, monotonic() + timeout
        self._headers = f"Host: {manager.authority}\r\nContent-Type: application/json\r\n"
        self._buffer = bytearray()
        self._reusable_until = 0.0

    @classmethod
    async def open(cls, waiter: Waiter, manager: Manager, settings: Settings, timeout: float) -> "Connection":
        failure = OSError("the host has no address")
        for family, kind, protocol, _, address in await waiter.resolve(manager.host, manager.port):
            try:
                connection = cls(socket.socket(family, kind, protocol), manager, waiter, timeout)
                await connection.connect(address, settings)
                return connection
            except OSError as error:
                if not isinstance(failure, ssl.SSLError):  # That says more than a refusal at the host's other address.
                    failure = error.with_traceback(None)
        raise failure

    async def connect(self, address: Any, settings: Settings) -> None:
        tls = settings.read_tls() if self._manager.tls else None
        if secret := settings.read_secret():
            if not tls and not ipaddress.ip_address(address[0]).is_loopback:
                raise invalid(f"a secret is sent without TLS only to this machine, and not to {self._manager}: use https://")
            self._headers += f"Authorization: Bearer {secret}\r\n"
        self._socket.setblocking(False)
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with suppress(BlockingIOError):
            self._socket.connect(address)
        await self._wait(writing=True)
        if code := self._socket.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR):
            raise OSError(code, getattr(socket, "errorTab", {}).get(code) or os.strerror(code))  # Windows has texts of its own.
        if tls:
            self._socket = secured = tls.wrap_socket(self._socket, server_hostname=self._manager.host, do_handshake_on_connect=False)
            await self._when_ready(secured.do_handshake, False)

    @classmethod
    async def identify(cls, waiter: Waiter, manager: Manager) -> str | None:
        """Names a server that gives HTTP no answer, and so looks like a proxy whose manager is down. Silence ends the search."""
        with suppress(OSError):
            for greeting, servers in _GREETINGS.items():
                with closing(await cls.open(waiter, replace(manager, tls=False), Settings(""), 0.5)) as connection:
                    answer = await connection.greet(greeting)
                if server := next((server for start, server in servers.items() if re.match(start, answer)), None):
                    return server
        return None

    async def greet(self, greeting: bytes) -> bytearray:
        with suppress(ConnectionError):
            await self._when_ready(self._socket.send, True, greeting)
            await self._receive()
        return self._buffer

    def close(self) -> None:
        """Sends nothing, so a forked child can close its copy without harm to the parent."""
        self._socket.close()

    __del__ = close

    def is_reusable(self) -> bool:
        """An idle connection is readable only if the other side has closed it."""
        return monotonic() < self._reusable_until and not is_ready(self._socket, False, 0)

    async def exchange(self, waiter: Waiter, method: str, path: str, headers: str, body: bytes, timeout: float) -> tuple[int, bytearray]:
        """Sends a request, and returns the status and the body of its answer."""
        self._waiter, self._deadline, self._reusable_until = waiter, monotonic() + timeout, 0
        start = f"{method} {self._manager.prefix}/api/v1{path} HTTP/1.1\r\n{self._headers}{headers}Content-Length: {len(body)}\r\n\r\n"
        unsent = memoryview(start.encode() + body)
        with suppress(ConnectionError, ssl.SSLEOFError):  # A server that refuses a request early has still said why.
            while unsent:
                unsent = unsent[await self._when_ready(self._socket.send, True, unsent):]
        await self._wait(writing=False)
        await self._receive()
        if not b"http/1.".startswith(self._buffer[:7].lower()):
            raise NotHttp(f"its answer is not HTTP, and begins with {bytes(self._buffer[:40])!r}")
        head = (await self._read_until(b"\r\n\r\n")).lower()
        answer = await self._read_body(head)
        if head.startswith(b"http/1.1") and not (unsent or self._buffer or _CLOSING.search(head)):
            self._reusable_until = monotonic() + _IDLE_MAX
        return int(head[9:12]), answer

    async def _read_body(self, head: bytearray) -> bytearray:
        if head[9:12] == b"204":
            return bytearray()
        if length := _CONTENT_LENGTH.search(head):
            return await self._read(int(length[1]))
        if not _CHUNKED.search(head):
            with suppress(ConnectionError):  # This body ends with the connection.
                await self._read(_ANSWER_MAX)
            return self._buffer
        body = bytearray()
        while (size := int((await self._read_until(b"\r\n")).partition(b";")[0], 16)) > 0:
            body += (await self._read(size + 2, _ANSWER_MAX - len(body)))[:-2]
        while await self._read_until(b"\r\n"):
            pass  # Trailers mean nothing here.
        return body

    async def _read_until(self, mark: bytes) -> bytearray:
        while (at := self._buffer.find(mark)) < 0:
            if len(self._buffer) > _READ_SIZE:
                raise ValueError("the answer is not HTTP")
            await self._receive()
        return (await self._read(at + len(mark)))[:at]

    async def _read(self, size: int, limit: int = _ANSWER_MAX) -> bytearray:
        if size > limit:
            raise ValueError("the answer is too large")
        while len(self._buffer) < size:
            await self._receive()
        data = self._buffer[:size]
        del self._buffer[:size]
        return data

    async def _receive(self) -> None:
        if not (data := await self._when_ready(self._socket.recv, False, _READ_SIZE)):
            raise ConnectionResetError("the connection was closed")
        self._buffer += data

    async def _when_ready(self, operation: Callable[..., T], writing: bool, *arguments: object) -> T:
        while True:
            try:
                return operation(*arguments)
            except BlockingIOError:
                await self._wait(writing)
            except (ssl.SSLWantReadError, ssl.SSLWantWriteError) as need:
                await self._wait(isinstance(need, ssl.SSLWantWriteError))

    async def _wait(self, writing: bool) -> None:
        if not await self._waiter.ready(self._socket, writing, self._deadline - monotonic()):
            raise TimeoutError("timed out")
