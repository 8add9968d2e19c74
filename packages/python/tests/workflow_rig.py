"""What the tests of `app.workflow` share. Each runs with a replay after every step, and without."""

import inspect

import pytest

from baton_client import current_job
from baton_client.values import journal
from support import raises


class Rig:
    def __init__(self, app, recorder):
        self.app, self.recorder, self.seen = app, recorder, []

    def send(self, handler, arguments=None, **options):
        async def in_loop(**arguments):
            return await handler(current_job(), **arguments)

        function = in_loop if inspect.iscoroutinefunction(handler) else lambda **arguments: handler(current_job(), **arguments)
        return self.app.workflow(name=f"workflow {len(self.recorder.sent)}", **options)(function).send(**arguments or {})

    def run(self, handler, arguments=None, **options):
        run = self.send(handler, arguments, **options)
        self.recorder.drain()
        return run

    def result(self, handler, **options):
        return self.run(handler, **options).result()

    def dies(self, handler, reason, **options):
        run = self.run(handler, **options)
        self.is_dead(run, reason)
        return run

    def is_dead(self, run, reason):
        with raises("task_failed", reason):
            run.result()
        assert run.info()["failures"] == 1

    def redrive(self, run, force=False):
        task = self.recorder._tasks[run.id]
        task.update(status="PENDING", failures=0, redrives=task.get("redrives", 0) + 1, forced=force)
        self.recorder.drain()

    def pieces(self, run):
        return self.recorder._workflows[run.id].pieces

    def records(self, run, *kinds):
        records = journal.parse(b"".join(self.pieces(run))).records
        return [record for record in records if record["is"] in kinds or not kinds]

    def note(self, value):
        """Returns the function of a step, which leaves its value in `seen`."""
        return lambda: self.seen.append(value) or value


@pytest.fixture(params=["with replays", "straight"])
def rig(request, app, recorder):
    recorder._replays_each_step = request.param == "with replays"
    return Rig(app, recorder)
