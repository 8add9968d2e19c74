"""Decides whether a series of measurements keeps growing. It has no input, output or clock.

A healthy daemon's figures are not flat. They rise and fall like a saw, because logs are collected and processes restart. They
also level off when a cache is full. A leak differs from these: both its troughs and its peaks rise from each part of the run to
the next. A leak into a vector or a hash table may show only once, when that doubles, so a large jump that lasts is growth too.
"""
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import pairwise

PARTS = 3
PART_SAMPLES_MIN = 4
SAMPLES_MIN = PART_SAMPLES_MIN * PARTS

Series = Sequence[tuple[float, float]]  # Pairs of a position, such as the number of tasks so far, and a value. Positions ascend.


@dataclass(frozen=True)
class Tolerance:
    """How much a figure may rise: a fixed amount, plus a share of its level."""
    amount: float
    share: float = 0

    def at(self, level: float) -> float:
        return self.amount + self.share * abs(level)


@dataclass(frozen=True)
class Verdict:
    medians: tuple[float, ...]  # of each third
    grows: bool


def judge(series: Series, tolerance: Tolerance, jump: Tolerance | None = None) -> Verdict:
    """`tolerance` limits a rise from each third to the next, and `jump` limits a single rise that lasts.

    Also looks at the second half alone, to find a leak that begins late. Raises ValueError if there are too few samples.
    """
    thirds = split(series, PARTS)
    if len(series) < SAMPLES_MIN or not all(thirds):
        raise ValueError(f"{len(series)} samples are too few to judge")
    medians = tuple(quantile(part, 0.5) for part in thirds)
    allowed = tolerance.at(medians[0])
    grows = rises(thirds, allowed) or (jump is not None and jumps([value for _, value in series], jump))
    sixths = split(series, 2 * PARTS)
    if min(map(len, sixths)) >= PART_SAMPLES_MIN:
        # The long flank of one tooth rises too, but ends no higher than the tooth before it.
        grows = grows or (rises(sixths[PARTS:], allowed) and peak(sixths[-1]) > max(map(peak, sixths[:PARTS])) + 2 * allowed)
    return Verdict(medians, grows)


def rises(parts: list[list[float]], allowed: float) -> bool:
    return all(level(later) - level(earlier) > allowed for earlier, later in pairwise(parts) for level in (trough, peak))


def jumps(values: list[float], tolerance: Tolerance) -> bool:
    """Looks for a moment after which even the troughs are far above the earlier peaks. No tooth of a saw does that."""
    for moment in range(PART_SAMPLES_MIN, len(values) - PART_SAMPLES_MIN + 1):
        before = peak(values[:moment])
        if trough(values[moment:]) - before > tolerance.at(before):
            return True
    return False


def split(series: Series, count: int) -> list[list[float]]:
    """Returns the values in parts of equal width."""
    parts: list[list[float]] = [[] for _ in range(count)]
    for position, value in series:
        share = (position - series[0][0]) / (series[-1][0] - series[0][0] or 1)
        parts[min(int(share * count), count - 1)].append(value)
    return parts


# The extreme fifth on each side is left out, so that a few outliers decide nothing.
def trough(values: list[float]) -> float:
    return quantile(values, 0.2)


def peak(values: list[float]) -> float:
    return quantile(values, 0.8)


def quantile(values: list[float], share: float) -> float:
    return sorted(values)[round(share * (len(values) - 1))]
