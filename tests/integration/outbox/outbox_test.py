"""`baton outbox` with real daemons, a real PostgreSQL and PgBouncer. The cases share them, and each has its own queues."""
import base64
import contextlib
import json
import os
import random
import signal
import subprocess

import pytest

from scripts.lib.task_option_table import task_options
from tests.harness.paths import BIN
from tests.harness.rest import post
from tests.harness.waiting import await_condition
from tests.integration.outbox.steps import (PATIENCE, await_left, await_true, check_relayed, consume, end_lease, error_of, numbers, relay,
                                            uncommitted)
from tests.integration.postgres.outbox_relay import database, init, running
from tests.integration.postgres.postgres_server import without_libpq_settings

RECORDING, DELETING = "INSERT ON baton.outbox_batches", "DELETE ON baton.outbox"
GATE = """CREATE TABLE closed (); CREATE FUNCTION gate() RETURNS trigger LANGUAGE plpgsql AS $$
          BEGIN WHILE EXISTS (SELECT FROM closed) LOOP PERFORM pg_sleep(0.02); END LOOP; RETURN NULL; END $$"""
AT_GATE = "FROM pg_stat_activity WHERE wait_event = 'PgSleep'"
pytestmark = pytest.mark.cluster(managers=1, http=True, shared=True)


@pytest.fixture(scope="module", autouse=True)
def server():
    with without_libpq_settings(), database("--log_min_messages=panic") as started:
        init(started.url())
        started.run(GATE)
        yield started


@contextlib.contextmanager
def gate_after(server, event):
    """Within the block, such a statement waits before its commit."""
    server.run(f"INSERT INTO closed DEFAULT VALUES; CREATE TRIGGER gate AFTER {event} EXECUTE FUNCTION gate()")
    try:
        yield
    finally:
        server.run("DELETE FROM closed")
        server.run(f"DROP TRIGGER gate ON {event.split()[-1]}")


def kill_at_gate(cluster, server, commits=False, url=""):
    with relay(cluster, server, url) as victim:
        await_true(server, f"count(*) > 0 {AT_GATE}")
        victim.kill()
    if not commits:
        server.run("SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE application_name = 'baton outbox'")


def test_a_commit_makes_one_task_with_the_same_bytes_and_a_rollback_none(cluster, server):
    payloads = {"'Zoë''s \\ \"; --\r\n'": "Zoë's \\ \"; --\r\n".encode(), "''": b"", "'v'::varchar": b"v", "'\\x41'": b"\\x41",
                """'{"b":1,  "a":2}'::json""": b'{"b":1,  "a":2}', "jsonb_build_object('user', 7)": b'{"user": 7}',
                f"'\\x{bytes(range(256)).hex()}'::bytea": bytes(range(256))}
    with relay(cluster, server):
        server.run("BEGIN; SELECT baton.enqueue('bytes', 'never'); ROLLBACK")
        keys = server.run("".join(f"SELECT baton.enqueue('bytes', {payload});" for payload in payloads)).split()
        check_relayed(cluster, server, "bytes", len(set(keys)))
    assert [base64.b64decode(task["payload_base64"]) if "payload_base64" in task else task["payload"].encode()
            for task in cluster.consume("bytes", len(payloads))] == list(payloads.values())
    assert server.run("TABLE baton.outbox_batches; TABLE baton.outbox_lease") == ""


def test_every_named_argument_reaches_the_task(cluster, server):
    [before] = cluster.produce("before", [1])
    consume(cluster, "before", 1)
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
    with relay(cluster, server):
        for arguments, fields in cases.items():
            assert server.run(f"SET timezone = 'Asia/Kabul'; SELECT baton.enqueue('named', '', {arguments})").strip() == fields["requestId"]
            await_left(server)
            [claim] = post(cluster.managers[0].http, "/queues/named/claims", {"worker": "w", "wait": 30})["claims"]
            assert {name: claim.get(name) for name in fields} == fields
        server.run("SELECT baton.enqueue('labelled', '', labels => ARRAY['gpu'])")
        await_left(server)
        assert cluster.rows("task", "show", cluster.rows("task", "ls", "-q", "labelled")[0]["id"])[0]["labels"] == ["gpu"]


def test_options_carries_every_option_of_the_table(cluster, server):
    """A new option gets no named argument, so it can be passed only in `options`. A task from the outbox has no parent."""
    [before] = cluster.produce("earlier", [1])
    consume(cluster, "earlier", 1)
    cases = [{"taskType": "mail", "taskName": "Zoë", "priority": 7, "ttl": 900, "waitTimeout": 800, "executionTimeout": 700,
              "totalTimeout": 1000, "maxAttempts": 2, "maxExpiries": 3, "maxTotalAttempts": 4, "backoffMin": 1.5, "backoffMax": 60,
              "orderKey": "o", "fairKey": "f", "fairWeight": 6, "headers": {"trace": "é"}, "after": [before], "onFailed": "ignore",
              "runAt": "2020-01-01T00:00:00.123Z", "requestId": "order-1"},
             {"latest": "l", "delay": 0.001, "maxDelay": 1}]
    of_children = {"parent", "parentToken", "withCompletion", "awaited", "overLimit", "uid"}
    assert {"labels"}.union(*cases) == {option.rest for option in task_options() if option.rest} - of_children
    with relay(cluster, server):
        for fields in cases:
            server.run(f"SELECT baton.enqueue('carried', '', options => '{json.dumps(fields)}')")
            [claim] = post(cluster.managers[0].http, "/queues/carried/claims", {"worker": "w", "wait": 30})["claims"]
            assert {name: claim.get(name) for name in fields} == fields
        server.run("""SELECT baton.enqueue('carried', '', options => '{"labels": ["gpu"]}')""")
        await_left(server)
    assert [task.get("labels") for task in cluster.rows("task", "ls", "-q", "carried", "--state", "ready")] == [["gpu"]]


def test_a_refused_row_is_set_aside_and_its_ordering_key_goes_on(cluster, server):
    cluster.baton("queue", "set", "refusing", "--max-bytes", "64KiB")
    rows = {"'1', key => 'k'": "", "'1'::json, key => 'k'": "", "'other', key => 'k'": "key",
            "repeat('x', 70000)": "max_bytes", """'x', options => '{"colour": "s3cret"}'""": "colour", "'2'": ""}
    with relay(cluster, server) as one:
        server.run("SET session_replication_role = replica;"  # As in the schema of 0.4.0, no trigger refuses the unknown option.
                   + "".join(f"SELECT baton.enqueue('refusing', {row}, order_key => 'o');" for row in rows))
        check_relayed(cluster, server, "refusing", 2)
        assert consume(cluster, "refusing", 2) == [1, 2]
        reasons = server.rows("SELECT reason FROM baton.outbox_refused ORDER BY id")
        for (reason,), word in zip(reasons, filter(None, rows.values()), strict=True):
            assert word in reason, reason
        await_condition(lambda: one.metric("refused_rows") == 3, PATIENCE, "the metric counts them")
        assert "baton.outbox_refused" in one.said() and "s3cret" not in one.said()


def test_the_function_needs_a_grant_and_explains_mistakes(cluster, server):
    for arguments, words in {"'a b', ''": "name of a queue", "E'q\\n', ''": "name of a queue", "NULL, ''": "name of a queue",
                             "'q', NULL": "payload is NULL", "'q', '', key => ''": "the key", "'q', '', options => '[]'": "JSON object",
                             "'q', repeat('x', 16777217)": "16 MiB"}.items():
        assert words in error_of(server, f"SELECT baton.enqueue({arguments})"), arguments
    server.run("CREATE ROLE shop; GRANT USAGE ON SCHEMA baton TO shop")
    assert server.rows("SELECT has_function_privilege('shop', oid, 'execute') FROM pg_proc WHERE proname = 'enqueue'") == [(False,)] * 4
    server.run("GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA baton TO shop; SELECT baton.enqueue('granted', '1')")
    init(server.url())
    server.run("SET ROLE shop; SELECT baton.enqueue('granted', '2')")
    assert "permission denied" in error_of(server, "SET ROLE shop; TABLE baton.outbox")
    with relay(cluster, server):
        check_relayed(cluster, server, "granted", 2)


def test_unconfirmed_rows_go_before_lower_ids_that_commit_later(cluster, server):
    """The 40 late rows would push the keys of the unconfirmed ones out of the window, and so would a batch of all 20."""
    cluster.baton("queue", "set", "late", "--key-count", 10, "--keep-unfinished-keys", "false")
    with contextlib.ExitStack() as late, gate_after(server, DELETING):
        late.enter_context(uncommitted(server, numbers("late", 1, 40)))
        server.run(numbers("late", 41, 60))
        kill_at_gate(cluster, server)
        late.close()
    assert cluster.queue("late")["created"] == 5
    end_lease(server)
    with relay(cluster, server) as second:
        check_relayed(cluster, server, "late", 60)
        second.await_said("queue late: its window for keys has shrunk from 86400 s")
    assert consume(cluster, "late", 60) == [*range(41, 46), *range(1, 41), *range(46, 61)]


def check_kills_at_each_statement(cluster, server, url, queue):
    for step, (event, commits) in enumerate([(RECORDING, False), (RECORDING, True), (DELETING, False), (DELETING, True)]):
        server.run(numbers(queue, 5 * step, 5 * step + 4, "order_key => 'o'"), url)
        with gate_after(server, event):
            kill_at_gate(cluster, server, commits, url)
        end_lease(server)
    with relay(cluster, server, url):
        check_relayed(cluster, server, queue, 20)
    assert consume(cluster, queue, 20) == list(range(20))


def test_a_kill_at_any_statement_doubles_nothing(cluster, server):
    check_kills_at_each_statement(cluster, server, "", "killed")


def test_two_relays_take_turns_behind_pgbouncer_and_leave_its_session_as_it_was(cluster, server):
    with server.pooler("transaction") as url, relay(cluster, server, url) as first, relay(cluster, server, url) as second:
        init(url)
        server.run(numbers("pooled", 1, 10), url)
        await_condition(lambda: first.metric("relayed_total") == 10, PATIENCE, "the first relay has sent all")
        assert [first.metric("active"), second.metric("active"), first.terminate()] == [1, 0, 0]
        server.run(numbers("pooled", 11, 20), url)
        check_relayed(cluster, server, "pooled", 20)
        assert server.run("SHOW enable_seqscan; SHOW statement_timeout", url).split() == ["on", "0"]


def test_a_negative_delay_means_now(cluster, server):
    server.run(numbers("due", 1, 1, "delay => '-1 hour'"))
    with relay(cluster, server):
        check_relayed(cluster, server, "due", 1)
    assert consume(cluster, "due", 1) == [1]


def test_the_relay_aborts_no_serializable_transaction(cluster, server):
    server.run("CREATE TABLE stock AS SELECT 1 n; ALTER DATABASE postgres SET default_transaction_isolation = serializable")
    try:
        with relay(cluster, server) as one:
            with uncommitted(server, "SELECT baton.enqueue('serial', n::text) FROM stock;"):
                server.run("UPDATE stock SET n = 2;" + numbers("serial", 2, 2))
                await_condition(lambda: one.metric("relayed_total") == 1, PATIENCE, "the relay has read past the open row")
            check_relayed(cluster, server, "serial", 2)
    finally:
        server.run("ALTER DATABASE postgres RESET default_transaction_isolation")


def test_a_large_batch_is_deleted_in_parts_and_a_kill_between_them_doubles_nothing(cluster, server):
    server.run(numbers("parts", 1, 3000))
    with gate_after(server, DELETING):
        kill_at_gate(cluster, server, commits=True)
    await_true(server, "count(*) BETWEEN 1 AND 2999 FROM baton.outbox")
    assert server.rows("SELECT cardinality(ids), pg_column_size(ids) >= 8 * 3000 FROM baton.outbox_batches") == [(3000, True)]
    end_lease(server)
    with relay(cluster, server):
        check_relayed(cluster, server, "parts", 3000)


@pytest.mark.slow
def test_the_printed_schema_works_and_a_missing_one_is_explained(cluster, server):
    server.run("CREATE DATABASE other")
    url = server.url("admin:s3cret", "other")
    for wrong, words in ((url, "baton outbox init"), (url + "/none", "PostgreSQL: "), (url + "&colour=1", "malformed")):
        done = subprocess.run(cluster.command("outbox", "run", "--postgres", wrong), capture_output=True, text=True, timeout=PATIENCE)
        assert done.returncode and words in done.stderr and "s3cret" not in done.stderr, done
    server.run(subprocess.check_output([BIN / "baton", "outbox", "init", "--print-schema"], text=True), url)
    server.run("SET client_min_messages = error; CREATE PUBLICATION everything FOR ALL TABLES;" + numbers("printed", 1, 1), url)
    with relay(cluster, server, url + "\r\n"):
        assert consume(cluster, "printed", 1) == [1]
    assert server.run("TABLE baton.outbox", url) == ""


@pytest.mark.slow
def test_a_repeat_beyond_the_window_is_warned_of(cluster, server):
    server.run(numbers("old", 1, 3))
    with gate_after(server, DELETING):
        kill_at_gate(cluster, server)
    server.run("UPDATE baton.outbox_batches SET taken_at = now() - interval '2 days'")
    end_lease(server)
    with relay(cluster, server) as second:
        second.await_said("Up to 3 tasks may be created twice")
        await_left(server)


@pytest.mark.slow
def test_kills_behind_pgbouncer_double_nothing(cluster, server):
    with server.pooler("transaction") as url:
        check_kills_at_each_statement(cluster, server, url, "killed-pooled")


@pytest.mark.slow
def test_a_kill_between_storing_and_confirming_doubles_nothing(cluster, server):
    with relay(cluster, server) as victim:
        with gate_after(server, RECORDING):
            server.run(numbers("stored", 1, 20, "order_key => 'stored-unconfirmed'"))
            await_true(server, f"count(*) > 0 {AT_GATE}")
            cluster.center.pause()
        stored = ["grep", "-rq", "stored-unconfirmed", cluster.managers[0].data]
        await_condition(lambda: subprocess.call(stored) == 0, PATIENCE, "the manager has stored the tasks")
        victim.kill()
    cluster.center.resume()
    end_lease(server)
    with relay(cluster, server):
        check_relayed(cluster, server, "stored", 20)
    assert consume(cluster, "stored", 20) == list(range(1, 21))


@pytest.mark.slow
def test_a_paused_relay_is_replaced_and_does_not_send_its_old_rows(cluster, server):
    cluster.baton("queue", "set", "paused", "--key-count", 10, "--keep-unfinished-keys", "false", "--max-tasks", 2)
    server.run(numbers("paused", 1, 40))
    with relay(cluster, server, lease="3s") as first:
        await_left(server, 38)  # It keeps trying to send the rest of its batch.
        first.process.send_signal(signal.SIGSTOP)
        cluster.baton("queue", "set", "paused", "--max-tasks", 1000)
        with relay(cluster, server):
            check_relayed(cluster, server, "paused", 40)
            first.process.send_signal(signal.SIGCONT)
            first.await_said("standing by")
        server.run(numbers("paused", 41, 41))
        check_relayed(cluster, server, "paused", 41)


@pytest.mark.slow
def test_ordering_keys_keep_their_order_across_a_full_queue_and_kills(cluster, server):
    cluster.baton("queue", "set", "ordered", "--max-tasks", 8)
    server.run("".join(f"BEGIN; {numbers('ordered', n, n, 'order_key => (n % 3)::text')} COMMIT;" for n in range(36)))
    seen = []
    for _ in range(3):
        with relay(cluster, server) as victim:
            seen += consume(cluster, "ordered", 12)
            victim.kill()
        end_lease(server)
    with relay(cluster, server):
        check_relayed(cluster, server, "ordered", 36)
    assert sorted(seen, key=lambda n: n % 3) == sorted(range(36), key=lambda n: n % 3)


@pytest.mark.slow
def test_random_kills_of_every_process_lose_and_double_nothing(cluster, server):
    seed = int(os.environ.get("BATON_SEED") or random.randrange(2**32))
    print(f"BATON_SEED={seed}")
    chance = random.Random(seed)
    cluster.baton("queue", "set", "random", "--key-count", 40, "--keep-unfinished-keys", "false")
    for first in range(0, 4000, 400):
        with relay(cluster, server) as one:
            server.run(numbers("random", first, first + 399, "order_key => (n % 50)::text"))
            await_true(server, f"count(*) < {chance.randrange(200, 400)} FROM baton.outbox")
            victim = chance.choice([one, server, *cluster.daemons()])
            if victim is server:
                server.crash()
                await_condition(lambda: one.metric("database_up") == 0, PATIENCE, "the relay misses PostgreSQL")
                server.start()
            elif victim is not one:
                victim.restart()
            if victim is not one:
                await_true(server, "count(*) < 100 FROM baton.outbox")
            one.kill()
        end_lease(server)
    with relay(cluster, server):
        check_relayed(cluster, server, "random", 4000)
    assert sorted(consume(cluster, "random", 4000), key=lambda n: n % 50) == sorted(range(4000), key=lambda n: n % 50)


@pytest.mark.slow
def test_large_payloads_are_taken_a_few_at_a_time(cluster, server):
    server.run("SELECT baton.enqueue('large', repeat('x', 900000)) FROM generate_series(1, 10)")
    with gate_after(server, DELETING):
        kill_at_gate(cluster, server)
    assert server.rows("SELECT cardinality(ids) FROM baton.outbox_batches WHERE queue = 'large'") == [(3,)]
    end_lease(server)
    with relay(cluster, server):
        check_relayed(cluster, server, "large", 10)


@pytest.mark.slow
def test_a_batch_reads_only_its_own_rows_although_the_statistics_are_stale(cluster, server):
    server.run("CREATE DATABASE stale")
    init(url := server.url(database="stale"))
    cluster.baton("queue", "set", "stale", "--key-count", 200, "--keep-unfinished-keys", "false")
    server.run("ALTER TABLE baton.outbox SET (autovacuum_enabled = off);" + numbers("analyzed", 1, 1) + "ANALYZE", url)
    server.run(numbers("stale", 1, 5000), url)
    with relay(cluster, server, url) as one:
        await_condition(lambda: one.metric("relayed_total") == 5001, PATIENCE, "all rows are relayed")
    reads = "SELECT seq_tup_read + idx_tup_fetch FROM pg_stat_user_tables WHERE relname = 'outbox' AND n_tup_del = 5001"
    assert int(await_condition(lambda: server.run(reads, url), PATIENCE, "PostgreSQL has counted")) < 10 * 5000


@pytest.mark.slow
def test_a_full_queue_with_a_large_backlog_stops_no_other(cluster, server):
    cluster.baton("queue", "set", "full", "--max-tasks", 3)
    server.run(numbers("full", 1, 20000) + "UPDATE baton.outbox SET enqueued_at = now() - interval '1 hour'")
    with relay(cluster, server) as one:
        await_left(server, 19997)
        # These are more queues than a relay serves at once, on both sides of the full one.
        server.run("SELECT baton.enqueue(side || n, '') FROM unnest('{a,z}'::text[]) side, generate_series(1, 100) n")
        await_left(server, 19997)
        assert one.metric("oldest_row_age_seconds") >= 3600
        one.await_said("queue full: its rows wait")
        cluster.baton("queue", "set", "full", "--max-tasks", 100000)
        check_relayed(cluster, server, "full", 20000)
        await_condition(lambda: one.metric("oldest_row_age_seconds") == 0, PATIENCE, "no row is old")


@pytest.mark.slow
@pytest.mark.cluster(managers=1, tls=True)
def test_rows_wait_for_a_right_that_the_relay_lacks(cluster, server):
    cluster.security.add_user("relay", "produce:allowed")
    server.run(numbers("allowed", 1, 1) + numbers("denied", 1, 1))
    command = cluster.command("outbox", "run", "--postgres", server.url())
    with running([*command, "--secret-file", cluster.security.secret_file("relay")]) as one:
        one.await_said("queue denied: its rows wait")
        one.await_said("queue allowed: cannot watch its window")
        await_left(server, 1)
    with running(command):
        await_left(server)
    assert [cluster.queue(queue)["created"] for queue in ("allowed", "denied")] == [1, 1]


@pytest.mark.slow
@pytest.mark.cluster(managers=1, tls=True)
def test_a_denied_link_is_set_aside_and_its_queue_goes_on(cluster, server):
    cluster.security.add_user("relay", "produce:*")
    [before] = cluster.produce("before", [1])
    server.run(numbers("linked", 1, 1, f"order_key => 'o', after => '{{{before}}}'") + numbers("linked", 2, 2, "order_key => 'o'"))
    with running(cluster.security.command_of("relay", "outbox", "run", "--postgres", server.url())):
        await_left(server)
    assert "the right look" in server.run("DELETE FROM baton.outbox_refused WHERE queue = 'linked' RETURNING reason")
    assert cluster.queue("linked")["created"] == 1


@pytest.mark.slow
@pytest.mark.cluster(managers=1, center_arguments=["--queues-max", "1"])
def test_rows_wait_at_the_limit_of_queues(cluster, server):
    cluster.baton("queue", "set", "unused", "--max-attempts", 2)
    cluster.center.restart()
    cluster.managers[0].restart()  # It learns of the limit when it registers.
    server.run(numbers("extra", 1, 3))
    with running(cluster.command("outbox", "run", "--postgres", server.url())) as one:
        one.await_said("--queues-max")
        cluster.baton("queue", "remove", "unused", "--yes")
        await_left(server)
    assert cluster.queue("extra")["created"] == 3


@pytest.mark.slow
def test_a_repeat_does_not_bring_back_a_task_whose_key_is_free(cluster, server):
    cluster.baton("queue", "set", "freeing", "--failed-keys", "free")
    server.run(numbers("freeing", 1, 4, "key => n::text") + "SELECT baton.enqueue('freeing', 'other', key => '3')")
    with gate_after(server, DELETING):
        kill_at_gate(cluster, server)
    # This makes the fourth row one that was never sent.
    server.run("SET session_replication_role = replica; UPDATE baton.outbox SET key = '5', payload = '5' WHERE key = '4'")
    assert consume(cluster, "freeing", 1) == [1]
    cluster.baton("task", "cancel", cluster.baton("produce", "-q", "freeing", "--key", 2, stdin="2\n").split()[0])
    end_lease(server)
    with relay(cluster, server):
        check_relayed(cluster, server, "freeing", 5)
        assert server.run("DELETE FROM baton.outbox_refused WHERE queue = 'freeing' RETURNING key").split() == ["1", "2", "3"]
        server.run(numbers("freeing", 2, 2, "key => '2'"))
        assert consume(cluster, "freeing", 4) == [3, 4, 5, 2]


@pytest.mark.slow
@pytest.mark.cluster(managers=2)
def test_a_relay_that_is_cut_off_from_the_cluster_makes_way(cluster, server):
    command = ("outbox", "run", "--postgres", server.url(), "--timeout", "3s")
    first, second = (cluster.command(*command, managers=manager.address) for manager in cluster.managers)
    cluster.managers[0].kill()
    with running(first) as cut_off:
        with running(second):
            server.run(numbers("cut", 1, 3))
            await_left(server)
        said = len(cut_off.said())
        server.run(numbers("cut", 4, 6))
        await_condition(lambda: "offering the lease" in cut_off.said()[said:], PATIENCE, "it offers the lease to nobody")
        cluster.managers[0].start()
        await_left(server)
    assert cluster.queue("cut")["created"] == 6


@pytest.mark.slow
def test_no_task_outlives_an_asynchronous_commit(cluster):
    with database("--synchronous_commit=off", "--wal_writer_delay=10s") as server:
        init(server.url())
        server.run("CREATE TABLE users (id int)")
        with relay(cluster, server):
            server.run("CHECKPOINT")
            server.run("INSERT INTO users VALUES (7);" + numbers("durable", 7, 7))
            assert consume(cluster, "durable", 1) == [7]
            server.crash()
        server.start()
        assert server.rows("TABLE users") == [(7,)]


@pytest.mark.slow
def test_a_read_only_host_of_the_url_is_skipped(cluster, server):
    with database("--default_transaction_read_only=on") as standby:
        init(url := f"{standby.url()},{server.folder}")
        server.run(numbers("hosts", 1, 1))
        with relay(cluster, server, url):
            check_relayed(cluster, server, "hosts", 1)


@pytest.mark.slow
def test_a_database_in_sql_ascii_takes_only_utf8(cluster, server):
    server.run("CREATE DATABASE ascii ENCODING SQL_ASCII TEMPLATE template0")
    init(url := server.url(database="ascii"))
    for argument in ("name", "key"):
        assert "invalid byte sequence" in error_of(server, rf"SELECT baton.enqueue('ascii', '', {argument} => E'M\xfcller') IS NULL", url)
    server.run(numbers("ascii", 1, 1, "name => 'Müller'"), url)
    with relay(cluster, server, url):
        assert consume(cluster, "ascii", 1) == [1]
