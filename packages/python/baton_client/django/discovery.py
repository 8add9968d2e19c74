"""Finds the project's tasks. A name from the cluster is only looked up among them, so a sender cannot have anything imported."""

import sys
from collections.abc import Iterable
from importlib import import_module
from types import ModuleType

from django.conf import settings
from django.tasks import Task
from django.utils.module_loading import autodiscover_modules

_found: dict[str, Task] = {}


def discover_tasks(imports: Iterable[str]) -> dict[str, Task]:
    """Returns the tasks by their paths. Those of other back ends count too, because `using()` can send them here."""
    autodiscover_modules("tasks")
    for name in filter(None, [getattr(settings, "ROOT_URLCONF", None), *imports]):
        import_module(name)
    # isinstance() would evaluate lazy objects, and vars() would load lazy modules.
    scopes = [object.__getattribute__(module, "__dict__") for module in sys.modules.copy().values() if issubclass(type(module), ModuleType)]
    _found.update({value.module_path: value for scope in scopes for value in scope.copy().values() if issubclass(type(value), Task)})
    return _found


def find_task(path: str, imports: Iterable[str]) -> Task | None:
    return _found.get(path) or discover_tasks(imports).get(path)
