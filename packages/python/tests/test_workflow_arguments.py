"""Arguments are validated before the first step, and a validator that would refuse them later does not end the workflow."""

from dataclasses import dataclass
from datetime import datetime, timedelta, timezone

import pytest

from baton_client import App, current_job
from support import raises

NOON = datetime(2030, 1, 1, 12, tzinfo=timezone.utc)
now = [NOON]


@dataclass(frozen=True)
class Reminder:
    at: datetime

    def __post_init__(self):
        if self.at <= now[0]:
            raise ValueError("it is not in the future")


@pytest.fixture
def app():
    return App(convert=True)


@pytest.mark.parametrize("kind", ["task", "workflow"])
def test_a_time_that_had_to_be_in_the_future_may_pass_during_a_wait(app, recorder, kind):
    @getattr(app, kind)(attempts=1)
    def remind(reminder: Reminder):
        current_job().wait("due")
        return [type(reminder).__name__, reminder.at.hour]

    now[0] = NOON
    reminder = Reminder(NOON + timedelta(hours=1))
    early = remind.send(reminder)
    recorder.drain()
    now[0] += timedelta(hours=2)
    late = remind.send(reminder)
    early.signal("due")
    recorder.drain()
    assert early.result() == ["Reminder", 13]
    with raises("task_failed", "not in the future"):
        late.result()
