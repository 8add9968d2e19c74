"""The children of a gather: sending the next round of them, and reading what has become of a round."""

from collections.abc import Sequence
from contextlib import suppress
from typing import Any

from ..endings import GiveUp, Postpone
from ..errors import BatonError, ChildFailed, from_problem, is_transient
from ..running.context import Context
from ..sending.backend import ENDED
from ..sending.call import Call, Parent
from ..sending.handler_sends import postpones_for_memory
from ..sending.run import result_of
from ..transport.waiting import Waiter
from ..values import Object, digest_of, encode

_PAUSE = 5
_ROUND = 1000
_SMALL_ROUND = 24  # It fits beside 1,000 spawned children, so asking for their number is not worth a request.
_UNFINISHED_CHILDREN_MAX = 1024
# These two keep the failures of 10,000 children within a checkpoint.
_REASONS_MAX = 100
_REASON_LENGTH_MAX = 500


def postponed(context: Context, why: str, delay: float = _PAUSE) -> Postpone:
    context.log(f"[baton: postponed, because {why}]")
    return Postpone(delay)


def outgrown(name: str, size: int, limit: int) -> GiveUp:
    return GiveUp(f"the step {name!r} does not fit into the checkpoint: the steps need at least {size} bytes, and the limit is {limit}")


def child_failed(gather: Object) -> ChildFailed:
    failed, first = gather["failed"], gather["failed"][0]
    return ChildFailed(f"{len(failed)} of {gather['total']} children of {gather['name']!r} failed, first task {first['id']}: "
                       f"{first['reason']}", reason=first["reason"], failures=failed, results=gather["value"])


def _is_outage(error: BatonError) -> bool:
    """The codes do not tell a full disk from a missing right, or an outage from a queue that may never have room."""
    return error.cause == "disk_full" or (is_transient(error) and error.cause != "queue_has_limit")


async def send_round(waiter: Waiter, context: Context, parent: Parent, gather: Object, calls: Sequence[Call[Any]], run: int = 0) -> None:
    """The children start only if this attempt ends by suspending. After an error it must fail or be postponed, which discards them."""
    batch = calls[len(gather["value"]):][:_ROUND]
    batch = batch[:await _room_for(waiter, context, batch)]
    if "digest" in gather or len(batch) < gather["total"]:
        digest = digest_of(text for call in calls for text in (call.name, call.payload))
        if gather.setdefault("digest", digest) != digest:
            raise GiveUp(f"the list of the gather {gather['name']!r} has changed since its first children ran: build it from a step")
    children = [call.as_child(parent, with_completion=True, awaited=True, **_uid_of_child(context, run, gather, index, call))
                for index, call in enumerate(batch, len(gather["value"]))]
    try:
        gather["children"] = [run.id for run in await context.sender.send(waiter, children)]
    except BatonError as error:
        if error.code in ("invalid_argument", "too_large"):
            raise GiveUp(f"a child of the gather {gather['name']!r} was refused: {error}") from None
        if _is_outage(error) and not postpones_for_memory(error):
            raise postponed(context, f"the children of {gather['name']!r} cannot be sent: {error}") from None
        raise


def _uid_of_child(context: Context, run: int, gather: Object, index: int, call: Call[Any]) -> Object:
    """A restore may make the parent send the child again, under another id. The list may then have other work in this place."""
    place = [*[str(run)] * (run > 0), gather["name"], str(index)]
    return {"uid": digest_of([context.claim.uid, *place, call.name, call.payload])} if context.claim.uid else {}


async def _room_for(waiter: Waiter, context: Context, calls: Sequence[Call[Any]]) -> int:
    """No child starts before its whole round is stored. If a limit cannot be read, the send reports it."""
    backend, room = context.sender.backend, len(calls)
    with suppress(BatonError):
        if room > _SMALL_ROUND:
            room = min(room, _UNFINISHED_CHILDREN_MAX - (await backend.outcome(waiter, context.claim.task_id)).get("childrenOpen", 0))
    for queue in {call.queue for call in calls}:
        with suppress(BatonError):
            if room > 1 and (limit := await backend.max_tasks(waiter, queue)):
                room = min(room, max(limit // 2, 1))  # The other half is for the parent and for other senders.
    return room


async def read_round(waiter: Waiter, context: Context, gather: Object, limit: int) -> bool:
    """Adds the children's outcomes to the gather. Returns False, and changes nothing, if a child has not ended."""
    outcomes, size = [], 0
    try:
        for child in gather["children"]:
            task = await context.sender.backend.outcome(waiter, child)
            if task["status"] not in ENDED:
                return False
            size += len(task.get("result", ""))
            if size > limit:
                raise outgrown(gather["name"], size, limit)
            outcomes.append(_outcome_of(task))
    except BatonError as error:
        raise postponed(context, f"the children of {gather['name']!r} cannot be read: {error}") if error.retryable else error from None
    for child, (value, reason) in zip(gather.pop("children"), outcomes):
        if reason is not None:
            _add_failure(gather, len(gather["value"]), child, reason)
        gather["value"].append(value)
    return True


async def reread_failed(waiter: Waiter, context: Context, gather: Object) -> None:
    """Takes in the results of failed children that have been redriven since."""
    for failure in gather.pop("failed"):
        task = await context.sender.backend.outcome(waiter, failure["id"])
        if task["status"] not in ENDED:
            raise postponed(context, f"the children of {gather['name']!r} are running again")
        gather["value"][failure["index"]], reason = _outcome_of(task)
        if reason is not None:
            _add_failure(gather, failure["index"], failure["id"], reason)


def _add_failure(gather: Object, index: int, child: str, reason: str) -> None:
    failed = gather.setdefault("failed", [])
    failed.append({"index": index, "id": child, "reason": reason[:_REASON_LENGTH_MAX] if len(failed) < _REASONS_MAX else ""})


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
