"""Asks for the notices of tasks that the cluster has made dead, so that the application learns of them as of other last failures."""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from time import monotonic

from ..errors import BatonError
from ..transport.cluster import Cluster
from ..transport.waiting import ASYNC
from ..values import Object, encode

_INTERVAL = 2
_PATIENCE = 4
_LEASE = 30
_TYPES_MAX = 1024


async def _is_set_within(event: asyncio.Event, seconds: float) -> bool:
    with suppress(TimeoutError):
        await asyncio.wait_for(event.wait(), seconds)
    return event.is_set()


class Deaths:
    """Has one notice at a time, which takes a slot like a task. `tell` starts its hooks, and `told` is set when they have ended."""

    def __init__(self, tell: Callable[[Object], None], lease: float | None) -> None:
        self._tell, self._lease = tell, lease or _LEASE
        self.told, self.stopping = asyncio.Event(), asyncio.Event()
        self.has_room = True  # A slot has been free since the last request. A worker that stays busy leaves the notices to others.

    async def run(self, cluster: Cluster, queues: list[str], types: list[str]) -> None:
        """Another application may share a queue, so only tasks of these types are asked for. Without any, all are."""
        wish: Object = {"queues": queues, "lease": self._lease} | ({"types": types} if 0 < len(types) <= _TYPES_MAX else {})

        async def ask(**members: object) -> list[Object] | None:
            """Errors are ignored, because older clusters lack the route. It is the session that reports an outage."""
            with suppress(BatonError):
                body = encode(wish | members)
                return list((await cluster.try_once(ASYNC, cluster.current, "POST", "/dead/notices", body, _PATIENCE))["notices"])
            return None

        done: Object = {}
        while not self.stopping.is_set():
            wants_one, self.has_room = self.has_room, False
            notices = await ask(**done) if wants_one else await ask(**done, max=0) if done else None
            done = done if notices is None else {}
            if not notices:
                await _is_set_within(self.stopping, _INTERVAL)
                continue
            began, task = monotonic(), notices[0]["taskId"]
            self._tell(notices[0])
            while not await _is_set_within(self.told, self._lease / 3):
                await ask(keep=task, max=0)
            self.told.clear()
            done = {"done": task} if await ask(done=task, max=0) is None else {}
            await _is_set_within(self.stopping, min(monotonic() - began, _INTERVAL))  # Tasks get the slot for as long as the notice had it.
        if done:
            await ask(**done, max=0)
