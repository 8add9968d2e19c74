"""The recorded cluster with three centers, three copies, topics, users and AMQP: how it is filled, opened and questioned.

Certificates would expire, so they are not recorded. Each run makes new ones.
"""
import json
import tarfile
from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager

import pika
from pika.adapters.blocking_connection import BlockingChannel

from tests.harness.cluster import Cluster
from tests.harness.daemon import door_of
from tests.harness.security import context_of
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.amqp.doors import channel_at, publish
from tests.integration.releases.directories import DIRECTORIES, SNAPSHOTS, Told, check_queues_and_events, check_same, check_tasks

PROPERTIES = {"content_type": "text/plain", "correlation_id": "4711", "delivery_mode": 2, "headers": {"size": "large", "tags": ["a", 1]}}
# Commands whose rows stay the same when the cluster restarts, apart from the keys in CHANGING.
QUESTIONS = ("topic ls", "topic read orders", "topic read prices", "topic get prices tea", "user ls", "secret ls", "exchange ls")
CHANGING = ("leader", "bytes")


def three_machines(center_arguments: Sequence[str] = SNAPSHOTS, start: bool = True) -> Cluster:
    return Cluster(centers=3, copies=3, tls=True, amqp=True, center_arguments=center_arguments, start=start)


@contextmanager
def opened_machines(version: str) -> Iterator[tuple[Cluster, Told]]:
    """Today's daemons on a copy of a release's directories, and what that release last reported."""
    recording = DIRECTORIES / f"{version}-three-machines"
    told = json.loads((recording / "told.json").read_text())
    with three_machines(start=False) as cluster:
        with tarfile.open(recording / "directories.tar.xz") as tar:
            tar.extractall(cluster.folder)
        for user, secret in told["secrets"]:
            cluster.security.secret_file(user).write_text(secret)
        cluster.tell_managers(*(center.address for center in cluster.centers))
        cluster.start()
        yield cluster, told


def amqp_channel(cluster: Cluster) -> AbstractContextManager[BlockingChannel]:
    host, port = door_of(cluster.door()).split(":")
    credentials = pika.PlainCredentials("rabbit", cluster.security.secret_file("rabbit").read_text().strip())
    return channel_at(pika.ConnectionParameters(host, int(port), credentials=credentials,
                                                ssl_options=pika.SSLOptions(context_of(cluster.security.trust_only()), host)))


def add_users(cluster: Cluster) -> list[tuple[str, str]]:
    """Returns each user's secret, also that of a user who was removed."""
    rights = {"shop": "produce,look:mail", "rabbit": "admin", "former": "admin"}
    secrets = [(user, cluster.security.add_user(user, allow)) for user, allow in rights.items()]
    cluster.baton("user", "remove", "former")
    cluster.security.run_as("shop", "produce", "-q", "mail", stdin="from the shop")
    return secrets


def add_topics(cluster: Cluster) -> None:
    """A topic with a subscription, and an entity topic with a replaced value and a deleted one."""
    for command in ("create orders --keep-bytes 1GiB", "subscribe orders -q billing --match *.paid", "create prices --compact"):
        cluster.baton("topic", *command.split())
    for entity, price in (("tea", "3"), ("milk", "1"), ("tea", "4")):
        cluster.baton("topic", "publish", "prices", "--entity", entity, stdin=price)
    cluster.baton("topic", "delete", "prices", "milk")
    cluster.baton("topic", "publish", "prices", "--entity", "milk", "--if-offset", 0, stdin="2")


def add_exchanges(cluster: Cluster) -> None:
    """A topic exchange that passes all messages on to a headers exchange."""
    with amqp_channel(cluster) as channel:
        channel.exchange_declare("sales", "topic", durable=True, arguments={"alternate-exchange": "amq.fanout"})
        channel.exchange_declare("sizes", "headers", durable=True, internal=True)
        channel.exchange_bind("sizes", "sales", "#")
        for queue in ("paid", "large"):
            channel.queue_declare(queue, durable=True)
        channel.queue_bind("paid", "sales", "*.paid")
        channel.queue_bind("large", "sizes", "", {"x-match": "all", "size": "large"})


def send(cluster: Cluster, text: str) -> None:
    """Sends the text once to each of the queues billing, paid and large, beside an event and a message that reach no queue."""
    for subject in ("eu.sent", "eu.paid"):
        cluster.baton("topic", "publish", "orders", "--subject", subject, stdin=text)
    with amqp_channel(cluster) as channel:
        publish(channel, "eu.sent", text, exchange="sales")
        publish(channel, "eu.paid", text, exchange="sales", **PROPERTIES)


def await_sent(cluster: Cluster, count: int) -> None:
    """Waits until the ledger has the tasks and the bindings' counts of `count` calls of send()."""
    for queue in ("billing", "paid", "large"):
        cluster.await_known(queue, count)
    await_condition(lambda: [binding["messages"] for row in cluster.rows("exchange", "ls") for binding in row["bindings"]
                             if binding["kind"] == "queue"] == [count, count], PATIENCE, "the messages are counted")


def answers(cluster: Cluster) -> Told:
    return {question: [{key: value for key, value in row.items() if key not in CHANGING} for row in cluster.rows(*question.split())]
            for question in QUESTIONS}


def check_recorded_state(cluster: Cluster, told: Told, topic_state: str = "ok") -> None:
    """m3 was down during the recording, so the health of the topics is compared with what it must be now."""
    health = {"state": topic_state} | ({"problems": []} if topic_state == "ok" else {})
    told = told | {"topic ls": [row | health for row in told["topic ls"]]}
    check_tasks(cluster, told["tasks"])
    check_queues_and_events(cluster, told)
    for question, rows in answers(cluster).items():
        assert len(rows) == len(told[question]), f"{question}: {rows} instead of {told[question]}"
        check_same(told[question], rows, question)
    cluster.security.run_as("shop", "queue", "show", "mail")
    cluster.security.run_as("shop", "produce", "-q", "billing", stdin="x", code=7)
    cluster.security.run_as("former", "whoami", code=7)
