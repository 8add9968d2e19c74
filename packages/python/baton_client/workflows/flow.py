"""What the steps of an attempt share under both sets of rules: names, keys, guards, and the verdict that overrules the handler."""

import asyncio
import logging
import math
import sys
import threading
import traceback
from abc import ABC, abstractmethod
from collections.abc import Callable, Coroutine, Iterator, Sequence
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from typing import Any, NamedTuple, NoReturn

from ..endings import GiveUp, Suspended, decisive, summary_of, traceback_of
from ..errors import BatonError, ClaimLost, invalid
from ..running.claim import Operation
from ..running.context import Context
from ..running.masking import masked
from ..sending.call import Call, Parent
from ..sending.handler_sends import running_step
from ..transport.waiting import Waiter
from ..values import Duration, Object, check_name, encode, logger

EXCLUSIVE = "a task can use either steps, or job.save() and job.checkpoint, but not both"
_TEXT_MAX = 500
# Within a step's function, this is what was appended to the step's name: "", "#2" and so on.
step_suffix: ContextVar[str | None] = ContextVar("baton_step", default=None)


class Pause(NamedTuple):
    """The verdict that the attempt ends without a failure. `name` is the wait that suspends it, if there is one."""
    release: Operation
    name: str = ""


@contextmanager
def inside_step(name: str, suffix: str) -> Iterator[None]:
    outer_suffix, outer_name = step_suffix.set(suffix), running_step.set(name)
    try:
        yield
    finally:
        step_suffix.reset(outer_suffix)
        running_step.reset(outer_name)


def encode_for_step(name: str, value: object) -> bytes:
    """Another attempt would do the work again, and end in the same way."""
    try:
        return encode(value, f"the result of the step {name!r}")
    except BatonError as error:
        raise GiveUp(str(error)) from None


def unsaved(name: str, error: BatonError) -> Exception:
    return GiveUp(f"the step {name!r} cannot be saved: {error}") if error.code == "too_large" else error


def needs_async(name: str) -> GiveUp:
    return GiveUp(f"the step {name!r} has an async function, so it needs `await job.step_async()`")


def has_left_wait_for(error: BaseException | None) -> bool:
    return (error is not None and isinstance(error := decisive(error), Suspended)
            and any(frame.f_code is asyncio.wait_for.__code__ for frame, _ in traceback.walk_tb(error.__traceback__)))


def short_text(error: BaseException) -> str:
    return masked(summary_of(error))[:_TEXT_MAX]


def describe(error: BaseException, fingerprint: str) -> Object:
    """Other texts than the message, the code and the server's cause are left out, since they may hold a request with its secrets."""
    fields = dict(vars(error), errno=error.errno) if isinstance(error, OSError) else vars(error)
    kept: Object = {name: value for name, value in fields.items()
                    if value is None or isinstance(value, int) or (isinstance(value, float) and math.isfinite(value))}
    if isinstance(fields.get("code"), str):
        kept["code"] = fields["code"][:_TEXT_MAX]
    if isinstance(error, BatonError) and isinstance(error.cause, str):
        kept["cause"] = error.cause[:_TEXT_MAX]
    described: Object = {"name": type(error).__name__, "message": str(error)[:_TEXT_MAX], "fields": kept}
    return described | ({"fingerprint": fingerprint} if fingerprint else {})


def current_branch() -> object:
    with suppress(RuntimeError):
        return asyncio.current_task()
    return threading.current_thread()


class Flow(ABC):
    """Threads and coroutines may share it. The lock is never held while waiting."""

    def __init__(self, context: Context) -> None:
        self.context = context
        self.lock = threading.RLock()
        self.uses: dict[str, int] = {}  # How often the handler has used each name.
        self.verdict: BaseException | Pause | None = None  # The error that fails the attempt, or its pause. The first verdict stands.
        self.is_finished = False
        self.death: Operation | None = None  # How the attempt ends if a failure that has left the handler is final.
        self._branches: dict[str, object] = {}  # The thread or asyncio task that uses each name.
        self._outside_keys: set[str] = set()  # The keys that were made outside of steps since the last step of their name began.

    @abstractmethod
    def step(self, waiter: Waiter, name: str, function: Callable[..., Any]) -> Coroutine[Any, Any, Any]:
        """The step gets its number now, so that it does not matter when its coroutine starts."""

    @abstractmethod
    def sleep(self, waiter: Waiter, name: str, duration: Duration) -> Coroutine[Any, Any, None]: ...
    @abstractmethod
    def wait(self, waiter: Waiter, name: str, timeout: Duration | None) -> Coroutine[Any, Any, Any]: ...
    @abstractmethod
    def gather(self, waiter: Waiter, parent: Parent, name: str, calls: Sequence[Call[Any]]) -> Coroutine[Any, Any, list[Any]]: ...

    @abstractmethod
    async def finish(self, waiter: Waiter, failure: BaseException | None) -> Operation | None:
        """Call it after the handler. It returns the operation that ends the attempt, or raises, if that overrules the handler."""

    def reason_prefix(self, error: BaseException) -> str:
        """What to put before the reason of the handler's failure."""
        return ""

    @abstractmethod
    def _saved_kind(self, unique: str) -> str | None: ...
    @abstractmethod
    def _running_suffixes(self) -> Iterator[str]: ...

    def check_active(self) -> None:
        self.context.check_stop()
        if self.context.lost:
            self.stop(ClaimLost("this attempt no longer holds its task"))
        if self.verdict or self.is_finished:
            raise Suspended

    def decide(self, verdict: BaseException | Pause) -> None:
        with self.lock:
            self.verdict = self.verdict or verdict

    def stop(self, verdict: BaseException | Pause) -> NoReturn:
        self.decide(verdict)
        raise Suspended from None

    @contextmanager
    def fatal_errors(self) -> Iterator[None]:
        """An error in this block fails the attempt, whatever the handler catches."""
        try:
            yield
        except Suspended:
            raise
        except BaseException as error:
            self.stop(error)

    def log_step_failure(self, name: str, what: str, error: BaseException, level: int = logging.ERROR) -> None:
        self.context.log(masked(f"[baton: the step {name!r} {what}]\n" + traceback_of(error)))
        self.context.log_error(level, f"has a step {name!r} that {what}", short_text(error), error)

    def note_outside_key(self, name: str, has_context: bool) -> None:
        with self.lock:
            self._outside_keys.add(name)
            if not has_context and any(self._running_suffixes()):
                self._refuse_key(name)

    def _refuse_key(self, name: str) -> NoReturn:
        self.stop(GiveUp(f"job.key({name!r}) cannot tell the rounds of a repeated step apart: call it directly in the step's function"))

    def _name(self, name: str, kind: str) -> str:
        """Numbers a repeated name."""
        self.check_active()
        with self.lock, self.fatal_errors():
            if self.context.has_own_checkpoint:
                raise GiveUp(EXCLUSIVE)
            if step_suffix.get() is not None:
                raise GiveUp(f"the {kind} {name!r} is inside a step, which a replay skips: move it out of the step's function")
            unique = check_name(name)
            while unique in self.uses:
                self.uses[name] += 1
                unique = f"{name}#{self.uses[name]}"
            self.uses[unique] = 1
            if (saved := self._saved_kind(unique)) not in (None, kind):
                raise GiveUp(f"{unique!r} was saved as a {saved}, and is now a {kind}: give it another name")
        return unique

    def _name_step(self, name: str, function: object) -> str:
        if not callable(function):
            raise invalid(f"the step {name!r} needs a function, such as `lambda: pay(order)`")
        with self.lock:
            self._check_in_time(name)
            unique = self._name(name, "step")
            self._check_branch(name, "step", "put an id into the name, or call job.spawn() inside such a step")
            if unique != name and name in self._outside_keys:
                self._refuse_key(name)
            self._outside_keys.discard(name)
        return unique

    def _check_branch(self, name: str, kind: str, advice: str) -> None:
        if self._branches.setdefault(name, current_branch()) is not current_branch():
            self.stop(GiveUp(f"parallel branches repeat the {kind} {name!r}, so a replay could swap their results: {advice}"))

    def _check_in_time(self, name: str) -> None:
        if isinstance(self.verdict, Pause) and self.verdict.name and not isinstance(sys.exception(), Suspended):  # `finally` is not late.
            logger.warning("task %s: the step %r was reached after the task began to wait for %r, and cannot run until that is over",
                           self.context.claim.task_id, name, self.verdict.name)
        self.check_active()
