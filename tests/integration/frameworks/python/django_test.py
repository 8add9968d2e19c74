"""The recipe for Django, with the oldest version that it supports and with the newest."""
import json
import urllib.request

import pytest

from tests.harness.waiting import PATIENCE, await_condition

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True, params=["oldest-django", "frameworks"])
def project(request, site, database):
    site.use_python(request.param)
    site.run("python3 -m django startproject mysite .")
    site.run("python3 manage.py startapp shop")
    (site.folder / "mysite/settings.py").rename(site.folder / "mysite/generated.py")
    site.add_samples("django")
    site.follow("Django")
    site.variables |= {"PGHOST": str(database.server.folder), "PGDATABASE": database.name}


def test_a_view_sends_a_task_and_the_worker_runs_it_with_the_settings_and_the_database(site):
    site.run("python3 manage.py migrate")
    web = site.serve("python3 manage.py runserver --noreload 127.0.0.1:{port}")
    worker = site.worker()
    with urllib.request.urlopen(f"http://{web}/sign-up", b"name=Ada&email=ada@example.com", PATIENCE) as answer:
        assert json.load(answer) == {"id": 1}
    await_condition(lambda: site.get("/queues/mail").get("done") == 1, PATIENCE, "the task is done")
    assert worker.terminate() == 0
    mail, = (site.folder / "mails").iterdir()
    assert "To: ada@example.com" in mail.read_text()


@pytest.mark.parametrize("task, flags", [("query", ""), ("query", "--threads"), ("query_async", "")])
@pytest.mark.parametrize("connections", [{}, {"CONN_MAX_AGE": None}, {"CONN_MAX_AGE": None, "CONN_HEALTH_CHECKS": True}],
                         ids=["default", "kept", "checked"])
def test_later_tasks_succeed_after_the_database_has_dropped_the_connection(site, database, connections, task, flags):
    site.variables["SHOP_CONNECTIONS"] = json.dumps(connections)
    site.edit("mysite/worker.py", '"tasks"', '"probes"')
    site.worker(flags)
    assert site.result(site.send(task)) == ["Ada"]
    database.drop_connections()
    first = site.outcome(site.send(task))
    assert first == "done" or connections == {"CONN_MAX_AGE": None}  # A request would fail too.
    assert [site.outcome(site.send(task)) for _ in range(3)] == ["done"] * 3

    assert site.outcome(site.send(task, {"sql": "SELECT pg_terminate_backend(pg_backend_pid())"})) == "dead"
    assert [site.outcome(site.send(task)) for _ in range(3)] == ["done"] * 3


def test_a_query_ends_with_the_attempt_that_is_stopped(site, database):
    site.edit("mysite/worker.py", '"tasks"', '"probes"')
    site.worker()
    assert site.result(site.send("query")) == ["Ada"]
    assert site.outcome(site.send("query", {"sql": "SELECT pg_sleep(999)"}, executionTimeout="1s")) == "dead"
    assert "active" not in database.connections()


@pytest.mark.parametrize("setup, stored", [({}, True), ({"version": 1, "disable_existing_loggers": False}, False)])
def test_the_root_logger_is_lowered_to_info_only_in_a_project_without_the_setting_logging(site, setup, stored):
    with open(site.folder / "mysite/settings.py", "a") as settings:
        print(f"LOGGING = {setup}", file=settings)
    site.edit("mysite/worker.py", '"tasks"', '"probes"')
    site.worker()
    assert site.result(site.send("logs_details")) == stored


@pytest.mark.parametrize("command, summary", [("python3 manage.py test shop", "Ran 1 test"),
                                              ("pytest --ds mysite.settings shop/tests.py with_pytest.py", "7 passed")],
                         ids=["TestCase", "pytest-django"])
def test_a_drain_in_the_transaction_of_a_test_keeps_the_connection(site, command, summary):
    assert summary in site.run(command)
