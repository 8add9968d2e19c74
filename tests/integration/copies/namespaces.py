"""Puts each daemon of a cluster into a network namespace, so that any two can be cut apart. Clients always reach all."""
import contextlib
import functools
import itertools
import os
import sys
from collections.abc import Iterable, Iterator

from centers import INTEGRATION, Centers, peers_of
from rig.netns import Network
from trio import Daemon

PORT, HTTP_PORT = 7000, 7001  # Each daemon has an address of its own.


def enter_rig() -> None:
    """Runs this script anew, with a network of its own. Exits 77 where it cannot have one."""
    if "RIG_FOLDER" not in os.environ:
        enter = INTEGRATION.parent / "rig/enter.py"
        os.execv(enter, [enter, *sys.argv])


@functools.cache
def network() -> Network:
    assert "RIG_FOLDER" in os.environ, "call enter_rig() first"
    return Network([f"{kind}{number}" for kind in "cm" for number in range(1, 6)])


def spread(cluster: Centers) -> None:
    """Moves the daemons there, and starts them."""
    for daemon in cluster.daemons():
        place = network()[daemon.name]
        daemon.prefix, daemon.address, daemon.http = place.prefix, f"{place.address}:{PORT}", f"{place.address}:{HTTP_PORT}"
        daemon.arguments.append("--insecure")
    for center in cluster.centers:
        center.peers = peers_of(*cluster.centers)
    cluster.tell_managers(*(center.address for center in cluster.centers))
    cluster.start()


@contextlib.contextmanager
def cut(near: Iterable[Daemon], far: Iterable[Daemon], one_way: bool = False) -> Iterator[None]:
    """Drops the packets between the two sides, or only those that the near one would get."""
    with contextlib.ExitStack() as heal:
        for one, other in itertools.product(near, far):
            heal.callback(network()[one.name].cut(network()[other.name], outgoing=not one_way))
        yield


@contextlib.contextmanager
def narrow(near: Daemon, far: Iterable[Daemon], bytes_per_second: int) -> Iterator[None]:
    """Limits what the near daemon sends to each of the far ones."""
    with contextlib.ExitStack() as heal:
        heal.callback(network()[near.name].narrow([network()[other.name] for other in far], bytes_per_second * 8 // 1000))
        yield
