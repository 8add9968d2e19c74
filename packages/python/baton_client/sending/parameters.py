"""The parameters of a task's function: how the arguments of a send get their names, and how they reach the function again.

A decorator may supply arguments, or read them by their position, and its signature does not tell. So a decorated function may be sent
with arguments missing, and is called the way that the send was written.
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
            raise invalid(f"the arguments of a task are sent by name, so {name!r} cannot have *args or positional-only parameters")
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
        if args and self._first_is_supplied(len(args), kwargs):
            with suppress(TypeError):
                return dict(list(self._signature.bind_partial(None, *args, **kwargs).arguments.items())[1:]), len(args)
        return self._signature.bind_partial(*args, **kwargs).arguments, len(args)

    def _first_is_supplied(self, positional: int, keywords: Mapping[str, object]) -> bool:
        """It is if no JSON fits its annotation. Without an annotation, it is if the next parameter would otherwise lack its value."""
        parameters = list(self._signature.parameters.values())
        if parameters and parameters[0].annotation is not inspect.Parameter.empty:
            return not self._can_be_sent(parameters[0].name)
        return any(each.default is each.empty is not each.annotation and each.name not in keywords and self._can_be_sent(each.name)
                   for each in parameters[positional:positional + 1] if each.kind is each.POSITIONAL_OR_KEYWORD)

    def _can_be_sent(self, name: str) -> bool:
        try:
            return can_be_sent(self._hint(name))
        except (NameError, AttributeError, TypeError):
            return False

    def read(self, arguments: Object) -> Object:
        """Converts the arguments of a payload, if the app asks for that."""
        return {name: self._read(name, value) for name, value in arguments.items()} if self._convert else arguments

    def _read(self, name: str, value: object) -> object:
        parameter = name if name in self._signature.parameters else self._other_keywords
        return reader(f"the argument {name!r} of {self._name!r}", lambda: self._hint(parameter) if parameter else Any)(value)

    def invoke(self, arguments: Object, headers: Mapping[str, str]) -> Any:
        positional = [name for name in headers.get(POSITIONAL_HEADER, "").split() if name in arguments]
        return self._function(*map(arguments.get, positional), **{name: arguments[name] for name in arguments if name not in positional})
