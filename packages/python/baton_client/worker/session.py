"""The worker's side of the protocol: claims tasks for the free slots, and reports on the claims that it holds.

A busy worker asks for its next tasks in the request that completes the last ones, so both share one write to the cluster's disk.
An idle worker has one long poll open.
"""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from time import monotonic

from ..errors import BatonError, from_problem, is_transient
from ..running.claim import Operation
from ..transport.cluster import ANSWER_TIMEOUT, Cluster, pause_after
from ..transport.settings import Manager
from ..transport.waiting import ASYNC
from ..values import MIB, Object, encode, logger
from .attempt import Attempt

_REPORTS_AT_ONCE = 4
_GATHER_MAX = 0.04
_BATCH_OPERATIONS = 1000
_BATCH_CHARACTERS = MIB // 2  # Even with escapes and one more claim's texts, this stays below the 8 MiB of a request.
_LONG_WAIT, _SHORT_WAIT = 5, 0.02
_REST = 0.2
_PATIENCE = 4
_WARNING_INTERVAL = 10


class Session:
    def __init__(self, cluster: Cluster, wish: Object, free_slots: Callable[[], int], on_claim: Callable[[Attempt], None]) -> None:
        self.held: set[Attempt] = set()
        self._cluster, self._wish = cluster, wish
        self._free_slots, self._on_claim = free_slots, on_claim
        self._due: dict[Attempt, None] = {}  # A set that keeps its order.
        self._rests_until: dict[str, float] = {}
        self._asked = 0  # The slots for which open requests may bring tasks.
        self._reports = 0
        self._polling: Manager | None = None
        self._stopping = self._ending_poll = self._accepted = self._more_soon = False
        self._backlog = False  # The last request for tasks has got all that it asked for.
        self._wake = asyncio.Event()
        self._failures = 0
        self._claim_at = self._warn_at = self._reported_at = 0.0

    def report(self, attempt: Attempt, more_soon: bool = False) -> None:
        """Has the attempt's news sent soon. `more_soon` says that prefetched tasks keep the slots busy."""
        if attempt.held and not attempt.in_flight:
            self._due[attempt] = None
        self._more_soon = more_soon
        if not self._gathers():
            self._wake.set()

    def reaches_cluster(self) -> bool:
        return self._failures < len(self._cluster.managers)

    def rest(self, queue: str) -> None:
        """Leaves a queue out for a moment after a handler's send has found no memory, so that the slots go to tasks that can finish."""
        self._rests_until[queue] = monotonic() + _REST

    def _open_queues(self) -> list[str]:
        now = monotonic()
        return [queue for queue in self._wish["queues"] if now >= self._rests_until.get(queue, 0)]

    def _wish_for(self, slots: int, wait: float) -> Object:
        """If the last open queue has begun to rest since the slots were reserved, the request names all queues."""
        queues = self._open_queues()
        wait = wait if queues == self._wish["queues"] else min(wait, _REST)
        return dict(self._wish, queues=queues or self._wish["queues"], max=slots, wait=wait)

    def _gathers(self) -> bool:
        """A request costs as much as several tasks, so a busy worker waits until half of its claims have news, or a handler saves."""
        busy = self._more_soon or (self._backlog and self._reports > 0)
        early = busy and 2 * len(self._due) < len(self.held) and monotonic() < self._reported_at + _GATHER_MAX
        return early and not any(attempt.saves for attempt in self._due)

    def tick(self, stopping: bool) -> None:
        self._stopping, now = stopping, monotonic()
        self._due.update((attempt, None) for attempt in self.held if not attempt.in_flight and attempt.is_due(now))
        self._wake.set()

    async def run(self) -> None:
        """Makes the requests, until the worker is stopping and has no claim left."""
        await self._cluster.spread(ASYNC)
        async with asyncio.TaskGroup() as requests:
            while not self._stopping or self.held or self._asked:
                if self._cluster.should_search():
                    requests.create_task(self._cluster.spread(ASYNC))
                while self._due and self._reports < _REPORTS_AT_ONCE and not self._gathers():
                    self._reported_at = monotonic()
                    self._reports += 1
                    batch = self._next_batch()
                    only_saves = all(attempt.saves for attempt, _ in batch)
                    requests.create_task(self._report(batch, 0 if only_saves else self._reserve()))
                if not self._due and not self._asked and (slots := self._reserve()):
                    self._polling = self._cluster.current
                    requests.create_task(self._poll(self._polling, slots))
                if self._stopping and self._polling and not self._ending_poll:
                    self._ending_poll = True
                    requests.create_task(self._end_poll(self._polling))
                await self._wake.wait()
                self._wake.clear()

    def _reserve(self) -> int:
        """An open long poll shows that the queues are empty, unless its manager has failed since."""
        if self._polling is self._cluster.current or monotonic() < self._claim_at or not self._open_queues():
            return 0
        slots = max(self._free_slots() - self._asked, 0)
        self._asked += slots
        return slots

    def _next_batch(self) -> list[tuple[Attempt, Operation]]:
        batch: list[tuple[Attempt, Operation]] = []
        now, size = monotonic(), 0
        for attempt in list(self._due):
            if len(batch) >= _BATCH_OPERATIONS or size >= _BATCH_CHARACTERS:
                break
            del self._due[attempt]
            attempt.in_flight = True
            for operation in attempt.operations(now):
                batch.append((attempt, operation))
                size += sum(len(value) for value in operation.values() if isinstance(value, str))
        return batch

    async def _report(self, batch: list[tuple[Attempt, Operation]], slots: int) -> None:
        operations = [dict(operation, taskId=attempt.id, token=attempt.token) for attempt, operation in batch]
        # A silent manager is left while another can still renew the leases. If all are silent, they may only be slow.
        rounds = self._failures // len(self._cluster.managers)
        timeout = min(min(_PATIENCE, *(attempt.claim.lease / 3 for attempt, _ in batch)) * (1 + rounds), ANSWER_TIMEOUT)
        manager, sent_at, failure = self._cluster.current, monotonic(), None
        answer: Object = {}
        try:
            answer = await self._operate(manager, operations, slots, timeout)
        except BatonError as error:
            failure = error
        self._accept(answer, slots)
        for (attempt, operation), result in zip(batch, answer.get("results", ())):
            if "error" in result and is_transient(refusal := from_problem(result["error"])):
                failure = refusal
                if operation["op"] == "log" and refusal.code == "retry_later":
                    attempt.log_refused(limit=2 + len(self._cluster.managers))
            else:
                attempt.settle(operation, result.get("error"), sent_at, result.get("news", 0))
        if "claimError" in answer:
            self._claim_at = monotonic() + self._failed(manager, from_problem(answer["claimError"]))
        if failure:
            await asyncio.sleep(self._failed(manager, failure))
        else:
            self._failures = 0
        self._reports -= 1
        for attempt, _ in batch:
            attempt.in_flight = False
            if not attempt.held:
                self.held.discard(attempt)
            elif failure or attempt.is_urgent():
                self._due[attempt] = None
        self._wake.set()

    async def _operate(self, manager: Manager, operations: list[Object], slots: int, timeout: float) -> Object:
        """A list that is too large for a proxy is halved, until the refusal belongs to one operation."""
        wait = 0 if any(operation["op"] == "checkpoint" for operation in operations) else _SHORT_WAIT  # A handler waits for its save.
        body = {"operations": operations, "claim": self._wish_for(slots, wait) if slots else None}
        try:
            return await self._cluster.try_once(ASYNC, manager, "POST", "/operations", encode(body), timeout)
        except BatonError as error:
            if error.code != "too_large":
                raise
            if not (half := len(operations) // 2):
                return {"results": [{"error": {"code": error.code, "detail": str(error)}}]}
        answers = [await self._operate(manager, part, 0, timeout) for part in (operations[:half], operations[half:])]
        return {"results": answers[0]["results"] + answers[1]["results"]}

    async def _poll(self, manager: Manager, slots: int) -> None:
        body = encode(self._wish_for(slots, _LONG_WAIT))
        answer: Object = {}
        try:
            answer = await self._cluster.try_once(ASYNC, manager, "POST", "/claims", body, _LONG_WAIT + _PATIENCE)
            self._accepted, self._failures = True, 0
        except BatonError as error:
            if not self._accepted and not is_transient(error):
                raise  # The worker was started with a wrong secret, queue or lease.
            self._claim_at = monotonic() + self._failed(manager, error)
        self._polling = None
        self._accept(answer, slots)
        self._wake.set()

    async def _end_poll(self, manager: Manager) -> None:
        """Asks for the long poll to be answered. Hanging up instead could lose a task that is on its way, until its lease ends."""
        with suppress(BatonError):
            await self._cluster.try_once(ASYNC, manager, "POST", "/claims", encode(dict(self._wish, max=0)), _PATIENCE)
        self._ending_poll = False

    def _accept(self, answer: Object, slots: int) -> None:
        self._asked -= slots
        self._backlog = 0 < slots == len(answer.get("claims", ()))
        for claim in answer.get("claims", ()):
            attempt = Attempt(claim)
            self.held.add(attempt)
            self._on_claim(attempt)

    def _failed(self, manager: Manager, error: BatonError) -> float:
        """Moves to the next manager, and returns how long to pause."""
        self._failures += manager is self._cluster.current
        self._cluster.leave(manager)
        if monotonic() >= self._warn_at:
            self._warn_at = monotonic() + _WARNING_INTERVAL
            logger.warning("a request has failed, and is tried again at %s: %s: %r", self._cluster.current, error.code, str(error))
        return pause_after(self._failures) / 2
