"""Sends every field of a release's protocol to two managers, and checks their answers.

protocol_test.py runs this with the release's folder and the managers' addresses. It is a program of its own because one process
can load only one version of the protocol's classes. They and the client of 0.1.0 are on its PYTHONPATH.
"""
import importlib
import runpy
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import baton_client as client
from baton_client import Claim, Connection, Consumer, Producer
from proto import broker_pb2 as broker
from proto import error_pb2 as error

from tests.harness.waiting import await_condition

RELEASE, MANAGERS = Path(sys.argv[1]), sys.argv[2:]
REQUESTS = [broker.Hello, broker.Ping, broker.Produce, broker.ProducerResolved, broker.Attach, broker.Demand,
            broker.EndWait, broker.Operations, broker.Heartbeat, broker.Act, broker.Query]
if (RELEASE / "proto/events.proto").exists():
    REQUESTS.append(importlib.import_module("proto.events_pb2").Follow)
if (RELEASE / "proto/topics.proto").exists():
    REQUESTS.append(importlib.import_module("proto.topics_pb2").TopicRequest)
# Fields that only daemons send, or that are unused.
NOT_A_CLIENTS = {f"Hello.{name}" for name in ("feature", "credentials_kind", "credentials", "cluster", "cluster.hi",
                                              "cluster.lo", "name", "store", "store.hi", "store.lo", "generation_seen",
                                              "index_seen", "page", "life", "life.hi", "life.lo", "to", "protection",
                                              "protection.tls", "protection.tls_optional", "protection.auth")}


def all_fields(descriptor: Any, path: str) -> Iterator[str]:
    for field in descriptor.fields:
        yield f"{path}.{field.name}"
        if field.message_type:
            yield from all_fields(field.message_type, f"{path}.{field.name}")


def set_fields(message: Any, path: str) -> Iterator[str]:
    for field, value in message.ListFields():
        yield f"{path}.{field.name}"
        if field.message_type:
            for one in value if field.label == field.LABEL_REPEATED else [value]:
                yield from set_fields(one, f"{path}.{field.name}")


class Used:
    """Notes every field that the client sends."""

    def __init__(self) -> None:
        self.fields: set[str] = set()
        self._encode = client.encode

    def encode(self, frame_type: int, request_id: int, message: Any, payload: bytes = b"") -> bytes:
        self.fields.update(set_fields(message, message.DESCRIPTOR.name))
        return self._encode(frame_type, request_id, message, payload)


def connect(address: str) -> Connection:
    def try_once() -> Connection | None:
        connection = Connection(address)
        if connection.hello.shard:
            return connection
        connection.close()
        return None
    return await_condition(try_once, 60, "the manager stores tasks")


def confirmed(items: list[Any]) -> list[int]:
    assert all(item.code == error.OK for item in items), items
    return [item.first_task for item in items]


def produce(a: Connection, b: Connection) -> dict[str, int]:
    """Produces tasks that use every option. Returns them by payload."""
    a.ask(broker.PING, broker.Ping(sent=7), broker.PONG, broker.Ping)
    producer = Producer(a)
    [plain] = producer.produce("all", [b"plain"])
    options = broker.TaskOptions(priority=9, delay_ms=1, time_to_live_ms=3600000, wait_timeout_ms=3600000,
                                 attempt_timeout_ms=3600000, total_timeout_ms=3600000, max_attempts=9, key=b"key",
                                 order_key="order", fair_key="fair", fair_weight=2, type="type", after=[plain],
                                 on_failed=broker.IGNORE)
    [asks] = confirmed(producer.produce_with("all", [b"asks"], [options]))
    [same] = producer.produce_with("all", [b"asks"], [options])
    assert same.duplicate and same.first_task == asks and same.state in (broker.DELAYED, broker.BLOCKED), same
    [later] = confirmed(producer.produce_with("all", [b"later"], [broker.TaskOptions(not_before_wall_ms=1790000000000)]))

    # The answer was lost, and another manager is asked: the same task.
    request = producer.request("all", [b"moved"], producer.resolved_below)
    [first] = producer.send_request(request, [b"moved"])
    a.query(task_show=broker.TaskShow(task=first))  # The ledger keeps the copy that it hears of first.
    producer.connection = b
    moved = producer.request("all", [b"moved"], producer.resolved_below, moved=True, maybe_at=[a.hello.shard])
    assert producer.send_request(moved, [b"moved"]) == [first]
    b.send(broker.PRODUCER_RESOLVED, broker.ProducerResolved(producer=producer.id, resolved_below=producer.resolved_below + 1))
    return {"plain": plain, "asks": asks, "later": later, "moved": first}


def take(consumer: Consumer, task: int) -> Claim:
    """Claims this specific task."""
    consumer._line += 1
    consumer.connection.send(broker.DEMAND, broker.Demand(line=consumer._line, queue="all", total=len(consumer._seen) + 1,
                                                          lease_ms=30000, task=task))
    claim = consumer.claim()
    assert claim and claim.task == task, claim
    return claim


def work(a: Connection, b: Connection, tasks: dict[str, int]) -> None:
    """Exercises every operation with all its fields."""
    consumer = Consumer("all", window=0)
    consumer.attach(a)
    claim = take(consumer, tasks["plain"])
    assert claim.payload == b"plain" and claim.attempt == 1
    consumer.extend(claim, 40000)
    consumer.save(claim, b"half", percent=50, progress="page 4")
    assert consumer.heartbeat() == []
    # The session moves to another manager and keeps its claims.
    a.close()
    assert consumer.attach(b) == []
    consumer.nack(claim, b"again", delay_ms=1)
    claim = take(consumer, tasks["plain"])
    assert claim.checkpoint == b"half" and claim.attempt == 2
    consumer.release(claim, started=True)
    claim = take(consumer, tasks["plain"])
    [child] = confirmed(Producer(b).produce_with("children", [b"child"], [broker.TaskOptions(
        parent=claim.task, parent_token=claim.token, with_completion=True)]))
    consumer.ack(claim, b"result", content_type="text/plain", on_failed_child=broker.IGNORE, wants_next=True)
    assert show(b, child).state == broker.READY
    assert b.act(broker.KILL, [child], b"not needed") == [(error.OK, "", broker.DEAD)]
    assert show(b, claim.task).state == broker.DONE

    claim = take(consumer, tasks["asks"])
    assert claim.options.type == "type" and claim.options.key == b"key" and claim.options.priority == 9
    consumer.nack(claim, b"never", dead=True)
    consumer.ack(take(consumer, tasks["later"]))
    consumer.ack(take(consumer, tasks["moved"]))
    b.ask(broker.END_WAIT, broker.EndWait(line=consumer._line), broker.WAIT_ENDED, broker.WaitEnded)


def show(connection: Connection, task: int) -> Any:
    return connection.query(task_show=broker.TaskShow(task=task))[0].task


def look(connection: Connection, tasks: dict[str, int]) -> None:
    """Sends every query and checks the answer fields of 0.1.0."""
    ask = lambda **what: connection.query(**what)[0]  # noqa: E731
    plain, dead = tasks["plain"], tasks["asks"]
    listed = ask(task_list=broker.TaskList(queue="all", state=broker.DEAD, limit=10, reason_has=b"never", attempts_min=1,
                                           order_key="order", fair_key="fair", created_before_wall_ms=1 << 42)).tasks.task
    assert [task.task for task in listed] == [dead]
    first = ask(task_list=broker.TaskList(queue="all", limit=1)).tasks
    assert first.next and ask(task_list=broker.TaskList(queue="all", limit=9, cursor=first.next)).tasks.task
    answer, payload = connection.query(task_result=broker.TaskResult(task=plain))
    assert payload == b"result" and answer.result.content_type == "text/plain"
    assert connection.query(task_payload=broker.TaskPayload(task=plain))[1] == b"plain"
    assert ask(task_wait=broker.TaskWait(task=plain)).task.state == broker.DONE
    assert ask(task_explain=broker.TaskExplain(task=dead)).explanation.because == broker.EXPLAIN_DEAD
    history = ask(task_history=broker.TaskHistory(task=plain, limit=1)).history
    assert history.event[0].cause == "created" and history.next
    rest = ask(task_history=broker.TaskHistory(task=plain, limit=100, cursor=history.next)).history.event
    assert {"granted", "saved", "nack", "released", "ack"} <= {event.cause for event in rest}
    assert ask(queue_list=broker.QueueList(prefix="al", limit=5)).queues.queue[0].done == 3
    assert not ask(queue_list=broker.QueueList(limit=5, cursor="zz")).queues.queue
    managers = ask(manager_list=broker.ManagerList()).managers.manager
    assert [manager.name for manager in managers if manager.up] == ["m1", "m2"]
    removal = broker.Query(timeout_ms=5000, manager_remove=broker.ManagerRemove(name="m1"))
    assert connection.ask(broker.QUERY, removal, broker.ANSWER, broker.Answer).code == error.CONFLICT
    assert ask(center_status=broker.CenterStatus()).center.leader
    assert ask(audit_status=broker.AuditStatus()).audit.violations == 0
    copy = broker.TaskOptions(retry_of=dead)
    [copied] = confirmed(Producer(connection).produce_with("all", [b""], [copy]))
    assert show(connection, copied).retry_of == dead
    assert ask(queue_purge=broker.QueuePurge(queue="all")).purge.tasks == 1


def set_queue(connection: Connection) -> None:
    """Sends every setting of 0.1.0, changing only one."""
    connection.query(queue_set=broker.QueueSet(queue="all", settings=broker.QueueSettings(keep=broker.KEEP_ALL)))
    settings = connection.query(queue_show=broker.QueueShow(queue="all"))[0].queue.settings
    assert settings.keep == broker.KEEP_ALL
    settings.weight = 3
    connection.query(queue_set=broker.QueueSet(queue="all", settings=settings))
    assert connection.query(queue_show=broker.QueueShow(queue="all"))[0].queue.settings == settings


def main() -> None:
    used = Used()
    client.encode = used.encode
    a, b = map(connect, MANAGERS)
    set_queue(a)
    tasks = produce(a, b)
    work(a, b, tasks)
    look(b, tasks)
    for additions in sorted(RELEASE.parent.glob("protocol_*/additions.py")):
        if additions.parent.name <= RELEASE.name:
            runpy.run_path(str(additions))["say_all"](*MANAGERS)
    wanted = {field for request in REQUESTS for field in all_fields(request.DESCRIPTOR, request.DESCRIPTOR.name)}
    missing = wanted - NOT_A_CLIENTS - used.fields
    assert not missing, f"never sent: {sorted(missing)}"


main()
