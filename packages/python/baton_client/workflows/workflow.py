"""One attempt at an `app.workflow`, as its handler sees it. Whatever the handler sees was saved first, and every replay sees the same."""

from __future__ import annotations

import asyncio
import logging
import sys
from collections.abc import Callable, Coroutine, Iterator, Mapping, Sequence
from typing import Any, NamedTuple, NoReturn

from ..endings import GiveUp, Suspended, decisive
from ..errors import BatonError, CancelRequested, StepFailed, WaitTimedOut, invalid
from ..running.claim import Operation
from ..running.context import Context
from ..running.fingerprints import fix_fingerprint, with_fingerprint
from ..running.masking import masked
from ..sending.call import Call, Parent
from ..sending.handler_sends import handler_sends
from ..transport.waiting import BLOCKING, Waiter
from ..values import MIB, Duration, Object, check_name, digest_of, encode, seconds_left
from .agenda import Agenda
from .calls import Caller, GatherCall, OpenCall, StepCall, WaitCall
from .children import child_failed, postponed
from .driver import Driver
from .flow import Flow, Pause, current_branch, has_left_wait_for, short_text
from .history import Entry
from .inbox import Arrival, Inbox
from .step_run import StepRun
from .store import Store, read_pieces
from .waits import Waits, no_effect

_MISFIT_DELAY = 30  # Until a deployment or an upgrade.
_LATER_MAX = 10
_RESTART = Pause({"op": "release"})


class Winner(NamedTuple):
    """The step that has won a `job.race()`, and its result."""
    name: str
    value: Any


def key_of(context: Context, name: str) -> str:
    return digest_of([context.claim.uid, str(context.restarts), name])


def misfit(context: Context, why: str) -> Exception:
    context.log_error(logging.WARNING, f"is postponed by {_MISFIT_DELAY} s, because {why}")
    return postponed(context, why, _MISFIT_DELAY)


class Workflow(Flow):
    @staticmethod
    async def load(waiter: Waiter, context: Context) -> Workflow:
        """Reads the saved steps, and forgets the failures that a redrive is to repeat."""
        claim, inbox = context.claim, Inbox(context)
        if not claim.uid:
            raise misfit(context, "app.workflow needs feature level 8: upgrade the cluster, and raise its level")
        if claim.checkpoint or claim.checkpoint_base64:
            raise misfit(context, "its checkpoint was saved by an app.task, and this worker has an app.workflow of that name: "
                                  "keep the app.task until its tasks have ended, and give the workflow another name")
        try:
            await inbox.read(waiter)
            store = Store(context, inbox, await read_pieces(waiter, context, inbox))
        except BatonError as error:
            if error.code == "unsupported_version":
                raise misfit(context, str(error)) from None
            raise postponed(context, f"its saved steps cannot be read: {error}") if error.retryable else error from None
        context.enter_run(store.run, store.arguments)
        await store.save(waiter, [{"name": name, "is": "reset"} for name, fatal in store.history.fatal.items()
                                  if inbox.answer["redrives"] > fatal["redrives"] and (inbox.answer["forced"] or not fatal["later"])])
        return Workflow(context, inbox, store)

    def __init__(self, context: Context, inbox: Inbox, store: Store) -> None:
        super().__init__(context)
        self._inbox, self._store, self._entries = inbox, store, store.history.entries
        self._agenda = Agenda(store.history)
        self._waits = Waits(context, inbox, store, self._agenda)
        self._driver = Driver(self, inbox, store, self._agenda, self._waits)
        self.arguments = store.arguments  # Those of the last restart.
        self.has_saved = bool(self._entries)
        self._raised: dict[str, BaseException] = {}  # The failures that the handler has seen.
        self._seen = [0, 0]  # At the last set_state(): the position of the last outcome, and the number of calls since it.
        self._own_branch = current_branch()
        if sends := handler_sends.get():
            sends.check = self._check_send

    def _check_send(self) -> None:
        """A `finally` block may still send, and so may the code that ends the attempt, with its hooks."""
        is_unwinding = not isinstance(sys.exception(), Exception | None)
        is_ending = self.is_finished and (self.context.is_telling or current_branch() is self._own_branch)
        if self.verdict and not (is_unwinding or is_ending):
            _silence(current_branch())
            raise Suspended

    def step(self, waiter: Waiter, name: str, function: Callable[..., Any], options: Object | None = None) -> Coroutine[Any, Any, Any]:
        return self._ask(waiter, [self._step_call(name, function, options or {})], lambda _, entry: _outcome(entry)["value"])

    def race(self, waiter: Waiter, functions: Mapping[str, Callable[..., Any]], options: Object) -> Coroutine[Any, Any, Any]:
        if not isinstance(functions, Mapping) or not functions:
            raise invalid('job.race() needs the names and functions of its steps, such as {"a": ask_a, "b": ask_b}')
        names = {self._step_call(name, function, options): name for name, function in functions.items()}
        return self._ask(waiter, list(names), lambda call, entry: Winner(names[call], _outcome(entry)["value"]))

    def _step_call(self, name: str, function: Callable[..., Any], options: Object) -> StepCall:
        unique = self._name_step(name, function)
        defaults = {option: self._inbox.answer[option] for option in ("attempts", "backoffMin", "backoffMax")}
        return StepCall(unique, "step", function, unique.removeprefix(name), key_of(self.context, unique), defaults | options)

    def sleep(self, waiter: Waiter, name: str, duration: Duration) -> Coroutine[Any, Any, None]:
        return self._wait(waiter, name, "sleep", seconds_left(duration), lambda arrival: None)

    def wait(self, waiter: Waiter, name: str, timeout: Duration | None) -> Coroutine[Any, Any, Any]:
        return self._wait(waiter, name, "wait", timeout, lambda arrival: arrival.value, signals=[name])

    def receive(self, waiter: Waiter, name: str, timeout: Duration | None) -> Coroutine[Any, Any, Any]:
        return self._wait(waiter, name, "receive", timeout, lambda arrival: arrival.value, messages=[name])

    def wait_any(self, waiter: Waiter, name: str, signals: Sequence[str], messages: Sequence[str],
                 timeout: Duration | None) -> Coroutine[Any, Any, Any]:
        if isinstance(signals, str) or isinstance(messages, str) or not (signals or messages or timeout is not None):
            raise invalid(f"the wait {name!r} needs a list of signals, a list of messages or a timeout")
        return self._wait(waiter, name, "any", timeout, lambda arrival: arrival, [*map(check_name, signals)], [*map(check_name, messages)])

    def _wait(self, waiter: Waiter, name: str, kind: str, timeout: Duration | None, read: Callable[[Arrival], Any],
              signals: Sequence[str] = (), messages: Sequence[str] = ()) -> Coroutine[Any, Any, Any]:
        delay = None if timeout is None else seconds_left(timeout)
        if messages and waiter is BLOCKING:  # Coroutines reach their calls in the same order in every replay, and threads do not.
            self._check_branch(name, "wait", "receive the messages in one thread")
        return self._ask(waiter, [WaitCall(self._name(name, kind), kind, delay, signals, messages)], lambda _, entry: read(_arrival(entry)))

    def gather(self, waiter: Waiter, parent: Parent, name: str, calls: Sequence[Call[Any]]) -> Coroutine[Any, Any, list[Any]]:
        if waiter is BLOCKING:
            self._check_branch(name, "gather", "put an id into the name")
        return self._ask(waiter, [GatherCall(self._name(name, "gather"), "gather", parent, calls)], lambda _, entry: entry.gather["value"])

    def set_state(self, value: object) -> None:
        encoded = encode(value, "the state", MIB)
        with self.lock:
            self.check_active()
            position = self._agenda.seen_position
            self._seen = [position, self._seen[1] + 1 if position == self._seen[0] else 1]
            self._store.set_state(encoded, self._seen)

    def restart(self, arguments: Object) -> NoReturn:
        with self.lock:
            self.check_active()
            self.arguments = arguments
            self.stop(_RESTART)

    def decide(self, verdict: BaseException | Pause) -> None:
        super().decide(verdict)
        self._driver.wake()

    def _ask(self, waiter: Waiter, calls: Sequence[OpenCall], read: Callable[[Any, Entry], Any]) -> Coroutine[Any, Any, Any]:
        with self.lock:
            self._agenda.add(caller := Caller(waiter, calls, self._agenda.deliveries))
        return self._await(caller, read)

    async def _await(self, caller: Caller, read: Callable[[Any, Entry], Any]) -> Any:
        caller.arrive()
        try:
            self._driver.enter(caller)
            while isinstance(call := await caller.listen(), StepRun):
                await call.run()
            if not isinstance(call, OpenCall):
                self.check_active()
                raise Suspended
        except BaseException as error:
            self._driver.leave(caller)
            if isinstance(error, Suspended):
                _silence(caller.task)
            raise
        entry = self._entries[call.name]
        if _outcome(entry)["is"] == "cancelled":
            raise CancelRequested(f"the workflow was asked to cancel, at {call.name!r}", step=call.name)
        if _outcome(entry)["is"] == "failed":
            raise self._raised.setdefault(call.name, _failure_of(call.name, entry))
        return read(call, entry)

    def _saved_kind(self, unique: str) -> str | None:
        return self._entries[unique].kind if unique in self._entries else None

    def _running_suffixes(self) -> Iterator[str]:
        return (run.call.suffix for run in self._driver.runs.values())

    async def finish(self, waiter: Waiter, failure: BaseException | None) -> Operation | None:
        causes = _causes_of(failure)
        if failure is None:
            await self._let_last_steps_begin(waiter)
        with self.lock:
            if failure is None and (refusal := self._agenda.refusal_of_return()):
                self.decide(GiveUp(refusal))
            elif self._agenda.unfair_race and any(isinstance(each, (TimeoutError, asyncio.CancelledError)) for each in causes):
                self.decide(GiveUp(self._agenda.unfair_race))
            self.is_finished = True
        if stopped := self._driver.stop():
            await waiter.result(stopped)
        if self.context.stopped:
            return None
        if isinstance(self.verdict, BaseException):
            raise self.verdict
        if self.verdict:
            return await self._pause(waiter, self.verdict, failure)
        if fatal := [name for name, raised in self._raised.items() if any(raised is each for each in causes)]:
            await self._die(waiter, fatal, decisive(causes[0]))
            return None
        if failure is None:
            self._warn_of_skipped_calls()
        if failure is None and not self._agenda.has_seen_cancel and self._must_start_again():
            return await self._restart(waiter)
        await self._store.save(waiter, [])
        if self._agenda.has_seen_cancel and (failure is None or isinstance(decisive(failure), CancelRequested)):
            self._warn_of_unread_messages()
            return {"op": "fail", "cancelled": True, "reason": "it was asked to cancel"}
        return None

    async def _let_last_steps_begin(self, waiter: Waiter) -> None:
        """A step in an asyncio task that the handler has made just before its return still gets one attempt."""
        await waiter.sleep(0)
        with self.lock:
            names = self._agenda.unbegun_last_steps()
        while not (self.verdict or self.context.lost) and any(map(self._driver.has_yet_to_start, names)):
            await waiter.sleep(0.001)

    def completed(self, completion: Operation) -> Operation:
        """The cluster turns it down if a message that would have started the workflow has come since."""
        self._warn_of_unread_messages()
        completion["news"] = self._inbox.news
        return completion

    async def _pause(self, waiter: Waiter, pause: Pause, failure: BaseException | None) -> Operation:
        if pause is _RESTART:
            self._warn_of_skipped_calls()
            return await self._restart(waiter)
        release = pause.release.copy()
        if not pause.name:
            await self._store.save(waiter, [])
            return release
        if has_left_wait_for(failure):
            raise no_effect(pause.name)
        if self._driver.lacks_memory:
            release["memoryFull"] = True
        return await self._waits.complete_suspension(waiter, release)

    def _must_start_again(self) -> bool:
        """A message that starts the workflow must not be lost to its end. One that a whole run has ignored would restart it for ever."""
        numbers = [message["number"] for message in self._inbox.unread() if message.get("starts")]
        has_received = any(entry.outcome and _arrival(entry).kind == "message" for entry in self._entries.values() if numbers)
        return has_received or max(numbers, default=0) > self._store.first_news

    async def _restart(self, waiter: Waiter) -> Operation:
        try:
            task = await self.context.sender.backend.outcome(waiter, self.context.claim.task_id)
        except BatonError as error:
            raise postponed(self.context, f"its children cannot be read: {error}") if error.retryable else error from None
        if task.get("childrenOpen"):
            return await self._store.add_to(waiter, [], {"op": "release", "children": True, "news": self._inbox.news, "wait": "restart"})
        return self._store.restart(self.arguments)

    async def _die(self, waiter: Waiter, fatal: list[str], outermost: BaseException) -> None:
        """A redrive also repeats the failures beside these, or else each of them would need a redrive of its own."""
        agenda, redrives = self._agenda, self._inbox.answer["redrives"]
        setbacks = set(map(agenda.first_setback, fatal))
        failed = [name for name, entry in self._entries.items() if _outcome(entry).get("is") == "failed" and name in agenda.called_at]
        later = {name: list(agenda.begun_after(name))[::-1][:_LATER_MAX] for name in failed
                 if agenda.first_setback(name) in setbacks or not any(agenda.begun_after(name))}
        reason = str(self._raised[fatal[-1]])
        if outermost not in self._raised.values():
            reason += f". The handler then raised {short_text(outermost)}"
        if redrives and later[fatal[-1]]:
            reason += (f". A redrive does not repeat it, because {', '.join(map(repr, later[fatal[-1]]))} began after that failure. "
                       "To repeat it anyway, use `baton dead redrive --force`")
        await self._store.save(waiter, [{"name": name, "is": "fatal", "redrives": redrives, "later": later[name]} for name in later])
        self.death = with_fingerprint({"op": "fail", "reason": masked(reason)[:4096], "dead": True}, self._raised[fatal[-1]],
                                      self.context.module)

    def _warn_of_skipped_calls(self) -> None:
        """A timer, the clock or a query can make a replay take another branch. So can new code or a redrive, which is no mistake."""
        skipped = next((name for name in self._entries if name not in self._agenda.called_at), None)
        is_dropped_by_pool = self._driver.has_other_threads and (self._agenda.has_seen_failure or self._agenda.has_seen_cancel)
        if skipped and not (self._inbox.answer["redrives"] or is_dropped_by_pool):
            self._warn(f"ends without having replayed {skipped!r}. Unless its code has changed, a replay has taken another branch: "
                       "put what decides a branch into a step, and limit a call by its timeout=")

    def _warn_of_unread_messages(self) -> None:
        if unread := [message["name"] for message in self._inbox.unread()]:
            self._warn(f"ends with {len(unread)} unread messages: {', '.join(map(repr, dict.fromkeys(unread)))}")

    def _warn(self, warning: str) -> None:
        self.context.log(f"[baton: the workflow {warning}]")
        self.context.log_error(logging.WARNING, warning)


def _silence(branch: object) -> None:
    """asyncio would log the Suspended of each task that nobody awaits any more."""
    if isinstance(branch, asyncio.Task):
        branch.add_done_callback(lambda task: task.cancelled() or isinstance(task.exception(), Suspended))


def _outcome(entry: Entry) -> Object:
    return entry.outcome or {}


def _arrival(entry: Entry) -> Arrival:
    source = _outcome(entry).get("from", {})
    return Arrival(source.get("kind", "timeout"), source.get("name"), _outcome(entry).get("value"))


def _failure_of(name: str, entry: Entry) -> BatonError:
    if entry.kind == "gather":
        return child_failed(entry.gather)
    if entry.kind != "step":
        return WaitTimedOut(f"the wait {name!r} has timed out: {_outcome(entry)['error']}", step=name)
    raised = _outcome(entry)["raised"]
    error = StepFailed(f"the step {name!r} has failed in attempt {entry.failures}: {raised['name']}: {raised['message']}", step=name,
                       attempts=entry.failures, error_name=raised["name"], fields=raised["fields"])
    error.message, error.code = raised["message"], raised["fields"].get("code", error.code)
    fix_fingerprint(error, raised.get("fingerprint", ""))
    return error


def _causes_of(failure: BaseException | None) -> list[BaseException]:
    """Returns the error and all that it wraps. A cancel during the handling of a failure does not wrap that failure."""
    errors = [] if failure is None else [failure]
    for error in errors:
        inner = [error.__cause__, error.__context__, *(error.exceptions if isinstance(error, BaseExceptionGroup) else [])]
        if not isinstance(error, CancelRequested):
            errors += {id(each): each for each in inner if each is not None and not any(each is known for known in errors)}.values()
    return errors
