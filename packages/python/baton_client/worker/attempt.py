"""One claim in the supervisor: what the cluster has yet to be told about it, and what the answers mean."""

import copy
import math
from collections.abc import Callable
from time import monotonic

from ..errors import ClaimLost, Problem
from ..running.claim import Operation, to_claim
from ..running.handler import is_last_failure
from ..values import MIB, Object, logger, utf8
from .messages import Failure, Lost, Message, Save, Saved
from .process import Process

CLAIM_LOST = Problem(code=ClaimLost.code, detail="this attempt no longer holds its task: it was cancelled, or its time has run out")
_CHECK_INTERVAL = 0.5
_GRACE_MARGIN = 2  # For the kill and the report.
_OLD_GRACE = 0.6  # A cluster without `maxGrace` ends a claim one second after its time limit.
NOTICE_TIMEOUT = 60
_CHUNK_MIN, _CHUNK_MAX = 4096, 128 * 1024


class Log:
    """The end of an attempt's log. The cluster keeps only some hundred chunks, so a small one is sent again as it grows."""

    def __init__(self) -> None:
        self._data = bytearray()
        self._offset = 0  # Where `_data` begins in the whole log.
        self._stored = 0  # How much of `_data` the cluster has.

    def append(self, text: str) -> None:
        self._data += utf8(text)
        if len(self._data) > 8 * MIB:
            start, end = self._data[:MIB].decode(errors="ignore"), self._data[-2 * MIB:].decode(errors="ignore")
            self._data[:] = utf8(f"{start}\n[baton: output was omitted here, because it came faster than it could be stored]\n{end}")

    def has_news(self) -> bool:
        return len(self._data) > self._stored

    def fits_one_chunk(self) -> bool:
        return len(self._data) <= _CHUNK_MAX

    def chunk(self) -> Operation:
        return {"op": "log", "offset": self._offset, "text": self._data[:_CHUNK_MAX].decode(errors="ignore")}

    def drop(self) -> None:
        self._offset, self._data, self._stored = self._offset + len(self._data), bytearray(), 0

    def confirm(self, chunk: Operation) -> None:
        self._stored = len(utf8(chunk["text"]))
        if self._stored >= _CHUNK_MIN:
            del self._data[:self._stored]
            self._offset, self._stored = self._offset + self._stored, 0


class Attempt:
    """Nothing is forgotten before the cluster has answered it, so a request that fails needs no undoing."""

    def __init__(self, members: Object) -> None:
        """`members` is a claim as REST sends it."""
        self.claim, self._member_names, self.came_at = to_claim(members), members.keys(), monotonic()
        self.id, self.token = self.claim.task_id, self.claim.token
        self.time_limit = math.inf if self.claim.time_limit is None else self.claim.time_limit
        self.grace = 0.0
        # When the handler is interrupted, when `verdict` is reported in any case, and when the handler counts as hung.
        self.stop_at = self.end_at = self.evict_at = math.inf
        self.is_in_step, self.overdue_at = False, math.inf  # When a step of a workflow has outlasted its timeout and the grace period.
        self.verdict: Operation | None = None  # How the attempt ends, once it is being stopped.
        self.stop_report: Operation | None = None
        self.failure: Failure | None = None
        self.telling: Failure | None = None  # The handler has failed, and its runner is logging that or calling hooks.
        self.subject: Attempt | None = None  # The attempt that a notice is about.
        self.has_failure_hooks = False
        self.report_at = 0.0  # A last failure waits for its hooks until then, so that the task runs again if the worker is killed.
        self.on_notice: Callable[[Attempt], None] = lambda notice: None
        self.handler, self.is_async = "", False
        self.defaults: Object = {}
        self._failures, self._expiries = self.claim.failures, self.claim.expiries
        self.started = False
        self.process: Process | None = None
        self.log = Log()
        self._log_refusals = 0
        self.progress: Operation | None = None
        self.saves: list[Save] = []
        self.ending: Operation | None = None
        self.held = True
        self.in_flight = False  # At most one request has its operations, which keeps them in order.
        self._heartbeat_at = self._check_at = self.came_at + min(_CHECK_INTERVAL, self.time_limit / 2)

    def adopt(self, defaults: Object) -> None:
        """Takes the handler's options where the task has none of its own. The cluster does not know them, and keeps its queue's limits."""
        own = {*self._member_names, *(("maxAttempts", "maxExpiries") if self.claim.max_total_attempts else ())}
        self.defaults = {name: value for name, value in defaults.items() if name not in own}
        self.time_limit = min(self.time_limit, self.defaults.get("executionTimeout") or math.inf)

    def note_steps(self, state: str) -> None:
        self.is_in_step = state != "none"
        self.overdue_at = min(self.overdue_at, monotonic() + self.grace) if state == "overdue" else math.inf

    def held_until(self) -> float:
        """The latest time for an ending that the cluster still takes."""
        extension = self.claim.max_grace - _GRACE_MARGIN if self.claim.max_grace else _OLD_GRACE
        return self.came_at + (self.claim.time_limit or math.inf) + extension

    def end(self, ending: Operation, runner_tells: bool = False) -> None:
        """Applies the handler's defaults to a failure, and has it told to the application unless the runner is doing that."""
        self.ending = ending = ending.copy()
        if ending["op"] != "fail" or ending.get("cancelled"):
            return
        if self.claim.attempt_limit is None:  # Older managers refuse the field.
            ending.pop("fingerprint", None)
        if self._failures + 1 >= self.defaults.get("maxAttempts", math.inf):
            ending["dead"], ending["delay"] = True, None
        elif ending.get("delay") is None and not ending.get("dead") and self.defaults.keys() >= {"backoffMin", "backoffMax"}:
            ending["delay"] = min(self.defaults["backoffMin"] * 2**self._failures, self.defaults["backoffMax"])
        is_last = is_last_failure(self.claim, ending, self._failures, self._expiries)
        failure = Failure(ending["reason"], is_last, self.claim.attempt, self.stop_report, ending.get("cutOff", False))
        if is_last and self.has_failure_hooks:
            self.report_at, self._heartbeat_at = min(monotonic() + NOTICE_TIMEOUT, self.held_until()), 0
        if runner_tells:
            self.telling = failure
        else:
            self.on_notice(self.notice(failure))

    def notice(self, failure: Failure) -> "Attempt":
        """A notice counts as running and has a time limit like an attempt, because it runs the application's code. It holds no claim."""
        notice = copy.copy(self)
        notice.failure, notice.token, notice.time_limit = failure, f"{self.token} failed", NOTICE_TIMEOUT
        notice.came_at = notice.overdue_at = notice.end_at = notice.evict_at = math.inf
        notice.verdict = notice.ending = notice.telling = None
        notice.subject = self.subject or self
        notice.held = notice.is_async = notice.is_in_step = False
        return notice

    def is_urgent(self) -> bool:
        return self._has_ending() or bool(self.saves) or not self.log.fits_one_chunk()

    def _has_ending(self) -> bool:
        return bool(self.ending) and monotonic() >= self.report_at

    def is_due(self, now: float) -> bool:
        return now >= min(self._heartbeat_at, self._check_at) or bool(self.progress) or self.log.has_news() or self.is_urgent()

    def operations(self, now: float) -> list[Operation]:
        operations: list[Operation] = [{"op": "heartbeat"}] if now >= self._heartbeat_at else []
        if operations and self.claim.max_grace:
            # While an ending waits for the hooks, each heartbeat gives a whole lease, even beyond the time limit.
            beyond = now + self.claim.lease - self.came_at - (self.claim.time_limit or math.inf) if self.ending else 0
            operations[0]["grace"] = round(min(max(self.grace, beyond) + _GRACE_MARGIN, self.claim.max_grace), 3)
        if self.log.has_news():
            operations.append(self.log.chunk())
        if self.saves:
            operations.append(self.saves[0].operation)
        if self.progress:
            operations.append(self.progress)
        if self.ending and self._has_ending() and len(self.saves) <= 1 and self.log.fits_one_chunk():
            operations.append(self.ending)
        return operations or [{"op": "check"}]

    def settle(self, operation: Operation, problem: Problem | None, sent_at: float, news: int = 0) -> None:
        """Takes the final answer to an operation."""
        if not self.held:
            return
        kind = operation["op"]
        self._check_at = sent_at + _CHECK_INTERVAL
        if problem and problem["code"] in (ClaimLost.code, "not_found"):
            if not self.ending or self.ending["op"] == "complete":  # Any other ending gets this answer when it is repeated.
                logger.warning("task %s: the claim is lost: %r", self.id, problem["detail"])
            return self._lose()
        if problem:
            logger.warning("task %s: the operation %s was refused: %r", self.id, kind, problem["detail"])
        if kind == "heartbeat":
            self._heartbeat_at = sent_at + self.claim.lease / 3
        elif kind == "log":
            self.log.confirm(operation)
            self._log_refusals = 0
        elif kind == "checkpoint":
            if operation.get("step") and not problem:
                self._failures = self._expiries = 0
            self._tell(Saved(self.saves.pop(0).number, problem, news))
        elif kind == "complete" and problem and problem["code"] == "too_large":
            self.end({"op": "fail", "reason": f"the result was refused: {problem['detail']}", "dead": True})
        elif kind == "release" and problem and "checkpoint" in operation:
            self.end({"op": "fail", "reason": f"the wait was refused: {problem['detail']}", "dead": problem["code"] == "too_large"})
        elif operation is self.progress:
            self.progress = None
        elif operation is self.ending:
            self.held = False

    def log_refused(self, limit: int) -> None:
        """A log for which no manager has room must not hold up a checkpoint or the ending."""
        self._log_refusals += 1
        if self._log_refusals >= limit and (self.ending or self.saves):
            logger.warning("task %s: a part of its log is dropped, because the cluster has no room for it", self.id)
            self.log.drop()

    def _lose(self) -> None:
        self.held = False
        self._tell(Lost(self.token, stop=False))
        for save in self.saves:
            self._tell(Saved(save.number, CLAIM_LOST))

    def _tell(self, message: Message) -> None:
        if self.process:
            self.process.tell(message)
