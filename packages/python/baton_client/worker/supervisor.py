"""The worker's main process: gives claims to runners, enforces time limits, and drains when it is told to stop."""

import asyncio
import math
import signal
import time
from collections import deque
from datetime import datetime
from time import monotonic

from ..errors import invalid
from ..running.claim import Claim, Operation
from ..running.handler import choose_handler
from ..sending.schedules import create_missing
from ..transport.cluster import ANSWER_TIMEOUT, Cluster
from ..values import logger
from . import EXIT_TIMEOUT, UNSTARTED
from .attempt import CLAIM_LOST, Attempt, Log
from .messages import Assign, Blocked, Lost, Message, Ready, Report, Save, Saved, Started
from .pool import Process, RunnerPool
from .session import Session

CLAIMS_MAX = 1024
_TICK = 0.05
_GRACE = 3  # How long a handler in the shared process may go on after its time limit.
_PREFETCH_SPAN = 0.1  # As many tasks are claimed ahead as were finished in this time.
_WAIT_MAX = 0.3  # For a slot. It is well within the second that the cluster adds to a time limit.
_DAY = 86400


def unknown_type_ending(claim: Claim, now: float, log: Log) -> Operation:
    """During a rolling deployment, a newer worker may know the type. The longer none has come, the longer the task is postponed."""
    due = datetime.fromisoformat(claim.created_at).timestamp() + claim.delay
    if claim.run_at:
        due = max(due, datetime.fromisoformat(claim.run_at).timestamp())
    problem = f"no handler for the unknown type {claim.task_type!r}"
    if now - due >= _DAY and not claim.has_steps():  # A workflow may have slept for most of that time.
        return {"op": "fail", "reason": f"for a day, there was {problem}", "dead": True}
    delay = round(min(max((now - due) / 10, 1), 300), 1)
    logger.warning("task %s is postponed by %g s: this worker has %s", claim.task_id, delay, problem)
    log.append(f"[baton: postponed by {delay:g} s, because the worker has {problem}]\n")
    return {"op": "release", "delay": delay}


class Supervisor:
    def __init__(self, target: str, *, name: str, queues: list[str], concurrency: int, threads: bool, lease: float | None,
                 drain: float, prefetch: int) -> None:
        self._name, self._queues, self._concurrency, self._lease, self._drain = name, queues, concurrency, lease, drain
        self._pool = RunnerPool(target, concurrency, threads, self._on_message, self._on_exit)
        self._running: dict[str, Attempt] = {}  # By token. A handler keeps its slot until it returns, even if its claim is lost.
        self._waiting: deque[Attempt] = deque()
        self._finished_at: deque[float] = deque(maxlen=prefetch)
        self._stopping = False
        self._drain_until = math.inf

    async def run(self) -> None:
        loop = asyncio.get_running_loop()
        for number in (signal.SIGTERM, signal.SIGINT):
            loop.add_signal_handler(number, self._stop)
        try:
            while self._pool.capacity() < self._concurrency:
                self._pool.reap()
                self._pool.replenish()
                await asyncio.sleep(0.01)
                if self._stopping:
                    return
                if self._pool.failure:
                    raise invalid(self._pool.failure)
            loop.add_signal_handler(signal.SIGCHLD, self._pool.reap)
            self._pool.reap()
            assert self._pool.app
            await self._work(self._pool.app)
        except ExceptionGroup as failures:
            raise failures.exceptions[0] from None
        finally:
            loop.remove_signal_handler(signal.SIGCHLD)
            await self._pool.close()

    async def _work(self, app: Ready) -> None:
        self._handlers = app.handlers
        queues = list(dict.fromkeys(self._queues or [handler.queue for handler in app.handlers.values()]))
        if not self._pool.shares:
            raise invalid("the app has no handlers: its module must import the modules that define its tasks")
        cluster = Cluster(app.settings)
        wish = {"queues": queues, "worker": self._name, "lease": self._lease}
        self._session = Session(cluster, wish, self._free_slots, self._on_claim)
        logger.info("worker %r serves the queues %r at %s, with concurrency %d", self._name, queues, cluster.current, self._concurrency)
        # With a Cluster of its own, its retries do not move the session to another manager.
        creating = asyncio.create_task(create_missing(Cluster(cluster.settings, ANSWER_TIMEOUT), app.schedules))
        requests, failure = asyncio.create_task(self._session.run()), ""
        while not requests.done() or (self._running and not requests.exception()):
            if monotonic() > self._drain_until + EXIT_TIMEOUT:
                logger.warning("the cluster does not answer: %d claims are left to their leases", len(self._session.held))
                break
            if not self._stopping:
                self._pool.replenish()
                if failure := self._pool.failure:
                    self._stop()
            self._enforce_deadlines()
            self._start_waiting()
            self._session.tick(self._stopping)
            await asyncio.sleep(_TICK)
        creating.cancel()
        if not requests.cancel():
            await requests
        if failure:
            raise invalid(failure)

    def _stop(self) -> None:
        drain = 0 if self._stopping else self._drain
        self._stopping, self._drain_until = True, min(self._drain_until, monotonic() + drain)
        logger.info("stopping: %d running tasks have %g s to finish", len(self._running), drain)

    def _free_slots(self) -> int:
        if self._stopping:
            return 0
        while self._finished_at and self._finished_at[0] < monotonic() - _PREFETCH_SPAN:
            self._finished_at.popleft()
        window = self._pool.capacity() + len(self._finished_at)
        # The second bound stops new claims while the cluster does not take the results of the old ones.
        return min(window - len(self._running) - len(self._waiting), 3 * window - len(self._session.held))

    def _enforce_deadlines(self) -> None:
        now = monotonic()
        if now >= self._drain_until:
            for process in {attempt.process for attempt in self._running.values()}:
                self._evict(process)
        for attempt in list(self._running.values()):
            if now >= attempt.stop_at:
                self._time_out(attempt)
        # A hung coroutine may block all others. A hung thread takes only its slot, so a few of them are borne.
        hung = [each for each in self._running.values() if each.process is self._pool.shared and now > each.evict_at]
        if 2 * len(hung) >= self._concurrency or any(self._handlers[each.handler].is_async for each in hung):
            logger.warning("task %s does not stop: the shared process is replaced, and its other tasks are given back", hung[0].id)
            self._evict(self._pool.shared)

    def _time_out(self, attempt: Attempt) -> None:
        assert attempt.process
        attempt.stop_at = math.inf
        if attempt.process is self._pool.shared:
            attempt.process.catch_up()
            attempt.process.tell(Lost(attempt.token, cancel=attempt.started))
            attempt.evict_at = monotonic() + _GRACE if attempt.started else math.inf
        else:
            self._pool.kill(attempt.process)
        self._cut_off(attempt, f"timeout after {attempt.time_limit:g} s")

    def _evict(self, process: Process | None) -> None:
        assert process
        self._pool.kill(process)
        for attempt in self._take_attempts(process):
            if attempt.claim.attempt < (attempt.claim.max_total_attempts or math.inf):
                self._end(attempt, {"op": "release", "started": attempt.started, "cutOff": attempt.started})
            else:  # A released task would run again, even beyond that limit.
                self._cut_off(attempt, "the worker has stopped the handler's process")

    def _on_claim(self, attempt: Attempt) -> None:
        if handler := choose_handler(attempt.claim, self._pool.shares):
            attempt.handler = handler
            if defaults := self._handlers[handler].defaults:
                attempt.adopt(defaults)
                if attempt.claim.expiries >= attempt.defaults.get("maxExpiries", math.inf):
                    return self._end(attempt, {"op": "fail", "reason": "too many attempts were interrupted", "dead": True})
            self._waiting.append(attempt)
            self._start_waiting()
        else:
            self._end(attempt, unknown_type_ending(attempt.claim, time.time(), attempt.log))

    def _start_waiting(self) -> None:
        while self._waiting:
            attempt, now = self._waiting[0], monotonic()
            if self._stopping or now > attempt.came_at + _WAIT_MAX:
                self._end(attempt, UNSTARTED)
            elif len(self._running) < self._concurrency and (process := self._pool.take(attempt.handler)):
                attempt.process, attempt.stop_at = process, now + attempt.time_limit
                attempt.started = process is not self._pool.shared
                self._running[attempt.token] = attempt
                process.run(Assign(attempt.handler, attempt.claim, start_by=now + max(attempt.time_limit / 10, 0.1)))
            else:
                return
            self._waiting.popleft()

    def _on_message(self, process: Process, message: Message) -> None:
        # Ready comes here if the runner has died just after it.
        attempt = self._running.get(message.token) if isinstance(message, (Started, Blocked, Report, Save)) else None
        is_open = attempt and attempt.held and not attempt.ending
        match message:
            case Report(operation=operation) if attempt and operation["op"] in ("complete", "fail", "release"):
                del self._running[attempt.token]
                self._pool.give_back(process)
                self._start_waiting()
                self._finished_at.append(monotonic())
                if operation.pop("memoryFull", False):
                    self._session.rest(attempt.claim.queue)
                self._end(attempt, operation)
            case Started() if attempt:
                attempt.started = True
            case Blocked() if attempt:  # The attempt is not hung. Look again later.
                attempt.stop_at, attempt.evict_at = monotonic() + _GRACE, math.inf
            case Report(operation=operation) if attempt and is_open:
                if operation["op"] == "log":
                    attempt.log.append(operation["text"])
                else:
                    attempt.progress = operation
            case Save() if attempt and is_open:
                attempt.saves.append(message)
                self._session.report(attempt)
            case Save(number=number):
                process.tell(Saved(number, CLAIM_LOST))

    def _on_exit(self, process: Process, fate: str) -> None:
        for attempt in self._take_attempts(process):
            self._cut_off(attempt, f"the handler's process {fate}")

    def _take_attempts(self, process: Process) -> list[Attempt]:
        return [self._running.pop(token) for token, attempt in list(self._running.items()) if attempt.process is process]

    def _cut_off(self, attempt: Attempt, reason: str) -> None:
        started = attempt.started and attempt.process and not attempt.process.missed_its_task()
        self._end(attempt, {"op": "fail", "reason": reason, "cutOff": True} if started else UNSTARTED)

    def _end(self, attempt: Attempt, ending: Operation) -> None:
        """The first ending of an attempt stands."""
        if attempt.held and not attempt.ending:
            attempt.ending = attempt.with_defaults(ending)
            if ending["op"] == "fail":
                logger.warning("an attempt of task %s has failed: %r", attempt.id, ending["reason"])
        self._session.report(attempt, more_soon=bool(self._waiting))
