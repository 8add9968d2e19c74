"""What a Celery project sees. Every case must pass against RabbitMQ too."""
import os
import runpy
import signal
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

from celery import chain, group
from celery.exceptions import TaskRevokedError

from tests.harness.waiting import PATIENCE, await_condition
from tests.harness.watched import Watched

NAME = "w1@host"


class Worker(Watched):
    """Runs a worker during a `with` block. `project` is the module celery_app.py for callers. `url` may list several brokers."""

    def __init__(self, folder: Path, url: str, queue_type: str = "classic", caller_url: str = "", slots: int = 1) -> None:
        super().__init__("worker", folder / "worker.log")
        self.variables = {**os.environ, "BROKER": url, "QUEUE_TYPE": queue_type}
        with mock.patch.dict(os.environ, self.variables, BROKER=caller_url or url):
            self.project = SimpleNamespace(**runpy.run_path(str(Path(__file__).with_name("celery_app.py")), run_name="celery_app"))
        self.flags = ["-c", str(slots), "-Q", "quorum" if queue_type == "quorum" else "celery,other"]

    def __enter__(self) -> "Worker":
        self.spawn([sys.executable, "-m", "celery", "-A", "celery_app", "worker", "-n", NAME, "-E", "-l", "info", *self.flags],
                   cwd=Path(__file__).parent, env=self.variables, stdout=subprocess.DEVNULL, start_new_session=True)
        await_condition(lambda: f"{NAME} ready" in self.said(), PATIENCE, "the worker is ready")
        return self

    def __exit__(self, kind: type | None, *_: object) -> None:
        # Not SIGTERM: Celery raises an exception wherever that finds it, and hangs if py-amqp has read half a frame.
        self.expect_exit(-signal.SIGKILL)
        os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        self.project.app.close()


def tasks_run_from_each_queue_and_answer(project) -> None:
    assert (project.add.delay(2, 3).get(PATIENCE), project.elsewhere.delay().get(PATIENCE)) == (5, "other")


def groups_and_chains_give_their_results(project) -> None:
    assert group(project.add.s(n, n) for n in range(20))().get(PATIENCE) == list(range(0, 40, 2))
    assert chain(project.add.s(1, 1), project.add.s(10), project.add.s(100))().get(PATIENCE) == 112


def a_task_is_retried_or_rejected_and_runs_again(project) -> None:
    assert (project.third_time_lucky.delay().get(PATIENCE), project.rejects_once.delay().get(PATIENCE)) == (2, True)


def countdowns_do_not_stop_the_worker_and_can_be_inspected(project) -> None:
    """The worker holds each unacknowledged, and raises its prefetch by one."""
    for number in range(30):
        project.add.apply_async((number, 0), countdown=3600)
    assert project.add.delay(1, 1).get(PATIENCE) == 2
    assert len(project.app.control.inspect([NAME], timeout=PATIENCE).scheduled()[NAME]) == 30


def a_revoked_task_does_not_run(project) -> None:
    project.app.control.revoke("unwanted", destination=[NAME], reply=True, timeout=PATIENCE)
    result = project.add.apply_async((1, 1), task_id="unwanted")
    assert isinstance(result.get(PATIENCE, propagate=False), TaskRevokedError), result.result


def a_monitor_gets_the_events_of_a_task(project) -> None:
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


def the_second_retry_comes_through_the_delay_queues(project) -> None:
    assert project.third_time_lucky.delay(countdown=3).get(PATIENCE) == 2


QUORUM_CASES = [groups_and_chains_give_their_results, the_second_retry_comes_through_the_delay_queues, a_revoked_task_does_not_run,
                a_monitor_gets_the_events_of_a_task]
CASES = [tasks_run_from_each_queue_and_answer, groups_and_chains_give_their_results, a_task_is_retried_or_rejected_and_runs_again,
         countdowns_do_not_stop_the_worker_and_can_be_inspected, a_revoked_task_does_not_run, a_monitor_gets_the_events_of_a_task]
