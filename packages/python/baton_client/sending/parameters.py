"""The parameters of a task's function: how the arguments of a send get their names, and how they reach the function again.

A decorator may supply arguments, or read them by their position, and its signature does not tell. So the send of a decorated function
may leave out a parameter unless its annotation is one for JSON, and the function is called the way that the send was written.
"""

import functools
import inspect
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from typing import Any

from ..errors import invalid
from ..values import Object
from ..values.annotations import hint_of_function, signature_of
from ..values.typed import can_be_sent, reader

POSITIONAL_HEADER = "baton-positional"  # It lists the arguments that were given by position.


class Parameters:
    def __init__(self, function: Callable[..., Any], name: str, convert: bool) -> None:
        self._function, self._name, self._convert = function, name, convert
        self._signature = signature_of(function)
        self._hint = functools.cache(functools.partial(hint_of_function, function))
        names = {parameter.kind: name for name, parameter in self._signature.parameters.items()}
        if inspect.Parameter.POSITIONAL_ONLY in names or inspect.Parameter.VAR_POSITIONAL in names:
            raise invalid(f"the arguments of a task are sent by name, so {name!r} cannot have *args or positional-only parameters. "
                          "A decorator needs functools.wraps")
        self._other_keywords = names.get(inspect.Parameter.VAR_KEYWORD, "")
        self.read_result = reader(f"the result of {name!r}", lambda: self._hint("return")) if convert else None

    def bind(self, args: Sequence[object], kwargs: Mapping[str, object]) -> tuple[Object, list[str]]:
        """Returns the arguments by name, and the names of those that the function must get by position."""
        try:
            arguments, positional = self._bind(args, kwargs)
        except TypeError as error:
            raise invalid(f"the arguments do not fit {self._name}{self._signature}: {error}") from None
        arguments.update(arguments.pop(self._other_keywords, {}))
        return arguments, list(arguments)[:positional]

    def _bind(self, args: Sequence[object], kwargs: Mapping[str, object]) -> tuple[Object, int]:
        if not hasattr(self._function, "__wrapped__"):
            return self._signature.bind(*args, **kwargs).arguments, 0
        if not self._convert:  # Such an app's decorators may rely on getting keywords.
            with suppress(TypeError):
                return self._signature.bind(*args, **kwargs).arguments, 0
        first = next(iter(self._signature.parameters.values()), None)
        if first and args and not self._is_for_json(first):  # Without an annotation, it is supplied only if nothing else fits.
            for supplied in (0, 1) if first.annotation is first.empty else (1, 0):
                with suppress(TypeError):
                    return self._bind_decorated(supplied, args, kwargs), len(args)
        return self._bind_decorated(0, args, kwargs), len(args)

    def _bind_decorated(self, supplied: int, args: Sequence[object], kwargs: Mapping[str, object]) -> Object:
        """`supplied` is the number of arguments that the decorator puts before the others."""
        arguments = self._signature.bind_partial(*[None] * supplied, *args, **kwargs).arguments
        for name, each in self._signature.parameters.items():
            if name not in arguments and name != self._other_keywords and each.default is each.empty and self._is_for_json(each):
                raise TypeError(f"missing a required argument: {name!r}")
        return dict(list(arguments.items())[supplied:])

    def _is_for_json(self, parameter: inspect.Parameter) -> bool:
        with suppress(NameError, AttributeError, TypeError):
            return parameter.annotation is not parameter.empty and can_be_sent(self._hint(parameter.name))
        return False

    def read(self, arguments: Object) -> Object:
        """Converts the arguments of a payload, if the app asks for that."""
        return {name: self._read(name, value) for name, value in arguments.items()} if self._convert else arguments

    def _read(self, name: str, value: object) -> object:
        parameter = name if name in self._signature.parameters else self._other_keywords
        return reader(f"the argument {name!r} of {self._name!r}", lambda: self._hint(parameter) if parameter else Any)(value)

    def prepare(self, arguments: Object, headers: Mapping[str, str]) -> Callable[[], Any]:
        """Returns the call, so that the handler's traceback has no frame with the arguments, whose secrets an error tracker would show."""
        positional = [name for name in headers.get(POSITIONAL_HEADER, "").split() if name in arguments]
        keywords = {name: value for name, value in arguments.items() if name not in positional}
        return functools.partial(self._function, *map(arguments.get, positional), **keywords)
