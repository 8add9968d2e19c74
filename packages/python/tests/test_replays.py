"""Whatever a handler has seen was saved first, and every replay sees the same, wherever its worker dies.

BATON_SEEDS=100..200 tries other workflows than the usual ones.
"""

import itertools
import logging
import os
import pprint

import pytest

from baton_client.workflows import driver
from random_workflows import STYLES, Plan, Trial

FIRST, LAST = map(int, os.environ.get("BATON_SEEDS", "1..4").split(".."))


@pytest.fixture(autouse=True)
def without_logging_or_patience(monkeypatch):
    """The engine gives other threads time to reach their next call. That must only save replays, and decide nothing."""
    monkeypatch.setattr(driver, "_LOOK_INTERVAL", 0.002)
    logging.disable()
    yield
    logging.disable(logging.NOTSET)


def kill_at_every_request(seed, style, size):
    plan = Plan(seed, style, size)
    for kill_at in itertools.count():
        for is_applied in (False, True):
            faults = (trial := Trial(plan, style, seed, kill_at, is_applied)).run()
            assert not faults, f"seed {seed}, killed {'after' if is_applied else 'before'} request {kill_at}:\n{pprint.pformat(plan.tree)}"
        if trial.requests <= kill_at:  # This trial has ended without a kill.
            return


@pytest.mark.parametrize("style", STYLES)
def test_no_kill_changes_what_a_small_workflow_sees(style):
    kill_at_every_request(0, style, size=5)


@pytest.mark.slow
@pytest.mark.parametrize("style", STYLES)
@pytest.mark.parametrize("seed", range(FIRST, LAST + 1))
def test_no_kill_changes_what_a_workflow_sees(seed, style):
    kill_at_every_request(seed, style, size=12)
