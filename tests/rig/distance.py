"""Delays the packets between the machines of different sites. Not every kernel has netem, so they pass through this process."""
import fcntl
import itertools
import os
import select
import socket
import struct
import threading
import time
from collections import deque
from collections.abc import Sequence

from tests.rig.disk import run
from tests.rig.netns import Machine

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454ca, 0x1, 0x1000
MTU = 65_000
DESTINATION = slice(16, 20)  # in the header of IPv4


def separate(sites: Sequence[Sequence[Machine]], round_trip_seconds: float) -> None:
    """Lasts until this process ends. Packets within a site, and those of the judge, stay on the bridge."""
    tunnels = {socket.inet_aton(machine.address): _tunnel_into(machine) for site in sites for machine in site}
    for here, there in itertools.permutations(sites, 2):
        for near, far in itertools.product(here, there):
            near.run("ip", "route", "add", far.address, "dev", f"far-{near.name}", "src", near.address)
    threading.Thread(target=_carry, args=(tunnels, round_trip_seconds / 2), daemon=True).start()


def _tunnel_into(machine: Machine) -> int:
    name, tunnel = f"far-{machine.name}", os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(tunnel, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TUN | IFF_NO_PI))
    run("ip", "link", "set", name, "netns", machine.name)
    machine.run("ip", "link", "set", name, "mtu", str(MTU), "up")
    return tunnel


def _carry(tunnels: dict[bytes, int], seconds: float) -> None:
    underway: deque[tuple[float, bytes]] = deque()
    while True:
        wait = max(0.0, underway[0][0] - time.monotonic()) if underway else None
        for tunnel in select.select(list(tunnels.values()), [], [], wait)[0]:
            packet = os.read(tunnel, MTU)
            if packet[0] >> 4 == 4 and packet[DESTINATION] in tunnels:
                underway.append((time.monotonic() + seconds, packet))
        while underway and underway[0][0] <= time.monotonic():
            packet = underway.popleft()[1]
            os.write(tunnels[packet[DESTINATION]], packet)
