"""An application's tests for pytest-django."""
import importlib

import pytest
from asgiref.sync import async_to_sync
from django.contrib.auth.models import User
from mysite.baton import app
from shop import probes, tasks


@pytest.mark.django_db
@pytest.mark.parametrize("task", [probes.query, probes.query_async])
def test_a_task_sees_the_rows_of_the_test_and_leaves_them(task):
    User.objects.create_user("Ada")
    with app.testing() as recorder:
        run = task.send("SELECT username FROM auth_user")
        recorder.drain()
        assert run.result() == ["Ada"]
    assert User.objects.count() == 1


@pytest.mark.django_db
@pytest.mark.parametrize("task", [probes.query, probes.query_async])
def test_so_it_does_in_an_async_test(task):
    async def send_and_drain():
        await User.objects.acreate(username="Ada")
        with app.testing() as recorder:
            run = await task.send_async("SELECT username FROM auth_user")
            await recorder.drain_async()
            return await run.result_async()
    assert async_to_sync(send_and_drain)() == ["Ada"]  # Django's TestCase runs an async test in this way.


def test_a_task_without_queries_needs_no_access_to_the_database():
    add = app.task(name="add")(lambda one, other: one + other)
    with app.testing() as recorder:
        run = add.send(1, 2)
        recorder.drain()
        assert run.result() == 3


@pytest.mark.django_db
def test_a_module_of_tasks_can_be_reloaded(mailoutbox):
    with app.testing() as recorder:
        importlib.reload(tasks).welcome.send(User.objects.create_user("Ada", "ada@example.com").id)
        recorder.drain()
    assert len(mailoutbox) == 1
