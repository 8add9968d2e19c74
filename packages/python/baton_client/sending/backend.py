"""What an app asks of a cluster. `app.testing()` puts a stand-in for this class in its place.

Each task is sent with a producer's id and a number. The cluster recognises a repeated number at any manager, so a send whose answer
was lost can be repeated without making a second task.
"""

import math
import os
import sys
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from time import monotonic
from typing import Any
from urllib.parse import quote, urlencode

from ..errors import BatonError, OutcomeUnknown, from_problem, is_memory_full, is_transient
from ..transport.cluster import Cluster, Pool, Tries
from ..transport.waiting import BLOCKING, Waiter, block
from ..values import MIB, Object
from .call import Call
from .handler_sends import count_sends, handler_sends
from .outbox import enqueue

ENDED = ("SUCCESS", "FAILED", "CANCELLED")
_BATCH_TASKS = 1024
_BATCH_BYTES = 4 * MIB
_LONG_POLL = 5
_MESSAGE_PATIENCE = 600  # The cluster recognises a repeated message for 15 minutes.
_ALWAYS_REFUSED = ("invalid_argument", "conflict")  # An earlier try of the same task has met these too.


@dataclass
class _Item:
    """A task on its way."""
    body: bytes
    outcome: Object | BatonError
    number: int = 0
    maybe_stored: bool = False

    def settle(self, outcome: Object | BatonError) -> None:
        self.maybe_stored |= isinstance(outcome, OutcomeUnknown)
        if self.maybe_stored and isinstance(outcome, BatonError) and outcome.code not in _ALWAYS_REFUSED:
            outcome = OutcomeUnknown(f"the task may or may not exist: {outcome}", cause=outcome.cause)
        self.outcome = outcome

    def is_refused(self) -> bool:
        return isinstance(self.outcome, BatonError) and not self.maybe_stored


def _batches(items: list[_Item]) -> Iterator[list[_Item]]:
    start = size = 0
    for at, item in enumerate(items):
        if at - start == _BATCH_TASKS or (size and size + len(item.body) > _BATCH_BYTES):
            yield items[start:at]
            start, size = at, 0
        size += len(item.body)
    yield items[start:]


class Backend:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self._producers = Pool[tuple[str, int]]()  # Ids with their next numbers. Each send borrows one, and so holds up no other.

    async def send(self, waiter: Waiter, calls: Sequence[Call[Any]]) -> list[Object | BatonError]:
        """Returns a confirmation or an error for each call."""
        unsent = BatonError("the task was not sent, because sending failed earlier in its list", code="unavailable", retryable=True)
        items = [_Item(call.encode(), unsent) for call in calls]
        counted = int(not all(call.options.get("with_completion") for call in calls))  # A postponement discards such children.
        sends = handler_sends.get()

        def may_postpone() -> bool:
            return sends is not None and sends.may_postpone(refused=counted if all(map(_Item.is_refused, items)) else 0)

        count_sends(counted)
        async with waiter.turn(self.cluster.timeout):
            for batch in _batches(items):
                producer, first = self._producers.take() or (os.urandom(16).hex(), 1)
                for number, item in enumerate(batch, first):
                    item.number = number
                if not await self._send_batch(waiter, producer, batch, may_postpone):
                    break
                if not any(item.maybe_stored for item in batch):  # The cluster remembers only so many repeats of one producer.
                    self._producers.put((producer, first + len(batch)))
        if all(map(_Item.is_refused, items)):
            count_sends(-counted)
        return [item.outcome for item in items]

    async def _send_batch(self, waiter: Waiter, producer: str, pending: list[_Item], may_postpone: Callable[[], bool]) -> bool:
        """Gives each item its outcome. Returns False if it has given up on some."""
        await self.cluster.spread(waiter)
        tries = Tries(self.cluster, waiter)
        headers = "Baton-From-Handler: 1\r\n" if handler_sends.get() else ""  # They may use the centers' reserve of memory.
        self.cluster.reached |= bool(headers)  # The handler's worker has reached it.
        while True:
            path = f"/tasks?producer={producer}&seq={pending[0].number}&resolvedBelow={pending[0].number}"
            if any(item.maybe_stored for item in pending):
                path += "&repeat=true"
            body = b"[%b]" % b",".join(b'{"seq":%d,%b' % (item.number, item.body[1:]) for item in pending)
            try:
                answer = await self.cluster.try_once(waiter, tries.manager, "POST", path, body, tries.timeout(), headers)
                outcomes = [from_problem(task["error"]) if "error" in task else task for task in answer["tasks"]]
                if answer.get("centerAway"):  # Its tasks cannot run before it reaches a center again.
                    await self.cluster.seek_center(waiter)
            except BatonError as error:
                outcomes = [error] * len(pending)
            tried, pending = pending, []
            for item, outcome in zip(tried, outcomes, strict=True):
                item.settle(outcome)
                if isinstance(outcome, BatonError) and is_transient(outcome):
                    pending.append(item)
                    last_error = outcome
            if not pending:
                return True
            if is_memory_full(pending[0].outcome) and may_postpone():
                return False
            if any(isinstance(outcome, dict) for outcome in outcomes) and not any(item.maybe_stored for item in pending):
                tries = Tries(self.cluster, waiter)  # A bounded queue takes a list bit by bit, for however long.
            try:
                await tries.prepare_next(last_error)
            except BatonError as error:
                for item in pending:
                    item.settle(error)
                return False

    async def enqueue(self, waiter: Waiter, tx: object, calls: Sequence[Call[Any]]) -> None:
        count_sends(1)  # The transaction may commit.
        await enqueue(waiter, tx, calls)

    async def info(self, waiter: Waiter, task_id: str, wait_until: float | None = None) -> Object:
        """With `wait_until`, it first waits a few seconds for the task to end, but not beyond that time."""
        if wait_until is None:
            return await self.request(waiter, "GET", f"/tasks/{task_id}")
        wait = int(max(min(wait_until - monotonic(), _LONG_POLL, self.cluster.timeout / 2), 0))
        return await self.cluster.request(waiter, "GET", f"/tasks/{task_id}?logs=false", wait=wait, deadline=wait_until + 1)

    async def outcome(self, waiter: Waiter, task_id: str) -> Object:
        """Returns the task without its log."""
        return await self.request(waiter, "GET", f"/tasks/{task_id}?logs=false")

    async def news(self, waiter: Waiter, task_id: str, cursor: str, deadline: float) -> tuple[Object, Object]:
        """Returns the task, and the page of its log that begins at the cursor. In this order, the log of a task that has ended is whole."""
        task = await self.cluster.request(waiter, "GET", f"/tasks/{task_id}?logs=false", deadline=deadline)
        return task, await self.cluster.request(waiter, "GET", f"/tasks/{task_id}/logs{cursor and '?cursor='}{cursor}", deadline=deadline)

    async def max_tasks(self, waiter: Waiter, queue: str) -> int:
        """Returns 0 if the queue has no limit."""
        return int((await self.request(waiter, "GET", f"/queues/{quote(queue, safe='')}"))["settings"].get("maxTasks", 0))

    async def workflow(self, waiter: Waiter, task_id: str, token: str = "") -> Object:
        """Returns the task's clock, its inbox and the sizes of its checkpoint's pieces. A token must be that of the current claim."""
        return await self.request(waiter, "GET", f"/tasks/{task_id}/workflow{token and '?token='}{token}")

    async def checkpoint_from(self, waiter: Waiter, task_id: str, offset: int, token: str = "") -> bytes:
        """Returns the joined pieces from this byte to the end of the piece that has it, or nothing if there is no such byte."""
        path = f"/tasks/{task_id}/checkpoint?offset={offset}{token and '&token='}{token}"
        return bytes((await self.request(waiter, "GET", path))["bytes"])

    async def signal(self, waiter: Waiter, task_id: str, name: str, value: object) -> bool:
        """Returns False if the signal has another value already."""
        path = f"/tasks/{task_id}/signals/{quote(name, safe='')}"
        return not (await self.cluster.request(waiter, "POST", path, value, key=os.urandom(16).hex())).get("ignored")

    async def message(self, waiter: Waiter, task_id: str, name: str, value: bytes, message_id: str, starts: bool = False) -> None:
        """With `starts`, a task that will not read the message refuses it and gives up its key."""
        path = f"/tasks/{task_id}/messages/{quote(name, safe='')}?id={message_id}{'&starts=true' if starts else ''}"
        count_sends(1)
        await self.cluster.request(waiter, "POST", path, value, adds=True, deadline=monotonic() + _MESSAGE_PATIENCE)

    async def request_cancel(self, waiter: Waiter, task_id: str) -> None:
        await self.request(waiter, "POST", f"/tasks/{task_id}/request-cancel")

    async def cancel(self, waiter: Waiter, task_id: str) -> None:
        await self.request(waiter, "DELETE", f"/tasks/{task_id}")

    async def find(self, waiter: Waiter, queue: str, key: str, deadline: float = math.inf) -> str | None:
        found = await self.cluster.request(waiter, "GET", "/tasks?" + urlencode({"queue": queue, "requestId": key}), deadline=deadline)
        return next((task["taskId"] for task in found["tasks"]), None)

    async def list_tasks(self, waiter: Waiter, query: Object) -> Object:
        return await self.request(waiter, "GET", f"/tasks?{urlencode(query, quote_via=quote)}")

    async def publish(self, waiter: Waiter, topic: str, event: Object) -> int:
        answer = await self.cluster.request(waiter, "POST", f"/topics/{quote(topic, safe='')}/events", event, repeatable=False)
        return int(answer["offset"])

    async def request(self, waiter: Waiter, method: str, path: str, body: Object | None = None) -> Object:
        return await self.cluster.request(waiter, method, path, body)

    def read(self, path: str, **query: object) -> Object:
        return block(self.request(BLOCKING, "GET", f"{path}?{urlencode(query, doseq=True)}"))

    def read_pages(self, path: str, items: str, pages_max: int = sys.maxsize, **query: object) -> Iterator[Object]:
        """Yields what the member `items` of each page lists."""
        for _ in range(pages_max):
            page = self.read(path, **query)
            yield from page[items]
            query["cursor"] = page["cursor"] if page.get("more") else page.get("next")
            if not query["cursor"]:
                break
