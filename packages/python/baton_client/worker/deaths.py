"""Asks for the notices of tasks that the cluster has made dead, so that the application learns of them as of other last failures."""

import asyncio
from collections.abc import Callable, Collection
from contextlib import suppress
from time import monotonic

from ..errors import BatonError
from ..running.handler import subscription_name
from ..transport.cluster import Cluster
from ..transport.waiting import ASYNC
from ..values import Object, encode

_INTERVAL = 2
_PATIENCE = 4
_LEASE = 30
_TYPES_MAX, _TYPES_BYTES_MAX = 1024, 40_000


async def _is_set_within(event: asyncio.Event, seconds: float) -> bool:
    with suppress(TimeoutError):
        await asyncio.wait_for(event.wait(), seconds)
    return event.is_set()


def wishes_of(handlers: Collection[str], queues: list[str]) -> list[Object]:
    """Another application may share a queue, so a worker names its types. The tasks of a subscription can have any type."""
    subscribed = [queue for queue in queues if any(name.endswith(subscription_name("", queue)) for name in handlers)]
    fits = len(handlers) <= _TYPES_MAX and len(encode(list(handlers))) <= _TYPES_BYTES_MAX
    typed = {"queues": [queue for queue in queues if queue not in subscribed]} | ({"types": list(handlers)} if fits else {})
    return [wish for wish in (typed, {"queues": subscribed}) if wish["queues"]]


class Deaths:
    """Has one notice at a time, which takes a slot like a task. The slot stays free during the request, so no notice waits for one."""

    def __init__(self, use_slot: Callable[[Object | None], None], lease: float | None) -> None:
        """`use_slot` starts the hooks for a notice, and `told` is set when they have ended. Without one, it only looks at the slots."""
        self._use_slot, self._lease = use_slot, lease or _LEASE
        self.wants_slot = False
        self.has_slot, self.told, self._stopping = asyncio.Event(), asyncio.Event(), asyncio.Event()

    def stop(self) -> None:
        self._stopping.set()
        self.has_slot.set()

    async def run(self, cluster: Cluster, wishes: list[Object]) -> None:
        async def ask(**members: object) -> list[Object] | None:
            """Errors are ignored, because older clusters lack the route. It is the session that reports an outage."""
            with suppress(BatonError):
                body = encode(wishes[0] | {"lease": self._lease} | members)
                return list((await cluster.try_once(ASYNC, cluster.current, "POST", "/dead/notices", body, _PATIENCE))["notices"])
            return None

        while not self._stopping.is_set():
            self.wants_slot = True
            self.has_slot.clear()
            self._use_slot(None)
            await self.has_slot.wait()
            notices = None if self._stopping.is_set() else await ask()
            self.wants_slot, began = False, monotonic()
            self._use_slot(notices[0] if notices else None)
            if not notices:
                wishes.reverse()
                await _is_set_within(self._stopping, _INTERVAL / len(wishes))
                continue
            while not await _is_set_within(self.told, self._lease / 3):
                await ask(keep=notices[0]["taskId"], max=0)
            self.told.clear()
            while await ask(done=notices[0]["taskId"], max=0) is None and not self._stopping.is_set():
                await _is_set_within(self._stopping, _INTERVAL)
            await _is_set_within(self._stopping, min(monotonic() - began, _INTERVAL))  # Tasks get the slot for the same time.
