"""The disk of every copy follows retention, compaction and removal."""
import contextlib
import random
import subprocess

import pytest

from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon, set_flag, start
from tests.harness.rest import failed_checks
from tests.harness.topics import column, span
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.copies.copies import NO_ROOM

MIB = 1 << 20
EVENTS = 800  # of 100,000 bytes, which do not compress


def bytes_of(manager: Daemon) -> int:
    total = 0
    for path in manager.data.rglob("*"):
        with contextlib.suppress(FileNotFoundError):
            total += path.stat().st_blocks * 512 if path.name != "ballast" else 0
    return total


def await_disks(cluster: Cluster, least: float, most: float) -> None:
    seen: dict[str, int] = {}

    def all_within() -> bool:
        seen.update({manager.name: bytes_of(manager) // MIB for manager in cluster.managers})
        return all(least <= size <= most for size in seen.values())
    await_condition(all_within, 2 * PATIENCE, (f"{least} to {most} MiB, but", seen))


def fill(cluster: Cluster, flags: str = "") -> None:
    cluster.topics.run(f"create t {flags}")
    draw = random.Random(1)
    cluster.topics.publish("t", ({"entity": f"e{number % 10}", "payload": draw.randbytes(50_000).hex()} for number in range(EVENTS)))


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_the_disk_follows_a_limit_of_bytes_and_all_copies_agree_on_the_first_offset(cluster):
    fill(cluster)
    await_disks(cluster, 75, 200)
    cluster.topics.run("set t --keep-bytes 5MiB")
    await_disks(cluster, 5, 40)
    first = cluster.topics.show("t")["first"]
    assert EVENTS - 55 < first < EVENTS - 45, first
    cluster.topics.run("set t --keep-bytes 0")
    with cluster.without(cluster.topics.leader_of("t")):
        assert column(cluster.topics.read("t"), "offset") == span(first, EVENTS)
    cluster.stop_and_verify()


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_the_disk_follows_a_limit_of_age_and_offsets_go_on_after_all_is_gone(cluster):
    fill(cluster, "--keep-age 2s")
    cluster.topics.await_topic("t", first=EVENTS + 1)
    await_disks(cluster, 0, 35)
    with cluster.without(*cluster.daemons()):
        pass
    printed, said = cluster.topics.outputs("read t --from 1")
    assert not printed and f"{EVENTS} events are gone" in said, said
    assert cluster.topics.publish("t", ["new"]) == [EVENTS + 1]
    cluster.stop_and_verify()


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_replaced_values_leave_the_disk(cluster):
    fill(cluster, "--compact")
    newest = cluster.topics.read("t")
    assert column(newest, "offset") == span(EVENTS - 9, EVENTS)
    await_disks(cluster, 0, 40)
    with cluster.without(cluster.topics.leader_of("t")):
        assert cluster.topics.read("t") == newest
    cluster.stop_and_verify()


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_removing_a_topic_frees_the_disk_also_of_a_manager_that_was_down(cluster):
    fill(cluster)
    await_disks(cluster, 75, 200)
    shard = cluster.topics.show("t")["shard"]
    with cluster.without(cluster.managers[2]):
        cluster.topics.run("remove t --yes")
    await_disks(cluster, 0, 35)
    assert shard not in cluster.shards.rows()
    cluster.stop_and_verify()


@pytest.mark.slow
@pytest.mark.cluster(managers=1, copies=1)
def test_removing_an_entity_topic_frees_its_index(cluster):
    def in_tables() -> int:
        with contextlib.suppress(FileNotFoundError):
            return sum(path.stat().st_size for path in cluster.managers[0].data.rglob("*.ldb"))
        return MIB

    cluster.topics.run("create t --compact")
    cluster.topics.publish("t", [{"entity": f"{number:0200}"[::-1], "payload": "x"} for number in range(120_000)])
    await_condition(lambda: in_tables() > 10 * MIB, PATIENCE, "the index is in tables")
    cluster.topics.run("remove t --yes")
    await_condition(lambda: in_tables() < MIB, PATIENCE, "the tables are gone")


def take_room_of(manager: Daemon) -> None:
    set_flag(manager, "--disk-free-min", NO_ROOM)
    manager.restart()
    await_condition(lambda: "disk" in failed_checks(manager), PATIENCE, f"the disk of {manager.name} is low")


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_retention_and_readers_go_on_while_two_disks_are_full(cluster):
    cluster.topics.run("create t")
    cluster.topics.publish("t", ["x" * 1000] * 100)
    leader = cluster.topics.leader_of("t")
    for manager in cluster.others(leader):
        take_room_of(manager)
    probe = cluster.command("produce", "-q", "q", "--timeout", "500ms", managers=leader.address)
    await_condition(lambda: b"nearly full" in subprocess.run(probe, input=b"x", capture_output=True, check=False).stderr, PATIENCE,
                    "the leader knows")
    cluster.topics.await_topic("t", leader=leader.name)
    cluster.topics.check_refused("publish t --timeout 2s", 5, "nearly full", managers=leader.address)
    cluster.topics.run("set t --keep-bytes 10KiB")
    await_condition(lambda: (cluster.topics.show("t")["first"] or 0) > 85, PATIENCE, "the oldest are dropped")
    assert cluster.topics.read("t")[-1]["offset"] == 100


@pytest.mark.slow
@pytest.mark.cluster(copies=3, start=False)
def test_no_topic_begins_at_a_manager_whose_disk_is_full(cluster):
    full, other, _ = cluster.managers
    set_flag(full, "--disk-free-min", NO_ROOM)
    start(*cluster.daemons())
    await_condition(lambda: len(cluster.shards.rows()) == 3, PATIENCE, "all managers have registered")
    await_condition(lambda: "disk full" in cluster.baton("manager", "ls"), PATIENCE, "the center knows")
    for topic in "tuv":  # Otherwise one would begin at each manager.
        cluster.topics.run(f"create {topic}")
        assert cluster.topics.publish(topic, [1], managers=other.address) == [1]
        assert f"leading shard shard={cluster.topics.show(topic)['shard']} " not in full.said()
