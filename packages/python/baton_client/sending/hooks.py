"""Hooks around sending and running. Each is a context manager, so that one hook serves both blocking and async code."""

import inspect
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from typing import Any, Generic, TypeAlias

from ..errors import invalid
from ..transport.waiting import T
from ..values.reloading import Functions

Hook: TypeAlias = Callable[[T], Iterator[None] | AbstractContextManager[Any]]


class Hooks(Generic[T]):
    """The first hook is the outermost. A hook sees an exception and may raise another, but cannot turn it into a success."""

    def __init__(self) -> None:
        self._functions = Functions[Any]()
        self._hooks: list[Any] = []

    def add(self, hook: Hook[T]) -> Hook[T]:
        if inspect.iscoroutinefunction(hook) or inspect.isasyncgenfunction(hook):
            raise invalid("a hook must be a plain `def` with one `yield`; it then serves async code too")
        self._functions.add(hook)
        self._hooks = [contextmanager(each) if inspect.isgeneratorfunction(each) else each for each in self._functions]
        return hook

    def around(self, subject: T, depth: int = 0) -> AbstractContextManager[None]:
        return self._nested(subject, depth) if depth < len(self._hooks) else nullcontext()

    @contextmanager
    def _nested(self, subject: T, depth: int) -> Iterator[None]:
        failure = None
        with self._hooks[depth](subject):
            try:
                with self.around(subject, depth + 1):
                    yield
            except BaseException as error:
                failure = error
                raise
        if failure is not None:
            raise failure
