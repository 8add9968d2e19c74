#!/usr/bin/python3
"""Durations stay correct when daemons' clocks are wrong or set, and the center names the wrong
clock."""
import json
import os
import subprocess
import time
from pathlib import Path

from tests.harness.cluster import Cluster
from tests.harness.waiting import await_condition
from tests.integration.cases import run_cases, skip
from tests.rig.faults import Clock, why_not

CLOCKS: dict[str, Clock] = {}
# A busy machine is late by seconds; clocks are wrong by minutes.
LATE_SECONDS = 30
HOUR = 3600


def variables_of(folder: Path, name: str) -> dict[str, str]:
    CLOCKS[name] = Clock(folder, name)
    return CLOCKS[name].variables


def set_clocks(**seconds: int) -> None:
    """Sets each named daemon's clock offset and resets the others."""
    for name, clock in CLOCKS.items():
        clock.jump(seconds.get(name, 0))


def expect_after(began: float, wanted: float, what: str) -> None:
    took = time.monotonic() - began
    assert wanted <= took < wanted + LATE_SECONDS, f"{what}: after {took:.1f} s instead of {wanted} s"


def delayed(queue: str, seconds: int, manager: int) -> float:
    """Produces a delayed task through one manager and notes the time of the request."""
    began = time.monotonic()
    TRIO.baton("produce", "-q", queue, "--delay", f"{seconds}s", stdin="x\n", managers=TRIO.managers[manager].address)
    return began


def a_delay_lasts_as_long_through_a_manager_whose_clock_is_slow_or_fast() -> None:
    set_clocks(m1=-300, m2=300)
    for manager in range(3):
        began = delayed("any", 3, manager)
        TRIO.consume("any", 1)
        expect_after(began, 3, f"a delay of 3 s through m{manager + 1}")


def clocks_that_are_all_set_back_or_forth_end_no_delay_and_stretch_none() -> None:
    for seconds in (-100, HOUR):
        set_clocks()
        began = delayed("set", 6, 0)
        set_clocks(center=seconds, m1=seconds, m2=seconds, m3=seconds)
        later = delayed("set-later", 3, 1)
        TRIO.consume("set-later", 1)
        expect_after(later, 3, f"a delay that began when all clocks had been set by {seconds} s")
        TRIO.consume("set", 1)
        expect_after(began, 6, f"a delay that ran while all clocks were set by {seconds} s")


def a_backoff_goes_on_while_the_center_is_away() -> None:
    set_clocks()
    TRIO.produce("away", ["x"])
    command = "printf 'delay 40s\\n' > $BATON_NACK_FILE; exit 3"
    TRIO.baton("consume", "-q", "away", "-n", "1", "--wait", "60s", "--exec", command, code=None)
    began = time.monotonic()
    TRIO.center.kill()
    set_clocks(center=-HOUR)  # the monotonic clock kept running
    time.sleep(15)  # an outage counts as elapsed time
    TRIO.center.start()
    await_condition(lambda: TRIO.baton("manager", "ls", "-o", "jsonl", code=None).count('"up"') == 3, 60, "all are up")
    left = json.loads(TRIO.baton("task", "ls", "-q", "away", "--state", "delayed", "-o", "jsonl"))["ready_in_ms"]
    assert left <= 40_000 - 15_000, f"{left} ms are left of 40 s after an outage of 15 s"
    assert left >= 40_000 - 1000 * (time.monotonic() - began + 1), f"only {left} ms are left"


def a_pause_for_so_long_lasts_that_long_whatever_the_clock_of_who_asks_says() -> None:
    for seconds in (-HOUR, HOUR):
        TRIO.produce("paused", ["x"])
        own = Clock(TRIO.folder, "client")
        own.jump(seconds)
        began = time.monotonic()
        subprocess.run(TRIO.command("queue", "pause", "paused", "--until", "+3s"), check=True, capture_output=True,
                       timeout=60, env={**os.environ, **own.variables})
        TRIO.consume("paused", 1)
        expect_after(began, 3, f"a pause by a client whose clock is {seconds} s off")


def a_clock_that_is_far_from_the_others_is_reported_by_name() -> None:
    def offsets() -> dict[str, int]:
        return {row["name"]: round(row["clock_off_ms"] / 1000) for row in TRIO.rows("manager", "ls")}

    def said(line: str, whose: str) -> bool:
        return any(line in text and whose in text for text in TRIO.center.said().splitlines())

    set_clocks(m2=-300)
    await_condition(lambda: offsets() == {"m1": 0, "m2": -300, "m3": 0}, 30, "m2 is five minutes behind")
    await_condition(lambda: said("clock is far from the others", "manager m2"), 30, "the center says so")
    assert TRIO.rows("center", "status")[0]["clock_off_ms"] // 1000 in (-1, 0)
    set_clocks(center=120)
    await_condition(lambda: said("clock agrees with the others again", "manager m2"), 30, "it is right again")
    await_condition(lambda: said("clock is far from the others", "whose=center"), 30, "now it is the center's")
    assert round(TRIO.rows("center", "status")[0]["clock_off_ms"] / 1000) == 120
    assert set(offsets().values()) == {0}


if missing := why_not("clock_jump"):
    skip(missing)
with Cluster(variables_of=variables_of) as TRIO:
    run_cases([a_delay_lasts_as_long_through_a_manager_whose_clock_is_slow_or_fast,
               clocks_that_are_all_set_back_or_forth_end_no_delay_and_stretch_none,
               a_backoff_goes_on_while_the_center_is_away,
               a_pause_for_so_long_lasts_that_long_whatever_the_clock_of_who_asks_says,
               a_clock_that_is_far_from_the_others_is_reported_by_name])
