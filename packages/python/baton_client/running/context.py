"""What a handler's process knows about an attempt that it runs."""

import logging
from concurrent.futures import Future
from contextvars import ContextVar, copy_context
from typing import Literal, Protocol

from ..endings import Stopped, outside_frames
from ..sending.sender import Sender
from ..values import Object, encode, logger
from .claim import Claim, Operation
from .masking import receivers_of


class Reporter(Protocol):
    """Takes what an attempt reports: in a worker's process, or under `app.testing()`."""

    def log(self, claim: Claim, text: str) -> None: ...
    def progress(self, claim: Claim, operation: Operation) -> None: ...
    def save(self, claim: Claim, operation: Operation) -> Future[int]: ...


class Context:
    is_telling = False  # The hooks for the last failure are running, which may spawn although the steps are over.
    replays_each_step = False  # A test sets it, so that a workflow is handed over after each saved outcome of a step.

    def __init__(self, claim: Claim, reporter: Reporter, sender: Sender, keeps_log: bool) -> None:
        self.claim, self.reporter, self.sender, self._keeps_log = claim, reporter, sender, keeps_log
        self.lost = self.stopped = False
        self.is_draining = False  # The worker is stopping, so no further step of a workflow begins.
        self.restarts = 0  # Those of a workflow.
        self.module = ""  # That of the handler.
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

    def enter_run(self, restarts: int, arguments: Object | None) -> None:
        """Takes over a workflow's last restart, whose arguments replace the task's payload."""
        self.restarts = restarts
        if arguments is not None:
            self.claim = self.claim.with_payload(encode(arguments).decode())

    def log_error(self, level: int, what: str, reason: str = "", error: BaseException | None = None) -> None:
        """Tells the application, and not the task's log. It may have set up only the loggers of its own modules."""
        own = logging.getLogger(self.module)
        source = own if not receivers_of(logger) and receivers_of(own) and own.isEnabledFor(level) else logger
        (outside := copy_context()).run(running_context.set, None)
        subject = self.claim.task_type or self.claim.task_name, self.claim.task_id, what
        if error is None:
            outside.run(source.log, level, "task %s (id %s) %s", *subject)
        else:
            outside.run(source.log, level, "task %s (id %s) %s: %s", *subject, reason, exc_info=(type(error), error, outside_frames(error)))

    def watch_step(self, name: str, state: Literal["running", "overdue", "saved"]) -> None:
        """A worker ends the attempt if a step of a workflow stays overdue, and does not count a crash in a step against the task."""

    def save(self, operation: Operation) -> Future[int]:
        """The answer is the number of signals, messages and cancel requests that the task has got so far."""
        if operation.get("step"):
            self.failures = self.expiries = 0
        return self.reporter.save(self.claim, operation)


running_context: ContextVar[Context | None] = ContextVar("baton_context", default=None)
