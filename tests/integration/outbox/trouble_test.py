"""The relay with a PostgreSQL that fails, is far away, or has unusual settings. Each case has a database of its own."""
import base64
import contextlib
import random
import re
import socket
import subprocess

import pytest

from tests.harness.waiting import await_condition
from tests.harness.watched import Watched
from tests.integration.outbox.link import PORT, Link
from tests.integration.outbox.steps import PATIENCE, await_empty, await_true, consume, new_database, numbers, relay, uncommitted
from tests.integration.postgres.outbox_relay import database, init, running
from tests.integration.postgres.postgres_server import without_libpq_settings

pytestmark = pytest.mark.cluster(managers=1, shared=True)
# As in the schema of 0.4.0, nothing checks the rows that follow.
UNCHECKED = "SET session_replication_role = replica; INSERT INTO baton.outbox (queue, key, payload, options) VALUES "


@pytest.fixture(scope="module")
def server():
    with without_libpq_settings(), database("--log_min_messages=panic") as started:
        yield started


def outbox(server, name, clauses=""):
    init(url := new_database(server, name, clauses))
    return url


def failure_of(cluster, url):
    done = subprocess.run(cluster.command("outbox", "run", "--postgres", url), capture_output=True, text=True, timeout=PATIENCE)
    assert done.returncode, done
    return done.stderr


@pytest.mark.slow
def test_the_relay_outlasts_passing_errors_from_its_first_statement_on(cluster, server):
    url = outbox(server, "passing")
    with Link(server) as link:
        link.errors += ["XX000", "42P05", "26000", "25P04"]
        with relay(cluster, server, f"{url}&port={PORT}", lease="2s") as one:
            states = "XX000 08P01 0A000 22023 25P02 25P03 25P04 26000 28P01 34000 3D000 40001 42P05 53300 55000 57P05 72000 F0000 P0001"
            link.errors += states.split()
            server.run(numbers("passing", 1, 3), url)
            one.await_said("trying again: PostgreSQL: trouble P0001")
            await_empty(server, url)
            link.errors.append("42501")
            one.await_exit(7, PATIENCE)
    assert consume(cluster, "passing", 3) == [1, 2, 3]


def test_a_failed_connection_shows_what_the_server_has_said_first(cluster, server):
    said = failure_of(cluster, f"host={server.folder}/none,{server.folder} user=nobody password=s3cret")
    assert re.search("password authentication failed.*; .*No such file", said) and "s3cret" not in said, said


@pytest.mark.slow
def test_the_first_connection_waits_for_a_server_that_has_answered(cluster):
    with database("--log_min_messages=panic") as own:
        init(own.url())
        own.run("CREATE ROLE early LOGIN PASSWORD 'p' CONNECTION LIMIT 0 IN ROLE admin;" + numbers("early", 1, 1))
        with relay(cluster, own, own.url("early:p")) as one, relay(cluster, own, own.url("early:p")) as stopped:
            one.await_said("too many connections")
            assert stopped.terminate() == 0
            own.crash()
            await_condition(lambda: one.metric("oldest_row_age_seconds") > 7, PATIENCE, "it outlasts its wait for a first answer")
            own.start("--log_min_messages=panic")
            own.run("ALTER ROLE early CONNECTION LIMIT 1")
            assert consume(cluster, "early", 1) == [1]


@pytest.mark.slow
def test_the_first_connection_waits_for_a_pooler_whose_server_is_down(cluster):
    """The first attempt alone takes longer than the relay's wait for a first answer."""
    with database("--log_min_messages=panic") as own:
        init(own.url())
        own.run(numbers("lazy", 1, 1))
        own.crash()
        with own.pooler("transaction") as pooled, relay(cluster, own, pooled, lease="7s") as one:
            one.await_said("trying again")
            own.start("--log_min_messages=panic")
            await_empty(own, own.url())
    assert consume(cluster, "lazy", 1) == [1]


@pytest.mark.slow
def test_the_first_connection_waits_for_a_proxy_that_closes_it(cluster, server):
    url = outbox(server, "proxied")
    with Link(server) as link:
        link.finish_request = lambda client, _: client.recv(1 << 20)
        with relay(cluster, server, f"{url}&port={PORT}") as one:
            await_condition(lambda: one.metric("oldest_row_age_seconds") > 7, PATIENCE, "it outlasts its wait for a first answer")
            del link.finish_request
            one.await_said("this relay is active")


@pytest.mark.slow
def test_the_first_connection_ends_the_relay_if_nothing_accepts_it(cluster):
    """A port whose backlog is full drops packets, as a firewall does."""
    with socket.create_server(("127.0.0.1", 0), backlog=0) as full, socket.create_connection(full.getsockname()):
        assert failure_of(cluster, f"host=127.0.0.1 port={full.getsockname()[1]}").endswith("timeout expired\n")


@pytest.mark.slow
def test_the_first_connection_ends_the_relay_if_the_set_up_is_wrong(cluster, server):
    server.run("CREATE ROLE locked PASSWORD 'p'")
    with server.pooler("transaction") as pooled:
        for wrong in (server.url("locked"), server.url("locked:p"), server.url("locked:wrong"), server.url(database="none"),
                      server.url() + "&options=-cnone%3D1", pooled.replace("admin", "nobody"), pooled.replace("/postgres?", "/none?")):
            assert "trying again" not in failure_of(cluster, wrong)
    assert re.search("trying again.*\nerror: .*No such file", failure_of(cluster, server.url() + "/none"))


@pytest.mark.slow
def test_the_lease_is_kept_with_many_queues_on_a_long_link(cluster, server):
    url = outbox(server, "far")
    server.run("SELECT baton.enqueue('far' || n, '') FROM generate_series(1, 140) n", url)
    with Link(server, delay=0.025), relay(cluster, server, f"{url}&port={PORT}", lease="4s") as one:
        await_condition(lambda: "lease ended" in one.said() or one.metric("relayed_total") == 140, PATIENCE, "all rows are relayed")
        assert "lease ended" not in one.said()


@pytest.mark.slow
def test_the_lease_is_kept_with_large_payloads_on_a_narrow_link(cluster, server):
    """The link takes longer than the lease for the first payload alone."""
    url = outbox(server, "narrow")
    server.run("SELECT baton.enqueue('narrow', string_agg(md5(n::text), '')) FROM generate_series(1, 32000) n", url)
    server.run(numbers("narrow", 1, 2000), url)
    payloads = server.run("SELECT convert_from(payload, 'UTF8') FROM baton.outbox ORDER BY id", url).split()
    with Link(server, bytes_per_second=250_000), relay(cluster, server, f"{url}&port={PORT}", lease="4s") as one:
        await_condition(lambda: "lease ended" in one.said() or one.metric("relayed_total") == 2001, PATIENCE, "all rows are relayed")
        assert "lease ended" not in one.said()
    assert [task["payload"] for task in cluster.consume("narrow", 2001)] == payloads


def test_a_batch_that_is_read_in_parts_keeps_every_byte(cluster, server, tmp_path):
    url, chance = outbox(server, "parts"), random.Random(1)
    payloads = [b"\xff" + chance.randbytes(chance.choice([0, 100, 16_000, 70_000])) for _ in range(40)]
    (tmp_path / "rows.sql").write_text("".join(f"SELECT baton.enqueue('parts', '\\x{payload.hex()}'::bytea);" for payload in payloads))
    server.run(f"\\i {tmp_path}/rows.sql", url)
    with relay(cluster, server, url):
        assert [base64.b64decode(task["payload_base64"]) for task in cluster.consume("parts", 40)] == payloads


@pytest.mark.parametrize("encoding", ["LATIN1", "WIN1252", "SQL_ASCII", "UTF8"])
def test_no_row_stops_the_relay_or_is_overlooked(cluster, server, encoding):
    url = outbox(server, queue := f"odd_{encoding.lower()}", f"ENCODING {encoding}")
    rows = [f"""('{queue}', 'cut', '', jsonb_build_object('after', 'x' || repeat('é', 100)))""",
            rf"""('{queue}', 'quoted', '', jsonb_build_object('headers', '{{"\u4e2d": 1}}'))""",
            "('', 'no queue', '', '{}')", "('é', 'wrong queue', '', '{}')", f"('{queue}', 'scalar', '', '7')",
            f"('{queue}', 'huge', repeat('x', 16777217)::bytea, '{{}}')"]
    if encoding in ("WIN1252", "SQL_ASCII"):
        rows += [r"(E'\x81', 'unreadable queue', '', '{}')", rf"('{queue}', E'\x81', '', '{{}}')"]
    server.run(UNCHECKED + ",".join(rows) + ";" + numbers(queue, 1, 1, "name => 'Zoë'") + numbers(queue + "_2", 1, 1), url)
    server.run("UPDATE baton.outbox SET enqueued_at = CASE queue WHEN '' THEN 'infinity' ELSE '-infinity' END::timestamptz", url)
    with relay(cluster, server, url) as one:
        await_condition(lambda: not one.alive() or one.metric("relayed_total") == 2, PATIENCE, "the good rows are relayed")
        await_condition(lambda: one.metric("refused_rows") == len(rows), PATIENCE, "the others are set aside")
        assert "trying again" not in one.said()
    assert server.run("SELECT count(*) FROM baton.outbox", url) == "0\n"


@pytest.mark.parametrize("queue, key, lock", [
    ("deleted", "free", "DELETE FROM baton.outbox"), ("updated", "free", "UPDATE baton.outbox SET enqueued_at = now()"),
    ("refused", "", "SELECT FROM baton.outbox FOR SHARE"), ("unreadable", r"\x81", "SELECT FROM baton.outbox FOR SHARE"),
    ("recorded", "free", "INSERT INTO baton.outbox_batches (queue, ids) VALUES ('recorded', '{}')")])
def test_a_locked_row_holds_up_only_its_queue(cluster, server, queue, key, lock):
    """The relay may not update rows or connect twice."""
    url = outbox(server, queue, "ENCODING WIN1252")
    server.run(f"""CREATE ROLE {queue} LOGIN PASSWORD 'p' CONNECTION LIMIT 1; GRANT USAGE ON SCHEMA baton TO {queue};
        GRANT ALL ON ALL TABLES IN SCHEMA baton TO {queue}; REVOKE UPDATE ON baton.outbox FROM {queue};
        {UNCHECKED} ('{queue}', E'{key}', '1', '{{}}')""", url)
    with contextlib.ExitStack() as locked:
        locked.enter_context(uncommitted(server, lock + "; SELECT 1;", url))
        with relay(cluster, server, server.url(f"{queue}:p", queue)) as one:
            one.await_said(f"queue {queue}: its rows wait: PostgreSQL: another transaction holds a lock")
            server.run(numbers(queue, 2, 4) + numbers(queue + "_2", 1, 3), url)
            assert consume(cluster, queue + "_2", 3) == [1, 2, 3]
            assert one.metric("oldest_row_age_seconds") > 0 and one.metric("active") == 1
            locked.close()
            await_empty(server, url)
            assert "trying again" not in one.said()
    expected = [1, 2, 3, 4] if key == "free" else [2, 3, 4]
    assert consume(cluster, queue, len(expected)) == expected and cluster.queue(queue)["created"] == len(expected)
    assert server.run("SELECT count(*) FROM baton.outbox_refused", url) == f"{4 - len(expected)}\n"


@pytest.mark.slow
def test_a_row_that_stays_locked_is_sent_once_and_does_not_busy_the_pooler(cluster):
    """Other keys push the rows' keys out of the window meanwhile. The sequence counts the attempts to delete the rows."""
    cluster.baton("queue", "set", "held", "--key-count", 10, "--keep-unfinished-keys", "false")
    with database("--log_min_messages=panic") as own, own.pooler("transaction") as pooled, contextlib.ExitStack() as locked:
        init(own.url())
        own.run(numbers("held", 1, 3) + """CREATE SEQUENCE attempts;
            CREATE FUNCTION counted() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM nextval('attempts'); RETURN NULL; END $$;
            CREATE TRIGGER counted BEFORE DELETE ON baton.outbox EXECUTE FUNCTION counted()""")
        locked.enter_context(uncommitted(own, "SELECT id FROM baton.outbox WHERE id = 2 FOR UPDATE;"))
        session = own.run("SELECT pg_backend_pid(), current_setting('lock_timeout')", pooled)
        with relay(cluster, own, pooled, lease="4s") as one:
            assert consume(cluster, "held", 3) == [1, 2, 3]
            cluster.baton("produce", "-q", "held", "--resume", "others", stdin="0\n" * 30)
            await_condition(lambda: one.metric("oldest_row_age_seconds") > 6, PATIENCE, "the lock outlasts a lease")
            assert int(own.run("SELECT last_value FROM attempts")) < 2 * one.metric("oldest_row_age_seconds")
            locked.close()
            await_condition(lambda: one.metric("relayed_total") == 3, PATIENCE, "the rows are deleted")
            assert cluster.queue("held")["created"] == 33
            assert "lease ended" not in one.said() and "trying again" not in one.said()
        assert own.run("SELECT pg_backend_pid(), current_setting('lock_timeout')", pooled) == session


@pytest.mark.slow
def test_a_locked_lease_is_reported_as_a_lock(cluster, server):
    url = outbox(server, "leased")
    with relay(cluster, server, url, lease="4s") as one:
        with uncommitted(server, "DELETE FROM baton.outbox_lease RETURNING 1;", url):
            server.run(numbers("leased", 1, 3), url)
            one.await_said("waits for a lock that another transaction holds on its lease")
            assert one.metric("oldest_row_age_seconds") > 0
        assert consume(cluster, "leased", 3) == [1, 2, 3]
        assert "--timeout" not in one.said()


def test_a_locked_payload_limit_holds_up_no_queue(cluster, server):
    url = outbox(server, "limited")
    server.run("INSERT INTO baton.outbox_limits VALUES (true, 100);" + numbers("limited", 1, 3), url)
    with uncommitted(server, "DELETE FROM baton.outbox_limits RETURNING 1;", url), relay(cluster, server, url):
        assert consume(cluster, "limited", 3) == [1, 2, 3]


def guarded_outbox(server, name):
    """Returns the URLs of the owner and of the relay's role `name`, for an outbox with row-level security and no policy."""
    url = outbox(server, name)
    server.run(f"""CREATE ROLE {name}_group; CREATE ROLE {name} LOGIN PASSWORD 'p' IN ROLE {name}_group;
                   GRANT USAGE ON SCHEMA baton TO {name}_group; GRANT ALL ON ALL TABLES IN SCHEMA baton TO {name}_group;
                   ALTER TABLE baton.outbox ENABLE ROW LEVEL SECURITY""", url)
    return url, server.url(f"{name}:p", name)


def test_policies_that_hide_all_rows_or_forbid_deleting_end_the_relay(cluster, server):
    url, guarded = guarded_outbox(server, "barred")
    for change in (numbers("barred", 1, 1), "CREATE POLICY a ON baton.outbox TO admin USING (true)",
                   "CREATE POLICY b ON baton.outbox WITH CHECK (true)",
                   "ALTER POLICY b ON baton.outbox USING (current_setting('shop.tenant', true) = 'x')",
                   "CREATE POLICY c ON baton.outbox FOR SELECT USING (true)",
                   "ALTER POLICY a ON baton.outbox TO barred_group; "
                   "CREATE POLICY d ON baton.outbox AS RESTRICTIVE FOR DELETE USING (id < 0)"):
        server.run(change, url)
        assert "row-level security" in failure_of(cluster, guarded)
        assert server.run("TABLE baton.outbox_lease", url) == ""
    server.run("DROP POLICY d ON baton.outbox", url)
    with relay(cluster, server, guarded) as one:
        assert consume(cluster, "barred", 1) == [1]
        server.run("DROP POLICY a ON baton.outbox", url)
        one.await_exit(7, PATIENCE)
    for table in ("outbox_lease", "outbox_batches"):
        server.run(f"ALTER TABLE baton.outbox DISABLE ROW LEVEL SECURITY; ALTER TABLE baton.{table} ENABLE ROW LEVEL SECURITY;"
                   + numbers("barred", 2, 2), url)
        assert f'row-level security policy for table "{table}"' in failure_of(cluster, guarded)
        server.run(f"ALTER TABLE baton.{table} DISABLE ROW LEVEL SECURITY", url)


def test_policies_that_admit_the_role_do_not_disturb_the_relay(cluster, server):
    url, guarded = guarded_outbox(server, "admitted")
    server.run("""CREATE POLICY relay ON baton.outbox USING (current_user = 'admitted');
        CREATE POLICY tenants ON baton.outbox USING (queue = current_setting('shop.tenant', true));
        CREATE POLICY members ON baton.outbox AS RESTRICTIVE USING ((SELECT pg_has_role('admitted_group', 'member')));
        ALTER TABLE baton.outbox_lease ENABLE ROW LEVEL SECURITY; CREATE POLICY relay ON baton.outbox_lease USING (relay <> '');
        """ + numbers("admitted", 1, 1), url)
    with relay(cluster, server, guarded) as one:
        assert consume(cluster, "admitted", 1) == [1]
        await_condition(lambda: one.metric("oldest_row_age_seconds") == 0, PATIENCE, "no row waits")
        assert "row-level security" not in one.said()


def test_a_policy_that_may_hide_some_rows_keeps_the_age_growing(cluster, server):
    url, guarded = guarded_outbox(server, "partial")
    server.run("CREATE POLICY few ON baton.outbox USING (queue = 'partial');" + numbers("hidden", 1, 1), url)
    with relay(cluster, server, guarded) as one:
        assert "row-level security may hide" in one.said() and one.metric("oldest_row_age_seconds") > 0
        server.run(numbers("partial", 2, 2), url)
        assert consume(cluster, "partial", 1) == [2]
        server.run("ALTER POLICY few ON baton.outbox USING (true)", url)
        assert consume(cluster, "hidden", 1) == [1]
        await_condition(lambda: one.metric("oldest_row_age_seconds") == 0, PATIENCE, "no row waits")


@pytest.mark.slow
def test_the_settings_of_a_role_do_not_stop_its_relay(cluster, server):
    """The relay polls less often than its sessions are ended, and the search path has a now() that stands still."""
    url = outbox(server, "settings")
    settings = {"statement_timeout": "200", "lock_timeout": "1", "transaction_timeout": "200", "idle_session_timeout": "200",
                "idle_in_transaction_session_timeout": "200", "default_transaction_isolation": "serializable",
                "default_transaction_deferrable": "on", "search_path": "public, pg_catalog", "client_encoding": "SJIS",
                "DateStyle": "German", "IntervalStyle": "iso_8601", "bytea_output": "escape", "extra_float_digits": "-15",
                "standard_conforming_strings": "off", "array_nulls": "off", "transform_null_equals": "on", "enable_indexscan": "off",
                "row_security": "off", "quote_all_identifiers": "on", "timezone": "'Pacific/Kiritimati'"}
    known = server.run("SELECT lower(name) FROM pg_settings").split()
    server.run("CREATE ROLE unusual LOGIN SUPERUSER PASSWORD 'p';"
               + "".join(f"ALTER ROLE unusual SET {name} = {value};" for name, value in settings.items() if name.lower() in known))
    server.run("""CREATE FUNCTION public.now() RETURNS timestamptz LANGUAGE sql AS $$ SELECT timestamptz '2001-01-01' $$;
        CREATE FUNCTION slowly() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM pg_sleep(0.3); RETURN NULL; END $$;
        CREATE TRIGGER slowly AFTER DELETE ON baton.outbox EXECUTE FUNCTION slowly()""", url)
    cluster.baton("queue", "set", "settings", "--max-tasks", 1)
    server.run(numbers("settings", 1, 2, "name => 'Zoë'"), url)
    with running(cluster.command("outbox", "run", "--postgres", server.url("unusual:p", "settings"), "--poll", "1s")) as one:
        assert one.metric("oldest_row_age_seconds") > 0
        assert consume(cluster, "settings", 2) == [1, 2]
        await_empty(server, url)
        assert "trying again" not in one.said()


@pytest.mark.slow
def test_a_relay_that_cannot_see_the_outbox_does_not_report_it_empty(cluster, server):
    url = outbox(server, "blind")
    with relay(cluster, server, url, lease="2s") as one:
        assert one.metric("oldest_row_age_seconds") == 0
        with uncommitted(server, "LOCK baton.outbox; SELECT 1;", url):
            await_condition(lambda: one.metric("oldest_row_age_seconds") > 0, PATIENCE, "the age grows behind a lock")
        await_condition(lambda: one.metric("oldest_row_age_seconds") == 0, PATIENCE, "the relay sees the table again")
        server.run("ALTER DATABASE blind SET default_transaction_read_only = on")
        await_true(server, "bool_or(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE datname = 'blind'")
        one.await_said("read-only")
        server.run("BEGIN READ WRITE;" + numbers("blind", 1, 1) + "COMMIT", url)
        assert one.metric("oldest_row_age_seconds") > 0 and one.metric("database_up") == 0
        server.run("ALTER DATABASE blind RESET ALL")
        assert consume(cluster, "blind", 1) == [1]


def test_the_relay_works_and_stops_while_nobody_reads_its_messages(cluster, server, full_pipe):
    url = outbox(server, "unread")
    server.run(numbers("unread", 1, 3), url)
    one = Watched("baton outbox run", cluster.folder / "unread.log")
    one.spawn(cluster.command("outbox", "run", "--postgres", url), stderr=full_pipe)
    try:
        assert consume(cluster, "unread", 3) == [1, 2, 3]
        assert one.terminate() == 0
    finally:
        one.kill()
