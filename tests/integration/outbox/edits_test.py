"""Somebody changes or empties the outbox while a relay works. Each case has a database of its own."""
import contextlib

import pytest

from tests.harness.old_programs import programs_of
from tests.harness.paths import BIN
from tests.harness.waiting import await_condition
from tests.integration.outbox.steps import PATIENCE, await_empty, consume, error_of, new_database, numbers, running
from tests.integration.postgres.outbox_relay import database, init
from tests.integration.postgres.postgres_server import without_libpq_settings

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


def test_an_update_of_a_waiting_row_is_refused(cluster, server):
    with stuck_batch(cluster, server, "edited") as url:
        for change in ("queue = 'other'", "payload = '7'", "key = key || 'x'", """options = '{"priority": 1}'""", "id = DEFAULT"):
            assert "Stop the relays" in error_of(server, f"UPDATE baton.outbox SET {change}", url)
    assert consume(cluster, "edited", 3) == [1, 2, 3]
