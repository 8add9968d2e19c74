#!/usr/bin/python3
"""`baton outbox` with real daemons, a real PostgreSQL and PgBouncer. The cases share them, and each has its own queues."""
import base64
import contextlib
import json
import os
import random
import signal
import subprocess
import urllib.request

from tests.harness.cluster import Cluster
from tests.harness.paths import BIN
from tests.harness.waiting import await_condition
from tests.integration.cases import run
from tests.integration.postgres.outbox_relay import database, init, running
from tests.integration.postgres.postgres_server import PROGRAMS

PATIENCE = 120
RECORDING, DELETING = "INSERT ON baton.outbox_batches", "DELETE ON baton.outbox"
GATE = """CREATE TABLE closed (); CREATE FUNCTION gate() RETURNS trigger LANGUAGE plpgsql AS $$
          BEGIN WHILE EXISTS (SELECT FROM closed) LOOP PERFORM pg_sleep(0.02); END LOOP; RETURN NULL; END $$"""
AT_GATE = "FROM pg_stat_activity WHERE wait_event = 'PgSleep'"


def relay(url="", lease="5m"):
    return running(TRIO.command("outbox", "run", "--postgres", url or SERVER.url(), "--timeout", lease))


def end_lease():
    """Spares a case the wait for the lease of a relay that it has killed."""
    SERVER.run("DELETE FROM baton.outbox_lease")


def numbers(queue, first, last, options="type => NULL"):
    return f"SELECT count(baton.enqueue('{queue}', n::text, {options})) FROM generate_series({first}, {last}) n;"


def await_true(condition):
    await_condition(lambda: SERVER.run(f"SELECT {condition}") == "t\n", PATIENCE, condition)


def await_left(count=0):
    await_true(f"count(*) = {count} FROM baton.outbox")


def consume(queue, count):
    return [int(task["payload"]) for task in TRIO.consume(queue, count)]


def expect_tasks(queue, count):
    await_left()
    assert TRIO.queue(queue)["created"] == count


def rest(path, body=None):
    with urllib.request.urlopen(f"http://{TRIO.managers[0].http}/api/v1{path}", body and json.dumps(body).encode(), PATIENCE) as answer:
        return json.load(answer)


def error_of(sql, url=""):
    done = subprocess.run([PROGRAMS / "psql", "-Xqc", sql, url or SERVER.url()], capture_output=True, text=True, timeout=PATIENCE)
    assert done.returncode, sql
    return done.stderr


@contextlib.contextmanager
def uncommitted(sql):
    """Runs `sql` now, and commits it at the end of the block."""
    with subprocess.Popen([PROGRAMS / "psql", "-XqAt", "-v", "ON_ERROR_STOP=1", SERVER.url()],
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as session:
        print("BEGIN;", sql, file=session.stdin, flush=True)
        assert session.stdout.readline()
        yield
        session.communicate("COMMIT;", PATIENCE)


@contextlib.contextmanager
def gate_after(event):
    """Within the block, such a statement waits before its commit."""
    SERVER.run(f"INSERT INTO closed DEFAULT VALUES; CREATE TRIGGER gate AFTER {event} EXECUTE FUNCTION gate()")
    try:
        yield
    finally:
        SERVER.run("DELETE FROM closed")
        SERVER.run(f"DROP TRIGGER gate ON {event.split()[-1]}")


def kill_at_gate(commits=False, url=""):
    with relay(url) as victim:
        await_true(f"count(*) > 0 {AT_GATE}")
        victim.kill()
    if not commits:
        SERVER.run("SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE application_name = 'baton outbox'")


def a_commit_makes_one_task_with_the_same_bytes_and_a_rollback_none():
    payloads = {"'Zoë''s \\ \"; --\r\n'": "Zoë's \\ \"; --\r\n".encode(), "''": b"", "'v'::varchar": b"v", "'\\x41'": b"\\x41",
                """'{"b":1,  "a":2}'::json""": b'{"b":1,  "a":2}', "jsonb_build_object('user', 7)": b'{"user": 7}',
                f"'\\x{bytes(range(256)).hex()}'::bytea": bytes(range(256))}
    with relay():
        SERVER.run("BEGIN; SELECT baton.enqueue('bytes', 'never'); ROLLBACK")
        keys = SERVER.run("".join(f"SELECT baton.enqueue('bytes', {payload});" for payload in payloads)).split()
        expect_tasks("bytes", len(set(keys)))
    assert [base64.b64decode(task["payload_base64"]) if "payload_base64" in task else task["payload"].encode()
            for task in TRIO.consume("bytes", len(payloads))] == list(payloads.values())
    assert SERVER.run("TABLE baton.outbox_batches; TABLE baton.outbox_lease") == ""


def every_named_argument_reaches_the_task():
    [before] = TRIO.produce("before", [1])
    consume("before", 1)
    cases = {
        f"""type => 'mail', name => 'Zoë', priority => 7, ttl => '1 day', wait_timeout => '2h', attempt_timeout => '5m',
            total_timeout => '3 hours', max_attempts => 2, max_expiries => 3, max_total_attempts => 4, backoff_min => '1.5s',
            backoff_max => '60', order_key => 'o', fair_key => 'f', fair_weight => 6, headers => '{{"trace": "é"}}',
            after => '{{{before}}}', on_failed => 'ignore', run_at => '2020-01-01 01:00:00.123456+01', key => 'order-1'""":
        {"taskType": "mail", "taskName": "Zoë", "priority": 7, "ttl": 86400, "waitTimeout": 7200, "executionTimeout": 300,
         "totalTimeout": 10800, "maxAttempts": 2, "maxExpiries": 3, "maxTotalAttempts": 4, "backoffMin": 1.5, "backoffMax": 60,
         "orderKey": "o", "fairKey": "f", "fairWeight": 6, "headers": {"trace": "é"}, "after": [before], "onFailed": "ignore",
         "runAt": "2020-01-01T00:00:00.123Z", "requestId": "order-1"},
        """latest => 'l', delay => '1ms', max_delay => '1s', priority => 2,
           options => '{"requestId": "order-2", "priority": 9, "taskType": "t", "headers": null}'""":
        {"latest": "l", "delay": 0.001, "maxDelay": 1, "priority": 2, "taskType": "t", "requestId": "order-2"}}
    with relay():
        for arguments, fields in cases.items():
            assert SERVER.run(f"SET timezone = 'Asia/Kabul'; SELECT baton.enqueue('named', '', {arguments})").strip() == fields["requestId"]
            await_left()
            [claim] = rest("/queues/named/claims", {"worker": "w", "wait": 30})["claims"]
            assert {name: claim.get(name) for name in fields} == fields
        SERVER.run("SELECT baton.enqueue('labelled', '', labels => ARRAY['gpu'])")
        await_left()
        assert TRIO.rows("task", "show", TRIO.rows("task", "ls", "-q", "labelled")[0]["id"])[0]["labels"] == ["gpu"]


def a_refused_row_is_set_aside_and_its_ordering_key_goes_on():
    TRIO.baton("queue", "set", "refusing", "--max-bytes", "64KiB")
    rows = {"'1', key => 'k'": "", "'1'::json, key => 'k'": "", "'other', key => 'k'": "key", "'x', priority => 99": "priority",
            "repeat('x', 70000)": "max_bytes", """'x', options => '{"colour": "s3cret"}'""": "colour",
            "'x', run_at => 'infinity'": "runAt", "'x', ttl => '-1s'": "ttl", "'2'": ""}
    with relay() as one:
        SERVER.run("".join(f"SELECT baton.enqueue('refusing', {row}, order_key => 'o');" for row in rows))
        expect_tasks("refusing", 2)
        assert consume("refusing", 2) == [1, 2]
        reasons = SERVER.rows("SELECT reason FROM baton.outbox_refused ORDER BY id")
        for (reason,), word in zip(reasons, filter(None, rows.values()), strict=True):
            assert word in reason, reason
        await_condition(lambda: one.metric("refused_rows") == 6, PATIENCE, "the metric counts them")
        assert "baton.outbox_refused" in one.said() and "s3cret" not in one.said()


def the_function_needs_a_grant_and_explains_mistakes():
    for arguments, words in {"'a b', ''": "name of a queue", "E'q\\n', ''": "name of a queue", "NULL, ''": "name of a queue",
                             "'q', NULL": "payload is NULL", "'q', '', key => ''": "the key", "'q', '', options => '[]'": "JSON object",
                             "'q', repeat('x', 16777217)": "16 MiB"}.items():
        assert words in error_of(f"SELECT baton.enqueue({arguments})"), arguments
    SERVER.run("CREATE ROLE shop; GRANT USAGE ON SCHEMA baton TO shop")
    assert SERVER.rows("SELECT has_function_privilege('shop', oid, 'execute') FROM pg_proc WHERE proname = 'enqueue'") == [(False,)] * 4
    SERVER.run("GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA baton TO shop; SELECT baton.enqueue('granted', '1')")
    init(SERVER.url())
    SERVER.run("SET ROLE shop; SELECT baton.enqueue('granted', '2')")
    assert "permission denied" in error_of("SET ROLE shop; TABLE baton.outbox")
    with relay():
        expect_tasks("granted", 2)


def the_printed_schema_works_and_a_missing_one_is_explained():
    SERVER.run("CREATE DATABASE other")
    url = SERVER.url("admin:s3cret", "other")
    for wrong, words in ((url, "baton outbox init"), (url + "/none", "PostgreSQL: "), (url + "&colour=1", "malformed")):
        done = subprocess.run(TRIO.command("outbox", "run", "--postgres", wrong), capture_output=True, text=True, timeout=PATIENCE)
        assert done.returncode and words in done.stderr and "s3cret" not in done.stderr, done
    SERVER.run(subprocess.check_output([BIN / "baton", "outbox", "init", "--print-schema"], text=True), url)
    SERVER.run("SET client_min_messages = error; CREATE PUBLICATION everything FOR ALL TABLES;" + numbers("printed", 1, 1), url)
    with relay(url + "\r\n"):
        assert consume("printed", 1) == [1]
    assert SERVER.run("TABLE baton.outbox", url) == ""


def unconfirmed_rows_go_before_lower_ids_that_commit_later():
    """The 40 late rows would push the keys of the unconfirmed ones out of the window, and so would a batch of all 20."""
    TRIO.baton("queue", "set", "late", "--key-count", 10)
    with contextlib.ExitStack() as late, gate_after(DELETING):
        late.enter_context(uncommitted(numbers("late", 1, 40)))
        SERVER.run(numbers("late", 41, 60))
        kill_at_gate()
        late.close()
    assert TRIO.queue("late")["created"] == 5
    end_lease()
    with relay() as second:
        expect_tasks("late", 60)
        second.await_said("queue late: its window for keys has shrunk from 86400 s")
    assert consume("late", 60) == [*range(41, 46), *range(1, 41), *range(46, 61)]


def a_repeat_beyond_the_window_is_warned_of():
    SERVER.run(numbers("old", 1, 3))
    with gate_after(DELETING):
        kill_at_gate()
    SERVER.run("UPDATE baton.outbox_batches SET taken_at = now() - interval '2 days'")
    end_lease()
    with relay() as second:
        second.await_said("Up to 3 tasks may be created twice")
        await_left()


def a_kill_at_any_statement_doubles_nothing(url="", queue="killed"):
    for step, (event, commits) in enumerate([(RECORDING, False), (RECORDING, True), (DELETING, False), (DELETING, True)]):
        SERVER.run(numbers(queue, 5 * step, 5 * step + 4, "order_key => 'o'"), url)
        with gate_after(event):
            kill_at_gate(commits, url)
        end_lease()
    with relay(url):
        expect_tasks(queue, 20)
    assert consume(queue, 20) == list(range(20))


def kills_behind_pgbouncer_double_nothing():
    with SERVER.pooler("transaction") as url:
        a_kill_at_any_statement_doubles_nothing(url, "killed-pooled")


def a_kill_between_storing_and_confirming_doubles_nothing():
    with relay() as victim:
        with gate_after(RECORDING):
            SERVER.run(numbers("stored", 1, 20, "order_key => 'stored-unconfirmed'"))
            await_true(f"count(*) > 0 {AT_GATE}")
            TRIO.center.pause()
        stored = ["grep", "-rq", "stored-unconfirmed", TRIO.managers[0].data]
        await_condition(lambda: subprocess.call(stored) == 0, PATIENCE, "the manager has stored the tasks")
        victim.kill()
    TRIO.center.resume()
    end_lease()
    with relay():
        expect_tasks("stored", 20)
    assert consume("stored", 20) == list(range(1, 21))


def two_relays_take_turns_behind_pgbouncer_and_leave_its_session_as_it_was():
    with SERVER.pooler("transaction") as url, relay(url) as first, relay(url) as second:
        init(url)
        SERVER.run(numbers("pooled", 1, 10), url)
        await_condition(lambda: first.metric("relayed_total") == 10, PATIENCE, "the first relay has sent all")
        assert [first.metric("active"), second.metric("active"), first.terminate()] == [1, 0, 0]
        SERVER.run(numbers("pooled", 11, 20), url)
        expect_tasks("pooled", 20)
        assert SERVER.run("SHOW enable_seqscan; SHOW statement_timeout", url).split() == ["on", "0"]


def a_paused_relay_is_replaced_and_does_not_send_its_old_rows():
    TRIO.baton("queue", "set", "paused", "--key-count", 10, "--max-tasks", 2)
    SERVER.run(numbers("paused", 1, 40))
    with relay(lease="3s") as first:
        await_left(38)  # It keeps trying to send the rest of its batch.
        first.process.send_signal(signal.SIGSTOP)
        TRIO.baton("queue", "set", "paused", "--max-tasks", 1000)
        with relay():
            expect_tasks("paused", 40)
            first.process.send_signal(signal.SIGCONT)
            first.await_said("standing by")
        SERVER.run(numbers("paused", 41, 41))
        expect_tasks("paused", 41)


def a_full_queue_with_a_large_backlog_stops_no_other():
    TRIO.baton("queue", "set", "full", "--max-tasks", 3)
    SERVER.run(numbers("full", 1, 20000) + "UPDATE baton.outbox SET enqueued_at = now() - interval '1 hour'")
    with relay() as one:
        await_left(19997)
        # These are more queues than a relay serves at once, on both sides of the full one.
        SERVER.run("SELECT baton.enqueue(side || n, '') FROM unnest('{a,z}'::text[]) side, generate_series(1, 100) n")
        await_left(19997)
        assert one.metric("oldest_row_age_seconds") >= 3600
        one.await_said("queue full: its rows wait")
        TRIO.baton("queue", "set", "full", "--max-tasks", 100000)
        expect_tasks("full", 20000)
        await_condition(lambda: one.metric("oldest_row_age_seconds") == 0, PATIENCE, "no row is old")


def ordering_keys_keep_their_order_across_a_full_queue_and_kills():
    TRIO.baton("queue", "set", "ordered", "--max-tasks", 8)
    SERVER.run("".join(f"BEGIN; {numbers('ordered', n, n, 'order_key => (n % 3)::text')} COMMIT;" for n in range(36)))
    seen = []
    for _ in range(3):
        with relay() as victim:
            seen += consume("ordered", 12)
            victim.kill()
        end_lease()
    with relay():
        expect_tasks("ordered", 36)
    assert sorted(seen, key=lambda n: n % 3) == sorted(range(36), key=lambda n: n % 3)


def random_kills_of_every_process_lose_and_double_nothing():
    seed = int(os.environ.get("BATON_SEED") or random.randrange(2**32))
    print(f"BATON_SEED={seed}")
    chance = random.Random(seed)
    TRIO.baton("queue", "set", "random", "--key-count", 40)
    for first in range(0, 4000, 400):
        with relay() as one:
            SERVER.run(numbers("random", first, first + 399, "order_key => (n % 50)::text"))
            await_true(f"count(*) < {chance.randrange(200, 400)} FROM baton.outbox")
            victim = chance.choice([one, SERVER, *TRIO.daemons()])
            if victim is SERVER:
                SERVER.crash()
                await_condition(lambda: one.metric("database_up") == 0, PATIENCE, "the relay misses PostgreSQL")
                SERVER.start()
            elif victim is not one:
                victim.restart()
            if victim is not one:
                await_true("count(*) < 100 FROM baton.outbox")
            one.kill()
        end_lease()
    with relay():
        expect_tasks("random", 4000)
    assert sorted(consume("random", 4000), key=lambda n: n % 50) == sorted(range(4000), key=lambda n: n % 50)


def a_batch_reads_only_its_own_rows_although_the_statistics_are_stale():
    SERVER.run("CREATE DATABASE stale")
    init(url := SERVER.url(database="stale"))
    TRIO.baton("queue", "set", "stale", "--key-count", 200)
    SERVER.run("ALTER TABLE baton.outbox SET (autovacuum_enabled = off);" + numbers("analyzed", 1, 1) + "ANALYZE", url)
    SERVER.run(numbers("stale", 1, 5000), url)
    with relay(url) as one:
        await_condition(lambda: one.metric("relayed_total") == 5001, PATIENCE, "all rows are relayed")
    reads = "SELECT seq_tup_read + idx_tup_fetch FROM pg_stat_user_tables WHERE relname = 'outbox' AND n_tup_del = 5001"
    assert int(await_condition(lambda: SERVER.run(reads, url), PATIENCE, "PostgreSQL has counted")) < 10 * 5000


def a_large_batch_is_deleted_in_parts_and_a_kill_between_them_doubles_nothing() -> None:
    SERVER.run(numbers("parts", 1, 3000))
    with gate_after(DELETING):
        kill_at_gate(commits=True)
    await_true("count(*) BETWEEN 1 AND 2999 FROM baton.outbox")
    assert SERVER.rows("SELECT cardinality(ids), pg_column_size(ids) >= 8 * 3000 FROM baton.outbox_batches") == [(3000, True)]
    end_lease()
    with relay():
        expect_tasks("parts", 3000)


def large_payloads_are_taken_a_few_at_a_time():
    SERVER.run("SELECT baton.enqueue('large', repeat('x', 900000)) FROM generate_series(1, 10)")
    with gate_after(DELETING):
        kill_at_gate()
    assert SERVER.rows("SELECT cardinality(ids) FROM baton.outbox_batches WHERE queue = 'large'") == [(3,)]
    end_lease()
    with relay():
        expect_tasks("large", 10)


def rows_wait_for_a_right_that_the_relay_lacks():
    with Cluster(managers=1, tls=True) as cluster:
        cluster.security.add_user("relay", "produce:allowed")
        SERVER.run(numbers("allowed", 1, 1) + numbers("denied", 1, 1))
        command = cluster.command("outbox", "run", "--postgres", SERVER.url())
        with running([*command, "--secret-file", cluster.security.secret_file("relay")]) as one:
            one.await_said("queue denied: its rows wait")
            one.await_said("queue allowed: cannot watch its window")
            await_left(1)
        with running(command):
            await_left()
        assert [cluster.queue(queue)["created"] for queue in ("allowed", "denied")] == [1, 1]


def a_denied_link_is_set_aside_and_its_queue_goes_on():
    with Cluster(managers=1, tls=True) as cluster:
        cluster.security.add_user("relay", "produce:*")
        [before] = cluster.produce("before", [1])
        SERVER.run(numbers("linked", 1, 1, f"order_key => 'o', after => '{{{before}}}'") + numbers("linked", 2, 2, "order_key => 'o'"))
        with running(cluster.security.command_of("relay", "outbox", "run", "--postgres", SERVER.url())):
            await_left()
        assert "the right look" in SERVER.run("DELETE FROM baton.outbox_refused WHERE queue = 'linked' RETURNING reason")
        assert cluster.queue("linked")["created"] == 1


def rows_wait_at_the_limit_of_queues():
    with Cluster(managers=1, center_arguments=["--queues-max", "1"]) as cluster:
        cluster.baton("queue", "set", "unused", "--max-attempts", 2)
        cluster.center.restart()
        cluster.managers[0].restart()  # It learns of the limit when it registers.
        SERVER.run(numbers("extra", 1, 3))
        with running(cluster.command("outbox", "run", "--postgres", SERVER.url())) as one:
            one.await_said("--queues-max")
            cluster.baton("queue", "remove", "unused", "--yes")
            await_left()
        assert cluster.queue("extra")["created"] == 3


def a_repeat_does_not_bring_back_a_task_whose_key_is_free():
    TRIO.baton("queue", "set", "freeing", "--failed-keys", "free")
    SERVER.run(numbers("freeing", 1, 4, "key => n::text") + "SELECT baton.enqueue('freeing', 'other', key => '3')")
    with gate_after(DELETING):
        kill_at_gate()
    # This makes the fourth row one that was never sent.
    SERVER.run("UPDATE baton.outbox SET key = '5', payload = '5' WHERE key = '4'")
    assert consume("freeing", 1) == [1]
    TRIO.baton("task", "cancel", TRIO.baton("produce", "-q", "freeing", "--key", 2, stdin="2\n").split()[0])
    end_lease()
    with relay():
        expect_tasks("freeing", 5)
        assert SERVER.run("DELETE FROM baton.outbox_refused WHERE queue = 'freeing' RETURNING key").split() == ["1", "2", "3"]
        SERVER.run(numbers("freeing", 2, 2, "key => '2'"))
        assert consume("freeing", 4) == [3, 4, 5, 2]


def a_relay_that_is_cut_off_from_the_cluster_makes_way():
    with Cluster(managers=2) as cluster:
        command = ("outbox", "run", "--postgres", SERVER.url(), "--timeout", "3s")
        first, second = (cluster.command(*command, managers=manager.address) for manager in cluster.managers)
        cluster.managers[0].kill()
        with running(first) as cut_off:
            with running(second):
                SERVER.run(numbers("cut", 1, 3))
                await_left()
            said = len(cut_off.said())
            SERVER.run(numbers("cut", 4, 6))
            await_condition(lambda: "offering the lease" in cut_off.said()[said:], PATIENCE, "it offers the lease to nobody")
            cluster.managers[0].start()
            await_left()
        assert cluster.queue("cut")["created"] == 6


def the_relay_aborts_no_serializable_transaction():
    SERVER.run("CREATE TABLE stock AS SELECT 1 n; ALTER DATABASE postgres SET default_transaction_isolation = serializable")
    try:
        with relay() as one:
            with uncommitted("SELECT baton.enqueue('serial', n::text) FROM stock;"):
                SERVER.run("UPDATE stock SET n = 2;" + numbers("serial", 2, 2))
                await_condition(lambda: one.metric("relayed_total") == 1, PATIENCE, "the relay has read past the open row")
            expect_tasks("serial", 2)
    finally:
        SERVER.run("ALTER DATABASE postgres RESET default_transaction_isolation")


def no_task_outlives_an_asynchronous_commit():
    with database("--synchronous_commit=off", "--wal_writer_delay=10s") as server:
        init(server.url())
        server.run("CREATE TABLE users (id int)")
        with relay(server.url()):
            server.run("CHECKPOINT")
            server.run("INSERT INTO users VALUES (7);" + numbers("durable", 7, 7))
            assert consume("durable", 1) == [7]
            server.crash()
        server.start()
        assert server.rows("TABLE users") == [(7,)]


def a_read_only_host_of_the_url_is_skipped():
    with database("--default_transaction_read_only=on") as standby:
        init(url := f"{standby.url()},{SERVER.folder}")
        SERVER.run(numbers("hosts", 1, 1))
        with relay(url):
            expect_tasks("hosts", 1)


def a_database_in_sql_ascii_takes_only_utf8():
    SERVER.run("CREATE DATABASE ascii ENCODING SQL_ASCII TEMPLATE template0")
    init(url := SERVER.url(database="ascii"))
    for argument in ("name", "key"):
        assert "invalid byte sequence" in error_of(rf"SELECT baton.enqueue('ascii', '', {argument} => E'M\xfcller') IS NULL", url)
    SERVER.run(numbers("ascii", 1, 1, "name => 'Müller'"), url)
    with relay(url):
        assert consume("ascii", 1) == [1]


def a_negative_delay_means_now():
    SERVER.run(numbers("due", 1, 1, "delay => '-1 hour'"))
    with relay():
        expect_tasks("due", 1)
    assert consume("due", 1) == [1]


for variable in [name for name in os.environ if name.startswith("PG")]:
    del os.environ[variable]
with database("--log_min_messages=panic") as SERVER, Cluster(managers=1, http=True) as TRIO:
    init(SERVER.url())
    SERVER.run(GATE)
    run([a_commit_makes_one_task_with_the_same_bytes_and_a_rollback_none, every_named_argument_reaches_the_task,
         a_refused_row_is_set_aside_and_its_ordering_key_goes_on, the_function_needs_a_grant_and_explains_mistakes,
         unconfirmed_rows_go_before_lower_ids_that_commit_later, a_kill_at_any_statement_doubles_nothing,
         two_relays_take_turns_behind_pgbouncer_and_leave_its_session_as_it_was, a_negative_delay_means_now,
         the_relay_aborts_no_serializable_transaction, a_large_batch_is_deleted_in_parts_and_a_kill_between_them_doubles_nothing],
        slow=[the_printed_schema_works_and_a_missing_one_is_explained, a_repeat_beyond_the_window_is_warned_of,
              kills_behind_pgbouncer_double_nothing, a_kill_between_storing_and_confirming_doubles_nothing,
              a_paused_relay_is_replaced_and_does_not_send_its_old_rows, ordering_keys_keep_their_order_across_a_full_queue_and_kills,
              random_kills_of_every_process_lose_and_double_nothing, large_payloads_are_taken_a_few_at_a_time,
              a_batch_reads_only_its_own_rows_although_the_statistics_are_stale,
              a_full_queue_with_a_large_backlog_stops_no_other, rows_wait_for_a_right_that_the_relay_lacks,
              a_denied_link_is_set_aside_and_its_queue_goes_on, rows_wait_at_the_limit_of_queues,
              a_repeat_does_not_bring_back_a_task_whose_key_is_free, a_relay_that_is_cut_off_from_the_cluster_makes_way,
              no_task_outlives_an_asynchronous_commit, a_read_only_host_of_the_url_is_skipped, a_database_in_sql_ascii_takes_only_utf8])
