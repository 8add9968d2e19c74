"""The worker's main process: gives claims to runners, enforces time limits, and drains when it is told to stop."""

import asyncio
import math
import os
import signal
import time
from argparse import Namespace
from collections import deque
from collections.abc import Callable
from datetime import datetime
from time import monotonic

from ..errors import invalid
from ..running.claim import Claim, Operation
from ..running.handler import choose_handler
from ..sending.schedules import create_missing
from ..transport.cluster import ANSWER_TIMEOUT, Cluster
from ..values import Object, logger
from . import EXIT_TIMEOUT, UNSTARTED
from .announcer import Announcer, Offer
from .attempt import CLAIM_LOST, NOTICE_TIMEOUT, Attempt, Log
from .deaths import Deaths, wishes_of
from .health import serve_health
from .messages import INTERRUPTED, Assign, Blocked, Draining, Failure, Lost, Message, Ready, Report, Save, Saved, Started
from .pool import RunnerPool
from .process import ChildProcess, Process
from .session import Session

CLAIMS_MAX = 1024
_TICK = 0.05
_BLOCKED_INTERVAL = 3
_PREFETCH_SPAN = 0.1  # As many tasks are claimed ahead as were finished in this time.
_WAIT_MAX = 0.3  # For a slot. It is well within the second that the cluster adds to a time limit.
_START_WAIT_MAX, _START_WAIT_SHARE = 10, 0.01  # For a process that is starting. The wait is a part of the time limit.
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


def returned(claim: Claim) -> Operation:
    """The ending of an attempt that the worker cuts off through no fault of the task."""
    if claim.attempt < (claim.max_total_attempts or math.inf):
        return {"op": "release", "started": True, "cutOff": True}
    return {"op": "fail", "reason": "the worker has stopped the handler's process", "cutOff": True}  # A release would exceed that limit.


class Supervisor:
    def __init__(self, flags: Namespace, make_process: Callable[[], Process]) -> None:
        """The durations and sizes among the flags are numbers."""
        self._flags, self._concurrency = flags, int(flags.concurrency)
        self._pool = RunnerPool(flags, make_process, self._on_message, self._on_exit)
        self._running: dict[str, Attempt] = {}  # By token. A handler keeps its slot until it returns, even if its claim is lost.
        self._waiting: deque[Attempt] = deque()
        self._finished_at: deque[float] = deque(maxlen=flags.prefetch)
        self._interruptions: deque[tuple[str, int]] = deque(maxlen=CLAIMS_MAX)  # Those that were logged.
        self._deaths = Deaths(self._on_death, flags.lease)
        self._offer = Offer({}, [])
        self._announcer: Announcer | None = None
        self._serving = self._stopping = False
        self._drain_until = math.inf

    async def run(self) -> None:
        health = await serve_health(self._flags.health, self._health_problem) if self._flags.health else None
        if not self._flags.single_process:
            asyncio.get_running_loop().add_signal_handler(signal.SIGCHLD, self._pool.reap)
        try:
            while not self._pool.capacity():
                self._tend_processes()
                await asyncio.sleep(0.01)
                if self._stopping:
                    return
                if self._pool.failure:
                    raise invalid(self._pool.failure)
            assert self._pool.app
            await self._work(self._pool.app)
        except ExceptionGroup as failures:
            raise failures.exceptions[0] from None
        finally:
            for teller in [*self._waiting, *self._running.values()]:
                self._log_instead(teller, "the worker has stopped before it could tell all of that to the application")
            await asyncio.gather(self._pool.close(), *([self._announcer.leave()] if self._announcer else []))
            if health:
                health.close()

    def _health_problem(self) -> str:
        if self._stopping or not self._serving:
            return "stopping" if self._stopping else "starting"
        return "" if self._session.reaches_cluster() else "no manager answers"

    def _tend_processes(self) -> None:
        if self._flags.single_process:
            self._pool.reap()
        elif os.getpid() == 1:
            self._pool.reap_orphans()
        self._pool.replenish([each.handler for each in self._waiting if each.failure or not self._stopping], replace=not self._stopping)

    async def _work(self, app: Ready) -> None:
        self._handlers, self._has_failure_hooks = app.handlers, app.has_failure_hooks
        queues = list(dict.fromkeys(self._flags.queue or [handler.queue for handler in app.handlers.values()]))
        if not self._pool.shares:
            raise invalid("the app has no handlers: its module must import the modules that define its tasks")
        cluster = Cluster(app.settings)
        wish = {"queues": queues, "worker": self._flags.name, "lease": self._flags.lease}
        self._session = Session(cluster, wish, self._free_slots, self._on_claim)
        self._offer = Offer(app.handlers, queues)
        self._announcer = Announcer(cluster, self._flags.name, app.software, self._concurrency, self._offer)
        self._serving = True
        logger.info("worker %r serves the queues %r at %s, with concurrency %d",
                    self._flags.name, queues, cluster.current, self._concurrency)
        # With a Cluster of its own, its retries do not move the session to another manager.
        creating = asyncio.create_task(create_missing(Cluster(cluster.settings, ANSWER_TIMEOUT), app.schedules))
        requests, failure = asyncio.create_task(self._session.run()), ""
        deaths = asyncio.create_task(self._deaths.run(cluster, wishes_of(app.handlers, queues)))
        while not requests.done() or (not requests.exception()
                                      and (self._running or not (self._pool.failure if self._waiting else deaths.done()))):
            if monotonic() > self._drain_until + self._flags.grace + EXIT_TIMEOUT:
                if self._session.held:
                    logger.warning("the cluster does not answer: %d claims are left to their leases", len(self._session.held))
                break
            self._tend_processes()
            if not self._stopping and (failure := self._pool.failure):
                self.stop()
            self._enforce_deadlines()
            self._start_waiting(overtake=True)
            self._session.tick(self._stopping)
            await asyncio.sleep(_TICK)
        creating.cancel()
        deaths.cancel()
        if not requests.cancel():
            await requests
        if failure:
            raise invalid(failure)

    def stop(self, may_end_drain: bool = True) -> None:
        if self._stopping and not may_end_drain:
            return
        drain = 0 if self._stopping else self._flags.drain
        self._stopping, self._drain_until = True, min(self._drain_until, monotonic() + drain)
        self._deaths.stop()
        for process in {attempt.process for attempt in self._running.values() if attempt.process}:
            process.tell(Draining())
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
        for attempt in list(self._running.values()):
            assert attempt.process
            if now >= attempt.stop_at:
                limit = NOTICE_TIMEOUT if attempt.telling else attempt.time_limit
                self._interrupt(attempt, {"op": "fail", "reason": f"timeout after {limit:g} s", "cutOff": True})
                attempt.process.catch_up()
                if not attempt.started:  # It never will, because its `start_by` has passed.
                    attempt.end_at, attempt.evict_at = now, math.inf
            elif now >= attempt.overdue_at and not (attempt.verdict or attempt.telling):  # The step has had the grace period.
                logger.warning("task %s: a step goes on after its timeout, so the attempt is cut off", attempt.id)
                attempt.grace = 0
                self._interrupt(attempt, returned(attempt.claim))
            elif now >= self._drain_until and not (attempt.verdict or attempt.failure or attempt.telling):
                self._interrupt(attempt, returned(attempt.claim))
            if attempt.verdict and now >= attempt.end_at and attempt.token in self._running:
                attempt.end_at = math.inf
                if not attempt.process.shared:
                    self._pool.kill(attempt.process)
                self._end(attempt, attempt.verdict)
        if now >= self._drain_until + self._flags.grace or (self._pool.failure and not self._running):  # No hook will end any more.
            for attempt in self._session.held:
                attempt.report_at = 0
        # A hung coroutine may block all others. A hung thread takes only its slot, so a few of them are borne.
        hung = sorted((each for each in self._running.values() if now >= each.evict_at), key=lambda each: not each.is_async)
        if hung and (hung[0].is_async or 2 * len(hung) >= self._concurrency or now >= self._drain_until + self._flags.grace):
            logger.warning("task %s does not stop: the shared process is killed, and its other tasks are given back", hung[0].id)
            assert hung[0].process
            self._pool.kill(hung[0].process)
            for attempt in self._take_attempts(hung[0].process):
                self._end(attempt, attempt.verdict or returned(attempt.claim))

    def _interrupt(self, attempt: Attempt, verdict: Operation) -> None:
        assert attempt.process
        attempt.process.tell(Lost(attempt.token, stop=True))
        grace_until = monotonic() + attempt.grace
        attempt.stop_at, attempt.evict_at = math.inf, grace_until if attempt.process.shared else math.inf
        if not attempt.verdict:
            attempt.verdict, attempt.end_at = verdict, min(grace_until, attempt.held_until())

    def _on_claim(self, attempt: Attempt) -> None:
        attempt.grace, attempt.on_notice, attempt.has_failure_hooks = self._flags.grace, self._waiting.appendleft, self._has_failure_hooks
        if handler := choose_handler(attempt.claim, self._pool.shares):
            attempt.handler, attempt.is_async = handler, self._handlers[handler].is_async
            self._offer.note(attempt.claim.queue, handler)
            if defaults := self._handlers[handler].defaults:
                attempt.adopt(defaults)
                if attempt.claim.expiries >= attempt.defaults.get("maxExpiries", math.inf):
                    return self._end(attempt, {"op": "fail", "reason": "too many attempts were interrupted", "dead": True})
            if attempt.claim.expiries and (key := (attempt.id, attempt.claim.expiries)) not in self._interruptions:
                self._interruptions.append(key)
                self._waiting.append(attempt.notice(Failure(INTERRUPTED, False, attempt.claim.attempt - 1)))
            self._waiting.append(attempt)
            self._start_waiting()
        else:
            self._end(attempt, unknown_type_ending(attempt.claim, time.time(), attempt.log))

    def _on_death(self, notice: Object | None) -> None:
        if notice:
            dead = Attempt(notice)
            dead.handler, dead.token, dead.held = choose_handler(dead.claim, self._pool.shares) or "", os.urandom(8).hex(), False
            self._waiting.appendleft(dead.notice(Failure(notice["reason"], True, None)))
        self._start_waiting()

    def _start_waiting(self, overtake: bool = False) -> None:
        """It looks beyond a task that lacks a process only with `overtake`, or for the tasks of a shared process. That look is costly."""
        if self._deaths.wants_slot and len(self._running) < self._concurrency:
            self._deaths.has_slot.set()
        for attempt in list(self._waiting):
            now, has_slot = monotonic(), len(self._running) < self._concurrency
            may_start = len(self._running) + self._deaths.wants_slot < self._concurrency
            needs_no_slot = attempt.failure and self._pool.shares.get(attempt.handler)  # The thread that it is about may hang in one.
            patience = max(_WAIT_MAX, min(attempt.time_limit * _START_WAIT_SHARE, _START_WAIT_MAX) if has_slot else 0)
            if not attempt.failure and (self._stopping or not attempt.held or now > attempt.came_at + patience):
                self._waiting.remove(attempt)
                self._pool.is_behind |= has_slot
                self._end(attempt, UNSTARTED)
            elif (may_start or needs_no_slot) and (process := self._pool.take(attempt.handler)):
                self._waiting.remove(attempt)
                attempt.process, attempt.started = process, not process.shared
                attempt.stop_at = min(now, attempt.came_at + _WAIT_MAX) + attempt.time_limit
                self._running[attempt.token] = attempt
                start_by = now + max(attempt.time_limit / 10, 0.1)
                process.run(Assign(attempt.token, attempt.handler, attempt.claim, start_by, attempt.failure))
            elif not (has_slot and (overtake or self._pool.has_shared())) and not attempt.failure:
                return

    def _on_message(self, process: Process, message: Message) -> None:
        attempt = self._running.get(message.token) if isinstance(message, (Started, Blocked, Report, Save)) else None
        is_open = attempt and attempt.held and not attempt.ending
        match message:
            case Report(operation=operation) if attempt and operation["op"] in ("complete", "fail", "release"):
                self._on_ending(attempt, process, operation)
            case Started() if attempt:
                attempt.started = True
            case Blocked() if attempt:  # The attempt is not hung. Look again later.
                attempt.stop_at, attempt.evict_at = monotonic() + _BLOCKED_INTERVAL, math.inf
            case Report(operation=operation) if attempt and is_open:
                if operation["op"] == "log":
                    attempt.log.append(operation["text"])
                elif "steps" in operation:
                    attempt.note_steps(operation["steps"])
                else:
                    attempt.progress = operation
            case Save() if attempt and is_open:
                attempt.saves.append(message)
                self._session.report(attempt)
            case Save(number=number):
                process.tell(Saved(number, CLAIM_LOST))

    def _on_ending(self, attempt: Attempt, process: Process, ending: Operation) -> None:
        busy_for = ending.pop("busyFor", math.inf)
        if ending.pop("isEarly", False):
            attempt.verdict, attempt.stop_at = None, monotonic() + NOTICE_TIMEOUT
            attempt.end_at = attempt.evict_at = math.inf
            return self._end(attempt, ending, runner_tells=True)
        if attempt.verdict and ending.get("cutOff"):
            attempt.stop_report, ending = ending, attempt.verdict
            if isinstance(process, ChildProcess) and not process.shared:  # The claim is held until nothing of the attempt is left.
                return self._pool.retire(process)
        del self._running[attempt.token]
        self._pool.give_back(process, busy_for)
        self._start_waiting()
        self._finished_at.append(monotonic())
        if ending.pop("memoryFull", False):
            self._session.rest(attempt.claim.queue)
        self._end(attempt, ending)

    def _on_exit(self, process: Process, fate: str) -> None:
        for attempt in self._take_attempts(process):
            crash: Operation = {"op": "fail", "reason": f"the handler's process {fate}", "cutOff": True}
            if attempt.is_in_step and not attempt.verdict:  # The next claim counts it as a failure of that step.
                attempt.log.append(f"[baton: {crash['reason']} during a step]\n")
                crash = returned(attempt.claim)
            self._end(attempt, attempt.verdict or crash)

    def _take_attempts(self, process: Process) -> list[Attempt]:
        return [self._running.pop(token) for token, attempt in list(self._running.items()) if attempt.process is process]

    def _end(self, attempt: Attempt, ending: Operation, runner_tells: bool = False) -> None:
        """The first ending of an attempt stands."""
        if ending.get("cutOff") and not (attempt.started and attempt.process and not attempt.process.work.unread):
            ending = UNSTARTED
        if attempt.telling or (attempt.failure and not attempt.ending):
            self._end_telling(attempt, ending)
        elif attempt.held and not attempt.ending:
            attempt.end(ending, runner_tells)
        self._session.report(attempt.subject or attempt, more_soon=bool(self._waiting))

    def _end_telling(self, teller: Attempt, ending: Operation) -> None:
        """If the handler's own process dies while it tells a failure, a notice repeats that. A notice that has started is not repeated."""
        failure = teller.failure or teller.telling
        assert failure
        if ending == UNSTARTED or (ending.get("cutOff") and teller.telling and not teller.verdict):
            self._waiting.appendleft(teller.notice(failure))
        else:
            (teller.subject or teller).report_at = 0
            if failure.attempt is None:
                self._deaths.told.set()
            if ending.get("cutOff"):
                self._log_instead(teller, f"telling that to the application was cut off: {ending.get('reason', 'its process was killed')}")
        teller.ending, teller.telling = teller.ending or ending, None

    def _log_instead(self, teller: Attempt, why: str) -> None:
        if failure := teller.failure or teller.telling:
            logger.error("task %s (id %s) has failed: %s; %s", teller.claim.task_type, teller.id, failure.reason, why)
