"""Says when a cron expression fires, by watching a zone's clock minute by minute as a cron daemon would.

It shares nothing with Baton: it parses no expression, searches for no next time, and never converts local time to real time.
Its only question to zoneinfo is which offset a real minute has. Minutes count from 1970.
"""
from collections.abc import Callable, Container, Iterator
from dataclasses import dataclass
from datetime import date, datetime, timedelta, timezone
from functools import cache
from zoneinfo import ZoneInfo

DAY = 24 * 60
EPOCH = date(1970, 1, 1)
MINUTE = timedelta(minutes=1)
# For each day in UTC: the offset that it has throughout, or the offset of each of its minutes.
Offsets = tuple[int | tuple[int, ...], ...]


@dataclass(eq=False)
class Expression:
    """A cron expression, and its meaning written out by hand."""
    text: str
    minutes: Container[int]
    hours: Container[int]
    on_day: Callable[[date], bool] = lambda _: True
    follows_real_time: bool = False


def days_of(first_year: int, years: int) -> range:
    return range((date(first_year, 1, 1) - EPOCH).days, (date(first_year + years, 1, 1) - EPOCH).days)


def offsets_of(name: str, days: range) -> Offsets:
    """Assumes that no zone changes its clocks and changes them back within one day."""
    zone = ZoneInfo(name)

    def offset(minute: int) -> int:
        return (datetime.fromtimestamp(minute * 60, zone).utcoffset() or timedelta()) // MINUTE

    def of_day(minutes: range) -> int | tuple[int, ...]:
        first = offset(minutes[0])
        return first if first == offset(minutes[-1]) else tuple(map(offset, minutes))
    return tuple(of_day(range(day * DAY, (day + 1) * DAY)) for day in days)


@cache
def matches_of(expression: Expression, days: range) -> bytes:
    """Has a byte for each local minute, from the day before the first to the day after the last. It is 1 if the minute matches."""
    times = bytes(hour in expression.hours and minute in expression.minutes for hour in range(24) for minute in range(60))
    return b"".join(times if expression.on_day(EPOCH + timedelta(day)) else bytes(DAY) for day in range(days.start - 1, days.stop + 1))


def firings(expression: Expression, days: range, offsets: Offsets) -> Iterator[tuple[int, int]]:
    """Yields each real minute in which the expression fires, with its offset."""
    matches, base = matches_of(expression, days), (days.start - 1) * DAY
    assert isinstance(offsets[0], int), "the clocks must not change on the first day"
    unseen = DAY + offsets[0]  # the first local minute that the clock has not reached yet
    for day, of_day in zip(days, offsets):
        if isinstance(of_day, int) and day * DAY + of_day - base == unseen:
            # Each minute of an ordinary day shows the next local minute, so find() can look at them for us.
            local, unseen = unseen - 1, unseen + DAY
            while (local := matches.find(1, local + 1, unseen)) >= 0:
                yield base + local - of_day, of_day
            continue
        for real, offset in enumerate([of_day] * DAY if isinstance(of_day, int) else of_day, day * DAY):
            local = real + offset - base
            if matches[local] if expression.follows_real_time else 1 in matches[unseen:local + 1]:
                yield real, offset
            unseen = max(unseen, local + 1)


def times_of(expression: Expression, days: range, offsets: Offsets) -> list[str]:
    """Returns RFC 3339 with the zone's offsets."""
    return [datetime.fromtimestamp(real * 60, timezone(offset * MINUTE)).isoformat() for real, offset in firings(expression, days, offsets)]
