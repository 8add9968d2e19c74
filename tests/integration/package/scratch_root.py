#!/usr/bin/python3
"""Runs a program on a scratch copy of this system that hides the checkout and discards all changes.

    scratch_root.py HIDDEN[,HIDDEN...] KEPT PROGRAM [ARGUMENTS...]

The root is this system's, with a layer in memory on top that takes every change; the folders HIDDEN are empty, the
folder KEPT is the same as here. Its network is a loopback of its own. Ends with the program's exit code, and
everything that it started ends with it. 77 with "skipped: why" when the machine does not allow it.
"""
import fcntl
import os
import shutil
import socket
import struct
import subprocess
import sys
from pathlib import Path

NAMESPACES = ["unshare", "--mount", "--propagation", "private", "--pid", "--net", "--fork", "--kill-child"]
SIOCSIFFLAGS, IFF_UP = 0x8914, 1
SKIPPED = 77


def why_not() -> str | None:
    """Why this machine cannot do it, or None."""
    if os.geteuid() != 0:
        return "needs root"
    if not shutil.which("unshare"):
        return "needs unshare (util-linux)"
    tried = subprocess.run([*NAMESPACES, sys.executable, __file__, "--inside", "", "/tmp", "test", "-x", "/usr/bin/dpkg"],
                           capture_output=True, text=True, check=False)
    return f"no root of its own: {tried.stderr.strip()[-200:]}" if tried.returncode else None


def mount(*arguments: object) -> None:
    subprocess.run(["mount", *map(str, arguments)], check=True)


def inside(hidden: str, kept: str, program: list[str]) -> int:
    """Process 1 of the namespaces."""
    with socket.socket() as any_socket:
        fcntl.ioctl(any_socket, SIOCSIFFLAGS, struct.pack("16sH14x", b"lo", IFF_UP))
    layer = Path("/mnt")  # exists on every system; our mount on it is private
    mount("-t", "tmpfs", "-o", "size=75%", "scratch", layer)
    root = layer / "root"
    for folder in ("changes", "work", "root", "kept"):
        (layer / folder).mkdir()
    mount("--bind", kept, layer / "kept")
    mount("-t", "overlay", "-o", f"lowerdir=/,upperdir={layer}/changes,workdir={layer}/work", "scratch", root)
    mount("--rbind", "/dev", root / "dev")
    mount("-t", "proc", "proc", root / "proc")
    for folder in ("tmp", "run", *filter(None, hidden.split(","))):
        place = root / folder.lstrip("/")
        if place.is_dir():
            mount("-t", "tmpfs", "scratch", place)
    place = root / kept.lstrip("/")
    place.mkdir(parents=True, exist_ok=True)
    mount("--bind", layer / "kept", place)
    return subprocess.run(["chroot", str(root), *program], check=False, cwd="/",
                          env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root", "LC_ALL": "C.UTF-8"}).returncode


def main(arguments: list[str]) -> int:
    if arguments[0] == "--inside":
        return inside(arguments[1], arguments[2], arguments[3:])
    reason = why_not()
    if reason:
        print(f"skipped: {reason}")
        return SKIPPED
    return subprocess.run([*NAMESPACES, sys.executable, __file__, "--inside", *arguments], check=False).returncode


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
