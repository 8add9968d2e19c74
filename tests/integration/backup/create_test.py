"""`baton backup create` and `verify` with real daemons, and each way in which they fail."""
import contextlib
import hashlib
import json
import random
import resource
import shutil
import signal
import stat
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon, run_program, set_flag
from tests.harness.load import Load
from tests.harness.rest import submit
from tests.harness.terminal import Terminal
from tests.harness.tracing import injected, why_no_strace
from tests.harness.waiting import PATIENCE, Row, await_condition
from tests.harness.watched import Watched, check_log
from tests.integration.centers.machine import own_machine
from tests.integration.copies.copies import NO_ROOM, await_stored, files_with

MIB = 1 << 20


def create(cluster: Cluster, name: str | Path, *flags: object, code: int = 0, says: str = "", **options: Any) -> Row:
    """Returns the summary. A backup that succeeds must also pass `verify`."""
    done = subprocess.run(cluster.command("backup", "create", name, *flags, "-o", "json"), cwd=cluster.folder, capture_output=True,
                          text=True, timeout=2 * PATIENCE, check=False, **options)
    check_log("baton", done.stderr)
    assert done.returncode == code and says in done.stderr, f"exit {done.returncode}: {done.stderr}"
    assert "warning" not in done.stderr or says, done.stderr
    if code != 0:
        return {}
    summary = json.loads(done.stdout)
    verify(cluster.folder / summary["directory"])
    return summary


def verify(backup: Path, code: int = 0, says: str = "") -> None:
    said = run_program("baton", "backup", "verify", backup, code=code)
    assert says in said, said


def count(backup: Path, text: str) -> int:
    return sum(path.read_bytes().count(text.encode()) for path in backup.glob("shard-*"))


def flip(path: Path, at: int) -> None:
    """Changes one bit in place. A second call changes it back."""
    with open(path, "r+b") as file:
        changed = file.read()[at] ^ 1
        file.seek(at)
        file.write(bytes([changed]))


def status(cluster: Cluster) -> Row:
    return cluster.rows("center", "status")[0]


def await_released(*managers: Daemon) -> None:
    for manager in managers:
        await_condition(lambda: (said := manager.said()).count("backup ended") == said.count("backup began") > 0, PATIENCE,
                        f"the hold of {manager.name} ends")


def run_and_expect(command: list[str], code: int, says: str) -> None:
    done = subprocess.run(command, capture_output=True, text=True, timeout=2 * PATIENCE, check=False)
    assert done.returncode == code and says in done.stderr, f"exit {done.returncode}: {done.stderr}"


def kill_and_await_down(cluster: Cluster, manager: Daemon) -> None:
    manager.kill()
    await_condition(lambda: any(row["name"] == manager.name and row["state"] == "down" for row in cluster.rows("manager", "ls")),
                    PATIENCE, f"{manager.name} is down")


class Slow(Watched):
    """A backup in the background. At the default rate it does not finish."""

    def __init__(self, cluster: Cluster, name: str, *flags: str, rate: str = "1", lease: str = "10m") -> None:
        super().__init__(name, cluster.folder / f"{name}.log")
        self.folder = cluster.folder / name
        self.spawn(cluster.command("backup", "create", self.folder, "--rate", rate, "--lease", lease, *flags))

    def await_file(self, pattern: str = "snapshot-*") -> "Slow":
        await_condition(lambda: any(self.folder.glob(pattern)) or not self.alive(), PATIENCE, f"the backup has {pattern}")
        assert self.alive(), self.said()
        return self

    @contextlib.contextmanager
    def paused_at(self, pattern: str) -> Iterator[None]:
        self.await_file(pattern).process.send_signal(signal.SIGSTOP)
        yield
        self.process.send_signal(signal.SIGCONT)

    def check_fails(self, code: int, reason: str) -> None:
        self.await_exit(code)
        assert reason in self.said(), self.said()
        assert list(self.folder.iterdir()) == []

    def check_succeeds(self) -> None:
        self.await_exit(0)
        verify(self.folder)


@pytest.mark.cluster(managers=2, copies=1)
def test_a_backup_is_private_is_recorded_and_is_refused_by_the_name_of_a_damaged_file(cluster):
    for manager in cluster.managers:
        submit(manager, "q", "a task")
    cluster.topics.run("create t")
    cluster.topics.publish("t", ["an event"])
    (backup := cluster.folder / "backup").mkdir(0o755)
    summary = create(cluster, "backup", umask=0)
    assert (summary["format"], summary["shards"], summary["topics"]) == (1, 2, 1)
    assert (count(backup, "a task"), count(backup, "an event")) == (2, 1)
    assert (stat.S_IMODE(backup.stat().st_mode), {stat.S_IMODE(path.stat().st_mode) for path in backup.iterdir()}) == (0o700, {0o600})
    assert status(cluster)["last_backup"] == summary["began"]
    await_released(*cluster.managers)
    create(cluster, "backup", code=4, says="is not an empty directory")

    for path in backup.iterdir():
        flip(path, path.stat().st_size // 2)
        verify(backup, 1, f"{path} is damaged")
        flip(path, path.stat().st_size // 2)
    path = backup / "shard-1-1"
    path.write_bytes(path.read_bytes() + b"x")
    verify(backup, 1, f"{path} is damaged")
    path.unlink()
    verify(backup, 1, f"{path} is missing")
    newer = (backup / "manifest").read_bytes()[:-32].replace(b"Baton backup, format 1\n", b"Baton backup, format 2\n")
    (backup / "manifest").write_bytes(newer + hashlib.sha256(newer).digest())
    verify(backup, 1, "manifest has format version 2")


@pytest.mark.cluster(managers=1, copies=1)
def test_since_links_what_is_intact_and_fetches_the_rest(cluster):
    cluster.shards.fill(cluster.door(), "q", 7)
    create(cluster, "first")
    submit(cluster.door(), "q", "a later task")
    summary = create(cluster, "second", "--since", "first")
    first, second = (cluster.folder / name / "shard-1-1" for name in ("first", "second"))
    assert summary["reused_bytes"] >= 4 * MIB > summary["fetched_bytes"] and first.samefile(second), summary
    verify(first.parent)
    shutil.rmtree(first.parent)
    assert count(second.parent, "a later task") == 1
    flip(second, 1000)
    create(cluster, "third", "--since", "second", says="warning: second/shard-1-1 is damaged")
    verify(second.parent, 1, "shard-1-1 is damaged")  # It was not written through the link.


@pytest.mark.cluster(managers=2, copies=1)
def test_a_backup_that_is_interrupted_or_loses_its_hold_says_why_and_leaves_nothing(cluster):
    submit(cluster.managers[1], "q")
    interrupted, disturbed = (Slow(cluster, name).await_file() for name in ("interrupted", "disturbed"))
    await_condition(lambda: status(cluster)["backup_running"], PATIENCE, "the status shows the backup")
    interrupted.process.send_signal(signal.SIGINT)
    interrupted.check_fails(130, "interrupted")
    assert "backup ended" not in cluster.door().said()
    set_flag(cluster.managers[1], "--disk-free-min", NO_ROOM)
    cluster.managers[1].restart()
    disturbed.check_fails(4, "manager m2: it has restarted")
    create(cluster, "low", code=4, says="manager m2: its disk has reached the reserve")
    await_released(cluster.door())
    assert status(cluster)["last_backup"] is None


@pytest.mark.cluster(managers=2, copies=1)
def test_a_drain_says_that_the_backup_it_waits_for_may_have_been_interrupted(cluster):
    submit(cluster.managers[1], "q")
    killed = Slow(cluster, "killed").await_file()
    await_condition(lambda: status(cluster)["backup_running"], PATIENCE, "the status shows the backup")
    killed.kill()
    with Terminal(cluster.command("manager", "drain", "m2", "--wait")) as terminal:
        terminal.await_text("waiting: a backup")
        assert "or was interrupted" in terminal.await_text("\n")


@pytest.mark.cluster(managers=1, copies=1)
def test_keep_removes_old_and_unfinished_backups_and_nothing_else(cluster):
    parent = cluster.folder / "all"
    by_hand = create(cluster, parent / "by-hand")["directory"]
    running = Slow(cluster, "all", "--keep", "2").await_file("2*/snapshot-*")
    unfinished, = parent.glob("2*")
    create(cluster, parent, "--keep", 2)
    second = create(cluster, parent, "--keep", 2)
    assert second["reused_bytes"] > 0, second
    running.kill()
    verify(unfinished, 1, f"{unfinished}/manifest is missing: the backup is unfinished")
    third = create(cluster, parent, "--keep", 2)
    assert set(map(str, parent.iterdir())) == {by_hand, second["directory"], third["directory"]}


@pytest.mark.slow
@pytest.mark.cluster(managers=1, copies=1)
def test_a_lease_that_lapses_ends_the_hold_and_the_backup(cluster):
    backup = Slow(cluster, "backup", lease="3s")
    with backup.paused_at("snapshot-*"):
        await_released(cluster.door())
    backup.check_fails(4, "hold has lapsed")


@pytest.mark.slow
@pytest.mark.cluster(managers=2, copies=1)
def test_nothing_is_deleted_during_a_backup_and_all_of_it_afterwards(cluster):
    first, second = sorted(cluster.managers, key=cluster.shards.owned_by)
    cluster.shards.fill(first, "backlog", 8)
    submit(second, "kept", "a survivor")
    tasks = cluster.produce("q", ["finished meanwhile" + "x" * 200_000] * 35, managers=second.address)
    for topic in ("removed", "limited"):
        cluster.topics.run(f"create {topic}")
        cluster.topics.publish(topic, [f"event of {topic}"])
    backup = Slow(cluster, "backup", rate="4MiB")
    with backup.paused_at("snapshot-*"):
        cluster.consume("q", len(tasks))
        cluster.topics.run("remove removed --yes")
        cluster.topics.run("set limited --keep-age 1s --yes")
        # A manager that has joined since has no hold, and shows that there was time to collect.
        control = cluster.add_manager("m3")
        cluster.start()
        submit(control, "kept", "a survivor")
        cluster.shards.churn(control, 10)
        await_stored("a survivor", control, folder="store")
        assert (files_with(second, "a survivor", "store"), cluster.topics.show("limited")["first"]) == ([], 1)
    backup.check_succeeds()
    assert [count(backup.folder, text) for text in ("finished meanwhile", "event of removed", "event of limited")] == [len(tasks), 1, 1]
    await_stored("a survivor", second, folder="store")
    cluster.topics.await_topic("limited", first=2)
    await_condition(lambda: "copy deleted" in first.said() + second.said(), PATIENCE, "the removed topic is deleted")
    create(cluster, "later", "--since", "backup")
    assert count(cluster.folder / "later", "a survivor") == 2


@pytest.mark.slow
@pytest.mark.cluster(managers=1, copies=1)
def test_a_value_that_is_replaced_during_a_backup_is_swept_only_afterwards(cluster):
    def replace_value(topic: str) -> None:
        draw = random.Random(1)
        cluster.topics.publish(topic, ({"entity": "e", "payload": draw.randbytes(50_000).hex()} for _ in range(200)))

    def is_swept(topic: str) -> bool:
        return cluster.topics.show(topic)["bytes"] < 15 * MIB

    cluster.shards.fill(cluster.door(), "backlog", 3)
    cluster.topics.run("create t --compact")
    cluster.topics.publish("t", [{"entity": "e", "payload": "the old value"}])
    backup = Slow(cluster, "backup", rate="1MiB")
    with backup.paused_at("snapshot-*"):
        replace_value("t")
        # A manager that has joined since has no hold, and shows that there was time to sweep.
        cluster.add_manager("m2")
        cluster.start()
        cluster.topics.run("create control --compact")
        replace_value("control")
        await_condition(lambda: is_swept("control"), PATIENCE, "the other manager sweeps")
        assert not is_swept("t")
    backup.check_succeeds()
    assert count(backup.folder, "the old value") == 1
    await_condition(lambda: is_swept("t"), PATIENCE, "the sweep follows the backup")


@pytest.mark.slow
@pytest.mark.cluster(managers=1, copies=1, variables_of=own_machine)
def test_a_backup_shows_its_progress_and_fails_when_a_manager_reaches_its_reserve(cluster):
    cluster.shards.fill(cluster.door(), "q", 8)
    with Terminal(cluster.command("backup", "create", cluster.folder / "backup", "--rate", 1)) as terminal:
        terminal.await_text("backing up: 0 MiB of about ")
        (cluster.folder / "m1.free").write_bytes(bytes(MIB))
        terminal.await_text("manager m1: its disk has reached the reserve")
        assert terminal.process.wait(PATIENCE) == 4
    await_released(cluster.door())
    assert list((cluster.folder / "backup").iterdir()) == []


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_the_death_of_the_manager_that_leads_and_forwards_does_not_fail_a_backup(cluster):
    shard = cluster.shards.owned_by(cluster.door())
    tasks = cluster.produce("q", ["marked" + "x" * 200_000] * 50)
    backup = Slow(cluster, "backup", rate="3MiB")
    with backup.paused_at(f"shard-{shard}-*"):
        cluster.door().kill()
    backup.check_succeeds()
    assert create(cluster, "later", "--since", "backup")["reused_bytes"] >= 4 * MIB
    assert [count(cluster.folder / name, "marked") for name in ("backup", "later")] == [len(tasks)] * 2


@pytest.mark.slow
@pytest.mark.cluster(centers=3, copies=3)
def test_a_new_leader_of_the_centers_does_not_fail_a_backup(cluster):
    with Load(cluster):
        create(cluster, "first")
    create(cluster, "idle")
    snapshot_bytes = max((cluster.folder / "idle").glob("snapshot-*")).stat().st_size
    backup = Slow(cluster, "backup", "--since", str(cluster.folder / "idle"), rate=str(snapshot_bytes // 2))
    with backup.paused_at("snapshot-*"):
        cluster.group.leader().kill()
    backup.check_succeeds()
    cluster.start()
    cluster.stop_and_verify()


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_a_damaged_batch_is_read_from_another_copy_and_otherwise_fails_the_backup(cluster):
    submit(cluster.door(), "q", "marked")
    await_stored("marked", *cluster.managers)
    for manager in cluster.managers:
        create(cluster, f"before-{manager.name}")
        assert count(cluster.folder / f"before-{manager.name}", "marked") == 1
        path, = files_with(manager, "marked")
        flip(path, path.read_bytes().index(b"marked"))
    create(cluster, "last", code=1, says=f"shard {cluster.shards.owned_by(cluster.door())} cannot be read")


@pytest.mark.slow
@pytest.mark.cluster(managers=2, copies=1)
def test_a_shard_whose_only_manager_is_down_fails_the_backup(cluster):
    shard = cluster.shards.owned_by(cluster.managers[1])
    cluster.managers[1].kill()
    create(cluster, "all", "--keep", 1, "--timeout", "3s", code=5, says=f"shard {shard} cannot be read: its manager is down")
    assert list((cluster.folder / "all").iterdir()) == []
    await_released(cluster.door())


@pytest.mark.slow
@pytest.mark.cluster(managers=1, copies=1)
def test_a_damaged_archive_costs_only_history(cluster):
    create(cluster, "first")
    segment = min((cluster.center.data / "archive").glob("segment-*"))
    flip(segment, segment.stat().st_size // 2)
    assert create(cluster, "second", says=f"{segment.name} is damaged")["lacks_history"]
    verify(cluster.folder / "second", says="lacks the history")
    restoring = ["backup", "restore", cluster.folder / "second", "--to", cluster.folder / "out", "--generation", 2]
    assert "lacks the history" in run_program("baton", *restoring)
    assert min((cluster.folder / "second").glob("segment-*")).name > segment.name


@pytest.mark.slow
@pytest.mark.cluster(managers=1, copies=1, manager_arguments=["--payload-max", "16MiB"])
def test_a_payload_of_the_largest_size_is_backed_up_unless_the_disk_has_no_room(cluster):
    payload = "".join(f"{number:016}" for number in range(MIB))
    cluster.baton("produce", "-q", "q", "--file-per-task", stdin=payload)
    create(cluster, "backup", code=5, says="backup/shard-1-1", preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_FSIZE, (MIB, MIB)))
    await_released(cluster.door())
    create(cluster, "backup")
    assert count(cluster.folder / "backup", payload) == 1


@pytest.mark.slow
@pytest.mark.cluster(managers=1, copies=1)
def test_since_takes_nothing_from_another_cluster_or_generation(cluster):
    with Cluster(managers=1, copies=1) as other:
        submit(cluster.door(), "q")
        create(cluster, "first", "--since", "none", code=3, says="none does not exist")
        create(cluster, "first")
        assert create(other, "second", "--since", cluster.folder / "first", says="of another cluster")["reused_bytes"] == 0
        cluster.center.terminate()
        cluster.center.arguments += ["--restored", "2"]
        cluster.start()
        assert create(cluster, "second", "--since", "first", says="of another generation")["reused_bytes"] == 0


@pytest.mark.slow
@pytest.mark.cluster(managers=1, copies=1)
def test_since_copies_from_another_file_system(cluster):
    with tempfile.TemporaryDirectory(dir="/dev/shm") as older:
        if Path(older).stat().st_dev == cluster.folder.stat().st_dev:
            pytest.skip("needs two file systems")
        cluster.shards.fill(cluster.door(), "q", 3)
        create(cluster, older)
        assert create(cluster, "second", "--since", older)["reused_bytes"] > 2 * MIB


@pytest.mark.slow
@pytest.mark.cluster(managers=2, tls=True)
def test_only_an_admin_can_take_a_backup_by_certificate_or_by_secret(cluster):
    cluster.security.add_user("operator", "operate:*", "look:*")
    cluster.security.add_user("nightly", "admin")
    assert "take a backup" in cluster.security.run_as("operator", "backup", "create", cluster.folder / "first", code=7)
    cluster.security.run_as("nightly", "backup", "create", cluster.folder / "first")
    cluster.baton("backup", "create", cluster.folder / "second")


@pytest.mark.slow
@pytest.mark.cluster(managers=1, copies=1)
def test_keep_spares_other_clusters_and_succeeds_if_it_cannot_remove_a_backup(cluster):
    with Cluster(managers=1, copies=1) as other:
        parent = cluster.folder / "all"
        foreign = create(other, parent, "--keep", 1)["directory"]
        own = create(cluster, parent, "--keep", 1, says=f"until you remove them: {foreign}")["directory"]
        (Path(own) / "manifest.part").mkdir()  # Not even root can unlink it.
        newest = create(cluster, parent, "--keep", 1, says="an old backup cannot be removed")["directory"]
        verify(Path(foreign))
        verify(parent, 1, f"the newest is {newest}")
        verify(Path(newest) / "manifest", 2, "name the backup's directory")


@pytest.mark.slow
@pytest.mark.cluster(managers=1, copies=1)
def test_keep_removes_what_a_killed_run_left_before_it_fetches(cluster):
    Slow(cluster, "all", "--keep", "2").await_file("2*/snapshot-*").kill()
    cluster.door().kill()
    create(cluster, "all", "--keep", 2, "--timeout", "1s", code=5, says="removed: ")
    assert list((cluster.folder / "all").iterdir()) == []


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_a_manager_that_was_full_before_is_left_out(cluster):
    submit(full := cluster.managers[2], "q", "marked")
    set_flag(full, "--disk-free-min", NO_ROOM)
    full.restart()
    create(cluster, "backup")
    assert count(cluster.folder / "backup", "marked") == 1


@pytest.mark.slow
@pytest.mark.cluster(managers=2, copies=1)
def test_a_topic_that_was_lost_with_its_manager_fails_no_backup(cluster):
    cluster.topics.run("create t")
    cluster.topics.publish("t", ["an event"])
    kill_and_await_down(cluster, lost := cluster.topics.leader_of("t"))
    cluster.baton("manager", "remove", lost.name)
    create(cluster, "backup")


@pytest.mark.slow
@pytest.mark.cluster(managers=1, copies=1)
def test_a_disk_that_hangs_ends_the_hold(cluster):
    if why_no_strace():
        pytest.skip(why_no_strace())
    cluster.shards.fill(cluster.door(), "q", 8)
    backup = Slow(cluster, "backup", rate="1MiB", lease="2s").await_file()
    with injected(backup, "fdatasync", "delay_enter=50s:when=1"):
        await_condition(lambda: "ends its hold" in backup.said(), 40 + PATIENCE, "the backup gives up")
        await_released(cluster.door())
    backup.check_fails(5, "does not answer")


@pytest.mark.slow
@pytest.mark.cluster(managers=1, copies=1)
def test_a_share_needs_locks_but_neither_chmod_nor_synced_directories(cluster):
    if why_no_strace():
        pytest.skip(why_no_strace())
    backup = cluster.folder / "backup"
    strace = ["strace", "-f", "-o", "/dev/null", "-E", "LSAN_OPTIONS=detect_leaks=0"]
    command = cluster.command("backup", "create", backup)
    run_and_expect([*strace, "-P", f"{backup}/unfinished", "--inject=fcntl:error=ENOLCK", *command], 5, "cannot be locked")
    run_and_expect([*strace, "-P", str(backup), "--inject=fsync:error=EINVAL", "--inject=/chmod:error=EPERM", *command], 0, "backed up")
    verify(backup)


@pytest.mark.slow
@pytest.mark.cluster(managers=1, copies=1)
def test_create_and_restore_leave_a_reserve_on_their_disk(cluster):
    (disk := cluster.folder / "disk").mkdir()
    script = 'mount -t tmpfs -o size=64M none "$0"; fallocate -l 55M "$0/filler"; exec "$@"'
    on_full_disk = ["unshare", "--map-root-user", "--mount", "sh", "-ec", script, str(disk)]
    if subprocess.run([*on_full_disk, "true"], check=False).returncode != 0:
        pytest.skip("may not mount a file system")
    command = cluster.command("backup", "create", disk / "backup")
    run_and_expect([*on_full_disk, *command], 5, "leaves 10 MiB free")
    backup = create(cluster, cluster.folder / "backup")["directory"]
    run_and_expect([*on_full_disk, command[0], "backup", "restore", backup, "--to", f"{disk}/out", "--generation", "2"], 1, "reserve")


@pytest.mark.slow
@pytest.mark.cluster(managers=2, copies=1)
def test_a_drain_needs_others_that_are_up(cluster):
    set_flag(cluster.managers[1], "--disk-free-min", NO_ROOM)
    cluster.managers[1].restart()
    await_condition(lambda: cluster.rows("manager", "ls")[1]["problems"], PATIENCE, "the center knows of the full disk")
    run_and_expect(cluster.command("manager", "drain", "m1"), 4, "those that are full: m2")
    kill_and_await_down(cluster, cluster.managers[1])
    run_and_expect(cluster.command("manager", "drain", "m1"), 4, "those that are down: m2")
    submit(cluster.managers[0], "q")
    cluster.baton("manager", "drain", "m2")


@pytest.mark.slow
@pytest.mark.cluster(managers=4, copies=3)
def test_a_drain_warns_of_the_last_manager_of_a_zone(cluster):
    for manager, zone in zip(cluster.managers, "abca"):
        manager.arguments += ["--zone", zone]
        manager.restart()
    await_condition(lambda: all(row["zone"] for row in cluster.rows("manager", "ls")), PATIENCE, "the zones are known")
    run_and_expect(cluster.command("manager", "drain", "m3"), 0, "warning: m3 is the last manager of zone c")
