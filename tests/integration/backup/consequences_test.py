"""What a restore announces, its hold, and the warnings of a restored cluster that is smaller than it was."""
import functools
import json
import random
from pathlib import Path

import pytest

from tests.harness.cluster import Cluster
from tests.harness.rest import ask, await_metrics
from tests.harness.terminal import Terminal
from tests.harness.topics import column, span
from tests.harness.waiting import PATIENCE, Row, await_condition
from tests.integration.backup.create_test import MIB, Slow, run_and_expect, status
from tests.integration.backup.restore_test import back_up, check_refuses_to_start, cluster_on, restore
from tests.integration.centers.machine import own_machine

HOUR = 3600


def cluster_in_the_past(seconds: int) -> Cluster:
    """Its backups are that old as soon as they are taken."""
    return Cluster(managers=1, copies=1, variables_of=functools.partial(own_machine, clock_off_seconds=-seconds))


def foreseen(backup: Path, generation: int = 2) -> Row:
    out = backup.parent / "unwritten"
    said = restore(backup, out, "--dry-run", "-o", "jsonl", generation=generation)
    assert not out.exists()
    return json.loads(said.splitlines()[-1])


def let_retention_and_schedules_have_a_turn(cluster: Cluster) -> None:
    """Each of them acts at least once a second."""
    cluster.baton("produce", "-q", "later", "--delay", "3s", stdin="x\n")
    cluster.consume("later", 1)


def runs_of(cluster: Cluster, schedule: str) -> int:
    return sum(row["ready"] + row["blocked"] for row in cluster.rows("queue", "ls") if row["name"] == schedule)


def add_schedules_and_topics(live: Cluster) -> None:
    """Each schedule has a queue of its own name. The subscription `behind` stops after five events."""
    for name, missed in (("all", "all"), ("last", "last"), ("none", "skip"), ("unwanted", "all"), ("paused", "all")):
        live.baton("schedule", "set", name, "-q", name, "--every", "1d", "--missed", missed)
    live.baton("schedule", "pause", "paused")
    for words in ("create old --keep-age 1h", "create young --keep-age 30d", "create endless", "subscribe old -q behind --ahead 5"):
        live.topics.run(words)
    for topic in ("old", "young", "endless"):
        live.topics.publish(topic, span(1, 200))
    live.topics.await_subscription("old", "behind", position=6, unfinished=5)


def test_a_restore_says_which_schedules_fire_again_and_which_events_go_and_then_they_do():
    with cluster_in_the_past(3 * 24 * HOUR) as live:
        add_schedules_and_topics(live)
        backup = back_up(live)
        said = restore(backup, live.folder / "out")
        for sentence in ("schedule all will fire again as soon as the cluster starts: 3 runs in queue all",
                         "schedule last will fire again as soon as the cluster starts: 1 run in queue last",
                         "topic old: retention will delete 200 events as soon as the cluster starts, from offset 1 to 200",
                         "topic old: the subscription of queue behind has not received 195 of them",
                         "topic young: its next event expires at", "restore with --hold"):
            assert sentence in said, said
        assert "schedule paused" not in said and "topic endless:" not in said and "copies" not in said, said
        told = foreseen(backup)
        assert column(told["retention"], "topic", "events", "undelivered") == [("old", 200, {"behind": 195}), ("young", 0, {})]
        assert column(told["schedules"], "name", "runs", "skipped") == [("all", 3, 0), ("last", 1, 2), ("none", 0, 3), ("unwanted", 3, 0)]

        with cluster_on(live.folder / "out") as cluster:
            cluster.start()
            cluster.topics.await_topic("old", first=201)
            cluster.topics.await_subscription("old", "behind", lost=195)
            await_condition(lambda: [runs_of(cluster, name) for name in ("all", "last", "none")] == [3, 1, 0], PATIENCE, "they fire")
            assert column([status(cluster)], "missing_copies", "missing_centers", "restore_hold") == [(0, 0, False)]
            assert cluster.topics.show("young")["first"] == 1


def test_a_hold_keeps_schedules_and_retention_waiting_through_a_restart_until_it_is_released():
    with cluster_in_the_past(3 * 24 * HOUR) as live:
        add_schedules_and_topics(live)
        said = restore(back_up(live), live.folder / "out", "--hold")
        assert "200 events when the hold is released" in said and "baton backup release" in said and "warning" not in said, said
        with cluster_on(live.folder / "out", http=True) as cluster:
            cluster.start()
            for daemon in cluster.daemons():
                daemon.restart()
            let_retention_and_schedules_have_a_turn(cluster)
            assert (cluster.topics.show("old")["first"], runs_of(cluster, "all"), runs_of(cluster, "last")) == (1, 0, 0)
            assert "baton backup release" in cluster.baton("schedule", "show", "all")
            run_and_expect(cluster.command("center", "status"), 0, "on hold since the restore")
            assert json.loads(ask(cluster.door().http, "/api/v1/center")[1])["restoreHold"]
            await_metrics(cluster.center, {"baton_restore_hold": 1})
            assert foreseen(back_up(cluster), generation=3)["hold"]

            assert sorted(int(row["payload"]) for row in cluster.consume("behind", 200)) == span(1, 200)
            for verb in ("pause", "resume"):
                cluster.baton("schedule", verb, "unwanted")
            for answer in ("released", "nothing is on hold"):
                run_and_expect(cluster.command("backup", "release"), 0, answer)
            cluster.topics.await_topic("old", first=201)
            await_condition(lambda: runs_of(cluster, "all") == 3, PATIENCE, "the schedule catches up")
            assert (runs_of(cluster, "unwanted"), status(cluster)["restore_hold"]) == (0, False)
            await_metrics(cluster.center, {"baton_restore_hold": 0})
            cluster.stop_and_verify()


@pytest.mark.parametrize("way", ["terminal", "script"])
def test_a_release_says_what_it_gives_up_today_and_asks_on_a_terminal(way):
    with cluster_in_the_past(3 * 24 * HOUR) as live:
        add_schedules_and_topics(live)
        for words in ("create entities --compact", "create large", "create fresh --keep-age 30d"):
            live.topics.run(words)
        live.topics.publish("entities", [{"entity": "e", "deleted": True}])
        live.topics.publish("large", ["x" * 100_000] * 20)
        live.topics.publish("fresh", span(1, 5))
        restore(back_up(live), live.folder / "out", "--hold", "--continue-topics")
        with cluster_on(live.folder / "out") as cluster:
            cluster.start()
            # The restore could not foresee these changes.
            cluster.topics.publish("young", span(1, 7))
            for words in ("set young --keep-age 1h", "set large --keep-bytes 1MiB"):
                cluster.topics.run(words)
            cluster.baton("schedule", "pause", "unwanted")
            told = [
                "warning: topic entities: retention will delete at most 1 tombstone",
                "warning: topic large: retention will delete about 10 events",
                "warning: topic old: retention will delete about 200 events; "
                "the subscription of queue behind has not received up to 195 of them",
                "warning: topic young: retention will delete about 200 events",
                "warning: schedule all will create about 3 runs in queue all",
                "warning: schedule last will create about 1 run in queue last, and skip about 2 times",
                "warning: schedule none will skip about 3 times"]

            def release(*flags: str) -> list[str]:
                code, out, err = cluster.run("backup", "release", *flags)
                assert (code, out) == (0, ""), err
                return err.splitlines()

            if way == "script":
                assert release()[:-1] == told
            else:
                with Terminal(cluster.command("backup", "release")) as terminal:
                    assert told[0] in terminal.await_text("[y/N]")
                    terminal.type("n")
                    assert terminal.process.wait(PATIENCE) == 1
                assert release("--dry-run") == [*told, "dry run: nothing was changed"]
                assert status(cluster)["restore_hold"]
                with Terminal(cluster.command("backup", "release", "--yes")) as terminal:
                    assert "[y/N]" not in terminal.await_text("released")
            cluster.topics.await_topic("young", first=201)
            await_condition(lambda: [runs_of(cluster, name) for name in ("all", "last", "none")] == [3, 1, 0], PATIENCE, "they fire")
            assert release() == ["unchanged: nothing is on hold"]


@pytest.mark.slow
def test_topics_regain_their_copies_during_a_hold_and_their_next_leaders_keep_it():
    with Cluster(managers=3, copies=3, variables_of=functools.partial(own_machine, clock_off_seconds=-3 * 24 * HOUR)) as live:
        for words in ("create old --keep-age 1h", "create entities --compact"):
            live.topics.run(words)
        live.topics.publish("old", span(1, 5))
        live.topics.publish("entities", [{"entity": "e", "payload": "1"}, {"entity": "e", "deleted": True}])
        restore(back_up(live), live.folder / "out", "--hold")
        for daemon in live.daemons():
            daemon.kill()
        with cluster_on(live.folder / "out") as cluster:
            cluster.start()
            cluster.baton("center", "set", "--replicas", 3)
            await_condition(lambda: {row["state"] for row in cluster.rows("shard", "ls")} == {"ok"}, PATIENCE, "all have three copies")
            for manager in cluster.managers:
                manager.restart()
            let_retention_and_schedules_have_a_turn(cluster)
            cluster.topics.await_topic("old", first=1, end=6)
            cluster.baton("backup", "release")
            cluster.topics.await_topic("old", first=6)


@pytest.mark.slow
@pytest.mark.cluster(managers=1, copies=1)
def test_events_beyond_keep_bytes_are_announced_but_not_those_that_were_gone_before(cluster):
    cluster.topics.run("create t --keep-bytes 6MiB")
    cluster.topics.publish("t", ["x" * 100_000] * 90)
    first = await_condition(lambda: (first := cluster.topics.show("t")["first"]) > 25 and first, PATIENCE, "retention has caught up")
    holding = Slow(cluster, "holding").await_file()
    cluster.topics.run("set t --keep-bytes 1MiB --yes")
    backup = back_up(cluster)
    holding.kill()
    told, = foreseen(backup)["retention"]
    assert told["first"] == cluster.topics.show("t")["first"] >= first, told
    restore(backup, cluster.folder / "out")
    with cluster_on(cluster.folder / "out") as restored:
        restored.start()
        restored.topics.await_topic("t", first=told["last"] + 1)


@pytest.mark.slow
def test_old_tombstones_are_announced_also_if_their_stretch_was_swept():
    with cluster_in_the_past(2 * 24 * HOUR) as live:
        draw = random.Random(1)
        live.topics.run("create t --compact")
        live.topics.publish("t", [{"entity": "swept", "deleted": True}])
        live.topics.publish("t", ({"entity": "e", "payload": draw.randbytes(50_000).hex()} for _ in range(200)))
        await_condition(lambda: live.topics.show("t")["bytes"] < 15 * MIB, PATIENCE, "the topic is swept")
        live.topics.publish("t", [{"entity": "recent", "deleted": True}])
        said = restore(back_up(live), live.folder / "out")
        assert "retention will delete 2 tombstones as soon as the cluster starts, from offset 1 to 202" in said, said


@pytest.mark.slow
def test_more_missed_times_than_one_plan_covers_are_all_counted():
    with cluster_in_the_past(30 * 24 * HOUR) as live:
        live.baton("schedule", "set", "s", "-q", "q", "--cron", "* * * * *", "--missed", "all")
        told, = foreseen(back_up(live))["schedules"]
        assert 1000 <= told["runs"] <= 1002 and abs(told["runs"] + told["skipped"] - 30 * 24 * 60) < 10, told


def check_missing(cluster: Cluster, copies: int, centers: int) -> None:
    assert column([status(cluster)], "missing_copies", "missing_centers") == [(copies, centers)]
    shown = json.loads(ask(cluster.door().http, "/api/v1/center")[1])
    assert (shown["missingCopies"], shown["missingCenters"]) == (copies, centers)
    await_metrics(cluster.center, {"baton_restore_missing_copies": copies, "baton_restore_missing_centers": centers})


@pytest.mark.slow
@pytest.mark.cluster(centers=3, copies=3)
def test_a_restored_cluster_shows_that_it_is_smaller_until_it_has_grown_or_that_is_accepted(cluster):
    said = restore(back_up(cluster), cluster.folder / "out")
    assert "each payload had 3 copies, and has 1" in said and "the cluster had 3 centers, and has 1" in said, said
    for daemon in cluster.daemons():
        daemon.kill()
    with cluster_on(cluster.folder / "out", http=True) as grown:
        grown.start()
        check_missing(grown, copies=2, centers=2)
        run_and_expect(grown.command("center", "status"), 0, "fewer copies than the 3 that it had at the backup")
        restore(back_up(grown), cluster.folder / "again", generation=3)
        grown.baton("center", "set", "--replicas", 3)
        check_missing(grown, copies=0, centers=2)
        for name in ("c2", "c3"):
            grown.baton("center", "add", name, grown.new_center(name).start().address)
        grown.group.await_voters(3)
        check_missing(grown, copies=0, centers=0)
        await_condition(lambda: "has regained its size" in grown.center.said(), PATIENCE, "the center forgets the backup's size")
        grown.baton("center", "remove", "c3")
        grown.centers[-1].await_exit(1)
        check_missing(grown, copies=0, centers=0)

    with cluster_on(cluster.folder / "again", http=True) as small:
        small.start()
        check_missing(small, copies=2, centers=2)
        for answer in ("accepted", "unchanged"):
            run_and_expect(small.command("backup", "accept-size"), 0, answer)
        check_missing(small, copies=0, centers=0)
        small.stop_and_verify()


@pytest.mark.slow
def test_copied_directories_can_start_on_hold_and_the_flag_does_nothing_at_a_later_start():
    with cluster_in_the_past(3 * 24 * HOUR) as cluster:
        add_schedules_and_topics(cluster)
        for daemon in cluster.daemons():
            daemon.kill()
            own_machine(cluster.folder, daemon.name)
        cluster.center.arguments += ["--restored=2", "--restored-hold"]
        cluster.start()
        let_retention_and_schedules_have_a_turn(cluster)
        assert (cluster.topics.show("old")["first"], runs_of(cluster, "all"), status(cluster)["restore_hold"]) == (1, 0, True)
        cluster.baton("backup", "release")
        cluster.center.restart()
        cluster.topics.await_topic("old", first=201)
        await_condition(lambda: runs_of(cluster, "all") == 3, PATIENCE, "the schedule catches up")
        cluster.stop_and_verify()


@pytest.mark.slow
@pytest.mark.cluster(managers=1, copies=1)
def test_a_center_refuses_a_hold_that_it_would_not_keep(cluster):
    restore(back_up(cluster), cluster.folder / "out")
    with cluster_on(cluster.folder / "out") as restored:
        restored.center.arguments.append("--restored-hold")
        check_refuses_to_start(restored.center, 2, "--restored-hold needs --restored")


@pytest.mark.slow
@pytest.mark.cluster(managers=1, tls=True)
def test_a_restore_says_that_revoked_users_and_later_settings_are_undone(cluster):
    cluster.security.add_user("former", "look:*")
    said = restore(back_up(cluster), cluster.folder / "out")
    assert "warning: users, rights and secrets are as in the backup" in said and "pauses and purges are undone" in said, said


@pytest.mark.slow
@pytest.mark.cluster(centers=3, managers=1, http=True)
def test_a_center_that_goes_on_alone_shows_the_centers_that_are_missing(cluster):
    cluster.group.await_voters(3)
    cluster.baton("center", "transfer", cluster.center.name)
    for center in cluster.centers:
        center.kill()
    cluster.center.peers = {}
    cluster.center.arguments.append("--restored=2")
    cluster.center.start()
    cluster.await_up()
    check_missing(cluster, copies=0, centers=2)


@pytest.mark.slow
@pytest.mark.cluster(managers=1, tls=True)
def test_only_an_admin_can_end_the_hold_or_the_warnings(cluster):
    cluster.security.add_user("operator", "operate:*", "look:*")
    for verb in ("release", "accept-size"):
        assert "finish a restore" in cluster.security.run_as("operator", "backup", verb, code=7)
        cluster.baton("backup", verb)
