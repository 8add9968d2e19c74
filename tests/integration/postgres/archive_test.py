"""`baton archive` with real daemons and a real PostgreSQL."""
import contextlib
import json
import os
import re
import signal
import subprocess
import urllib.request
from collections.abc import Iterator
from typing import Any

import pytest

from tests.harness.agent_process import AgentProcess
from tests.harness.backups import back_up, restore
from tests.harness.cluster import Cluster
from tests.harness.paths import BIN, ROOT
from tests.harness.waiting import await_condition
from tests.harness.watched import Watched
from tests.integration.postgres.older_feed import older_feed
from tests.integration.postgres.outbox_relay import database
from tests.integration.postgres.postgres_server import without_libpq_settings

MANUAL = "".join((ROOT / page).read_text(encoding="utf-8")
                 for page in ("docs/guides/postgres.md", "docs/reference/postgres.md"))
NOTES_READ: dict[Cluster, int] = {}
pytestmark = pytest.mark.cluster(managers=1)


@pytest.fixture(scope="module")
def server():
    with without_libpq_settings(), database("--wal_level=logical") as started:
        yield started


@pytest.fixture(autouse=True)
def empty_archive(server, monkeypatch):
    server.run("SET client_min_messages = error; DROP SCHEMA IF EXISTS baton CASCADE")
    monkeypatch.setenv("BATON_POSTGRES", server.url())


@contextlib.contextmanager
def running(cluster: Cluster, *words: object, **options: Any) -> Iterator[Watched]:
    archiver = Watched("baton archive", cluster.folder / "notes")
    archiver.spawn(cluster.command(*words), stdout=subprocess.DEVNULL, **options)
    try:
        yield archiver
    finally:
        archiver.kill()


def await_note(cluster: Cluster, words: str) -> None:
    """Waits for a note that is newer than the last one that was waited for."""
    notes = cluster.folder / "notes"
    await_condition(lambda: words.encode() in notes.read_bytes()[NOTES_READ.get(cluster, 0):], 60, f"the note '{words}'")
    NOTES_READ[cluster] = notes.stat().st_size


def once(cluster: Cluster, *words: str, code: int = 0, **variables: str) -> str:
    done = subprocess.run(cluster.command("archive", "--once", *words), env={**os.environ, **variables},
                          capture_output=True, text=True, timeout=120)
    assert (done.returncode, done.stdout) == (code, ""), done
    assert "s3cret" not in done.stderr, done
    return done.stderr


def post(cluster: Cluster, path: str, **fields: object) -> Any:
    with urllib.request.urlopen(f"http://{cluster.managers[0].http}{path}", json.dumps(fields).encode(), 60) as answer:
        return json.load(answer)


def await_rows(server, query: str, *rows: tuple[object, ...]) -> None:
    await_condition(lambda: server.rows(query) == list(rows), 60, f"{query} gives {rows}")


def work(cluster: Cluster, queue: str, count: int, command: str = "cat", managers: str | None = None) -> list[str]:
    tasks: list[str] = cluster.produce(queue, range(count))
    cluster.consume(queue, count, "-j", 4, "--exec", command, managers=managers)
    return tasks


def test_a_redriven_task_keeps_its_attempts_and_the_manual_is_true(cluster, server):
    name = "Zoë's \"report\"; \\ --"
    task = cluster.baton("produce", "-q", "print", "--name", name, "--type", "pdf", "--priority", 7,
                         "--max-attempts", 1, stdin='{"pages": 3, "title": "\\ud83e", "path": "C:\\\\udf"}\n').strip()
    cluster.consume("print", 1, "--exec", 'echo "reason no paper" > "$BATON_NACK_FILE"; exit 1', code=None)
    state = f"SELECT state, reason, ended_at IS NOT NULL FROM baton.tasks WHERE task = {task}"
    once(cluster)
    assert server.rows(state) == [("dead", "no paper", True)]
    cluster.baton("dead", "redrive", task)
    once(cluster)
    assert server.rows(state) == [("ready", None, False)]
    cluster.consume("print", 1, "--exec", "cat", "--result-type", "application/json")
    cluster.baton("task", "cancel", *cluster.produce("print", ["x"]), "--reason", "not needed")
    once(cluster)
    assert "events written: 0," in once(cluster)
    assert server.rows("SELECT queue, type, name, priority, state, reason, created_at IS NOT NULL FROM baton.tasks ORDER BY task") == [
        ("print", "pdf", name, 7, "done", None, True), ("print", None, None, 5, "cancelled", "not needed", True)]
    first, second = (event["consumer"] for event in cluster.rows("events") if event["cause"] == "granted")
    assert server.rows("SELECT consumer, manager, cause, reason, started_at <= ended_at FROM baton.attempts ORDER BY token") == [
        (first, "m1", "attempts_spent", "no paper", True), (second, "m1", "ack", None, True)]

    ends, reasons, consumers, pages = re.findall(r"^SELECT[^;]*", MANUAL, re.MULTILINE)
    assert server.rows(ends) == [("print", "cancelled", 1), ("print", "done", 1)]
    assert server.rows(reasons) == [("no paper", 1)]
    assert [row[:2] for row in server.rows(consumers)] == [(second, 1)]
    assert server.rows(pages) == [(name, "3")]
    columns = server.rows("""SELECT table_name, string_agg(column_name, ', ' ORDER BY ordinal_position)
                             FROM information_schema.columns WHERE table_schema = 'baton' GROUP BY 1 ORDER BY 1""")
    assert columns == sorted(re.findall(r"^\| `baton\.(\w+)` .* `(.*)` \|$", MANUAL, re.MULTILINE))


def test_suspended_and_replaced_tasks_are_no_failures(cluster, server):
    _, task = cluster.baton("produce", "-q", "q", "--latest", "k", stdin="old\nnew\n").split()
    cluster.consume("q", 1, "--exec", 'echo signal go > "$BATON_SUSPEND_FILE"')
    cluster.baton("task", "signal", task, "other")
    once(cluster)
    assert server.rows("SELECT state, cause, ended_at IS NULL FROM baton.tasks ORDER BY task") == [
        ("cancelled", "replaced", False), ("blocked", "suspended", True)]
    assert server.rows(f"SELECT reason FROM baton.tasks WHERE task = {task}") == [("waits for the signal 'go'",)]
    cluster.baton("task", "signal", task, "go")
    assert cluster.consume("q", 1)[0]["signals"] == {"go": True, "other": True}
    once(cluster)
    assert server.rows("SELECT cause, reason FROM baton.attempts ORDER BY token") == [("suspended", None), ("ack", None)]


def test_results_are_stored_byte_for_byte(cluster, server):
    cluster.baton("produce", "-q", "odd", "--json-lines", stdin='{"payload": "a\\u0000b", "name": "x\\u0000y"}\n'
                  '{"payload_base64": "//4="}\n{"payload": "\\\\x41 \\ud83d\\ude00\\r\\n"}\n')
    cluster.consume("odd", 3, "--exec", "cat")
    cluster.baton("task", "cancel", *cluster.produce("odd", ["x"]), "--reason", os.fsdecode(b"caf\xe9"))
    work(cluster, "large", 3, "yes | head -c 800000")  # Enough to split a batch.
    work(cluster, "small", 50)
    once(cluster)
    rows = server.rows("SELECT name, reason, text, bytes FROM baton.tasks LEFT JOIN baton.results USING (task) "
                       "WHERE queue = 'odd' ORDER BY task")
    assert rows == [("x\ufffdy", None, None, "\\x610062"), (None, None, None, "\\xfffe"), (None, None, "\\x41 \U0001f600\r\n", None),
                    (None, "caf\ufffd", None, None)]
    assert server.rows("SELECT count(*) FROM baton.results WHERE text = repeat(E'y\\n', 400000)") == [(3,)]
    assert server.rows("SELECT count(*), count(DISTINCT xmin::text) BETWEEN 2 AND 5 FROM baton.results") == [(56, True)]


def test_nothing_is_missed_or_doubled_whatever_is_killed(cluster, server):
    once(cluster)
    plain = cluster.produce("plain", range(700))
    cluster.consume("plain", 700)
    # One archiver is killed inside its write, and two more attempt the same write.
    server.run("""CREATE TABLE baton.go ();
        CREATE FUNCTION baton.hold() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
          WHILE NOT EXISTS (SELECT FROM baton.go) LOOP PERFORM pg_sleep(0.02); END LOOP; RETURN NULL; END $$;
        CREATE TRIGGER hold BEFORE UPDATE ON baton.feed EXECUTE FUNCTION baton.hold()""")
    held = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'"
    with running(cluster, "archive", "--timeout", "2m"):
        await_rows(server, held, (1,))
    with running(cluster, "archive", "--timeout", "2m") as one, running(cluster, "archive", "--timeout", "2m") as two:
        await_rows(server, held, (3,))
        assert server.rows("SELECT * FROM baton.tasks") == []
        server.run("INSERT INTO baton.go DEFAULT VALUES")
        await_note(cluster, "another archiver")
        server.crash()
        rounds = [work(cluster, "q", 5)]
        await_note(cluster, "still trying")
        server.start("--wal_level=logical")
        for daemon in cluster.daemons():
            await_rows(server, "SELECT count(*) FROM baton.results", (5 * len(rounds),))
            daemon.restart()
            rounds.append(work(cluster, "q", 5))
        await_rows(server, "SELECT count(*) FROM baton.results", (15,))
        for archiver in (one, two):
            archiver.process.terminate()
            archiver.await_exit(143)
    results = [(task, None) for task in plain] + [(task, str(n)) for tasks in rounds for n, task in enumerate(tasks)]
    rows = server.rows("SELECT task::text, text FROM baton.tasks LEFT JOIN baton.results USING (task) "
                       "WHERE state = 'done' AND created_at IS NOT NULL ORDER BY 1")
    assert rows == sorted(results)
    assert server.rows("SELECT token FROM baton.attempts WHERE started_at <= ended_at ORDER BY token") == [
        (int(event["token"]),) for event in cluster.rows("events") if event["cause"] == "granted"]


def test_a_silent_connection_is_given_up(cluster, server):
    once(cluster)
    with running(cluster, "archive", "--timeout", "3s"):
        await_note(cluster, "archiving cluster")
        [(backend,)] = server.rows("SELECT pid FROM pg_stat_activity WHERE application_name = 'baton archive' "
                                   "ORDER BY backend_start DESC LIMIT 1")
        os.kill(backend, signal.SIGSTOP)
        try:
            work(cluster, "q", 1)
            await_note(cluster, "no answer within the timeout")
        finally:
            os.kill(backend, signal.SIGCONT)
        await_rows(server, "SELECT text FROM baton.results", ("0",))


@pytest.mark.cluster(managers=2)
def test_a_result_that_is_gone_differs_from_none(cluster, server):
    cluster.baton("queue", "set", "short", "--keep", "none")
    cluster.baton("queue", "set", "all", "--keep", "all")
    [dropped] = work(cluster, "short", 1)
    work(cluster, "short", 1, "true")
    work(cluster, "all", 1, "true")
    assert f"result of task {dropped} in queue short is not kept" in once(cluster)
    assert server.rows("SELECT queue FROM baton.tasks WHERE priority = 5 ORDER BY task") == [("short",), ("short",), ("all",)]
    [lost] = work(cluster, "q", 1, managers=cluster.managers[1].address)
    cluster.managers[1].kill()
    once(cluster, "--timeout", "500ms", code=5)
    remove = cluster.command("manager", "remove", "m2")
    await_condition(lambda: subprocess.run(remove, capture_output=True).returncode == 0, 60, "m2 is removed")
    once(cluster)
    assert server.rows("SELECT task::text, missing FROM baton.results ORDER BY 1") == [(dropped, "not_kept"), (lost, "lost")]


def test_a_restore_is_a_gap_and_one_without_the_flag_is_noticed(cluster, server):
    [again] = cluster.produce("again", ["x"])
    back_up(cluster)
    cluster.consume("again", 1, "--exec", "head -c 2000000 /dev/zero")
    [lost] = work(cluster, "q", 1, "echo lost")
    once(cluster)
    [(cursor,)] = server.rows("SELECT cursor FROM baton.feed")
    restore(cluster, 2)
    cluster.consume("again", 1, "--exec", "echo second")
    [new] = work(cluster, "q", 1, "echo new")
    cluster.baton("task", "cancel", *cluster.produce("q", ["x"]), "--reason", "not needed")
    assert f"the events between {cursor} and ledger entry" in once(cluster)
    assert server.rows("SELECT after_cursor FROM baton.gaps") == [(cursor,)]
    assert server.rows("SELECT task::text, text FROM baton.results r ORDER BY r.task") == [
        (again, "second\n"), (lost, "lost\n"), (new, "new\n")]
    assert server.rows("SELECT count(*) FROM baton.results WHERE result_cut") == [(0,)]
    assert server.rows("SELECT reason FROM baton.tasks WHERE state = 'cancelled'") == [("not needed",)]

    restore(cluster, None)
    assert "--restored" in once(cluster, code=2)
    cluster.consume("again", 1, "--exec", "echo third")
    server.run("UPDATE baton.feed SET cursor = '1.0'")  # As if the ledger had grown past the cursor.
    assert "granted twice" in once(cluster, code=1)


@pytest.mark.cluster(managers=1, http=True)
def test_a_restore_keeps_the_real_end_of_an_attempt(cluster, server):
    cluster.produce("q", ["x"])
    [claim] = post(cluster, "/api/queues/q/claims", wait=50, lease=600)["claims"]
    back_up(cluster)
    post(cluster, claim["url"] + "/complete")
    once(cluster)
    restore(cluster, 2)
    once(cluster)
    assert server.rows("SELECT state, a.cause FROM baton.tasks JOIN baton.attempts a USING (task)") == [("ready", "ack")]


@pytest.mark.cluster(managers=1, http=True)
def test_timeouts_and_cut_results_are_recorded(cluster, server):
    once(cluster)
    server.run("ALTER TABLE baton.results DROP result_cut, DROP writer_killed")  # As 0.2.0 made it.

    cluster.baton("queue", "set", "none", "--keep", "none")
    for queue, cut in (("q", True), ("q", False), ("none", True)):
        cluster.produce(queue, ["x"])
        post(cluster, post(cluster, f"/api/queues/{queue}/claims", wait=50)["claims"][0]["url"] + "/complete", result=[1], resultCut=cut)
    cluster.produce("q", ["x"])
    post(cluster, post(cluster, "/api/queues/q/claims", wait=50)["claims"][0]["url"] + "/complete", writerKilled=True)
    post(cluster, "/api/tasks", queue="slow", executionTimeout=0.1, retryCount=0)
    cluster.consume("slow", 1, "--exec", "sleep 600", code=4)
    once(cluster)
    assert server.rows("SELECT content_type, result_cut, writer_killed FROM baton.results ORDER BY task") == [
        (None, True, False), ("application/json", False, False), (None, True, False), (None, False, True)]
    assert server.rows("SELECT t.reason, a.reason AS its FROM baton.tasks t JOIN baton.attempts a USING (task) WHERE queue = 'slow'") == [
        ("timeout after 0.1 s", "timeout after 0.1 s")]


@pytest.mark.cluster(managers=1, tls=True)
def test_users_are_recorded_also_in_tables_of_0_2_0(cluster, server):
    once(cluster)
    server.run("ALTER TABLE baton.tasks DROP created_by, DROP changed_by; ALTER TABLE baton.attempts DROP claimed_by")
    for user, right in (("shop", "produce:q"), ("mill", "consume:q"), ("eye", "look:*")):
        cluster.security.add_user(user, right)
    _, second = cluster.security.run_as("shop", "produce", "-q", "q", stdin="1\n2\n").split()
    cluster.security.run_as("mill", "consume", "-q", "q", "-n", 1)
    once(cluster, "--secret-file", str(cluster.security.secret_file("eye")))
    cluster.baton("task", "cancel", second)
    once(cluster)
    rows = server.rows("SELECT created_by, changed_by, claimed_by FROM baton.tasks LEFT JOIN baton.attempts USING (task) ORDER BY task")
    assert rows == [("shop", "mill", "mill"), ("shop", "admin", None)]


@pytest.mark.cluster(managers=1, center_arguments=["--snapshot-log-bytes", "4KiB", "--archive-max", "8KiB"])
def test_dropped_events_are_recorded_as_a_gap(cluster, server):
    once(cluster)
    [(cursor,)] = server.rows("SELECT cursor FROM baton.feed")

    def dropped() -> bool:
        cluster.consume("q", len(cluster.produce("q", range(50))))
        return bool(cluster.rows("audit", "status")[0]["archive_first"] > float(cursor))

    await_condition(dropped, 60, "the center drops events")
    cluster.center.restart()  # It still had them in memory.
    [task] = cluster.produce("q", ["x"])
    cluster.queue("q")
    assert f"the events between {cursor} and ledger entry" in once(cluster)
    assert server.rows("SELECT after_cursor FROM baton.gaps ORDER BY before_entry LIMIT 1") == [(cursor,)]
    assert server.rows(f"SELECT state FROM baton.tasks WHERE task = {task}") == [("ready",)]


def test_agents_are_recorded(cluster, server):
    with AgentProcess(cluster, "w1", "--slots", 2, "--label", "zone=eu", "--allow", "shell") as agent:
        cluster.baton("produce", "-q", "default", "--type", "SHELL", "--wait", "60s", stdin="true\n")
        cluster.baton("agent", "overload", "w1")
        once(cluster)
        assert server.rows("SELECT agent, state, slots, labels FROM baton.agents") == [("w1", "overloaded", 2, ["zone=eu"])]
        assert server.rows("SELECT consumer, cause FROM baton.attempts") == [("w1", "ack")]
        cluster.baton("agent", "recover", "w1")
        agent.terminate()
        with running(cluster, "archive"):
            await_rows(server, "SELECT state FROM baton.agents", ("down",))
        assert server.rows("SELECT cause FROM baton.agent_events WHERE cause <> 'draining' ORDER BY entry, n") == [
            ("up",), ("overloaded",), ("recovered",), ("down",)]


def test_names_are_there_before_a_task_ends_and_after_it_is_forgotten(cluster, server):
    lines = "".join(f'{{"payload": "", "name": "{number:0200}", "priority": {1 + number % 10}}}\n' for number in range(400))
    cluster.baton("produce", "-q", "q", "--json-lines", stdin=lines)  # More than a page of the feed.
    rows = [(f"{number:0200}", 1 + number % 10) for number in range(400)]
    cluster.consume("q", 200)
    once(cluster)
    assert server.rows("SELECT name, priority FROM baton.tasks ORDER BY task") == rows
    assert server.rows("SELECT state, count(*) FROM baton.tasks GROUP BY 1 ORDER BY 1") == [("done", 200), ("ready", 200)]
    server.run("UPDATE baton.tasks SET name = NULL, priority = NULL WHERE state = 'ready'")  # As 0.2.0 left them.
    cluster.baton("queue", "set", "q", "--keep", "all")
    cluster.consume("q", 200)
    once(cluster)
    assert server.rows("SELECT name, priority FROM baton.tasks ORDER BY task") == rows


def test_an_older_center_gives_the_same_rows_but_for_early_names(cluster, server):
    with older_feed(cluster.addresses()) as proxy:
        cluster.baton("queue", "set", "short", "--keep", "none")
        cluster.baton("produce", "-q", "q", "--name", "n", "--max-attempts", 1, stdin="0\n1\n2\n3\n")
        cluster.consume("q", 2, "--exec", "read code; echo out; exit $code")
        cluster.baton("task", "cancel", *cluster.produce("other", "ab"), "--reason", "not needed", "--yes")
        work(cluster, "short", 1)
        work(cluster, "short", 1, "true")
        cluster.baton("queue", "set", "all", "--keep", "all")
        work(cluster, "all", 1, "true")
        everything = """SELECT task, state, t.cause, t.reason, a.cause AS ended, a.reason AS why, text, missing FROM baton.tasks t
                        LEFT JOIN baton.attempts a USING (task) LEFT JOIN baton.results USING (task) ORDER BY task"""
        once(cluster)
        rows = server.rows(everything)
        assert {row[3] for row in rows} == {None, "exit code 1", "not needed"} and "not_kept" in (row[-1] for row in rows), rows
        server.run("SET client_min_messages = error; DROP SCHEMA baton CASCADE")
        cluster.baton("archive", "--once", managers=proxy)
        assert server.rows(everything) == rows
        assert server.rows("SELECT name FROM baton.tasks WHERE queue = 'q' ORDER BY task") == [("n",), ("n",), (None,), (None,)]
        assert server.rows("SELECT queue FROM baton.tasks WHERE priority = 5 AND queue IN ('short', 'all')") == [("all",)]


def test_published_tables_are_written_and_reach_a_subscriber(cluster, server):
    with contextlib.ExitStack() as undo:
        server.run("SELECT FROM pg_create_logical_replication_slot('earlier', 'pgoutput')")
        server.run("CREATE SCHEMA baton; CREATE PUBLICATION ours FOR TABLES IN SCHEMA baton")
        assert "--print-schema" in once(cluster, code=1)
        server.run("DROP PUBLICATION ours; DROP SCHEMA baton; CREATE PUBLICATION everything FOR ALL TABLES")
        undo.callback(server.run, "DROP PUBLICATION everything")
        assert "--print-schema" in once(cluster, code=1)
        server.run(cluster.baton("archive", "--print-schema"))
        once(cluster)
        server.run("SELECT FROM pg_drop_replication_slot('earlier')")
        server.run("ALTER TABLE baton.feed REPLICA IDENTITY DEFAULT")  # As 0.2.0 made it.
        server.run("CREATE USER guest PASSWORD 's3cret'; GRANT USAGE ON SCHEMA baton TO guest;"
                   "GRANT SELECT, INSERT, UPDATE ON ALL TABLES IN SCHEMA baton TO guest")
        as_guest = ("--postgres", server.url("guest:s3cret"))
        server.run("ALTER TABLE baton.results DROP result_cut, DROP writer_killed")
        assert "ALTER TABLE baton.feed REPLICA IDENTITY FULL" in once(cluster, *as_guest, code=7)
        server.run("ALTER PUBLICATION everything SET (publish = insert)")
        assert "ADD result_cut" in once(cluster, *as_guest)
        server.run("ALTER PUBLICATION everything SET (publish = 'insert, update, delete')")
        once(cluster)

        copy = server.url(database="copy")
        server.run("CREATE DATABASE copy TEMPLATE postgres")
        server.run("SELECT FROM pg_create_logical_replication_slot('follower', 'pgoutput')")
        server.run(f"CREATE SUBSCRIPTION follower CONNECTION '{server.url()}' PUBLICATION everything "
                   "WITH (create_slot = false, copy_data = false)", copy)
        undo.callback(server.run, "DROP SUBSCRIPTION follower", copy)
        cluster.produce("q", ["x"])
        once(cluster, *as_guest)
        cluster.consume("q", 1, "--exec", "cat")
        once(cluster, *as_guest)
        everything = "SELECT * FROM baton.feed, baton.tasks JOIN baton.attempts USING (task) JOIN baton.results USING (task)"
        assert "done" in server.run(everything)
        await_condition(lambda: server.run(everything, copy) == server.run(everything), 60, "the subscriber has the rows")


@pytest.mark.parametrize("mode", ["transaction", "statement"])
def test_a_pooled_session_is_left_as_it_was(cluster, server, mode):
    settings = """SELECT name, setting FROM pg_settings WHERE source <> 'default'
                  UNION ALL SELECT 'lock', objid::text FROM pg_locks WHERE locktype = 'advisory'
                  UNION ALL SELECT 'prepared', name FROM pg_prepared_statements"""
    with server.pooler(mode) as url:
        before = server.run(settings, url)
        work(cluster, "q", 1)
        once(cluster, "--postgres", url)
        assert server.rows("SELECT text FROM baton.results") == [("0",)]
        changed = set(server.run(settings, url).splitlines()) - set(before.splitlines())
        assert not changed, changed


def test_a_write_has_a_timeout_in_the_server_and_its_notices_stay_text(cluster, server):
    once(cluster)
    server.run("""CREATE FUNCTION baton.check() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
          RAISE NOTICE 'saw %', NEW.type; IF NEW.queue = 'slow' THEN PERFORM pg_sleep(600); END IF; RETURN NEW; END $$;
        CREATE TRIGGER checked BEFORE INSERT ON baton.tasks FOR EACH ROW EXECUTE FUNCTION baton.check()""")
    cluster.baton("produce", "-q", "q", "--type", "a\x1bb", stdin="x\n")
    assert "saw a b" in once(cluster)
    cluster.produce("slow", ["x"])
    with running(cluster, "archive", "--timeout", "1s"):
        await_note(cluster, "still trying")
    await_rows(server, "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'", (0,))


def test_mistakes_are_explained_without_the_password(cluster, server):
    server.run("CREATE USER ann PASSWORD 's3cret'")
    url = server.url("ann:s3cret")
    assert "permission denied" in once(cluster, "--postgres", url, code=7)
    once(cluster)
    server.run("GRANT USAGE ON SCHEMA baton TO ann; GRANT SELECT, INSERT, UPDATE ON ALL TABLES IN SCHEMA baton TO ann")
    once(cluster, "-v", BATON_POSTGRES=f" {url}\r\n")
    once(cluster, "--postgres", url + "&application_name=me@host")
    once(cluster, "--postgres", f"postgresql:///postgres?host={server.folder}&user=admin&application_name=me@host")
    assert "authentication failed" in once(cluster, "--postgres", server.url("ann:s3cret2"), code=5)
    assert "No such file" in once(cluster, "--postgres", url + "/none", code=5)
    for wrong in (server.url("ann:a@s3cret"), server.url("ann:1/s3cret"), server.url("ann:s3cret%"), url[1:],
                  server.url("ann:1/s3cret?x"), server.url("ann:a@s3cret?x"),
                  url.replace("@", ""), f"host={server.folder};password=s3cret"):
        assert "malformed" in once(cluster, "--postgres", wrong, code=2)
    once(cluster, url, code=2)
    assert "did you mean '--postgres'" in once(cluster, f"--postgress={url}", code=2)
    assert "BATON_POSTGRES" in once(cluster, code=2, BATON_POSTGRES="")
    server.run("CREATE DATABASE old ENCODING LATIN1 TEMPLATE template0")
    assert "UTF8 is needed" in once(cluster, "--postgres", server.url(database="old"), code=1)

    (cluster.folder / "libpq.so.5").touch()
    assert "install the package libpq5" in once(cluster, code=1, LD_LIBRARY_PATH=str(cluster.folder))
    assert b"libpq" not in subprocess.check_output(["ldd", BIN / "baton"])
    with Cluster(managers=1) as other:
        assert "belongs to cluster" in once(other, code=4)
        other.managers[0].kill()
        assert "is the cluster running?" in once(other, "--timeout", "200ms", code=5)


def test_the_archiver_works_while_nobody_reads_its_messages(cluster, server, full_pipe):
    once(cluster)
    with running(cluster, "archive", stderr=full_pipe):
        work(cluster, "mail", 3)
        await_rows(server, "SELECT count(*) FROM baton.tasks WHERE state = 'done'", (3,))
