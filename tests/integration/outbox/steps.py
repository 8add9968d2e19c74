"""The steps that the tests of the outbox share."""
import contextlib
import subprocess

from tests.harness.waiting import await_condition
from tests.integration.postgres.outbox_relay import running
from tests.integration.postgres.postgres_server import PROGRAMS

PATIENCE = 120


def relay(cluster, server, url="", lease="5m"):
    return running(cluster.command("outbox", "run", "--postgres", url or server.url(), "--timeout", lease))


def end_lease(server):
    """Spares a case the wait for the lease of a relay that it has killed."""
    server.run("DELETE FROM baton.outbox_lease")


def numbers(queue, first, last, options="type => NULL"):
    return f"SELECT count(baton.enqueue('{queue}', n::text, {options})) FROM generate_series({first}, {last}) n;"


def await_true(server, condition):
    await_condition(lambda: server.run(f"SELECT {condition}") == "t\n", PATIENCE, condition)


def await_left(server, count=0):
    await_true(server, f"count(*) = {count} FROM baton.outbox")


def consume(cluster, queue, count):
    return [int(task["payload"]) for task in cluster.consume(queue, count)]


def check_relayed(cluster, server, queue, count):
    await_left(server)
    assert cluster.queue(queue)["created"] == count


def error_of(server, sql, url=""):
    done = subprocess.run([PROGRAMS / "psql", "-Xqc", sql, url or server.url()], capture_output=True, text=True, timeout=PATIENCE)
    assert done.returncode, sql
    return done.stderr


@contextlib.contextmanager
def uncommitted(server, sql, url=""):
    """Runs `sql` now, and commits it at the end of the block."""
    with subprocess.Popen([PROGRAMS / "psql", "-XqAt", "-v", "ON_ERROR_STOP=1", url or server.url()],
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as session:
        print("BEGIN;", sql, file=session.stdin, flush=True)
        assert session.stdout.readline()
        yield session
        session.communicate("COMMIT;", PATIENCE)


def new_database(server, name, clauses=""):
    """Returns the URL of a new, empty database."""
    server.run(f"CREATE DATABASE {name} TEMPLATE template0 {clauses}")
    return server.url(database=name) + "&client_encoding=UTF8"


def await_empty(server, url):
    await_condition(lambda: server.run("SELECT count(*) FROM baton.outbox", url) == "0\n", PATIENCE, "the outbox is empty")
