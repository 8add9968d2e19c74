"""What a Celery project sees. Every case must pass against RabbitMQ too."""
import importlib
import os
import signal
import sys
from pathlib import Path
from typing import Any

from celery import chain, group
from celery.exceptions import TaskRevokedError

from tests.harness.waiting import PATIENCE, await_condition
from tests.harness.watched import Watched

NAME = "w1@host"
project: Any = None


class Worker(Watched):
    """with Worker(folder, url): a worker runs, and the cases have their project. `url` may list several."""

    def __init__(self, folder: Path, url: str, queue_type: str = "classic", caller_url: str = "", slots: int = 1) -> None:
        super().__init__("worker", folder / "worker.log")
        os.environ.update(BROKER=caller_url or url, QUEUE_TYPE=queue_type)
        self.url, self.flags = url, ["-c", str(slots), "-Q", "quorum" if queue_type == "quorum" else "celery,other"]

    def __enter__(self) -> "Worker":
        global project
        sys.modules.pop("celery_app", None)
        project = importlib.import_module("celery_app")
        self.spawn([sys.executable, "-m", "celery", "-A", "celery_app", "worker", "-n", NAME, "-E", "-l", "info", *self.flags],
                   cwd=Path(__file__).parent, env={**os.environ, "BROKER": self.url}, stdout=open(os.devnull, "w"), start_new_session=True)
        await_condition(lambda: f"{NAME} ready" in self.said(), PATIENCE, "the worker is ready")
        return self

    def __exit__(self, kind: type | None, *_: object) -> None:
        # Not SIGTERM: Celery raises an exception wherever that finds it, and hangs if py-amqp has read half a frame.
        self.expect_exit(-signal.SIGKILL)
        os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        project.app.close()


def tasks_run_from_each_queue_and_answer() -> None:
    assert (project.add.delay(2, 3).get(PATIENCE), project.elsewhere.delay().get(PATIENCE)) == (5, "other")


def groups_and_chains_give_their_results() -> None:
    assert group(project.add.s(n, n) for n in range(20))().get(PATIENCE) == list(range(0, 40, 2))
    assert chain(project.add.s(1, 1), project.add.s(10), project.add.s(100))().get(PATIENCE) == 112


def a_task_is_retried_or_rejected_and_runs_again() -> None:
    assert (project.third_time_lucky.delay().get(PATIENCE), project.rejects_once.delay().get(PATIENCE)) == (2, True)


def countdowns_do_not_stop_the_worker_and_can_be_inspected() -> None:
    """The worker holds each unacknowledged, and raises its prefetch by one."""
    for number in range(30):
        project.add.apply_async((number, 0), countdown=3600)
    assert project.add.delay(1, 1).get(PATIENCE) == 2
    assert len(project.app.control.inspect([NAME], timeout=PATIENCE).scheduled()[NAME]) == 30


def a_revoked_task_does_not_run() -> None:
    project.app.control.revoke("unwanted", destination=[NAME], reply=True, timeout=PATIENCE)
    result = project.add.apply_async((1, 1), task_id="unwanted")
    assert isinstance(result.get(PATIENCE, propagate=False), TaskRevokedError), result.result


def a_monitor_gets_the_events_of_a_task() -> None:
    seen = []

    def on_event(event: dict) -> None:
        if not seen:  # The worker's heartbeat, which it was woken for, shows that the monitor is bound.
            project.add.apply_async((3, 4), task_id="watched")
        seen.append((event["type"], event.get("uuid")))
        receiver.should_stop = seen[-1] == ("task-succeeded", "watched")

    with project.app.connection() as connection:
        receiver = project.app.events.Receiver(connection, handlers={"*": on_event})
        receiver.capture(timeout=PATIENCE)
    assert ("task-received", "watched") in seen, seen


def the_second_retry_comes_through_the_delay_queues() -> None:
    assert project.third_time_lucky.delay(countdown=3).get(PATIENCE) == 2


QUORUM_CASES = [groups_and_chains_give_their_results, the_second_retry_comes_through_the_delay_queues, a_revoked_task_does_not_run,
                a_monitor_gets_the_events_of_a_task]
CASES = [tasks_run_from_each_queue_and_answer, groups_and_chains_give_their_results, a_task_is_retried_or_rejected_and_runs_again,
         countdowns_do_not_stop_the_worker_and_can_be_inspected, a_revoked_task_does_not_run, a_monitor_gets_the_events_of_a_task]
