"""Steps that several tests of drains and moves share."""
from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon
from tests.harness.waiting import Row


def listed(cluster: Cluster, manager: Daemon) -> Row:
    row, = (row for row in cluster.rows("manager", "ls") if row["name"] == manager.name)
    return row


def drain(cluster: Cluster, manager: Daemon) -> None:
    cluster.baton("manager", "drain", manager.name, "--wait")


def check_no_error_logged(cluster: Cluster) -> None:
    errors = [line for daemon in cluster.daemons() for line in daemon.said().splitlines()
              if "error" in line.lower().split()[:3] or "registration refused" in line]
    assert not errors, errors
