"""A task with its arguments, as it is sent."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Generic, Protocol, TypeVar, runtime_checkable

from ..values import Object, encode
from ..values.typed import Reader
from .parameters import POSITIONAL_HEADER

R = TypeVar("R", covariant=True)


@runtime_checkable
class Parent(Protocol):
    """The job of a running task, as far as its children need it."""
    id: str
    token: str


@dataclass
class Call(Generic[R]):
    """A task with its arguments, ready to be sent. A hook may change its `headers`."""
    name: str
    payload: str
    options: Mapping[str, Any]
    headers: dict[str, str]
    _fields: Object = field(repr=False)
    _positional: Sequence[str] = field(default=(), repr=False, compare=False)
    read_result: Reader | None = field(default=None, repr=False, compare=False)  # It is not public.

    @property
    def queue(self) -> str:
        return str(self._fields.get("queue", "default"))

    @property
    def arguments(self) -> Object:
        return dict(json.loads(self.payload))

    # The following methods are not public.

    def copy(self, options: Object | None = None, **fields: object) -> Call[R]:
        """Adds options. `fields` says the same in the terms of REST."""
        return Call(self.name, self.payload, {**self.options, **(options or {})}, dict(self.headers), self._fields | fields,
                    self._positional, self.read_result)

    def as_child(self, parent: Parent, with_completion: bool, **fields: object) -> Call[R]:
        options = {"parent": parent, "with_completion": with_completion}
        # Workflows that fill a limited queue must not block their children. Those have a uid, if the cluster knows the option.
        if "uid" in fields and getattr(parent, "queue", None) == self.queue:
            fields["overLimit"] = True
        return self.copy(options, parent=parent.id, parentToken=parent.token, withCompletion=with_completion, **fields)

    def encode(self) -> bytes:
        headers = {**self.headers, POSITIONAL_HEADER: " ".join(self._positional)} if self._positional else self.headers
        fields = {**self._fields, "taskType": self.name, "payload": self.payload, "headers": headers or None}
        return encode(fields, "the options of the task")
