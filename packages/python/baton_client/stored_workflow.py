"""What the stand-in of `app.testing()` keeps of a workflow beside its task: the pieces of its checkpoint, its inbox and its clock."""

import json
import math
import threading
import time
from collections.abc import Mapping
from typing import Any

from .errors import BatonError, invalid
from .values import MIB, Object, encode, utf8

_PIECES_MAX = 64
_SIGNALS_MAX = 32
_MESSAGES_MAX = 256
_INBOX_BYTES_MAX = 256 * 1024


class StoredWorkflow:
    """Any task has one. Threads may share it, and a call that raises changes nothing."""

    def __init__(self, task: Object) -> None:
        self.pieces: list[bytes] = []
        self.news = 0
        self.is_cancel_requested = False
        self._task = task
        self._messages: dict[int, Object] = {}
        self._message_ids: set[str] = set()
        self._signal_arrivals: dict[str, Object] = {}
        self._last_save = ("", 0)  # Its token and its sequence.
        self._skipped = 0
        self._lock = threading.Lock()

    def clock(self) -> int:
        """It runs with real time, because a worker adds its own time to what it has read."""
        return math.floor(time.monotonic() * 1000) + self._skipped

    def skip(self, duration: float) -> None:
        self._skipped += math.ceil(duration * 1000)

    def show(self, has_ended: bool) -> Object:
        with self._lock:
            signals = [{"name": name, "value": value, **self._signal_arrivals.get(name, {"number": 0, "clock": 0})}
                       for name, value in self._task.get("signals", {}).items()]
            messages = [{field: each[field] for field in each if not (has_ended and field == "value")} for each in self._messages.values()]
            return dict(json.loads(encode({"clock": self.clock(), "news": self.news, "pieces": list(map(len, self.pieces)),
                                           "signals": signals, "messages": messages, "cancelRequested": self.is_cancel_requested})))

    def read(self, offset: int) -> bytes:
        for piece in self.pieces:
            if offset < len(piece):
                return piece[offset:]
            offset -= len(piece)
        return b""

    def save(self, token: str, operation: Mapping[str, Any]) -> None:
        if "keep" not in operation:
            if self.pieces:
                raise BatonError("the checkpoint is in pieces, so a save must say how many it keeps", code="conflict")
            self._task["checkpoint"] = operation["checkpoint"]
            return
        keep, piece = operation["keep"], utf8(operation.get("checkpoint", ""))
        if not piece or not operation.get("sequence"):
            raise invalid("a save with keep needs a checkpoint and a sequence")
        if len(piece) > MIB or keep >= _PIECES_MAX:
            raise BatonError(f"a checkpoint may have {_PIECES_MAX} pieces of 1 MiB", code="too_large")
        with self._lock:
            if token == self._last_save[0] and operation["sequence"] <= self._last_save[1]:
                return
            if keep > len(self.pieces) or self._task.get("checkpoint"):
                raise BatonError(f"the checkpoint does not have {keep} pieces to keep", code="conflict")
            self.pieces, self._last_save = [*self.pieces[:keep], piece], (token, operation["sequence"])
            for number in operation.get("received", ()):
                self._messages.pop(number, None)
            if forgotten := operation.get("forgetSignals"):
                self._task["signals"] = {name: value for name, value in self._task.get("signals", {}).items() if name not in forgotten}

    def signal(self, name: str, value: object) -> bool:
        """Returns False if the signal has another value already."""
        with self._lock:
            if name in (signals := self._task.get("signals", {})):
                return encode(signals[name]) == encode(value)
            if len(signals) >= _SIGNALS_MAX:
                raise BatonError(f"the task already has {_SIGNALS_MAX} signals, which is the limit", code="too_large")
            self._task["signals"], self._signal_arrivals[name] = signals | {name: value}, self._arrival()
            return True

    def has_had(self, message_id: str) -> bool:
        return message_id in self._message_ids

    def add_message(self, name: str, value: bytes, message_id: str, starts: bool) -> None:
        with self._lock:
            size = len(value) + sum(len(encode(each["value"])) for each in self._messages.values())
            factor = 1 if any(each["name"] == name for each in self._messages.values()) else 2
            if len(self._messages) >= factor * _MESSAGES_MAX or size > factor * _INBOX_BYTES_MAX:
                raise BatonError("the task's inbox is full", code="retry_later", retryable=True)
            message = {"name": name, "value": json.loads(value), **self._arrival(), **({"starts": True} if starts else {})}
            self._messages[self.news] = message
            self._message_ids.add(message_id)

    def request_cancel(self) -> None:
        with self._lock:
            self.news += not self.is_cancel_requested
            self.is_cancel_requested = True

    def is_started_after(self, news: float) -> bool:
        with self._lock:
            return any(number > news and "starts" in message for number, message in self._messages.items())

    def _arrival(self) -> Object:
        self.news += 1
        return {"number": self.news, "clock": self.clock()}
