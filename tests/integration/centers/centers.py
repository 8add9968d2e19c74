"""Steps that several tests of the centers share."""
import tarfile

from tests.harness.cluster import Cluster
from tests.harness.daemon import start
from tests.harness.rest import metrics
from tests.integration.releases.directories import DIRECTORIES


def check_no_leader(cluster: Cluster, time: str = "700ms") -> None:
    """Fails if a center serves within that time, which is enough for an election."""
    cluster.baton("center", "status", "--timeout", time, code=5)
    assert [center.name for center in cluster.centers if center.alive() and metrics(center.http).get("baton_center_leader")] == []


def start_on_data_of(cluster: Cluster, release: str) -> None:
    """Starts the first center, as a sole one, and three managers on the directories that a release has left."""
    with tarfile.open(DIRECTORIES / release / "directories.tar.xz") as tar:
        tar.extractall(cluster.folder)
    (cluster.folder / "center").rename(cluster.center.data)
    cluster.center.called, cluster.center.peers = "center", {}
    start(cluster.center, *cluster.managers)
    cluster.await_up()
