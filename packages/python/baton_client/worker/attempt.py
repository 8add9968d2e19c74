"""One claim in the supervisor: what the cluster has yet to be told about it, and what the answers mean."""

import math
from time import monotonic

from ..errors import ClaimLost
from ..values import MIB, Object, utf8
from . import logger
from .pool import Process

CLAIM_LOST = {"code": ClaimLost.code, "detail": "this attempt no longer holds its task: it was cancelled, or its time has run out"}
_CHECK_INTERVAL = 0.5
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

    def chunk(self) -> Object:
        return {"op": "log", "offset": self._offset, "text": self._data[:_CHUNK_MAX].decode(errors="ignore")}

    def drop(self) -> None:
        self._offset, self._data, self._stored = self._offset + len(self._data), bytearray(), 0

    def confirm(self, chunk: Object) -> None:
        self._stored = len(utf8(chunk["text"]))
        if self._stored >= _CHUNK_MIN:
            del self._data[:self._stored]
            self._offset, self._stored = self._offset + self._stored, 0


class Attempt:
    """Nothing is forgotten before the cluster has answered it, so a request that fails needs no undoing."""

    def __init__(self, claim: Object) -> None:
        now = monotonic()
        self.claim, self.came_at = claim, now
        self.id: str = claim["taskId"]
        self.token: str = claim["token"]
        self.lease: float = claim["lease"]
        self.time_limit: float = claim.get("timeLimit", math.inf)
        self.stop_at = self.evict_at = math.inf
        self.handler = ""
        self.defaults: Object = {}
        self._failures: int = claim.get("failures", 0)
        self.started = False
        self.process: Process | None = None
        self.log = Log()
        self._log_refusals = 0
        self.progress: Object | None = None
        self.saves: list[tuple[int, Object]] = []
        self.ending: Object | None = None
        self.held = True
        self.in_flight = False  # At most one request has its operations, which keeps them in order.
        self._heartbeat_at = self._check_at = now + _CHECK_INTERVAL

    def adopt(self, defaults: Object) -> None:
        """Takes the handler's options where the task has none of its own. The cluster does not know them, and keeps its queue's limits."""
        own = {*self.claim, *(("maxAttempts", "maxExpiries") if "maxTotalAttempts" in self.claim else ())}
        self.defaults = {name: value for name, value in defaults.items() if name not in own}
        self.time_limit = min(self.time_limit, self.defaults.get("executionTimeout") or math.inf)

    def with_defaults(self, ending: Object) -> Object:
        if ending["op"] != "fail" or ending.get("dead"):
            return ending
        if self._failures + 1 >= self.defaults.get("maxAttempts", math.inf):
            return {**ending, "dead": True, "delay": None}
        if ending.get("delay") is None and self.defaults.keys() >= {"backoffMin", "backoffMax"}:
            return {**ending, "delay": min(self.defaults["backoffMin"] * 2**self._failures, self.defaults["backoffMax"])}
        return ending

    def is_urgent(self) -> bool:
        return bool(self.ending or self.saves) or not self.log.fits_one_chunk()

    def is_due(self, now: float) -> bool:
        return now >= min(self._heartbeat_at, self._check_at) or bool(self.progress) or self.log.has_news() or self.is_urgent()

    def operations(self, now: float) -> list[Object]:
        operations: list[Object] = [{"op": "heartbeat"}] if now >= self._heartbeat_at else []
        if self.log.has_news():
            operations.append(self.log.chunk())
        if self.saves:
            operations.append({"op": "checkpoint", **self.saves[0][1]})
        if self.progress:
            operations.append(self.progress)
        if self.ending and len(self.saves) <= 1 and self.log.fits_one_chunk():
            operations.append(self.ending)
        return operations or [{"op": "check"}]

    def settle(self, operation: Object, problem: Object | None, sent_at: float) -> None:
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
            self._heartbeat_at = sent_at + self.lease / 3
        elif kind == "log":
            self.log.confirm(operation)
            self._log_refusals = 0
        elif kind == "checkpoint":
            if operation.get("step") and not problem:
                self._failures = 0
            self._tell("saved", self.saves.pop(0)[0], problem)
        elif kind == "complete" and problem and problem["code"] == "too_large":
            self.ending = {"op": "fail", "reason": f"the result was refused: {problem['detail']}", "dead": True}
        elif kind == "release" and problem and "checkpoint" in operation:
            self.ending = {"op": "fail", "reason": f"the wait was refused: {problem['detail']}", "dead": problem["code"] == "too_large"}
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
        self._tell("lost", self.token, False)
        for number, _ in self.saves:
            self._tell("saved", number, CLAIM_LOST)

    def _tell(self, *message: object) -> None:
        if self.process:
            self.process.tell(*message)
