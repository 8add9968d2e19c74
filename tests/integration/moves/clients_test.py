"""Clients spread over the managers, and notice no manager that is drained, is full or gets a new shard."""
import contextlib
import itertools
import os
import socket
import struct
import subprocess
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

import pika
import pytest

from packages.python.baton_client import App
from tests.harness.cluster import Cluster
from tests.harness.crc32c import crc32c
from tests.harness.daemon import Daemon, door_of, set_flag
from tests.harness.load import Load
from tests.harness.old_programs import programs_of
from tests.harness.rest import await_ready, claims, failed_checks, metrics, operate, post, submit
from tests.harness.security import context_of
from tests.harness.shards import copies_of
from tests.harness.waiting import PATIENCE, await_condition
from tests.harness.watched import Watched
from tests.harness.worker import Worker
from tests.integration.amqp.doors import channel_at, drain, publish
from tests.integration.copies.copies import NO_ROOM, check_refuses

CONFIRMED = "baton_produce_confirmed_total"


def storing(cluster: Cluster, send: Callable[[], object]) -> set[str]:
    """The managers that confirm tasks during the call."""
    before = [metrics(manager.http)[CONFIRMED] for manager in cluster.managers]
    send()
    return {manager.name for manager, count in zip(cluster.managers, before) if metrics(manager.http)[CONFIRMED] > count}


def only(cluster: Cluster, manager: Daemon) -> contextlib.AbstractContextManager[object]:
    """Programs that start in the block are given no other address."""
    return mock.patch.object(cluster, "addresses", lambda: manager.address)


@contextlib.contextmanager
def busy_doors(manager: Daemon) -> Iterator[Callable[[], None]]:
    """Callers that never repeat a request use both doors, and must get each task once. Yields a wait for their progress."""
    over, rounds = threading.Event(), {"plain": 0, "numbered": 0, "amqp": 0}

    def numbers(name: str) -> Iterator[int]:
        for rounds[name] in itertools.takewhile(lambda _: not over.wait(0.01), itertools.count(1)):
            yield rounds[name]

    def by_http(queue: str, query: str) -> None:
        for number in numbers(queue):
            task = post(manager.http, "/tasks" + query.format(number), {"queue": queue})["taskId"]
            claim, = claims(manager, queue)
            assert (claim["taskId"], operate(manager, claim, "complete", result="stored")) == (task, 200)

    def by_amqp() -> None:
        with channel_at(f"amqp://guest:guest@{door_of(manager)}") as channel:
            channel.queue_declare("amqp", durable=True)
            deliveries = channel.consume("amqp", inactivity_timeout=PATIENCE)
            for number in numbers("amqp"):
                publish(channel, "amqp", number)
                method, _, body = next(deliveries)
                assert body == b"%d" % number
                channel.basic_ack(method.delivery_tag)

    def await_progress() -> None:
        before = dict(rounds)
        await_condition(lambda: [caller.result() for caller in callers if caller.done()]
                        or all(rounds[name] > count + 2 for name, count in before.items()), PATIENCE, ("the doors work", rounds))

    with ThreadPoolExecutor(3) as pool:
        callers = [pool.submit(by_http, "plain", ""), pool.submit(by_amqp),
                   pool.submit(by_http, "numbered", "?producer=" + "a" * 32 + "&seq={0}&resolvedBelow={0}")]
        try:
            await_progress()
            yield await_progress
            await_progress()
        finally:
            over.set()
    for caller in callers:
        caller.result()


def remove_through_itself(cluster: Cluster, manager: Daemon) -> None:
    manager.expect_exit(0)
    cluster.baton("manager", "remove", manager.name, managers=manager.address)
    manager.await_exit(0)
    assert "removed from the cluster, stopping" in manager.said() and "cannot go on" not in manager.said(), manager.said()


def fill_disk(manager: Daemon) -> None:
    manager.terminate()
    set_flag(manager, "--disk-free-min", NO_ROOM)
    manager.start().await_said("clients are forwarded")


@pytest.mark.cluster(managers=2, copies=1)
def test_one_address_is_enough_to_spread(cluster):
    def by_program(*flags: str) -> None:
        cluster.baton("produce", "-q", "q", *flags, stdin="x\n", managers=first.address)

    def by_python(spread: bool | None = None) -> None:
        with contextlib.closing(App(first.http, spread=spread)) as app:
            app.declare(name="task")(lambda: None).send()

    def await_both(send: Callable[[], object]) -> None:
        for name in ("m2", "m1"):
            await_condition(lambda: storing(cluster, send) == {name}, PATIENCE, f"{name} gets a task")

    first = cluster.managers[0]
    await_both(lambda: by_program("--spread"))
    await_both(lambda: by_python(True))
    for send in (by_program, by_python):
        with mock.patch.dict(os.environ, BATON_SPREAD="1"):
            await_both(send)
        assert storing(cluster, send) == {"m1"}
    with mock.patch.dict(os.environ, BATON_SPREAD="yes"):
        cluster.baton("queue", "ls", code=2)


def check_clients_outlive_their_only_manager(cluster: Cluster) -> None:
    leaving = cluster.managers[0]
    cluster.produce("held", ["x"])
    worker = Worker(cluster, "held", "-n", 1, command="until [ -e {ended} ]; do sleep 0.1; done; echo result", managers=leaving.address)
    with contextlib.ExitStack() as stack:
        with only(cluster, leaving):
            load = stack.enter_context(Load(cluster, rate=100))
        worker.await_begun()
        with busy_doors(leaving):
            cluster.baton("manager", "drain", leaving.name, "--wait", managers=leaving.address)
            assert failed_checks(leaving) == {"draining"}
            assert metrics(leaving.http)['baton_ready{check="draining"}'] == 0
        remove_through_itself(cluster, leaving)
        load.await_progress()
    worker.ended.touch()
    assert [(row["attempt"], row["outcome"]) for row in worker.finish(0)[0]] == [(1, "done")]


@pytest.mark.cluster(managers=2, copies=1, amqp=True)
def test_clients_outlive_their_only_manager(cluster):
    check_clients_outlive_their_only_manager(cluster)


@pytest.mark.slow
@pytest.mark.cluster(managers=4, copies=3, amqp=True)
def test_clients_outlive_their_only_manager_with_three_copies(cluster):
    check_clients_outlive_their_only_manager(cluster)


@pytest.mark.slow
@pytest.mark.cluster(managers=2, copies=1)
def test_agents_publishers_and_readers_outlive_their_only_manager(cluster):
    def spawn(name: str, *words: object) -> Watched:
        program = Watched(name, cluster.folder / f"{name}.log")
        with open(program.log.with_suffix(".out"), "wb") as out:
            program.spawn(cluster.command(*words, managers=leaving.address), stdin=subprocess.PIPE, stdout=out)
        return program

    def check_all_work(word: str) -> None:
        publisher.process.stdin.write(f"{word}\n".encode())
        publisher.process.stdin.flush()
        task = cluster.baton("produce", "-q", "jobs", "--type", "SHELL", stdin="echo done\n").strip()
        cluster.baton("task", "wait", task)
        for program, text in ((reader, word), (events, task)):
            await_condition(lambda: text in program.log.with_suffix(".out").read_text(), PATIENCE, f"{program.name} prints {text}")

    leaving = cluster.managers[0]
    cluster.baton("topic", "create", "t")
    spawn("agent", "agent", "--name", "a", "-q", "jobs", "--allow", "shell", "--work-dir", cluster.folder / "work")
    publisher, reader = spawn("publisher", "topic", "publish", "t"), spawn("reader", "topic", "read", "t", "--follow")
    events = spawn("events", "events", "--from", "1h", "--follow")
    check_all_work("before")
    cluster.baton("manager", "drain", leaving.name, "--wait")
    remove_through_itself(cluster, leaving)
    check_all_work("after")


@pytest.mark.slow
@pytest.mark.cluster(managers=4, copies=3, amqp=True)
def test_no_caller_notices_a_new_shard(cluster):
    owner = cluster.managers[0]
    with only(cluster, owner), Load(cluster, rate=100), busy_doors(owner) as await_progress:
        for _ in range(10):
            cluster.baton("manager", "drain", owner.name)
            cluster.baton("manager", "drain", owner.name, "--cancel")
            await_ready(owner)
            await_condition(lambda: owner.name in storing(cluster, await_progress), PATIENCE, "it stores tasks again")


@pytest.mark.slow
@pytest.mark.cluster(managers=4, copies=3)
def test_clients_of_earlier_releases_work_through_a_drained_manager(cluster):
    releases = {release: programs_of(release) for release in ("0.1.0", "0.2.0", "0.3.0")}
    with only(cluster, leaving := cluster.managers[0]), contextlib.ExitStack() as stack:
        before = stack.enter_context(Load(cluster, rate=100, programs=releases["0.3.0"]))
        cluster.baton("manager", "drain", leaving.name, "--wait")
        before.await_progress()
        for release, programs in releases.items():
            stack.enter_context(Load(cluster, f"of-{release}", rate=100, programs=programs))


@pytest.mark.slow
@pytest.mark.cluster(managers=2, copies=1, amqp=True)
def test_a_full_manager_has_another_serve_its_clients(cluster):
    full, other = cluster.managers
    fill_disk(full)
    with busy_doors(full):
        assert storing(cluster, lambda: cluster.shards.fill(full, "large", 10)) == {other.name}
        assert len(cluster.consume("large", 50, "-j", 50, managers=full.address)) == 50
    other.kill()
    full.await_said("clients are no longer forwarded")
    check_refuses(full)


@pytest.mark.slow
@pytest.mark.cluster(managers=5, copies=3)
def test_a_shard_whose_copies_all_have_room_is_preferred(cluster):
    cluster.shards.await_even()
    full = cluster.managers[-1]
    fill_disk(full)

    def is_stored_well(manager: Daemon) -> bool:
        roomy = {row["owner"] for row in cluster.shards.rows().values() if full.name not in copies_of(row) and not row["sealed"]}
        return storing(cluster, lambda: submit(manager, "q")) <= roomy
    await_condition(lambda: all(map(is_stored_well, cluster.managers)), PATIENCE, "no task goes to a shard with a full copy")


def answer_to_forwarded_hello(manager: Daemon, tls_dir: Path) -> bytes:
    """The HELLO has the role of a client, the credentials kind `forwarded` and the name m1."""
    hello = b"\x08\x01\x10\x01\x18\x01\x32\x09forwarded\x4a\x02m1"
    head = struct.pack("<4sHHQII", b"BTN\x01", 1, 0, 1, len(hello), 0)
    host, port = manager.address.split(":")
    with context_of(tls_dir).wrap_socket(socket.create_connection((host, int(port)), PATIENCE), server_hostname=host) as link:
        link.sendall(head + struct.pack("<I", crc32c(head + hello)) + hello)
        return link.recv(4096)


@pytest.mark.cluster(managers=2, tls=True, amqp=True)
def test_a_forwarded_client_keeps_its_user_and_rights(cluster):
    full, other = cluster.managers
    secret = cluster.security.add_user("ann", "produce,consume,operate:own*")
    fill_disk(full)
    task = cluster.security.run_as("ann", "produce", "-q", "own", stdin="x\n", managers=full.address).split()[0]
    assert "ann" in cluster.baton("task", "history", task)
    assert "user 'ann' may not" in cluster.security.run_as("ann", "produce", "-q", "other", stdin="x\n", managers=full.address, code=7)
    assert storing(cluster, lambda: submit(full, "other")) == {other.name}
    host, port = door_of(full).split(":")
    with channel_at(pika.ConnectionParameters(host, int(port), credentials=pika.PlainCredentials("ann", secret),
                                              ssl_options=pika.SSLOptions(context_of(cluster.security.trust_only()), host))) as channel:
        channel.queue_declare("own.amqp")
        publish(channel, "own.amqp", "m")
        assert await_condition(lambda: drain(channel, "own.amqp"), PATIENCE, "it is delivered") == ["m"]
    for tls_dir in (cluster.security.trust_only(), cluster.security.admin):
        assert b"needs the certificate of baton://baton/manager/m1" in answer_to_forwarded_hello(other, tls_dir)
