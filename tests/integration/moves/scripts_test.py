#!/usr/bin/python3
"""Short runs of the scripts that soak and measure moves and backups."""
import json
import subprocess

from tests.harness.paths import INTEGRATION
from tests.harness.waiting import Row
from tests.integration.cases import run


def figures_of(line: str) -> Row:
    name, *flags = line.split()
    return json.loads(subprocess.check_output([INTEGRATION.parents[1] / "scripts" / name, *flags]))


def nothing_is_lost_while_every_machine_is_replaced() -> None:
    figures = figures_of("soak_moves.sh --minutes 1")
    assert [figures[count] for count in ("grows", "drains", "kills", "centers_replaced", "backups_restored")] == [2, 3, 2, 3, 7]


def a_backup_and_a_drain_are_measured() -> None:
    backup = figures_of("bench_backup.sh --tasks 10000 --seconds 1")
    assert backup["backup_mb"] > 2 and backup["restore"]["peak_mb"] > 0 and backup["cycle"]["backups"] > 0, backup
    drain = figures_of("bench_drain.sh --megabytes 10 --rate 200 --seconds 1")
    assert drain["held_mb"] > 0 and drain["at_drained"]["p99_meanwhile_ms"] > 0, drain


run([], slow=[nothing_is_lost_while_every_machine_is_replaced, a_backup_and_a_drain_are_measured])
