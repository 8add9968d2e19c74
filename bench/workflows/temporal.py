"""Temporal's development server, tuned for speed without giving up its syncs."""
import json
import os
from pathlib import Path

from bench.lib.server import HOST, Server

RATE_LIMITS = ("frontend.rps", "frontend.namespaceRPS", "history.rps", "matching.rps",
               "frontend.persistenceMaxQPS", "history.persistenceMaxQPS", "matching.persistenceMaxQPS",
               "history.transferProcessorMaxPollRPS")  # Its default of 20 would delay each workflow task by up to 50 ms.
SETTINGS = {
    **dict.fromkeys(RATE_LIMITS, 1_000_000),
    "frontend.enableServerVersionCheck": False,
    "system.enableActivityEagerExecution": True,
    "system.enableEagerWorkflowStart": True,
    # With one worker, further partitions would only forward tasks to each other.
    "matching.numTaskqueueReadPartitions": 1,
    "matching.numTaskqueueWritePartitions": 1,
}
PRAGMAS = ("journal_mode=WAL", "synchronous=FULL", "cache_size=-262144")


class Temporal(Server):
    """The version that scripts/lib/conda.sh installs."""

    title = "Temporal"
    PROGRAM = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "baton/temporal/bin/temporal"

    def launch(self) -> None:
        self.spawn(self.PROGRAM, "server", "start-dev", "--headless", "--ip", HOST, "--port", self.ports[0], "--db-filename", "temporal.db",
                   *(f"--sqlite-pragma={pragma}" for pragma in PRAGMAS),
                   *(f"--dynamic-config-value={name}={json.dumps(value)}" for name, value in SETTINGS.items()),
                   variables={"TEMPORAL_VERSION_CHECK_DISABLED": "1", "GOGC": "400"})
        self.await_start(lambda: "Metrics:" in self.output(), 60)
