"""Backs up the daemons of a cluster and restores them, as docs/runbooks/restore.md describes."""
import shutil
from collections.abc import Sequence
from pathlib import Path

from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon


def backup_of(daemon: Daemon) -> Path:
    return daemon.folder / "backups" / daemon.name


def back_up(cluster: Cluster) -> None:
    for daemon in reversed(cluster.daemons()):
        daemon.kill()
        shutil.copytree(daemon.data, backup_of(daemon))
    for daemon in cluster.daemons():
        daemon.start()


def restore(cluster: Cluster, generation: int | None, daemons: Sequence[Daemon] = ()) -> None:
    """Restores these daemons, or all, and starts them. The center gets the generation as --restored."""
    daemons = daemons or cluster.daemons()
    for daemon in reversed(daemons):
        daemon.kill()
        shutil.rmtree(daemon.data)
        shutil.copytree(backup_of(daemon), daemon.data)
    cluster.center.arguments = [word for word in cluster.center.arguments if not str(word).startswith("--restored=")]
    if generation:
        cluster.center.arguments.append(f"--restored={generation}")
    for daemon in daemons:
        daemon.start()
