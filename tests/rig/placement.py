"""Puts the daemons of a cluster on the disks and machines of a rig."""
from contextlib import contextmanager

from tests.harness.cluster import Cluster
from tests.harness.watched import problems_in


@contextmanager
def cluster_on(disks, logs, variables=None):
    """Yields a center and three managers with their data in `disks`/NAME/data. Nothing runs yet.

    A daemon whose disk fails is meant to exit, so the caller judges the exits instead of the cluster.
    """
    with Cluster(folder=logs, start=False, variables_of=lambda *_: variables) as cluster:
        for daemon in cluster.daemons():
            daemon.data = disks / daemon.name / "data"
        yield cluster
        for daemon in cluster.daemons():
            daemon.kill()
        problems_in(logs)


def place(daemon, machine, listen):
    """From its next start on, the daemon runs on this machine and listens at this address."""
    daemon.prefix, daemon.address = machine.prefix, listen
    daemon.arguments.append("--insecure")
    return daemon
