#!/usr/bin/python3
"""The tasks of a subscription in `task explain`, the event feed and the PostgreSQL archive."""
import sys
from contextlib import closing

from topics import Topics, column
from centers import INTEGRATION, run
from operator_tools import expect

sys.path.append(str(INTEGRATION / "postgres"))
from postgres_server import PostgresServer


def tasks_of_events_are_explained_told_and_archived_like_others() -> None:
    with Topics() as cluster, closing(PostgresServer()) as server:
        cluster.topic("create t --compact")
        cluster.topic("subscribe t -q q --match user.*")
        cluster.publish("t --entity ann", [{"subject": "user.new", "payload": "Ann"}, {"subject": "other", "payload": "unheard"},
                                           {"subject": "user.gone", "deleted": True}])
        cluster.await_subscription("t", "q", lag=0, unfinished=2)
        value, tombstone = column(cluster.rows("task", "ls", "-q", "q"), "id")
        expect(column([cluster.rows("task", "explain", task)[0] for task in (value, tombstone)], "because", "other"),
               [("no_consumer", None), ("order_key", value)])
        cluster.consume("q", 1, "--exec", "cat")
        cluster.topic("seek t -q q --to 3 --purge")
        again, = column(cluster.consume("q", 1), "id")
        cluster.await_subscription("t", "q", lag=0, unfinished=0)

        stories: dict[tuple[str, str], list[str]] = {}
        for event in cluster.rows("events", "-q", "q"):
            stories.setdefault((event["task"], event["type"]), []).append(event["cause"])
        expect(stories, {(value, "user.new"): ["created", "granted", "ack"], (tombstone, "user.gone"): ["created", "unblocked", "purged"],
                         (again, "user.gone"): ["created", "granted", "ack"]})

        server.create()
        server.start()
        cluster.baton("archive", "--once", "--postgres", server.url())
        expect(server.rows("SELECT task::text, queue, type, name, state, text FROM baton.tasks LEFT JOIN baton.results USING (task) "
                           "WHERE created_at <= ended_at ORDER BY created_at, task"),
               [(value, "q", "user.new", "t@1", "done", "Ann"), (tombstone, "q", "user.gone", "t@3 deleted", "cancelled", None),
                (again, "q", "user.gone", "t@3 deleted", "done", None)])


run([], slow=[tasks_of_events_are_explained_told_and_archived_like_others])
