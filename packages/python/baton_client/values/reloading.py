"""Tells a function that its module defines anew, after a reload, from a second function of the same name."""

import sys
from collections.abc import Iterator
from typing import Generic, TypeVar

F = TypeVar("F")


class Origin:
    """The import that has defined a function. Each import or reload gives a module a new spec."""

    def __init__(self, function: object) -> None:
        self.module = getattr(function, "__module__", "")
        self.spec = getattr(sys.modules.get(self.module), "__spec__", None)

    def replaces(self, earlier: "Origin") -> bool:
        at_prompt = self.module == "__main__" and hasattr(sys, "ps1")
        return self.module == earlier.module and (self.spec is not earlier.spec or at_prompt)


class Functions(Generic[F]):
    """Functions in the order in which they were added. A function from a reloaded module takes the place of its earlier self."""

    def __init__(self) -> None:
        self._entries: list[tuple[F, Origin]] = []

    def add(self, function: F) -> F:
        origin, name = Origin(function), getattr(function, "__qualname__", None)
        at = next((at for at, (old, old_origin) in enumerate(self._entries)
                   if origin.replaces(old_origin) and getattr(old, "__qualname__", None) == name), len(self._entries))
        self._entries[at:at + 1] = [(function, origin)]
        return function

    def __iter__(self) -> Iterator[F]:
        return (function for function, _ in self._entries)

    def __len__(self) -> int:
        return len(self._entries)
