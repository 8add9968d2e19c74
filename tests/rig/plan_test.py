"""Tests that a seed determines its plan and that long plans cover every kind and pair of faults."""
import pytest

from tests.rig.plan import AT_ONCE_MAX, KINDS, make_plan, pairs

DAEMONS, CONSUMERS, PRODUCERS = ["center", "m1", "m2", "m3"], ["c0", "x0"], ["p0"]


def plan(seed, seconds, kinds=tuple(KINDS)):
    return make_plan(seed, seconds, kinds, DAEMONS, CONSUMERS, PRODUCERS, 3)


def faults(periods):
    return [fault for period in periods for fault in period.faults]


def test_a_seed_is_a_plan():
    assert plan(7, 100) == plan(7, 100)
    assert plan(7, 100) != plan(8, 100)


def test_periods_follow_each_other_and_cover_the_run():
    periods = plan(1, 60)
    for before, after in zip(periods, periods[1:]):
        assert before.at + before.lasts == pytest.approx(after.at, abs=5e-8)
    assert periods[-1].at + periods[-1].lasts >= 60


def test_a_short_run_has_every_kind():
    for seed in range(50):
        for seconds in (1, 10, 45):
            assert {fault.kind for fault in faults(plan(seed, seconds))} == set(KINDS)


def test_a_long_run_has_every_pair_at_once():
    for seed in range(5):
        met = set().union(*(pairs({fault.kind for fault in period.faults}) for period in plan(seed, 600)))
        assert met == pairs(KINDS)


def test_about_a_quarter_is_quiet():
    periods = plan(3, 3000)
    quiet = sum(not period.faults for period in periods) / len(periods)
    assert 0.15 < quiet < 0.35, quiet


def test_a_period_has_different_kinds_and_not_too_many():
    for period in plan(4, 600):
        kinds = [fault.kind for fault in period.faults]
        assert len(kinds) == len(set(kinds))
        assert len(kinds) <= AT_ONCE_MAX


def test_targets_fit_the_kind():
    fitting = {"daemon": DAEMONS, "disk": DAEMONS, "consumer": CONSUMERS, "producer": PRODUCERS,
               "machine": [*DAEMONS, *CONSUMERS, *PRODUCERS]}
    for fault in faults(plan(5, 600)):
        if KINDS[fault.kind] == "link":
            assert fault.target != fault.other
            assert {fault.target, fault.other} & set(DAEMONS)
        else:
            assert fault.target in fitting[KINDS[fault.kind]]


def test_pauses_are_shorter_and_longer_than_the_lease():
    lengths = [fault.lasts for fault in faults(plan(6, 2000)) if fault.kind == "pause"]
    assert min(lengths) < 3
    assert max(lengths) > 3


def test_only_the_kinds_that_were_asked_for():
    assert {fault.kind for fault in faults(plan(9, 60, ("kill", "pause")))} == {"kill", "pause"}
