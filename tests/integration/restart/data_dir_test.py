"""Data directories that are removed, swapped, copied or put back from an older copy: refused or handled."""
import re
import shutil
import struct
import subprocess

import pytest

from tests.harness.crc32c import crc32c
from tests.harness.daemon import Daemon
from tests.harness.folders import contents
from tests.harness.paths import BIN
from tests.harness.waiting import await_condition


def check_refused(daemon, pattern, code=1):
    """Checks that the daemon exits with `code` and logs a line matching `pattern`."""
    daemon.launch()
    daemon.await_exit(code, 30)
    assert re.search(pattern, daemon.said()), f"nothing like '{pattern}' in:\n{daemon.said()[-1500:]}"


def said(daemon, pattern):
    return lambda: re.search(pattern, daemon.said())


@pytest.mark.cluster(managers=1)
def test_a_directory_serves_one_process(cluster):
    for daemon in cluster.daemons():
        twin = Daemon(cluster.folder, daemon.program, daemon.name, daemon.arguments)
        twin.log = cluster.folder / f"{daemon.name}-twin.log"
        check_refused(twin, r"(?i)lock|in use")
    check_works(cluster)


@pytest.mark.cluster(managers=0, start=False)
def test_a_fresh_volume_is_empty_and_a_refusal_names_what_is_there(cluster):
    (cluster.center.data / "lost+found").mkdir(parents=True, mode=0)
    cluster.center.start()
    manager = cluster.add_manager("m1")
    (manager.data / "lost+found").mkdir(parents=True, mode=0)
    (manager.data / ".hidden").touch()
    check_refused(manager, r"it has '\.hidden';", code=2)
    (manager.data / ".hidden").unlink()
    manager.start()
    check_works(cluster)
    for daemon in (manager, cluster.center):
        daemon.terminate()
        subprocess.run([BIN / "baton", "fsck", "--data", daemon.data], check=True, capture_output=True, timeout=60)
        (daemon.data / "lost+found").rmdir()


def check_works(cluster, queue="works", **options):
    ids = cluster.produce(queue, ["one", "two"], **options)
    assert sorted(row["id"] for row in cluster.consume(queue, 2)) == sorted(ids)


@pytest.mark.cluster(managers=1)
def test_a_center_does_not_start_on_a_managers_directory_nor_the_reverse(cluster):
    manager, center = cluster.managers[0], cluster.center
    manager.kill()
    center.kill()
    shutil.move(manager.data, cluster.folder / "aside")
    shutil.move(center.data, manager.data)
    shutil.move(cluster.folder / "aside", center.data)
    check_refused(center, r"(?i)manager")
    check_refused(manager, r"(?i)center")


def identity_of(daemon):
    """The file and what it holds: 8 bytes magic, the format's version (u32, little-endian), ..., CRC32C."""
    file = daemon.data / "identity"
    return file, file.read_bytes()


@pytest.mark.cluster(managers=1)
def test_a_newer_format_is_refused_and_left_alone(cluster):
    cluster.produce("enrolled", ["the manager knows the feature level"])
    for daemon in cluster.daemons():
        daemon.kill()
        file, now = identity_of(daemon)
        assert struct.unpack_from("<I", now, 8) == (5,) and struct.pack("<I", crc32c(now[:-4])) == now[-4:], now
        newer = now[:8] + struct.pack("<I", 6) + now[12:-4]
        file.write_bytes(newer + struct.pack("<I", crc32c(newer)))
        before = contents(daemon.data)
        check_refused(daemon, r"it has format 6, this Baton knows formats up to 5")
        assert contents(daemon.data) == before, "something was changed in a directory that was refused"
        file.write_bytes(now)
        daemon.start()
    check_works(cluster)


@pytest.mark.cluster(managers=1)
def test_a_damaged_identity_is_refused(cluster):
    for daemon in cluster.daemons():
        daemon.kill()
        file, now = identity_of(daemon)
        file.write_bytes(now[:-1] + bytes([now[-1] ^ 1]))
        check_refused(daemon, r"identity .*damaged")
        file.write_bytes(now)
        daemon.start()
    check_works(cluster)


@pytest.mark.cluster(managers=1)
def test_a_lost_store_is_not_taken_for_an_empty_one(cluster):
    manager = cluster.managers[0]
    cluster.produce("q", ["x"])
    manager.kill()
    for path in manager.data.iterdir():
        if path.is_dir():
            shutil.move(path, cluster.folder / "aside")
            check_refused(manager, r"(?i)lost|missing")
            if path.exists():
                shutil.rmtree(path)
            shutil.move(cluster.folder / "aside", path)
    manager.start()
    assert cluster.consume("q", 1)[0]["payload"] == "x"


def test_a_removed_managers_directory_needs_manager_remove(cluster):
    lost = cluster.managers[0]
    ids = cluster.produce("q", ["gone-1", "gone-2"], managers=lost.address)
    await_condition(lambda: cluster.queue("q"), 10, "the ledger knows the queue")
    lost.kill()
    shutil.rmtree(lost.data)
    others = cluster.addresses(1)
    check_refused(lost, r"(?i)name.*(belongs|another|bound)|manager remove")
    await_condition(lambda: not next(row for row in cluster.rows("manager", "ls", managers=others)
                                     if row["name"] == lost.name)["state"] == "up", 10, "m1 is seen down")
    cluster.baton("manager", "remove", lost.name, managers=others)
    lost.start()
    check_works(cluster)
    states = [cluster.rows("task", "show", task)[0]["state"] for task in ids]
    assert states == ["quarantined", "quarantined"], states


def test_swapped_manager_directories_are_refused_by_name(cluster):
    one, two = cluster.managers[:2]
    one.kill()
    two.kill()
    shutil.move(one.data, cluster.folder / "aside")
    shutil.move(two.data, one.data)
    shutil.move(cluster.folder / "aside", two.data)
    check_refused(one, r"(?i)name|belongs")
    check_refused(two, r"(?i)name|belongs")


def test_an_older_copy_of_a_manager_is_sealed_and_goes_on_with_a_new_shard(cluster):
    manager = cluster.managers[0]
    early = cluster.produce("q", ["early"], managers=manager.address)
    await_condition(lambda: cluster.queue("q"), 10, "the ledger knows the first task")
    manager.kill()
    shutil.copytree(manager.data, cluster.folder / "older")
    manager.start()
    late = cluster.produce("q", ["late-1", "late-2"], managers=manager.address)
    await_condition(lambda: int(cluster.queue("q")["ready"]) == 3, 10, "the ledger knows all three")
    manager.kill()
    shutil.rmtree(manager.data)
    shutil.move(cluster.folder / "older", manager.data)
    manager.start()
    await_condition(said(manager, r"shard sealed"), 20, "the manager says that its store is an older one")
    await_condition(lambda: int(cluster.queue("q")["quarantined"]) == 2, 20, "what is missing is quarantined")
    assert [cluster.rows("task", "show", task)[0]["state"] for task in late] == ["quarantined"] * 2
    rows = cluster.consume("q", 1)
    assert [row["id"] for row in rows] == early and rows[0]["payload"] == "early", rows
    check_works(cluster, managers=manager.address)


@pytest.mark.cluster(managers=1)
def test_a_directory_whose_ids_went_to_other_tasks_serves_only_its_own(cluster):
    manager = cluster.managers[0]
    cluster.produce("q", ["shared"])
    await_condition(lambda: cluster.queue("q"), 10, "the ledger knows the first task")
    cluster.center.kill()
    manager.pause()
    shutil.copytree(manager.data, cluster.folder / "older")
    manager.resume()
    lost, _ = cluster.produce("q", ["lost", "unreported"])
    manager.kill()
    shutil.move(manager.data, cluster.folder / "newer")
    shutil.move(cluster.folder / "older", manager.data)
    cluster.center.start()
    manager.start()
    assert cluster.produce("q", ["other"]) == [lost]
    await_condition(lambda: int(cluster.queue("q")["ready"]) == 2, 10, "the ledger knows the other task")
    manager.kill()
    shutil.rmtree(manager.data)
    shutil.move(cluster.folder / "newer", manager.data)
    manager.start()
    assert sorted(row["payload"] for row in cluster.consume("q", 2)) == ["shared", "unreported"]
    assert cluster.rows("task", "show", lost)[0]["state"] == "quarantined"
    assert cluster.baton("task", "payload", lost, code=3) == ""


@pytest.mark.cluster(managers=1)
def test_a_task_does_not_wait_for_a_shard_that_its_manager_has_lost_whole(cluster):
    manager = cluster.managers[0]

    def go_back_to(copy):
        manager.kill()
        shutil.rmtree(manager.data)
        shutil.copytree(cluster.folder / copy, manager.data)
        manager.start()

    def seal_after_copy(copy):
        manager.kill()
        shutil.copytree(manager.data, cluster.folder / copy)
        manager.start()
        cluster.produce(copy, ["after the copy"])
        await_condition(lambda: cluster.queue(copy), 10, "the ledger knows the task")
        go_back_to(copy)

    cluster.produce("early", ["in the first shard"])
    seal_after_copy("first")
    [lost] = cluster.produce("q", ["in the second shard"])
    seal_after_copy("second")
    cluster.produce("late", ["in the third shard"])
    go_back_to("first")
    cluster.produce("q", ["in the fourth shard"])

    def is_quarantined():
        cluster.baton("consume", "-q", "q", "-n", "2", "--wait", "200ms", code=6)
        return cluster.rows("task", "show", lost)[0]["state"] == "quarantined"
    await_condition(is_quarantined, 20, "the task of the second shard is quarantined")


def test_a_running_copy_of_a_manager_is_refused_while_the_original_lives(cluster):
    original = cluster.managers[0]
    cluster.produce("q", ["x"], managers=original.address)
    original.kill()
    copy = Daemon(cluster.folder, original.program, "copy", original.arguments)
    shutil.copytree(original.data, copy.data)
    original.start()
    check_refused(copy, r"(?i)in use|copy|another (life|process)")
    check_works(cluster)


def check_managers_leave(cluster, pattern):
    """Checks that every manager exits with a matching error and that the center logs it too."""
    for manager in cluster.managers:
        manager.await_exit(1, 30)
        assert re.search(rf"the node cannot go on.*{pattern}", manager.said()), manager.said()[-1500:]
        refused = rf"manager refused manager={manager.name} .*{pattern}"
        await_condition(said(cluster.center, refused), 10, f"the center says that it refused {manager.name}")


def test_a_removed_center_directory_is_refused_by_the_managers(cluster):
    cluster.produce("q", ["x"])
    center = cluster.center
    center.kill()
    shutil.move(center.data, cluster.folder / "aside")
    center.start()
    check_managers_leave(cluster, r"foreign cluster: manager m\d belongs to cluster")
    check_refused(cluster.managers[0], r"foreign cluster: ")  # a restart does not help
    center.kill()
    shutil.rmtree(center.data)
    shutil.move(cluster.folder / "aside", center.data)
    center.start()
    for manager in cluster.managers:
        manager.start()
    assert cluster.consume("q", 1)[0]["payload"] == "x"
    check_works(cluster)


def test_an_older_copy_of_the_center_is_refused(cluster):
    center = cluster.center
    cluster.produce("q", ["one"])
    await_condition(lambda: cluster.queue("q"), 10, "the ledger knows the task")
    center.kill()
    shutil.copytree(center.data, cluster.folder / "older")
    center.start()
    cluster.consume("q", 1)
    for manager in cluster.managers:
        manager.restart()  # registering syncs the position they have seen
        await_condition(said(manager, r"\bregistered\b"), 30, f"{manager.name} is registered")
    cluster.produce("q", ["two"])
    center.kill()
    shutil.move(center.data, cluster.folder / "newer")
    shutil.move(cluster.folder / "older", center.data)
    center.start()
    check_managers_leave(cluster, r"ledger went back: manager m\d has seen index \d+, this center has \d+")
    check_refused(cluster.managers[0], r"ledger went back: ")
    center.kill()
    shutil.rmtree(center.data)
    shutil.move(cluster.folder / "newer", center.data)
    center.start()
    for manager in cluster.managers:
        manager.start()
    # "one" was completed before, and is not handed out again.
    assert [row["payload"] for row in cluster.consume("q", 1)] == ["two"]
    check_works(cluster)


@pytest.mark.cluster(managers=1)
def test_wrong_flags_and_taken_ports_are_one_clear_line(cluster):
    taken = cluster.managers[0].address
    other = Daemon(cluster.folder, "baton-center", "other")
    other.address = taken
    check_refused(other, r"(?i)taken|in use|already")
    other.address = "0.0.0.0:0"
    check_refused(other, r"--insecure", code=2)
    other.address = None
    other.arguments = ["--no-such-flag"]
    check_refused(other, r"no-such-flag", code=2)
    blocked = cluster.folder / "a-file"
    blocked.write_text("not a directory")
    other.arguments = []
    other.data = blocked
    check_refused(other, r"(?i)directory", code=2)
