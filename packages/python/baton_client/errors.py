"""The errors that the package raises."""

import builtins
from typing import Any, Required, TypedDict


class Problem(TypedDict, total=False):
    """An error as the REST API reports it."""
    code: Required[str]
    detail: Required[str]
    cause: str
    hint: str
    retryable: bool
    outcomeUnknown: bool


class BatonError(Exception):
    """The base of all errors. `code` is a stable word, and `retryable` says whether the same call may succeed later.

    An error from the server has its message without the hint in `detail`. It may have a `cause`, which is more exact than the code.
    """
    code = "internal"
    cause: str | None = None
    detail = ""
    retryable = False

    def __init__(self, message: str, **attributes: Any) -> None:
        super().__init__(message)
        vars(self).update(attributes)


class TaskFailed(BatonError):
    """The task is dead. `reason` is that of its last failure."""
    code = "task_failed"
    reason: str


class ChildFailed(BatonError):
    """Children of a gather have failed. `failures` has the `index`, `id` and `reason` of each, and `results` has None in their places."""
    code = "child_failed"
    reason: str
    failures: list[dict[str, Any]]
    results: list[Any]


class StepFailed(BatonError):
    """A step of a workflow has failed for good, though it may have had its effect.

    It has only what is saved of the last error, since a replay would not have more: the name of its class, its message, and in `fields`
    its numbers and its code. `code` is that of the original if it had one.
    """
    code: Any = "step_failed"
    step: str
    attempts: int
    error_name: str
    message: str
    fields: dict[str, Any]


class WaitTimedOut(BatonError):
    """No message has come for `job.receive()` in time. `step` is the name of that wait."""
    code = "wait_timed_out"
    step: str


class CancelRequested(BatonError):
    """Somebody has called `run.request_cancel()`. The workflow may clean up, and then ends as cancelled."""
    code = "cancel_requested"
    step: str


class TaskCancelled(BatonError):
    """The task was cancelled, or its time to live has passed."""
    code = "task_cancelled"


class ResultExpired(BatonError):
    """The task has succeeded, but its result was not stored or is no longer kept."""
    code = "result_expired"


class OutcomeUnknown(BatonError):
    """What was sent may or may not have been stored. Sending it again is safe only if it has a key."""
    code = "outcome_unknown"


class ClaimLost(BatonError):
    """This attempt no longer holds its task, and the handler should stop."""
    code = "claim_superseded"


class TimeoutError(BatonError, builtins.TimeoutError):
    """The task has not ended in the given time. The task itself is not affected."""
    code = "deadline_exceeded"
    retryable = True


class PartialSearch(BatonError):
    """A search has ended without reading all payloads, so tasks may be missing from what it has found."""
    code = "partial_search"
    retryable = True


class Unreachable(BatonError):
    """No manager was reached, so nothing was stored. With the cause "wrong_address", trying again does not help."""
    code = "unavailable"
    retryable = True


def invalid(message: str) -> BatonError:
    return BatonError(message, code="invalid_argument")


def _cause_of(problem: Problem) -> str | None:
    """Daemons up to 0.4.0 send no cause. Only this function may read the words of their messages."""
    phrases = {"disk_full": "nearly full", "queue_has_limit": "has a limit"}
    if "cause" in problem or not (problem.get("retryable") or problem["code"] == "denied"):
        return problem.get("cause")  # Other errors may quote a user's text.
    return next((cause for cause, phrase in phrases.items() if phrase in problem["detail"]), None)


def from_problem(problem: Problem) -> BatonError:
    detail, cause = problem["detail"], _cause_of(problem)
    if problem.get("outcomeUnknown"):
        return OutcomeUnknown(detail, detail=detail, cause=cause)
    kind = ClaimLost if problem["code"] == ClaimLost.code else BatonError
    message = ". ".join(filter(None, [detail, problem.get("hint")]))
    return kind(message, code=problem["code"], retryable=problem.get("retryable", False), detail=detail, cause=cause)


def is_memory_full(error: object) -> bool:
    """Tells whether a send was refused because the centers are short of memory."""
    return isinstance(error, BatonError) and error.cause == "memory_full"


def is_transient(error: BatonError) -> bool:
    """Tells whether a request that is safe to repeat should be tried again."""
    return error.retryable or isinstance(error, OutcomeUnknown)
