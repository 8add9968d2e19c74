"""The patterns in examples/workflows/python, on the stand-in and on a cluster."""

import runpy
import subprocess
import sys

import pytest

import baton_client
from baton_client import Recorder
from baton_client.testing import dev_cluster
from support import PATIENCE, ROOT

FOLDER = ROOT.parents[1] / "examples/workflows/python"
PRINTED = {
    "agent_loop": "read 1500000 bytes in 30 rounds",
    "batch": "1200000 bytes, ending with the summary of page 3000",
    "cancel_with_cleanup": "['started gpu-1', 'stopped gpu-1'] CANCELLED",
    "child_workflow": "['label for books', 'label for lamp']",
    "message_with_start": "['book', 'lamp']\n['tea']",
    "mutex": "one after the other: True",
    "polling": "sales.csv was ready at look 3",
    "query_state": "{'stage': 'on its way'} {'stage': 'delivered', 'to': 'ada'}",
    "saga": "['charged', 'refunded, because order 7 is out of stock'] FAILED",
    "several_messages": "['ada', 'bob', 'cy']",
    "signal_by_key": "True False\norder 7 was approved by ada",
    "step_retries": "paid in attempt 3",
    "streamed_output": "here is the beginning\nhere is the end",
    "subscription": "ada has quit",
    "timer_or_signals": "declined by ada and expired",
}


class Eager(Recorder):
    """Runs the tasks whenever the sender looks at them, as if there were a worker."""

    def work(self):
        if all(task["status"] != "RUNNING" for task in self._tasks.values()):
            self.drain()

    async def info(self, waiter, task_id, wait_until=None):
        if wait_until:
            self.work()
        return await super().info(waiter, task_id)

    async def news(self, *arguments):
        self.work()
        return await super().news(*arguments)

    async def workflow(self, waiter, task_id, token=""):
        if not token:
            self.work()
        return await super().workflow(waiter, task_id, token)


def test_each_example_is_listed_and_has_at_most_30_lines():
    assert {path.stem: len(path.read_text().splitlines()) <= 30 for path in FOLDER.glob("*.py")} == dict.fromkeys(PRINTED, True)


@pytest.mark.parametrize("name", [pytest.param(name, marks=[pytest.mark.slow] * (name in ("agent_loop", "batch"))) for name in PRINTED])
def test_an_example_runs_on_the_stand_in(name, app, monkeypatch, capsys):
    monkeypatch.setattr(baton_client, "App", lambda: app)
    with app.internals.sender.using(Eager(app.internals, strict=True)):
        runpy.run_path(str(FOLDER / f"{name}.py"), run_name="__main__")
    assert capsys.readouterr().out == PRINTED[name] + "\n"


@pytest.mark.slow
@pytest.mark.parametrize("name", PRINTED)
def test_an_example_runs_on_a_cluster(name, start_worker, monkeypatch, output, cleanup):
    monkeypatch.setenv("BATON_URL", cleanup.enter_context(dev_cluster()).url)
    monkeypatch.setenv("PYTHONPATH", f"{ROOT}:{FOLDER}")
    start_worker("--concurrency=8", "--threads", app=f"{name}:app")
    sender = subprocess.run([sys.executable, FOLDER / f"{name}.py"], capture_output=True, text=True, timeout=4 * PATIENCE)
    assert sender.stdout == PRINTED[name] + "\n", sender.stderr + output()
