"""A task that a worker has claimed, and what the worker tells the cluster about it."""

import re
from typing import Literal, NamedTuple, Required, TypedDict

from ..values import Object

Frame = tuple[str, int, str, str]  # A place in a traceback: the file, the line, the function and the module.


class Claim(NamedTuple):
    """The members of REST's claim that the package reads. Durations are in seconds. Nobody may change the dictionaries."""
    task_id: str
    token: str = ""
    queue: str = ""
    task_type: str = ""
    task_name: str = ""
    request_id: str | None = None
    order_key: str | None = None
    tombstone: bool = False
    headers: dict[str, str] = {}
    signals: Object = {}
    payload: str = ""
    payload_base64: str = ""
    checkpoint: str = ""
    checkpoint_base64: str = ""
    created_at: str = ""
    run_at: str = ""
    delay: float = 0
    lease: float = 0
    time_limit: float | None = None
    attempt: int = 1
    failures: int = 0
    expiries: int = 0
    max_attempts: int | None = None
    max_total_attempts: int | None = None
    # Clusters below feature level 8 may send none of these four.
    uid: str = ""
    attempt_limit: int | None = None
    max_grace: float = 0
    checkpoint_pieces: int = 0  # The steps of `app.workflow` are fetched apart from the claim.

    def __repr__(self) -> str:
        """Error trackers send the variables of each frame, and the payload may have secrets."""
        return f"<claim of task {self.task_id}>"

    def __sentry_repr__(self) -> str:
        return repr(self)  # Sentry would list the items of a tuple.

    def with_payload(self, payload: str) -> "Claim":
        return self._replace(payload=payload, payload_base64="")

    def has_steps(self) -> bool:
        return self.checkpoint_pieces > 0 or self.checkpoint.startswith('{"batonSteps":')


_FIELD_OF_MEMBER = {re.sub("_(.)", lambda found: found[1].upper(), name): name for name in Claim.__annotations__}


def to_claim(members: Object) -> Claim:
    return Claim(**{_FIELD_OF_MEMBER[member]: value for member, value in members.items() if member in _FIELD_OF_MEMBER})


class Operation(TypedDict, total=False):
    """An item of POST /operations, without its claim. It passes from the handler to the cluster in this form."""
    op: Required[Literal["heartbeat", "check", "log", "progress", "checkpoint", "complete", "fail", "release"]]
    offset: int
    text: str
    percent: int
    checkpoint: str
    sequence: int
    step: bool
    result: str
    resultType: str
    reason: str
    fingerprint: str
    stepFailure: str
    dead: bool
    delay: float | None
    started: bool
    cutOff: bool
    grace: float
    signal: str
    children: bool
    keep: int
    received: list[int]
    forgetSignals: list[str]
    childrenRead: bool
    cancelChildren: bool
    news: int
    wait: str
    cancelled: bool
    pausesTest: bool  # Only for `app.testing()`.
    # These are only for the supervisor, which removes them.
    memoryFull: bool
    busyFor: float
    steps: Literal["none", "running", "overdue"]  # In a `check`: the worst that is true of a workflow's steps.
    frames: list[Frame]
    isEarly: bool  # The runner has yet to log this failure and to call the hooks. It then reports the failure again.
