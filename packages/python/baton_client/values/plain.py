"""Turns the values that JSON lacks into plain ones. pydantic is recognised by its methods, so the package does not depend on it."""

import dataclasses
from datetime import date, time, timedelta
from decimal import Decimal
from enum import Enum
from importlib import import_module
from typing import Any
from uuid import UUID


def model_options() -> dict[str, bool]:
    """How a model is read. From 2.11 on, pydantic can find a field by its name even if the field has an alias."""
    return {"by_name": True} if tuple(map(int, import_module("pydantic").VERSION.split(".")[:2])) >= (2, 11) else {}


def _fields_of_model(model: Any) -> Any:
    """A field that is None because it was not set is left out. Else an update with `exclude_unset` would erase its stored value."""
    unset = {name for name in type(model).model_fields.keys() - model.model_fields_set if getattr(model, name) is None}
    fields = model.model_dump(mode="json", round_trip=True, by_alias=not model_options(), exclude=unset or None)
    if "**********" in str(fields) and "'**********')" in str(model.model_dump()):
        raise TypeError(f"{type(model).__name__} has a secret field, which pydantic would write as asterisks")
    return fields


def to_plain(value: Any) -> Any:
    """Returns a value of any other type as it is, for the encoder to refuse."""
    if isinstance(value, Enum):
        return to_plain(value.value)
    if isinstance(value, dict):
        return {to_plain(key): to_plain(item) for key, item in value.items()}
    if isinstance(value, (list, tuple)):
        return tuple(map(to_plain, value))
    if isinstance(value, (UUID, Decimal)):
        return str(value)
    if isinstance(value, (date, time)):
        return value.isoformat()
    if isinstance(value, timedelta):
        return value.total_seconds()
    if hasattr(type(value), "model_dump"):
        return _fields_of_model(value)
    if hasattr(type(value), "__baton_json__"):
        return value.__baton_json__()
    if dataclasses.is_dataclass(type(value)):
        return {field.name: to_plain(getattr(value, field.name)) for field in dataclasses.fields(value)}
    return value
