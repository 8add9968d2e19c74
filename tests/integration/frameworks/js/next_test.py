"""The recipe for Next.js."""
import contextlib
import re

import pytest

from tests.harness.rest import ask, connect
from tests.integration.frameworks.sites import request_task

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def project(site, database):
    site.add_samples("next")
    site.follow("Next.js")
    site.write(".env", f"DATABASE_URL={database.url}\nBATON_URL={site.variables.pop('BATON_URL')}\n")


def submit_form(web, name):
    """Calls the page's server action as a browser without JavaScript does. Returns the id of the task."""
    action = re.search(r'name="(\$ACTION_ID_\w+)"', ask(web, "/")[1])[1]
    fields = "".join(f'--part\r\nContent-Disposition: form-data; name="{field}"\r\n\r\n{value}\r\n'
                     for field, value in ((action, ""), ("name", name)))
    with contextlib.closing(connect(web)) as connection:
        connection.request("POST", "/", f"{fields}--part--\r\n", {"Content-Type": "multipart/form-data; boundary=part"})
        return connection.getresponse().headers["Location"].removeprefix("/?task=")


def test_a_built_route_and_a_server_action_send_tasks_and_the_worker_runs_them_with_the_database(site, database):
    database.run("INSERT INTO customer (name) VALUES ('Grace')")
    assert "warn" not in site.run("next build").lower()
    web = site.serve("next start --hostname 127.0.0.1 --port {port}")
    worker = site.worker()
    assert [site.outcome(task) for task in (request_task(web, "/welcome"), submit_form(web, "Grace"))] == ["done"] * 2
    assert database.welcomed() == ["Ada", "Grace"]
    assert worker.terminate() == 0


@pytest.mark.parametrize("app", ["new App()", "(globalThis.baton ??= new App())"], ids=["as in the guide", "one app for all reloads"])
def test_next_dev_takes_a_changed_task(site, app):
    site.edit("lib/baton.ts", "new App()", app)
    web = site.serve("next dev --hostname 127.0.0.1 --port {port}")
    site.check_reload("lib/tasks.ts", web, "/welcome")
    assert site.get(f"/tasks/{submit_form(web, 'Ada')}")["queue"] == "letters"
