"""Sends an app's calls through its hooks, to the cluster or into the outbox."""

from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from typing import Any

from ..errors import BatonError
from ..transport.waiting import Waiter
from .backend import Backend
from .call import Call, R
from .handler_sends import check_may_send
from .hooks import Hooks
from .outbox import for_outbox, transaction_of
from .run import Run, SendManyError


class Sender:
    def __init__(self, backend: Backend, converts: bool = False) -> None:
        self.backend, self.converts = backend, converts
        self.hooks: Hooks[Sequence[Call[Any]]] = Hooks()

    @contextmanager
    def using(self, backend: Backend) -> Iterator[None]:
        """Replaces the backend for the time of a test."""
        real, self.backend = self.backend, backend
        try:
            yield
        finally:
            self.backend = real

    async def send_many(self, waiter: Waiter, calls: Iterable[Call[R]]) -> list[Run[R]]:
        """Sends copies, because hooks may change a call."""
        return await self.send(waiter, [call.copy() for call in calls], many=True)

    async def send(self, waiter: Waiter, calls: list[Call[R]], many: bool = False) -> list[Run[R]]:
        if not calls:
            return []
        check_may_send()
        with self.hooks.around(tuple(calls)):
            if (tx := transaction_of(calls)) is not None:
                await self.backend.enqueue(waiter, tx, rows := [for_outbox(call) for call in calls])
                return [Run(self.backend, None, queue=row.queue, key=row.options["key"], _read=row.read_result) for row in rows]
            outcomes = [each if isinstance(each, BatonError)
                        else Run(self.backend, each["taskId"], each.get("duplicate", False), _read=call.read_result)
                        for call, each in zip(calls, await self.backend.send(waiter, calls))]
            errors = [each for each in outcomes if isinstance(each, BatonError)]
            if errors and many:
                # Sending the whole list again is safe only if none of it was stored.
                retryable = len(errors) == len(calls) and all(error.retryable for error in errors)
                raise SendManyError(f"{len(errors)} of {len(calls)} tasks were not confirmed, the first because: {errors[0]}",
                                    code=errors[0].code, cause=errors[0].cause, retryable=retryable, outcomes=outcomes)
            if errors:
                raise errors[0]
        return [each for each in outcomes if isinstance(each, Run)]
