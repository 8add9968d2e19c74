"""Asks for the notices of tasks that the cluster has made dead, so that the application learns of them as of other last failures."""

import asyncio
from collections.abc import Callable
from contextlib import suppress

from ..errors import BatonError
from ..transport.cluster import Cluster
from ..transport.waiting import ASYNC
from ..values import Object, encode

_INTERVAL = 2
_PATIENCE = 4


class Deaths:
    """Has one notice at a time. `tell` returns whether this worker takes it, and `told` is set when its hooks have ended."""

    def __init__(self, tell: Callable[[Object], bool]) -> None:
        self._tell, self.told, self.stopping = tell, asyncio.Event(), asyncio.Event()

    async def run(self, cluster: Cluster, queues: list[str]) -> None:
        """Errors are ignored, because older clusters lack the route. It is the session that reports an outage and changes the manager."""
        done: Object = {}
        while not (is_last := self.stopping.is_set()) or done:
            notices, body = [], encode({"queues": queues} | done | ({"max": 0} if is_last else {}))
            with suppress(BatonError):
                notices, done = (await cluster.try_once(ASYNC, cluster.current, "POST", "/dead/notices", body, _PATIENCE))["notices"], {}
            if is_last:
                return
            if not notices:
                with suppress(TimeoutError):
                    await asyncio.wait_for(self.stopping.wait(), _INTERVAL)
            elif self._tell(notices[0]):
                await self.told.wait()
                self.told.clear()
                done = {"done": notices[0]["taskId"]}
