"""Durations stay correct when daemons' clocks are wrong or set, and the center names the wrong
clock."""
import json
import os
import subprocess
import time

import pytest

from tests.harness.cluster import Cluster
from tests.harness.waiting import await_condition
from tests.rig.faults import Clock, why_not

# A busy machine is late by seconds; clocks are wrong by minutes.
LATE_SECONDS = 30
HOUR = 3600

pytestmark = pytest.mark.cluster(start=False, shared=True)


@pytest.fixture(scope="module", autouse=True)
def clocks(shared_cluster):
    """Gives each daemon a clock of its own before it starts."""
    if missing := why_not("clock_jump"):
        pytest.skip(missing)
    by_name = {daemon.name: Clock(shared_cluster.folder, daemon.name) for daemon in shared_cluster.daemons()}
    for daemon in shared_cluster.daemons():
        daemon.variables = by_name[daemon.name].variables
    return by_name


def set_clocks(clocks: dict[str, Clock], **seconds: int) -> None:
    """Sets each named daemon's clock offset and resets the others."""
    for name, clock in clocks.items():
        clock.jump(seconds.get(name, 0))


def expect_after(began: float, wanted: float, what: str) -> None:
    took = time.monotonic() - began
    assert wanted <= took < wanted + LATE_SECONDS, f"{what}: after {took:.1f} s instead of {wanted} s"


def delayed(cluster: Cluster, queue: str, seconds: int, manager: int) -> float:
    """Produces a delayed task through one manager and notes the time of the request."""
    began = time.monotonic()
    cluster.baton("produce", "-q", queue, "--delay", f"{seconds}s", stdin="x\n", managers=cluster.managers[manager].address)
    return began


def test_a_delay_lasts_as_long_through_a_manager_whose_clock_is_slow_or_fast(clocks, cluster):
    set_clocks(clocks, m1=-300, m2=300)
    for manager in range(3):
        began = delayed(cluster, "any", 3, manager)
        cluster.consume("any", 1)
        expect_after(began, 3, f"a delay of 3 s through m{manager + 1}")


def test_clocks_that_are_all_set_back_or_forth_end_no_delay_and_stretch_none(clocks, cluster):
    for seconds in (-100, HOUR):
        set_clocks(clocks)
        began = delayed(cluster, "set", 6, 0)
        set_clocks(clocks, center=seconds, m1=seconds, m2=seconds, m3=seconds)
        later = delayed(cluster, "set-later", 3, 1)
        cluster.consume("set-later", 1)
        expect_after(later, 3, f"a delay that began when all clocks had been set by {seconds} s")
        cluster.consume("set", 1)
        expect_after(began, 6, f"a delay that ran while all clocks were set by {seconds} s")


def test_a_backoff_goes_on_while_the_center_is_away(clocks, cluster):
    set_clocks(clocks)
    cluster.produce("away", ["x"])
    command = "printf 'delay 40s\\n' > $BATON_NACK_FILE; exit 3"
    cluster.baton("consume", "-q", "away", "-n", "1", "--wait", "60s", "--exec", command, code=None)
    began = time.monotonic()
    cluster.center.kill()
    set_clocks(clocks, center=-HOUR)  # the monotonic clock kept running
    time.sleep(15)  # an outage counts as elapsed time
    cluster.center.start()
    await_condition(lambda: cluster.baton("manager", "ls", "-o", "jsonl", code=None).count('"up"') == 3, 60, "all are up")
    left = json.loads(cluster.baton("task", "ls", "-q", "away", "--state", "delayed", "-o", "jsonl"))["ready_in_ms"]
    assert left <= 40_000 - 15_000, f"{left} ms are left of 40 s after an outage of 15 s"
    assert left >= 40_000 - 1000 * (time.monotonic() - began + 1), f"only {left} ms are left"


def test_a_pause_for_so_long_lasts_that_long_whatever_the_clock_of_who_asks_says(cluster):
    for seconds in (-HOUR, HOUR):
        cluster.produce("paused", ["x"])
        own = Clock(cluster.folder, "client")
        own.jump(seconds)
        began = time.monotonic()
        subprocess.run(cluster.command("queue", "pause", "paused", "--until", "+3s"), check=True, capture_output=True,
                       timeout=60, env={**os.environ, **own.variables})
        cluster.consume("paused", 1)
        expect_after(began, 3, f"a pause by a client whose clock is {seconds} s off")


def test_a_clock_that_is_far_from_the_others_is_reported_by_name(clocks, cluster):
    def offsets() -> dict[str, int]:
        return {row["name"]: round(row["clock_off_ms"] / 1000) for row in cluster.rows("manager", "ls")}

    def said(line: str, whose: str) -> bool:
        return any(line in text and whose in text for text in cluster.center.said().splitlines())

    set_clocks(clocks, m2=-300)
    await_condition(lambda: offsets() == {"m1": 0, "m2": -300, "m3": 0}, 30, "m2 is five minutes behind")
    await_condition(lambda: said("clock is far from the others", "manager m2"), 30, "the center says so")
    assert cluster.rows("center", "status")[0]["clock_off_ms"] // 1000 in (-1, 0)
    set_clocks(clocks, center=120)
    await_condition(lambda: said("clock agrees with the others again", "manager m2"), 30, "it is right again")
    await_condition(lambda: said("clock is far from the others", "whose=center"), 30, "now it is the center's")
    assert round(cluster.rows("center", "status")[0]["clock_off_ms"] / 1000) == 120
    assert set(offsets().values()) == {0}
