"""Backups into `rclone mount` with its defaults, where a file that is open for writing can only be appended to."""
import os
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.harness.cluster import Cluster
from tests.harness.rest import submit
from tests.harness.tracing import why_no_strace
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.backup.create_test import Slow, create, run_and_expect, verify
from tests.integration.backup.restore_test import cluster_on, restore

pytestmark = [pytest.mark.slow, pytest.mark.cluster(managers=1, copies=1)]


@pytest.fixture
def mount(cluster: Cluster, tmp_path: Path) -> Iterator[Path]:
    """What is written to it arrives in the folder `remote` beside it. The cluster's folder has the link `store` to it."""
    if not shutil.which("rclone"):
        pytest.skip("rclone is not installed")
    for name in ("remote", "mount"):
        (tmp_path / name).mkdir()
    command = ["rclone", "--config", os.devnull, "--log-file", "rclone.log", "mount", "remote", "mount"]
    with subprocess.Popen(command, cwd=tmp_path) as rclone:
        try:
            await_condition(lambda: (tmp_path / "mount").is_mount() or rclone.poll() is not None, PATIENCE, "rclone has mounted")
            if rclone.poll() is not None:
                pytest.skip(f"may not mount with FUSE: {(tmp_path / 'rclone.log').read_text()}")
            (cluster.folder / "store").symlink_to(tmp_path / "mount")
            yield tmp_path / "mount"
        finally:
            rclone.terminate()


def test_a_backup_in_an_rclone_mount_is_whole_and_is_reused_rotated_and_restored(cluster, mount):
    waiting = submit(cluster.door(), "q")
    cluster.shards.fill(cluster.door(), "large", 3)
    create(cluster, mount, "--keep", 1)
    Slow(cluster, "store", "--keep", "1").await_file("2*/unfinished").kill()
    summary = create(cluster, mount, "--keep", 1)
    assert summary["reused_bytes"] > 0 and not summary["lacks_history"], summary
    stored, = (mount.parent / "remote").iterdir()
    assert not (stored / "unfinished").exists()
    verify(stored)
    restore(mount / stored.name, cluster.folder / "out")
    with cluster_on(cluster.folder / "out") as restored:
        restored.start()
        assert "ready" in restored.baton("task", "history", *waiting)
        restored.check_delivers("q", waiting)


def test_a_backup_in_an_rclone_mount_is_marked_as_unfinished_and_leaves_nothing_if_interrupted(cluster, mount):
    backup = Slow(cluster, "store").await_file()
    # If rclone stored the file only after it is closed, that could be after its removal.
    assert (mount.parent / "remote/unfinished").exists()
    backup.process.terminate()
    backup.check_fails(143, "interrupted")
    assert list((mount.parent / "remote").iterdir()) == []


@pytest.mark.parametrize("name, fault", [("shard-1-1", "close:error=EIO"), ("shard-1-1", "write:retval=1"),
                                         ("manifest.part", "close:error=EIO"), ("segment", "pread64:error=EPERM"),
                                         ("segment", "pread64:error=EIO:when=1"), ("segment", "pread64:retval=0")])
def test_a_target_that_loses_or_withholds_a_file_fails_the_backup_and_blames_no_archive(cluster, name, fault):
    if why_no_strace():
        pytest.skip(why_no_strace())
    submit(cluster.door(), "q")
    create(cluster, "first")
    if name == "segment":
        name = min((cluster.folder / "first").glob("segment-*")).name
    backup = cluster.folder / "backup"
    strace = ["strace", "-f", "-o", "/dev/null", "-E", "LSAN_OPTIONS=detect_leaks=0", "-P", str(backup / name), f"--inject={fault}"]
    run_and_expect([*strace, *cluster.command("backup", "create", backup)], 5, str(backup / name))
    assert list(backup.iterdir()) == []
