"""`baton exchange` shows what AMQP clients have bound. tests/integration/http/exchange_cases.py has the same for REST."""
import json
import re

import pika
import pytest

from tests.harness.daemon import door_of
from tests.harness.security import context_of
from tests.harness.waiting import await_condition
from tests.integration.amqp.doors import channel_at

HOSTILE = "\x1b[2J\r\n\u202e\x9b"
pytestmark = pytest.mark.cluster(managers=1, tls=True, amqp=True, shared=True)


@pytest.fixture(scope="module")
def channel(shared_cluster):
    host, port = door_of(shared_cluster.managers[0]).split(":")
    root = pika.PlainCredentials("root", shared_cluster.security.add_user("root", "admin"))
    tls = pika.SSLOptions(context_of(shared_cluster.security.trust_only()), host)
    with channel_at(pika.ConnectionParameters(host, int(port), credentials=root, ssl_options=tls, heartbeat=0)) as opened:
        yield opened


def show(cluster, name: str) -> dict:
    return cluster.rows("exchange", "show", name)[0]


def ways(exchange: dict) -> list[tuple]:
    return [(one["kind"], one["destination"], one["key"], one["messages"]) for one in exchange["bindings"]]


def bind(channel, exchange: str, queue: str, key: str | bytes, arguments: dict | None = None) -> None:
    channel.queue_declare(queue, durable=True)
    channel.queue_bind(queue, exchange, key, arguments)


def test_each_way_has_its_count(cluster, channel):
    channel.exchange_declare("shop", "topic", durable=True)
    channel.exchange_declare("shop all", "fanout", internal=True)
    channel.exchange_bind("shop all", "shop", "#")
    bind(channel, "shop", "paid", "*.paid")
    for key in ("eu.paid", "us.paid", "eu.sent"):
        channel.basic_publish("shop", key, b"x")
    wanted = [("queue", "paid", "*.paid", 2), ("exchange", "shop+20all", "#", 3)]
    await_condition(lambda: ways(show(cluster, "shop")) == wanted, 60, "the counts have reached the ledger")
    assert [(row["name"], row["type"], row["durable"], row["internal"], row["messages"]) for row in cluster.rows("exchange", "ls")] == [
        ("shop", "topic", True, False, 5), ("shop+20all", "fanout", False, True, 0)]
    assert re.search(r"^paid +queue +\*\.paid +- +2$", cluster.baton("exchange", "show", "shop"), re.M)
    channel.queue_delete("paid")
    channel.queue_declare("paid", durable=True)
    assert ways(show(cluster, "shop")) == wanted[1:]
    cluster.baton("exchange", "show", "sho", code=3)


def test_a_built_in_exchange_is_listed_once_it_has_a_binding(cluster, channel):
    assert show(cluster, "amq.match")["bindings"] == []
    queue = channel.queue_declare("", exclusive=True).method.queue
    channel.queue_bind(queue, "amq.match", "", {"x-match": "any", "size": 3})
    listed, = (row for row in cluster.rows("exchange", "ls") if row["name"].startswith("amq."))
    binding, = listed["bindings"]
    assert (listed["type"], binding["arguments"], binding["pool_queue"]) == ("headers", {"x-match": "any", "size": 3}, "amq+adhoc.1")


def test_pages_are_joined(cluster, channel):
    channel.exchange_declare("many")
    channel.queue_declare("many", durable=True)
    keys = [f"{number:02}" for number in range(70)]
    for key in keys:
        channel.queue_bind("many", "many", key)
    listed, = (row for row in cluster.rows("exchange", "ls") if row["name"] == "many")
    # It would differ from the first.
    assert [[one["key"] for one in exchange["bindings"]] for exchange in (listed, show(cluster, "many"))] == [keys, keys]


def test_keys_and_arguments_stay_text(cluster, channel):
    channel.exchange_declare("odd", arguments={"alternate-exchange": HOSTILE})
    bind(channel, "odd", "odd.a", HOSTILE, {HOSTILE: HOSTILE})
    bind(channel, "odd", "odd.b", b"\xff")
    table, text = (cluster.baton("exchange", "show", "odd", "-o", form) for form in ("table", "json"))
    assert not set(HOSTILE) - set("[2J\n") & set(table + text), (table, text)
    first, second = json.loads(text)["bindings"]
    assert (first["key"], first["arguments"], second["key_base64"]) == (HOSTILE, {HOSTILE: HOSTILE}, "/w==")


def test_a_user_sees_only_the_ends_that_it_may_look_at(cluster, channel):
    cluster.security.add_user("eye", "look:own.*")
    for exchange in ("own.x", "other.x"):
        channel.exchange_declare(exchange, arguments={"alternate-exchange": "other.rest"})
        for queue in ("own.q", "other.q"):
            bind(channel, exchange, queue, "k")
    seen, = json.loads(cluster.security.run_as("eye", "exchange", "ls", "-o", "json"))
    assert (seen["name"], seen["alternate"], ways(seen)) == ("own.x", None, [("queue", "own.q", "k", 0)])
    cluster.security.run_as("eye", "exchange", "show", "other.x", code=3)


def test_an_operator_removes_bindings_and_exchanges(cluster, channel):
    channel.exchange_declare("junk", "direct")
    for number in range(70):
        bind(channel, "junk", "many", str(number))
    for key in ("gone", "kept"):
        bind(channel, "junk", "few", key)
    cluster.baton("exchange", "remove", "junk", code=2)
    cluster.security.add_user("tenant", "operate:junk")
    cluster.security.run_as("tenant", "exchange", "unbind", "junk", "--yes", code=3)
    assert cluster.rows("exchange", "unbind", "junk", "few", "--key", "gone", "--yes") == [{"exchange": "junk", "bindings_removed": 1}]
    assert cluster.rows("exchange", "unbind", "junk", "many", "--yes")[0]["bindings_removed"] == 70
    cluster.baton("exchange", "unbind", "junk", "many", "--yes", code=3)
    assert ways(show(cluster, "junk")) == [("queue", "few", "kept", 0)]
    assert cluster.rows("exchange", "remove", "junk", "--yes")[0]["bindings_removed"] == 1
    cluster.baton("exchange", "show", "junk", code=3)
    cluster.baton("exchange", "remove", "amq.topic", "--yes", code=2)
    channel.exchange_declare("junk", "fanout", auto_delete=True)
    bind(channel, "junk", "few", "")
    cluster.baton("exchange", "unbind", "junk", "--yes")
    cluster.baton("exchange", "show", "junk", code=3)


def test_removing_a_queue_removes_its_declaration(cluster, channel):
    channel.exchange_declare("left", "fanout")
    for queue, flags in (("left.durable", {"durable": True}), ("left.owned", {"exclusive": True}), ("left.unused", {"auto_delete": True})):
        channel.queue_declare(queue, **flags)
        channel.queue_bind(queue, "left", "")
    _, owned, unused = (one["pool_queue"] for one in show(cluster, "left")["bindings"])
    for queue, code in (("left.durable", 0), (owned, 4), (unused, 0), ("left.unused", 3)):
        cluster.baton("queue", "remove", queue, "--yes", code=code)
    await_condition(lambda: ways(show(cluster, "left")) == [("queue", "left.owned", "", 0)], 60, "their bindings are gone")
    channel.queue_declare("left.durable", durable=True, arguments={"x-max-length": 1})


def test_task_show_has_the_headers_of_a_message(cluster, channel):
    channel.queue_declare("headed", durable=True)
    channel.basic_publish("", "headed", b"x", pika.BasicProperties(headers={"trace": HOSTILE}))
    task, = cluster.rows("task", "ls", "-q", "headed")
    assert cluster.rows("task", "show", task["id"])[0]["amqp"]["headers"] == {"trace": HOSTILE}
    table = cluster.baton("task", "show", task["id"])
    assert "trace" in table and not set(table) & set("\x1b\r\u202e\x9b"), table
