"""The worker. Its supervisor holds the claims and never imports the app, so no handler can keep it from sending heartbeats.

Handlers run in child processes, the runners. The two sides exchange lines of JSON, each a list that begins with its kind:

    to a runner     run HANDLER CLAIM START_BY | lost TOKEN CANCEL | saved NUMBER PROBLEM
    from a runner   ready APP | start TOKEN | blocked TOKEN | log TOKEN TEXT | progress TOKEN FIELDS
                    | save TOKEN NUMBER FIELDS | end TOKEN OPERATION

The answer to `ready` is a bare number: the slots of a shared runner, or 0 for one that runs a task at a time. Only a shared
runner says `start`, and it looks at the clock after that. So a task for which it has not said so by START_BY will never start.
"""

import logging

EXIT_TIMEOUT = 5  # How long a runner has for its exit handlers, and a stopping worker for its last reports.
LOG_FORMAT = "%(asctime)s %(levelname)s %(name)s: %(message)s"
UNSTARTED = {"op": "release", "started": False}
logger = logging.getLogger("baton_client")
