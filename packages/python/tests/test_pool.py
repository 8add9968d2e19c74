"""How many processes the pool starts and which task gets one, with a clock and processes that the test controls."""

import asyncio
from argparse import Namespace

import pytest

from baton_client.transport.settings import Settings
from baton_client.worker import pool, supervisor
from baton_client.worker.attempt import Attempt
from baton_client.worker.messages import HandlerInfo, Ready, Up
from baton_client.worker.process import Process

SLOTS, TICK = 32, 0.05
FLAGS = Namespace(concurrency=SLOTS, prefetch=0, grace=0, lease=None, threads=False, single_process=False, queue=[],
                  max_tasks_per_child=None, max_memory_per_child=None)


class Instant(Process):
    handlers = {"work": HandlerInfo("q", False, None)}

    def __init__(self):
        self.shared, self.tasks, self.unfinished = False, 0, 0

    def start(self, on_message):
        asyncio.get_running_loop().call_soon(on_message, self, Ready(self.handlers, {}, Settings(""), False))
        asyncio.get_running_loop().call_soon(on_message, self, Up(""))

    def begin(self, slots):
        pass


@pytest.mark.parametrize("busy_for, processes", [(TICK / 10, 1), (TICK / 2, SLOTS), (None, SLOTS)], ids=["idle", "busy", "stuck"])
def test_a_backlog_starts_more_processes_only_while_it_keeps_the_present_ones_busy(monkeypatch, busy_for, processes):
    made, clock = [], [0.0]
    monkeypatch.setattr(pool, "monotonic", lambda: clock[0])
    runners = pool.RunnerPool(FLAGS, lambda: made.append(Instant()) or made[-1], None, None)

    async def work_off_a_backlog():
        runners.replenish([])
        for _ in range(2 * SLOTS):
            await asyncio.sleep(0)
            clock[0] += TICK
            for process in list(iter(lambda: runners.take("work"), None)):
                if busy_for:
                    runners.give_back(process, busy_for)
            runners.replenish(["work"] * SLOTS)

    asyncio.run(work_off_a_backlog())
    assert len(made) == processes


def test_an_async_task_passes_one_that_lacks_a_process_without_waiting_for_a_tick(monkeypatch):
    class Recording(Instant):
        handlers = {"work": HandlerInfo("q", False, None), "work_async": HandlerInfo("q", True, None)}

        def run(self, task):
            started.append(task.handler)

    started = []
    monkeypatch.setattr(supervisor, "monotonic", lambda: 0)
    worker = supervisor.Supervisor(FLAGS, Recording)
    worker._handlers, worker._has_failure_hooks = Recording.handlers, False

    async def claim_both():
        worker._tend_processes()  # It starts the shared process, and no other one ever starts.
        await asyncio.sleep(0)
        for name in ("work", "work_async"):
            worker._on_claim(Attempt({"taskId": name, "token": name, "taskType": name}))

    asyncio.run(claim_both())
    assert started == ["work_async"]
