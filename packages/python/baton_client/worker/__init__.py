"""The worker. Its supervisor holds the claims and never imports the app, so no handler can keep it from sending heartbeats.

Handlers run in child processes, the runners, whose program is `baton_client.runner`.
"""

from ..running.claim import Operation

EXIT_TIMEOUT = 5  # How long a runner has for its exit handlers, and a stopping worker for its last reports.
UNSTARTED: Operation = {"op": "release", "started": False}
