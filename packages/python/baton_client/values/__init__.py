"""Checks and converts the values that users give: JSON, names, durations and times. Managers read the text of times and sizes."""

import hashlib
import json
import logging
import math
import re
from collections.abc import Iterable
from datetime import datetime, timedelta, timezone
from time import time_ns
from typing import Any, TypeAlias

from ..errors import BatonError, invalid
from .plain import to_plain

Duration: TypeAlias = float | str | timedelta
Object: TypeAlias = dict[str, Any]

logger = logging.getLogger("baton_client")
MIB = 1024 * 1024
_UNITS = {name: length for names, length in [("ms msec millisecond milliseconds", 0.001), ("s sec secs second seconds", 1),
                                             ("m min mins minute minutes", 60), ("h hr hrs hour hours", 3600), ("d day days", 86400),
                                             ("w week weeks", 7 * 86400), ("y year years", 365 * 86400)] for name in names.split()}
_DURATION_MAX = 10 * _UNITS["years"]
_NUMBER = r"(\d+(?:\.\d*)?|\.\d+)"
_DURATION_PART = re.compile(rf"{_NUMBER}\s*([a-z]+)\s*")
_EPOCH = datetime.fromtimestamp(0, timezone.utc)
_ENCODER = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"))


def utf8(text: str) -> bytes:
    """Half of a surrogate pair, which UTF-8 cannot hold, becomes the escape that JSON has for it."""
    return text.encode("utf-8", "backslashreplace")


def encode(value: object, what: str = "the request", limit: float = math.inf) -> bytes:
    """Returns a value as JSON of at most `limit` bytes. An error calls the value `what`."""
    try:
        try:
            data = utf8(_ENCODER.encode(value))
        except TypeError:  # Most values are plain already, and so are not walked in Python.
            data = utf8(_ENCODER.encode(to_plain(value)))
    except (TypeError, ValueError, RecursionError) as error:
        raise invalid(f"{what} cannot be written as JSON: {error}") from None
    if len(data) > limit:
        raise BatonError(f"{what} is too large: it has {len(data)} bytes, and the limit is {limit}", code="too_large")
    return data


def wall_ms() -> int:
    return time_ns() // 1_000_000


def digest_of(texts: Iterable[str]) -> str:
    return hashlib.sha256(utf8("\0".join(texts))).hexdigest()[:32]


def check_name(name: str) -> str:
    """Steps follow the cluster's rule for signals, because a wait has its signal's name."""
    if isinstance(name, str) and re.fullmatch(r"[^\0-\x1f\x7f\ud800-\udfff]+", name) and len(utf8(name)) <= 200 and name not in (".", ".."):
        return name
    raise invalid(f"{name!r} cannot name a step, key or signal: use 1 to 200 bytes of text without control characters, other than . and ..")


def _parse_duration(text: str) -> float:
    """Follows the grammar that flags and REST have. Returns NaN for any other text."""
    if re.search("M(?![A-Za-z])", text):
        raise invalid(f"{text!r} is not a duration, because M could mean months: write m for minutes, or d for days")
    text = text.lower()
    if re.fullmatch(rf"-?{_NUMBER}(e[+-]?\d+)?", text):
        return float(text)
    if not re.fullmatch(f"({_DURATION_PART.pattern})+", text):
        return math.nan
    return sum(float(number) * _UNITS.get(unit, math.nan) for number, unit in _DURATION_PART.findall(text))


def seconds(duration: Duration) -> float:
    """Returns a duration in seconds, rounded up to milliseconds."""
    value = math.nan
    if isinstance(duration, timedelta):
        value = duration.total_seconds()
    elif isinstance(duration, str):
        value = _parse_duration(duration.strip())
    elif isinstance(duration, (int, float)) and not isinstance(duration, bool):
        value = duration
    if not 0 <= value <= _DURATION_MAX:
        raise invalid(f"{duration!r} is not a duration from 0 to 10 years: give seconds, a timedelta, or a text such as '250ms' or '1h30m'")
    return math.ceil(round(value * 1000, 3)) / 1000


def seconds_left(duration: Duration) -> float:
    """Like `seconds`, for a duration that may be computed from a time that has passed."""
    value = duration.total_seconds() if isinstance(duration, timedelta) else duration
    return 0 if isinstance(value, (int, float)) and value < 0 else seconds(duration)


def timestamp(time: datetime | str | int) -> str:
    """Returns a datetime in RFC 3339, but none before 1970, which managers refuse. Other values are left for the manager to judge."""
    if not isinstance(time, datetime):
        return str(time)
    if time.utcoffset() is None:
        raise invalid(f"the time {time} has no time zone: give it a tzinfo, or call its astimezone()")
    return max(time, _EPOCH).astimezone(timezone.utc).isoformat(timespec="milliseconds")
