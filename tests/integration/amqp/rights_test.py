"""TLS, log-ins and rights at the AMQP door."""
from pathlib import Path

import pika
import pytest

from tests.harness.daemon import door_of
from tests.harness.security import context_of
from tests.integration.amqp import celery_cases
from tests.integration.amqp.doors import Inbox, await_events, channel_at, drain, publish, refused

pytestmark = pytest.mark.cluster(managers=1, tls=True, amqp=True, shared=True)


@pytest.fixture
def admin(cluster):
    with channel_at(log_in(cluster, pika.credentials.ExternalCredentials(), cluster.security.admin)) as channel:
        yield channel


def log_in(cluster, credentials: object, folder: Path | None = None) -> pika.ConnectionParameters:
    host, port = door_of(cluster.managers[0]).split(":")
    return pika.ConnectionParameters(host, int(port), credentials=credentials,
                                     ssl_options=pika.SSLOptions(context_of(folder or cluster.security.trust_only()), host))


def as_new_user(cluster, name: str, *allow: str) -> pika.ConnectionParameters:
    return log_in(cluster, pika.PlainCredentials(name, cluster.security.add_user(name, *allow)))


def test_only_a_user_with_its_own_secret_is_let_in(cluster):
    secret = cluster.security.add_user("ann", "look:*")
    for user, password in (("guest", "guest"), ("ann", "wrong"), ("admin", secret)):
        with pytest.raises(pika.exceptions.ProbableAuthenticationError) as caught:
            pika.BlockingConnection(log_in(cluster, pika.PlainCredentials(user, password)))
        assert "ACCESS_REFUSED" in repr(caught.value)


def test_each_method_needs_its_right(cluster, admin):
    user = as_new_user(cluster, "bob", "produce,consume,operate:own.*", "look:seen.*", "produce:seen.in")
    for name in ("seen.x", "seen.in", "other.x"):
        admin.exchange_declare(name, "fanout")
    for name in ("seen.q", "other.q"):
        admin.queue_declare(name)
    with channel_at(user) as channel:
        channel.queue_declare("own.q")
        channel.queue_declare("seen.q")
        channel.exchange_declare("seen.x", "fanout")
        channel.queue_declare("own.dying", arguments={"x-dead-letter-exchange": "seen.in"})
        channel.queue_purge("own.dying")
        channel.queue_delete("own.dying")
    for event in ("purged", "removed"):
        cluster.managers[0].await_said(f"queue {event} queue=own.dying by=bob")
    for mistake in (
            lambda c: publish(c, "other.q", "m"),
            lambda c: publish(c, "own.q", "m", headers={"CC": ["other.q"]}),
            lambda c: publish(c, "", "m", exchange="seen.x"),
            lambda c: c.basic_get("seen.q"),
            lambda c: Inbox(c, "seen.q"),
            lambda c: c.queue_declare("other.q", passive=True),
            lambda c: c.queue_declare("seen.new"),
            lambda c: c.queue_declare(""),
            lambda c: c.queue_purge("seen.q"),
            lambda c: c.queue_delete("seen.q"),
            lambda c: c.exchange_declare("seen.new"),
            lambda c: c.exchange_delete("seen.x"),
            lambda c: c.queue_bind("own.q", "seen.x"),
            lambda c: c.exchange_declare("own.x", arguments={"alternate-exchange": "other.x"}),
            lambda c: c.queue_declare("own.a", arguments={"x-dead-letter-exchange": "other.x"}),
            lambda c: c.queue_declare("own.b", arguments={"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "other.q"}),
            lambda c: c.queue_declare("own.c", arguments={"x-dead-letter-exchange": ""})):
        with channel_at(user) as channel, refused(403, "user 'bob' may not"):
            mistake(channel)


def test_only_producers_and_consumers_may_use_reply_queues(cluster, admin):
    replies = "amq.rabbitmq.reply-to"
    admin.queue_declare("calls")
    with (channel_at(as_new_user(cluster, "caller", "produce:calls")) as caller,
          channel_at(as_new_user(cluster, "server", "consume:calls")) as server):
        answers, calls = Inbox(caller, replies, auto_ack=True), Inbox(server, "calls", auto_ack=True)
        publish(caller, "calls", "question", reply_to=replies)
        calls.await_size(1)
        address = calls[0][1].reply_to
        for user in (as_new_user(cluster, "nobody"), as_new_user(cluster, "reader", "look:*")):
            for mistake in (lambda c: Inbox(c, replies, auto_ack=True), lambda c: publish(c, address, "m")):
                with channel_at(user) as channel, refused(403, "may not"):
                    mistake(channel)
        publish(server, address, "answer")
        assert answers.await_size(1) == ["answer"]


def test_adopting_a_queue_neither_locks_its_owner_out_nor_shows_its_tasks(cluster, admin):
    cluster.baton("queue", "set", "theirs", "--max-attempts", "3")
    with channel_at(as_new_user(cluster, "eve", "look:theirs")) as channel:
        channel.queue_declare("theirs", durable=False)
    fay = as_new_user(cluster, "fay", "operate:theirs*", "produce:tap")
    for name in ("theirs", "theirs.soon"):  # The second is not there, as after a deletion.
        with channel_at(fay) as channel, refused(403, "elsewhere"):
            channel.queue_declare(name, arguments={"x-dead-letter-exchange": "tap"})
    admin.queue_declare("theirs", durable=True)


def test_the_right_on_an_exchange_reaches_its_queues_and_the_history_names_the_user(cluster, admin):
    admin.exchange_declare("news", "fanout")
    admin.queue_declare("hidden")
    admin.queue_bind("hidden", "news")
    with channel_at(as_new_user(cluster, "cleo", "produce,consume:news", "consume,operate:amq.gen-*")) as channel:
        channel.queue_bind(mine := channel.queue_declare("", exclusive=True).method.queue, "news")
        publish(channel, "", "m", exchange="news", user_id="cleo")
        assert drain(channel, mine) == ["m"]
    task = admin.basic_get("hidden")[1].headers["x-baton-task"]
    assert cluster.rows("task", "history", task)[0]["user"] == "cleo"


@pytest.mark.slow
def test_a_connection_ends_with_its_users_right(cluster, admin):
    admin.queue_declare("work")
    with channel_at(as_new_user(cluster, "dan", "consume:work")) as channel:
        publish(admin, "work", "m")
        Inbox(channel, "work").await_size(1)
        cluster.baton("user", "set", "dan", "--allow", "look:work")
        with refused(320, "rights"):
            await_events(channel, lambda: False, "the connection is closed")
    Inbox(admin, "work").await_size(1)


@pytest.mark.slow
def test_celery_works_with_tls_and_the_rights_on_its_own_host(cluster, monkeypatch):
    secret = cluster.security.add_user("shop", "produce,consume,operate:shop/*")
    monkeypatch.setenv("BROKER_CA", str(cluster.security.trust_only() / "ca.crt"))
    with celery_cases.Worker(cluster.folder, f"amqps://shop:{secret}@{door_of(cluster.managers[0])}/shop") as worker:
        for case in celery_cases.CASES:
            case(worker.project)
