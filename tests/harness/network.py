"""Gives each daemon a network namespace, so that any two can be cut apart. Clients always reach all of them."""
import contextlib
import functools
import itertools
import os
import sys
from collections.abc import Iterable, Iterator

from tests.harness.daemon import Daemon
from tests.harness.paths import ROOT
from tests.rig.netns import Network

PORT, HTTP_PORT = 7000, 7001  # Each daemon has an address of its own.


def enter_rig() -> None:
    """Starts this program anew with a network of its own, or exits with 77. A test uses the marker `rig` instead."""
    if "RIG_FOLDER" not in os.environ:
        enter = str(ROOT / "tests/rig/enter.py")
        os.execv(enter, [enter, *sys.orig_argv])


@functools.cache
def network() -> Network:
    assert "RIG_FOLDER" in os.environ, "network namespaces need the marker `rig`, or enter_rig()"
    return Network([f"{kind}{number}" for kind in "cm" for number in range(1, 6)])


def move_to_namespace(daemon: Daemon) -> None:
    """Takes effect at the daemon's next start."""
    place = network()[daemon.name]
    daemon.prefix, daemon.address, daemon.http = place.prefix, f"{place.address}:{PORT}", f"{place.address}:{HTTP_PORT}"
    daemon.arguments.append("--insecure")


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
