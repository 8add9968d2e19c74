"""Decides whether a series of measurements keeps growing. It has no input, output or clock.

A healthy daemon's figures are not flat. They rise and fall like a saw, because logs are collected and processes restart. They
also jump once when a table doubles, and level off when a cache is full. A leak differs from all of these: both its troughs and
its peaks rise from each part of the run to the next.
"""
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import pairwise

PARTS = 3
SAMPLES_MIN = 4 * PARTS

Series = Sequence[tuple[float, float]]  # Pairs of a position, such as the number of tasks so far, and a value. Positions ascend.


@dataclass(frozen=True)
class Tolerance:
    """How much a figure may rise from one third of the series to the next: a fixed amount, plus a share of its level."""
    amount: float
    share: float = 0


@dataclass(frozen=True)
class Verdict:
    medians: tuple[float, ...]  # of each third
    grows: bool


def judge(series: Series, tolerance: Tolerance) -> Verdict:
    """Also looks at the second half alone, to find a leak that begins late. Raises ValueError if there are too few samples."""
    thirds = split(series, PARTS)
    if len(series) < SAMPLES_MIN or not all(thirds):
        raise ValueError(f"{len(series)} samples are too few to judge")
    medians = tuple(quantile(part, 0.5) for part in thirds)
    allowed = tolerance.amount + tolerance.share * abs(medians[0])
    grows = rises(thirds, allowed)
    sixths = split(series, 2 * PARTS)
    if min(map(len, sixths)) >= SAMPLES_MIN // PARTS:
        # The long flank of one tooth rises too, but ends no higher than the tooth before it.
        grows = grows or (rises(sixths[PARTS:], allowed) and peak(sixths[-1]) > max(map(peak, sixths[:PARTS])) + 2 * allowed)
    return Verdict(medians, grows)


def rises(parts: list[list[float]], allowed: float) -> bool:
    return all(level(later) - level(earlier) > allowed for earlier, later in pairwise(parts) for level in (trough, peak))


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
