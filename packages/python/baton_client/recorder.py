"""Runs the tasks of the stand-in under `app.testing()`: gives them to their handlers, and applies how each attempt ends."""

import asyncio
import functools
import itertools
import math
import sys
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import Future
from contextlib import closing
from contextvars import copy_context
from heapq import heappop, heappush
from typing import Any

from .errors import BatonError, invalid
from .internals import Internals
from .running.claim import Claim, Operation, to_claim
from .running.handler import Handler
from .sending.backend import ENDED
from .stand_in import DEFAULT_BACKOFF, DEFAULT_FAILURES_MAX, StandIn
from .transport.waiting import block
from .values import Object
from .workflows.job import Execution

_ROUNDS_MAX = 2000
_LEAST_DELAY = 0.001


def _asgiref() -> Any:
    """Django's queries must run in the thread of the test, whose transaction has its rows. Only asgiref leads them there."""
    return "django.db" in sys.modules and sys.modules.get("asgiref.sync")


def _runs_in_loop(handler: Handler, claim: Claim) -> bool:
    """The hooks for a dead task, whose claim has no token, are called outside of the event loop."""
    return handler.is_async and bool(claim.token)


class Recorder(StandIn):
    """`sent` has the calls that have made a task, and `published` has the events."""

    def __init__(self, app: Internals, strict: bool = False) -> None:
        super().__init__(app.sender.backend.cluster, strict)
        self._app = app
        self._replays_each_step = True

    def drain(self) -> None:
        """Runs the waiting tasks and those that they send, without delays, backoffs or sleeps.

        A postponed task waits for the next drain. So does a wait for a signal or message, which then reaches its timeout if it has one.
        """
        with closing(asyncio.Runner(loop_factory=asyncio.new_event_loop)) as loop:
            for handler, claim in (attempts := self._attempts()):
                if (is_async := _runs_in_loop(handler, claim)) and (asgiref := _asgiref()):
                    asgiref.async_to_sync(self._run_in_loop)(itertools.chain([(handler, claim)], attempts))
                    break
                running, context = self._run(handler, claim), copy_context()  # No variable of one task reaches the next.
                self._end(claim, loop.run(running, context=context) if is_async else context.run(lambda: block(running)))

    async def drain_async(self) -> None:
        await self._run_in_loop(self._attempts())

    async def _run_in_loop(self, attempts: Iterator[tuple[Handler, Claim]]) -> None:
        for handler, claim in attempts:
            running = self._run(handler, claim)
            if not _runs_in_loop(handler, claim):
                call: Callable[[], Any] = functools.partial(block, running)
                running = asgiref.sync_to_async(call)() if (asgiref := _asgiref()) else asyncio.to_thread(call)
            self._end(claim, await asyncio.create_task(running))

    async def _run(self, handler: Handler, claim: Claim) -> Object:
        """A claim without a token is the notice of a dead task, and has no ending."""
        execution = Execution(claim, self, self._app)
        execution.replays_each_step = self._replays_each_step
        if claim.token:
            return dict(await execution.run(handler))
        execution.tell_error(handler, execution.error_for(self._tasks[claim.task_id]["reason"]), None, is_last=True)
        return {}

    def _attempts(self) -> Iterator[tuple[Handler, Claim]]:
        for task in self._tasks.values():
            if task["status"] == "SCHEDULED" and "delay" in task["waitsFor"]:
                if "news" not in task["waitsFor"]:
                    task["status"] = "PENDING"
                elif not self._is_due(task):
                    self._start_timer(task)
        rounds = 0
        while rounds < _ROUNDS_MAX:
            is_idle = True
            for task in self._rules.round(self._may_run) if self._rules else list(filter(self._may_run, self._tasks.values())):
                goes_on = self._is_due(task)  # An earlier handler may have cancelled it.
                while goes_on:
                    is_idle = False
                    yield self._app.handlers[task["taskType"]], self._claim(task)
                    goes_on = task.pop("replays", False)
            while self._rules and self._rules.deaths:
                if handler := self._app.handlers.get((task := self._rules.deaths.popleft())["taskType"]):
                    is_idle = False  # A hook may send tasks.
                    checkpoint = self._workflows[task["taskId"]].read(0).decode() or task.get("checkpoint", "")
                    yield handler, to_claim(dict(task, token="", attempt=task.get("attempts", 0), checkpoint=checkpoint))
            if is_idle and not self._end_next_timer():
                return
            rounds += not is_idle
        raise invalid(f"the tasks still send new tasks or sleep after {_ROUNDS_MAX} rounds of drain()")

    def _claim(self, task: Object) -> Claim:
        stored = self._workflows[task["taskId"]]
        if "since" in (wait := task.pop("waitsFor", {})):  # The clock of a workflow at which drain() has stopped stands still.
            stored.skip(min(self._clock.now - wait["since"], wait["delay"]))
        task.update(status="RUNNING", token=next(self._numbers), attempts=task["attempt"])
        limit = task.get("maxAttempts") or task.get("maxTotalAttempts") or DEFAULT_FAILURES_MAX
        return to_claim(dict(task, attemptLimit=limit, checkpointPieces=len(stored.pieces)))

    def _start_timer(self, task: Object) -> None:
        task["waitsFor"]["since"] = self._clock.now
        heappush(self._clock.timers, (self._clock.now + task["waitsFor"]["delay"], int(task["taskId"]), task["token"]))

    def _end_next_timer(self) -> bool:
        if not self._clock.timers:
            return False
        end, number, token = heappop(self._clock.timers)
        if ((task := self._tasks[str(number)])["status"], task["token"]) == ("SCHEDULED", token):
            self._clock.now = max(self._clock.now, end)
            self._change(task, status="PENDING")
        return True

    def _may_run(self, task: Object) -> bool:
        return self._is_due(task) and task["taskType"] in self._app.handlers

    def _end(self, claim: Claim, ending: Object) -> None:
        task, operation = self._tasks[claim.task_id], ending.pop("op", None)
        stored = self._workflows[claim.task_id]
        if not operation or ((self._rules or stored.pieces) and task["status"] == "CANCELLED"):
            return
        if self._rules:
            ends = DEFAULT_BACKOFF | task
            backoff = min(ends["backoffMin"] * 2 ** task["failures"], ends["backoffMax"]) if operation == "fail" else 0
            self._rules.delay(task, backoff if ending.get("delay") is None or ending.keys() & {"signal", "news"} else ending["delay"])
        if operation == "release":
            self._release(task, ending)
        elif operation == "fail":
            self._fail(task, ending)
        elif stored.is_started_after(ending.pop("news", math.inf)):
            task["status"] = "PENDING"
        else:
            task.update(ending, status="RETURNED" if self._rules else "SUCCESS")  # The rules wait for its children.

    def _release(self, task: Object, ending: Object) -> None:
        wait = {name: ending[name] for name in ("delay", "signal", "children", "news") if ending.get(name) is not None}
        if "checkpoint" in ending:
            self._save(task, ending)
        elif "news" not in wait:
            self._discard_children(task)
        if wait.keys() <= {"delay"} and not wait.get("delay") and ending.get("keep") != 0:  # It has stopped only to be replayed.
            task.update(waitsFor=wait, status="PENDING", replays=True)
        elif wait.keys() <= {"delay"} and "checkpoint" in ending and ("keep" not in ending or wait.get("delay", 0) <= _LEAST_DELAY):
            task.update(waitsFor=wait, status="PENDING")
        else:
            task.update(waitsFor=wait, status="SCHEDULED")
            if wait.keys() >= {"news", "delay"} and not ending.get("pausesTest"):
                self._start_timer(task)

    def _fail(self, task: Object, ending: Object) -> None:
        self._discard_children(task)
        if ending.get("cancelled"):
            task.update(reason=ending.get("reason", ""), status="CANCELLED")
            return
        task.pop("fingerprint", None)
        task.update({"fingerprint": ending["fingerprint"]} if "fingerprint" in ending else {})
        task["failures"] += 1
        task["attempt"] += 1
        limit = min(filter(None, [task.get("maxAttempts"), task.get("maxTotalAttempts")]), default=DEFAULT_FAILURES_MAX)
        task.update(reason=ending["reason"], status="FAILED" if ending.get("dead") or task["failures"] >= limit else "PENDING")

    def _discard_children(self, task: Object) -> None:
        for child in self._index["parentToken", task["token"]]:
            self._change(child, status="CANCELLED", discarded=True)

    def _save(self, task: Object, operation: Mapping[str, Any]) -> None:
        self._workflows[task["taskId"]].save(task["token"], operation)
        task.pop("forced", None)
        if operation.get("step"):
            task["failures"] = 0
        for child in self._index["parent", task["taskId"]] if operation.get("cancelChildren") else ():
            if child["status"] not in ENDED:
                self._workflows[child["taskId"]].request_cancel()
                self._change(child)

    # What a job reports.

    def log(self, claim: Claim, text: str) -> None:
        self._tasks[claim.task_id]["logs"] += text.splitlines()
        self._output.setdefault(claim.task_id, []).append({"text": text, "attempt": claim.attempt})

    def progress(self, claim: Claim, operation: Operation) -> None:
        self._tasks[claim.task_id]["progress"] = {"percent": operation["percent"], "text": operation["text"]}

    def save(self, claim: Claim, operation: Operation) -> Future[int]:
        saved: Future[int] = Future()
        try:
            stored = self._workflow(claim.task_id, claim.token if "keep" in operation else "")
            self._save(self._tasks[claim.task_id], operation)
            saved.set_result(stored.news)
        except BatonError as error:
            saved.set_exception(error)
        return saved
