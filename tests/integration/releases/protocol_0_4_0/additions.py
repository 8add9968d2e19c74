"""Sends all that a client of 0.4.0 can send beyond 0.3.0, as docs/reference/protocol.md described it."""
from baton_client import Connection, Consumer, Producer, new_uuid
from proto import backup_pb2 as backup
from proto import broker_pb2 as broker
from proto import error_pb2 as error
from proto import topics_pb2 as topics

FEATURES = {"backups", "exchange_changes", "lookups", "moves", "postponing", "schedules", "soft_timeouts", "workflows"}
HOUR = 3600000


def ask(connection, code=error.OK, **what):
    answer = connection.ask(broker.QUERY, broker.Query(timeout_ms=15000, **what), broker.ANSWER, broker.Answer)
    assert answer.code == code, answer
    return answer


def produce(connection, queue, **options):
    [item] = Producer(connection).produce_with(queue, [b"payload"], [broker.TaskOptions(**options)])
    assert item.code == error.OK, item
    return item.first_task


def show(connection, task):
    return ask(connection, task_show=broker.TaskShow(task=task)).task


def run_a_workflow(connection, address):
    task = produce(connection, "flows", key=b"order-7", total_timeout_ms=HOUR, soft_total_timeout=True, backoff_min_ms=1, backoff_max_ms=2)
    assert ask(connection, key_find=broker.KeyFind(queue="flows", key=b"order-7")).found == task
    assert list(ask(connection, queue_show=broker.QueueShow(queue="flows", ready_max=0, ready_bytes_max=0)).queue.surplus) == [task]
    consumer = Consumer("flows")
    consumer.attach(Connection(address))
    first = consumer.claim()
    consumer._operate(broker.POSTPONE, first, delay_ms=1)
    claim = consumer.claim()
    checked = ask(connection, claim_check=broker.ClaimCheck(task=[task, task], token=[first.token, claim.token]))
    assert list(checked.current) == [False, True]

    consumer._operate(broker.SUSPEND, claim, b"charged", checkpoint=True, step=True, save_number=1, signal="approved")
    assert show(connection, task).waits_for_signal == "approved"
    assert connection.query(task_checkpoint=broker.TaskCheckpoint(task=task))[1] == b"charged"
    signal = broker.Signal(name="approved", value="true")
    connection.ask(broker.ACT, broker.Act(action=broker.SIGNAL, task=[task], signal=signal), broker.ACTED, broker.Acted)
    claim = consumer.claim()
    assert list(show(connection, task).signal) == [signal]

    child = produce(connection, "parts", parent=task, parent_token=claim.token, awaited=True)
    consumer._operate(broker.SUSPEND, claim, children=True)
    assert show(connection, task).waits_for_children
    connection.act(broker.KILL, [child])
    consumer.ack(consumer.claim())


def limit_a_queue(connection):
    settings = broker.QueueSettings(keep=broker.KEEP_ALL, max_rate_count=100, max_rate_period_ms=60000, max_rate_per_fair_key=5,
                                    max_rate_per_fair_key_period_ms=HOUR)
    assert ask(connection, queue_set=broker.QueueSet(queue="index", settings=settings)).queue.settings.max_rate == 2
    replaced, last = (produce(connection, "index", order_key="page", latest=True, delay_ms=HOUR, max_delay_ms=2 * HOUR) for _ in range(2))
    assert show(connection, last).state == broker.DELAYED and show(connection, replaced).replaced_by == last


def keep_a_schedule(connection):
    def change(action, code=error.OK, **fields):
        schedule = broker.Schedule(name="report", queue="reports", **fields)
        return ask(connection, code, schedule_change=broker.ScheduleChange(action=action, schedule=schedule)).schedules

    options = broker.TaskOptions(priority=7, delay_ms=1, time_to_live_ms=HOUR, wait_timeout_ms=HOUR, attempt_timeout_ms=HOUR,
                                 total_timeout_ms=HOUR, soft_total_timeout=True, max_attempts=2, max_expiries=2, max_total_attempts=3,
                                 order_key="order", fair_key="fair", fair_weight=2, type="pdf", label=["gpu"], headers=b"head",
                                 backoff_min_ms=1, backoff_max_ms=2)
    assert change(broker.SCHEDULE_CREATE, cron="@yearly", zone="Europe/Berlin", payload=b"sales", options=options, app="shop",
                  missed=broker.MISSED_ALL, overlap=broker.OVERLAP_ALLOW).created
    [listed] = ask(connection, schedule_list=broker.ScheduleList(queue="reports", app="shop", limit=9)).schedules.schedule
    assert listed.schedule.options == options and len(listed.next_wall_ms) == 3, listed
    assert not ask(connection, schedule_list=broker.ScheduleList(overdue=True, cursor="z")).schedules.schedule
    refused = broker.TaskOptions(key=b"key", after=[1], on_failed=broker.IGNORE, parent=1, parent_token=1, with_completion=True,
                                 awaited=True, not_before_wall_ms=1, name="name", latest=True, max_delay_ms=1, retry_of=1)
    change(broker.SCHEDULE_SET, error.INVALID_ARGUMENT, every_ms=HOUR, options=refused)
    assert change(broker.SCHEDULE_PAUSE).schedule[0].paused
    assert change(broker.SCHEDULE_SET, every_ms=HOUR).changed
    change(broker.SCHEDULE_REMOVE)
    ask(connection, error.NOT_FOUND, schedule_list=broker.ScheduleList(name="report"))


def import_an_exchange(connection):
    def define(dry_run=False, **fields):
        request = broker.ExchangeImport(definition=[broker.AmqpDefinition(vhost=b"/", durable=True, **fields)], dry_run=dry_run)
        return ask(connection, exchange_import=request).exchange_imported.changed

    assert define(name=b"inner", type=b"fanout", auto_delete=True, internal=True, dry_run=True) == 1
    assert define(name=b"sales", type=b"topic") == 1
    assert define(name=b"sales", type=b"topic", passive=True) == 0
    assert define(kind=broker.AMQP_QUEUE, name=b"paid", arguments=b"\x0cx-max-lengthI\0\0\0\5", policy=b"\x0cx-max-lengthI\0\0\0\7") == 1
    assert define(kind=broker.AMQP_QUEUE_BINDING, name=b"sales", destination=b"paid", key=b"*.paid") == 1
    beyond = broker.Query(exchange_change=broker.ExchangeChange(name="sales", cursor="z"))
    assert connection.ask(broker.QUERY, beyond, broker.ANSWER, broker.Answer).exchange_changed.bindings == 0
    unbind = broker.ExchangeChange(name="sales", destination="paid", key=b"*.paid")
    assert ask(connection, exchange_change=unbind).exchange_changed.bindings == 1
    ask(connection, exchange_change=broker.ExchangeChange(name="sales", remove=True))


def read_the_last_event(connection):
    def request(payload=b"", **what):
        message = topics.TopicRequest(topic="news", timeout_ms=15000, **what)
        answer = connection.ask(broker.TOPIC_REQUEST, message, broker.TOPIC_ANSWER, topics.TopicAnswer, payload)
        assert answer.code == error.OK, answer
        return answer

    request(change=topics.TopicChange(action=topics.TOPIC_CREATE))
    request(b"ab", publish=topics.TopicPublish(publisher=new_uuid(), seq=1, event=[topics.NewEvent(length=1)] * 2))
    last = topics.TopicStart(offset=0, last=1)
    assert [event.offset for event in request(read=topics.TopicRead(start=last, limit=9)).event] == [2]
    request(change=topics.TopicChange(action=topics.TOPIC_SUBSCRIBE, queue="readers", start=last))
    assert request(show=topics.TopicShow(), route=topics.TopicRoute(relay=True)).topic[0].end == 3


def take_a_backup(connection):
    """Sends each kind of request. A client only passes on the fields of files and reads, as the daemons have set them."""
    def request(manager="", **what):
        sent = connection.send(broker.BACKUP_REQUEST, backup.BackupRequest(backup=7, manager=manager, **what))
        return connection.answer(sent, broker.BACKUP_ANSWER, backup.BackupAnswer)

    assert "m1" in request(hold=backup.BackupHold(lease_ms=60000))[0].online
    request("m1", hold=backup.BackupHold(lease_ms=60000))
    offer = request(snapshot=backup.BackupSnapshot())[0].offer
    assert len(request(read=backup.BackupRead(file=offer.ledger[0]))[1]) == offer.ledger[0].bytes
    [shard] = request("m1", ends=backup.BackupEnds(shard=[connection.hello.shard]))[0].shard
    files = request("m1", list=backup.BackupList(shard=shard.shard, last=shard.last, end=shard.end, **{"from": 1}))[0].file
    assert request("m1", read=backup.BackupRead(file=files[0]))[1]
    request(record=backup.BackupRecord(began_wall_ms=offer.began_wall_ms, bytes=4711))
    for manager in ("m1", ""):
        request(manager, hold=backup.BackupHold(renews=True))
    assert ask(connection, center_status=broker.CenterStatus()).center.last_backup_bytes == 4711


def administer(connection):
    assert ask(connection, center_list=broker.CenterList(even_without_leader=True)).centers.center[0].name == "center"
    assert ask(connection, center_set=broker.CenterSet(repair_after_ms=HOUR)).center.repair_after_ms == HOUR
    ask(connection, manager_drain=broker.ManagerDrain(name="m2", cancel=True))
    ask(connection, error.NOT_FOUND, manager_drain=broker.ManagerDrain(name="m9"))


def say_all(here, there):
    """Takes the addresses of two managers."""
    connection = Connection(here)
    assert FEATURES <= set(connection.hello.feature), connection.hello
    run_a_workflow(connection, there)
    limit_a_queue(connection)
    keep_a_schedule(connection)
    import_an_exchange(connection)
    read_the_last_event(connection)
    take_a_backup(connection)
    administer(connection)
