#!/usr/bin/python3
"""Removes the objects and precompiled headers of a build whose system headers have been replaced since.

Usage: remove_stale_outputs.py NINJA BUILD SOURCE

Ninja compares modification times, and a package manager gives each file the time at which its package was made. So an
upgraded header looks older than the build. The time of the last change to its inode tells when it really arrived.
"""
import functools
import os
import subprocess
import sys
from pathlib import Path


@functools.cache
def arrived_at(header: str) -> int:
    try:
        return os.stat(header).st_ctime_ns
    except OSError:
        return 0  # Ninja notices a missing header by itself.


def main(ninja: str, build: str, source: str) -> None:
    listed = subprocess.run([ninja, "-t", "deps"], cwd=build, capture_output=True, check=False).stdout
    for paragraph in os.fsdecode(listed).split("\n\n"):
        first, *headers = paragraph.split("\n    ")
        output = Path(build, first.rpartition(": #deps")[0])
        of_system = [header for header in headers if header.startswith("/") and not header.startswith((f"{build}/", f"{source}/"))]
        if of_system and output.is_file() and max(map(arrived_at, of_system)) > output.stat().st_mtime_ns:
            output.unlink()


if __name__ == "__main__":
    main(*sys.argv[1:])
