"""How a worker keeps, gives back and refuses claims."""
import contextlib
import os
import re
import signal
from datetime import datetime, timedelta, timezone
from pathlib import Path

import pytest

from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.packages.holding_proxy import CLAIM
from tests.integration.packages.shops import LEASE, Shop, assert_fields, raises


def test_a_handler_that_blocks_for_three_leases_keeps_its_claim(shop: Shop):
    ids = []
    for task, threads in [("block", False)] + [("block", True), ("block_async", False)] * (shop.language == "python"):
        shop.worker(concurrency=1, lease=LEASE, threads=threads)
        ids.append(shop.sender.send(task, {"seconds": 3 * LEASE}, max_expiries=1))
        shop.await_notes(len(ids))
    for task in ids:
        assert shop.sender.result(task) >= 3 * LEASE - 0.1
    shop.check_done(ids)


def test_sigterm_finishes_what_runs_and_takes_nothing_new(shop: Shop):
    worker = shop.worker(concurrency=2)
    shop.sender.send_many(5, "gated")
    shop.await_notes(2)
    shop.await_queue(claimed=2, ready=3)
    said = worker.said()
    worker.process.terminate()
    await_condition(lambda: worker.said() != said, PATIENCE, "the worker says that it drains")
    shop.open_gate()
    worker.await_exit(0)
    assert_fields(shop.get(f"/queues/{shop.queue}"), done=2, ready=3, claimed=0, failedAttempts=0)
    assert len(shop.notes()) == 2


@pytest.mark.slow
@pytest.mark.parametrize("stop", (signal.SIGTERM, signal.SIGINT))
def test_what_outlasts_the_drain_is_given_back(shop: Shop, stop: int):
    worker = shop.worker(drain=1, lease=600)
    task = shop.sender.send("gated", {"value": 1})
    shop.await_notes(1)
    worker.expect_exit(0)
    os.killpg(worker.process.pid, stop)  # A terminal and systemd signal the handlers' processes too.
    worker.await_exit(0, 15)
    assert_fields(shop.get(f"/queues/{shop.queue}"), ready=1, failedAttempts=0, timedOutAttempts=0)
    shop.open_gate()
    shop.worker()
    shop.check_done([task], starts=2)


@pytest.mark.slow
def test_workers_that_stop_under_load_leave_no_claim_behind(shop: Shop):
    ids = []
    for _ in range(3):
        worker = shop.worker(concurrency=4, lease=600)
        started = len(shop.notes())
        shop.sender.begin("send_each", 150)
        shop.await_notes(started + 10)
        assert worker.terminate() == 0
        assert_fields(shop.get(f"/queues/{shop.queue}"), claimed=0)
        ids += shop.sender.answer()
    shop.worker()
    shop.check_done(ids)


@pytest.mark.slow
def test_an_unknown_type_waits_for_a_newer_worker_but_only_for_a_day(shop: Shop):
    def ago(**age: int) -> str:
        return f"{datetime.now(timezone.utc) - timedelta(**age):%Y-%m-%dT%H:%M:%S}"

    def due_for(**age: int) -> str:
        """Sends a task whose claim shows the worker an earlier time of creation."""
        proxy.edit_answer = lambda answer: re.sub(rb'(?<="createdAt":").{19}', ago(**age).encode(), answer)
        return shop.sender.send("newer", attempts=1)

    old = shop.worker(BATON_URL=(proxy := shop.proxy()).url)
    assert 60 < shop.await_task(due_for(minutes=20), state="delayed")["readyIn"] < 180
    assert_fields(shop.get(f"/queues/{shop.queue}"), failedAttempts=0, retrying=0)
    assert "newer" in shop.await_task(due_for(hours=25), state="dead")["reason"]
    proxy.edit_answer = bytes
    # A task cannot have been due before it was made.
    shop.await_task(task := shop.sender.send("newer", attempts=1, at=f"{ago(hours=25)}Z"), state="delayed")
    await_condition(lambda: "newer" in old.said(), PATIENCE, "the worker warns")
    assert old.terminate() == 0
    shop.worker(SHOP_NEWER=1)
    assert shop.sender.result(task) == "served"


@pytest.mark.slow
def test_a_passed_time_limit_costs_only_its_own_attempt(shop: Shop):
    shop.worker()
    neighbour = shop.sender.send("gated", {"value": 1}, max_expiries=1)
    # Only a process can be stopped against its will.
    slow = ("block", {"seconds": 600}) if shop.language == "python" else ("gated", {"value": 2})
    with raises(type="TaskFailed") as error:
        shop.sender.result(shop.sender.send(*slow, timeout=1, attempts=1))
    assert "timeout" in error["reason"], error
    assert shop.sender.result(shop.sender.send("echo", {"value": "the slot is free"})) == "the slot is free"
    shop.open_gate()
    assert shop.sender.result(neighbour) == 1


@pytest.mark.slow
def test_a_time_limit_is_a_failure_that_a_queue_can_hold(shop: Shop):
    shop.worker()
    shop.await_task(shop.sender.send("gated", {"value": 1}, timeout=1, attempts=2, backoff="10ms"), state="dead", failures=2)
    shop.cluster.baton("queue", "set", shop.queue, "--on-uncertain", "hold")
    shop.await_task(shop.sender.send("gated", {"value": 2}, timeout=1), state="held")
    shop.open_gate()


@pytest.mark.slow
def test_a_queue_can_hold_what_outlasts_the_drain(shop: Shop):
    shop.cluster.baton("queue", "set", shop.queue, "--on-uncertain", "hold")
    worker = shop.worker(drain=1, lease=600)
    task = shop.sender.send("gated", {"value": 1})
    shop.await_notes(1)
    worker.process.terminate()
    worker.await_exit(0, 15)
    shop.await_task(task, state="held", failures=0)


@pytest.mark.slow
@pytest.mark.parametrize("language", ["python"])
def test_a_crash_costs_only_its_own_attempt(shop: Shop):
    shop.worker(lease=600)
    neighbour = shop.sender.send("gated", {"value": 1}, max_expiries=1)
    shop.await_notes(1)
    for how in ("kill", "exit"):
        assert_fields(shop.sender.result(shop.sender.send("stumble", {"how": how, "times": 1}, backoff="10ms")), attempt=2)
    shop.open_gate()
    assert shop.sender.result(neighbour) == 1


@pytest.mark.slow
def test_the_handlers_of_a_killed_worker_end_and_another_runs_its_task(shop: Shop):
    def has_ended(pid: int) -> bool:
        with contextlib.suppress(OSError):
            return not Path(f"/proc/{pid}/cmdline").read_bytes()
        return True

    worker = shop.worker(lease=LEASE)
    task = shop.sender.send("gated", {"value": 1})
    note, = shop.await_notes(1)
    worker.kill()
    shop.callback(shop.open_gate)
    await_condition(lambda: has_ended(note["pid"]), 10, "the handler has ended")
    shop.open_gate()
    shop.worker()
    shop.check_done([task], starts=2)


@pytest.mark.slow
def test_workers_have_names_of_their_own_and_start_at_random_managers(shop: Shop):
    names, managers = [], set()
    while len(managers) < 2:
        assert len(names) < 20, "all have started at the same manager"  # By chance, that happens once in a billion runs.
        trap = (proxy := shop.proxy()).hold(CLAIM, "request")
        shop.worker(concurrency=1, BATON_URL=proxy.url)
        managers.add(trap.await_caught())
        trap.release()
        names += re.findall(rb'"worker": ?"(.+?)"', proxy.seen(CLAIM)[0])
    assert len(set(names)) == len(names)
