"""The recipe for FastAPI."""
import pytest

from tests.integration.frameworks.sites import request_task

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def project(site, database):
    site.use_python()
    site.add_samples("fastapi")
    site.follow("FastAPI")
    site.variables["DATABASE_URL"] = database.sqlalchemy_url


def test_a_route_sends_a_model_and_the_worker_runs_it_with_a_session(site, database):
    web = site.serve("uvicorn shop:web --port {port}")
    worker = site.worker()
    assert site.outcome(request_task(web, "/welcome")) == "done"
    assert database.welcomed() == ["Ada"]
    assert database.drop_connections() == 1
    assert [site.outcome(task) for task in [request_task(web, "/welcome") for _ in range(20)]] == ["done"] * 20
    assert worker.terminate() == 0
    assert "Traceback" not in worker.said()


def test_the_reloader_takes_a_changed_task(site):
    site.check_reload("shop.py", site.serve("uvicorn shop:web --reload --port {port}"), "/welcome")


def test_the_test_clients_work_with_a_drain(site, database):
    assert "2 passed" in site.run("pytest with_pytest.py")
    assert database.welcomed() == ["Ada"]
