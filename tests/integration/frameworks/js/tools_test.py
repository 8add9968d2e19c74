"""The JavaScript package under Jest and Vitest, and twice in one process."""
import json
import shutil

import pytest

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def project(site):
    site.add_samples("js-tools")
    site.variables["NO_COLOR"] = "1"


@pytest.mark.parametrize("command", ["jest", "vitest run vitest.test.mjs", "vitest run --pool threads vitest.test.mjs"])
def test_drains_and_workers_run_with_real_and_with_fake_timers(site, command):
    assert "4 passed" in site.run(command)


def test_two_copies_of_the_package_understand_each_other(site):
    shutil.copytree(site.installed / "node_modules/baton-client", site.folder / "library/node_modules/baton-client")
    worker = site.start("node two-copies.mjs")
    given_up = site.send("giveUp", maxAttempts=5)
    assert site.outcome(given_up) == "dead" and site.get(f"/tasks/{given_up}")["attempts"] == 1
    assert site.result(site.send("postpone")) == "postpone"
    greeting = site.send("greet", queue="library")
    assert site.outcome(greeting) == "done"
    assert json.dumps(site.get(f"/tasks/{greeting}/logs")).count("hello from the library") == 1
    assert worker.terminate() == 0
