"""The judgement of growth finds leaks, and accepts the other shapes that a daemon's figures have."""
import math
import random

import pytest

from tests.integration.soak.figures import KINDS
from tests.integration.soak.growth import Tolerance, judge

TOLERANCE = Tolerance(2, 0.01)  # At a level of 100, a rise of 3 in a third is allowed.


def saw(x, teeth, height=40):
    return height * (x * teeth % 1)


def grows(shape, seed, noise=2, samples=150, jump=None):
    """`shape` is what is added to a level of 100, from x = 0 to 1. One sample in fifty is far too high."""
    dice = random.Random(seed)
    series = [(at, 100 + shape(at / samples) + dice.gauss(0, noise) + 500 * (dice.random() < 0.02)) for at in range(samples)]
    return judge(series, TOLERANCE, jump).grows


HEALTHY = {
    "flat": lambda x: 0,
    "falling": lambda x: -30 * x,
    "one jump in the middle": lambda x: 50 * (x > 0.5),
    "one late jump": lambda x: 50 * (x > 0.8),
    "a cache that fills": lambda x: 50 * min(x / 0.35, 1),
    "levelling off": lambda x: 50 * (1 - math.exp(-10 * x)),
    "a wave": lambda x: 30 * math.sin(7 * x),
    **{f"a saw with {teeth} teeth": lambda x, teeth=teeth: saw(x, teeth) for teeth in (2, 2.5, 3, 4.3, 8, 31)},
}
LEAKS = {
    "slow": lambda x: 18 * x,
    "fast": lambda x: 1000 * x,
    "in steps": lambda x: 10 * int(8 * x),
    "beginning late": lambda x: 200 * max(x - 0.6, 0),
    "lower than the saw above it": lambda x: 30 * x + saw(x, 13),
}


@pytest.mark.parametrize("name", HEALTHY)
def test_a_healthy_shape_does_not_grow(name):
    assert [seed for seed in range(50) if grows(HEALTHY[name], seed)] == []


@pytest.mark.parametrize("name", LEAKS)
def test_a_leak_grows(name):
    assert [seed for seed in range(50) if not grows(LEAKS[name], seed)] == []


@pytest.mark.parametrize("moment", [0.05, 0.2, 0.5, 0.8, 0.95])
def test_a_table_that_doubles_once_grows(moment):
    assert all(grows(lambda x: 64 * (x > moment) + saw(x, 13, 20), seed, jump=KINDS["memory"].jump) for seed in range(10))


@pytest.mark.parametrize("name", [name for name in HEALTHY if "saw" in name] + ["flat", "falling"])
def test_teeth_and_outliers_are_no_jump(name):
    assert [seed for seed in range(20) if grows(HEALTHY[name], seed, jump=KINDS["memory"].jump)] == []


@pytest.mark.parametrize("kind, before, after, expected", [
    ("memory", 75, 142, True), ("memory", 545, 1082, True), ("memory", 75, 91, False), ("ledger", 10, 14, True), ("ledger", 10, 12, False)])
def test_the_soak_allows_only_a_small_jump(kind, before, after, expected):
    series = [(at, before if at < 60 else after) for at in range(160)]
    assert judge(series, KINDS[kind].tolerance, KINDS[kind].jump).grows == expected


def test_the_soak_finds_a_file_that_is_left_open_at_every_second_restart():
    def files_grow(leak, seed):
        dice = random.Random(seed)
        return judge([(at, 40 + leak * (at // 20) + dice.randrange(3)) for at in range(160)], KINDS["files"].tolerance).grows
    assert all(files_grow(1, seed) and not files_grow(0, seed) for seed in range(20))


def test_noise_above_the_tolerance_is_no_growth():
    assert [seed for seed in range(50) if grows(HEALTHY["flat"], seed, noise=6)] == []


def test_the_tolerance_is_an_amount_and_a_share():
    series = [(at, 1000 + at) for at in range(30)]  # It rises by 10 in a third.
    assert [judge(series, Tolerance(*limits)).grows for limits in [(9, 0), (11, 0), (0, 0.011), (4, 0.005), (6, 0.005)]] == [
        True, False, False, True, False]


def test_parts_are_equally_wide_however_the_samples_are_spread():
    series = [(at / 100, 0) for at in range(100)] + [(at, at) for at in range(1, 31)]
    assert judge(series, Tolerance(1)).medians == (0, 14, 25)


@pytest.mark.parametrize("positions", [[], range(11), [5] * 20, [*range(10), *range(90, 100)]])
def test_too_few_samples_are_not_judged(positions):
    with pytest.raises(ValueError, match="too few"):
        judge([(at, 1) for at in positions], TOLERANCE)
