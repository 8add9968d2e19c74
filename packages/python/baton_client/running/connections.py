"""Renews Django's database connections as Django does around a request, if the application has loaded Django."""

import sys
from importlib import import_module

from ..values import logger


def _uses_django() -> bool:
    return "django.db" in sys.modules and sys.modules["django"].VERSION >= (4, 2) and import_module("django.conf").settings.configured


def renew_connections(only_broken: bool = False) -> None:
    """Each thread has its own connections."""
    try:
        if _uses_django():
            sys.modules["django.db"].reset_queries()
            for connection in sys.modules["django.db"].connections.all(initialized_only=True):
                if connection.errors_occurred or not only_broken:
                    connection.close_if_unusable_or_obsolete()
    except Exception:
        logger.exception("Django's connections could not be renewed")


async def renew_async_connections(only_broken: bool) -> None:
    """Django runs the queries of all coroutines in one thread, so another task may be using the same connection."""
    if _uses_django():
        await import_module("asgiref.sync").sync_to_async(renew_connections)(only_broken)
