"""The OPTIONS of a back end in Django's settings."""

from collections.abc import Mapping
from typing import Any

from django.core.exceptions import ImproperlyConfigured
from django.db import connections

from ..app import App
from ..errors import BatonError
from ..sending.task import to_fields

_OF_APP = ("url", "secret", "secret_file", "tls_dir", "send_timeout", "spread", "task_logs")
_OF_TASKS = ("attempts", "max_expiries", "backoff", "timeout")
_NAMES = (*_OF_APP, *_OF_TASKS, "outbox", "imports")


class Options:
    """Making it checks the options and raises ImproperlyConfigured, without connecting to the cluster or a database."""

    def __init__(self, given: Mapping[str, Any]) -> None:
        if unknown := [name for name in given if name not in _NAMES]:
            raise ImproperlyConfigured(f"there is no option {unknown[0]!r}. The options are {', '.join(_NAMES)}")
        # Django has no retries, so a task that was written for it does not expect to run again after an exception.
        self.of_tasks = {"attempts": 1} | {name: given[name] for name in _OF_TASKS if name in given}
        try:
            self.app = App(**{name: given[name] for name in _OF_APP if name in given})
            to_fields(self.of_tasks)
        except BatonError as error:
            raise ImproperlyConfigured(str(error)) from None
        for name in ("attempts", "max_expiries"):  # Through the outbox, the cluster would refuse them only after the commit.
            if (count := given.get(name)) is not None and not (type(count) is int and 1 <= count <= 1000):
                raise ImproperlyConfigured(f"the option {name} must be a number from 1 to 1000, not {count!r}")
        self.imports = given.get("imports", ())
        if not isinstance(self.imports, (list, tuple)):
            raise ImproperlyConfigured("the option imports must be a list of module names")
        self.outbox = given.get("outbox")
        if self.outbox and (self.outbox not in connections or connections[self.outbox].vendor != "postgresql"):
            raise ImproperlyConfigured(f"the option outbox must be the alias of a PostgreSQL database in DATABASES, not {self.outbox!r}")
