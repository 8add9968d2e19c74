"""Turns plain JSON back into the types that annotations name. It converts, and leaves validating to the types themselves."""

import dataclasses
import json
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from contextvars import ContextVar
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum
from importlib import import_module
from types import NoneType, UnionType
from typing import Annotated, Any, Literal, TypeAlias, TypeVar, Union, get_args, get_origin
from uuid import UUID

from ..errors import invalid
from .annotations import hint_of_field
from .plain import model_options, to_plain

Reader: TypeAlias = Callable[[Any], Any]

_SCALARS: dict[type, Reader] = {
    UUID: UUID, datetime: datetime.fromisoformat, time: time.fromisoformat, Decimal: lambda value: Decimal(str(value)),
    date: lambda text: datetime.fromisoformat(text) if len(text) > 10 else date.fromisoformat(text),
    timedelta: lambda value: timedelta(seconds=value)}
_PLAIN: dict[object, Any] = {str: str, int: int, float: (int, float), bool: bool, NoneType: NoneType}
_PYDANTIC_TIMES = {"FutureDatetime": datetime, "PastDatetime": datetime, "FutureDate": date, "PastDate": date}
# While it is set, a record that its own validators refuse is built without them.
is_trusted: ContextVar[bool] = ContextVar("baton_is_trusted", default=False)


def reader(what: str, hint: Callable[[], Any]) -> Reader:
    """Returns a function that converts a value. An error calls the value `what`."""
    def read(value: Any) -> Any:
        try:
            return None if value is None else _convert(value, hint(), False)
        except Exception as error:
            raise invalid(f"{what} cannot be converted by its annotation: {type(error).__name__}: {error}") from error
    return read


def can_be_sent(hint: Any) -> bool:
    kind = get_origin(hint) or hint
    if kind in (Union, UnionType):
        return any(can_be_sent(member) for member in get_args(hint) if member is not NoneType)
    if kind in (Any, object, *_PLAIN, *_SCALARS) or not isinstance(kind, type):
        return True
    return (issubclass(kind, (Enum, str, int, dict, list, tuple, set, frozenset))
            or (kind.__module__ == "collections.abc" and issubclass(kind, Iterable))
            or dataclasses.is_dataclass(kind) or hasattr(kind, "__get_pydantic_core_schema__"))


def _convert(value: Any, hint: Any, exact: bool) -> Any:
    """`exact` also refuses a plain value of another type, which is how the right member of a union is found."""
    kind, arguments = get_origin(hint) or hint, get_args(hint)
    if value is None and not exact:
        return None
    if kind in (Union, UnionType):
        return _convert_union(value, [member for member in arguments if exact or member is not NoneType], exact)
    if kind is Annotated:
        return _convert(value, arguments[0], exact)
    if kind is Literal:
        matches = [choice for choice in arguments if to_plain(choice) == value]
        return matches[0] if matches else _expect(value, () if exact else object)
    if not isinstance(kind, type):  # It may be a NewType, or an alias from a `type` statement.
        meant = getattr(kind, "__supertype__", None) or getattr(kind, "__value__", None)
        return _convert(value, _filled(meant, hint), exact) if meant else value
    if kind in _PLAIN:
        return _expect(value, _PLAIN[kind]) if exact else value
    if kind in _SCALARS:
        return _SCALARS[kind](value)
    if issubclass(kind, Enum):
        return _convert_member(value, kind)
    if hasattr(kind, "__get_pydantic_core_schema__"):  # A model, or one of pydantic's own types, such as AwareDatetime.
        return _convert_model(value, kind, exact)
    if dataclasses.is_dataclass(kind) or hasattr(kind, "__required_keys__") or hasattr(kind, "_fields"):
        return _convert_record(value, hint, exact)
    if issubclass(kind, Mapping) and arguments:
        keys, items = (*arguments, int)[:2]  # A Counter names only the type of its keys.
        return {_convert_key(key, keys): _convert(item, items, exact) for key, item in _expect(value, dict).items()}
    if kind is tuple and arguments and arguments[-1] is not ...:
        return tuple(_convert(item, member, exact) for item, member in zip(_expect(value, list), arguments, strict=True))
    if issubclass(kind, Iterable) and not issubclass(kind, Mapping) and isinstance(value, list):
        converted = [_convert(item, arguments[0], exact) for item in value] if arguments else value
        return (get_origin(hint) or hint)(converted) if kind in (tuple, set, frozenset) else converted
    return _expect(value, kind) if exact and kind is not Any else value


def _expect(value: Any, kind: Any) -> Any:
    if not isinstance(value, kind):
        raise TypeError(f"a value of the type {type(value).__name__} does not fit")
    return value


def _filled(hint: Any, generic: Any) -> Any:
    """Puts the arguments of a generic class or alias in the place of its type variables."""
    given = dict(zip(getattr(get_origin(generic), "__parameters__", ()), get_args(generic)))
    if isinstance(hint, TypeVar):
        return given.get(hint, Any)
    variables = getattr(hint, "__parameters__", ()) if get_origin(hint) else ()
    return hint[tuple(given.get(each, Any) for each in variables)] if variables else hint


def _convert_member(value: Any, kind: type[Enum]) -> Enum:
    """The value of a member may itself have been made plain."""
    with suppress(ValueError):
        return kind(value)
    return kind(next((member for member in kind if json.dumps(to_plain(member)) == json.dumps(value)), value))


def _convert_union(value: Any, members: list[Any], exact: bool) -> Any:
    if len(members) == 1:
        return _convert(value, members[0], exact)
    fitting = []
    for member in members:
        with suppress(TypeError, ValueError, ArithmeticError, AttributeError):
            fitting.append(_convert(value, member, True))
            if json.loads(json.dumps(to_plain(fitting[-1]))) == value:  # Another member may drop fields, or add a time to a date.
                return fitting[-1]
    if not fitting:
        raise TypeError(f"a value of the type {type(value).__name__} fits none of {members}")
    return fitting[0]


def _convert_key(key: str, hint: Any) -> Any:
    """JSON has made text of a key that was a number."""
    with suppress(TypeError, ValueError):
        return _convert(key, hint, True)
    with suppress(TypeError, ValueError):
        return _convert(json.loads(key), hint, True)
    return _convert(key, hint, False)


def _convert_model(value: Any, kind: Any, exact: bool) -> Any:
    try:
        return import_module("pydantic").TypeAdapter(kind).validate_json(json.dumps(value), **model_options())
    except ValueError:
        if is_trusted.get() and kind.__name__ in _PYDANTIC_TIMES:
            return _convert(value, _PYDANTIC_TIMES[kind.__name__], exact)
        if not (is_trusted.get() and hasattr(kind, "model_fields") and isinstance(value, dict)):
            raise
        hints = {key: field.annotation for name, field in kind.model_fields.items() for key in (name, field.alias)}
        if any(field.is_required() and not value.keys() & {name, field.alias} for name, field in kind.model_fields.items()):
            raise
        return kind.model_construct(**{name: _convert(item, hints.get(name, Any), exact) for name, item in value.items()})


def _convert_record(value: Any, hint: Any, exact: bool) -> Any:
    """The record is a dataclass, a TypedDict or a NamedTuple."""
    kind = get_origin(hint) or hint
    given = zip(kind.__match_args__, _expect(value, list), strict=True) if hasattr(kind, "_fields") else _expect(value, dict).items()
    fields = {name: _convert(item, _filled(hint_of_field(kind, name), hint), exact) for name, item in given}
    if exact and (missing := getattr(kind, "__required_keys__", frozenset[str]()) - fields.keys()):
        raise TypeError(f"the key {min(missing)!r} is missing")
    later = {each.name for each in dataclasses.fields(kind) if not each.init} if dataclasses.is_dataclass(kind) else set()
    try:
        record = kind(**{name: item for name, item in fields.items() if name not in later})
    except Exception:
        if not (is_trusted.get() and dataclasses.is_dataclass(kind) and fields.keys() == {each.name for each in dataclasses.fields(kind)}):
            raise
        record, later = object.__new__(kind), set(fields)
    for name in later & fields.keys():
        object.__setattr__(record, name, fields[name])
    return record
