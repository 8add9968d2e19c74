"""The two ways to wait, which let the blocking and the async forms share all other code.

Whatever talks to a manager is a coroutine that waits only through a `Waiter`. With BLOCKING it is never suspended, so `block()` runs it
without an event loop. A loop watches a socket only during a wait, so that any thread or loop can use the connection afterwards.
"""

import asyncio
import select
import socket
import threading
import time
from collections.abc import AsyncIterator, Coroutine
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import AbstractAsyncContextManager, asynccontextmanager, nullcontext, suppress
from typing import Any, TypeVar, cast

from ..errors import BatonError

T = TypeVar("T")
_LOOKUP_TIMEOUT = 10  # A resolver turns to its second name server only after 5 s.


def block(coroutine: Coroutine[Any, Any, T]) -> T:
    try:
        coroutine.send(None)
    except StopIteration as end:
        return cast(T, end.value)
    raise RuntimeError("a blocking call has waited for an event loop")


def is_ready(sock: socket.socket, writing: bool, timeout: float) -> bool:
    if not hasattr(select, "poll"):  # Windows and eventlet lack it. Elsewhere, select() refuses descriptors above 1,023.
        reads, writes = ([], [sock]) if writing else ([sock], [])
        return any(select.select(reads, writes, writes, max(timeout, 0)))  # Windows reports a failed connect only in the third list.
    poll = select.poll()
    poll.register(sock, select.POLLOUT if writing else select.POLLIN)
    return bool(poll.poll(max(timeout, 0) * 1000))


class Waiter(threading.local):
    """Waits by blocking the thread."""
    crowd = 0  # How many calls in this thread wait for the end of a task.

    async def sleep(self, duration: float) -> None:
        time.sleep(duration)

    async def result(self, future: Future[T]) -> T:
        return future.result()

    async def resolve(self, host: str, port: int) -> list[Any]:
        return socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)

    async def ready(self, sock: socket.socket, writing: bool, timeout: float) -> bool:
        return is_ready(sock, writing, timeout)

    def turn(self, timeout: float, long: bool = False) -> AbstractAsyncContextManager[bool]:
        """Bounds the open requests, and tells whether this one may be the long poll that it wants to be. A thread has only one anyway."""
        return nullcontext(long)


class LoopWaiter(Waiter):
    """Waits in the event loop that runs in the calling thread."""
    _loop: asyncio.AbstractEventLoop | None = None

    async def sleep(self, duration: float) -> None:
        await asyncio.sleep(duration)

    async def result(self, future: Future[T]) -> T:
        return await asyncio.wrap_future(future)

    async def resolve(self, host: str, port: int) -> list[Any]:
        with suppress(socket.gaierror):
            return socket.getaddrinfo(host, port, type=socket.SOCK_STREAM, flags=socket.AI_NUMERICHOST)
        thread = ThreadPoolExecutor(1)  # The application may have filled the loop's own executor.
        lookup = thread.submit(socket.getaddrinfo, host, port, type=socket.SOCK_STREAM)
        thread.shutdown(wait=False)
        return await asyncio.wait_for(asyncio.wrap_future(lookup), _LOOKUP_TIMEOUT)

    async def ready(self, sock: socket.socket, writing: bool, timeout: float) -> bool:
        loop = asyncio.get_running_loop()
        outcome: asyncio.Future[bool] = loop.create_future()

        def wake(ready: bool) -> None:
            if not outcome.done():
                outcome.set_result(ready)

        try:
            (loop.add_writer if writing else loop.add_reader)(sock.fileno(), wake, True)
        except NotImplementedError:  # The default loop of Windows cannot watch a socket.
            start = time.monotonic()
            while not (ready := is_ready(sock, writing, 0)) and (waited := time.monotonic() - start) < timeout:
                await asyncio.sleep(min(waited / 4, 0.05))
            return ready
        timer = loop.call_later(timeout, wake, False)
        try:
            return await outcome
        finally:
            timer.cancel()
            (loop.remove_writer if writing else loop.remove_reader)(sock.fileno())

    @asynccontextmanager
    async def turn(self, timeout: float, long: bool = False) -> AsyncIterator[bool]:
        if self._loop is not (loop := asyncio.get_running_loop()):
            self._loop, self._requests, self._long_polls = loop, asyncio.Semaphore(64), asyncio.Semaphore(256)
        turns = self._long_polls if long and not self._long_polls.locked() else self._requests
        try:
            async with asyncio.timeout(timeout):
                await turns.acquire()
        except TimeoutError:
            raise BatonError("too many earlier requests are still waiting for the cluster", code="retry_later", retryable=True) from None
        try:
            yield turns is self._long_polls
        finally:
            turns.release()


BLOCKING = Waiter()
ASYNC = LoopWaiter()
