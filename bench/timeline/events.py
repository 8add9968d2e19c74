"""Reads what bench/preload/timeline.c has recorded, and cuts the bytes of each connection into frames."""
import struct
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

from tests.harness.protocol import broker

EVENT = struct.Struct("<qqIIHHI")
FRAME_HEADER = struct.Struct("<4xH2xQII4x")
KINDS = ("", "sends", "receives", "writes", "syncs", "wakes", "hands over")


class Frame(NamedTuple):
    type: str
    request: int
    metadata: bytes
    payload: bytes


@dataclass
class Event:
    process: str
    thread: str
    kind: str
    began: int  # in nanoseconds of the monotonic clock
    ended: int
    ports: tuple[int, int]  # this end of the connection, and the other
    size: int
    frames: list[Frame] = field(default_factory=list)  # those whose last byte this call has carried


def take_frames(stream: bytearray) -> Iterator[Frame]:
    while len(stream) >= FRAME_HEADER.size and stream.startswith(b"BTN"):
        number, request, metadata_size, payload_size = FRAME_HEADER.unpack_from(stream)
        middle = FRAME_HEADER.size + metadata_size
        end = middle + payload_size
        if len(stream) < end:
            return
        yield Frame(broker.FrameType.Name(number), request, bytes(stream[FRAME_HEADER.size:middle]),
                    bytes(stream[middle:end]))
        del stream[:end]


def read_events(file: Path, process: str, threads: dict[int, str]) -> Iterator[Event]:
    streams: dict[object, bytearray] = defaultdict(bytearray)
    with open(file, "rb") as records:
        while True:
            began, ended, thread, size, own_port, other_port, kind = EVENT.unpack(records.read(EVENT.size))
            if not kind:
                return
            event = Event(process, threads.get(thread, "loop"), KINDS[kind], began, ended, (own_port, other_port), size)
            if own_port:
                streams[kind, event.ports] += records.read(size)
                event.frames += take_frames(streams[kind, event.ports])
            yield event
