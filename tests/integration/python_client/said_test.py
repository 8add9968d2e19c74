"""Tests easily overlooked statements of docs/reference/protocol.md against real daemons."""
import pytest

from tests.harness.protocol import broker, error
from tests.integration.python_client.answers import connect, refusal
from tests.integration.python_client.baton_client import Claim, Connection, Consumer, Producer

Outcomes = list[tuple[int, str]]


def operate(connection: Connection, *operations: broker.Operation, answered_through: int = 0) -> Outcomes:
    """The outcomes that OPERATIONS_DONE has; the payload of each operation is dots."""
    request = broker.Operations(answered_through=answered_through, operation=operations)
    dots = b"." * sum(operation.length for operation in operations)
    done = connection.ask(broker.OPERATIONS, request, broker.OPERATIONS_DONE, broker.OperationsDone, dots)
    return [(outcome.seq, error.ErrorCode.Name(outcome.code)) for outcome in done.outcome]


def ack(claim: Claim, seq: int, **fields: object) -> broker.Operation:
    return broker.Operation(seq=seq, kind=broker.ACK, task=claim.task, token=claim.token, **fields)


@pytest.mark.cluster(managers=2)
def test_an_old_connection_to_another_manager_stays_open_and_gets_no_tasks(cluster):
    old, new = (connect(manager) for manager in cluster.managers)
    Producer(old).produce("q", [b"one", b"two"])
    consumer = Consumer("q")
    consumer.attach(old)
    claim = consumer.claim()
    assert consumer.attach(new) == []

    demand = broker.Demand(line=7, queue="q", total=9, lease_ms=30000)
    assert refusal(old.ask, broker.DEMAND, demand, 0, broker.Tasks)[0] == "CONFLICT"
    pong, _ = old.answer(old.send(broker.PING, broker.Ping(sent=3)), broker.PONG, broker.Ping)
    assert pong.sent == 3, "it is open"
    consumer.ack(claim)
    assert consumer.claim().payload == b"two"


@pytest.mark.cluster(managers=2)
def test_the_shard_of_produced_is_the_managers_own_also_for_moved_tasks(cluster):
    first, second = (connect(manager) for manager in cluster.managers)
    producer = Producer(first)
    [task] = producer.send_request(producer.request("q", [b"x"], 1), [b"x"])
    first.query(task_show=broker.TaskShow(task=task))  # The ledger keeps the copy that it hears of first.
    moved = producer.request("q", [b"x"], 1, moved=True, maybe_at=[first.hello.shard])
    answer = second.ask(broker.PRODUCE, moved, broker.PRODUCED, broker.Produced, b"x")
    assert answer.run[0].first_task == task
    assert (answer.shard, task >> 44) == (second.hello.shard, first.hello.shard)


@pytest.mark.cluster(managers=1)
def test_a_second_ack_is_ok_and_what_was_answered_has_no_outcome(cluster):
    connection = connect(cluster.managers[0])
    Producer(connection).produce("q", [b"x"])
    consumer = Consumer("q")
    consumer.attach(connection)
    claim = consumer.claim()
    assert operate(connection, ack(claim, 1, length=1)) == [(1, "OK")]
    assert operate(connection, ack(claim, 2, length=3)) == [(2, "OK")], "a second one"
    assert connection.query(task_result=broker.TaskResult(task=claim.task))[1] == b".", "the first result stays"
    nack = broker.Operation(seq=3, kind=broker.NACK, task=claim.task, token=claim.token)
    assert operate(connection, nack) == [(3, "CLAIM_SUPERSEDED")]
    assert operate(connection, ack(claim, 2), answered_through=3) == [], "the answer comes, without an outcome"


@pytest.mark.cluster(managers=1)
def test_an_empty_result_is_none(cluster):
    connection = connect(cluster.managers[0])
    Producer(connection).produce("q", [b"x"])
    consumer = Consumer("q")
    consumer.attach(connection)
    claim = consumer.claim()
    consumer.ack(claim, b"")
    assert refusal(connection.query, task_result=broker.TaskResult(task=claim.task))[0] == "NOT_FOUND"


@pytest.mark.cluster(managers=1)
def test_wants_next_and_the_demand_for_the_same_place_are_one_task(cluster):
    connection = connect(cluster.managers[0])
    Producer(connection).produce("q", [b"1", b"2", b"3"])
    consumer = Consumer("q")
    consumer.attach(connection)
    assert operate(connection, ack(consumer.claim(), 1, wants_next=True)) == [(1, "OK")]
    assert consumer.claim(), "the next one comes without a DEMAND"
    connection.send(broker.DEMAND, broker.Demand(line=1, queue="q", total=2, lease_ms=30000))
    assert consumer.claim(seconds=0.5) is None, "the total that counts the answered operation"
