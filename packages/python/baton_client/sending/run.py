"""A task that was sent: its status, state and result, and signalling, messaging or cancelling it."""

import base64
import json
import math
from collections.abc import AsyncGenerator, Awaitable, Callable, Generator
from dataclasses import dataclass, field
from time import monotonic
from typing import Any, Generic, cast

from ..errors import BatonError, ResultExpired, TaskCancelled, TaskFailed, TimeoutError, Unreachable, from_problem, invalid
from ..transport.waiting import ASYNC, BLOCKING, T, Waiter, block
from ..values import Duration, Object, check_name, encode, seconds
from ..values.typed import Reader
from .backend import ENDED, Backend
from .call import R
from .handler_sends import check_may_send
from .message import Message
from .state import read_state

_SIGNAL_BYTES_MAX = 1024
_LOOKS_PER_SECOND = 250  # Shared by the waits of one event loop that get no long poll.
_GAP_PATIENCE = 30  # How long a part of a log may be out of reach, as during a failover, before it counts as a gap.


@dataclass(unsafe_hash=True)
class Run(Generic[R]):
    """A task in the cluster. `duplicate` says that its key was known, so that the send has returned the earlier task.

    Only a run that was sent with `tx` has a `queue` and a `key`. Its `id` is None until one of its methods has found the task by them.
    """
    _backend: Backend = field(repr=False, compare=False)
    id: str | Any = field(compare=False)  # `str | None` would force a check on all code that never uses `tx`.
    duplicate: bool = field(default=False, compare=False)
    queue: str = ""
    key: str = ""
    _read: Reader | None = field(default=None, repr=False, compare=False)  # Converts the result.
    _first_id: str | None = field(init=False, repr=False)  # The hash must not change when the task is found.

    def __post_init__(self) -> None:
        self._first_id = self.id

    def __baton_json__(self) -> object:
        """A handler may end with `return other.send(...)`."""
        return self.id

    def info(self) -> Object:
        """Returns the task as the REST API shows it."""
        return block(self._backend.info(BLOCKING, block(self._find(BLOCKING))))

    def status(self) -> str:
        """Returns a word such as PENDING, SCHEDULED, RUNNING, SUCCESS, FAILED or CANCELLED."""
        return str(self.info()["status"])

    async def status_async(self) -> str:
        return str((await self._backend.info(ASYNC, await self._find(ASYNC)))["status"])

    def cancel(self) -> None:
        """Cancels the task, or the task that has replaced it. If it is running, its handler sees `job.lost` within a second."""
        block(self._cancel(BLOCKING, self._backend.cancel))

    async def cancel_async(self) -> None:
        await self._cancel(ASYNC, self._backend.cancel)

    def request_cancel(self) -> None:
        """Asks a workflow to end. Its handler gets CancelRequested at its open wait or its next step, and may clean up."""
        block(self._cancel(BLOCKING, self._backend.request_cancel))

    async def request_cancel_async(self) -> None:
        await self._cancel(ASYNC, self._backend.request_cancel)

    def signal(self, name: str, value: object = True) -> bool:
        """Sends the value that `job.wait(name)` returns. The task keeps the first signal of each name, even if it does not wait yet.

        Returns False if the signal has another value already, so that this one is ignored.
        """
        return block(self._signal(BLOCKING, name, value))

    async def signal_async(self, name: str, value: object = True) -> bool:
        return await self._signal(ASYNC, name, value)

    def message(self, name: str, value: object = True) -> None:
        """Adds a message to the workflow's inbox, from which each `job.receive(name)` takes the next."""
        block(self._message(BLOCKING, Message(name, value)))

    async def message_async(self, name: str, value: object = True) -> None:
        await self._message(ASYNC, Message(name, value))

    def state(self) -> Any:
        """Returns what the workflow has last saved with `job.set_state()`, or None."""
        return block(read_state(BLOCKING, self._backend, block(self._find(BLOCKING))))

    async def state_async(self) -> Any:
        return await read_state(ASYNC, self._backend, await self._find(ASYNC))

    def wait(self, timeout: Duration | None = None) -> None:
        """Returns when the task, or the task that has replaced it, has succeeded. Raises TaskFailed, TaskCancelled or TimeoutError."""
        block(self._success(BLOCKING, timeout, needs_result=False))

    async def wait_async(self, timeout: Duration | None = None) -> None:
        await self._success(ASYNC, timeout, needs_result=False)

    def result(self, timeout: Duration | None = None) -> R:
        """Waits like `wait()`, and returns what the handler has returned. Raises ResultExpired if that is not kept."""
        return cast(R, self._decode(block(self._success(BLOCKING, timeout, needs_result=True))))

    async def result_async(self, timeout: Duration | None = None) -> R:
        return cast(R, self._decode(await self._success(ASYNC, timeout, needs_result=True)))

    def follow(self, timeout: Duration | None = None) -> Generator[Object, None, None]:
        """Yields the task's output and progress as they come, until it has ended in any way. Raises TimeoutError.

        The `type` of an item is "output" with `text` and `attempt`, "progress" with `percent` and `text`,
        or "gap" with `bytes` and `attempt`.
        """
        items = self._follow(BLOCKING, timeout)
        while item := block(anext(items, None)):
            yield item

    def follow_async(self, timeout: Duration | None = None) -> AsyncGenerator[Object, None]:
        return self._follow(ASYNC, timeout)

    async def _follow(self, waiter: Waiter, timeout: Duration | None) -> AsyncGenerator[Object, None]:
        """It holds nothing while it yields, so its caller may leave at any time."""
        deadline = math.inf if timeout is None else monotonic() + seconds(timeout)
        search_until = monotonic() + self._backend.cluster.timeout if timeout is None else deadline
        task_id, cursor, progress, obstacle, pause, gap_at = self.id, "", None, "", 0.025, math.inf
        while True:
            try:
                task_id = task_id or await self._find(waiter, search_until + 1)
                task, page = await self._backend.news(waiter, task_id, cursor, max(deadline, monotonic()) + 1)
            except BatonError as error:
                obstacle = _wait_out(error, obstacle)
            else:
                unavailable = any("unavailableBytes" in piece for piece in page["pieces"])
                gap_at = min(gap_at, monotonic() + _GAP_PATIENCE) if unavailable else math.inf
                obstacle = "a part of its log is unavailable" if unavailable else f"it is {task['status']}"
                if "replacedBy" in task:
                    task_id, cursor = task["replacedBy"], ""
                    continue
                if not unavailable or monotonic() >= gap_at:
                    items, cursor = list(map(_item_of, page["pieces"])), page["cursor"]
                    if task.get("progress", progress) != progress:
                        items.append({"type": "progress", **(progress := task["progress"])})
                    for item in items:
                        pause = 0.025
                        yield item
                    if task["status"] in ENDED and not page["more"]:
                        return
                    pause = 0 if page["more"] else pause
            if monotonic() >= (deadline if task_id else search_until):
                raise TimeoutError(f"following task {task_id or repr(self.key)} has timed out: {obstacle}")
            await waiter.sleep(pause)
            pause = min(pause * 2 + 0.01, 0.25)

    async def _find(self, waiter: Waiter, deadline: float = math.inf) -> str:
        if not (found := self.id or await self._backend.find(waiter, self.queue, self.key, deadline)):
            raise BatonError(f"the queue {self.queue!r} has no task with the key {self.key!r}: its transaction has not committed, or the "
                             "relay has not sent it yet or has set it aside", code="not_found", retryable=True)
        self.id = found
        return found

    async def _signal(self, waiter: Waiter, name: str, value: object) -> bool:
        if value is None:
            raise invalid("a signal's value cannot be None, which is what job.wait() returns at its timeout")
        value = json.loads(encode(value, "the signal's value", _SIGNAL_BYTES_MAX))
        return await self._tell(waiter, lambda task_id: self._backend.signal(waiter, task_id, check_name(name), value))

    async def _message(self, waiter: Waiter, message: Message) -> None:
        await self._tell(waiter, lambda task_id: message.post(waiter, self._backend, task_id))

    async def _tell(self, waiter: Waiter, request: Callable[[str], Awaitable[T]]) -> T:
        """Makes a request of the task, or of the task that has replaced it."""
        check_may_send()
        task_id = await self._find(waiter)
        while True:
            try:
                return await request(task_id)
            except BatonError as error:
                if error.code != "conflict" or not (task_id := await self._replacement_of(waiter, task_id) or ""):
                    raise

    async def _cancel(self, waiter: Waiter, cancel: Callable[[Waiter, str], Awaitable[None]]) -> None:
        check_may_send()
        task_id: str | None = await self._find(waiter)
        while task_id:
            await cancel(waiter, task_id)
            task_id = await self._replacement_of(waiter, task_id)

    async def _replacement_of(self, waiter: Waiter, task_id: str) -> str | None:
        try:
            return (await self._backend.outcome(waiter, task_id)).get("replacedBy")
        except BatonError as error:
            if error.retryable:
                raise
            return None  # The task is no longer kept, or the caller may not read it.

    async def _success(self, waiter: Waiter, timeout: Duration | None, needs_result: bool) -> Object:
        waiter.crowd += 1
        try:
            return await self._watch(waiter, math.inf if timeout is None else monotonic() + seconds(timeout), needs_result)
        finally:
            waiter.crowd -= 1

    async def _watch(self, waiter: Waiter, deadline: float, needs_result: bool) -> Object:
        task_id, obstacle, pause = self.id, "", 0.005
        # After a rollback the task never comes, so the search for it ends even without a timeout.
        search_until = monotonic() + self._backend.cluster.timeout if deadline == math.inf else deadline
        while True:
            next_look = min(monotonic() + pause, deadline)
            try:
                task_id = task_id or await self._find(waiter, search_until + 1)
                task = await self._backend.info(waiter, task_id, deadline)
                if "replacedBy" in task:
                    task_id, obstacle = task["replacedBy"], "it was replaced"
                    continue
                if task["status"] == "FAILED":
                    reason = task.get("reason", "its reason is not kept")
                    raise TaskFailed(f"task {task_id} has failed: {reason!r}", reason=reason)
                if task["status"] == "CANCELLED":
                    raise TaskCancelled(f"task {task_id} was cancelled")
                if needs_result and "resultError" in task and task["resultError"]["code"] != "not_found":
                    raise from_problem(task["resultError"])
                if task["status"] == "SUCCESS":
                    return task
                obstacle = f"it is {task['status']}"
            except BatonError as error:
                obstacle = _wait_out(error, obstacle)
            if monotonic() >= (deadline if task_id else search_until):
                raise TimeoutError(f"the wait for task {task_id or repr(self.key)} has timed out: {obstacle}")
            await waiter.sleep(max(next_look - monotonic(), 0))
            pause = min(pause * 2, max(0.25, waiter.crowd / _LOOKS_PER_SECOND))

    def _decode(self, task: Object) -> Any:
        if "result" not in task and "resultBase64" not in task:
            raise ResultExpired(f"task {task['taskId']} has succeeded, but its result is no longer kept, or it has result=False")
        return self._read(result_of(task)) if self._read else result_of(task)


def _wait_out(error: BatonError, obstacle: str) -> str:
    """An outage becomes the next obstacle of a wait, unless there was no manager from the start. Other errors are raised."""
    if not error.retryable or isinstance(error, TimeoutError) or (isinstance(error, Unreachable) and not obstacle):
        raise error
    return str(error)


def _item_of(piece: Object) -> Object:
    if "text" in piece:
        return {"type": "output", "text": piece["text"], "attempt": piece.get("attempt", 0)}
    return {"type": "gap", "bytes": piece.get("omittedBytes") or piece["unavailableBytes"], "attempt": piece.get("attempt", 0)}


def result_of(task: Object) -> Any:
    """Workers that do not use this package may also have stored plain text or bytes."""
    if "resultBase64" in task:
        return base64.b64decode(task["resultBase64"])
    return json.loads(task["result"]) if task.get("resultType") == "application/json" else task.get("result")


class SendManyError(BatonError):
    """Some tasks of a list were not confirmed. `outcomes` has a run or an error for each task, and `code` is that of the first error."""
    __module__ = "baton_client.errors"  # Saved steps and pickles name the class so.
    outcomes: list[Run[Any] | BatonError]
