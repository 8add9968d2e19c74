"""Send and run the tasks of Baton. Only the names below, `baton_client.testing` and `baton_client.django` are public."""

import sys

from . import errors
from .app import App
from .endings import GiveUp, Postpone, Retry, Stopped, Suspended
from .errors import (BatonError, CancelRequested, ChildFailed, ClaimLost, OutcomeUnknown, PartialSearch, ResultExpired, StepFailed,
                     TaskCancelled, TaskFailed, TimeoutError, WaitTimedOut)
from .recorder import Recorder
from .sending.call import Call
from .sending.run import Run, SendManyError
from .sending.search import FoundTask, Search
from .sending.task import Options, Task
from .topic import Event, Topic
from .webhooks import verify_webhook
from .workflows.inbox import Arrival
from .workflows.job import Job, current_job
from .workflows.step_run import Step
from .workflows.workflow import Winner

__version__ = "0.5.0"
__all__ = ["App", "Arrival", "BatonError", "Call", "CancelRequested", "ChildFailed", "ClaimLost", "Event", "FoundTask", "GiveUp", "Job",
           "Options", "OutcomeUnknown", "PartialSearch", "Postpone", "Recorder", "ResultExpired", "Retry", "Run", "Search",
           "SendManyError", "Step", "StepFailed", "Stopped", "Suspended", "Task", "TaskCancelled", "TaskFailed", "TimeoutError", "Topic",
           "WaitTimedOut", "Winner", "current_job", "verify_webhook"]

# Up to 0.4.0 these modules were in no folder. Imports and pickles from that time name them so.
for _path in ("transport.cluster", "transport.connection", "transport.settings", "transport.waiting", "sending.backend", "sending.run",
              "sending.task", "workflows.job"):
    _name = _path.partition(".")[2]
    globals()[_name] = sys.modules[f"{__name__}.{_name}"] = sys.modules[f"{__name__}.{_path}"]
# Saved steps and pickles look for this class in baton_client.errors.
vars(errors)["SendManyError"] = SendManyError
