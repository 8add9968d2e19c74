"""One app among threads, event loops and forks; the async forms; and what proxies do to answers."""

import asyncio
import contextlib
import json
import os
import socket
import threading
from concurrent.futures import ThreadPoolExecutor
from unittest import mock
from urllib.request import urlopen

import pytest

from baton_client import App, BatonError
from baton_client.testing import dev_cluster
from baton_client.transport.waiting import ASYNC, BLOCKING, block
from support import PATIENCE, raises

FORKING = """
import os
from sample import echo
echo.send(0)
child = os.fork()
for value in range(10):
    os.write(1, f"{echo.send(value).id} ".encode())
if child:
    os.wait()
"""


def test_threads_and_their_event_loops_share_an_app(tasks):
    async def send_at_once():
        return await asyncio.gather(*map(tasks.echo.send_async, range(70)))

    with ThreadPoolExecutor(2) as threads:
        lists = threads.map(lambda _: [tasks.echo.send(0), *asyncio.run(send_at_once())], range(3))
    assert len({run.id for runs in lists for run in runs}) == 3 * 71


@pytest.mark.slow
def test_the_error_for_a_port_that_is_not_http_names_the_likely_cause(cluster_url):
    with urlopen(f"{cluster_url}/api/v1/managers") as answer:
        app = App(json.load(answer)["managers"][0]["address"], send_timeout=2)
    with raises("unavailable", "not its HTTP port"):
        app.declare(queue="lost", name="lost")(lambda: None).send()


def test_a_parent_and_its_forked_child_send_different_tasks(start_python, output):
    assert start_python("-c", FORKING).wait(PATIENCE) == 0, output()
    assert len(set(output().split())) == 20, output()


def test_an_async_wait_leaves_the_loop_free_and_can_be_cancelled(tasks, queue):
    async def scenario():
        run, = await tasks.echo.options(key="a b&ü+").send_many_async([{"value": 1}])
        abandoned, waiting = asyncio.create_task(run.result_async()), asyncio.create_task(run.wait_async(PATIENCE))
        with raises("deadline_exceeded", "PENDING", TimeoutError):
            await run.result_async(0.02)
        abandoned.cancel()
        await tasks.app.find(queue, "a b&ü+").cancel_async()
        with raises("task_cancelled"):
            await waiting
        assert await run.status_async() == "CANCELLED"

    asyncio.run(scenario())


def test_the_order_of_a_dictionary_does_not_matter_to_a_key(tasks):
    task = tasks.echo.options(key="k")
    assert task.send([{"a": 1, 2: 3}]) == task.send([{2: 3, "a": 1}])
    assert task.call({"$": 0, 10: 0, 9: 0}).payload == '{"value":{"9":0,"10":0,"$":0}}'
    with raises("conflict"):
        task.send([{"a": 2}])


def test_at_and_delay_replace_each_other(tasks):
    past = "2020-01-01T00:00:00Z"
    assert tasks.echo.options(delay="1h").options(at=past).send(1).status() == "PENDING"
    assert tasks.echo.options(at=past).options(delay="1h").send(1).status() == "SCHEDULED"


def test_a_full_default_executor_holds_up_no_send(cluster_url, tasks):
    async def scenario():
        loop, done = asyncio.get_running_loop(), threading.Event()
        loop.set_default_executor(ThreadPoolExecutor(1))
        busy = loop.run_in_executor(None, done.wait, PATIENCE)
        for host in ("127.0.0.1", "localhost"):
            with contextlib.closing(App(cluster_url.replace("127.0.0.1", host))) as app:
                await app.send_many_async([tasks.echo.call(1)])
        done.set()
        assert await busy

    asyncio.run(scenario())


def test_a_wait_needs_no_free_long_poll(tasks):
    async def scenario():
        async with contextlib.AsyncExitStack() as turns:
            for _ in range(256):
                await turns.enter_async_context(ASYNC.turn(PATIENCE, long=True))
            await asyncio.wait_for(run.wait_async(), PATIENCE)

    (run := tasks.echo.send(1)).cancel()
    with raises("task_cancelled"):
        asyncio.run(scenario())


@pytest.mark.slow
def test_a_wait_leaves_a_silent_manager_in_time(cluster_url, tasks, cleanup):
    (run := tasks.echo.send(1)).cancel()
    with socket.create_server(("127.0.0.1", 0)) as silent, raises("task_cancelled"):
        app = App([f"127.0.0.1:{silent.getsockname()[1]}", cluster_url])
        cleanup.callback(app.close)
        app.internals.sender.backend.cluster.current = app.internals.sender.backend.cluster.managers[0]
        app.run(run.id).wait(8)


def test_a_sender_leaves_a_manager_without_a_center_only_for_one_that_has_it(cluster_url, tasks):
    for other, moves in [({}, True), ({"centerAwayFor": 9}, False), (BatonError("silent", code="unavailable"), False)]:
        cluster = (app := App([cluster_url] * 2)).internals.sender.backend.cluster
        first = cluster.current
        with mock.patch.object(cluster, "try_once", side_effect=[{"tasks": [{"taskId": "1"}], "centerAway": True}, other]):
            app.send_many([tasks.echo.call(1)])
        assert (cluster.current is not first) == moves


def test_a_list_may_take_any_time_while_it_makes_progress(tasks):
    full = {"error": {"code": "retry_later", "detail": "the queue is full", "retryable": True}}
    answers = [{"tasks": [{"taskId": "1"}] + [full] * left} for left in (2, 1, 0)]
    with mock.patch.object(tasks.app.internals.sender.backend.cluster, "try_once", side_effect=answers) as tries:
        with mock.patch("baton_client.transport.cluster.monotonic", lambda: 50 * tries.call_count):
            assert len(tasks.echo.send_many([{"value": 1}] * 3)) == 3


def test_an_event_is_read_as_it_was_published(tasks, queue):
    topic = tasks.app.topic(f"{queue}/prices")
    with raises("not_found"):
        topic.publish(1)
    topic.create(compact=True)
    offset = asyncio.run(topic.publish_async("12", entity="tea/ü", subject="eu.tea"))
    event, = topic.read(match=["us.*", "eu.#"])
    assert (event.offset, event.payload, event.entity, event.subject) == (offset, "12", "tea/ü", "eu.tea")


@pytest.mark.slow
def test_a_topic_is_read_beyond_one_page(tasks, queue):
    (topic := tasks.app.topic(queue)).create()
    offsets = [topic.publish("x" * 500_000, subject=subject) for subject in "ababa"]
    assert [event.offset for event in topic.read(match="a")] == offsets[::2]


@pytest.mark.slow
def test_a_dev_cluster_can_have_chaos_and_ends_with_its_context(tasks):
    with dev_cluster(chaos=True, app=tasks.app):
        assert "chaos" in block(tasks.app.internals.sender.backend.request(BLOCKING, "GET", "/info"))
    assert "chaos" not in block(tasks.app.internals.sender.backend.request(BLOCKING, "GET", "/info"))


def test_a_dev_cluster_says_why_it_does_not_start(tmp_path, cleanup):
    with raises("unavailable", "nonsense"):
        cleanup.enter_context(dev_cluster(chaos="nonsense"))
    with mock.patch.dict(os.environ, PATH=str(tmp_path)), raises("unavailable", "PATH"):
        cleanup.enter_context(dev_cluster())


def test_answers_may_be_error_pages_chunked_or_ended_by_closing(cleanup):
    answers = [b"HTTP/1.1 502 Bad Gateway\r\ncontent-length: 6\r\nConnection: close\r\n\r\n<html>",
               b'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\na;x=y\r\n{"status":\r\n4\r\n"A"}\r\n0\r\nTrailer: 1\r\n\r\n',
               b'HTTP/1.0 200 OK\r\n\r\n{"status":"B"}']
    with socket.create_server(("127.0.0.1", 0)) as server, ThreadPoolExecutor() as threads:
        server.settimeout(PATIENCE)
        app = App(f"127.0.0.1:{server.getsockname()[1]}/baton/")
        cleanup.callback(app.close)
        run = app.run(7)
        statuses = threads.submit(lambda: run.status() + run.status())
        for answer in answers:
            with server.accept()[0] as connection:
                assert b"GET /baton/api/v1/tasks/7 " in connection.recv(4096)
                connection.sendall(answer)
        assert statuses.result(PATIENCE) == "AB"


def test_a_handler_that_returns_a_run_has_its_id_as_the_result(app, recorder, echo):
    run = app.task(name="forward")(lambda: echo.send(7)).send()
    recorder.drain()
    assert app.run(run.result()).result() == 7
