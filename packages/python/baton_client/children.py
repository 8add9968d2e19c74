"""The children of a gather: sending the next round of them, and reading what has become of a round."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from typing import TYPE_CHECKING, Any

from .backend import ENDED, Backend
from .endings import GiveUp
from .errors import BatonError, from_problem
from .run import result_of
from .steps import outgrown
from .values import MIB, Object, digest_of, encode
from .waiting import Waiter

if TYPE_CHECKING:
    from .job import Job
    from .task import Call

_ROUND = 1000
# These two keep the failures of 10,000 children within a checkpoint.
_REASONS_MAX = 100
_REASON_LENGTH_MAX = 500


async def send_round(waiter: Waiter, job: Job, gather: Object, calls: Sequence[Call[Any]]) -> None:
    """The children start only if this attempt ends by suspending. After an error it must fail, which discards them."""
    if gather["total"] > _ROUND:
        digest = digest_of(text for call in calls for text in (call.name, call.payload))
        if gather.setdefault("digest", digest) != digest:
            raise GiveUp(f"the list of the gather {gather['name']!r} has changed since its first children ran: build it from a step")
    children = [call._copy(parent=job, with_completion=True) for call in calls[len(gather["value"]):][:_ROUND]]
    for child in children:
        child._fields["awaited"] = True
    try:
        gather["children"] = [run.id for run in await job._app._send(waiter, children)]
    except BatonError as error:
        if error.code in ("invalid_argument", "too_large"):
            raise GiveUp(f"a child of the gather {gather['name']!r} was refused: {error}") from None
        raise


async def read_round(waiter: Waiter, backend: Backend, gather: Object) -> bool:
    """Adds the children's outcomes to the gather. Returns False, and changes nothing, if a child has not ended."""
    outcomes, size = [], 0
    for child in gather["children"]:
        task = await backend.outcome(waiter, child)
        if task["status"] not in ENDED:
            return False
        size += len(task.get("result", ""))
        if size > MIB:
            raise outgrown(gather["name"], size)
        outcomes.append(_outcome_of(task))
    for child, (value, reason) in zip(gather.pop("children"), outcomes):
        if reason is not None:
            failed = gather.setdefault("failed", [])
            kept = reason[:_REASON_LENGTH_MAX] if len(failed) < _REASONS_MAX else ""
            failed.append({"index": len(gather["value"]), "id": child, "reason": kept})
        gather["value"].append(value)
    return True


def _outcome_of(task: Object) -> tuple[Any, str | None]:
    """Returns a child's result, or the reason why it has none."""
    if task["status"] == "CANCELLED":
        return None, "it was cancelled"
    if task["status"] == "FAILED":
        return None, task.get("reason", "its reason is not kept")
    if "resultError" in task and task["resultError"]["code"] not in ("not_found", "data_loss"):
        raise from_problem(task["resultError"])
    if "resultError" in task or "queue" not in task:
        return None, "its result is lost"
    with suppress(ValueError, BatonError):
        value = result_of(task)
        encode(value)
        return value, None
    return None, "its result is not JSON"
