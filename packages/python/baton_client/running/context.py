"""What a handler's process knows about an attempt that it runs."""

from concurrent.futures import Future
from contextvars import ContextVar
from typing import Protocol

from ..sending.sender import Sender
from .claim import Claim, Operation


class Reporter(Protocol):
    """Takes what an attempt reports: in a worker's process, or under `app.testing()`."""

    def log(self, claim: Claim, text: str) -> None: ...
    def progress(self, claim: Claim, operation: Operation) -> None: ...
    def save(self, claim: Claim, operation: Operation) -> Future[None]: ...


class Context:
    def __init__(self, claim: Claim, reporter: Reporter, sender: Sender) -> None:
        self.claim, self.reporter, self.sender = claim, reporter, sender
        self.lost = False
        self.has_own_checkpoint = bool(claim.checkpoint or claim.checkpoint_base64) and not claim.has_steps()

    def log(self, line: str) -> None:
        self.reporter.log(self.claim, line.removesuffix("\n") + "\n")

    def save(self, operation: Operation) -> Future[None]:
        return self.reporter.save(self.claim, operation)


running_context: ContextVar[Context | None] = ContextVar("baton_context", default=None)
