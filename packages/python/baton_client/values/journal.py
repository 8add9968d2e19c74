"""The saved steps of a workflow as the cluster stores them: lines of JSON, cut into pieces. The JavaScript package writes the same.

The first line is a header. Each further line is one save, a list of records. A last line without its newline was not saved.
"""

import json
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from ..errors import BatonError
from . import MIB, Object, encode

SIZE_MAX = 32 * MIB
_VERSION = 2
_FULL = MIB - 3  # A full piece ends at the boundary of a character.
_SMALL = 4096


class Contents(NamedTuple):
    run: int  # The number of restarts.
    arguments: Object | None  # Those of the last restart.
    news: int  # How many signals, messages and cancel requests had come when the run began.
    records: list[Object]


class Piece(NamedTuple):
    """One save: the checkpoint becomes its first `keep` pieces and this one."""
    keep: int
    data: bytes


def header_line(run: int, arguments: Object | None = None, news: int = 0) -> bytes:
    more: Object = {} if arguments is None else {"arguments": arguments}
    return encode({"batonSteps": _VERSION, "run": run, **more, **({"news": news} if news else {})}) + b"\n"


def line_of(encoded_records: Iterable[bytes]) -> bytes:
    return b"[%b]\n" % b",".join(encoded_records)


def parse(data: bytes) -> Contents:
    lines = data.split(b"\n")[:-1]
    header, *saves = map(json.loads, lines or [header_line(0)])
    if header["batonSteps"] != _VERSION:
        raise BatonError("the task's steps were saved by a newer version of this package", code="unsupported_version")
    return Contents(header["run"], header.get("arguments"), header.get("news", 0), [record for save in saves for record in save])


def last_state(end: bytes) -> Object | None:
    """Returns the last `state` record in the last bytes of the joined pieces. Their first line is the header or may be cut."""
    for line in reversed(end.split(b"\n")[1:-1]):
        if b'"state"' in line and (states := [record for record in json.loads(line) if record.get("is") == "state"]):
            return dict(states[-1])
    return None


def split_unsaved(pieces: Sequence[bytes]) -> tuple[list[bytes], bytes]:
    """Drops a last line without its newline. Returns the pieces that stay as they are, and the bytes that the next save must repeat."""
    kept = list(pieces)
    while kept and b"\n" not in kept[-1]:
        kept.pop()
    if not kept or kept[-1].endswith(b"\n"):
        return kept, b""
    return kept[:-1], kept[-1][:kept[-1].rindex(b"\n") + 1]


def cut(pieces: Sequence[bytes], line: bytes) -> list[Piece]:
    """Returns the saves that append a line. Merging only pieces of similar size writes each byte a few times and keeps the pieces few."""
    full = next((index for index, piece in enumerate(pieces) if len(piece) < _FULL), len(pieces))
    is_overflowing = sum(map(len, pieces[full:])) + len(line) >= _FULL
    keep, data = len(pieces), line
    while keep > full and (is_overflowing or len(pieces[keep - 1]) < 2 * len(data) or len(pieces[keep - 1]) + len(data) <= _SMALL):
        keep -= 1
        data = pieces[keep] + data
    saves: list[Piece] = []
    while data:
        end = MIB
        while end < len(data) and data[end] & 0xC0 == 0x80:
            end -= 1
        saves.append(Piece(keep + len(saves), data[:end]))
        data = data[end:]
    return saves
