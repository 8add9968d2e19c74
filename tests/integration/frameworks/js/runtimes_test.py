"""The basic cases of the JavaScript package on Bun and on Deno."""
import json
import signal

import pytest

from tests.harness.waiting import PATIENCE, await_condition

pytestmark = pytest.mark.slow
# The programs are in packages for each platform. The commands `bun` and `deno` would need install scripts.
RUNTIMES = {"bun": ("@oven/bun-*/bin/bun", "--no-install"),
            "deno": ("@deno/*/deno", "run --allow-net --allow-env --allow-read --allow-sys --cached-only")}


@pytest.fixture(params=RUNTIMES)
def runtime(request, site):
    site.add_samples("runtimes")
    pattern, flags = RUNTIMES[request.param]
    return f"{min((site.installed / 'node_modules').glob(pattern))} {flags}"


def test_results_retries_failures_and_workflows(site, runtime):
    worker = site.start(f"{runtime} worker.mjs")
    assert json.loads(site.run(f"{runtime} send.mjs")) == {"greeting": {"text": "Hello, Zoë!", "attempt": 1}, "retried": 3,
                                                           "failed": "Error: attempt 2 fails", "workflow": [1, 2]}
    assert worker.terminate() == 0


def test_a_handler_is_aborted_at_its_time_limit_and_its_output_is_stored(site, runtime):
    site.start(f"{runtime} worker.mjs")
    task = site.send("untilAbort", executionTimeout="1s")
    assert site.outcome(task) == "dead"
    assert "cleaning up" in json.dumps(site.get(f"/tasks/{task}/logs"))


def test_after_sigterm_the_worker_finishes_its_task_and_takes_no_other(site, runtime):
    worker = site.start(f"{runtime} worker.mjs")
    running = site.send("untilSignal")
    await_condition(lambda: "waiting for the signal" in worker.said(), PATIENCE, "the task runs")
    worker.process.terminate()
    await_condition(lambda: "SIGTERM" in worker.said(), PATIENCE, "the worker drains")
    waiting = site.send("greet", {"name": "Ada"})
    worker.process.send_signal(signal.SIGUSR2)
    worker.await_exit(0)
    assert site.result(running) == "finished"
    assert site.get(f"/tasks/{waiting}")["state"] == "ready"
