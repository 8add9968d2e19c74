"""The recipe for Flask with SQLAlchemy."""
import pytest

from tests.integration.frameworks.sites import request_task

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def project(site, database):
    site.use_python()
    site.add_samples("flask")
    site.follow("Flask with SQLAlchemy")
    site.variables["DATABASE_URL"] = database.sqlalchemy_url


def test_a_view_sends_a_task_and_the_worker_runs_it_with_a_session(site, database):
    web = site.serve("flask --app shop:web run --port {port}")
    worker = site.worker()
    assert site.outcome(request_task(web, "/sign-up", "Grace")) == "done"
    assert database.welcomed() == ["Grace"]
    assert worker.terminate() == 0


@pytest.mark.parametrize("flags", ["", "--threads"])
def test_later_tasks_succeed_after_the_database_has_dropped_the_connection(site, database, flags):
    def welcome():
        return site.outcome(site.send("welcome", {"customer_id": 1}, "mail"))
    site.start(f"python3 -m baton_client work probes:app {flags}")
    assert welcome() == "done"
    assert database.drop_connections() == 1
    assert [welcome() for _ in range(3)] == ["done"] * 3
    assert site.outcome(site.send("lose_the_connection", queue="mail")) == "dead"
    assert [welcome() for _ in range(3)] == ["done"] * 3


def test_the_context_and_the_transaction_of_a_failed_task_do_not_reach_the_next(site, database):
    site.start("python3 -m baton_client work probes:app")
    assert site.outcome(site.send("leave_a_mess", queue="mail")) == "dead"
    assert database.connections() == ["idle"]
    assert site.result(site.send("user", queue="mail")) == {"user": None}
    assert site.outcome(site.send("welcome", {"customer_id": 1}, "mail")) == "done"
    assert database.welcomed() == ["Ada"]


def test_the_reloader_takes_a_changed_task(site):
    site.check_reload("shop.py", site.serve("flask --app shop:web run --reload --port {port}"), "/sign-up")


def test_the_test_client_works_with_a_drain(site, database):
    assert "2 passed" in site.run("pytest with_pytest.py")
    assert database.welcomed() == ["Grace", "Linus"]
