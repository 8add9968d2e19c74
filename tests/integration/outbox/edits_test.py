"""Somebody changes or empties the outbox while a relay works. Each case has a database of its own."""
import contextlib
import subprocess

import pytest

from tests.harness.old_programs import programs_of
from tests.harness.paths import BIN
from tests.harness.waiting import await_condition
from tests.integration.outbox.steps import PATIENCE, await_empty, consume, error_of, new_database, numbers, running, uncommitted
from tests.integration.postgres.outbox_relay import database, init
from tests.integration.postgres.postgres_server import PROGRAMS, without_libpq_settings

RECORD = "INSERT INTO baton.outbox_batches (queue, ids) VALUES ('q', '{1}')"
pytestmark = pytest.mark.cluster(managers=1, shared=True)


@pytest.fixture(scope="module")
def server():
    with without_libpq_settings(), database("--log_min_messages=panic") as started:
        yield started


def programs(release):
    return BIN if release == "new" else programs_of(release)


@contextlib.contextmanager
def stuck_batch(cluster, server, queue, schema="new", relay="new"):
    """Yields the URL while a relay holds the rows 2 and 3, for which the queue has no room."""
    init(url := new_database(server, queue), programs(schema))
    cluster.baton("queue", "set", queue, "--max-tasks", 1)
    server.run(numbers(queue, 1, 1), url)
    with running([str(programs(relay) / "baton"), *cluster.command("outbox", "run", "--postgres", url)[1:]]):
        await_empty(server, url)
        server.run(numbers(queue, 2, 3), url)
        await_condition(lambda: server.run("TABLE baton.outbox_batches", url), PATIENCE, "the batch is recorded")
        yield url
        cluster.baton("queue", "set", queue, "--max-tasks", 100)
        await_empty(server, url)


def after_snapshot(server, url, meanwhile, sql):
    """Runs `sql` in a transaction whose snapshot is older than `meanwhile`, and returns its errors."""
    with subprocess.Popen([PROGRAMS / "psql", "-XqAt", url], text=True,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as session:
        print("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1;", file=session.stdin, flush=True)
        assert session.stdout.readline()
        server.run(meanwhile, url)
        return session.communicate(f"{sql}; COMMIT;", PATIENCE)[1]


def test_an_update_of_a_recorded_row_is_refused(cluster, server):
    with stuck_batch(cluster, server, "edited") as url:
        for change in ("queue = 'other'", "payload = '7'", "key = key || 'x'", """options = '{"priority": 1}'""", "id = DEFAULT"):
            assert "Stop the relays" in error_of(server, f"UPDATE baton.outbox SET {change}", url)
    assert consume(cluster, "edited", 3) == [1, 2, 3]


@pytest.mark.parametrize("schema, relay", [("new", "new"), pytest.param("0.4.0", "new", marks=pytest.mark.slow),
                                           pytest.param("new", "0.4.0", marks=pytest.mark.slow)])
def test_new_rows_with_the_ids_of_truncated_rows_are_sent(cluster, server, schema, relay):
    with stuck_batch(cluster, server, queue := f"truncated_{schema[0]}{relay[0]}", schema, relay) as url:
        server.run("TRUNCATE baton.outbox RESTART IDENTITY;" + numbers(queue, 4, 7), url)
    assert {4, 5, 6, 7} <= set(consume(cluster, queue, cluster.queue(queue)["created"]))


def test_new_rows_with_the_ids_of_a_truncated_batch_are_no_repeat(cluster, server):
    """A repeated batch would be sent first, and its rows would be refused if their keys belong to cancelled tasks."""
    init(url := new_database(server, "repeated"))
    cluster.baton("queue", "set", "repeated", "--failed-keys", "free")
    cluster.baton("task", "cancel", cluster.baton("produce", "-q", "repeated", "--key", 2, stdin="2\n").split()[0])
    server.run("INSERT INTO baton.outbox_batches (queue, ids) VALUES ('repeated', '{2, 3}')", url)
    server.run("TRUNCATE baton.outbox RESTART IDENTITY;" + numbers("repeated", 1, 3, "key => n::text"), url)
    with running(cluster.command("outbox", "run", "--postgres", url)):
        await_empty(server, url)
    assert server.run("TABLE baton.outbox_refused", url) == ""
    assert consume(cluster, "repeated", 3) == [1, 2, 3]


@pytest.mark.parametrize("trigger", ["check_row", "refuse_update", "forget_batches", "record_limits"])
def test_init_restores_a_missing_trigger_with_its_owner_and_rights(server, trigger):
    server.run(f"CREATE ROLE {trigger} LOGIN PASSWORD 'p'")
    admin = new_database(server, trigger, f"OWNER {trigger}")
    init(server.url(f"{trigger}:p", trigger))
    triggers = "SELECT pg_get_triggerdef(t.oid), proowner, proacl FROM pg_trigger t JOIN pg_proc p ON p.oid = tgfoid ORDER BY 1"
    complete = server.run(triggers, admin)
    server.run(f"DROP FUNCTION baton.outbox_{trigger} CASCADE", admin)
    init(admin)
    assert server.run(triggers, admin) == complete


@pytest.mark.parametrize("relay", ["new", pytest.param("0.4.0", marks=pytest.mark.slow)])
def test_an_update_behind_the_recorded_batch_is_checked_and_sent(cluster, server, relay):
    with stuck_batch(cluster, server, queue := f"behind_{relay[0]}", relay=relay) as url:
        server.run(numbers(queue, 4, 4) + "UPDATE baton.outbox SET payload = '' WHERE false", url)
        assert "priority must" in error_of(server, """UPDATE baton.outbox SET options = '{"priority": 99}' WHERE id = 4""", url)
        server.run("UPDATE baton.outbox SET payload = '7' WHERE id = 4", url)
    assert consume(cluster, queue, 4) == [1, 2, 3, 7]


def test_a_relay_that_starts_during_an_update_sends_only_the_new_row(cluster, server):
    """The editor has no right on the relays' tables."""
    init(url := new_database(server, "moved"))
    server.run(numbers("moved", 1, 1) + """CREATE ROLE editor; GRANT USAGE ON SCHEMA baton TO editor;
               GRANT UPDATE ON baton.outbox TO editor""", url)
    with contextlib.ExitStack() as update:
        update.enter_context(uncommitted(server, "SET ROLE editor; UPDATE baton.outbox SET queue = 'moved_2'; SELECT 1;", url))
        with running(cluster.command("outbox", "run", "--postgres", url)) as relay:
            relay.await_said("queue moved: its rows wait")
            cluster.baton("produce", "-q", "moved", stdin="2\n")
            update.close()
            await_empty(server, url)
    assert consume(cluster, "moved", 1) == [2] and consume(cluster, "moved_2", 1) == [1]


def test_an_old_snapshot_hides_no_batch_from_an_update(server):
    init(url := new_database(server, "hidden"))
    server.run(numbers("q", 1, 1), url)
    assert "could not serialize" in after_snapshot(server, url, RECORD, "UPDATE baton.outbox SET payload = '7'")
    server.run("DELETE FROM baton.outbox_batches", url)
    assert after_snapshot(server, url, "SELECT", "UPDATE baton.outbox SET payload = '7'") == ""


@pytest.mark.parametrize("queue, schema, change", [
    ("touched", "new", "UPDATE baton.outbox SET enqueued_at = now()"),
    ("rewritten", "new", "ALTER TABLE baton.outbox ADD noise float DEFAULT random()"),
    pytest.param("rekeyed", "0.4.0", "UPDATE baton.outbox SET key = 'other'", marks=pytest.mark.slow)])
def test_a_row_that_is_written_again_in_flight_makes_one_task(cluster, server, queue, schema, change):
    """The lock keeps the relay from deleting the row, whose task is cancelled meanwhile."""
    init(url := new_database(server, queue), programs(schema))
    cluster.baton("queue", "set", queue, "--failed-keys", "free")
    server.run(numbers(queue, 1, 1, "key => '1'"), url)
    with contextlib.ExitStack() as locked:
        session = locked.enter_context(uncommitted(server, "SELECT 1 FROM baton.outbox FOR SHARE;", url))
        with running(cluster.command("outbox", "run", "--postgres", url)) as relay:
            relay.await_said("its rows wait")
            cluster.baton("task", "cancel", cluster.baton("produce", "-q", queue, "--key", 1, stdin="1\n").split()[0])
            print(change, ";", file=session.stdin)
            locked.close()
            await_empty(server, url)
    assert cluster.queue(queue)["created"] == 1


@pytest.mark.parametrize("name, before, meanwhile, tables", [
    ("finished", RECORD, "DELETE FROM baton.outbox_batches", "baton.outbox"), ("unseen", "SELECT", RECORD, "baton.outbox"),
    ("together", "SELECT", RECORD, "baton.outbox, baton.outbox_batches")])
def test_a_truncate_with_an_old_snapshot_forgets_all_batches(server, name, before, meanwhile, tables):
    init(url := new_database(server, name))
    server.run(before, url)
    assert after_snapshot(server, url, meanwhile, f"TRUNCATE {tables} RESTART IDENTITY") == ""
    assert server.run("TABLE baton.outbox_batches", url) == ""


def test_a_truncate_does_not_wait_for_a_reader_of_the_batches(server):
    init(url := new_database(server, "reader"))
    with uncommitted(server, "SELECT count(*) FROM baton.outbox_batches;", url):
        assert after_snapshot(server, url, "SELECT", "TRUNCATE baton.outbox") == ""


def test_a_relay_locks_the_outbox_before_the_batches_as_a_truncate_does(cluster, server):
    init(url := new_database(server, "ordered"))
    server.run(numbers("ordered", 1, 1), url)
    with contextlib.ExitStack() as locked:
        locked.enter_context(uncommitted(server, "LOCK baton.outbox_batches; SELECT 1;", url))
        with running(cluster.command("outbox", "run", "--postgres", url, "--timeout", "5m")):
            held = "SELECT relation::regclass FROM pg_locks WHERE pid IN (SELECT pid FROM pg_locks WHERE NOT granted)"
            await_condition(lambda: "baton.outbox_batches" in server.run(held, url), PATIENCE, "the relay waits for the batches")
            assert "baton.outbox" in server.run(held, url).split()
            locked.close()


@pytest.mark.parametrize("name, savepoint", [("own", ""), ("nested", "SAVEPOINT s;")])
def test_an_update_of_the_transactions_own_row_holds_up_no_queue(cluster, server, name, savepoint):
    init(url := new_database(server, name))
    server.run(numbers(name, 1, 1), url)
    own = savepoint + numbers(name, 2, 2) + "UPDATE baton.outbox SET payload = '3' WHERE id = 2; SELECT 1;"
    with uncommitted(server, own, url):
        with running(cluster.command("outbox", "run", "--postgres", url)):
            assert consume(cluster, name, 1) == [1]


def test_a_truncate_forgets_the_batches_that_an_old_relay_has_locked(server):
    init(url := new_database(server, "held"))
    server.run(RECORD, url)
    with uncommitted(server, "LOCK baton.outbox_batches IN ROW EXCLUSIVE MODE; SELECT 1;", url):
        assert after_snapshot(server, url, "SELECT", "TRUNCATE baton.outbox") == ""
    assert server.run("TABLE baton.outbox_batches", url) == ""
