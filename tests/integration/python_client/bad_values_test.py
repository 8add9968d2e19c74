"""Tests each row of docs/reference/protocol-fields.md, "Bad input", by sending invalid values to real daemons.

Each case names the row that it proves; scripts/lint/check_bad_input.py finds rows without one. Both ends of a
range must be accepted, and values beyond them refused. Each request has only one wrong value, and the refusal must
name it, because a refusal for another reason proves nothing.
"""
import time

import pytest

from tests.harness.protocol import broker, error
from tests.harness.waiting import await_condition
from tests.integration.python_client.answers import (
    Options, await_state, claimed_task, expect_refused, item, items, name, operate, query_said, refusal, set_queue, state_of, task,
    task_of_a_removed_manager, task_to_come)
from tests.integration.python_client.baton_client import HEADER, BatonError, Connection, ConnectionLost, Consumer, Producer, encode

YEARS_10_MS = 3653 * 24 * 3600 * 1000
YEAR_2200_MS = 7258118400000
U32, U64, I64 = (1 << 32) - 1, (1 << 64) - 1, (1 << 63) - 1
NO_TASK = (0xFFFFF << 44) | ((1 << 44) - 1)  # an unknown shard
TEXT_MAX = "x" * 200
MIB = 1 << 20

pytestmark = pytest.mark.cluster(managers=1, shared=True)


def expect_bounds(link, option, good, bad, words=None, **others):
    """Checks that good values are accepted, and that the refusal of a bad one contains the option's name or `words`."""
    for value in good:
        assert item(link, **{option: value}, **others) == ("OK", ""), f"{option} {value}"
    for value in bad:
        said = item(link, **{option: value}, **others)
        expect_refused(said, words or option.removesuffix("_ms").removesuffix("_wall"), what=f"{option} {value}")


def request_refusal(link, payload=b"x", **fields):
    """Returns the answer to a whole PRODUCE. Uses a new connection, since three errors close
    one."""
    request = broker.Produce(queue="bad", length=[len(payload)])
    for field, value in fields.items():
        if isinstance(value, list):
            del getattr(request, field)[:]
            getattr(request, field).extend(value)
        elif hasattr(value, "SerializeToString"):
            getattr(request, field).CopyFrom(value)
        else:
            setattr(request, field, value)
    return refusal(Connection(link.address).ask, broker.PRODUCE, request, broker.PRODUCED, broker.Produced, payload)


def expect_settings(link, setting, good, bad, words=None, **others):
    """Checks that good values are accepted, and that a bad one changes nothing and is refused with the setting's name."""
    for value in good:
        assert set_queue(link, **{setting: value}, **others) == ("OK", ""), f"{setting} {value}"
    before = link.query(queue_show=broker.QueueShow(queue="set"))[0].queue.settings
    for value in bad:
        said = set_queue(link, **{"weight": 77, **others, setting: value})
        expect_refused(said, words or setting.removesuffix("_ms").removesuffix("_wall") + " is outside", what=f"{setting} {value}")
    assert link.query(queue_show=broker.QueueShow(queue="set"))[0].queue.settings == before, "nothing is changed"


# ---- frames and PRODUCE --------------------------------------------------------------------------------


def closed_after(link, data):
    """Sends the bytes and returns the closing error, or None if the connection closes silently."""
    connection = Connection(link.address)
    connection.send_raw(data)
    try:
        while connection.take(20):
            pass
    except BatonError as ended:
        return name(ended.code), str(ended)
    except ConnectionLost:
        return None
    raise AssertionError("the connection lives on")


def test_B1_what_is_no_frame_or_does_not_parse(link):
    assert closed_after(link, b"GET / HTTP/1.1\r\n\r\n") is None
    ping = encode(broker.PING, 1, broker.Ping())
    expect_refused(closed_after(link, ping[:-1] + bytes([ping[-1] ^ 1])), "checksum", "BAD_FRAME")
    flags = bytearray(ping)
    flags[6] = 1
    expect_refused(closed_after(link, bytes(flags)), "flags", "BAD_FRAME")
    limit = link.hello.frame_bytes_max
    large = HEADER.pack(b"BTN", 1, broker.PRODUCE, 0, 1, 0, limit + 1, 0)
    expect_refused(closed_after(link, large), f"the limit is {limit}", "TOO_LARGE")
    for metadata in (b"\xff\xff\xff", b"\x22\x02\xff\xfe"):  # no Protobuf; a queue that is not UTF-8
        class Raw:
            @staticmethod
            def SerializeToString(bytes_sent=metadata):
                return bytes_sent
        expect_refused(refusal(Connection(link.address).ask, broker.PRODUCE, Raw, broker.PRODUCED, broker.Produced), "metadata is no")
    too_long = broker.Produce(queue="q" * 270_000, length=[1])
    expect_refused(refusal(Connection(link.address).ask, broker.PRODUCE, too_long, broker.PRODUCED, broker.Produced, b"x"), "metadata",
                   "TOO_LARGE")


def test_B2_a_produce_that_is_wrong_as_a_whole(link):
    def uuid(lo):
        return broker.Uuid(hi=1, lo=lo)

    window = "outside the producer's window"
    wrong = {
        "no item": (dict(length=[], payload=b""), "at least one item"),
        "too many items": (dict(length=[0] * 1025, payload=b""), "length has 1025 items"),
        "lengths do not add up": (dict(length=[2]), "shorter than its declared lengths"),
        "bytes that no item has": (dict(length=[0]), "longer than its declared lengths"),
        "lengths that overflow": (dict(length=[U32, 2]), "shorter than its declared lengths"),
        "no queue": (dict(queue=""), "queue name is empty"),
        "a bad queue name": (dict(queue="no queue"), "queue name may only have"),
        "a queue name that is too long": (dict(queue="q" * 201), "queue name has 201 bytes"),
        "number 0": (dict(producer=uuid(2), seq=0), "start at 1"),
        "a number at the end": (dict(producer=uuid(2), seq=1 << 63, resolved_below=1 << 63), "end below 2^63"),
        "numbers over the end": (dict(producer=uuid(2), seq=I64, resolved_below=I64, length=[1, 0]), "end below 2^63"),
        "the largest number": (dict(producer=uuid(2), seq=U64, resolved_below=U64), "end below 2^63"),
        "below the window": (dict(producer=uuid(4), seq=4, resolved_below=5), window),
        "beyond the window": (dict(producer=uuid(5), seq=1025, resolved_below=1), window),
        "over the end of the window": (dict(producer=uuid(6), seq=1024, resolved_below=1, length=[1, 0]), window),
        "moved by nobody": (dict(moved=True), "must name its producer"),
        "65 shards": (dict(producer=uuid(2), seq=1, moved=True, maybe_at=[1] * 65), "more than 64 shards"),
        "shard 0": (dict(producer=uuid(2), seq=1, moved=True, maybe_at=[0]), "cannot exist"),
        "a shard that cannot be": (dict(producer=uuid(2), seq=1, moved=True, maybe_at=[1 << 20]), "cannot exist"),
        "the largest shard": (dict(producer=uuid(2), seq=1, moved=True, maybe_at=[U32]), "cannot exist"),
    }
    for what, (fields, words) in wrong.items():
        expect_refused(request_refusal(link, **{"queue": "whole", **fields}), words, what=what)
    right = {
        "a long queue name": dict(queue="q" * 200),
        "1,024 items": dict(length=[0] * 1024, payload=b""),
        "the last of the window": dict(producer=uuid(3), seq=1024, resolved_below=1),
        "the last number": dict(producer=uuid(7), seq=I64, resolved_below=I64),
        "64 shards": dict(producer=uuid(8), seq=1, moved=True, maybe_at=[1] * 63 + [(1 << 20) - 1]),
    }
    for what, fields in right.items():
        assert request_refusal(link, **fields) == ("OK", ""), what
    assert state_of(link, task(link, "whole")) == "READY"  # so the ledger knows of all that was stored before it
    assert link.query(queue_show=broker.QueueShow(queue="whole"))[0].queue.info.created == 1, "nothing else was stored"


def test_B3_options_for_another_number_of_items(link):
    for count in (2, 4):
        expect_refused(refusal(items, link, [Options()] * count, [b"a", b"b", b"c"]), "for each item", what=f"{count} options")
    for count in (0, 1, 3):
        assert [name(one.code) for one in items(link, [Options()] * count, [b"a", b"b", b"c"])] == ["OK"] * 3


def test_B4_a_payload_over_the_limit(link):
    limit = link.hello.payload_bytes_max
    large, small = items(link, [], [b"x" * (limit + 1), b"x"])
    expect_refused((name(large.code), large.message), "the payload is over the limit", "TOO_LARGE")
    assert name(small.code) == "OK"
    assert item(link, payload=b"x" * limit) == ("OK", "")


def test_B5_a_number_with_another_payload(link):
    producer = Producer(link)
    request = producer.request("bad", [b"x"], 1)
    first, = producer.outcomes(request, [b"x"])
    other, = producer.outcomes(request, [b"y"])
    expect_refused((name(other.code), other.message), "another payload", "CONFLICT")
    again, = producer.outcomes(request, [b"x"])
    assert (name(again.code), again.first_task) == ("OK", first.first_task)


# ---- options of a task ---------------------------------------------------------------------------------


def test_B6_priority(link):
    expect_bounds(link, "priority", (0, 1, 10), (11, 256, U32))


def test_B7_delays_and_timeouts(link):
    for option in ("delay_ms", "time_to_live_ms", "wait_timeout_ms", "attempt_timeout_ms", "total_timeout_ms"):
        expect_bounds(link, option, (0, 1, YEARS_10_MS), (YEARS_10_MS + 1, I64, I64 + 1, U64))


def test_B8_not_before(link):
    now = int(time.time() * 1000)
    expect_bounds(link, "not_before_wall_ms", (0, 1, now, YEAR_2200_MS), (-1, -I64 - 1, YEAR_2200_MS + 1, I64),
                  "not_before is outside")
    expect_refused(item(link, not_before_wall_ms=now, delay_ms=1), "not both")


def test_B9_attempts_and_weights(link):
    expect_bounds(link, "max_attempts", (0, 1, 1000), (1001, U32))
    expect_bounds(link, "max_expiries", (0, 1, 1000), (1001, U32))
    expect_bounds(link, "fair_weight", (0, 1, 100), (101, U32), fair_key="k")


def test_B10_texts(link):
    for option in ("order_key", "fair_key", "type"):
        expect_bounds(link, option, ("", TEXT_MAX, "\u00fc" * 100), (TEXT_MAX + "x", "\u00fc" * 101))
    expect_bounds(link, "key", (b"", b"\x00\xff" * 100), (b"x" * 201,), "key has 201 bytes")


def test_B11_after(link):
    others = [task(link) for _ in range(17)]
    expect_bounds(link, "after", ([], others[:16]), (others,), "more than 16")
    expect_bounds(link, "after", (), ([others[0]] * 2, [*others[:15], others[0]]), "a task twice")
    expect_bounds(link, "after", (), ([0], [1 << 44], [(1 << 44) - 1], [others[0], 2 << 44]), "cannot exist")


def test_B12_after_what_is_not_there(cluster, link):
    # A task that does not exist yet may still be produced, unless its shard is unknown.
    far = (task(link) & ~((1 << 44) - 1)) | ((1 << 44) - 1)
    assert state_of(link, task(link, after=[far])) == "BLOCKED"
    with claimed_task(link, "gone") as (consumer, claim):
        consumer.ack(claim)
        assert state_of(link, task(link, after=[claim.task])) == "READY"
    removed = task_of_a_removed_manager(cluster, link)
    own = task(link) + 1  # the id that the next one gets
    for what, wrong in {"itself": own, "no such shard": NO_TASK, "of a removed manager": removed + 1}.items():
        expect_refused(item(link, after=[wrong]), "the ledger refused the task", "NOT_FOUND", what)
    assert task(link) == own + 3, "the first of them had that id"
    assert state_of(link, task(link, after=[removed], on_failed=broker.WAIT)) == "BLOCKED"  # it failed, and is one


def test_B13_on_failed(link):
    others = [task(link)]
    expect_bounds(link, "on_failed", (0, 1, 2, 3), (4, 99, -1), after=others)


def test_B14_parent(link):
    with claimed_task(link, "parents") as (_, claim):
        both = "name its parent and the token"
        for what, words, options in (
                ("no token", both, dict(parent=claim.task)), ("no parent", both, dict(parent_token=claim.token)),
                ("a task that cannot be", "cannot exist", dict(parent=1 << 44, parent_token=claim.token)),
                ("a completion of nothing", "needs a parent", dict(with_completion=True))):
            expect_refused(item(link, **options), words, what=what)
        assert item(link, parent=claim.task, parent_token=claim.token, with_completion=True) == ("OK", "")


def test_B15_the_token_of_another_claim(link):
    words = "nothing was created"
    with claimed_task(link, "parents") as (consumer, claim):
        for token in (1, claim.token - 1, claim.token + 1, U64):
            expect_refused(item(link, parent=claim.task, parent_token=token), words, "CLAIM_SUPERSEDED", str(token))
        assert item(link, parent=claim.task, parent_token=claim.token) == ("OK", "")
        shown = link.query(task_show=broker.TaskShow(task=claim.task))[0].task
        assert (shown.children_open, shown.children_failed) == (1, 0)
        consumer.ack(claim)
        expect_refused(item(link, parent=claim.task, parent_token=claim.token), words, "CLAIM_SUPERSEDED", "after its ack")
    for nobody in (NO_TASK, task_to_come(link)):
        expect_refused(item(link, parent=nobody, parent_token=claim.token), words, "CLAIM_SUPERSEDED", "nobody's task")


def test_B16_a_key_with_the_same_content(link):
    first = task(link, key=b"B16")
    again, = items(link, [Options(key=b"B16")])
    assert (name(again.code), again.duplicate, again.first_task) == ("OK", True, first)


def test_B17_a_key_with_other_content(link):
    task(link, key=b"B17")
    expect_refused(item(link, payload=b"other", key=b"B17"), "idempotency key", "CONFLICT")


def kept_task(link):
    """Returns a done task whose payload is kept."""
    set_queue(link, "kept", keep=broker.KEEP_ALL)
    with claimed_task(link, "kept") as (consumer, claim):
        consumer.ack(claim)
    return claim.task


def test_B18_a_copy_of_nothing_or_with_a_payload(link):
    for wrong in (1 << 44, (1 << 44) - 1):
        expect_refused(item(link, payload=b"", retry_of=wrong), "cannot exist", what=f"{wrong}")
    kept = kept_task(link)
    expect_refused(item(link, payload=b"x", retry_of=kept), "no payload of its own")
    assert item(link, payload=b"", retry_of=kept) == ("OK", "")


def test_B19_a_copy_of_what_has_not_ended(link):
    with claimed_task(link, "copied") as (consumer, claim):
        open_tasks = {"READY": task(link), "DELAYED": task(link, delay_ms=YEARS_10_MS), "CLAIMED": claim.task,
                      "BLOCKED": task(link, after=[claim.task]),
                      "PENDING": task(link, parent=claim.task, parent_token=claim.token, with_completion=True)}
        for state, one in open_tasks.items():
            expect_refused(item(link, payload=b"", retry_of=one), state.lower(), "CONFLICT", state)
        consumer.ack(claim)


def test_B20_a_copy_of_what_is_not_there(link):
    with claimed_task(link, "gone") as (consumer, claim):
        consumer.ack(claim)
    for what, one, words in (("not kept", claim.task, "nothing of it is kept"), ("nobody's shard", NO_TASK, "no such task"),
                             ("not yet", task_to_come(link), "does not exist")):
        expect_refused(item(link, payload=b"", retry_of=one), words, "NOT_FOUND", what)


def test_B21_a_queue_that_is_full(link):
    assert set_queue(link, "full", max_tasks=1) == ("OK", "")
    taken, refused = await_condition(lambda: (ends := items(link, [], [b"a", b"b"], "full"))[0].code == error.OK and ends, 20,
                                     "one is taken")
    assert name(taken.code) == "OK"
    expect_refused((name(refused.code), refused.message), "queue full has a limit (max_tasks)", "RETRY_LATER")
    assert refused.retry_after_ms > 0, refused


def test_B22_a_payload_larger_than_its_queue_may_ever_be(link):
    link.query(queue_set=broker.QueueSet(queue="narrow", settings=broker.QueueSettings(max_bytes=10)))
    message = await_condition(lambda: (end := item(link, b"x" * 11, "narrow"))[0] == "TOO_LARGE" and end[1], 20, "it is final")
    assert "max_bytes is 10" in message, message
    await_condition(lambda: item(link, b"x" * 10, "narrow")[0] == "OK", 20, "what fits is taken")


# ---- consuming -----------------------------------------------------------------------------------------


def test_B23_attach(link):
    def said(**fields):
        attach = broker.Attach(**{"session": broker.Uuid(hi=5, lo=int(time.monotonic_ns())), "conn_epoch": 1, **fields})
        connection = Connection(link.address)
        try:
            attached = connection.ask(broker.ATTACH, attach, broker.ATTACHED, broker.Attached)
            return name(attached.code), attached.message
        except BatonError as refused:
            return name(refused.code), str(refused)
        finally:
            connection.close()

    assert said() == ("OK", "")
    assert said(consumer=TEXT_MAX, held=[7] * 5120) == ("OK", "")
    for words, fields in {"needs an id": dict(session=broker.Uuid()), "conn_epoch": dict(conn_epoch=0),
                          "name is over 200": dict(consumer=TEXT_MAX + "x"), "held has 5121": dict(held=[7] * 5121)}.items():
        expect_refused(said(**fields), words)
    consumer = Consumer("bad")
    consumer.attach(Connection(link.address))
    for session in (consumer.session, broker.Uuid(hi=5, lo=5)):
        again = broker.Attach(session=session, conn_epoch=2)
        attached = consumer.connection.ask(broker.ATTACH, again, broker.ATTACHED, broker.Attached)
        expect_refused((name(attached.code), attached.message), "has a session already")
    foreign = broker.Attach(session=broker.Uuid(hi=5, lo=5), conn_epoch=9, leaving=True)
    attached = consumer.connection.ask(broker.ATTACH, foreign, broker.ATTACHED, broker.Attached)
    expect_refused((name(attached.code), attached.message), "only the session of this connection")


def test_B24_demand(link):
    consumer = Consumer("waited")
    consumer.attach(Connection(link.address))  # and opens line 1

    def said(connection, **fields):
        demand = broker.Demand(**{"line": 2, "queue": "waited", "total": 1, **fields})
        return refusal(connection.ask, broker.DEMAND, demand, 0, broker.Tasks)

    for what, words, fields in (
            ("line 0", "lines start at 1", dict(line=0)), ("no queue", "queue name is empty", dict(queue="")),
            ("a bad name", "queue name may only", dict(queue="a b")), ("a long name", "queue name has 201", dict(queue="q" * 201)),
            ("a short lease", "lease of 2999 ms", dict(lease_ms=2999)),
            ("a long lease", "is outside 3 s to 12 h", dict(lease_ms=12 * 3600 * 1000 + 1)),
            ("the largest lease", "is outside 3 s to 12 h", dict(lease_ms=U32)),
            ("a task that cannot be", "no task has that id", dict(task=1 << 44))):
        expect_refused(said(consumer.connection, **fields), words, what=what)
    leases = (0, 3000, 12 * 3600 * 1000)
    for line in range(2, 65):
        consumer.connection.send(broker.DEMAND, broker.Demand(line=line, queue="waited", total=1, lease_ms=leases[line % 3]))
    expect_refused(said(consumer.connection, line=65), "64 lines")
    expect_refused(said(Connection(link.address)), "has not attached")
    one = task(link, "waited")
    assert consumer.claim().task == one  # the lines that were right are open


def test_B25_an_operation(link):
    with claimed_task(link, "ops") as (consumer, claim):
        expect_refused(operate(consumer, claim, broker.ACK, seq=0), "numbered from 1")
        for kind in (0, max(broker.OperationKind.values()) + 1, 99, -1):
            expect_refused(operate(consumer, claim, kind), "no such kind", what=f"kind {kind}")
        expect_refused(operate(consumer, claim, broker.POSTPONE, delay_ms=2**63), "the delay is outside")
        for limit in (0, 2**63):
            expect_refused(operate(consumer, claim, broker.TIME_OUT, time_limit_ms=limit), "the time limit is outside")
        for wrong, words, code in ((0, "no task has that id", "INVALID_ARGUMENT"), (1 << 44, "no task has that id", "INVALID_ARGUMENT"),
                                   (NO_TASK, "no such task", "NOT_FOUND"),
                                   (task_to_come(link), "does not know the task yet", "UNAVAILABLE")):
            expect_refused(operate(consumer, claim, broker.ACK, task=wrong), words, code, f"task {wrong}")

        def said(payload=b"", count=1, connection=consumer.connection, **fields):
            acks = [broker.Operation(seq=consumer.next_seq() + i, kind=broker.ACK, task=claim.task, token=claim.token, **fields)
                    for i in range(count)]
            return refusal(connection.ask, broker.OPERATIONS, broker.Operations(operation=acks), broker.OPERATIONS_DONE,
                           broker.OperationsDone, payload)

        expect_refused(said(connection=Connection(link.address)), "has not attached")
        expect_refused(said(count=1025), "operation has 1025 items")
        expect_refused(said(length=5), "shorter than its declared lengths")
        assert operate(consumer, claim, broker.SAVE, percent=1) == ("OK", "")  # nothing has touched the claim
        assert operate(consumer, claim, broker.ACK) == ("OK", "")
    with claimed_task(link, "ops") as (consumer, claim):
        expect_refused(said(b"xy", connection=consumer.connection, length=1), "longer than its declared lengths")
        assert operate(consumer, claim, broker.ACK) == ("OK", "")


def test_B26_a_result_over_the_limit(link):
    with claimed_task(link, "ops") as (consumer, claim):
        expect_refused(operate(consumer, claim, broker.ACK, b"x" * (MIB + 1)), "the result is over 1 MiB", "TOO_LARGE")
        assert operate(consumer, claim, broker.ACK, b"x" * MIB) == ("OK", "")


def test_B27_ack(link):
    with claimed_task(link, "ops") as (consumer, claim):
        expect_refused(operate(consumer, claim, broker.ACK, content_type=TEXT_MAX + "x"), "content type is over 200")
        for policy in (4, 99, -1):
            expect_refused(operate(consumer, claim, broker.ACK, on_failed_child=policy), "on_failed_child", what=f"{policy}")
        assert operate(consumer, claim, broker.ACK, content_type=TEXT_MAX, on_failed_child=3) == ("OK", "")


def test_B28_nack(link):
    with claimed_task(link, "nacks") as (consumer, claim):
        for words, payload, fields in (("the reason is over 1,024", b"x" * 1025, {}), ("delay", b"", {"delay_ms": YEARS_10_MS + 1}),
                                       ("delay", b"", {"delay_ms": U64}), ("not both", b"", {"delay_ms": 0, "dead": True})):
            expect_refused(operate(consumer, claim, broker.NACK, payload, **fields), words)
        assert operate(consumer, claim, broker.NACK, b"x" * 1024, delay_ms=YEARS_10_MS) == ("OK", "")


def test_B29_extend(link):
    with claimed_task(link, "ops") as (consumer, claim):
        for lease in (0, 2999, 12 * 3600 * 1000 + 1, U32):
            expect_refused(operate(consumer, claim, broker.EXTEND, lease_ms=lease), f"lease of {lease} ms is outside")
        for lease in (3000, 12 * 3600 * 1000):
            assert operate(consumer, claim, broker.EXTEND, lease_ms=lease) == ("OK", ""), f"{lease}"
        consumer.ack(claim)


def test_B30_save(link):
    with claimed_task(link, "ops") as (consumer, claim):
        for words, payload, fields in (("percent", b"", {"percent": 101}), ("percent", b"", {"percent": U32}),
                                       ("the progress is over 200", b"", {"progress": TEXT_MAX + "x"}),
                                       ("progress or a checkpoint", b"", {}),
                                       ("only a checkpoint has bytes", b"x", {"percent": 1})):
            expect_refused(operate(consumer, claim, broker.SAVE, payload, **fields), words)
        for percent in (0, 100):
            assert operate(consumer, claim, broker.SAVE, percent=percent, progress=TEXT_MAX) == ("OK", "")
        consumer.ack(claim)


def test_B31_a_checkpoint_over_the_limit(link):
    with claimed_task(link, "ops") as (consumer, claim):
        said = operate(consumer, claim, broker.SAVE, b"x" * (MIB + 1), checkpoint=True)
        expect_refused(said, "the checkpoint is over 1 MiB", "TOO_LARGE")
        assert operate(consumer, claim, broker.SAVE, b"x" * MIB, checkpoint=True) == ("OK", "")
        consumer.ack(claim)


EVERY_KIND = ((broker.ACK, {}), (broker.NACK, {}), (broker.RELEASE, {}), (broker.EXTEND, {"lease_ms": 3000}),
              (broker.SAVE, {"percent": 1}))


def test_B32_a_token_that_is_not_current_or_not_ours(link):
    with claimed_task(link, "ops") as (consumer, claim), claimed_task(link, "others") as (other, _):
        for kind, fields in EVERY_KIND:
            expect_refused(operate(other, claim, kind, **fields), "the claim is over", "CLAIM_SUPERSEDED", f"another's, {kind}")
            for token in (0, 1, claim.token + 1, U64):
                said = operate(consumer, claim, kind, token=token, **fields)
                expect_refused(said, "the claim is over", "CLAIM_SUPERSEDED", f"{token}, kind {kind}")
        consumer.ack(claim)
        for kind, fields in EVERY_KIND[1:]:
            expect_refused(operate(consumer, claim, kind, **fields), "the claim is over", "CLAIM_SUPERSEDED", f"ended, {kind}")


def test_B33_fields_of_another_kind(link):
    of_ack = dict(content_type=TEXT_MAX * 2, on_failed_child=99)
    of_nack = dict(delay_ms=U64, dead=True)
    of_save = dict(percent=999, progress=TEXT_MAX * 2, checkpoint=True)
    with claimed_task(link, "ops") as (consumer, claim):
        assert operate(consumer, claim, broker.EXTEND, lease_ms=3000, **of_ack, **of_nack, **of_save) == ("OK", "")
        assert operate(consumer, claim, broker.SAVE, percent=1, lease_ms=1, **of_ack, **of_nack) == ("OK", "")
        assert operate(consumer, claim, broker.ACK, lease_ms=1, **of_nack, **of_save) == ("OK", "")
    for kind in (broker.NACK, broker.RELEASE):
        with claimed_task(link, "given-back") as (consumer, claim):
            assert operate(consumer, claim, kind, lease_ms=1, **of_ack, **of_save) == ("OK", "")
            link.act(broker.CANCEL, [claim.task])


def test_B34_a_heartbeat_for_others(link):
    def lost(consumer, tokens):
        beat = broker.Heartbeat(token=tokens)
        answer = consumer.connection.ask(broker.HEARTBEAT, beat, broker.HEARTBEAT_DONE, broker.HeartbeatDone)
        assert (name(answer.code), answer.message) == ("OK", "")
        return set(answer.lost)

    def said(connection, tokens):
        return refusal(connection.ask, broker.HEARTBEAT, broker.Heartbeat(token=tokens), broker.HEARTBEAT_DONE, broker.HeartbeatDone)

    with claimed_task(link, "ops") as (consumer, claim), claimed_task(link, "others") as (other, _):
        assert lost(consumer, [claim.token, 0, 1, U64]) == {0, 1, U64}
        assert lost(consumer, []) == set()
        assert lost(consumer, [claim.token] * 1024) == set()
        assert lost(other, [claim.token]) == {claim.token}
        expect_refused(said(consumer.connection, [claim.token] * 1025), "token has 1025 items")
        expect_refused(said(Connection(link.address), [claim.token]), "has not attached")
        consumer.ack(claim)


# ---- acting and looking --------------------------------------------------------------------------------


def test_B35_an_act_that_is_wrong_as_a_whole(link):
    one = [task(link)]
    for words, action, tasks, reason in (("names at least one", broker.CANCEL, [], b""), ("no such action", 0, one, b""),
                                         ("no such action", 99, one, b""), ("no such action", -1, one, b""),
                                         ("the reason is over 1,024", broker.CANCEL, one, b"x" * 1025)):
        expect_refused(refusal(link.act, action, tasks, reason), words)
    expect_refused(refusal(Connection(link.address).act, broker.CANCEL, one * 1025), "task has 1025 items")
    assert state_of(link, one[0]) == "READY"
    assert [name(code) for code, _, _ in link.act(broker.CANCEL, one * 1024, b"x" * 1024)] == ["OK"] * 1024


def test_B36_acting_on_what_is_not_there(link):
    for wrong, words in ((0, "no task has that id"), (1 << 44, "no task has that id"), ((1 << 44) - 1, "no task has that id"),
                         (NO_TASK, "no task has this id"), (U64, "no task has this id"), (task_to_come(link), "does not exist")):
        for action in EVERY_ACTION:
            (code, message, _), = link.act(action, [wrong])
            expect_refused((name(code), message), words, "NOT_FOUND", f"{wrong}")


EVERY_ACTION = (broker.CANCEL, broker.REDRIVE, broker.DISCARD, broker.RESUME, broker.COMPLETE, broker.KILL)
# The actions that each state refuses. All others are allowed.
REFUSED = {
    "READY": (broker.REDRIVE, broker.DISCARD, broker.RESUME, broker.COMPLETE),
    "DELAYED": (broker.REDRIVE, broker.DISCARD, broker.RESUME, broker.COMPLETE),
    "BLOCKED": (broker.REDRIVE, broker.DISCARD, broker.RESUME, broker.COMPLETE),
    "PENDING": (broker.REDRIVE, broker.DISCARD, broker.RESUME, broker.COMPLETE, broker.KILL),
    "CLAIMED": (broker.REDRIVE, broker.DISCARD, broker.RESUME, broker.COMPLETE, broker.KILL),
    "HELD": (broker.REDRIVE, broker.DISCARD),
    "DEAD": (broker.CANCEL, broker.RESUME, broker.COMPLETE),
    "CANCELLED": (broker.REDRIVE, broker.DISCARD, broker.RESUME, broker.COMPLETE, broker.KILL),
    "QUARANTINED": (broker.CANCEL, broker.REDRIVE, broker.RESUME, broker.COMPLETE, broker.KILL),
    "DONE": EVERY_ACTION,
}


def held_task(link):
    """Returns a task that is held because its consumer was cut off."""
    set_queue(link, "uncertain", on_uncertain=broker.HOLD, lease_ms=3000)
    one = task(link, "uncertain")
    consumer = Consumer("uncertain", lease_ms=0)
    consumer.attach(Connection(link.address))
    assert consumer.claim().task == one
    return await_state(link, one, "HELD")


def act(link, action, one):
    (code, message, state), = link.act(action, [one])
    return name(code), message, broker.TaskState.Name(state)


def test_B37_an_action_that_the_state_does_not_allow(cluster, link):
    with claimed_task(link, "acts") as (consumer, claim):
        child = dict(parent=claim.task, parent_token=claim.token)
        tasks = {"CLAIMED": claim.task, "READY": task(link), "DELAYED": task(link, delay_ms=YEARS_10_MS),
                 "BLOCKED": task(link, after=[claim.task]),
                 "PENDING": task(link, **child, with_completion=True), "HELD": held_task(link), "DEAD": task(link), "CANCELLED": task(link),
                 "QUARANTINED": task_of_a_removed_manager(cluster, link), "DONE": kept_task(link)}
        assert act(link, broker.KILL, tasks["DEAD"]) == ("OK", "", "DEAD")
        assert act(link, broker.CANCEL, tasks["CANCELLED"]) == ("OK", "", "CANCELLED")
        assert {state: state_of(link, one) for state, one in tasks.items()} == {state: state for state in tasks}
        for state, actions in REFUSED.items():
            for action in actions:
                code, message, found = act(link, action, tasks[state])
                assert (code, found) == ("CONFLICT", state), f"action {action}"
                assert message, "no sentence"
        assert {state: state_of(link, one) for state, one in tasks.items()} == {state: state for state in tasks}, "nothing has changed"

        # A parent that waits for its children: there is nothing to resume before one has failed.
        consumer.ack(claim)
        for action in (broker.REDRIVE, broker.DISCARD, broker.RESUME):
            assert act(link, action, claim.task)[::2] == ("CONFLICT", "BLOCKED"), f"action {action}"
        assert act(link, broker.COMPLETE, claim.task) == ("OK", "", "DONE")
    with claimed_task(link, "acts") as (consumer, claim):
        unborn = task(link, parent=claim.task, parent_token=claim.token, with_completion=True)
        consumer.release(claim)
        for one in (unborn, gone_task(link)):  # of which nothing is kept: the first one is void
            for action in EVERY_ACTION:
                code, message, found = act(link, action, one)
                expect_refused((code, message), "nothing of it is kept", "CONFLICT", f"action {action}")
                assert found == "STATE_NONE"
        link.act(broker.CANCEL, [claim.task])


def gone_task(link):
    """Returns a done task of which nothing is kept."""
    with claimed_task(link, "gone") as (consumer, claim):
        consumer.ack(claim)
    return claim.task


def test_B38_a_query_for_nothing(link):
    from_a_newer_client = broker.Query()
    from_a_newer_client.MergeFromString(b"\xfa\x3f\x02\x08\x01")  # field 1023, which no version has
    for what in (broker.Query(), from_a_newer_client, broker.Query(timeout_ms=1000)):
        answer = link.ask(broker.QUERY, what, broker.ANSWER, broker.Answer)
        expect_refused((name(answer.code), answer.message), "does not know this kind of query")
    assert len(from_a_newer_client.SerializeToString()) == 5, "it was sent"


def test_B39_a_task_that_cannot_be(link):
    for wrong, words in ((0, "no task has that id"), (1 << 44, "no task has that id"), (NO_TASK, "no such task"),
                         (U64, "no such task"), (task_to_come(link), "there is no task")):
        questions = (dict(task_show=broker.TaskShow(task=wrong)), dict(task_result=broker.TaskResult(task=wrong)),
                     dict(task_wait=broker.TaskWait(task=wrong)), dict(task_explain=broker.TaskExplain(task=wrong)),
                     dict(task_payload=broker.TaskPayload(task=wrong)), dict(task_history=broker.TaskHistory(task=wrong, limit=1)))
        # Ask concurrently, since each answer about a missing task takes half a second.
        asked = [link.send(broker.QUERY, broker.Query(timeout_ms=10000, **question)) for question in questions]
        for request, question in zip(asked, questions):
            answer, _ = link.answer(request, broker.ANSWER, broker.Answer)
            expect_refused((name(answer.code), answer.message), words, "NOT_FOUND", f"{question}")


def test_B40_lists(link):
    one = task(link)

    def tasks(**fields):
        return query_said(link, task_list=broker.TaskList(**{"queue": "bad", "state": broker.READY, "limit": 10, **fields}))

    def queues(**fields):
        return query_said(link, queue_list=broker.QueueList(**{"limit": 10, **fields}))

    def history(**fields):
        return query_said(link, task_history=broker.TaskHistory(**{"task": one, "limit": 10, **fields}))

    for listing in (tasks, queues, history):
        for limit in (1, 1000):
            assert listing(limit=limit) == ("OK", "")
        for limit in (0, 1001, U32):
            expect_refused(listing(limit=limit), "limit must be 1 to 1,000", what=f"limit {limit}")
    right = dict(reason_has=b"x" * 1024, order_key=TEXT_MAX, fair_key=TEXT_MAX, queue="q" * 200, cursor=str(one))
    assert tasks(**right) == ("OK", "")
    assert tasks(consumer=TEXT_MAX, priority=10, retrying=True) == ("OK", "")
    assert tasks(state=0) == ("OK", "")  # whatever their state
    for words, fields in (("known task state", dict(state=99)), ("known task state", dict(state=-1)),
                          ("reason_has is over", dict(reason_has=b"x" * 1025)),
                          ("consumer is over", dict(consumer=TEXT_MAX + "x")), ("priority must be", dict(priority=11)),
                          ("order_key is over", dict(order_key=TEXT_MAX + "x")), ("fair_key is over", dict(fair_key=TEXT_MAX + "x")),
                          ("queue name may only", dict(queue="a b")), ("queue name is empty", dict(queue="")),
                          ("queue name has 201", dict(queue="q" * 201)), ("cursor is not valid", dict(cursor="x y")),
                          ("cursor is not valid", dict(cursor="-1"))):
        expect_refused(tasks(**fields), words)
    for wrong, words in (("a b", "queue name may only"), ("q" * 201, "queue name has 201")):
        expect_refused(queues(cursor=wrong), words)
        expect_refused(queues(prefix=wrong), words)
    for wrong in ("a b", "1", "1.2.3", "0.0.1.0", f"{U64}1.0.1.0", "1.0.1.0.0"):
        expect_refused(history(cursor=wrong), "not a cursor", what=wrong)


def test_B41_bad_queue_names(link):
    def questions(queue):
        return {"queue_remove": broker.QueueRemove(queue=queue), "queue_show": broker.QueueShow(queue=queue),
                "queue_purge": broker.QueuePurge(queue=queue), "queue_set": broker.QueueSet(queue=queue)}

    for queue in ("", "a b", "q" * 201, "\u00fc"):
        for field, question in questions(queue).items():
            expect_refused(query_said(link, **{field: question}), "queue name", what=f"{field} {queue!r}")
    for field, question in reversed(questions("r" * 200).items()):  # queue_set makes it
        assert query_said(link, **{field: question}) == ("OK", ""), field


def test_B42_queues_that_are_not_there(link):
    for field, question in (("queue_show", broker.QueueShow(queue="nobody")), ("queue_purge", broker.QueuePurge(queue="nobody")),
                            ("queue_remove", broker.QueueRemove(queue="nobody"))):
        expect_refused(query_said(link, **{field: question}), "no queue 'nobody'", "NOT_FOUND")


def test_B43_manager_remove(link):
    def said(manager):
        return query_said(link, manager_remove=broker.ManagerRemove(name=manager))

    for wrong in ("", "a b", "m" * 300):
        expect_refused(said(wrong), "manager name", what=wrong)
    expect_refused(said("nobody"), "no manager 'nobody'", "NOT_FOUND")
    expect_refused(said("m1"), "is online", "CONFLICT")


# ---- settings ------------------------------------------------------------------------------------------


def test_B44_lease(link):
    expect_settings(link, "lease_ms", (3000, 12 * 3600 * 1000), (0, 2999, 12 * 3600 * 1000 + 1, U32), "lease of")


def test_B45_attempts(link):
    for setting in ("max_attempts", "max_expiries"):
        expect_settings(link, setting, (1, 1000), (0, 1001, U32))


def test_B46_backoff(link):
    expect_settings(link, "backoff_min_ms", (0, YEARS_10_MS), (YEARS_10_MS + 1, I64 + 1, U64), backoff_max_ms=YEARS_10_MS)
    expect_settings(link, "backoff_max_ms", (1, YEARS_10_MS), (0, YEARS_10_MS + 1, U64), backoff_min_ms=1)
    # If only one of the two is set, it is checked against the other's current value.
    assert set_queue(link, backoff_min_ms=1000, backoff_max_ms=2000) == ("OK", "")
    expect_settings(link, "backoff_min_ms", (2000,), (2001,), "backoff_max is outside backoff_min to 10 years")
    expect_settings(link, "backoff_max_ms", (2000,), (1999,), "backoff_max is outside backoff_min to 10 years")
    expect_settings(link, "backoff_factor_percent", (100, 1000), (0, 99, 1001, U32))
    expect_settings(link, "backoff_jitter_percent", (0, 100), (101, U32))


def test_B47_words(link):
    for setting, last in (("keep", 2), ("on_uncertain", 1), ("on_dead", 1), ("cut_off", 1), ("failed_keys", 1)):
        expect_settings(link, setting, range(last + 1), (last + 1, 99, -1))
    expect_settings(link, "output_bytes", (0, 1 << 20), ((1 << 20) + 1, U64))


def test_B48_what_is_kept(link):
    expect_settings(link, "keep_age_ms", (0, YEARS_10_MS), (YEARS_10_MS + 1, U64))
    expect_settings(link, "keep_count", (0, 50_000_000), (50_000_001, U64))
    expect_settings(link, "keep_bytes", (0, U64), ())


def test_B49_rates_and_weights(link):
    expect_settings(link, "max_rate", (0, 10_000_000), (10_000_001, U32))
    expect_settings(link, "weight", (1, 100), (0, 101, U32))
    expect_settings(link, "ageing", (0, 1_000_000), (1_000_001, U32))


def test_B50_keys(link):
    expect_settings(link, "key_window_ms", (60_000, YEARS_10_MS), (0, 59_999, YEARS_10_MS + 1, U64))
    expect_settings(link, "key_count", (1, 1_000_000), (0, 1_000_001, U64))


def test_B51_pauses(link):
    expect_settings(link, "paused_until_wall_ms", (0, 1, YEAR_2200_MS), (-1, -I64 - 1, YEAR_2200_MS + 1, I64))


def test_B52_times_of_tasks(link):
    for setting in ("time_to_live_ms", "wait_timeout_ms", "total_timeout_ms"):
        expect_settings(link, setting, (0, 1, YEARS_10_MS), (YEARS_10_MS + 1, U64))
    expect_settings(link, "attempt_timeout_ms", (1, YEARS_10_MS), (0, YEARS_10_MS + 1, U64))


def test_B53_limits_take_any_number(link):
    for setting, largest in (("max_tasks", U64), ("max_bytes", U64), ("max_in_flight", U32), ("max_per_fair_key", U32)):
        expect_settings(link, setting, (0, 1, largest), ())


def test_B54_what_waits_for_the_ledger_is_of_a_producer(link):
    def ends(queue, options):
        request = broker.Produce(queue=queue, length=[1] * len(options), options=options, timeout_ms=5000)
        answer = Connection(link.address).ask(broker.PRODUCE, request, broker.PRODUCED, broker.Produced, b"x" * len(options))
        return [(name(run.code), run.message) for run in answer.run for _ in range(run.count)]

    waits = [broker.TaskOptions(key=b"k54"), broker.TaskOptions(order_key="o"), broker.TaskOptions(after=[(1 << 44) + 1])]
    said = ends("plain54", [*waits, broker.TaskOptions()])
    for one in said[:3]:
        expect_refused(one, "must name its producer")
    assert said[3] == ("OK", "")
    set_queue(link, queue="ordered54", ordered=True)
    await_condition(lambda: "must name its producer" in ends("ordered54", [broker.TaskOptions()])[0][1], 20, "the rule is known")
    # Tasks that the manager accepts still reach the ledger.
    assert item(link, b"after", "plain54", key=b"its own") == ("OK", "")
