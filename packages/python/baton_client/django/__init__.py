"""A back end for `django.tasks`, which needs Django 6. Only `Backend` is public, and the rest of the package never imports Django."""

from .backend import Backend

__all__ = ["Backend"]
