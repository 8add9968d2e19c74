"""Sending works without the functions that Windows or eventlet lack, and with descriptors that select() cannot take."""

import asyncio
import os
import resource
import select
import socket
from unittest import mock

from baton_client.testing import dev_cluster
from baton_client.transport.waiting import ASYNC, is_ready
from support import PATIENCE, raises


class LoopOfWindows(asyncio.SelectorEventLoop):
    def add_reader(self, *arguments):
        raise NotImplementedError

    add_writer = remove_reader = remove_writer = add_reader


def test_sending_and_a_dev_cluster_need_neither_poll_nor_pread_nor_a_loop_that_watches_sockets(tasks, monkeypatch):
    async def scenario():
        run = await tasks.echo.send_async(1)
        waiting = asyncio.create_task(run.wait_async(PATIENCE))
        await run.cancel_async()
        with raises("task_cancelled"):
            await waiting

    monkeypatch.delattr(select, "poll")
    monkeypatch.delattr(os, "pread")
    with dev_cluster(app=tasks.app), asyncio.Runner(loop_factory=LoopOfWindows) as runner:
        assert tasks.echo.send(1).status() == "PENDING"
        runner.run(scenario())


def test_a_wait_for_a_silent_socket_ends_in_a_loop_that_cannot_watch_it():
    one, other = socket.socketpair()
    with one, other, asyncio.Runner(loop_factory=LoopOfWindows) as runner:
        assert not runner.run(ASYNC.ready(one, False, 0.01))


def test_a_failed_connect_that_is_reported_as_exceptional_ends_the_wait(monkeypatch):
    monkeypatch.delattr(select, "poll")
    with socket.socket() as sock, mock.patch("select.select", lambda reads, writes, exceptional, timeout: ([], [], exceptional)):
        assert is_ready(sock, True, PATIENCE)


def test_sending_works_with_descriptors_above_1024(tasks, cleanup):
    limits = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(limits[0], 2048), limits[1]))
    cleanup.callback(resource.setrlimit, resource.RLIMIT_NOFILE, limits)
    while cleanup.enter_context(open(os.devnull)).fileno() < 1024:
        pass
    assert tasks.echo.send(1).status() == "PENDING"
