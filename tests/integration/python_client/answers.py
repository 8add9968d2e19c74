"""Helpers for testing single answers, which return refusals instead of raising them. `link` is a connection to a manager."""
import itertools
from contextlib import contextmanager, suppress

from tests.harness.protocol import broker, error
from tests.harness.waiting import await_condition
from tests.integration.python_client.baton_client import BatonError, Connection, ConnectionLost, Consumer, Producer

Options = broker.TaskOptions
_manager_numbers = itertools.count(2)


def connect(manager):
    """Connects once the manager can store tasks. A new manager first has to reach its center."""
    def try_once():
        connection = Connection(manager.address)
        if connection.hello.shard != 0:
            return connection
        connection.close()
        return None
    return await_condition(try_once, 60, f"{manager.name} names the shard that it stores in")


def name(code):
    return error.ErrorCode.Name(code)


def expect_refused(said, words, code="INVALID_ARGUMENT", what=""):
    """Checks that `said`, a (code, message) pair, has this code and contains `words`."""
    assert said[0] == code and words in said[1], f"{what}: {said} instead of {code}, '... {words} ...'"


def refusal(call, *arguments, **named):
    """Returns a call's (code, message), or ("OK", "") on success."""
    try:
        call(*arguments, **named)
    except BatonError as refused:
        return name(refused.code), str(refused)
    return "OK", ""


def items(link, request_options, payloads=(b"x",), queue="bad", **fields):
    """Sends a request from a new producer and returns its outcomes."""
    producer = Producer(link)
    request = producer.request(queue, payloads, 1, options=request_options)
    request.timeout_ms = 3000
    for field, value in fields.items():
        setattr(request, field, value)
    return producer.outcomes(request, list(payloads))


def item(link, payload=b"x", queue="bad", **options):
    """(code, message) of one task with these options."""
    outcome, = items(link, [Options(**options)], (payload,), queue)
    return name(outcome.code), outcome.message


def task(link, queue="bad", payload=b"x", **options):
    outcome, = items(link, [Options(**options)], (payload,), queue)
    assert (name(outcome.code), outcome.message) == ("OK", "")
    return outcome.first_task


def state_of(link, one):
    return broker.TaskState.Name(link.query(task_show=broker.TaskShow(task=one))[0].task.state)


def await_state(link, one, state):
    await_condition(lambda: state_of(link, one) == state, 30, f"task {one} is {state}")
    return one


def task_to_come(link):
    """Returns an id far beyond the end of the active shard."""
    return task(link) + 1_000_000


def task_of_a_removed_manager(cluster, link):
    """Returns a task of a removed manager. Later ids of its shard can never exist."""
    manager = cluster.add_manager(f"m{next(_manager_numbers)}").start()
    cluster.managers.remove(manager)  # It must not be started again for the next case.
    one, = Producer(connect(manager)).produce("removed", [b"x"])
    assert state_of(link, one) == "READY"  # the ledger has heard of it
    manager.kill()
    await_condition(lambda: query_said(link, manager_remove=broker.ManagerRemove(name=manager.name))[0] == "OK", 30,
                    "it is removed when it counts as down")
    return one


@contextmanager
def claimed_task(link, queue, payload=b"x", **options):
    """Claims a task of a new queue on a new connection. Yields (consumer, claim)."""
    task(link, queue, payload, **options)
    consumer = Consumer(queue)
    consumer.attach(Connection(link.address))
    try:
        yield consumer, consumer.claim()
    finally:
        # Otherwise the credit that an ack has freed could take the next case's task, which would wait for the lease.
        with suppress(BatonError, ConnectionLost, OSError):  # a case may have ended the connection
            consumer.end_wait()
        consumer.connection.close()


def operate(consumer, claim, kind, payload=b"", token=None, seq=None, **fields):
    """Returns (code, message) of one operation on the claim."""
    token = claim.token if token is None else token
    seq = consumer.next_seq() if seq is None else seq
    fields.setdefault("task", claim.task)
    request = broker.Operations(operation=[broker.Operation(seq=seq, kind=kind, token=token, length=len(payload), **fields)])
    done = consumer.connection.ask(broker.OPERATIONS, request, broker.OPERATIONS_DONE, broker.OperationsDone, payload)
    return name(done.outcome[0].code), done.outcome[0].message


def query_said(link, **what):
    return refusal(link.query, **what)


def set_queue(link, queue="set", **settings):
    return query_said(link, queue_set=broker.QueueSet(queue=queue, settings=broker.QueueSettings(**settings)))
