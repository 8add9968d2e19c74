"""What a handler's process knows about an attempt that it runs."""

from concurrent.futures import Future
from contextvars import ContextVar
from typing import Protocol

from ..endings import Stopped
from ..sending.sender import Sender
from .claim import Claim, Operation


class Reporter(Protocol):
    """Takes what an attempt reports: in a worker's process, or under `app.testing()`."""

    def log(self, claim: Claim, text: str) -> None: ...
    def progress(self, claim: Claim, operation: Operation) -> None: ...
    def save(self, claim: Claim, operation: Operation) -> Future[int]: ...


class Context:
    replays_each_step = False  # A test sets it, so that a workflow is handed over after each saved outcome of a step.

    def __init__(self, claim: Claim, reporter: Reporter, sender: Sender, keeps_log: bool) -> None:
        self.claim, self.reporter, self.sender, self._keeps_log = claim, reporter, sender, keeps_log
        self.lost = self.stopped = False
        self.failures, self.expiries = claim.failures, claim.expiries
        self.is_failure_logged = False  # Django logs the failures of its own tasks.
        self.has_own_checkpoint = bool(claim.checkpoint or claim.checkpoint_base64) and not claim.has_steps()

    def check_stop(self) -> None:
        if self.stopped:
            raise Stopped

    def write(self, text: str) -> None:
        if self._keeps_log:
            self.reporter.log(self.claim, text)

    def log(self, line: str) -> None:
        self.write(line.removesuffix("\n") + "\n")

    def save(self, operation: Operation) -> Future[int]:
        """The answer is the number of signals, messages and cancel requests that the task has got so far."""
        if operation.get("step"):
            self.failures = self.expiries = 0
        return self.reporter.save(self.claim, operation)


running_context: ContextVar[Context | None] = ContextVar("baton_context", default=None)
