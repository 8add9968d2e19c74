"""`app.tasks()`, with a mock for the paging and with a cluster for what it finds."""

import asyncio
import json
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from uuid import UUID

import pytest

from baton_client import App, PartialSearch
from mock_manager import mock_manager
from support import PATIENCE, raises


def page(ids, more=True, partial=False):
    tasks = [{"taskId": each, "taskType": "mail", "queue": "q", "state": "dead", "status": "FAILED"} for each in ids]
    progress = {"searched": 10 if more else 99, "percent": 10 if more else 100, "backTo": "2027-01-04T01:30:00Z", "partial": partial}
    return {"tasks": tasks, "search": progress}


@pytest.fixture
def with_pages(cleanup):
    def start(*pages):
        def answer(_, query):
            at = int(query.get("cursor", 0))
            return pages[at] | ({"next": str(at + 1)} if at + 1 < len(pages) else {})

        manager = cleanup.enter_context(mock_manager(answer))
        cleanup.callback((app := App(manager.url)).close)
        return app, manager.asked
    return start


@pytest.fixture(params=["for", "async for"])
def ids_of(request):
    async def in_loop(search):
        return [task.id async for task in search]

    return lambda search: [task.id for task in search] if request.param == "for" else asyncio.run(in_loop(search))


def test_a_search_follows_empty_pages_and_tells_its_progress(with_pages, ids_of):
    app, _ = with_pages(page("1"), page(""), page("23", more=False))
    assert ids_of(search := app.tasks(where={"a": 1})) == ["1", "2", "3"] == ids_of(search)
    assert (search.searched, search.percent, search.back_to, search.partial) == (99, 100, datetime(2027, 1, 4, 1, 30, tzinfo=UTC), False)


def test_a_search_asks_only_as_far_as_it_is_read(with_pages, ids_of):
    app, asked = with_pages(page("1"), page("23"), page("4"))
    search = app.tasks(where={"a": 1})
    assert not asked
    task = next(iter(search))
    assert (task.function, task.queue, task.state, task.status, task.run, len(asked)) == ("mail", "q", "dead", "FAILED", app.run(1), 1)
    assert ids_of(app.tasks(limit=2)) == ["1", "2"] and [query["limit"] for _, query in asked[1:]] == ["2", "1"]


def test_a_partial_search_raises_at_its_end_unless_that_is_allowed(with_pages, ids_of):
    app, _ = with_pages(page("1", partial=True), page("2", more=False, partial=True))
    with raises("partial_search", "allow_partial", PartialSearch):
        ids_of(app.tasks(where={"a": 1}))
    for search in app.tasks(where={"a": 1}, allow_partial=True), app.tasks(where={"a": 1}, limit=2):
        assert ids_of(search) == ["1", "2"] and search.partial


def test_filters_are_converted_as_arguments_are(with_pages):
    app, asked = with_pages(page(""))
    where = {"order": {"id": UUID(int=7), "sum": Decimal("1.50"), "due": {"day": date(2027, 1, 8)}}, "n": 2**70, "ok": True, "note": None}
    list(app.tasks(where=where, function=app.declare(name="a b")(lambda: None), queue="q", state=["dead", "done"], parent=app.run(5),
                   newer_than="1h", older_than=timedelta(minutes=1)))
    (_, query), = asked
    assert json.loads(query.pop("where")) == {"order.id": str(UUID(int=7)), "order.sum": "1.50", "order.due.day": "2027-01-08",
                                              "n": str(2**70), "ok": "true", "note": "null"}
    assert query == {"type": "a b", "queue": "q", "state": "dead,done", "parent": "5", "newerThan": "3600.0", "olderThan": "60.0",
                     "limit": "200"}


@pytest.mark.parametrize("filters", [{"where": {"a": [1]}}, {"where": {"a": {}}}, {"where": "a=1"}, {"where": {"a": {1}}}, {"limit": -1},
                                     {"state": []}, {"function": ""}, {"newer_than": "soon"}], ids=str)
def test_a_filter_that_would_find_something_else_is_refused(app, filters):
    with raises("invalid_argument"):
        app.tasks(**filters)


def test_a_search_is_not_true_before_it_has_found_anything(app):
    with pytest.raises(TypeError, match="limit=1"):
        bool(app.tasks(where={"customer": 999}))


def test_the_stand_in_refuses_a_search(app, recorder):
    with raises("invalid_argument", "dev_cluster"):
        list(app.tasks())


@pytest.mark.slow
def test_a_search_finds_waiting_and_finished_tasks(tasks, queue, start_worker, ids_of):
    order = {"customer": 7, "id": UUID(int=7), "note": 'a "b", c=ü+', "coupon": None}
    first, _ = tasks.echo.send(order), tasks.echo.send(order | {"customer": 8})
    later = tasks.echo.options(delay="1h", headers={"tenant": "acme"}).send(order)
    start_worker()
    first.wait(PATIENCE)
    assert sorted(ids_of(search := tasks.app.tasks(where={"value": order}, queue=queue))) == sorted([first.id, later.id])
    assert search.searched >= 3 and search.percent == 100 and search.back_to
    assert ids_of(tasks.app.tasks(where={"tenant": "acme"}, queue=queue, newer_than="1h")) == [later.id]
    assert ids_of(tasks.app.tasks(function="echo", queue=queue, status="SCHEDULED")) == [later.id]
    done, = tasks.app.tasks(where={"customer": 7}, function=tasks.echo, queue=queue, state="done")
    assert done.run.result()["customer"] == 7
