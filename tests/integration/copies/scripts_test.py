#!/usr/bin/python3
"""Short runs of the scripts that strike and measure three copies."""
import json
import subprocess
import tempfile
from pathlib import Path

from tests.harness.paths import INTEGRATION
from tests.integration.cases import SKIPPED, run, skip


def script(line: str) -> str:
    """Returns the last line that it has printed."""
    name, *flags = line.split()
    done = subprocess.run([INTEGRATION.parents[1] / "scripts" / name, *flags], capture_output=True, text=True, check=False)
    if done.returncode == SKIPPED:
        skip(done.stdout.strip().removeprefix("skipped: "))
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr[-6000:]
    return done.stdout.splitlines()[-1]


def nothing_is_lost_or_done_twice_amid_kills_partitions_and_wiped_disks() -> None:
    script("exactly_once.sh --centers 3 --replicas 3 --agents --rate 60")


def nor_with_40_ms_between_the_machines() -> None:
    figures = json.loads(script("exactly_once.sh --centers 3 --replicas 3 --agents --rate 30 --round-trip 40"))
    assert figures["lone_confirm_ms"] >= 40, figures


def each_figure_of_a_fail_over_is_measured() -> None:
    figures = json.loads(script("failover.sh manager machine catch-up restart --count 2 --megabytes 20 --backlog 1000"))
    assert [len(figures[f"{kind}, {whose}"]["gaps"]) for kind in ("manager", "machine") for whose in ("producers", "tasks")] == [2] * 4
    assert figures["catch-up"]["mb_per_second"] > 0 and figures["restart"]["all_seconds"] > 0, figures


def the_figures_of_a_sick_machine_are_measured() -> None:
    row = json.loads(script("failover.sh sick-wrong-clock"))["sick-wrong-clock"]
    assert row["resumed"] and row["gap_seconds"] > 0 and row["median_after_ms"] > 0, row


def the_chart_has_a_row_for_three_copies() -> None:
    with tempfile.TemporaryDirectory(prefix="baton-test-") as out:
        script(f"bench_peers.sh --systems baton-3x3x3 --workloads single --tasks 5 --runs 1 --out {out}")
        assert "3 copies" in Path(out, "peers.svg").read_text()


run([], slow=[nothing_is_lost_or_done_twice_amid_kills_partitions_and_wiped_disks, nor_with_40_ms_between_the_machines,
              each_figure_of_a_fail_over_is_measured, the_figures_of_a_sick_machine_are_measured, the_chart_has_a_row_for_three_copies])
