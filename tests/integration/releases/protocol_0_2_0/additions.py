"""Says all that a client of 0.2.0 can say beyond 0.1.0, as docs/protocol.md described it."""
from baton_client import Connection, Consumer, Producer
from proto import broker_pb2 as broker
from proto import error_pb2 as error
from proto import events_pb2 as events

FEATURES = {"agents", "bearer_claims", "events", "feature_levels", "runs", "task_search"}


class Adding(Connection):
    """A connection that adds fields to what the client of 0.1.0 sends: Adding(address, Attach=Attach(bearer=True))."""

    def __init__(self, address, **additions):
        self.additions = additions
        super().__init__(address)

    def send(self, frame_type, message, payload=b"", request_id=None):
        if message.DESCRIPTOR.name in self.additions:
            message.MergeFrom(self.additions[message.DESCRIPTOR.name])
        return super().send(frame_type, message, payload, request_id)


def ask(connection, **what):
    return connection.query(**what)[0]


def show(connection, task):
    return ask(connection, task_show=broker.TaskShow(task=task)).task


def produce(connection, queue, **options):
    [item] = Producer(connection).produce_with(queue, [b"x"], [broker.TaskOptions(**options)])
    assert item.code == error.OK, item
    return item.first_task


def attached(address, queue, window=1, **additions):
    consumer = Consumer(queue, window)
    consumer.attach(Adding(address, **additions))
    return consumer


def set_and_remove_a_queue(connection):
    new = broker.QueueSettings(output_bytes=100, cut_off=broker.CUT_OFF_FINISH, failed_keys=broker.FAILED_KEYS_FREE,
                               strategy=broker.STRATEGY_LEAST_LOAD, log_bytes=200, paused=True, paused_for_ms=3600000)
    now = ask(connection, queue_set=broker.QueueSet(queue="spare", settings=new)).queue.settings
    for name in ("output_bytes", "cut_off", "failed_keys", "strategy", "log_bytes", "paused"):
        assert getattr(now, name) == getattr(new, name), now
    assert now.paused_until_wall_ms
    ask(connection, queue_remove=broker.QueueRemove(queue="spare"))
    assert not ask(connection, queue_list=broker.QueueList(prefix="spare", limit=1)).queues.queue
    center = ask(connection, center_finalize=broker.CenterFinalize()).center
    assert center.feature_level == center.feature_level_max >= 5, center


def use_runs(connection, address):
    tasks = Producer(connection).produce("runs", [b"a", b"b", b"c"])
    show(connection, tasks[-1])
    consumer = attached(address, "runs", 3, Hello=broker.Hello(feature=["runs"]))
    granted = []
    while len(granted) < 3:
        while not consumer.connection.pushed:
            assert consumer.connection.take(60)
        for run in broker.Tasks.FromString(consumer.connection.pushed.popleft().metadata).delivery:
            granted += [(run.task + i, run.token + i) for i in range(max(run.count, 1))]
    task, token = min(granted)
    assert sorted(granted) == [(tasks[i], token + i) for i in range(3)], granted
    acks = broker.Operations(operation=[broker.Operation(seq=1, kind=broker.ACK, task=task, token=token, count=3)])
    done = consumer.connection.ask(broker.OPERATIONS, acks, broker.OPERATIONS_DONE, broker.OperationsDone)
    assert [run.code for run in done.outcome for _ in range(max(run.count, 1))] == [error.OK] * 3, done
    assert show(connection, tasks[-1]).state == broker.DONE


def bear_a_claim(connection, here, there):
    """One bearer session claims, and another one, at another manager, ends the claim."""
    task = produce(connection, "borne")
    first, second = (attached(address, "borne", window, Attach=broker.Attach(bearer=True))
                     for address, window in ((here, 1), (there, 0)))
    claim = first.claim()
    second._operate(broker.RENEW, claim)
    assert show(connection, task).started
    child = produce(connection, "found", parent=task, parent_token=claim.token, type="t", name="a child", max_expiries=2,
                    max_total_attempts=3)
    search = broker.TaskList(limit=9, newest_first=True, states=[broker.READY], type="t", name_has="chi", parent=task,
                             created_after_wall_ms=1, started=True)
    assert [(one.task, one.name, one.type) for one in ask(connection, task_list=search).tasks.task] == [(child, "a child", "t")]
    page = ask(connection, consumer_list=broker.ConsumerList(limit=1)).consumers
    rest = ask(connection, consumer_list=broker.ConsumerList(limit=100, cursor=page.next)).consumers
    assert [one.held[0].task for one in [*page.consumer, *rest.consumer] if one.bearer and one.held] == [task]
    second.ack(claim)
    assert show(connection, task).state == broker.BLOCKED


def beat(agent, **load):
    """A heartbeat of an agent; its orders."""
    heartbeat = broker.Heartbeat(token=list(agent.held), load=broker.AgentLoad(**load))
    done = agent.connection.ask(broker.HEARTBEAT, heartbeat, broker.HEARTBEAT_DONE, broker.HeartbeatDone)
    assert done.code == error.OK, done
    return done.orders


def employ(address, name):
    profile = broker.AgentProfile(slots=1, type=["sum"], label=["gpu"])
    agent = attached(address, "moving", Attach=broker.Attach(consumer=name, agent=profile))
    beat(agent, cpu_percent=10, memory_percent=20, free_slots=1)
    return agent


def migrate_with_a_log(connection, here, there):
    ask(connection, queue_set=broker.QueueSet(queue="moving", settings=broker.QueueSettings(keep=broker.KEEP_ALL)))
    task = produce(connection, "moving", type="sum", label=["gpu"])
    ada = employ(here, "ada")
    claim = ada.claim()
    ada._operate(broker.OUTPUT, claim, b"\x00\x06one", log_length=3)
    ada._operate(broker.OUTPUT, claim, b"\x03\x07two", log_offset=3, log_length=3)
    beat(ada, running=1)
    bob = employ(there, "bob")
    act = broker.Act(action=broker.MIGRATE, task=[task], target="bob", token=claim.token)
    assert connection.ask(broker.ACT, act, broker.ACTED, broker.Acted).run[0].code == error.OK
    assert list(beat(ada, running=1).hand_over) == [claim.token]
    assert show(connection, task).migrating_to == "bob"
    ada.save(claim, b"half")
    ada._operate(broker.HAND_OVER, claim)
    moved = bob.claim()
    assert (moved.task, moved.checkpoint) == (task, b"half"), moved
    bob.ack(moved)

    ask(connection, agent_set=broker.AgentSet(name="bob", action=broker.AGENT_DRAIN))
    assert beat(bob, overloaded=True, draining=True).draining
    [listed] = ask(connection, consumer_list=broker.ConsumerList(limit=9, agents_only=True, name="bob")).consumers.consumer
    assert listed.agent.state == broker.AGENT_DRAINING and list(listed.agent.profile.label) == ["gpu"], listed
    leave = broker.Attach(session=bob.session, conn_epoch=bob.conn_epoch + 1, leaving=True)
    bob.connection.send(broker.ATTACH, leave)

    answer, text = connection.query(task_log=broker.TaskLog(task=task, live=True, wait_ms=1, bytes_max=100))
    assert text == b"onetwo" and answer.log.ended, answer
    assert [piece.kind for piece in answer.log.piece] == [broker.LOG_STDOUT, broker.LOG_STDERR], answer
    assert connection.query(task_log=broker.TaskLog(task=task, token=claim.token, offset=3))[1] == b"two"
    assert connection.query(task_log=broker.TaskLog(task=task, last=True))[0].log.ended
    return task


def follow(connection, **what):
    """All events up to now."""
    pages = [connection.ask(broker.FOLLOW, events.Follow(**what), broker.EVENTS, events.Events)]
    what.pop("since_wall_ms", None)
    while not pages[-1].caught_up:
        more = events.Follow(**what | {"after": pages[-1].cursor})
        pages.append(connection.ask(broker.FOLLOW, more, broker.EVENTS, events.Events))
    return pages


def read_events(connection, task):
    pages = follow(connection, since_wall_ms=1, queue="moving", type="sum", task=task, output=True)
    causes = [run.cause for page in pages for run in page.run if run.cause in ("created", "output", "granted", "ack")]
    assert causes == ["created", "granted", "output", "output", "granted", "ack"], causes
    assert {(label.queue, label.type) for page in pages for label in page.label} == {("moving", "sum")}
    start = events.EventCursor(index=1, n=1)
    assert 10 in {run.load.cpu_percent for page in follow(connection, after=start, heartbeats=True) for run in page.run}
    counted = follow(connection, after=start, sample=0)
    assert not any(page.run for page in counted) and any(page.skipped for page in counted)
    waiting = connection.send(broker.FOLLOW, events.Follow(queue="silent", wait_ms=60000))
    connection.send(broker.FOLLOW, events.Follow(cancel=waiting))
    connection.ask(broker.PING, broker.Ping(sent=1), broker.PONG, broker.Ping)


def say_all(here, there):
    """Takes the addresses of two managers."""
    connection = Connection(here)
    assert FEATURES <= set(connection.hello.feature), connection.hello
    set_and_remove_a_queue(connection)
    use_runs(connection, there)
    bear_a_claim(connection, here, there)
    read_events(connection, migrate_with_a_log(connection, here, there))
