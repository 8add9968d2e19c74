"""The errors of steps: what is saved of them, how a replay raises them again, and which of them a failed attempt forgets."""

import sys
from contextlib import suppress
from typing import Any

from ...endings import GiveUp, Postpone, Retry
from ...running.fingerprints import fingerprint_of, fix_fingerprint
from ...values import Object
from ..flow import describe, short_text
from .steps import Steps


class StepErrors:
    """Threads must take turns at using this class."""

    def __init__(self, steps: Steps, module: str) -> None:
        self._steps, self._module = steps, module
        self._raised: dict[str, Exception] = {}
        self._new: list[str] = []  # The steps that have failed in this attempt.
        self._gathers: set[str] = set()
        self._recent: list[Object] = []
        self._versions: dict[str, int] = {}  # The first version of the steps that has each error. It is 0 for a replayed one.

    def add(self, step: Object, error: Exception) -> None:
        self._raised[step["name"]] = error
        self._new.append(step["name"])
        classes = [f"{kind.__module__}:{kind.__qualname__}" for kind in type(error).__mro__ if kind not in Exception.__mro__]
        raised = describe(error, fingerprint_of(error, self._module))
        self._recent.append(dict(step, error=short_text(error), raised=dict(raised, classes=classes)))

    def untold(self, failure: BaseException | None) -> list[tuple[str, Exception]]:
        """Returns the errors of this attempt that the handler's failure does not tell of."""
        told = self.behind(failure)
        return [(name, self._raised[name]) for name in self._new if name not in told]

    def add_gather(self, name: str, error: Exception) -> None:
        self._raised[name] = error
        self._gathers.add(name)

    def keep(self) -> None:
        """The handler has gone on, so the next save includes the errors so far."""
        for step in self._recent:
            self._steps.put(step)
            self._versions[step["name"]] = self._steps.version
        self._recent.clear()

    def replay(self, step: Object) -> Exception:
        self._versions[step["name"]] = 0
        return self._raised.setdefault(step["name"], _rebuild(step["raised"]))

    def behind(self, failure: BaseException | None) -> set[str]:
        """Returns the steps whose errors have caused the handler's failure."""
        names: set[str] = set()
        errors = [failure]
        for error in errors:
            if own := {name for name, raised in self._raised.items() if raised is error}:
                names |= own
            elif error is not None:
                inner = [error.__cause__, *(error.exceptions if isinstance(error, BaseExceptionGroup) else [])]
                if isinstance(error, (Retry, Postpone, GiveUp)):
                    inner.append(error.__context__)
                errors += [each for each in inner if each not in errors]
        return names

    def forget(self, names: set[str], saved_version: int) -> bool:
        """Lets the next attempt run these steps again, or read their failed children again. Returns whether that needs a save."""
        for name in names:
            if self._versions.get(name) == 0 and self._steps.has_unreached_repeat(name):
                raise GiveUp(f"the handler once caught the error of the step {name!r} and repeated the step, but its replay does not: "
                             "catch a class that is defined at the top level of a module")
        unsaved = {name for name, version in self._versions.items() if version > saved_version}
        saved = (names & self._versions.keys()) - unsaved
        for name in saved | unsaved:
            self._steps.amend(name, retry=True)
        for name in names & self._gathers:
            self._steps.amend(name, reread=True)
        return bool(saved or names & self._gathers)


def _loaded_class(path: str) -> type[Exception] | None:
    module, _, name = path.partition(":")
    found: Any = sys.modules.get(module)
    for part in name.split("."):
        found = getattr(found, "__dict__", {}).get(part)
    return found if isinstance(found, type) and issubclass(found, Exception) else None


def _rebuild(saved: Object) -> Exception:
    """No `__init__` is called, so a subclass replaces the methods that would miss its attributes."""
    bases = [*filter(None, map(_loaded_class, saved.get("classes", []))), Exception]
    members: Object = {"__str__": Exception.__str__, "__repr__": Exception.__repr__, "__getattr__": Exception.__getattribute__}
    error = Exception(saved["message"])
    for start, base in enumerate(bases):
        with suppress(Exception):  # Some classes allow no subclass, or no instance without arguments.
            kind: Any = type(saved["name"], tuple(bases[start:]), {**members, "__module__": base.__module__})
            error = kind.__new__(kind)
            break
    for name, value in dict(saved["fields"], args=[saved["message"]]).items():
        with suppress(AttributeError):
            setattr(error, name, value)
    fix_fingerprint(error, saved.get("fingerprint", ""))
    return error
