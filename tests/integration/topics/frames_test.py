#!/usr/bin/python3
"""What only a client with frames of its own can ask about a topic."""
import contextlib
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT, GENERATED = Path(__file__).resolve().parents[3], tempfile.TemporaryDirectory()
subprocess.run(["protoc", "--python_out", GENERATED.name, *(f"proto/{name}.proto" for name in ("error", "broker", "events", "topics"))],
               cwd=ROOT, check=True)
sys.path[:0] = [GENERATED.name, str(ROOT / "tests/integration/python_client")]
from tests.harness.cluster import Cluster
from tests.harness.topics import check_numbers
from tests.integration.python_client import baton_client as client
from tests.integration.cases import run
from proto import broker_pb2 as broker
from proto import error_pb2 as error
from proto import topics_pb2 as wire
from tests.harness.daemon import Daemon


def ask(manager: Daemon, payload: bytes, **what: object) -> wire.TopicAnswer:
    with contextlib.closing(client.Connection(manager.address)) as connection:
        return connection.ask(broker.TOPIC_REQUEST, wire.TopicRequest(topic="t", **what), broker.TOPIC_ANSWER, wire.TopicAnswer, payload)


def a_read_may_not_bring_a_large_payload() -> None:
    with Cluster(managers=1, copies=1) as cluster:
        cluster.topics.run("create t")
        cluster.topics.leader_of("t")
        assert [ask(cluster.door(), payload, read={}).code for payload in (b"", bytes(1 << 20))] == [error.OK, error.TOO_LARGE]


def a_repetition_at_the_next_leader_gets_the_first_offset() -> None:
    with Cluster(copies=3) as cluster:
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


def a_refused_event_stays_refused_in_a_repetition_although_its_condition_holds_by_then() -> None:
    with Cluster(managers=1, copies=1) as cluster:
        cluster.topics.run("create t --compact")
        events = [{"length": 1, "entity": "e", "if_offset": 1}, {"length": 1, "entity": "e"}]
        publish = {"publisher": client.new_uuid(), "seq": 1, "event": events}
        for _ in range(2):
            refused, stored = ask(cluster.topics.leader_of("t"), b"x1", publish=publish).published
            assert (refused.code, stored.code, stored.offset) == (error.CONFLICT, error.OK, 1)
        check_numbers(cluster.topics.read("t --from 1"), 1, 1)


def many_publishers_of_large_requests_push_nobody_out() -> None:
    with Cluster(managers=1, copies=1) as cluster:
        cluster.topics.run("create t")
        leader = cluster.topics.leader_of("t")
        publish = {"publisher": client.new_uuid(), "seq": 1, "event": [{"length": 1}]}
        first = ask(leader, b"1", publish=publish)
        codes = {ask(leader, b"", publish={"publisher": client.new_uuid(), "seq": 1, "event": [{}] * 1024}).code for _ in range(300)}
        assert codes == {error.OK}
        leader.restart()
        assert ask(cluster.topics.leader_of("t"), b"1", publish=publish) == first
        assert ask(leader, b"2", publish=publish).code == error.INVALID_ARGUMENT


run([], slow=[a_read_may_not_bring_a_large_payload, a_repetition_at_the_next_leader_gets_the_first_offset,
              a_refused_event_stays_refused_in_a_repetition_although_its_condition_holds_by_then,
              many_publishers_of_large_requests_push_nobody_out])
