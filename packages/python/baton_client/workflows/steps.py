"""The steps of a workflow as its checkpoint holds them. Each step is encoded once, and a save only joins the pieces."""

import json
import re
import time

from ..endings import GiveUp
from ..errors import BatonError
from ..running.claim import Claim, Operation
from ..values import MIB, Object, encode

_FRAME = b'{"batonSteps":1,"steps":[%b]}'


def wall_ms() -> int:
    return round(time.time() * 1000)


def outgrown(name: str, size: int) -> GiveUp:
    return GiveUp(f"the step {name!r} does not fit into the checkpoint: the steps need at least {size} bytes, and the limit is {MIB}")


class Steps:
    """`earlier` has the steps of earlier attempts by name. Threads must take turns at using this class."""

    def __init__(self, claim: Claim) -> None:
        saved = json.loads(claim.checkpoint if claim.has_steps() else _FRAME % b"")
        if saved["batonSteps"] != 1:
            raise BatonError("the task's steps were saved by a newer version of this package", code="unsupported_version")
        self.earlier: dict[str, Object] = {step["name"]: step for step in saved["steps"] if "retry" not in step}
        self.version = 0  # It rises with each change.
        self._encoded = {step["name"]: encode(step) for step in saved["steps"]}
        self._to_retry = self._encoded.keys() - self.earlier.keys()
        self._has_recovered = False
        self._size = len(_FRAME % b"") + sum(len(piece) + 1 for piece in self._encoded.values()) - 1
        self._uses: dict[str, int] = {}

    def begin(self, name: str, kind: str) -> Object:
        """Numbers a repeated name, and returns the saved step of that name or a new one."""
        unique = name
        while unique in self._uses:
            self._uses[name] += 1
            unique = f"{name}#{self._uses[name]}"
        self._uses[unique] = 1
        if unique not in self.earlier:
            self._encoded[unique] = self._encoded.pop(unique, b"")  # This keeps the steps in the order of their start.
        step = self.earlier.get(unique) or {"name": unique, "kind": kind, "at": wall_ms()}
        if step["kind"] != kind:
            raise GiveUp(f"{unique!r} was saved as a {step['kind']}, and is now a {kind}: give it another name")
        return step

    def put(self, step: Object) -> Object:
        """Returns the step as a later attempt will read it. Raises GiveUp, and changes nothing, if it cannot be stored."""
        name = step["name"]
        try:
            piece = encode(step, f"the result of the step {name!r}")
        except BatonError as error:
            raise GiveUp(str(error)) from None
        replaced = self._encoded[name]
        size = self._size + len(piece) + (-len(replaced) if replaced else len(b","))
        if size > MIB:
            raise outgrown(name, size)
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
