"""Reads and saves the records of a workflow. One thread uses it at a time."""

import json
from collections.abc import Sequence

from ..endings import GiveUp
from ..errors import BatonError
from ..running.claim import Operation
from ..running.context import Context
from ..transport.waiting import Waiter
from ..values import MIB, Object, encode, journal, wall_ms
from .flow import unsaved
from .history import History
from .inbox import Inbox


async def read_pieces(waiter: Waiter, context: Context, inbox: Inbox) -> list[bytes]:
    """Raises GiveUp if a piece is lost. After a forced redrive, it then returns only the header, as far as that can be read."""
    pieces: list[bytes] = []
    try:
        for _ in inbox.answer["pieces"]:
            offset = sum(map(len, pieces))
            pieces.append(await context.sender.backend.checkpoint_from(waiter, context.claim.task_id, offset, context.claim.token))
    except BatonError as error:
        if error.code != "data_loss":
            raise
        if not inbox.answer.get("forced"):
            raise GiveUp("a part of the saved steps is lost. To run all steps again, use `baton dead redrive --force`") from None
        context.log("[baton: a part of the saved steps is lost, so the workflow starts over]")
        return [b"".join(pieces[0].partition(b"\n")[:2]) + b"["] if pieces else []  # An unfinished line has its piece written again.
    return pieces


class Store:
    """A record enters `history` only when it is saved. After a save has failed, the pieces are unknown, so no other save follows."""

    def __init__(self, context: Context, inbox: Inbox, pieces: Sequence[bytes]) -> None:
        self._context, self._inbox = context, inbox
        self._pieces, self._to_repeat = journal.split_unsaved(pieces)
        if not (self._pieces or self._to_repeat):
            self._to_repeat = journal.header_line(0, None, inbox.news)
        self.run, self.arguments, self.first_news, records = journal.parse(b"".join([*self._pieces, self._to_repeat]))
        self.history = History(records)
        self._state: Object = {}  # The handler's latest record of it.
        self._line = b""  # That of the last save.
        self._sequence = 0
        self._failure: Exception | None = None

    def set_state(self, value: bytes, seen: list[int]) -> None:
        """`seen` says how far the handler is. A replay that is not yet as far as the saved state publishes nothing."""
        if seen >= self.history.state.get("seen", seen):
            self._state = {"is": "state", "value": json.loads(value), "seen": seen}

    async def save(self, waiter: Waiter, records: list[Object], operation: Operation | None = None) -> None:
        """Also saves a changed state, and does nothing if there is nothing to save."""
        if "checkpoint" in (last := await self.add_to(waiter, records, operation or {"op": "checkpoint"})):
            await self._send(waiter, last, records)
            for record in json.loads(self._line):
                self.history.add(record)

    async def add_to(self, waiter: Waiter, records: list[Object], operation: Operation) -> Operation:
        """Returns the operation with the last piece of the save. Any full pieces before that are saved here."""
        if self._failure:
            raise self._failure
        state, saved = self._state, self.history.state
        has_state = bool(state) and (not saved or encode(state["value"]) != encode(saved["value"]))
        if not records and not has_state:
            return operation
        self._line = journal.line_of(encode(dict(record, at=wall_ms())) for record in [*records, *[state] * has_state])
        if (size := sum(map(len, self._pieces)) + len(self._to_repeat) + len(self._line)) > journal.SIZE_MAX:
            raise GiveUp(f"the step {_largest(records)!r} does not fit: the saved steps need {size} bytes, and the limit is "
                         f"{journal.SIZE_MAX}. Return smaller results, or drop the saved steps earlier with job.restart()")
        *full, last = journal.cut(self._pieces, self._to_repeat + self._line)
        self._to_repeat = b""
        for piece in full:
            await self._send(waiter, self._with(piece, {"op": "checkpoint"}), records)
        return self._with(last, operation)

    def restart(self, arguments: Object | None) -> Operation:
        """Returns the one operation that drops the saved steps and begins the next run."""
        data = journal.header_line(self.run + 1, arguments, self._inbox.news)
        if state := self._state or self.history.state:
            data += journal.line_of([encode({"is": "state", "value": state["value"], "at": wall_ms()})])
        if len(data) > MIB:
            raise GiveUp(f"job.restart() needs {len(data)} bytes for the arguments and the state, and the limit is {MIB}")
        return self._with(journal.Piece(0, data), {"op": "release", "delay": 0, "step": True, "childrenRead": True,
                                                   "forgetSignals": sorted(self.history.read_signals)})

    def _with(self, piece: journal.Piece, operation: Operation) -> Operation:
        self._pieces[piece.keep:] = [piece.data]
        self._sequence += 1
        operation = operation.copy()
        operation["keep"], operation["checkpoint"], operation["sequence"] = piece.keep, piece.data.decode(), self._sequence
        return operation

    async def _send(self, waiter: Waiter, operation: Operation, records: list[Object]) -> None:
        try:
            self._inbox.announced = await waiter.result(self._context.save(operation)) or 0
        except Exception as error:
            self._failure = unsaved(_largest(records), error) if isinstance(error, BatonError) else error
            raise self._failure from None


def _largest(records: list[Object]) -> str:
    return str(max(records, key=lambda record: len(encode(record)))["name"]) if records else "set_state"
