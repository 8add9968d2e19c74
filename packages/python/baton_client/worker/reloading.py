"""`--reload`: runs the worker as a child process, and starts it again whenever a Python file below the working directory changes."""

import logging
import os
import signal
import subprocess
import sys
import time
from contextlib import suppress
from importlib.util import cache_from_source

from ..values import logger
from .console import log_to_stderr

_WATCHED = "BATON_IS_WATCHED"


def _sources() -> set[tuple[str, int]]:
    """Returns the files with the times of their last changes. Hidden directories and installed packages are left out."""
    found = set()
    for folder, folders, files in os.walk("."):
        folders[:] = [name for name in folders if not name.startswith(".") and name not in ("site-packages", "node_modules")]
        for path in [os.path.join(folder, name) for name in files if name.endswith(".py")]:
            with suppress(OSError):
                found.add((path, os.stat(path).st_mtime_ns))
    return found


def watch() -> bool:
    """Returns True after SIGTERM or Ctrl-C, or False at once in the worker that is watched."""
    if os.environ.pop(_WATCHED, None):
        return False
    log_to_stderr(logging.INFO)
    stops: list[int] = []
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, lambda number, _: stops.append(number))
    sources = _sources()
    while not stops:
        with subprocess.Popen([sys.executable, *sys.orig_argv[1:]], env={**os.environ, _WATCHED: "1"}) as worker:
            while not (changes := _sources() ^ sources) and not stops:  # This goes on if the worker fails, as for a syntax error.
                time.sleep(0.3)
            sources ^= changes
            for path in dict(changes):
                logger.info("reloading, because %s has changed", path)
                with suppress(OSError):  # Python would overlook a change that keeps the file's size and the second of its time.
                    os.remove(cache_from_source(path))
            worker.terminate()
    return True
