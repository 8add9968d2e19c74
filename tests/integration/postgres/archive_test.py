#!/usr/bin/python3
"""`baton archive` with real daemons and a real PostgreSQL."""
import contextlib
import json
import os
import re
import signal
import subprocess
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from tests.harness.agent_process import AgentProcess
from tests.harness.backups import back_up, restore
from tests.harness.cluster import Cluster
from tests.harness.paths import BIN
from tests.harness.waiting import await_condition
from tests.harness.watched import Watched
from tests.integration.cases import run_cases
from tests.integration.postgres.older_feed import older_feed
from tests.integration.postgres.postgres_server import PostgresServer


MANUAL = "".join((Path(__file__).resolve().parents[3] / page).read_text(encoding="utf-8")
                 for page in ("docs/guides/postgres.md", "docs/reference/postgres.md"))
SERVER = PostgresServer()
NOTES_READ: dict[Cluster, int] = {}


@contextlib.contextmanager
def fresh(managers: int = 1, *center_arguments: str, http: bool = False) -> Iterator[Cluster]:
    SERVER.run("SET client_min_messages = error; DROP SCHEMA IF EXISTS baton CASCADE")
    with Cluster(managers=managers, center_arguments=center_arguments, http=http) as trio:
        yield trio


@contextlib.contextmanager
def running(trio: Cluster, *words: object) -> Iterator[Watched]:
    archiver = Watched("baton archive", trio.folder / "notes")
    archiver.spawn(trio.command(*words), stdout=subprocess.DEVNULL)
    try:
        yield archiver
    finally:
        archiver.kill()


def await_note(trio: Cluster, words: str) -> None:
    """Waits for a note that is newer than the last one that was waited for."""
    notes = trio.folder / "notes"
    await_condition(lambda: words.encode() in notes.read_bytes()[NOTES_READ.get(trio, 0):], 60, f"the note '{words}'")
    NOTES_READ[trio] = notes.stat().st_size


def once(trio: Cluster, *words: str, code: int = 0, **variables: str) -> str:
    done = subprocess.run(trio.command("archive", "--once", *words), env={**os.environ, **variables},
                          capture_output=True, text=True, timeout=120)
    assert (done.returncode, done.stdout) == (code, ""), done
    assert "s3cret" not in done.stderr, done
    return done.stderr


def post(trio: Cluster, path: str, **fields: object) -> Any:
    with urllib.request.urlopen(f"http://{trio.managers[0].http}{path}", json.dumps(fields).encode(), 60) as answer:
        return json.load(answer)


def expect(query: str, *rows: tuple[object, ...]) -> None:
    found = SERVER.rows(query)
    assert found == list(rows), f"{query}: {str(found)[:2000]}"


def await_rows(query: str, *rows: tuple[object, ...]) -> None:
    await_condition(lambda: SERVER.rows(query) == list(rows), 60, f"{query} gives {rows}")


def work(trio: Cluster, queue: str, count: int, command: str = "cat", managers: str | None = None) -> list[str]:
    tasks: list[str] = trio.produce(queue, range(count))
    trio.consume(queue, count, "-j", 4, "--exec", command, managers=managers)
    return tasks


def a_redriven_task_keeps_its_attempts_and_the_manual_is_true() -> None:
    with fresh() as trio:
        name = "Zoë's \"report\"; \\ --"
        task = trio.baton("produce", "-q", "print", "--name", name, "--type", "pdf", "--priority", 7,
                          "--max-attempts", 1, stdin='{"pages": 3, "title": "\\ud83e", "path": "C:\\\\udf"}\n').strip()
        trio.consume("print", 1, "--exec", 'echo "reason no paper" > "$BATON_NACK_FILE"; exit 1', code=None)
        state = f"SELECT state, reason, ended_at IS NOT NULL FROM baton.tasks WHERE task = {task}"
        once(trio)
        expect(state, ("dead", "no paper", True))
        trio.baton("dead", "redrive", task)
        once(trio)
        expect(state, ("ready", None, False))
        trio.consume("print", 1, "--exec", "cat", "--result-type", "application/json")
        trio.baton("task", "cancel", *trio.produce("print", ["x"]), "--reason", "not needed")
        once(trio)
        assert "events written: 0," in once(trio)
        expect("SELECT queue, type, name, priority, state, reason, created_at IS NOT NULL FROM baton.tasks ORDER BY task",
               ("print", "pdf", name, 7, "done", None, True), ("print", None, None, 5, "cancelled", "not needed", True))
        first, second = (event["consumer"] for event in trio.rows("events") if event["cause"] == "granted")
        expect("SELECT consumer, manager, cause, reason, started_at <= ended_at FROM baton.attempts ORDER BY token",
               (first, "m1", "attempts_spent", "no paper", True), (second, "m1", "ack", None, True))

        ends, reasons, consumers, pages = re.findall(r"^SELECT[^;]*", MANUAL, re.MULTILINE)
        expect(ends, ("print", "cancelled", 1), ("print", "done", 1))
        expect(reasons, ("no paper", 1))
        assert [row[:2] for row in SERVER.rows(consumers)] == [(second, 1)]
        expect(pages, (name, "3"))
        expect("""SELECT table_name, string_agg(column_name, ', ' ORDER BY ordinal_position)
                  FROM information_schema.columns WHERE table_schema = 'baton' GROUP BY 1 ORDER BY 1""",
               *sorted(re.findall(r"^\| `baton\.(\w+)` .* `(.*)` \|$", MANUAL, re.MULTILINE)))


def suspended_and_replaced_tasks_are_no_failures() -> None:
    with fresh() as trio:
        _, task = trio.baton("produce", "-q", "q", "--latest", "k", stdin="old\nnew\n").split()
        trio.consume("q", 1, "--exec", 'echo signal go > "$BATON_SUSPEND_FILE"')
        trio.baton("task", "signal", task, "other")
        once(trio)
        expect("SELECT state, cause, ended_at IS NULL FROM baton.tasks ORDER BY task",
               ("cancelled", "replaced", False), ("blocked", "suspended", True))
        expect(f"SELECT reason FROM baton.tasks WHERE task = {task}", ("waits for the signal 'go'",))
        trio.baton("task", "signal", task, "go")
        assert trio.consume("q", 1)[0]["signals"] == {"go": True, "other": True}
        once(trio)
        expect("SELECT cause, reason FROM baton.attempts ORDER BY token", ("suspended", None), ("ack", None))


def results_are_stored_byte_for_byte() -> None:
    with fresh() as trio:
        trio.baton("produce", "-q", "odd", "--json-lines", stdin='{"payload": "a\\u0000b", "name": "x\\u0000y"}\n'
                   '{"payload_base64": "//4="}\n{"payload": "\\\\x41 \\ud83d\\ude00\\r\\n"}\n')
        trio.consume("odd", 3, "--exec", "cat")
        trio.baton("task", "cancel", *trio.produce("odd", ["x"]), "--reason", os.fsdecode(b"caf\xe9"))
        work(trio, "large", 3, "yes | head -c 800000")  # Enough to split a batch.
        work(trio, "small", 50)
        once(trio)
        expect("SELECT name, reason, text, bytes FROM baton.tasks LEFT JOIN baton.results USING (task) "
               "WHERE queue = 'odd' ORDER BY task", ("x\ufffdy", None, None, "\\x610062"), (None, None, None, "\\xfffe"),
               (None, None, "\\x41 \U0001f600\r\n", None), (None, "caf\ufffd", None, None))
        expect("SELECT count(*) FROM baton.results WHERE text = repeat(E'y\\n', 400000)", (3,))
        expect("SELECT count(*), count(DISTINCT xmin::text) BETWEEN 2 AND 5 FROM baton.results", (56, True))


def nothing_is_missed_or_doubled_whatever_is_killed() -> None:
    with fresh() as trio:
        once(trio)
        plain = trio.produce("plain", range(700))
        trio.consume("plain", 700)
        # One archiver is killed inside its write, and two more attempt the same write.
        SERVER.run("""CREATE TABLE baton.go ();
            CREATE FUNCTION baton.hold() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
              WHILE NOT EXISTS (SELECT FROM baton.go) LOOP PERFORM pg_sleep(0.02); END LOOP; RETURN NULL; END $$;
            CREATE TRIGGER hold BEFORE UPDATE ON baton.feed EXECUTE FUNCTION baton.hold()""")
        held = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'"
        with running(trio, "archive", "--timeout", "2m"):
            await_rows(held, (1,))
        with running(trio, "archive", "--timeout", "2m") as one, running(trio, "archive", "--timeout", "2m") as two:
            await_rows(held, (3,))
            expect("SELECT * FROM baton.tasks")
            SERVER.run("INSERT INTO baton.go DEFAULT VALUES")
            await_note(trio, "another archiver")
            SERVER.crash()
            rounds = [work(trio, "q", 5)]
            await_note(trio, "still trying")
            SERVER.start("--wal_level=logical")
            for daemon in trio.daemons():
                await_rows("SELECT count(*) FROM baton.results", (5 * len(rounds),))
                daemon.restart()
                rounds.append(work(trio, "q", 5))
            await_rows("SELECT count(*) FROM baton.results", (15,))
            for archiver in (one, two):
                archiver.process.terminate()
                archiver.await_exit(143)
        results = [(task, None) for task in plain] + [(task, str(n)) for tasks in rounds for n, task in enumerate(tasks)]
        expect("SELECT task::text, text FROM baton.tasks LEFT JOIN baton.results USING (task) "
               "WHERE state = 'done' AND created_at IS NOT NULL ORDER BY 1", *sorted(results))
        expect("SELECT token FROM baton.attempts WHERE started_at <= ended_at ORDER BY token",
               *[(int(event["token"]),) for event in trio.rows("events") if event["cause"] == "granted"])


def a_silent_connection_is_given_up() -> None:
    with fresh() as trio:
        once(trio)
        with running(trio, "archive", "--timeout", "3s"):
            await_note(trio, "archiving cluster")
            [(backend,)] = SERVER.rows("SELECT pid FROM pg_stat_activity WHERE application_name = 'baton archive' "
                                       "ORDER BY backend_start DESC LIMIT 1")
            os.kill(backend, signal.SIGSTOP)
            try:
                work(trio, "q", 1)
                await_note(trio, "no answer within the timeout")
            finally:
                os.kill(backend, signal.SIGCONT)
            await_rows("SELECT text FROM baton.results", ("0",))


def a_result_that_is_gone_differs_from_none() -> None:
    with fresh(2) as trio:
        trio.baton("queue", "set", "short", "--keep", "none")
        trio.baton("queue", "set", "all", "--keep", "all")
        [dropped] = work(trio, "short", 1)
        work(trio, "short", 1, "true")
        work(trio, "all", 1, "true")
        assert f"result of task {dropped} in queue short is not kept" in once(trio)
        expect("SELECT queue FROM baton.tasks WHERE priority = 5 ORDER BY task", ("short",), ("short",), ("all",))
        [lost] = work(trio, "q", 1, managers=trio.managers[1].address)
        trio.managers[1].kill()
        once(trio, "--timeout", "500ms", code=5)
        remove = trio.command("manager", "remove", "m2")
        await_condition(lambda: subprocess.run(remove, capture_output=True).returncode == 0, 60, "m2 is removed")
        once(trio)
        expect("SELECT task::text, missing FROM baton.results ORDER BY 1", (dropped, "not_kept"), (lost, "lost"))


def a_restore_is_a_gap_and_one_without_the_flag_is_noticed() -> None:
    with fresh() as trio:
        [again] = trio.produce("again", ["x"])
        back_up(trio)
        trio.consume("again", 1, "--exec", "head -c 2000000 /dev/zero")
        [lost] = work(trio, "q", 1, "echo lost")
        once(trio)
        [(cursor,)] = SERVER.rows("SELECT cursor FROM baton.feed")
        restore(trio, 2)
        trio.consume("again", 1, "--exec", "echo second")
        [new] = work(trio, "q", 1, "echo new")
        trio.baton("task", "cancel", *trio.produce("q", ["x"]), "--reason", "not needed")
        assert f"the events between {cursor} and ledger entry" in once(trio)
        expect("SELECT after_cursor FROM baton.gaps", (cursor,))
        expect("SELECT task::text, text FROM baton.results r ORDER BY r.task", (again, "second\n"), (lost, "lost\n"), (new, "new\n"))
        expect("SELECT count(*) FROM baton.results WHERE result_cut", (0,))
        expect("SELECT reason FROM baton.tasks WHERE state = 'cancelled'", ("not needed",))

        restore(trio, None)
        assert "--restored" in once(trio, code=2)
        trio.consume("again", 1, "--exec", "echo third")
        SERVER.run("UPDATE baton.feed SET cursor = '1.0'")  # As if the ledger had grown past the cursor.
        assert "granted twice" in once(trio, code=1)


def a_restore_keeps_the_real_end_of_an_attempt() -> None:
    with fresh(http=True) as trio:
        trio.produce("q", ["x"])
        [claim] = post(trio, "/api/queues/q/claims", wait=50, lease=600)["claims"]
        back_up(trio)
        post(trio, claim["url"] + "/complete")
        once(trio)
        restore(trio, 2)
        once(trio)
        expect("SELECT state, a.cause FROM baton.tasks JOIN baton.attempts a USING (task)", ("ready", "ack"))


def timeouts_and_cut_results_are_recorded() -> None:
    with fresh(http=True) as trio:
        once(trio)
        SERVER.run("ALTER TABLE baton.results DROP result_cut, DROP writer_killed")  # As 0.2.0 made it.

        trio.baton("queue", "set", "none", "--keep", "none")
        for queue, cut in (("q", True), ("q", False), ("none", True)):
            trio.produce(queue, ["x"])
            post(trio, post(trio, f"/api/queues/{queue}/claims", wait=50)["claims"][0]["url"] + "/complete", result=[1], resultCut=cut)
        trio.produce("q", ["x"])
        post(trio, post(trio, "/api/queues/q/claims", wait=50)["claims"][0]["url"] + "/complete", writerKilled=True)
        post(trio, "/api/tasks", queue="slow", executionTimeout=0.1, retryCount=0)
        trio.consume("slow", 1, "--exec", "sleep 600", code=4)
        once(trio)
        expect("SELECT content_type, result_cut, writer_killed FROM baton.results ORDER BY task",
               (None, True, False), ("application/json", False, False), (None, True, False), (None, False, True))
        expect("SELECT t.reason, a.reason AS its FROM baton.tasks t JOIN baton.attempts a USING (task) WHERE queue = 'slow'",
               ("timeout after 0.1 s", "timeout after 0.1 s"))


def users_are_recorded_also_in_tables_of_0_2_0() -> None:
    SERVER.run("SET client_min_messages = error; DROP SCHEMA IF EXISTS baton CASCADE")
    with Cluster(managers=1, tls=True) as cluster:
        once(cluster)
        SERVER.run("ALTER TABLE baton.tasks DROP created_by, DROP changed_by; ALTER TABLE baton.attempts DROP claimed_by")
        for user, right in (("shop", "produce:q"), ("mill", "consume:q"), ("eye", "look:*")):
            cluster.security.add_user(user, right)
        _, second = cluster.security.run_as("shop", "produce", "-q", "q", stdin="1\n2\n").split()
        cluster.security.run_as("mill", "consume", "-q", "q", "-n", 1)
        once(cluster, "--secret-file", str(cluster.security.secret_file("eye")))
        cluster.baton("task", "cancel", second)
        once(cluster)
        expect("SELECT created_by, changed_by, claimed_by FROM baton.tasks LEFT JOIN baton.attempts USING (task) ORDER BY task",
               ("shop", "mill", "mill"), ("shop", "admin", None))


def dropped_events_are_recorded_as_a_gap() -> None:
    with fresh(1, "--snapshot-log-bytes", "4KiB", "--archive-max", "8KiB") as trio:
        once(trio)
        [(cursor,)] = SERVER.rows("SELECT cursor FROM baton.feed")

        def dropped() -> bool:
            trio.consume("q", len(trio.produce("q", range(50))))
            return bool(trio.rows("audit", "status")[0]["archive_first"] > float(cursor))

        await_condition(dropped, 60, "the center drops events")
        trio.center.restart()  # It still had them in memory.
        [task] = trio.produce("q", ["x"])
        trio.queue("q")
        assert f"the events between {cursor} and ledger entry" in once(trio)
        expect("SELECT after_cursor FROM baton.gaps ORDER BY before_entry LIMIT 1", (cursor,))
        expect(f"SELECT state FROM baton.tasks WHERE task = {task}", ("ready",))


def agents_are_recorded() -> None:
    with fresh() as trio, AgentProcess(trio, "w1", "--slots", 2, "--label", "zone=eu", "--allow", "shell") as agent:
        trio.baton("produce", "-q", "default", "--type", "SHELL", "--wait", "60s", stdin="true\n")
        trio.baton("agent", "overload", "w1")
        once(trio)
        expect("SELECT agent, state, slots, labels FROM baton.agents", ("w1", "overloaded", 2, ["zone=eu"]))
        expect("SELECT consumer, cause FROM baton.attempts", ("w1", "ack"))
        trio.baton("agent", "recover", "w1")
        agent.terminate()
        with running(trio, "archive"):
            await_rows("SELECT state FROM baton.agents", ("down",))
        expect("SELECT cause FROM baton.agent_events WHERE cause <> 'draining' ORDER BY entry, n",
               ("up",), ("overloaded",), ("recovered",), ("down",))


def names_are_there_before_a_task_ends_and_after_it_is_forgotten() -> None:
    with fresh() as trio:
        lines = "".join(f'{{"payload": "", "name": "{number:0200}", "priority": {1 + number % 10}}}\n' for number in range(400))
        trio.baton("produce", "-q", "q", "--json-lines", stdin=lines)  # More than a page of the feed.
        rows = [(f"{number:0200}", 1 + number % 10) for number in range(400)]
        trio.consume("q", 200)
        once(trio)
        expect("SELECT name, priority FROM baton.tasks ORDER BY task", *rows)
        expect("SELECT state, count(*) FROM baton.tasks GROUP BY 1 ORDER BY 1", ("done", 200), ("ready", 200))
        SERVER.run("UPDATE baton.tasks SET name = NULL, priority = NULL WHERE state = 'ready'")  # As 0.2.0 left them.
        trio.baton("queue", "set", "q", "--keep", "all")
        trio.consume("q", 200)
        once(trio)
        expect("SELECT name, priority FROM baton.tasks ORDER BY task", *rows)


def an_older_center_gives_the_same_rows_but_for_early_names() -> None:
    with fresh() as trio, older_feed(trio.addresses()) as proxy:
        trio.baton("queue", "set", "short", "--keep", "none")
        trio.baton("produce", "-q", "q", "--name", "n", "--max-attempts", 1, stdin="0\n1\n2\n3\n")
        trio.consume("q", 2, "--exec", "read code; echo out; exit $code")
        trio.baton("task", "cancel", *trio.produce("other", "ab"), "--reason", "not needed", "--yes")
        work(trio, "short", 1)
        work(trio, "short", 1, "true")
        trio.baton("queue", "set", "all", "--keep", "all")
        work(trio, "all", 1, "true")
        everything = """SELECT task, state, t.cause, t.reason, a.cause AS ended, a.reason AS why, text, missing FROM baton.tasks t
                        LEFT JOIN baton.attempts a USING (task) LEFT JOIN baton.results USING (task) ORDER BY task"""
        once(trio)
        rows = SERVER.rows(everything)
        assert {row[3] for row in rows} == {None, "exit code 1", "not needed"} and "not_kept" in (row[-1] for row in rows), rows
        SERVER.run("SET client_min_messages = error; DROP SCHEMA baton CASCADE")
        trio.baton("archive", "--once", managers=proxy)
        expect(everything, *rows)
        expect("SELECT name FROM baton.tasks WHERE queue = 'q' ORDER BY task", ("n",), ("n",), (None,), (None,))
        expect("SELECT queue FROM baton.tasks WHERE priority = 5 AND queue IN ('short', 'all')", ("all",))


def published_tables_are_written_and_reach_a_subscriber() -> None:
    with fresh() as trio, contextlib.ExitStack() as undo:
        SERVER.run("SELECT FROM pg_create_logical_replication_slot('earlier', 'pgoutput')")
        SERVER.run("CREATE SCHEMA baton; CREATE PUBLICATION ours FOR TABLES IN SCHEMA baton")
        assert "--print-schema" in once(trio, code=1)
        SERVER.run("DROP PUBLICATION ours; DROP SCHEMA baton; CREATE PUBLICATION everything FOR ALL TABLES")
        undo.callback(SERVER.run, "DROP PUBLICATION everything")
        assert "--print-schema" in once(trio, code=1)
        SERVER.run(trio.baton("archive", "--print-schema"))
        once(trio)
        SERVER.run("SELECT FROM pg_drop_replication_slot('earlier')")
        SERVER.run("ALTER TABLE baton.feed REPLICA IDENTITY DEFAULT")  # As 0.2.0 made it.
        SERVER.run("CREATE USER guest PASSWORD 's3cret'; GRANT USAGE ON SCHEMA baton TO guest;"
                   "GRANT SELECT, INSERT, UPDATE ON ALL TABLES IN SCHEMA baton TO guest")
        as_guest = ("--postgres", SERVER.url("guest:s3cret"))
        SERVER.run("ALTER TABLE baton.results DROP result_cut, DROP writer_killed")
        assert "ALTER TABLE baton.feed REPLICA IDENTITY FULL" in once(trio, *as_guest, code=7)
        SERVER.run("ALTER PUBLICATION everything SET (publish = insert)")
        assert "ADD result_cut" in once(trio, *as_guest)
        SERVER.run("ALTER PUBLICATION everything SET (publish = 'insert, update, delete')")
        once(trio)

        copy = SERVER.url(database="copy")
        SERVER.run("CREATE DATABASE copy TEMPLATE postgres")
        SERVER.run("SELECT FROM pg_create_logical_replication_slot('follower', 'pgoutput')")
        SERVER.run(f"CREATE SUBSCRIPTION follower CONNECTION '{SERVER.url()}' PUBLICATION everything "
                   "WITH (create_slot = false, copy_data = false)", copy)
        undo.callback(SERVER.run, "DROP SUBSCRIPTION follower", copy)
        trio.produce("q", ["x"])
        once(trio, *as_guest)
        trio.consume("q", 1, "--exec", "cat")
        once(trio, *as_guest)
        everything = "SELECT * FROM baton.feed, baton.tasks JOIN baton.attempts USING (task) JOIN baton.results USING (task)"
        assert "done" in SERVER.run(everything)
        await_condition(lambda: SERVER.run(everything, copy) == SERVER.run(everything), 60, "the subscriber has the rows")


def a_pooled_session_is_left_as_it_was() -> None:
    settings = """SELECT name, setting FROM pg_settings WHERE source <> 'default'
                  UNION ALL SELECT 'lock', objid::text FROM pg_locks WHERE locktype = 'advisory'
                  UNION ALL SELECT 'prepared', name FROM pg_prepared_statements"""
    for mode in ("transaction", "statement"):
        with fresh() as trio, SERVER.pooler(mode) as url:
            before = SERVER.run(settings, url)
            work(trio, "q", 1)
            once(trio, "--postgres", url)
            expect("SELECT text FROM baton.results", ("0",))
            changed = set(SERVER.run(settings, url).splitlines()) - set(before.splitlines())
            assert not changed, changed


def a_write_has_a_timeout_in_the_server_and_its_notices_stay_text() -> None:
    with fresh() as trio:
        once(trio)
        SERVER.run("""CREATE FUNCTION baton.check() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
              RAISE NOTICE 'saw %', NEW.type; IF NEW.queue = 'slow' THEN PERFORM pg_sleep(600); END IF; RETURN NEW; END $$;
            CREATE TRIGGER checked BEFORE INSERT ON baton.tasks FOR EACH ROW EXECUTE FUNCTION baton.check()""")
        trio.baton("produce", "-q", "q", "--type", "a\x1bb", stdin="x\n")
        assert "saw a b" in once(trio)
        trio.produce("slow", ["x"])
        with running(trio, "archive", "--timeout", "1s"):
            await_note(trio, "still trying")
        await_rows("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'", (0,))


def mistakes_are_explained_without_the_password() -> None:
    with fresh() as trio:
        SERVER.run("CREATE USER ann PASSWORD 's3cret'")
        url = SERVER.url("ann:s3cret")
        assert "permission denied" in once(trio, "--postgres", url, code=7)
        once(trio)
        SERVER.run("GRANT USAGE ON SCHEMA baton TO ann; GRANT SELECT, INSERT, UPDATE ON ALL TABLES IN SCHEMA baton TO ann")
        once(trio, "-v", BATON_POSTGRES=f" {url}\r\n")
        once(trio, "--postgres", url + "&application_name=me@host")
        once(trio, "--postgres", f"postgresql:///postgres?host={SERVER.folder}&user=admin&application_name=me@host")
        assert "authentication failed" in once(trio, "--postgres", SERVER.url("ann:s3cret2"), code=5)
        assert "No such file" in once(trio, "--postgres", url + "/none", code=5)
        for wrong in (SERVER.url("ann:a@s3cret"), SERVER.url("ann:1/s3cret"), SERVER.url("ann:s3cret%"), url[1:],
                      SERVER.url("ann:1/s3cret?x"), SERVER.url("ann:a@s3cret?x"),
                      url.replace("@", ""), f"host={SERVER.folder};password=s3cret"):
            assert "malformed" in once(trio, "--postgres", wrong, code=2)
        once(trio, url, code=2)
        assert "did you mean '--postgres'" in once(trio, f"--postgress={url}", code=2)
        assert "BATON_POSTGRES" in once(trio, code=2, BATON_POSTGRES="")
        SERVER.run("CREATE DATABASE old ENCODING LATIN1 TEMPLATE template0")
        assert "UTF8 is needed" in once(trio, "--postgres", SERVER.url(database="old"), code=1)

        (trio.folder / "libpq.so.5").touch()
        assert "install the package libpq5" in once(trio, code=1, LD_LIBRARY_PATH=str(trio.folder))
        assert b"libpq" not in subprocess.check_output(["ldd", BIN / "baton"])
    with Cluster(managers=1) as other:
        assert "belongs to cluster" in once(other, code=4)
        other.managers[0].kill()
        assert "is the cluster running?" in once(other, "--timeout", "200ms", code=5)


if __name__ == "__main__":
    for variable in [name for name in os.environ if name.startswith("PG")]:
        del os.environ[variable]
    os.environ["BATON_POSTGRES"] = SERVER.url()
    with contextlib.closing(SERVER):
        SERVER.create()
        SERVER.start("--wal_level=logical")
        run_cases([a_redriven_task_keeps_its_attempts_and_the_manual_is_true, results_are_stored_byte_for_byte,
                   nothing_is_missed_or_doubled_whatever_is_killed, a_silent_connection_is_given_up,
                   a_result_that_is_gone_differs_from_none, dropped_events_are_recorded_as_a_gap, agents_are_recorded,
                   names_are_there_before_a_task_ends_and_after_it_is_forgotten,
                   an_older_center_gives_the_same_rows_but_for_early_names, published_tables_are_written_and_reach_a_subscriber,
                   a_pooled_session_is_left_as_it_was, a_write_has_a_timeout_in_the_server_and_its_notices_stay_text,
                   a_restore_is_a_gap_and_one_without_the_flag_is_noticed, a_restore_keeps_the_real_end_of_an_attempt,
                   timeouts_and_cut_results_are_recorded, users_are_recorded_also_in_tables_of_0_2_0,
                   suspended_and_replaced_tasks_are_no_failures, mistakes_are_explained_without_the_password])
