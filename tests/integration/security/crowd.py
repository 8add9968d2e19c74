"""Thousands of clients that begin their TLS handshakes at once."""
import asyncio
import random
import ssl

from tests.harness.waiting import PATIENCE

CLIENTS = 5000


async def crowd(context: ssl.SSLContext, address: str) -> int:
    """Returns how many handshakes were cut off. Those clients try again after a random pause, longer than the library's.

    Without the pause all would move in step, and on a busy machine one turn of this process can outlast a handshake's time.
    """
    host, port = address.split(":")
    cut_off, pauses = 0, random.Random(1)

    async def client() -> asyncio.StreamWriter:
        nonlocal cut_off
        longest = 10
        while True:
            try:
                return (await asyncio.open_connection(host, port, ssl=context))[1]
            except ConnectionResetError:
                cut_off += 1
                await asyncio.sleep(pauses.uniform(0, longest))
                longest = 30

    waiting = everybody = {asyncio.create_task(client()) for _ in range(CLIENTS)}
    while waiting:
        served, waiting = await asyncio.wait(waiting, timeout=PATIENCE)
        assert served, f"none of {len(waiting)} clients was served"
    for task in everybody:
        task.result().transport.abort()
    return cut_off
