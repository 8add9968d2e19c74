#!/usr/bin/python3
"""The disk of every copy follows retention, compaction and removal."""
import contextlib
import random

from topics import Topics, column, span
from centers import run
from operator_tools import PATIENCE, expect
from trio import Daemon, await_condition

MIB = 1 << 20
EVENTS = 800  # of 100,000 bytes, which do not compress


def bytes_of(manager: Daemon) -> int:
    total = 0
    for path in manager.data.rglob("*"):
        with contextlib.suppress(FileNotFoundError):
            total += path.stat().st_blocks * 512
    return total


def await_disks(cluster: Topics, least: float, most: float) -> None:
    seen: dict[str, int] = {}

    def all_within() -> bool:
        seen.update({manager.name: bytes_of(manager) // MIB for manager in cluster.managers})
        return all(least <= size <= most for size in seen.values())
    await_condition(all_within, 2 * PATIENCE, (f"{least} to {most} MiB, but", seen))


def fill(cluster: Topics, flags: str = "") -> None:
    cluster.topic(f"create t {flags}")
    draw = random.Random(1)
    cluster.publish("t", ({"entity": f"e{number % 10}", "payload": draw.randbytes(50_000).hex()} for number in range(EVENTS)))


def the_disk_follows_a_limit_of_bytes_and_all_copies_agree_on_the_first_offset() -> None:
    with Topics() as cluster:
        fill(cluster)
        await_disks(cluster, 75, 200)
        cluster.topic("set t --keep-bytes 5MiB")
        await_disks(cluster, 5, 40)
        first = cluster.show("t")["first"]
        assert EVENTS - 55 < first < EVENTS - 45, first
        cluster.topic("set t --keep-bytes 0")
        with cluster.without(cluster.leader_of("t")):
            expect(column(cluster.read("t"), "offset"), span(first, EVENTS))
        cluster.stop_and_verify()


def the_disk_follows_a_limit_of_age_and_offsets_go_on_after_all_is_gone() -> None:
    with Topics() as cluster:
        fill(cluster, "--keep-age 2s")
        cluster.await_topic("t", first=EVENTS + 1)
        await_disks(cluster, 0, 35)
        with cluster.without(*cluster.daemons()):
            pass
        printed, said = cluster.outputs("read t --from 1")
        assert not printed and f"{EVENTS} events are gone" in said, said
        expect(cluster.publish("t", ["new"]), [EVENTS + 1])
        cluster.stop_and_verify()


def replaced_values_leave_the_disk() -> None:
    with Topics() as cluster:
        fill(cluster, "--compact")
        newest = cluster.read("t")
        expect(column(newest, "offset"), span(EVENTS - 9, EVENTS))
        await_disks(cluster, 0, 40)
        with cluster.without(cluster.leader_of("t")):
            assert cluster.read("t") == newest
        cluster.stop_and_verify()


def removing_a_topic_frees_the_disk_also_of_a_manager_that_was_down() -> None:
    with Topics() as cluster:
        fill(cluster)
        await_disks(cluster, 75, 200)
        shard = cluster.show("t")["shard"]
        with cluster.without(cluster.managers[2]):
            cluster.topic("remove t --yes")
        await_disks(cluster, 0, 35)
        assert shard not in cluster.shards()
        cluster.stop_and_verify()


run([], slow=[the_disk_follows_a_limit_of_bytes_and_all_copies_agree_on_the_first_offset,
              the_disk_follows_a_limit_of_age_and_offsets_go_on_after_all_is_gone, replaced_values_leave_the_disk,
              removing_a_topic_frees_the_disk_also_of_a_manager_that_was_down])
