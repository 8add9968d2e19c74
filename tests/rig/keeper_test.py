"""Tests that the keeper restarts daemons and reports unexpected exits, and tests the tally."""
import subprocess

import pytest

from tests.rig.keeper import Keeper
from tests.rig.tally import operations_during, pairs_at_once


class FakeDaemon:
    """A process that reads a line and exits as that line instructs."""

    name = "m1"
    program = "baton-manager"

    def __init__(self):
        self.process = None
        self.words = ""

    def launch(self):
        self.process = subprocess.Popen(["sh", "-c", "read code; exit $code"], stdin=subprocess.PIPE, text=True)

    def alive(self):
        return self.process is not None and self.process.poll() is None

    def said(self):
        return self.words

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.communicate()

    def end(self, code, words):
        self.words = words
        self.process.communicate(f"{code}\n")


@pytest.fixture
def daemon():
    daemon = FakeDaemon()
    yield daemon
    daemon.kill()


@pytest.fixture
def keeper(daemon):
    keeper = Keeper([daemon])
    look(keeper)
    return keeper


def look(keeper):
    keeper._look_after(keeper.kept["m1"])


def test_it_is_started(keeper, daemon):
    assert daemon.alive()


def test_what_was_killed_stays_down_until_let_up(keeper, daemon):
    assert keeper.kill("m1")
    look(keeper)
    assert not daemon.alive()
    keeper.let_up("m1")
    look(keeper)
    assert daemon.alive()
    assert keeper.findings == []


def test_killing_what_is_down_is_no_fault(keeper):
    keeper.kill("m1")
    assert not keeper.kill("m1")


def test_an_end_without_an_excuse_is_found(keeper, daemon):
    daemon.end(1, "x ERROR y")
    look(keeper)
    assert "ended by itself" in keeper.findings[0]


@pytest.mark.parametrize("reason", ["x ERROR y", "baton-manager: IO error"], ids=["while running", "while starting"])
def test_an_excused_end_is_none(keeper, daemon, reason):
    keeper.excuse("m1", "io_error", 1)
    daemon.end(1, reason)
    look(keeper)
    assert keeper.findings == []
    assert keeper.counts["ended_of_io_error"] == 1


def test_an_excused_end_has_to_say_why(keeper, daemon):
    keeper.excuse("m1", "io_error", 1)
    daemon.end(1, "")
    look(keeper)
    assert "did not say why" in keeper.findings[0]


def test_an_excused_end_is_a_failure(keeper, daemon):
    keeper.excuse("m1", "io_error", 1)
    daemon.end(0, "x ERROR y")
    look(keeper)
    assert "code 0" in keeper.findings[0]


EVENTS = [{"operation": "a", "outcome": "invoke", "at": 1}, {"operation": "b", "outcome": "invoke", "at": 12},
          {"operation": "a", "outcome": "ok", "at": 15}, {"action": "delivery", "outcome": "ok", "at": 16},
          {"operation": "c", "outcome": "invoke", "at": 17}, {"operation": "c", "outcome": "fail", "at": 40}]


def test_operations_count_where_they_end_and_open_ones_where_they_began():
    during = operations_during([("kill", 10, 20), ("pause", 30, 50), ("kill", 60, 70)], EVENTS)
    assert during["kill"] == {"ok": 1, "unknown": 1}
    assert during["pause"] == {"fail": 1}


def test_pairs_are_kinds_that_overlap():
    windows = [("kill", 0, 10), ("pause", 5, 15), ("reset", 12, 20), ("kill", 30, 40)]
    assert pairs_at_once(windows) == {frozenset(("kill", "pause")), frozenset(("pause", "reset"))}
