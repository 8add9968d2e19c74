"""What may happen to the disk of one center or manager."""
import contextlib
import shutil
from collections.abc import Iterator

import pytest

from tests.harness.backups import backup_of
from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon
from tests.harness.tracing import injected, why_no_strace
from tests.integration.operations.log_damage import SECTOR, end_of_log, overwrite


def back_up(cluster: Cluster, daemon: Daemon) -> None:
    daemon.kill()  # A clean stop would close the segment, which then cannot be torn.
    shutil.copytree(daemon.data, backup_of(daemon))
    cluster.start()


def go_back(daemon: Daemon) -> None:
    daemon.wipe()
    shutil.copytree(backup_of(daemon), daemon.data)


def tear(daemon: Daemon, text: str = "") -> None:
    """Leaves the log as a power cut during a write does. Of several, it is the one that has `text`."""
    daemon.kill()
    segment, data = end_of_log(daemon, text)
    overwrite(segment, (len(data) // SECTOR + 2) * SECTOR, b"a later sector")


@contextlib.contextmanager
def stalled(daemon: Daemon) -> Iterator[None]:
    if why_no_strace():
        pytest.skip(why_no_strace())
    with injected(daemon, "fdatasync,fsync", "delay_enter=600s"):
        yield
