"""Short runs of the scripts that strike and measure three copies."""
import json

import pytest

from tests.harness.script_runs import run_script

pytestmark = pytest.mark.timeout(600)


@pytest.mark.slow
def test_nothing_is_lost_or_done_twice_amid_kills_partitions_and_wiped_disks():
    run_script("scripts/exactly_once.sh --centers 3 --replicas 3 --agents --rate 60")


@pytest.mark.slow
def test_nor_with_40_ms_between_the_machines():
    figures = json.loads(run_script("scripts/exactly_once.sh --centers 3 --replicas 3 --agents --rate 30 --round-trip 40"))
    assert figures["lone_confirm_ms"] >= 40, figures


@pytest.mark.slow
def test_each_figure_of_a_fail_over_is_measured():
    figures = json.loads(run_script("scripts/dev bench failover manager machine catch-up restart --count 2 --megabytes 20 --backlog 1000"))
    assert [len(figures[f"{kind}, {whose}"]["gaps"]) for kind in ("manager", "machine") for whose in ("producers", "tasks")] == [2] * 4
    assert figures["catch-up"]["mb_per_second"] > 0 and figures["restart"]["all_seconds"] > 0, figures


@pytest.mark.slow
def test_the_figures_of_a_sick_machine_are_measured():
    row = json.loads(run_script("scripts/dev bench failover sick-wrong-clock"))["sick-wrong-clock"]
    assert row["resumed"] and row["gap_seconds"] > 0 and row["median_after_ms"] > 0, row


@pytest.mark.slow
def test_the_chart_has_a_row_for_three_copies(tmp_path):
    run_script(f"scripts/dev bench peers --systems baton-3x3x3 --workloads single --tasks 5 --runs 1 --out {tmp_path}")
    assert "3 copies" in (tmp_path / "peers.svg").read_text()
