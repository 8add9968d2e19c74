"""The steps of an `app.task` as its checkpoint holds them. Each step is encoded once, and a save only joins the pieces."""

import json
import re
from collections.abc import Mapping

from ...errors import BatonError
from ...running.claim import Claim, Operation
from ...values import MIB, Object, encode, wall_ms
from ..children import outgrown
from ..flow import encode_for_step

_FRAME = b'{"batonSteps":1,"steps":[%b]}'


class Steps:
    """`earlier` has the steps of earlier attempts by name. Threads must take turns at using this class."""

    def __init__(self, claim: Claim, uses: Mapping[str, int]) -> None:
        saved = json.loads(claim.checkpoint if claim.has_steps() else _FRAME % b"")
        if saved["batonSteps"] != 1:
            raise BatonError("the task's steps were saved by a newer version of this package", code="unsupported_version")
        self.earlier: dict[str, Object] = {step["name"]: step for step in saved["steps"] if "retry" not in step}
        self.version = 0  # It rises with each change.
        self._encoded = {step["name"]: encode(step) for step in saved["steps"]}
        self._to_retry = self._encoded.keys() - self.earlier.keys()
        self._has_recovered = False
        self._size = len(_FRAME % b"") + sum(len(piece) + 1 for piece in self._encoded.values()) - 1
        self._uses = uses
        self._last_end = max((step.get("end", 0) for step in saved["steps"]), default=0)

    def begin(self, unique: str, kind: str) -> Object:
        """Returns the saved step of that name, or a new one."""
        if unique not in self.earlier:
            self._encoded[unique] = self._encoded.pop(unique, b"")  # This keeps the steps in the order of their start.
        return self.earlier.get(unique) or {"name": unique, "kind": kind, "at": wall_ms()}

    def next_end(self) -> int:
        """No two steps get the same time, since a replay delivers their outcomes in this order."""
        self._last_end = max(wall_ms(), self._last_end + 1)
        return int(self._last_end)

    def put(self, step: Object) -> Object:
        """Returns the step as a later attempt will read it. Raises GiveUp, and changes nothing, if it cannot be stored."""
        name = step["name"]
        piece = encode_for_step(name, step)
        replaced = self._encoded[name]
        size = self._size + len(piece) + (-len(replaced) if replaced else len(b","))
        if size > MIB:
            raise outgrown(name, size, MIB)
        self._encoded[name], self._size = piece, size
        self._has_recovered |= name in self._to_retry and "error" not in step
        self.version += 1
        return dict(json.loads(piece))

    def amend(self, name: str, **fields: object) -> None:
        self.put(json.loads(self._encoded[name]) | fields)

    def has_advanced(self) -> bool:
        """Tells whether a failed step has now succeeded, or the replay has reached the last step of the earlier attempts."""
        return self._has_recovered or not self.earlier or next(reversed(self.earlier)) in self._uses

    def has_unreached_repeat(self, unique: str) -> bool:
        name = re.sub(r"#\d+$", "", unique)
        return f"{name}#{self._uses.get(name, 0) + 1}" in self.earlier

    def saved_by(self, operation: Operation) -> Operation:
        """Adds the steps to an operation, which then saves them."""
        operation["checkpoint"] = (_FRAME % b",".join(filter(None, self._encoded.values()))).decode()
        operation["sequence"] = self.version
        return operation
