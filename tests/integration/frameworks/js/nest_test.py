"""The recipe for NestJS."""
import re
import subprocess

import pytest

from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.frameworks.sites import request_task
from tests.integration.postgres.postgres_server import PROGRAMS

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def project(site, database):
    site.add_samples("nest")
    site.follow("NestJS")
    site.variables |= {"DATABASE_URL": database.url, "NO_COLOR": "1"}
    site.run("tsc")


def test_a_controller_sends_a_task_and_the_worker_runs_it_with_the_providers_and_the_logger(site, database):
    web = site.serve("node dist/main.js {port}")
    worker = site.worker()
    assert site.outcome(request_task(web, "/welcome")) == "done"
    assert database.welcomed() == ["Ada"]
    database.run("DROP TABLE customer")
    assert site.outcome(task := site.send("welcome", {"name": "Ada"}, "mail")) == "dead"
    assert 'relation "customer" does not exist' in site.get(f"/tasks/{task}")["reason"]
    assert worker.terminate() == 0
    assert re.search(r"\[Worker\] .*ERROR \[Baton\] .*welcome", worker.said())
    assert re.search(r'relation "customer" does not exist.*at .*mail\.service\.js', worker.said(), re.S)


def test_the_worker_closes_the_providers_after_its_last_task(site, database):
    worker = site.worker()
    with subprocess.Popen([PROGRAMS / "psql", "-XqAt", database.url], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as locker:
        print("BEGIN; LOCK customer; SELECT 'locked';", file=locker.stdin, flush=True)
        assert locker.stdout.readline() == "locked\n"
        task = site.send("welcome", {"name": "Ada"}, "mail")
        await_condition(lambda: "Lock" in database.connections("wait_event_type"), PATIENCE, "the task waits for the lock")
        worker.process.terminate()
        await_condition(lambda: "SIGTERM" in worker.said(), PATIENCE, "the worker drains")
    worker.await_exit(0)
    assert site.outcome(task) == "done" and "the pool is closed" in worker.said()


def test_the_testing_module_works_under_jest(site):
    site.variables["NODE_OPTIONS"] = "--experimental-vm-modules"  # NestJS consists of ES modules.
    assert "3 passed, 3 total" in site.run("jest")
