"""What only a client with frames of its own can ask about a topic."""
import contextlib

import pytest

from tests.harness.daemon import Daemon
from tests.harness.protocol import broker, error, topics as wire
from tests.harness.topics import check_numbers
from tests.integration.python_client import baton_client as client


def ask(manager: Daemon, payload: bytes, **what: object) -> wire.TopicAnswer:
    with contextlib.closing(client.Connection(manager.address)) as connection:
        return connection.ask(broker.TOPIC_REQUEST, wire.TopicRequest(topic="t", **what), broker.TOPIC_ANSWER, wire.TopicAnswer, payload)


@pytest.mark.slow
@pytest.mark.cluster(managers=1, copies=1)
def test_a_read_may_not_bring_a_large_payload(cluster):
    cluster.topics.run("create t")
    cluster.topics.leader_of("t")
    assert [ask(cluster.door(), payload, read={}).code for payload in (b"", bytes(1 << 20))] == [error.OK, error.TOO_LARGE]


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_a_repetition_at_the_next_leader_gets_the_first_offset(cluster):
    cluster.topics.run("create t")
    cluster.topics.publish("t", [1])
    publish = {"publisher": client.new_uuid(), "seq": 1, "event": [{"length": 1}] * 2}
    leader = cluster.topics.leader_of("t")
    first = ask(leader, b"23", publish=publish)
    assert [(one.code, one.offset, one.count) for one in first.published] == [(error.OK, 2, 2)]
    leader.kill()
    assert cluster.topics.publish("t", [4]) == [4]
    assert ask(cluster.topics.leader_of("t"), b"23", publish=publish) == first
    check_numbers(cluster.topics.read("t"), 1, 4)


@pytest.mark.slow
@pytest.mark.cluster(managers=1, copies=1)
def test_a_refused_event_stays_refused_in_a_repetition_although_its_condition_holds_by_then(cluster):
    cluster.topics.run("create t --compact")
    events = [{"length": 1, "entity": "e", "if_offset": 1}, {"length": 1, "entity": "e"}]
    publish = {"publisher": client.new_uuid(), "seq": 1, "event": events}
    for _ in range(2):
        refused, stored = ask(cluster.topics.leader_of("t"), b"x1", publish=publish).published
        assert (refused.code, stored.code, stored.offset) == (error.CONFLICT, error.OK, 1)
    check_numbers(cluster.topics.read("t --from 1"), 1, 1)


@pytest.mark.slow
@pytest.mark.cluster(managers=1, copies=1)
def test_many_publishers_of_large_requests_push_nobody_out(cluster):
    cluster.topics.run("create t")
    leader = cluster.topics.leader_of("t")
    publish = {"publisher": client.new_uuid(), "seq": 1, "event": [{"length": 1}]}
    first = ask(leader, b"1", publish=publish)
    codes = {ask(leader, b"", publish={"publisher": client.new_uuid(), "seq": 1, "event": [{}] * 1024}).code for _ in range(300)}
    assert codes == {error.OK}
    leader.restart()
    assert ask(cluster.topics.leader_of("t"), b"1", publish=publish) == first
    assert ask(leader, b"2", publish=publish).code == error.INVALID_ARGUMENT
