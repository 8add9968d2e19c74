"""Says all that a client of 0.3.0 can say beyond 0.2.0, as docs/protocol.md described it."""
import hashlib
import itertools

from baton_client import Connection, Consumer, Producer, new_uuid
from proto import broker_pb2 as broker
from proto import error_pb2 as error
from proto import events_pb2 as events
from proto import topics_pb2 as topics

FEATURES = {"centers", "change_order", "copies", "exchanges", "headers", "insight", "topics", "users"}
NUMBERS = itertools.count(1)


def ask(connection, code=error.OK, **what):
    answer = connection.ask(broker.QUERY, broker.Query(timeout_ms=15000, **what), broker.ANSWER, broker.Answer)
    assert answer.code == code, answer
    return answer


def stamped(send):
    """Repeats send(stamp) while the answer says that the stamp was too old."""
    revision = 1
    while revision:
        answer = send(broker.ChangeStamp(copy=next(NUMBERS), revision=revision))
        revision = answer.revision
    return answer


def work_on_a_task(connection, address):
    change = broker.QueueSet(queue="timed", settings=broker.QueueSettings(keep=broker.KEEP_ALL))
    answer = stamped(lambda stamp: connection.ask(broker.QUERY, broker.Query(stamp=stamp, queue_set=change), broker.ANSWER, broker.Answer))
    assert answer.queue.settings.keep == broker.KEEP_ALL, answer
    [item] = Producer(connection).produce_with("timed", [b"payload"], [broker.TaskOptions(headers=b"\xffhead", priority=7)])
    task = item.first_task

    def listed(**filters):
        return [one.task for one in ask(connection, task_list=broker.TaskList(queue="timed", limit=9, **filters)).tasks.task]

    consumer = Consumer("timed")
    consumer.attach(Connection(address))
    claim = consumer.claim()
    assert claim.options.headers == b"\xffhead" and listed(consumer="python", priority=7) == [task], claim
    answer, start = connection.query(task_payload=broker.TaskPayload(task=task, bytes_max=3))
    assert (answer.headers, start) == (b"\xffhead", b"pay"), answer
    consumer.nack(claim, b"later", delay_ms=3600000)
    assert listed(retrying=True) == [task]
    acted = stamped(lambda stamp: connection.ask(broker.ACT, broker.Act(action=broker.RUN_NOW, task=[task], stamp=stamp),
                                                 broker.ACTED, broker.Acted))
    assert acted.run[0].code == error.OK, acted
    consumer._operate(broker.RELEASE, consumer.claim(), cut_off=True)
    consumer._operate(broker.TIME_OUT, consumer.claim(), time_limit_ms=2000)
    consumer.ack(consumer.claim(), b"part", result_cut=True, writer_killed=True)
    consumer.connection.ask(broker.END_WAIT, broker.EndWait(line=1, after_demand=True), broker.WAIT_ENDED, broker.WaitEnded)

    shown = ask(connection, task_show=broker.TaskShow(task=task)).task
    assert shown.result_cut and shown.writer_killed, shown
    assert ask(connection, task_log=broker.TaskLog(task=task, last=True, all_attempts=True)).log.ended
    assert sum(ask(connection, past_show=broker.PastShow(queue="timed", day=True)).past.done) == 1
    follow = events.Follow(task=task, details=True, last=20, stream=events.STREAM_STATUS, user="ignored")
    past = connection.ask(broker.FOLLOW, follow, broker.EVENTS, events.Events)
    assert past.detailed and {b"later", b"timeout after 2 s"} <= {run.reason for run in past.run}, past


def administer(connection, address):
    [center] = ask(connection, center_list=broker.CenterList()).centers.center
    assert (center.name, center.role, center.state) == ("center", broker.CENTER_LEADER, broker.CENTER_UP), center
    ask(connection, error.CONFLICT, center_change=broker.CenterChange(action=broker.CENTER_ADD, name="center", address=address))
    ask(connection, center_change=broker.CenterChange(action=broker.CENTER_TRANSFER, **{"from": "former"}))
    assert ask(connection, center_set=broker.CenterSet(replicas=1)).center.replicas == 1
    [shard] = ask(connection, shard_list=broker.ShardList(after=1)).shards.shard
    assert (shard.shard, shard.state) == (2, broker.SHARD_OK), shard
    ask(connection, error.NOT_FOUND, shard_recover=broker.ShardRecover(shard=99, dry_run=True))
    assert ask(connection, exchange_list=broker.ExchangeList(name="amq.topic")).exchanges.exchange[0].type == "topic"
    beyond = broker.Query(exchange_list=broker.ExchangeList(cursor="z"))
    assert not connection.ask(broker.QUERY, beyond, broker.ANSWER, broker.Answer).exchanges.exchange


def manage_a_user(connection):
    def change(action, **fields):
        ask(connection, user_change=broker.UserChange(action=action, name="shop", id=next(NUMBERS), **fields))

    digest = hashlib.sha256(b"a secret")
    change(broker.USER_ADD, allow=["admin"])
    change(broker.USER_SET, allow=["look:mail"])
    change(broker.USER_ADD_SECRET, secret_hash=digest.digest(), valid_ms=3600000)
    [user] = ask(connection, user_list=broker.UserList(name="shop")).users.user
    assert list(user.allow) == ["look:mail"] and user.secret[0].id == digest.hexdigest()[:12], user
    assert not ask(connection, user_list=broker.UserList(cursor="z")).users.user
    change(broker.USER_REMOVE_SECRET, secret_id=user.secret[0].id)
    change(broker.USER_REMOVE)
    assert list(ask(connection, who_am_i=broker.WhoAmI()).users.user[0].allow) == ["admin"]


def use_topics(connection):
    def request(topic, payload=b"", **what):
        message = topics.TopicRequest(topic=topic, timeout_ms=15000, **what)
        answer = connection.ask(broker.TOPIC_REQUEST, message, broker.TOPIC_ANSWER, topics.TopicAnswer, payload)
        assert answer.code == error.OK or answer.revision, answer
        return answer

    def change(topic, action, **fields):
        stamped(lambda stamp: request(topic, change=topics.TopicChange(action=action, stamp=stamp, **fields)))

    def publish(topic, payload, *new):
        return request(topic, payload, publish=topics.TopicPublish(publisher=new_uuid(), seq=1, event=new)).published[0]

    change("orders", topics.TOPIC_CREATE, keep_age_ms=3600000, keep_bytes=1 << 30)
    assert publish("orders", b"ab", topics.NewEvent(length=1, subject="eu.sent"), topics.NewEvent(length=1, subject="eu.paid")).count == 2
    change("orders", topics.TOPIC_SUBSCRIBE, queue="billing", match=["*.paid"], ahead=5)
    for start in (topics.TopicStart(first=True), topics.TopicStart(offset=1), topics.TopicStart(wall_ms=1)):
        page = request("orders", read=topics.TopicRead(start=start, match=["*.paid"], limit=9, wait_ms=1))
        assert [event.offset for event in page.event] == [2] and page.caught_up, page
        change("orders", topics.TOPIC_SEEK, queue="billing", start=start, purge=True, id=next(NUMBERS))
    ignored = topics.TopicRoute(shard=1, compact=True, calendar_ms=1)
    [shown] = request("orders", show=topics.TopicShow(), route=ignored).topic
    assert (shown.end, shown.subscription[0].ahead) == (3, 5), shown
    change("orders", topics.TOPIC_UNSUBSCRIBE, queue="billing")
    change("orders", topics.TOPIC_REMOVE)

    change("prices", topics.TOPIC_CREATE, compact=True)
    assert publish("prices", b"3", topics.NewEvent(length=1, entity="tea", if_offset=0)).offset == 1
    assert request("prices", get=topics.TopicGet(entity="tea")).event[0].offset == 1
    cursor = request("prices", read=topics.TopicRead(start=topics.TopicStart(first=True))).cursor
    assert publish("prices", b"", topics.NewEvent(entity="tea", deleted=True)).offset == 2
    assert request("prices", read=topics.TopicRead(cursor=cursor, limit=9)).event[-1].deleted
    assert [topic.name for topic in request("", list=topics.TopicList(cursor="a")).topic] == ["prices"]


class WithSecret(Connection):
    """Shows a secret, which a manager without --auth ignores."""

    def send(self, frame_type, message, payload=b"", request_id=None):
        if frame_type == broker.HELLO:
            message.MergeFrom(broker.Hello(credentials_kind="secret", credentials=b"a secret"))
        return super().send(frame_type, message, payload, request_id)


def say_all(here, there):
    """Takes the addresses of two managers."""
    connection = WithSecret(here)
    assert FEATURES <= set(connection.hello.feature), connection.hello
    work_on_a_task(connection, there)
    administer(connection, there)
    manage_a_user(connection)
    use_topics(connection)
