"""Send and run the tasks of Baton. Only the names below, `baton_client.testing` and `baton_client.django` are public."""

from .app import App
from .endings import GiveUp, Postpone, Retry, Suspended
from .errors import (BatonError, ChildFailed, ClaimLost, OutcomeUnknown, ResultExpired, SendManyError, TaskCancelled, TaskFailed,
                     TimeoutError)
from .job import Job, current_job
from .recorder import Recorder
from .run import Run
from .task import Call, Options, Task
from .topic import Event, Topic
from .webhooks import verify_webhook

__version__ = "0.5.0"
__all__ = ["App", "BatonError", "Call", "ChildFailed", "ClaimLost", "Event", "GiveUp", "Job", "Options", "OutcomeUnknown", "Postpone",
           "Recorder", "ResultExpired", "Retry", "Run", "SendManyError", "Suspended", "Task", "TaskCancelled", "TaskFailed", "TimeoutError",
           "Topic", "current_job", "verify_webhook"]
