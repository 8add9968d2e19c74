#!/usr/bin/python3
"""`baton exchange` shows what AMQP clients have bound. tests/integration/http/exchange_cases.py has the same for REST."""
import json
import re

import pika

from tests.harness.cluster import Cluster
from tests.harness.security import context_of
from tests.harness.waiting import await_condition
from tests.integration.cases import run_cases

HOSTILE = "\x1b[2J\r\n\u202e\x9b"


def show(name: str) -> dict:
    return CLUSTER.rows("exchange", "show", name)[0]


def ways(exchange: dict) -> list[tuple]:
    return [(one["kind"], one["destination"], one["key"], one["messages"]) for one in exchange["bindings"]]


def bind(exchange: str, queue: str, key: str | bytes, arguments: dict | None = None) -> None:
    CHANNEL.queue_declare(queue, durable=True)
    CHANNEL.queue_bind(queue, exchange, key, arguments)


def each_way_has_its_count() -> None:
    CHANNEL.exchange_declare("shop", "topic", durable=True)
    CHANNEL.exchange_declare("shop all", "fanout", internal=True)
    CHANNEL.exchange_bind("shop all", "shop", "#")
    bind("shop", "paid", "*.paid")
    for key in ("eu.paid", "us.paid", "eu.sent"):
        CHANNEL.basic_publish("shop", key, b"x")
    wanted = [("queue", "paid", "*.paid", 2), ("exchange", "shop+20all", "#", 3)]
    await_condition(lambda: ways(show("shop")) == wanted, 60, "the counts have reached the ledger")
    assert [(row["name"], row["type"], row["durable"], row["internal"], row["messages"]) for row in CLUSTER.rows("exchange", "ls")] == [
        ("shop", "topic", True, False, 5), ("shop+20all", "fanout", False, True, 0)]
    assert re.search(r"^paid +queue +\*\.paid +- +2$", CLUSTER.baton("exchange", "show", "shop"), re.M)
    CHANNEL.queue_delete("paid")
    CHANNEL.queue_declare("paid", durable=True)
    assert ways(show("shop")) == wanted[1:]
    CLUSTER.baton("exchange", "show", "sho", code=3)


def an_operator_removes_bindings_and_exchanges() -> None:
    CHANNEL.exchange_declare("junk", "direct")
    for number in range(70):
        bind("junk", "many", str(number))
    for key in ("gone", "kept"):
        bind("junk", "few", key)
    CLUSTER.baton("exchange", "remove", "junk", code=2)
    CLUSTER.security.add_user("tenant", "operate:junk")
    CLUSTER.security.run_as("tenant", "exchange", "unbind", "junk", "--yes", code=3)
    assert CLUSTER.rows("exchange", "unbind", "junk", "few", "--key", "gone", "--yes") == [{"exchange": "junk", "bindings_removed": 1}]
    assert CLUSTER.rows("exchange", "unbind", "junk", "many", "--yes")[0]["bindings_removed"] == 70
    CLUSTER.baton("exchange", "unbind", "junk", "many", "--yes", code=3)
    assert ways(show("junk")) == [("queue", "few", "kept", 0)]
    assert CLUSTER.rows("exchange", "remove", "junk", "--yes")[0]["bindings_removed"] == 1
    CLUSTER.baton("exchange", "show", "junk", code=3)
    CLUSTER.baton("exchange", "remove", "amq.topic", "--yes", code=2)
    CHANNEL.exchange_declare("junk", "fanout", auto_delete=True)
    bind("junk", "few", "")
    CLUSTER.baton("exchange", "unbind", "junk", "--yes")
    CLUSTER.baton("exchange", "show", "junk", code=3)


def removing_a_queue_removes_its_declaration() -> None:
    CHANNEL.exchange_declare("left", "fanout")
    for queue, flags in (("left.durable", {"durable": True}), ("left.owned", {"exclusive": True}), ("left.unused", {"auto_delete": True})):
        CHANNEL.queue_declare(queue, **flags)
        CHANNEL.queue_bind(queue, "left", "")
    _, owned, unused = (one["pool_queue"] for one in show("left")["bindings"])
    for queue, code in (("left.durable", 0), (owned, 4), (unused, 0), ("left.unused", 3)):
        CLUSTER.baton("queue", "remove", queue, "--yes", code=code)
    await_condition(lambda: ways(show("left")) == [("queue", "left.owned", "", 0)], 60, "their bindings are gone")
    CHANNEL.queue_declare("left.durable", durable=True, arguments={"x-max-length": 1})  # It would differ from the first.


def task_show_has_the_headers_of_a_message() -> None:
    CHANNEL.queue_declare("headed", durable=True)
    CHANNEL.basic_publish("", "headed", b"x", pika.BasicProperties(headers={"trace": HOSTILE}))
    task, = CLUSTER.rows("task", "ls", "-q", "headed")
    assert CLUSTER.rows("task", "show", task["id"])[0]["amqp"]["headers"] == {"trace": HOSTILE}
    table = CLUSTER.baton("task", "show", task["id"])
    assert "trace" in table and not set(table) & set("\x1b\r\u202e\x9b"), table


def a_built_in_exchange_is_listed_once_it_has_a_binding() -> None:
    assert show("amq.match")["bindings"] == []
    queue = CHANNEL.queue_declare("", exclusive=True).method.queue
    CHANNEL.queue_bind(queue, "amq.match", "", {"x-match": "any", "size": 3})
    listed, = (row for row in CLUSTER.rows("exchange", "ls") if row["name"].startswith("amq."))
    binding, = listed["bindings"]
    assert (listed["type"], binding["arguments"], binding["pool_queue"]) == ("headers", {"x-match": "any", "size": 3}, "amq+adhoc.1")


def pages_are_joined() -> None:
    CHANNEL.exchange_declare("many")
    CHANNEL.queue_declare("many", durable=True)
    keys = [f"{number:02}" for number in range(70)]
    for key in keys:
        CHANNEL.queue_bind("many", "many", key)
    listed, = (row for row in CLUSTER.rows("exchange", "ls") if row["name"] == "many")
    assert [[one["key"] for one in exchange["bindings"]] for exchange in (listed, show("many"))] == [keys, keys]


def keys_and_arguments_stay_text() -> None:
    CHANNEL.exchange_declare("odd", arguments={"alternate-exchange": HOSTILE})
    bind("odd", "odd.a", HOSTILE, {HOSTILE: HOSTILE})
    bind("odd", "odd.b", b"\xff")
    table, text = (CLUSTER.baton("exchange", "show", "odd", "-o", form) for form in ("table", "json"))
    assert not set(HOSTILE) - set("[2J\n") & set(table + text), (table, text)
    first, second = json.loads(text)["bindings"]
    assert (first["key"], first["arguments"], second["key_base64"]) == (HOSTILE, {HOSTILE: HOSTILE}, "/w==")


def a_user_sees_only_the_ends_that_it_may_look_at() -> None:
    CLUSTER.security.add_user("eye", "look:own.*")
    for exchange in ("own.x", "other.x"):
        CHANNEL.exchange_declare(exchange, arguments={"alternate-exchange": "other.rest"})
        for queue in ("own.q", "other.q"):
            bind(exchange, queue, "k")
    seen, = json.loads(CLUSTER.security.run_as("eye", "exchange", "ls", "-o", "json"))
    assert (seen["name"], seen["alternate"], ways(seen)) == ("own.x", None, [("queue", "own.q", "k", 0)])
    CLUSTER.security.run_as("eye", "exchange", "show", "other.x", code=3)


with Cluster(managers=1, tls=True, manager_arguments=["--amqp", "127.0.0.1:0"]) as CLUSTER:
    LOG_IN = pika.PlainCredentials("root", CLUSTER.security.add_user("root", "admin"))
    HOST, PORT = re.findall(r'\bamqp address="?([\d.]+):(\d+)', CLUSTER.managers[0].said())[-1]
    TLS = pika.SSLOptions(context_of(CLUSTER.security.trust_only()), HOST)
    WHERE = pika.ConnectionParameters(HOST, int(PORT), credentials=LOG_IN, ssl_options=TLS, heartbeat=0)
    with pika.BlockingConnection(WHERE) as connection:
        CHANNEL = connection.channel()
        CHANNEL.confirm_delivery()
        run_cases([each_way_has_its_count, a_built_in_exchange_is_listed_once_it_has_a_binding, pages_are_joined,
                   keys_and_arguments_stay_text, a_user_sees_only_the_ends_that_it_may_look_at, an_operator_removes_bindings_and_exchanges,
                   removing_a_queue_removes_its_declaration, task_show_has_the_headers_of_a_message])
