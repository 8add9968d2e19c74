"""`app.testing(strict=True)` and a real cluster pass the same cases."""

import asyncio
import json
import re
import runpy
import sys
from contextlib import nullcontext, suppress
from contextvars import ContextVar
from types import SimpleNamespace

import pytest

from baton_client import App, current_job
from support import ROOT, raises, wait_for


def expand(value):
    if "$repeat" in value:
        return value["$repeat"][0] * value["$repeat"][1]
    return {f"h{number}": "a" for number in range(value["$keys"])} if "$keys" in value else value


CASES = json.loads((ROOT / "../../tests/support/strict_cases.json").read_text(), object_hook=expand)


@pytest.fixture
def actor(tasks, tmp_path, monkeypatch, cleanup):
    monkeypatch.setenv("ACTOR_JOURNAL", str(journal := tmp_path / "journal"))
    journal.touch()
    module = SimpleNamespace(**runpy.run_path(str(ROOT / "tests/actor.py")), order=lambda: journal.read_text().split())
    cleanup.callback(module.app.close)
    return module


@pytest.fixture(params=["stand-in", pytest.param("cluster", marks=pytest.mark.slow)])
def work(request, actor, cleanup, start_worker):
    """Chooses where the actor's tasks go, and returns the function that has them run."""
    if request.param == "cluster":
        return lambda: start_worker("--concurrency=1", app="actor:app")
    return cleanup.enter_context(actor.app.testing(strict=True)).drain


def differences(run, wanted):
    info = run.info()
    info["reason"] = re.sub(r"\d+", "#", info["reason"]) if "reason" in info else None
    return {name: info.get(name) for name in wanted if info.get(name) != wanted[name]}


@pytest.mark.parametrize("options, code", CASES["options"], ids=lambda value: str(value)[:60])
def test_options_are_taken_or_refused(actor, work, options, code):
    if code:
        with raises(code):
            actor.act.options(**options).send({})
    else:
        assert actor.act.options(**options).send({}).id


@pytest.mark.parametrize("story", CASES["stories"], ids=lambda story: story["name"])
def test_a_story_goes_as_it_is_told(actor, work, story):
    runs = {}
    for role in story["tasks"]:
        options = dict(role.get("options", {}))
        if "after" in options:
            options["after"] = [runs[name] for name in options["after"]]
        task, argument = actor.act.options(**options), {name: value for name, value in role.items() if name != "duplicate"}
        if "refused" in role:
            with raises(role["refused"]):
                task.send(argument)
            continue
        run = runs[role["name"]] = task.send(argument)
        assert run.duplicate == ("duplicate" in role)
        if "cancel" in role:
            with nullcontext() if role["cancel"] is True else raises(role["cancel"]):
                run.cancel()
        assert differences(run, role.get("sent", {})) == {}, role["name"]
    if "order" in story:
        work()
        ends = [(runs[role["name"]], role["ended"]) for role in story["tasks"] if "ended" in role]
        with suppress(AssertionError):  # The checks below say more.
            wait_for(lambda: len(actor.order()) >= len(story["order"]) and not any(differences(run, end) for run, end in ends))
        assert [differences(run, end) for run, end in ends] == [{}] * len(ends)
        assert actor.order() == story["order"]


@pytest.mark.parametrize("strict", [False, True])
def test_the_stand_in_gives_each_task_one_uid_of_its_own_and_knows_its_last_failure(app, strict):
    uids, last = [], []
    app.on_last_failure(lambda job, error: last.append(job.attempt))

    @app.task(name="note")
    def note():
        uids.append(current_job().uid)
        raise ValueError("again")

    for _ in range(2):
        with app.testing(strict=strict) as recorder:
            note.send()
            recorder.drain()
    assert (len(uids), len(set(uids)), last) == (10, 2, [5, 5])


@pytest.mark.parametrize("in_loop", [False, True])
def test_the_strict_stand_in_tells_of_a_task_whose_dependency_or_child_has_failed(app, caplog, in_loop):
    last = []
    divide, mourn = app.task(name="divide", attempts=1)(lambda: 1 / 0), app.task(name="mourn")(lambda seen: last.append(seen))

    @app.task
    async def parent(order):
        await current_job().spawn_async(divide.call())

    @app.on_last_failure
    async def bury(job, error):
        await mourn.send_async([job.arguments, job.attempt, getattr(error, "code", None)])

    with app.testing(strict=True) as recorder:
        second = parent.options(after=[first := parent.send(1)]).send(2)
        asyncio.run(recorder.drain_async()) if in_loop else recorder.drain()
        assert last == [[{}, 1, None], [{"order": 1}, 1, "task_failed"], [{"order": 2}, 0, "task_failed"]]
        assert caplog.messages[1:] == [f"task parent (id {run.id}) is dead: {run.info()['reason']}" for run in (first, second)]


@pytest.mark.parametrize("in_loop", [False, True])
def test_no_context_variable_reaches_the_next_task_of_a_drain(app, recorder, in_loop):
    user = ContextVar("user", default=None)

    def plain():
        return [user.get(), user.set("ada")][0]

    async def awaited():
        return plain()

    runs = [task.send() for task in [app.task(name="plain")(plain), app.task(name="awaited")(awaited)] * 2]
    asyncio.run(recorder.drain_async()) if in_loop else recorder.drain()
    assert [run.result() for run in runs] == [None] * 4


def lines_run_for(shape, count):
    """Sends, drains and reads tasks, and counts the lines that the stand-in runs meanwhile."""
    app, runs, lines = App(), [], 0
    leaf = app.task(name="leaf")(lambda: None)
    parents = {"children": lambda: runs.extend(current_job().spawn(leaf.call(), with_completion=True) for _ in range(count)),
               "gather": lambda: current_job().gather("all", [leaf.call()] * count)}

    def trace(frame, event, argument):
        nonlocal lines
        lines += 1
        return trace if frame.f_code.co_filename.endswith(("strict.py", "recorder.py", "stand_in.py", "stored_workflow.py")) else None

    with app.testing(strict=True) as recorder:
        before = sys.gettrace()
        sys.settrace(trace)
        try:
            if shape in parents:
                runs.append(app.task(name="parent")(parents[shape]).send())
            for number in range(0 if shape in parents else count):
                options = {"after": runs[-1:], "key": str(number), "order_key": "one", "delay": count - number}
                runs.append(leaf.options(**{shape: options[shape]}).send())
            recorder.drain()
            assert {run.status() for run in runs} == {"SUCCESS"}
        finally:
            sys.settrace(before)
    return lines


@pytest.mark.parametrize("shape", ["delay", "after", "key", "order_key", "children", "gather"])
def test_the_work_of_the_strict_stand_in_grows_with_the_number_of_tasks_and_no_faster(shape):
    assert lines_run_for(shape, 300) < 12 * lines_run_for(shape, 30)
