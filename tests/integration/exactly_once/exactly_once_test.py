"""Runs of scripts/exactly_once.sh, which fails if a task is lost or completed twice, or if no fault has happened."""
import pytest

from tests.harness.script_runs import run_script


@pytest.mark.smoke
def test_nothing_is_lost_or_completed_twice_while_processes_are_killed_and_paused():
    run_script("scripts/exactly_once.sh --seconds 15 --period 1")


def test_exactly_once():
    run_script("scripts/exactly_once.sh --seconds 60")


def test_exactly_once_agents():
    run_script("scripts/exactly_once.sh --agents --seconds 15 --rate 60 --period 6")
