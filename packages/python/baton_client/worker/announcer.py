"""Tells the cluster what this worker is and which functions it has. That is only shown to people, so no failure here matters."""

import asyncio
import socket
from collections.abc import Mapping
from contextlib import suppress

from ..errors import BatonError, is_transient
from ..running.handler import subscription_name
from ..transport.cluster import Cluster
from ..transport.waiting import ASYNC
from ..values import Object, encode, utf8
from .messages import HandlerInfo

_INTERVAL, _AFTER_OUTAGE, _AFTER_REFUSAL = 10, 2, 300  # Clusters up to 0.4.0 refuse the route.
_PATIENCE, _LEAVING_PATIENCE = 4, 0.25
_TYPES_MAX, _NAMES_BYTES_MAX = 1024, 48 * 1024


class Offer:
    """The types that a worker runs, by queue. It runs a function from any of its queues, but names it only where it is expected."""

    def __init__(self, handlers: Mapping[str, HandlerInfo], queues: list[str]) -> None:
        subscribers = {name: each.queue for name, each in handlers.items() if name.endswith(subscription_name("", each.queue))}
        self._subscribed, self._functions = set(subscribers.values()), handlers.keys() - subscribers.keys()
        homes = {each.queue for each in handlers.values()}
        self._types = {queue: {name for name in self._functions if queue not in homes or handlers[name].queue == queue} for queue in queues}

    def note(self, queue: str, task_type: str) -> None:
        """A sender may choose another queue than the function's own."""
        if task_type in self._functions and queue in self._types:
            self._types[queue].add(task_type)

    def served(self) -> list[Object]:
        """A queue whose list does not fit takes any type, since a part of the list would cause false warnings."""
        served: list[Object] = []
        types_left, bytes_left = _TYPES_MAX, _NAMES_BYTES_MAX - len(utf8("".join(self._types)))
        for queue, types in self._types.items():
            size = len(utf8("".join(types)))
            if fits := len(types) <= types_left and size <= bytes_left:
                types_left, bytes_left = types_left - len(types), bytes_left - size
            served.append({"queue": queue, "types": sorted(types) if fits else [], "anyType": queue in self._subscribed or not fits})
        return served


class Announcer:
    """It asks the session's manager, and leaves it to the session to move on."""

    def __init__(self, cluster: Cluster, name: str, software: str, concurrency: int, offer: Offer) -> None:
        self._cluster, self._name, self._offer = cluster, name, offer
        self._profile = {"host": socket.gethostname(), "software": software, "concurrency": concurrency}
        self._may_be_known = True
        self._repeating = asyncio.create_task(self._repeat())

    async def leave(self) -> None:
        """Without an answer, the cluster forgets the worker a little later."""
        self._repeating.cancel()
        if self._may_be_known:
            with suppress(BatonError, TimeoutError):
                await asyncio.wait_for(self._post({"leaving": True}), _LEAVING_PATIENCE)

    async def _repeat(self) -> None:
        while True:
            try:
                await self._post(self._profile | {"serves": self._offer.served()})
                self._may_be_known, pause = True, _INTERVAL
            except BatonError as error:
                self._may_be_known, pause = False, _AFTER_OUTAGE if is_transient(error) else _AFTER_REFUSAL
            await asyncio.sleep(pause)

    async def _post(self, members: Object) -> None:
        body = encode({"worker": self._name} | members)
        await self._cluster.try_once(ASYNC, self._cluster.current, "POST", "/workers/announce", body, _PATIENCE)
