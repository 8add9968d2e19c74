"""Each cause that a daemon sends, provoked at real daemons, and the phrase that its message must keep.

The daemons, commands and packages up to 0.4.0 know no causes, and look for these phrases instead. So a phrase may never change.
"""
import json
from contextlib import closing
from itertools import count, repeat
from unittest import mock

import pytest

from tests.harness.cluster import Cluster
from tests.harness.daemon import set_flag
from tests.harness.paths import ROOT
from tests.harness.protocol import broker, center, error
from tests.harness.rest import ask, ask_on, submit
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.centers.mishaps import back_up, go_back
from tests.integration.python_client.answers import connect, items
from tests.integration.python_client.baton_client import BatonError, Connection, new_uuid

PHRASES = {
    "disk_full": "nearly full",
    "queue_has_limit": "has a limit",
    "too_many_queues": "raise --queues-max",
    "dependency_denied": "may not run a task after",
    "center_unreachable": "the center cannot be reached",
    "cannot_store": "cannot store tasks",
    "topic_sealed": "the topic is sealed",
    "manager_online": "' is online",
    "no_credentials": "without a secret",
    "tls_mismatch": "takes only TLS",
    "foreign_cluster": "foreign cluster",
    "ledger_went_back": "ledger went back",
    "name_taken": "belongs to another store",
    "wrong_name": "store belongs to",
    "duplicate_daemon": "another process runs as",
    "removed": "removed from the cluster",
    "memory_full": "short of memory",
}


def cause_of(answer):
    return error.ErrorCause.Name(answer.cause).removeprefix("CAUSE_").lower()


def check_frame(answer, cause):
    assert cause_of(answer) == cause and PHRASES[cause] in answer.message, answer


def check_problem(response, cause):
    problem = json.loads(response[1])
    assert problem["cause"] == cause and PHRASES[cause] in problem["detail"], problem


def await_refusal(link, queues, cause):
    """A manager learns of limits a moment after the center. Each try goes to the next of `queues`."""
    def refusal():
        outcome, = items(link, [], queue=next(queues))
        return outcome if cause_of(outcome) == cause else None
    check_frame(await_condition(refusal, PATIENCE, f"a task is refused with the cause {cause}"), cause)


def connect_as(address, **fields):
    """Connects with other fields in HELLO than a client sends."""
    make_hello = broker.Hello
    with mock.patch.object(broker, "Hello", lambda **usual: make_hello(**{**usual, **fields})):
        return Connection(address)


def refusal_of_hello(address, **fields):
    with pytest.raises(BatonError) as refused:
        connect_as(address, **fields)
    return refused.value.info


def test_the_protocol_and_the_reference_have_the_same_causes():
    assert [name.removeprefix("CAUSE_").lower() for name in error.ErrorCause.keys()] == ["not_sent", "other", *PHRASES]
    reference = (ROOT / "docs/reference/protocol-fields.md").read_text()
    assert all(f"CAUSE_{cause.upper()}" in reference for cause in PHRASES)


@pytest.mark.cluster(managers=1, http=True, center_arguments=["--queues-max", "1"])
def test_limits(cluster):
    manager, = cluster.managers
    cluster.baton("queue", "set", "small", "--max-tasks", "1")
    submit(manager, "small")
    with closing(connect(manager)) as link:
        await_refusal(link, repeat("small"), "queue_has_limit")
        # The first try with a new name only makes the manager ask whether the queue exists.
        await_refusal(link, (f"q{number // 3}" for number in count()), "too_many_queues")
        removal = broker.Query(manager_remove=broker.ManagerRemove(name=manager.name))
        check_frame(link.ask(broker.QUERY, removal, broker.ANSWER, broker.Answer), "manager_online")
    check_problem(ask(manager.http, "/api/v1/tasks", {"queue": "small", "payload": "x"}), "queue_has_limit")
    check_problem(ask(manager.http, "/api/v1/tasks", {"queue": "another", "payload": "x"}), "too_many_queues")


@pytest.mark.cluster(managers=1, http=True)
def test_a_phrase_that_a_user_has_written_is_no_cause(cluster):
    _, text = ask(cluster.managers[0].http, "/api/v1/tasks", {"payload": "x", "delay": "nearly full"})
    assert json.loads(text)["cause"] == "other" and "nearly full" in json.loads(text)["detail"]


@pytest.mark.cluster(managers=1, http=True)
def test_a_manager_without_room_or_center(cluster):
    manager, = cluster.managers
    set_flag(manager, "--disk-free-min", "1000TiB")
    manager.restart()
    with closing(connect(manager)) as link:
        await_refusal(link, repeat("q"), "disk_full")
    check_problem(ask(manager.http, "/api/v1/tasks", {"payload": "x"}), "disk_full")
    cluster.center.kill()
    newcomer = cluster.add_manager("m2").start()
    check_problem(ask(newcomer.http, "/api/v1/tasks", {"payload": "x"}), "cannot_store")
    check_problem(ask(newcomer.http, "/api/v1/queues"), "center_unreachable")
    _, _, said = cluster.run("queue", "pause", "q", "--timeout", "1s", managers=newcomer.address)
    assert "the center must be running" in said, said


@pytest.mark.cluster(managers=1, http=True, center_arguments=["--memory-max", "64KiB"])
def test_a_center_without_memory(cluster):
    manager, = cluster.managers
    with closing(connect(manager)) as link:
        await_refusal(link, repeat("q"), "memory_full")
    check_problem(ask(manager.http, "/api/v1/tasks", {"payload": "x"}), "memory_full")


@pytest.mark.cluster(managers=1, tls=True)
def test_security(cluster):
    manager, = cluster.managers
    check_frame(refusal_of_hello(manager.address), "tls_mismatch")
    task, = submit(manager, "q")
    secret = cluster.security.add_user("shop", "produce:q")
    with closing(cluster.security.https(manager)) as connection:
        check_problem(ask_on(connection, "/api/v1/queues"), "no_credentials")
    with closing(cluster.security.https(manager)) as connection:
        dependent = {"queue": "q", "payload": "x", "after": [task]}
        check_problem(ask_on(connection, "/api/v1/tasks", dependent, Authorization=f"Bearer {secret}"), "dependency_denied")


@pytest.mark.cluster(managers=1, copies=1)
def test_a_sealed_topic(cluster):
    manager, = cluster.managers
    cluster.topics.run("create t")
    back_up(cluster, manager)
    cluster.topics.publish("t", [1])
    manager.restart()
    cluster.topics.await_topic("t", state="ok", end=2)
    go_back(manager)
    manager.start()
    cluster.topics.await_topic("t", state="sealed")
    check_problem(ask(manager.http, "/api/v1/topics/t/events", {"payload": "x"}), "topic_sealed")


def test_daemons_that_a_center_refuses():
    with Cluster(centers=3, managers=1) as cluster:
        leader = cluster.group.leader()
        with closing(connect(cluster.managers[0])) as link:
            own_cluster = link.hello.cluster
        store = new_uuid()
        manager = {"role": broker.ROLE_MANAGER, "name": "m9", "store": store}
        check_frame(refusal_of_hello(leader.address, **manager, cluster=new_uuid()), "foreign_cluster")
        check_frame(refusal_of_hello(leader.address, **manager, cluster=own_cluster, generation_seen=99), "ledger_went_back")

        with closing(connect_as(leader.address, **manager)) as channel:
            def enroll(name):
                commands = center.ChannelCommands(command=[center.Command(enroll=center.Enroll(store=store, name=name))])
                return channel.ask(broker.CHANNEL_COMMANDS, commands, broker.CHANNEL_OUTCOMES, center.ChannelOutcomes).outcome[0].enroll

            check_frame(enroll("m1"), "name_taken")
            assert enroll("m9").code == error.OK
            check_frame(enroll("m8"), "wrong_name")
            cluster.baton("manager", "remove", "m9")
            check_frame(enroll("m9"), "removed")

        follower = next(other for other in cluster.centers if other is not leader)
        twin = {"role": broker.ROLE_CENTER, "name": follower.called, "to": leader.called, "life": new_uuid()}
        check_frame(refusal_of_hello(leader.address, **twin), "duplicate_daemon")
