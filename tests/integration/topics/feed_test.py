"""The tasks of a subscription in `task explain`, the event feed and the PostgreSQL archive."""
from contextlib import closing

import pytest

from tests.harness.topics import column
from tests.integration.postgres.postgres_server import PostgresServer


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_tasks_of_events_are_explained_told_and_archived_like_others(cluster):
    with closing(PostgresServer()) as server:
        cluster.topics.run("create t --compact")
        cluster.topics.run("subscribe t -q q --match user.*")
        cluster.topics.publish("t --entity ann", [{"subject": "user.new", "payload": "Ann"}, {"subject": "other", "payload": "unheard"},
                                           {"subject": "user.gone", "deleted": True}])
        cluster.topics.await_subscription("t", "q", lag=0, unfinished=2)
        value, tombstone = column(cluster.rows("task", "ls", "-q", "q"), "id")
        assert column([cluster.rows("task", "explain", task)[0] for task in (value, tombstone)], "because", "other") == [
            ("no_consumer", None), ("order_key", value)]
        cluster.consume("q", 1, "--exec", "cat")
        cluster.topics.run("seek t -q q --to 3 --purge")
        again, = column(cluster.consume("q", 1), "id")
        cluster.topics.await_subscription("t", "q", lag=0, unfinished=0)

        stories: dict[tuple[str, str], list[str]] = {}
        for event in cluster.rows("events", "-q", "q"):
            stories.setdefault((event["task"], event["type"]), []).append(event["cause"])
        assert stories == {(value, "user.new"): ["created", "granted", "ack"], (tombstone, "user.gone"): ["created", "unblocked", "purged"],
                         (again, "user.gone"): ["created", "granted", "ack"]}

        server.create()
        server.start()
        cluster.baton("archive", "--once", "--postgres", server.url())
        assert server.rows("SELECT task::text, queue, type, name, state, text FROM baton.tasks LEFT JOIN baton.results USING (task) "
                           "WHERE created_at <= ended_at ORDER BY created_at, task") == [
            (value, "q", "user.new", "t@1", "done", "Ann"), (tombstone, "q", "user.gone", "t@3 deleted", "cancelled", None),
            (again, "q", "user.gone", "t@3 deleted", "done", None)]
