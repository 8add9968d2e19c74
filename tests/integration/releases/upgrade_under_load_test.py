"""Upgrades the daemons of an older Baton one at a time, under load.

The older programs are those of the newest release, unless BATON_OLD_BIN names a folder, as `scripts/dev upgrade` does.
"""
import os
import subprocess
from collections.abc import Iterator, Sequence
from pathlib import Path

import pytest

from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon, examine
from tests.harness.load import Load
from tests.harness.old_programs import programs_of
from tests.harness.paths import BIN
from tests.harness.waiting import PATIENCE, Row, await_condition
from tests.integration.releases.levels import VERSIONS

pytestmark = [pytest.mark.slow, pytest.mark.timeout(900)]


@pytest.fixture
def older() -> Path:
    return Path(os.environ.get("BATON_OLD_BIN") or programs_of(VERSIONS[-1])).resolve()


@pytest.fixture
def needs_copies(older):
    if not has_copies(older):
        pytest.skip("the older programs have one center and one copy")


def has_copies(programs: Path) -> bool:
    return "--replicas" in subprocess.check_output([programs / "baton-center", "--help"], text=True)


def use(daemon: Daemon, programs: Path) -> Daemon:
    daemon.programs = programs
    return daemon


def await_up(cluster: Cluster) -> None:
    await_condition(lambda: [row["state"] for row in cluster.rows("manager", "ls", code=None)] == ["up"] * 3, PATIENCE, "all are up")
    if len(cluster.centers) > 1:
        cluster.await_up()
        cluster.shards.await_ok()


def status(cluster: Cluster) -> Row:
    return cluster.rows("center", "status")[0]


@pytest.fixture
def cluster(older) -> Iterator[Cluster]:
    """Three managers, with three centers and three copies if the older programs support them. Checks the data at the end."""
    with Cluster(centers=3, managers=0, copies=3, start=False) if has_copies(older) else Cluster(managers=0, start=False) as cluster:
        for center in cluster.daemons():
            use(center, older).start()
        for name in ("m1", "m2", "m3"):
            use(cluster.add_manager(name), older).start()
        await_up(cluster)
        yield cluster
        if len(cluster.centers) > 1:
            cluster.stop_and_verify()
        else:
            for daemon in reversed(cluster.daemons()):
                assert daemon.terminate() == 0
                examine(daemon, "fsck")
            examine(cluster.center, "audit verify")


def give_lead(cluster: Cluster, center: Daemon) -> None:
    """A center that has just restarted can fall behind the load again, and the leader then rightly refuses."""
    def leads() -> bool:
        code, _, said = cluster.run("center", "transfer", center.name)
        assert code == 0 or (code == 4 and f"{center.name} is not up" in said), said
        return code == 0
    await_condition(leads, PATIENCE, f"{center.name} gets the lead")


def roll(cluster: Cluster, daemons: Sequence[Daemon], programs: Path, *loads: Load) -> None:
    """Restarts one daemon at a time. A restarted center gets the lead, so that each version leads the other."""
    for daemon in daemons:
        assert daemon.terminate() == 0
        use(daemon, programs).start()
        await_up(cluster)
        if len(cluster.centers) > 1 and daemon not in cluster.managers:
            give_lead(cluster, daemon)
            await_up(cluster)
        for load in loads:
            load.await_progress(20)


def test_an_upgrade_can_go_back_and_forth_under_load(cluster, older):
    managers, centers = cluster.managers, cluster.centers
    # The package upgrades a machine's center and then its manager. The other orders give the remaining mixes.
    by_machine = [daemon for number, manager in enumerate(managers) for daemon in (*centers[number:number + 1], manager)]
    with Load(cluster, "old", programs=older) as old, Load(cluster, "new") as new:
        for step, programs, daemons in (("forward", BIN, by_machine), ("back", older, managers + centers),
                                        ("forward again", BIN, managers + centers)):
            roll(cluster, daemons, programs, old, new)
            print(f"{step}: {len(old.confirmed()) + len(new.confirmed()):,} tasks so far", flush=True)
        before = status(cluster)["feature_level"]
        cluster.baton("center", "finalize", "--yes")
        assert status(cluster)["final"] is True
        print(f"finalized: from level {before} to {status(cluster)['feature_level']}", flush=True)
        old.await_progress(20)
        new.await_progress(20)
    print(f"{len(old.confirmed()) + len(new.confirmed()):,} tasks: 0 failed, 0 lost, 0 delivered twice", flush=True)


def test_finalizing_waits_for_the_last_older_center(needs_copies, cluster):
    with Load(cluster) as load:
        first, last, third = cluster.centers
        level = status(cluster)["feature_level"]
        for center in cluster.centers:
            center.arguments.append("--finalize")
        roll(cluster, [*cluster.managers, first, third], BIN, load)
        if int(cluster.group.members()["c1"]["featureLevelMax"]) > level:  # An older commit may have today's level.
            refusal = subprocess.run(cluster.command("center", "finalize", "--yes"), capture_output=True, text=True, check=False)
            assert refusal.returncode == 4 and "upgrade these older centers first: c2" in refusal.stderr, refusal
        assert last.terminate() == 0
        cluster.group.await_rows("state", c2="down")
        load.await_progress(400)
        assert status(cluster)["feature_level"] == level
        use(last, BIN).start()
        await_condition(lambda: status(cluster)["final"], PATIENCE, "the leader finalizes")
        await_up(cluster)


def test_finalizing_waits_for_older_managers_that_would_have_to_copy_the_runs_of_a_schedule():
    with Cluster(managers=3, copies=3, programs=programs_of("0.4.0")) as cluster:
        cluster.baton("schedule", "set", "tick", "-q", "runs", "--every", "1s", "--overlap", "allow")
        cluster.center.arguments.append("--finalize")
        cluster.programs = BIN
        for daemon in (cluster.center, *cluster.managers):
            assert daemon is cluster.center or status(cluster)["final"] is False
            assert daemon.terminate() == 0
            daemon.programs = BIN
            daemon.start()
            cluster.await_up()
        await_condition(lambda: status(cluster)["final"], PATIENCE, "the center finalizes")


def test_a_newer_center_gives_copies_to_a_replaced_older_manager(needs_copies, cluster):
    roll(cluster, cluster.centers, BIN)
    owner, _, replaced = cluster.managers
    [task] = cluster.produce("kept", ["from before"], managers=owner.address)
    replaced.wipe()
    cluster.await_down(replaced)
    cluster.baton("manager", "remove", replaced.name)
    replaced.start()
    cluster.shards.await_even()
    owner.kill()  # The task's shard now has a majority only with the new copy.
    cluster.check_delivers("kept", {task: "from before"})
    cluster.start()
