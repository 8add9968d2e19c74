"""Reads annotations one by one and only when they are needed, because some name what exists only for a type checker."""

import collections.abc
import functools
import inspect
import sys
from collections.abc import Callable
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from importlib import import_module
from typing import Any, get_type_hints
from uuid import UUID

# Linters move these imports under TYPE_CHECKING.
_USUAL_NAMES = vars(collections.abc) | {kind.__name__: kind for kind in (date, datetime, time, timedelta, Decimal, UUID)}
# From Python 3.14 on, reading an annotation evaluates it. In this format, an unknown name is no error.
_FORMAT: dict[str, Any] = {"format": import_module("annotationlib").Format.FORWARDREF} if sys.version_info >= (3, 14) else {}


def signature_of(function: Callable[..., Any]) -> inspect.Signature:
    return inspect.signature(function, **{f"annotation_{name}": value for name, value in _FORMAT.items()})


def _evaluate(annotation: object, owner: Any) -> Any:
    if isinstance(annotation, type):
        return annotation
    while isinstance(owner := inspect.unwrap(owner), functools.partial):
        owner = owner.func
    names = getattr(owner, "__globals__", None) or getattr(sys.modules.get(owner.__module__), "__dict__", {})
    local = {each.__name__: each for each in getattr(owner, "__type_params__", ())}
    if isinstance(owner, type):
        local |= {name: each for name, each in [(owner.__name__, owner), *vars(owner).items()] if isinstance(each, type)}
    holder = type("Holder", (), {"__annotations__": {"value": annotation}})
    try:
        return get_type_hints(holder, _USUAL_NAMES | names, local)["value"]
    except NameError as error:
        raise NameError(f"{error}: import it when the program runs, and not only under TYPE_CHECKING") from None


def hint_of_function(function: Callable[..., Any], name: str) -> Any:
    """Returns the type of a parameter or of "return", or Any."""
    try:
        signature = signature_of(function)
    except ValueError:  # Some built-in functions have none.
        return Any
    annotation = signature.return_annotation if name == "return" else signature.parameters[name].annotation
    return Any if annotation is signature.empty else _evaluate(annotation, function)


@functools.lru_cache(4096)
def hint_of_field(kind: type, name: str) -> Any:
    for base in kind.__mro__:
        if name in (annotations := inspect.get_annotations(base, **_FORMAT)):
            return _evaluate(annotations[name], base)
    return Any
