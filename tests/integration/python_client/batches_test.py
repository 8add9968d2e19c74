"""Tests requests of the maximum size in which each item has its own outcome (docs/reference/protocol.md).

Each request mixes 1,024 valid and invalid items. Outcomes must come in order, invalid items must not affect the
others, and a repetition must get the same answers without a second effect.
"""
from collections import Counter

import pytest

from tests.harness.protocol import broker, error
from tests.harness.waiting import await_condition
from tests.integration.python_client.answers import Options, claimed_task, expect_refused, name, set_queue, state_of, task, task_to_come
from tests.integration.python_client.baton_client import Connection, Consumer, Producer

ITEMS = 1024
HOUR_MS = 3600 * 1000
NO_TASK = (0xFFFFF << 44) | 1  # an unknown shard
PAYLOAD_MAX = 1024

pytestmark = pytest.mark.cluster(managers=1, manager_arguments=["--payload-max", f"{PAYLOAD_MAX}"], shared=True)


def produce(link, queue, payloads, options=()):
    """Produces valid items and returns their ids. `options` has no entry, one for all, or one per item."""
    producer = Producer(link)
    outcomes = producer.outcomes(producer.request(queue, payloads, 1, options=list(options)), payloads)
    assert {name(outcome.code) for outcome in outcomes} == {"OK"}
    return [outcome.first_task for outcome in outcomes]


def numbered(count=ITEMS):
    return [b"%d" % i for i in range(count)]


def claims_of(link, queue, count, **options):
    """Returns a consumer on a new connection, and `count` claims in grant order."""
    consumer = Consumer(queue, window=count, **options)
    consumer.attach(Connection(link.address))
    claims = [consumer.claim() for _ in range(count)]
    assert None not in claims, f"{claims.index(None)} of {count} claims"
    return consumer, sorted(claims, key=lambda claim: claim.number)


def operate_on(consumer, operations, payloads=None):
    """Sends one OPERATIONS and returns each code and message. `payloads`, if given, has an entry per operation."""
    for operation, piece in zip(operations, payloads or ()):
        operation.length = len(piece)
    done = consumer.connection.ask(broker.OPERATIONS, broker.Operations(operation=operations), broker.OPERATIONS_DONE,
                                   broker.OperationsDone, b"".join(payloads or ()))
    said = {}
    for outcome in done.outcome:
        verdict = name(outcome.code), outcome.message
        assert said.setdefault(outcome.seq, verdict) == verdict, "one number has one outcome"
    return [said[operation.seq] for operation in operations]


def operation(consumer, kind, one, token, **fields):
    return broker.Operation(seq=consumer.next_seq(), kind=kind, task=one, token=token, **fields)


def info_of(link, queue):
    return link.query(queue_show=broker.QueueShow(queue=queue))[0].queue.info


def counts_of(link, queue, *counted):
    info = info_of(link, queue)
    return {what: getattr(info, what) for what in counted}


def listed(link, queue, state):
    """The ids of all tasks of the queue that are in this state."""
    ids, cursor = [], ""
    while True:
        asked = broker.TaskList(queue=queue, state=state, limit=1000, cursor=cursor)
        page = link.query(task_list=asked)[0].tasks
        ids += [one.task for one in page.task]
        cursor = page.next
        if not cursor:
            return ids


def answers_to(link, questions):
    """Sends all queries at once and returns [(Answer, payload)]."""
    asked = [link.send(broker.QUERY, broker.Query(timeout_ms=20000, **question)) for question in questions]
    return [link.answer(request, broker.ANSWER, broker.Answer) for request in asked]


def shown(link, tasks):
    return [answer.task for answer, _ in answers_to(link, [dict(task_show=broker.TaskShow(task=one)) for one in tasks])]


def every(step, first, count=ITEMS):
    return range(first, count, step)


def nothing_was_broken(link):
    assert link.query(audit_status=broker.AuditStatus())[0].audit.violations == 0, "what the auditor has seen"


# ---- producing -----------------------------------------------------------------------------------------


def kinds_of_items(running, kept, waiting):
    """Returns (options, payload, code, words, resulting state) per kind of item. The payload defaults to the item's
    number."""
    return [
        (dict(), None, "OK", "", "READY"),
        (dict(), b"x" * (PAYLOAD_MAX + 1), "TOO_LARGE", "the payload is over the limit", None),
        (dict(key=b"k" * 201), None, "INVALID_ARGUMENT", "key has 201 bytes", None),
        (dict(delay_ms=HOUR_MS), None, "OK", "", "DELAYED"),
        (dict(key=b"same"), b"same", "OK", "", "READY"),
        (dict(key=b"same"), b"other", "CONFLICT", "idempotency key", None),
        (dict(order_key="line"), None, "OK", "", "BLOCKED"),
        (dict(after=[NO_TASK]), None, "NOT_FOUND", "refused", None),
        (dict(parent=running.task, parent_token=running.token + 1), None, "CLAIM_SUPERSEDED", "nothing was created", None),
        (dict(parent=running.task, parent_token=running.token, with_completion=True), None, "OK", "", "PENDING"),
        (dict(retry_of=kept), b"", "OK", "", "READY"),
        (dict(retry_of=waiting), b"", "CONFLICT", "ready", None),
        (dict(priority=11), None, "INVALID_ARGUMENT", "priority", None),
    ]


def test_each_of_1024_items_of_a_produce_has_its_own_outcome(link):
    set_queue(link, "kept", keep=broker.KEEP_ALL)
    with claimed_task(link, "kept", b"precious") as (consumer, done):
        consumer.ack(done)
    with claimed_task(link, "parents") as (parent_of, running):
        kinds = kinds_of_items(running, done.task, task(link, "waiting"))
        wanted = [kinds[i % len(kinds)] for i in range(ITEMS)]
        payloads = [b"%d" % i if payload is None else payload for i, (_, payload, *_) in enumerate(wanted)]
        producer = Producer(link)
        request = producer.request("mixed", payloads, 1, options=[Options(**options) for options, *_ in wanted])
        outcomes = producer.outcomes(request, payloads)
        assert len(outcomes) == ITEMS
        for i, (outcome, (_, _, code, words, _)) in enumerate(zip(outcomes, wanted)):
            expect_refused((name(outcome.code), outcome.message), words, code, f"item {i}")
        ids = [outcome.first_task for outcome in outcomes]

        same = [ids[i] for i in every(len(kinds), 4)]
        assert set(same) == {same[0]}, "one key names one task"
        assert [outcomes[i].duplicate for i in every(len(kinds), 4)] == [False] + [True] * (len(same) - 1)
        states = {ids[i]: state for i, (*_, state) in enumerate(wanted) if state}
        states[ids[6]] = "READY"  # the first of its ordering key
        for state, count in Counter(states.values()).items():
            found = listed(link, "mixed", broker.TaskState.Value(state))
            assert (len(found), set(found)) == (count, {one for one in states if states[one] == state}), state
        assert info_of(link, "mixed").bytes == (sum(len(b"precious") if options.get("retry_of") else len(payload) for options, payload, one
                                                    in zip([options for options, *_ in wanted], payloads, ids) if one)
                                                - len(b"same") * (len(same) - 1))
        stored = [i for i in range(ITEMS) if ids[i] and i % len(kinds) in (0, 3, 6, 9)]
        found = answers_to(link, [dict(task_payload=broker.TaskPayload(task=ids[i])) for i in stored])
        assert [payload for _, payload in found] == [payloads[i] for i in stored]

        again = producer.outcomes(request, payloads)
        assert [(name(one.code), one.first_task) for one in again] == [(name(one.code), one.first_task) for one in outcomes]
        assert {state: len(listed(link, "mixed", broker.TaskState.Value(state))) for state in set(states.values())} == (
            Counter(states.values())), "a repetition makes none"
        parent_of.ack(running)
        born = [ids[i] for i in every(len(kinds), 9)]
        assert {broker.TaskState.Name(one.state) for one in shown(link, born)} == {"READY"}
    nothing_was_broken(link)


# ---- consuming -----------------------------------------------------------------------------------------


def test_one_demand_is_granted_1024_claims(link):
    ids = produce(link, "wide", numbered()) + produce(link, "wide", [b"one more"])
    consumer, claims = claims_of(link, "wide", ITEMS)
    assert [claim.number for claim in claims] == list(range(1, ITEMS + 1))
    assert [claim.task for claim in claims] == ids[:ITEMS], "first come, first served"
    assert [claim.payload for claim in claims] == numbered()
    tokens = [claim.token for claim in claims]
    assert tokens == sorted(set(tokens)), "tokens rise with the grants"
    assert counts_of(link, "wide", "claimed", "ready", "waiting") == {"claimed": ITEMS, "ready": 1, "waiting": 0}, "no credit is left"
    assert consumer.heartbeat() == []
    consumer.ack(claims[17])
    last = consumer.claim()
    assert (last.task, last.number, last.payload) == (ids[ITEMS], ITEMS + 1, b"one more")
    assert counts_of(link, "wide", "claimed", "ready", "done") == {"claimed": ITEMS, "ready": 0, "done": 1}
    acks = [operation(consumer, broker.ACK, claim.task, claim.token) for claim in claims]
    assert {code for code, _ in operate_on(consumer, acks)} == {"OK"}, "also of the one that has been acked"
    assert counts_of(link, "wide", "claimed", "done") == {"claimed": 1, "done": ITEMS}
    nothing_was_broken(link)


def test_each_of_1024_acks_has_its_own_outcome(link):
    produce(link, "acks", numbered())
    foreign_ids = produce(link, "foreign", numbered(ITEMS // 8))
    consumer, claims = claims_of(link, "acks", ITEMS)
    foreign, others = claims_of(link, "foreign", ITEMS // 8)
    assert [claim.task for claim in others] == foreign_ids

    def ack(i):
        mine, other = claims[i], others[i // 8]
        kinds = [(mine.task, mine.token, {}), (mine.task, mine.token, {"content_type": "text/plain"}),
                 (other.task, other.token, {}), (NO_TASK, mine.token, {}), (mine.task, claims[i - 1].token, {}),
                 (claims[i - 4].task, claims[i - 4].token, {}), (mine.task, mine.token, {"on_failed_child": 99}),
                 (1 << 44, mine.token, {})]
        one, token, fields = kinds[i % 8]
        return operation(consumer, broker.ACK, one, token, **fields)

    verdicts = [("OK", ""), ("OK", ""), ("CLAIM_SUPERSEDED", "the claim is over"), ("NOT_FOUND", "no such task"),
                ("CLAIM_SUPERSEDED", "the claim is over"), ("OK", ""), ("INVALID_ARGUMENT", "on_failed_child"),
                ("INVALID_ARGUMENT", "no task has that id")]
    acks = [ack(i) for i in range(ITEMS)]
    results = [b"result %d" % i if i % 8 in (1, 6) else b"" for i in range(ITEMS)]
    acks[-1], results[-1] = acks[1], results[1]  # the same operation twice in a request
    wanted = [verdicts[i % 8] for i in range(ITEMS - 1)] + [verdicts[1]]

    finished = [i for i in range(ITEMS) if i % 8 in (0, 1)]
    left = [i for i in range(ITEMS) if i % 8 not in (0, 1)]
    for attempt in ("first", "repeated"):
        for i, (said, (code, words)) in enumerate(zip(operate_on(consumer, acks, results), wanted)):
            expect_refused(said, words, code, f"{attempt} time, operation {i}")
        assert counts_of(link, "acks", "done", "claimed", "ready") == {"done": len(finished), "claimed": len(left), "ready": 0}, attempt
        assert counts_of(link, "foreign", "done", "claimed") == {"done": 0, "claimed": len(others)}, attempt
    with_result = [i for i in finished if results[i]]
    found = answers_to(link, [dict(task_result=broker.TaskResult(task=claims[i].task)) for i in with_result])
    assert [(result, answer.result.content_type, answer.result.token) for answer, result in found] == [
        (results[i], "text/plain", claims[i].token) for i in with_result]

    rest = [operation(consumer, broker.ACK, claims[i].task, claims[i].token) for i in left]
    assert {code for code, _ in operate_on(consumer, rest)} == {"OK"}, "what was refused is held still"
    theirs = [operation(foreign, broker.ACK, claim.task, claim.token) for claim in others]
    assert {code for code, _ in operate_on(foreign, theirs)} == {"OK"}
    assert counts_of(link, "acks", "done", "claimed") == {"done": ITEMS, "claimed": 0}
    nothing_was_broken(link)


def test_each_of_1024_nacks_has_its_own_outcome(link):
    set_queue(link, "nacks", backoff_min_ms=HOUR_MS, backoff_max_ms=HOUR_MS, backoff_jitter_percent=0)
    produce(link, "nacks", numbered(), [Options(max_attempts=1 if i % 6 == 4 else 0) for i in range(ITEMS)])
    consumer, claims = claims_of(link, "nacks", ITEMS)
    kinds = [({"delay_ms": 0}, "OK", "", "READY"), ({"dead": True}, "OK", "", "DEAD"), ({}, "OK", "", "DELAYED"),
             ({}, "INVALID_ARGUMENT", "the reason is over", "CLAIMED"), ({}, "OK", "", "DEAD"),
             ({}, "CLAIM_SUPERSEDED", "the claim is over", "CLAIMED")]
    wanted = [kinds[i % 6] for i in range(ITEMS)]
    nacks = [operation(consumer, broker.NACK, claim.task, claim.token + (1 << 40 if i % 6 == 5 else 0), **wanted[i][0])
             for i, claim in enumerate(claims)]
    reasons = [b"x" * 1025 if i % 6 == 3 else b"reason %d" % i for i in range(ITEMS)]
    for attempt in ("first", "repeated"):
        for i, (said, (_, code, words, _)) in enumerate(zip(operate_on(consumer, nacks, reasons), wanted)):
            expect_refused(said, words, code, f"{attempt} time, operation {i}")
        for i, (one, (_, code, _, state)) in enumerate(zip(shown(link, [claim.task for claim in claims]), wanted)):
            failed = code == "OK"
            assert (broker.TaskState.Name(one.state), one.failures, one.reason) == (
                state, 1 if failed else 0, reasons[i] if failed else b""), f"{attempt} time, task {i}"
    states = Counter(state for *_, state in wanted)
    assert counts_of(link, "nacks", "ready", "delayed", "dead", "claimed") == {
        what: states[what.upper()] for what in ("ready", "delayed", "dead", "claimed")}

    dead = [claim.task for claim, (*_, state) in zip(claims, wanted) if state == "DEAD"]
    assert set(link.act(broker.REDRIVE, dead)) == {(error.OK, "", broker.READY)}
    assert counts_of(link, "nacks", "ready", "dead") == {"ready": states["READY"] + len(dead), "dead": 0}
    assert {(one.failures, one.attempt, one.reason) for one in shown(link, dead)} == {(0, 0, b"")}, "attempts are forgotten"
    nothing_was_broken(link)


# ---- acting --------------------------------------------------------------------------------------------


def test_each_of_1024_cancels_has_its_own_outcome(link):
    share = ITEMS // 10
    produce(link, "acted", [b"holder"], [Options(order_key="line")])
    before = task(link, "acted")  # the others depend on it
    with claimed_task(link, "parents") as (parent_of, running):
        ready = numbered(share)
        tasks = {
            "READY": produce(link, "acted", ready), "DELAYED": produce(link, "acted", ready, [Options(delay_ms=HOUR_MS)]),
            "AFTER": produce(link, "acted", ready, [Options(after=[before])]),
            "IN LINE": produce(link, "acted", ready, [Options(order_key="line")]),
            "PENDING": produce(link, "acted", ready, [Options(parent=running.task, parent_token=running.token, with_completion=True)]),
            "CLAIMED": produce(link, "acted-claimed", ready), "DEAD": produce(link, "acted", ready),
            "CANCELLED": produce(link, "acted", ready),
            "DONE": produce(link, "acted-done", ready)}
        tasks["NOT THERE"] = [NO_TASK, 1 << 44, task_to_come(link)] * 2 + [0] * (ITEMS - 9 * share - 6)
        consumer, claims = claims_of(link, "acted-claimed", share)
        finisher, done = claims_of(link, "acted-done", share)
        operate_on(finisher, [operation(finisher, broker.ACK, claim.task, claim.token) for claim in done])
        assert set(link.act(broker.KILL, tasks["DEAD"])) == {(error.OK, "", broker.DEAD)}
        assert set(link.act(broker.CANCEL, tasks["CANCELLED"])) == {(error.OK, "", broker.CANCELLED)}

        wanted = dict.fromkeys(tasks, ("OK", "", "CANCELLED"))
        wanted.update({"DEAD": ("CONFLICT", "the task is dead", "DEAD"), "DONE": ("CONFLICT", "nothing of it is kept", "STATE_NONE"),
                       "NOT THERE": ("NOT_FOUND", "", "STATE_NONE")})
        # One of each kind in turn, as far as there are any.
        turns = [(kind, ids[i]) for i in range(max(map(len, tasks.values()))) for kind, ids in tasks.items() if i < len(ids)]
        assert len(turns) == ITEMS
        for attempt in ("first", "repeated"):
            acted = link.act(broker.CANCEL, [one for _, one in turns], b"not needed", timeout_ms=20000)
            for (kind, one), (code, message, state) in zip(turns, acted):
                what = f"{attempt} time, {kind} {one}"
                expect_refused((name(code), message), wanted[kind][1], wanted[kind][0], what)
                assert broker.TaskState.Name(state) == wanted[kind][2], what
        cancelled = [one for kind, one in turns if wanted[kind][0] == "OK"]
        reasons = Counter(one.reason for one in shown(link, cancelled))
        assert reasons == Counter({b"not needed": len(cancelled) - share, b"": share})
        assert counts_of(link, "acted", "ready", "delayed", "blocked", "dead", "cancelled") == {
            "ready": 2, "delayed": 0, "blocked": 0, "dead": share, "cancelled": 6 * share}

        # The consumer is notified that it has lost all its claims.
        await_condition(lambda: len(consumer.connection.lost) == share or not consumer.connection.take(1), 20, "each loss is told")
        assert consumer.connection.lost == {claim.token: broker.LOST_CANCELLED for claim in claims}
        assert set(consumer.heartbeat()) == {claim.token for claim in claims}
        late = [operation(consumer, broker.ACK, claim.task, claim.token) for claim in claims]
        assert {code for code, _ in operate_on(consumer, late)} == {"CLAIM_SUPERSEDED"}
        assert counts_of(link, "acted-claimed", "claimed", "cancelled", "done") == {"claimed": 0, "cancelled": share, "done": 0}
        parent_of.ack(running, on_failed_child=broker.IGNORE)
        assert state_of(link, running.task) == "DONE"  # its children were cancelled before they were born
    nothing_was_broken(link)


# ---- more than one entry -------------------------------------------------------------------------------


def test_a_purge_of_many_tasks_explains_itself_while_it_goes_on(link):
    """A purge takes one entry per 4,096 tasks, and queries are answered in between. The test
    retries if the purge finishes before a query arrives."""
    codes = broker.EXPLAIN_NO_CONSUMER, broker.EXPLAIN_PURGING, broker.EXPLAIN_FINISHED  # before, during, after

    def explained():
        producer = Producer(link)
        for _ in range(40):
            last = producer.produce("purged", [b""] * ITEMS)[-1]
        assert state_of(link, last) == "READY"  # the ledger has heard of all
        purge = link.send(broker.QUERY, broker.Query(timeout_ms=20000, queue_purge=broker.QueuePurge(queue="purged")))
        found = []
        while not found or found[-1].because != broker.EXPLAIN_FINISHED:
            found.append(link.query(task_explain=broker.TaskExplain(task=last))[0].explanation)
        assert link.answer(purge, broker.ANSWER, broker.Answer)[0].purge.tasks == 40 * ITEMS
        assert [one.because for one in found] == sorted([one.because for one in found], key=codes.index), "one after the other"
        assert counts_of(link, "purged", "ready") == {"ready": 0}, "the last one goes last"
        return [one for one in found if one.because == broker.EXPLAIN_PURGING]

    why = await_condition(explained, 60, "it is explained")[0]
    assert (why.sentence, why.task.state) == ("queue 'purged' is being purged", broker.READY)
    nothing_was_broken(link)
