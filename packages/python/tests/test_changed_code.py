"""Deployments and rollbacks while a workflow waits: its steps change, or its handler moves between `app.task` and `app.workflow`."""

import asyncio

import pytest

from baton_client import App, current_job
from support import raises


@pytest.fixture
def deploy(app, recorder):
    """Puts a handler in the place of the earlier one, and returns its task."""
    def replace(function, kind="workflow"):
        task = getattr(other := App(), kind)(name="flow")(function)
        app.internals.handlers["flow"] = other.internals.handlers["flow"]
        return lambda: app.send_many([task.call()])[0]
    return replace


def in_a_row(names, ran):
    """A handler with these steps. The name "|" is a wait for a signal."""
    def step(name):
        ran.append(name)
        return f"{name}{len(ran)}"

    return lambda: " ".join(current_job().wait("go") if name == "|" else current_job().step(name, lambda: step(name)) for name in names)


@pytest.mark.parametrize("change, names, result", [
    ("none", "ab|c", "a1 b2 go c3"),
    ("added", "axb|c", "a1 x3 b2 go c4"),
    ("removed", "b|c", "b2 go c3"),
    ("reordered", "ba|c", "b2 a1 go c3"),
    ("renamed", "ax|c", "a1 x3 go c4"),
    ("moved behind the wait", "a|cb", "a1 go c3 b2"),
    ("without the wait", "abc", "a1 b2 c3"),
    ("repeated", "aba|", "a1 b2 a3 go")])
def test_steps_are_found_by_name_in_changed_code(deploy, recorder, change, names, result):
    ran = []
    run = deploy(in_a_row("ab|c", ran))()
    recorder.drain()
    deploy(in_a_row(names, ran))
    run.signal("go", "go")
    recorder.drain()
    assert run.result() == result


def test_a_rollback_finds_its_old_steps_and_ignores_the_new_ones(deploy, recorder):
    ran = []
    run = deploy(in_a_row("ab|c", ran))()
    recorder.drain()
    deploy(in_a_row("xb|", ran))
    run.signal("other")
    recorder.drain()
    deploy(in_a_row("ab|c", ran))
    run.signal("go", "go")
    recorder.drain()
    assert (run.result(), ran) == ("a1 b2 go c4", list("abxc"))


def test_steps_that_become_parallel_keep_their_results(deploy, recorder):
    async def parallel():
        job = current_job()
        return await asyncio.gather(job.step_async("x", lambda: "new"), *(job.step_async(name, pytest.fail) for name in "ba"))

    run = deploy(in_a_row("ab|", []))()
    recorder.drain()
    deploy(parallel)
    run.signal("go")
    recorder.drain()
    assert run.result() == ["new", "b2", "a1"]


def test_a_race_keeps_its_winner_when_a_step_joins_it(deploy, recorder):
    ran = []

    def racing(*names):
        return lambda: [current_job().race({name: lambda name=name: ran.append(name) for name in names}).name, current_job().wait("go")]

    run = deploy(racing("old"))()
    recorder.drain()
    deploy(racing("new", "old"))
    run.signal("go")
    recorder.drain()
    assert (run.result(), ran) == (["old", True], ["old"])


def test_a_removed_wait_takes_no_message(deploy, recorder):
    run = deploy(lambda: current_job().wait_any("old", messages=["m"]))()
    recorder.drain()
    deploy(lambda: current_job().receive("m"))
    run.message("m", 1)
    recorder.drain()
    assert run.result() == 1


def test_a_name_that_changes_its_kind_makes_the_workflow_dead_until_the_code_is_mended(deploy, recorder):
    ran = []
    run = deploy(in_a_row("a|", ran))()
    recorder.drain()
    deploy(lambda: current_job().sleep("a", 1))
    run.signal("go", "go")
    recorder.drain()
    with raises("task_failed", "'a' was saved as a step"):
        run.result()
    deploy(in_a_row("a|", ran))
    recorder._tasks[run.id].update(status="PENDING", failures=0, redrives=1)
    recorder.drain()
    assert run.result() == "a1 go"


@pytest.mark.parametrize("first, second", [("task", "workflow"), ("workflow", "task")])
def test_steps_that_were_saved_under_the_other_rules_wait_for_their_own_handler(deploy, recorder, first, second):
    ran = []
    run = deploy(in_a_row("a|b", ran), first)()
    recorder.drain()
    deploy(in_a_row("a|b", ran), second)
    run.signal("go", "go")
    for _ in range(7):
        recorder.drain()
    info = run.info()
    assert (info["status"], info["failures"], ran) == ("SCHEDULED", 0, ["a"]) and f"app.{first}" in info["logs"][-1]
    deploy(in_a_row("a|b", ran), first)
    recorder.drain()
    assert run.result() == "a1 go b2"


@pytest.mark.parametrize("first, second", [("task", "workflow"), ("workflow", "task")])
def test_a_task_that_has_not_begun_runs_under_the_rules_of_its_worker(deploy, recorder, first, second):
    run = deploy(in_a_row("a", []), first)()
    deploy(in_a_row("b", []), second)
    recorder.drain()
    assert run.result() == "b1"
