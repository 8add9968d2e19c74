"""Old copies, damaged tails, partitions and stalled disks lose nothing that was confirmed."""
import shutil
import subprocess
import time

import pytest

from tests.harness.backups import backup_of
from tests.harness.cluster import Cluster
from tests.harness.daemon import Center, peers_of, start
from tests.harness.load import Load
from tests.harness.rest import await_ready, failed_checks, metrics
from tests.harness.waiting import PATIENCE, await_condition
from tests.harness.worker import Worker
from tests.integration.centers.centers import check_no_leader
from tests.integration.centers.mishaps import back_up, go_back, stalled, tear
from tests.integration.centers.relay import Network
from tests.integration.releases.directories import SNAPSHOTS, answer


def await_snapshots(center: Center, count: int) -> None:
    wanted = metrics(center.http)["baton_ledger_snapshots_total"] + count
    await_condition(lambda: metrics(center.http)["baton_ledger_snapshots_total"] >= wanted, PATIENCE, "the log was cut")


@pytest.mark.cluster(centers=3, managers=1, center_arguments=SNAPSHOTS)
def test_a_member_that_returns_with_an_old_copy_catches_up_by_transfer(cluster):
    with Load(cluster, rate=1000):
        member = cluster.group.followers()[0]
        back_up(cluster, member)
        missed, = cluster.produce("q", ["x"])
        cluster.baton("task", "cancel", missed)
        history = cluster.rows("task", "history", missed)
        await_snapshots(cluster.group.leader(), 3)
        go_back(member)
        cluster.start()
        for words in ("tail in doubt", "caught up by transfer", "doubt ended"):
            member.await_said(words)
        cluster.await_up()
        cluster.baton("center", "transfer", member.name)
        assert cluster.rows("task", "history", missed) == history
    cluster.stop_and_verify()


@pytest.mark.cluster(centers=1, managers=1, center_arguments=["--snapshot-log-bytes", "1KiB"])
def test_a_snapshot_that_was_cut_short_leaves_a_newcomer_the_same_archive(cluster):
    def segments(center: Center) -> list[str]:
        return sorted(path.name for path in (center.data / "archive").glob("segment-*"))
    first, folder = cluster.center, cluster.center.data / "snapshots"
    folder.rmdir()
    folder.touch()
    while first.alive():
        cluster.baton("queue", "set", f"q{time.monotonic_ns()}", "--lease", "1m", "--timeout", "1s", code=None)
    first.await_exit(1)
    folder.unlink()
    folder.mkdir()
    first.arguments[first.arguments.index("1KiB")] = "64MiB"  # So none is due.
    cluster.start()
    newcomer = cluster.new_center("c2")
    cluster.baton("center", "add", "c2", newcomer.start().address)
    cluster.await_up()
    cluster.stop_and_verify()
    assert len(segments(first)) > 1 and segments(newcomer) == segments(first), (segments(first), segments(newcomer))


def grow_and_go_back(cluster: Cluster) -> None:
    """Leaves three voters stopped, the first with its directory from before the cluster grew, and without --peers."""
    first, *others = cluster.centers
    first.peers = {}
    start(first, *cluster.managers)
    cluster.await_up()
    first.terminate()
    shutil.copytree(first.data, backup_of(first))
    first.start()
    for center in others:
        cluster.baton("center", "add", center.name, center.address)
    cluster.start()
    cluster.group.await_voters(3)
    cluster.baton("center", "transfer", others[0].name)  # The manager knows all centers when this returns.
    for center in cluster.centers:
        center.terminate()
    go_back(first)


@pytest.mark.slow
@pytest.mark.cluster(centers=3, managers=1, start=False)
def test_a_copy_that_has_led_alone_exits_because_its_history_differs(cluster):
    first, *others = cluster.centers
    grow_and_go_back(cluster)
    first.start().await_said("serving")
    start(*others)
    first.await_exit(1)
    first.launch()
    first.await_exit(1)
    assert "history differs" in first.said(), first.said()
    cluster.await_up(*others)


@pytest.mark.slow
@pytest.mark.cluster(centers=3, managers=1, start=False)
def test_a_restored_backup_of_a_sole_center_does_not_follow_those_left_out(cluster):
    first, *others = cluster.centers
    grow_and_go_back(cluster)
    first.arguments.append("--restored=2")
    first.start()
    cluster.await_up()
    cluster.baton("queue", "pause", "q", "--create")
    first.terminate()
    first.arguments.pop()
    start(*others)
    await_ready(*others)
    first.peers = peers_of(*cluster.centers)
    first.start()
    for center in others:
        center.await_exit(1)
    assert answer(cluster, "center", "status")["generation"] == 2
    assert cluster.queue("q")["paused"], cluster.queue("q")


@pytest.mark.slow
@pytest.mark.cluster(centers=3, managers=1)
def test_a_manager_exits_if_a_majority_has_lost_what_it_has_seen(cluster):
    for center in cluster.centers:
        center.terminate()
        shutil.copytree(center.data, backup_of(center))
    cluster.start()
    for attempts in range(1, 30):
        cluster.baton("queue", "set", "q", "--max-attempts", attempts)
    manager = cluster.managers[0]
    manager.expect_exit(1)
    for center in cluster.centers:
        go_back(center)
    start(*cluster.centers)
    manager.await_exit(1)
    assert "ledger went back" in manager.said(), manager.said()


@pytest.mark.cluster(centers=1, managers=1)
def test_a_manager_exits_if_a_sole_voter_with_standbys_went_back(cluster):
    voter, manager = cluster.center, cluster.managers[0]
    for name in "c2", "c3":
        cluster.baton("center", "add", name, cluster.free_address())
    back_up(cluster, voter)
    for attempts in range(1, 10):
        cluster.baton("queue", "set", "q", "--max-attempts", attempts)
    manager.expect_exit(1)
    go_back(voter)
    voter.start()
    manager.await_exit(1)
    assert "ledger went back" in manager.said(), manager.said()


@pytest.mark.slow
@pytest.mark.cluster(centers=1, managers=1)
def test_an_early_copy_of_a_removed_center_ends_no_manager(cluster):
    founder, manager = cluster.center, cluster.managers[0]
    back_up(cluster, founder)
    for name in "c2", "c3":
        cluster.baton("center", "add", name, cluster.new_center(name).start().address)
    cluster.group.await_voters(3)
    founder.expect_exit(1)
    cluster.baton("center", "remove", "c1")
    founder.await_exit(1)
    go_back(founder)
    founder.start().await_said("serving")
    for center in cluster.centers[1:]:
        center.kill()
    await_condition(lambda: "a center refuses" in manager.said(), PATIENCE, "the copy has refused")
    start(*cluster.centers[1:])
    await_condition(cluster.group.members, PATIENCE, "the manager has a leader")


@pytest.mark.slow
@pytest.mark.cluster(centers=3, managers=1)
def test_a_leader_that_nobody_can_dial_hands_over(cluster):
    deaf, (stale, away) = cluster.group.leader(), cluster.group.followers()
    stale.terminate()
    cluster.baton("queue", "pause", "q", "--create")  # So the stale one cannot win.
    away.terminate()
    deaf.terminate()
    deaf.address = cluster.free_address()
    start(deaf, stale)
    deaf.await_said("no other center reaches this one")
    away.start()
    await_condition(cluster.group.members, PATIENCE, "the manager has a leader")
    assert cluster.queue("q")["paused"]


@pytest.mark.slow
@pytest.mark.cluster(centers=3, managers=1)
def test_new_tasks_wait_while_a_majority_needs_a_full_disk(cluster):
    full, other = cluster.group.followers()
    full.terminate()
    full.arguments = ["--disk-free-min", "1000000GiB"]
    full.start()
    await_condition(lambda: failed_checks(full) == {"disk"}, PATIENCE, "it follows")
    cluster.produce("q", ["x"])
    cluster.consume("q", 1)
    other.kill()
    await_condition(lambda: cluster.produce("q", ["y"]) and "the center postpones new tasks" in cluster.managers[0].said(),
                    PATIENCE, "they are postponed")


@pytest.mark.cluster(centers=3, managers=1)
def test_a_center_with_a_damaged_tail_elects_no_leader_that_lacks_it(cluster):
    leader, (damaged, lagging) = cluster.group.leader(), cluster.group.followers()
    back_up(cluster, damaged)
    lagging.terminate()
    cluster.baton("queue", "set", "kept", "--max-attempts", 7)
    leader.kill()
    go_back(damaged)
    tear(damaged)
    start(damaged, lagging)
    damaged.await_said("tail in doubt")
    check_no_leader(cluster, "1500ms")
    cluster.start()
    assert answer(cluster, "queue", "show", "kept")["settings"]["max_attempts"] == 7


@pytest.mark.slow
@pytest.mark.cluster(centers=3, managers=1)
def test_after_a_power_cut_it_takes_all_voters_or_trust_in_the_tail(cluster):
    with Load(cluster) as load:
        for center in cluster.centers:
            tear(center)
        cluster.start()
        load.await_progress()

        lost, *others = cluster.centers
        lost.kill()
        load.await_progress()
        for center in others:
            tear(center)
        start(*others)
        check_no_leader(cluster)
        for center in others:
            center.kill()
            center.arguments.append("--trust-tail")
        start(*others)


@pytest.mark.slow
@pytest.mark.cluster(centers=3, managers=1, start=False, center_arguments=SNAPSHOTS)
def test_a_leader_that_is_cut_off_is_replaced_and_removed_amid_kills(cluster):
    with Network(cluster) as network:
        cluster.start()
        with Load(cluster) as load:
            old, others = cluster.group.leader(), cluster.group.followers()
            with network.cut(old):
                await_condition(lambda: "quorum" in failed_checks(old), PATIENCE, "it knows that it leads no more")
                load.await_progress()
                cluster.baton("center", "remove", old.name, "--timeout", "60s")
                cluster.group.leader().restart()
                new = cluster.new_center("c4")
                new.peers = peers_of(*others, new)
                cluster.baton("center", "add", "c4", new.start().address, "--timeout", "60s")
                cluster.group.await_voters(3)
                cluster.await_up(*others, new)
                cluster.group.leader().kill()
                load.await_progress()
            old.await_exit(1)
            assert "removed from the cluster" in old.said(), old.said()
        cluster.stop_and_verify()


@pytest.mark.slow
@pytest.mark.cluster(centers=3, managers=1, start=False)
def test_a_follower_that_cannot_reach_the_leader_causes_no_election(cluster):
    with Network(cluster) as network:
        cluster.start()
        with Load(cluster) as load:
            leader, follower, term = cluster.group.leader(), cluster.group.followers()[0], cluster.group.term()
            for ends, state in (((follower,), "down"), ((follower, leader), "behind")):
                with network.cut(*ends):
                    cluster.group.await_rows("state", **{follower.name: state})
                    load.await_progress(600)
                cluster.await_up()
            assert cluster.group.term() == term


@pytest.mark.slow
@pytest.mark.cluster(centers=3, managers=1)
def test_a_follower_whose_disk_stalls_is_behind_and_its_row_says_how_far(cluster):
    with Load(cluster):
        slow, other = cluster.group.followers()
        with stalled(slow):
            cluster.group.await_rows("state", **{slow.name: "behind"})
            rows = {row["name"]: row for row in cluster.rows("center", "ls")}
            assert int(rows[slow.name]["lag"]) > 0, rows
            assert len({int(row["index"]) + int(row["lag"]) for row in rows.values()}) == 1
            assert {(row["version"], row["feature_level_max"]) for row in rows.values()} == {
                (cluster.baton("--version").split()[1], answer(cluster, "center", "status")["feature_level"])}
            cluster.baton("center", "can-stop", other.name, code=4)
        cluster.await_up()


@pytest.mark.slow
@pytest.mark.cluster(centers=3, managers=1)
def test_a_leader_whose_disk_stalls_hands_over(cluster):
    with Load(cluster) as load:
        leader = cluster.group.leader()
        with stalled(leader):
            await_condition(lambda: cluster.group.leader() is not leader, PATIENCE, "another leads")
            load.await_progress()
        cluster.await_up()


@pytest.mark.slow
@pytest.mark.cluster(centers=3, managers=1)
def test_a_disk_that_stalls_for_5_s_ends_no_claim_and_causes_one_election_at_most(cluster):
    with Load(cluster) as load:
        cluster.produce("held", ["x"])
        worker = Worker(cluster, "held", "-n", 1, "--lease", "3s", command="until [ -e {ended} ]; do sleep 0.1; done").await_begun()
        load.await_progress(2200)  # No lease expires in the first 10 s of a term.
        for center in [*cluster.group.followers(), cluster.group.leader()]:
            term, leads = cluster.group.term(), center is cluster.group.leader()
            with stalled(center):
                began = time.monotonic()
                while time.monotonic() < began + 5:
                    load.await_progress()
            cluster.await_up()
            assert cluster.group.term() <= term + leads, f"term {cluster.group.term()} after {term}"
        worker.ended.touch()
        assert [(row["attempt"], row["outcome"]) for row in worker.finish(0)[0]] == [(1, "done")]


@pytest.mark.slow
@pytest.mark.cluster(centers=1, managers=1, center_arguments=["--snapshot-log-bytes", "256KiB"])
def test_centers_that_are_added_under_full_load_become_voters(cluster):
    with subprocess.Popen(cluster.command("bench", "cycle", "--duration", "15s"), stdout=subprocess.PIPE, text=True) as bench:
        await_snapshots(cluster.center, 3)
        added = [cluster.new_center(name) for name in ("c2", "c3")]
        for center in added:
            cluster.baton("center", "add", center.name, center.start().address)
        cluster.group.await_voters(3)
        assert bench.poll() is None, "they voted only after the load"
        assert all("caught up by transfer" in center.said() for center in added)
        cluster.center.kill()
        said = bench.communicate()[0]
        assert bench.returncode == 0, said
    cluster.start()
    cluster.stop_and_verify()
