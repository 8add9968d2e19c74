"""What an app shares with the rest of the package."""

from .errors import invalid
from .running.handler import Handler
from .sending.hooks import Hooks
from .sending.sender import Sender
from .values import Object
from .workflows.job import Job


class Internals:
    def __init__(self, sender: Sender) -> None:
        self.sender = sender
        self.handlers: dict[str, Handler] = {}
        self.schedules: dict[str, Object] = {}
        self.run_hooks: Hooks[Job] = Hooks()
        self._names: set[str] = set()

    def register(self, name: str, handler: Handler | None) -> None:
        """A task that another program runs has no handler."""
        if name in self._names:
            raise invalid(f"the app already has a task named {name!r}")
        self._names.add(name)
        if handler:
            self.handlers[name] = handler
