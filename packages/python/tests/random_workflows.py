"""Random workflows, and a stand-in that kills their worker at a chosen request and checks what they see.

A step gives another result or error each time it runs, and takes a random time. So only the saved steps can make two replays agree.
"""

import asyncio
import itertools
import json
import random
import threading
import time
from collections import Counter
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import suppress

from baton_client import App, BatonError, CancelRequested, ChildFailed, ClaimLost, GiveUp, Recorder, StepFailed, WaitTimedOut, current_job
from baton_client.running.context import running_context
from baton_client.transport.waiting import block
from baton_client.values import journal

STYLES = ("plain", "threads", "asyncio")
ERRORS = (StepFailed, ChildFailed, WaitTimedOut, CancelRequested)


class Plan:
    """A workflow as a tree of tuples, and what the outside world sends to it. Each parallel branch has messages of its own name."""

    def __init__(self, seed, style, size):
        self._random, self._style, self._left = random.Random(f"{seed} {style}"), style, size
        self._numbers = itertools.count()
        self.events = []
        self.tree = []
        while self._left > 0:
            nodes = self._block("main", 0)  # Most errors are caught, so that most workflows reach their last nodes.
            self.tree += [("try", nodes, [], False)] if self._random.random() < 0.85 else nodes
        self.rounds = self._random.choice([1, 1, 2])  # It restarts between them.
        self.events = self.events * self.rounds + [("cancel", "")] * (self._random.random() < 0.4)
        self._random.shuffle(self.events)
        self.times = sorted(self._random.randrange(5 * size) for _ in self.events)  # The request before which each event comes.
        self.replays_each_step = self._random.random() < 0.3

    def _name(self, kind):
        return f"{kind}{next(self._numbers)}"

    def _block(self, branch, depth):
        return [self._node(branch, depth) for _ in range(self._random.randint(1, 2))]

    def _node(self, branch, depth):
        kinds = ["try"] * 3 + ["if", "loop", "race"] + ["gather", "state"] * (branch == "main")
        kinds += {"plain": [], "threads": ["parallel"] * 3, "asyncio": ["parallel", "group", "first", "first"] * 2}[self._style]
        if depth > 2 or self._left <= 0 or self._random.random() < 0.3 + 0.15 * depth:
            return self._leaf(branch)
        self._left -= 1
        match kind := self._random.choice(kinds):
            case "try":
                return kind, self._block(branch, depth + 1), self._block(branch, depth + 1), self._random.random() < 0.2
            case "if":
                return kind, self._block(branch, depth + 1), self._block(branch, depth + 1)
            case "loop":
                return kind, self._leaf(branch, times=2)
            case "race":
                return kind, [self._name("racer") for _ in range(self._random.randint(2, 3))]
            case "parallel" | "group":
                return kind, [(name, self._block(name, depth + 1)) for name in (self._name("branch"), self._name("branch"))]
            case "first":
                return kind, [self._block(self._name("branch"), depth + 2) for _ in range(self._random.randint(2, 3))]
        return kind, self._name(kind)

    def _leaf(self, branch, times=1):
        self._left -= 1
        name = self._name(kind := self._random.choice(["step"] * 5 + ["sleep", "wait", "receive", "receive", "any"]))
        if kind in ("wait", "any") and self._random.random() < 0.6:
            self.events.append(("signal", name))
        if kind in ("receive", "any"):
            self.events += [("message", branch)] * self._random.choice([0, times, times, times + 1])
        return kind, name, branch, self._random.choice([0, 0, 0.5, 0.8])


class Replay:
    """One attempt of the handler. Without asyncio, its coroutines never wait, and `block` runs them."""

    def __init__(self, trial, round):
        self._trial, self._round, self._job, self._is_async = trial, round, current_job(), trial.style == "asyncio"
        self._seen = {}

    def see(self, thread, *what):
        """Threads run at their own pace, so each has its own list. The coroutines of one loop must even agree on their order."""
        (seen := self._seen.setdefault(thread, [])).append(what)
        self._trial.compare((self._round, thread), len(seen) - 1, what)

    async def _call(self, method, *arguments, **options):
        if self._is_async:
            return await getattr(self._job, f"{method}_async")(*arguments, **options)
        return getattr(self._job, method)(*arguments, **options)

    def _function(self, name, risk):
        def plain(step):
            pause, outcome = self._trial.run_step(self._job, (self._round, name), step.key, risk)
            time.sleep(pause)
            return outcome()

        async def awaited(step):
            pause, outcome = self._trial.run_step(self._job, (self._round, name), step.key, risk)
            await asyncio.sleep(pause)
            return outcome()
        return awaited if self._is_async else plain

    async def handle(self):
        try:
            await self._block(self._trial.plan.tree, "main")
        except ERRORS as error:
            self._end(type(error).__name__)
            raise
        self._end("returned")
        if self._round + 1 < self._trial.plan.rounds:
            self._job.restart(round=self._round + 1)

    def _end(self, ending):
        self.see("main", ending)
        self._trial.endings[self._round] = ending

    async def _block(self, nodes, thread):
        for node in nodes:
            await self._node(node, thread)

    async def _node(self, node, thread):
        match node:
            case "try", body, recovery, raises_again:
                try:
                    await self._block(body, thread)
                except ERRORS as error:
                    self.see(thread, "caught", type(error).__name__, str(error))
                    await self._block(recovery, thread)
                    if raises_again:
                        raise
            case "if", one, other:
                await self._block(one if sum(json.dumps(self._seen.get(thread, [])[-1:]).encode()) % 2 else other, thread)
            case "loop", leaf:
                await self._block([leaf] * 2, thread)
            case "race", names:
                self.see(thread, "race", *await self._call("race", {name: self._function(name, 0.3) for name in names}, attempts=2))
            case "gather", name:
                self.see(thread, name, await self._call("gather", name, [self._trial.child.call(), self._trial.child.call()]))
            case "state", _:
                self._job.set_state([self._round, len(self._seen.get(thread, ()))])
            case "parallel", branches if self._is_async:
                await asyncio.gather(*(self._block(nodes, thread) for _, nodes in branches))
            case "parallel", branches:
                with ThreadPoolExecutor() as pool:
                    futures = [pool.submit(lambda name, nodes: block(self._block(nodes, name)), *branch) for branch in branches]
                for future in futures:
                    future.result()
            case "group", branches:
                try:
                    async with asyncio.TaskGroup() as group:
                        for _, nodes in branches:
                            group.create_task(self._block(nodes, thread))
                except ExceptionGroup as errors:
                    raise errors.exceptions[0]
            case "first", blocks:
                await self._first([asyncio.create_task(self._block(nodes, thread)) for nodes in blocks], thread)
            case kind, name, branch, risk:
                self.see(thread, name, await self._leaf(kind, name, branch, risk))

    async def _first(self, racers, thread):
        try:
            done, _ = await asyncio.wait(racers, return_when=asyncio.FIRST_COMPLETED)
        finally:
            for racer in racers:
                racer.cancel()
        if all(isinstance(racer.exception(), Exception | None) for racer in done):  # Otherwise the task is suspending.
            self.see(thread, "first", [racer in done for racer in racers])
        for racer in filter(done.__contains__, racers):
            racer.result()

    async def _leaf(self, kind, name, branch, risk):
        match kind:
            case "step":
                return await self._call("step", name, self._function(name, risk), attempts=2, backoff="1m")
            case "sleep":
                return await self._call("sleep", name, "1h")
            case "wait":
                return await self._call("wait", name, timeout="2h")
            case "receive":
                return await self._call("receive", branch, timeout="3h")
        return list(await self._call("wait_any", name, signals=[name], messages=[branch], timeout="30m"))


class Trial(Recorder):
    """Runs a plan once. The worker dies at its request number `kill_at`, which the cluster has applied if `is_applied`."""

    def __init__(self, plan, style, seed, kill_at=None, is_applied=False):
        super().__init__((app := App()).internals)
        self.plan, self.style, self.requests, self.faults, self.endings = plan, style, 0, [], {}
        self._replays_each_step, self._kill = plan.replays_each_step, (kill_at, is_applied)
        self._random, self._counter, self._lock = random.Random(seed), itertools.count(), threading.RLock()
        self._events, self._sent_messages = list(zip(plan.times, plan.events)), []
        self._killed, self._seen, self._state = set(), {}, []
        self._step_of_key, self._key_of_outcome, self._finished_keys = {}, {}, set()

        async def awaited(round):
            return await Replay(self, round).handle()

        self.child = app.task(name="child", attempts=1)(lambda: self._outcome("", 0.15)())
        self._flow = app.workflow(name="flow")(awaited if style == "asyncio" else lambda round: block(Replay(self, round).handle()))

    def run(self):
        """Returns what has gone wrong."""
        with self._app.sender.using(self):
            self._flow_run = run = self._flow.send(0)
            for _ in range(200):
                self.drain()
                if run.status() != "SCHEDULED":
                    break
                if self._events and self._random.random() < 0.7:
                    self._happen()
            self._check_ending(run.info())
        return self.faults

    def compare(self, place, index, what):
        with self._lock:
            if index == len(seen := self._seen.setdefault(place, [])):
                seen.append(what)
            elif seen[index] != what:
                self.faults.append(f"{place} has seen {what} after {seen[:index]}, where an earlier attempt saw {seen[index]}")

    def run_step(self, job, name, key, risk):
        """Returns how long the step takes, and the function that ends it."""
        with self._lock:
            if key in self._finished_keys and job.token not in self._killed:
                self.faults.append(f"the finished step {name} has run again")
            if self._step_of_key.setdefault(key, name) != name:
                self.faults.append(f"the steps {name} and {self._step_of_key[key]} have one key")
            return self._random.choice([0, 0, 0.0005, 0.001]), self._outcome(key, risk)

    def _outcome(self, key, risk):
        self._key_of_outcome[text := f"outcome {next(self._counter)}"] = key
        error = self._random.choice([ValueError, ValueError, GiveUp]) if self._random.random() < risk else None

        def end():
            if error:
                raise error(text)
            return text
        return end

    def _happen(self):
        kind, name = self._events.pop(0)[1]
        with suppress(BatonError):  # The workflow has ended.
            if kind == "cancel":
                self._flow_run.request_cancel()
            elif kind == "signal":
                self._flow_run.signal(name, f"signal {next(self._counter)}")
            else:
                self._flow_run.message(name, value := f"message {next(self._counter)}")
                self._sent_messages.append(value)

    def _check_ending(self, task):
        status, ending = task["status"], self.endings.get(max(self.endings, default=0))
        if ending == "returned":  # A cancel that an abandoned branch has got is not among what the handler has noted.
            is_right = status == "CANCELLED" or (status == "SUCCESS" and "CancelRequested" not in str(self._seen))
        else:
            is_right = ending and status == ("CANCELLED" if ending == "CancelRequested" else "FAILED")
        if not is_right or task["failures"] > (status == "FAILED") or (status == "SUCCESS" and len(self.endings) != self.plan.rounds):
            self.faults.append(f"the task is {status} after {self.endings}: {task.get('reason')}")
        unread = [message["value"] for message in self._workflows[task["taskId"]].show(has_ended=False)["messages"]]
        values = [what[1][2] if isinstance(what[1], list) and len(what[1]) == 3 else what[1]
                  for seen in self._seen.values() for what in seen if what[0].startswith(("receive", "any"))]
        taken = [value for value in values if str(value).startswith("message")]
        if Counter(taken + unread) != Counter(self._sent_messages):
            self.faults.append(f"of the messages {self._sent_messages}, the handler has seen {taken}, and {unread} are unread")

    # The worker's requests.

    def _request(self, token, apply):
        """The requests of children, and those that the stand-in makes of itself, do not count."""
        with self._lock:
            if token in self._killed:
                raise ClaimLost("the worker is dead")
            if ((task := self._tasks[self._flow_run.id])["status"], task.get("token")) != ("RUNNING", token):
                return apply()
            while self._events and self._events[0][0] <= self.requests:
                self._happen()
            self.requests += 1
            if self.requests - 1 != self._kill[0]:
                return apply()
            if self._kill[1]:
                apply()
            self._killed.add(token)
            if task["status"] == "RUNNING":
                self._discard_children(task)
                task["status"] = "PENDING"
            raise ClaimLost("the worker is dead")

    def _save(self, task, operation):
        super()._save(task, operation)
        for record in journal.parse(b"".join(self._workflows[task["taskId"]].pieces)).records:
            if record["is"] in ("done", "failed"):
                self._finished_keys.add(self._key_of_outcome.get(str(record.get("raised", {}).get("message", record.get("value")))))
        if (state := self._flow_run.state() or []) < self._state:
            self.faults.append(f"the state has gone back from {self._state} to {state}")
        self._state = state

    def save(self, claim, operation):
        try:
            return self._request(claim.token, lambda: Recorder.save(self, claim, operation))
        except ClaimLost as error:
            (lost := Future()).set_exception(error)
            return lost

    def _end(self, claim, ending):
        with suppress(ClaimLost):
            self._request(claim.token, lambda: Recorder._end(self, claim, ending))

    async def workflow(self, waiter, task_id, token=""):
        return self._request(token, lambda: block(Recorder.workflow(self, waiter, task_id, token)))

    async def checkpoint_from(self, waiter, task_id, offset, token=""):
        return self._request(token, lambda: block(Recorder.checkpoint_from(self, waiter, task_id, offset, token)))

    async def send(self, waiter, calls):
        if not (context := running_context.get()):
            return await super().send(waiter, calls)
        return self._request(context.claim.token, lambda: block(Recorder.send(self, waiter, calls)))
