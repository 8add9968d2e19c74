"""Gives the three nodes of a cluster what three machines would: a disk each, and a delay between them. They still share the processor."""
import socket
import subprocess
from contextlib import ExitStack
from pathlib import Path
from typing import NamedTuple

from bench.lib.server import HOST, BenchError, Server
from tests.harness.paths import ROOT

SOURCES = ROOT / "bench/preload"


def compiled(name: str, folder: Path, *flags: str) -> Path:
    if (folder / name).exists():
        return folder / name
    done = subprocess.run(["gcc", "-std=gnu23", "-O2", *flags, SOURCES / f"{name}.c", "-o", folder / name], capture_output=True, text=True,
                          check=False)
    if done.returncode:
        raise BenchError(f"{name}.c does not compile:\n{done.stderr}")
    return folder / name


def preloading(name: str, folder: Path) -> dict[str, str]:
    """The variables that load this library into a program. LD_PRELOAD itself cannot hold a path with a space."""
    return {"LD_PRELOAD": compiled(name, folder, "-shared", "-fPIC").name, "LD_LIBRARY_PATH": str(folder)}


class Delays(NamedTuple):
    sync_ms: float = 1
    round_trip_ms: float = 0.5

    def __str__(self) -> str:
        return f"3 emulated machines, sync {self.sync_ms:g} ms, round trip {self.round_trip_ms:g} ms"


def emulate_machines(delays: Delays, server: Server, ports: list[list[int]]) -> list[dict[str, str]]:
    """Starts the network between machines that will listen on these ports. Returns the variables for the processes of each."""
    with ExitStack() as stack:
        listeners = {port: stack.enter_context(socket.create_server((HOST, 0))) for own in ports for port in own}
        detours = {port: listener.getsockname()[1] for port, listener in listeners.items()}
        server.relay = server.spawn(compiled("delay_relay", server.folder), round(delays.round_trip_ms * 1e6 / 2),
                                    *(word for port, listener in listeners.items() for word in (listener.fileno(), port)),
                                    pass_fds=[listener.fileno() for listener in listeners.values()]).pid
    common = preloading("own_machine", server.folder) | {"MACHINE_SYNC_NS": str(round(delays.sync_ms * 1e6))}
    variables = []
    for number, own in enumerate(ports):
        disk = server.folder / f"disk{number}"
        disk.write_bytes(bytes(8))
        remote = "".join(f" {port}:{detour}" for port, detour in detours.items() if port not in own)
        variables.append(common | {"MACHINE_DISK": str(disk), "MACHINE_DETOURS": remote})
    return variables
