"""`--health`: answers each HTTP request with the state of the worker."""

import asyncio
import sys
from collections.abc import Callable
from contextlib import closing, suppress

from ..errors import invalid


async def serve_health(address: str, find_problem: Callable[[], str]) -> asyncio.Server:
    async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with closing(writer), suppress(OSError, EOFError, asyncio.LimitOverrunError):
            await asyncio.wait_for(reader.readuntil(b"\r\n\r\n"), 5)
            problem = find_problem()
            writer.write(f"HTTP/1.0 {'503 Service Unavailable' if problem else '200 OK'}\r\n\r\n{problem or 'ok'}\n".encode())

    host, colon, port = address.rpartition(":")
    try:
        server = await asyncio.start_server(answer, host.strip("[]") or None, int(port if colon else ""))
    except (OSError, ValueError, OverflowError) as error:
        raise invalid(f"--health needs a free HOST:PORT, and cannot use {address!r}: {error}") from None
    print(f"the health check is at http://{host or 'localhost'}:{server.sockets[0].getsockname()[1]}/", file=sys.stderr)
    return server
