"""Short runs of the scripts that soak and measure moves and backups."""
import json

import pytest

from tests.harness.script_runs import run_script

pytestmark = pytest.mark.timeout(600)


@pytest.mark.slow
def test_nothing_is_lost_while_every_machine_is_replaced():
    figures = json.loads(run_script("scripts/dev soak-moves --minutes 1"))
    assert [figures[count] for count in ("grows", "drains", "kills", "centers_replaced", "backups_restored")] == [2, 3, 2, 3, 7]


@pytest.mark.slow
def test_a_backup_and_a_drain_are_measured():
    backup = json.loads(run_script("scripts/dev bench backup --tasks 10000 --seconds 1"))
    assert backup["backup_mb"] > 2 and backup["restore"]["peak_mb"] > 0 and backup["cycle"]["backups"] > 0, backup
    drain = json.loads(run_script("scripts/dev bench drain --megabytes 10 --rate 200 --seconds 1"))
    assert drain["held_mb"] > 0 and drain["at_drained"]["p99_meanwhile_ms"] > 0, drain
