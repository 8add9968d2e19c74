"""With one copy, a damaged record costs at most its batch: the manager starts, is backed up, and can be drained."""
import json
from pathlib import Path

import pytest

from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon, examine, run_program
from tests.harness.rest import claims, metrics, new_claim, operate, submit
from tests.harness.topics import column
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.backup.restore_test import cluster_on, restore
from tests.integration.copies.copies import files_with
from tests.integration.operations.log_damage import overwrite

MARKED = "the marked record"
BATCH_HEADER = 32
# Where a part lies, given a segment's bytes and the position of the marked record's text.
PARTS = {
    "payload": lambda data, at: at,
    "record length": lambda data, at: at - 12,
    "record checksum": lambda data, at: at - 1,
    "batch header": lambda data, at: data.rindex(b"Bt\x01", 0, at) + 12,
    "first offset": lambda data, at: data.rindex(b"Bt\x01", 0, at) + BATCH_HEADER,
}


def damage(manager: Daemon, part: str = "payload", text: str = MARKED) -> None:
    path, = files_with(manager, text)
    data = path.read_bytes()
    at = PARTS[part](data, data.index(text.encode()))
    overwrite(path, at, bytes([data[at] ^ 0x10]))


def damage_while_stopped(cluster: Cluster, part: str = "payload", text: str = MARKED, killed: bool = False) -> str:
    """Returns what `fsck` says before the manager starts again."""
    manager = cluster.managers[0]
    manager.kill() if killed else manager.terminate()
    damage(manager, part, text)
    said = examine(manager, "fsck", 1)
    assert "damage: " in said and "the manager starts" in said and "refuses" not in said, said
    cluster.start()
    return said


def await_quarantined(cluster: Cluster, *tasks: str) -> None:
    await_condition(lambda: set(column(cluster.rows("task", "ls", "--state", "quarantined"), "id")) == set(tasks), PATIENCE,
                    f"{tasks} are quarantined")


def check_delivers(cluster: Cluster, tasks: dict[str, str]) -> None:
    assert dict(column(cluster.consume("q", len(tasks), managers=cluster.door().address), "id", "payload")) == tasks
    assert cluster.queue("q")["ready"] == 0


def back_up(cluster: Cluster, name: str) -> tuple[Path, str]:
    """Returns the backup and the command's warnings."""
    code, _, said = cluster.run("backup", "create", cluster.folder / name)
    assert code == 0, said
    run_program("baton", "backup", "verify", cluster.folder / name)
    return cluster.folder / name, said


def read_events(cluster: Cluster, first: int) -> tuple[list[str], str]:
    """Returns the payloads up to the first lost event, and the error."""
    _, printed, said = cluster.run("topic", "read", "events", "--from", first, "-o", "jsonl")
    return column(map(json.loads, printed.splitlines()), "payload"), said


@pytest.mark.cluster(managers=1, copies=1)
@pytest.mark.parametrize("part, is_last, is_lost, seals", [
    ("payload", False, True, False),
    ("payload", True, True, False),
    ("record length", False, True, False),
    ("record length", True, True, True),
    ("record checksum", True, True, False),
    ("batch header", True, False, False),
    ("first offset", True, True, True)])
def test_a_manager_starts_with_a_damaged_task(cluster, part, is_last, is_lost, seals):
    manager = cluster.managers[0]
    shard = cluster.shards.owned_by(manager)
    tasks = submit(manager, "q", "before") | (marked := submit(manager, "q", MARKED))
    if not is_last:
        tasks |= submit(manager, "q", "after")
    cluster.await_known("q", len(tasks))

    said = damage_while_stopped(cluster, part, killed=not is_last)

    assert ("seals" in said, cluster.shards.owned_by(manager) != shard) == (seals, seals)
    assert "batch damaged" in manager.said()
    assert metrics(manager.http)["baton_dropped_writes"] == seals
    lost = list(marked) if is_lost else []
    await_quarantined(cluster, *lost)
    newer = submit(manager, "q", "with an id of its own")
    assert not newer.keys() & tasks.keys()
    back_up(cluster, "backup")
    manager.kill()
    cluster.start()
    check_delivers(cluster, {task: payload for task, payload in (tasks | newer).items() if task not in lost})


@pytest.mark.cluster(managers=1, copies=1)
def test_a_lost_task_that_the_center_never_knew_raises_an_alert_and_keeps_its_id(cluster):
    manager = cluster.managers[0]
    tasks = submit(manager, "q", "known")
    cluster.await_known("q", 1)
    cluster.center.kill()
    tasks |= submit(manager, "q", "not reported")
    lost, = submit(manager, "q", MARKED)
    manager.terminate()
    damage(manager, "record length")
    manager.start().kill()  # It has dealt with the damage, but could not seal the shard yet.

    cluster.start()

    tasks |= submit(manager, "q", "newer")
    assert lost not in tasks
    assert files_with(manager, MARKED, "dropped") and metrics(manager.http)["baton_dropped_writes"] == 1
    check_delivers(cluster, tasks)


@pytest.mark.cluster(managers=1, copies=1)
def test_a_damaged_result_or_checkpoint_costs_only_itself(cluster):
    manager = cluster.managers[0]
    shard = cluster.shards.owned_by(manager)
    damaged, intact, running = new_claim(manager, "done"), new_claim(manager, "done"), new_claim(manager, "running")
    assert [operate(manager, damaged, "complete", result=MARKED), operate(manager, intact, "complete", result="42"),
            operate(manager, running, "checkpoint", checkpoint="halfway"), operate(manager, running, "release")] == [200] * 4
    manager.terminate()
    damage(manager)
    manager.start()

    said = damage_while_stopped(cluster, text="halfway")

    assert f"the result of task {damaged['taskId']}" in said, said
    assert cluster.shards.owned_by(manager) == shard
    assert "data_loss" in cluster.run("task", "result", damaged["taskId"])[2]
    assert cluster.baton("task", "result", intact["taskId"]).strip() == "42"
    _, warnings = back_up(cluster, "backup")
    assert f"the result of task {damaged['taskId']}, a checkpoint of task {running['taskId']}" in warnings, warnings
    again, = claims(manager, "running")
    assert again["taskId"] == running["taskId"] and not again.get("checkpoint")


def move_to_store(cluster: Cluster, suffix: str) -> Path:
    """Stops the manager once the marked record is in a file of LevelDB with that suffix, and returns the file."""
    manager = cluster.managers[0]
    cluster.shards.churn(manager)
    await_condition(lambda: files_with(manager, MARKED, "store") and not files_with(manager, MARKED), PATIENCE, "the task has moved")
    manager.terminate()
    if suffix == ".ldb":
        manager.start().terminate()
    path, = files_with(manager, MARKED, "store")
    assert path.suffix == suffix
    return path


@pytest.mark.cluster(managers=1, copies=1)
@pytest.mark.parametrize("suffix", [".log", ".ldb"])
def test_a_flipped_bit_in_the_key_of_a_task_is_corrected_and_reported(cluster, suffix):
    manager = cluster.managers[0]
    tasks = submit(manager, "q", MARKED) | submit(manager, "q", "beside it")
    path = move_to_store(cluster, suffix)
    data = path.read_bytes()
    # The key is a "v", the shard's number and the task's offset.
    at = data.rindex(b"v\0\0\0\1", 0, data.index(MARKED.encode())) + 12
    overwrite(path, at, bytes([data[at] ^ 0x10]))

    said = examine(manager, "fsck", 1)
    assert "the manager starts" in said and "has a flipped bit" in said and "1 problem" in said, said
    cluster.start()

    check_delivers(cluster, tasks)
    assert manager.said().count(f"flipped bit corrected file={path} byte={at}") == 1, manager.said()
    manager.terminate()
    # A start rewrites the log, but not a table.
    assert ("has a flipped bit" in examine(manager, "fsck", 1)) == (suffix == ".ldb")


@pytest.mark.cluster(managers=1, copies=1)
@pytest.mark.parametrize("suffix", [".log", ".ldb"])
def test_a_damaged_task_that_has_outlived_its_segment_costs_only_itself(cluster, suffix):
    manager = cluster.managers[0]
    lost, = submit(manager, "q", MARKED)
    tasks = submit(manager, "q", "beside it")
    path = move_to_store(cluster, suffix)
    overwrite(path, path.read_bytes().index(MARKED.encode()), b"other")

    said = examine(manager, "fsck", 1)
    assert "the manager starts" in said and "refuses" not in said, said
    cluster.start()

    assert f"task {lost}" in back_up(cluster, "backup")[1]
    check_delivers(cluster, tasks)
    await_quarantined(cluster, lost)


def check_both_lose_only(cluster, lost, tasks):
    """Checks the cluster, and a second one in its folder "restored"."""
    with cluster_on(cluster.folder / "restored") as restored:
        restored.start()
        for survivor in cluster, restored:
            await_quarantined(survivor, lost)
            check_delivers(survivor, tasks)


@pytest.mark.cluster(managers=2, copies=1)
@pytest.mark.parametrize("part, is_old", [("payload", False), ("record length", True)])
def test_a_running_manager_with_a_damaged_task_is_backed_up_and_drained(cluster, part, is_old):
    manager, other = cluster.managers
    tasks = submit(manager, "q", "before")
    lost, = submit(manager, "q", MARKED)
    if is_old:
        cluster.shards.fill(manager, "backlog", 5)
    tasks |= submit(manager, "q", "after")
    cluster.await_known("q", 3)
    damage(manager, part)

    backup, warnings = back_up(cluster, "backup")
    assert f"1 damaged record at manager m1, which the backup lacks too: task {lost}" in warnings, warnings
    cluster.baton("manager", "drain", manager.name, "--wait")
    assert manager.alive()
    manager.terminate()

    restore(backup, cluster.folder / "restored")
    check_both_lose_only(cluster, lost, tasks)


@pytest.mark.cluster(managers=2, copies=1)
def test_a_shard_that_damage_has_sealed_is_restored_and_drained(cluster):
    manager = cluster.managers[0]
    tasks = submit(manager, "q", "before")
    lost, = submit(manager, "q", MARKED)
    cluster.await_known("q", 2)
    assert "seals" in damage_while_stopped(cluster, "record length")

    restore(back_up(cluster, "backup")[0], cluster.folder / "restored")
    cluster.baton("manager", "drain", manager.name, "--wait")
    manager.terminate()

    check_both_lose_only(cluster, lost, tasks)


@pytest.mark.cluster(managers=2, copies=1)
def test_a_drain_alone_gets_past_damage_that_nobody_has_noticed(cluster):
    manager = cluster.managers[0]
    tasks = submit(manager, "q", "before")
    lost, = submit(manager, "q", MARKED)
    damage(manager, "record length")

    cluster.baton("manager", "drain", manager.name, "--wait")

    assert manager.alive()
    manager.terminate()
    await_quarantined(cluster, lost)
    check_delivers(cluster, tasks)


@pytest.mark.cluster(managers=1, copies=1)
@pytest.mark.parametrize("part, later, seals", [("payload", [], False), ("record length", ["after"], False), ("record length", [], True)])
def test_a_topic_with_one_copy_loses_only_its_damaged_event(cluster, part, later, seals):
    cluster.topics.run("create events")
    for event in "before", MARKED, *later:
        cluster.topics.publish("events", [event])

    said = damage_while_stopped(cluster, part)

    assert ("will be sealed" in said) == seals, said
    payloads, error = read_events(cluster, 1)
    assert payloads == ["before"]
    if seals:
        cluster.topics.check_refused("publish events", 1, "the topic is sealed")
    else:
        assert "event 2 is damaged" in error, error
        assert cluster.topics.publish("events", ["newer"]) == [3 + len(later)]
        assert read_events(cluster, 3)[0] == [*later, "newer"]
    assert ("event 2" in back_up(cluster, "backup")[1]) != seals


@pytest.mark.cluster(managers=2, copies=1)
def test_a_topic_that_is_damaged_while_it_runs_is_backed_up_and_drained(cluster):
    cluster.topics.run("create events")
    for event in "before", MARKED, "after":
        cluster.topics.publish("events", [event])
    holder = cluster.topics.leader_of("events")
    damage(holder)

    backup, warnings = back_up(cluster, "backup")
    assert "lacks too: event 2" in warnings, warnings
    cluster.baton("manager", "drain", holder.name, "--wait")
    assert holder.alive()

    restore(backup, cluster.folder / "restored")
    with cluster_on(cluster.folder / "restored") as restored:
        restored.start()
        for survivor in cluster, restored:
            assert (read_events(survivor, 1)[0], read_events(survivor, 3)[0]) == (["before"], ["after"])


@pytest.mark.cluster(managers=1, copies=1)
def test_a_center_skips_no_damaged_entry_and_fsck_says_so(cluster):
    submit(cluster.managers[0], "the-marked-queue")
    cluster.await_known("the-marked-queue", 1)
    cluster.center.kill()
    cluster.center.start().kill()  # The entry is now known to be synced.
    damage(cluster.center, text="the-marked-queue")

    assert "the center refuses to start with this directory" in examine(cluster.center, "fsck", 1)
    cluster.center.launch()
    cluster.center.await_exit(1)
