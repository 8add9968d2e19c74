"""Topics: publishing and reading events, and handling the tasks that a subscription makes of them."""

import base64
import json
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any, TypeVar
from urllib.parse import quote

from .internals import Internals
from .running.claim import Claim
from .running.handler import Handler, subscription_name
from .sending.handler_sends import check_may_send
from .transport.waiting import ASYNC, BLOCKING, Waiter, block
from .values import Duration, Object, encode, seconds, timestamp
from .workflows.job import current_job


@dataclass(frozen=True)
class Event:
    """`payload` is a JSON value, or the text or bytes of an event that is no JSON. A subscription's handler gets no `time`."""
    topic: str
    offset: int
    payload: Any
    subject: str | None = None
    entity: str | None = None
    deleted: bool = False
    time: datetime | None = None


EventHandler = TypeVar("EventHandler", bound=Callable[[Event], Any])


def to_event(topic: str, fields: Object) -> Event:
    deleted = fields.get("deleted", False)
    try:
        payload = base64.b64decode(fields["payloadBase64"]) if fields.get("payloadBase64") else json.loads(fields.get("payload", ""))
    except ValueError:
        payload = None if deleted else fields.get("payload", "")
    time = datetime.fromisoformat(fields["time"]) if "time" in fields else None
    return Event(topic, fields["offset"], payload, fields.get("subject"), fields.get("entity"), deleted, time)


class Topic:
    """A `start` is "first", "end", an offset, a time, or an age such as "10m". A `match` is one or more patterns such as "eu.*"."""

    def __init__(self, app: Internals, name: str) -> None:
        self.name = name
        self._app, self._path = app, f"/topics/{quote(name, safe='')}"

    def create(self, *, compact: bool = False, keep_age: Duration | None = None, keep_bytes: int | str | None = None) -> None:
        """Creates the topic, unless it exists with these settings."""
        body = {"name": self.name, "compact": compact, "keepAge": seconds(keep_age) if keep_age else None, "keepBytes": keep_bytes}
        block(self._app.sender.backend.request(BLOCKING, "POST", "/topics", body))

    def publish(self, payload: object, *, subject: str | None = None, entity: str | None = None) -> int:
        """Publishes a JSON value, and returns its offset. If the answer is lost, it raises OutcomeUnknown and does not try again."""
        return block(self._publish(BLOCKING, payload, subject, entity))

    async def publish_async(self, payload: object, *, subject: str | None = None, entity: str | None = None) -> int:
        return await self._publish(ASYNC, payload, subject, entity)

    def read(self, start: int | str | datetime = "first", match: str | Sequence[str] = ()) -> Iterator[Event]:
        """Yields the events from `start` up to the topic's present end."""
        query = {"from": timestamp(start), "match": match or ()}
        while True:
            page = self._app.sender.backend.read(f"{self._path}/events", **query)
            yield from (to_event(self.name, event) for event in page["events"])
            if page["caughtUp"]:
                return
            query = {"cursor": page["cursor"], "match": match or ()}

    def subscribe(self, queue: str, *, match: str | Sequence[str] = (), start: int | str | datetime = "end") -> None:
        """Makes a task in `queue` of each matching event. Subscribing again replaces the patterns, and keeps the position."""
        body = {"from": timestamp(start), "match": match or None}
        block(self._app.sender.backend.request(BLOCKING, "PUT", f"{self._path}/subscriptions/{quote(queue, safe='')}", body))

    def on(self, queue: str) -> Callable[[EventHandler], EventHandler]:
        """Decorates the handler for this topic's events in a queue that has subscribed to it."""
        def event_of(claim: Claim) -> Event:
            offset = int(claim.task_name.rpartition("@")[2].removesuffix(" deleted"))
            return to_event(self.name, {"offset": offset, "payload": claim.payload, "payloadBase64": claim.payload_base64,
                                        "subject": claim.task_type or None, "entity": claim.order_key, "deleted": claim.tombstone})

        def register(function: EventHandler) -> EventHandler:
            handler = Handler.of(function, lambda _: function(current_job().arguments["event"]), lambda claim: {"event": event_of(claim)},
                                 queue, keeps_result=False)
            self._app.register(subscription_name(self.name, queue), handler, function)
            return function

        return register

    async def _publish(self, waiter: Waiter, payload: object, subject: str | None, entity: str | None) -> int:
        event = {"payload": encode(payload, "the event").decode(), "subject": subject, "entity": entity}
        check_may_send()
        return await self._app.sender.backend.publish(waiter, self.name, event)
