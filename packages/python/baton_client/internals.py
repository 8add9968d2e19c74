"""What an app shares with the rest of the package."""

from collections.abc import Callable

from .errors import invalid
from .running.handler import Handler
from .sending.hooks import Hooks
from .sending.sender import Sender
from .values import Object
from .values.reloading import Functions, Origin
from .workflows.job import Job


class Internals:
    def __init__(self, sender: Sender, task_logs: bool) -> None:
        self.sender, self.task_logs = sender, task_logs
        self.handlers: dict[str, Handler] = {}
        self.schedules: dict[str, Object] = {}
        self.run_hooks: Hooks[Job] = Hooks()
        self.start_hooks = Functions[Callable[[], object]]()
        self.stop_hooks = Functions[Callable[[], object]]()
        self.last_failure_hooks = Functions[Callable[[Job, BaseException], object]]()
        self._origins: dict[str, Origin] = {}

    def register(self, name: str, handler: Handler | None, function: object = None) -> None:
        """A task that another program runs has no handler."""
        origin = Origin(function)
        if name in self._origins and not origin.replaces(self._origins[name]):
            raise invalid(f"the app already has a task named {name!r}, in {self._origins[name].module}: give one of them another name=")
        self._origins[name] = origin
        if handler:
            self.handlers[name] = handler
