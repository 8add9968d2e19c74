"""A real cluster for an application's tests. For tests without a server, see `App.testing()`."""

import os
import re
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import NamedTuple

from .app import App
from .errors import BatonError
from .sending.backend import Backend
from .transport.cluster import Cluster
from .transport.settings import Settings

_TIMEOUT = 30


class DevCluster(NamedTuple):
    url: str


@contextmanager
def dev_cluster(chaos: bool | str = False, *, app: App | None = None) -> Iterator[DevCluster]:
    """Runs `baton dev` from PATH on free ports. `chaos` is True, or a plan such as "again=5%". `app` uses the cluster meanwhile."""
    flags = ["--chaos" if chaos is True else f"--chaos={chaos}"] if chaos else []
    environment = {name: value for name, value in os.environ.items() if not name.startswith("BATON_")}
    with tempfile.TemporaryDirectory(prefix="baton-dev-") as folder, Path(folder, "output").open("wb") as output, ExitStack() as cleanup:
        command = ["baton", "dev", "--port-base", "0", "--data", os.path.join(folder, "data"), *flags]
        try:
            process = subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        except OSError as error:
            raise BatonError(f"dev_cluster() needs the program `baton` on PATH: {error}", code="unavailable") from None
        cleanup.callback(process.wait, _TIMEOUT)
        cleanup.callback(process.kill)  # Its data is thrown away anyway.
        url = _wait_for_url(process, Path(output.name))
        if app:
            sender = app.internals.sender
            cleanup.enter_context(sender.using(Backend(Cluster(Settings(url), sender.backend.cluster.timeout))))
            cleanup.callback(app.close)
        yield DevCluster(url)


def _wait_for_url(process: subprocess.Popen[bytes], output: Path) -> str:
    deadline = time.monotonic() + _TIMEOUT
    while True:
        failed = process.poll() is not None or time.monotonic() > deadline
        text = output.read_text("utf-8", "replace")
        if failed:
            raise BatonError(f"`baton dev` did not start: {text.strip()}", code="unavailable")
        if found := re.search(r"REST API: (http://\S+)/\s", text):
            return found[1]
        time.sleep(0.01)
