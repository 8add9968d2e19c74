"""The case of api_test.py for what AMQP clients make. It runs it, because it checks that all of openapi.json is exercised."""
import base64
import re
from decimal import Decimal

import pika
import pytest

from tests.harness.waiting import await_condition
from tests.integration.http.checked_api import Api, assert_has_fields


@pytest.mark.cluster(managers=1, http=True, manager_arguments=["--amqp", "127.0.0.1:0"])
def test_exchanges_and_the_headers_of_messages_are_shown(cluster):
    manager, = cluster.managers
    api = Api(manager.http)
    assert_has_fields(api(f"GET /tasks/{cluster.produce('plain', ['x'])[0]}/headers"), {"headersBase64": "", "amqp": None})
    assert cluster.rows("exchange", "ls") == []
    address = await_condition(lambda: re.search(r'\bamqp address="?([^\s"]+)', manager.said()), 60, "the door is open")[1]
    with pika.BlockingConnection(pika.URLParameters(f"amqp://{address}")) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.exchange_declare("eu/shop", "direct", durable=True, arguments={"alternate-exchange": "amq.fanout"})
        channel.queue_declare("paid", durable=True)
        channel.queue_bind("paid", "eu/shop", "paid", {"n": 1})
        channel.queue_bind(channel.queue_declare("", exclusive=True).method.queue, "eu/shop", b"\xff")
        table = {"text": 'a"\\\n\u202e', "bytes": b"\xff", "big": -2**60, "price": Decimal("1.25"), "list": [True, None, {"a": []}]}
        channel.basic_publish("eu/shop", "paid", b"body", pika.BasicProperties("text/plain", headers=table, delivery_mode=2))

        await_condition(lambda: api("GET /exchanges/eu%2Fshop")["bindings"][1]["messages"], 60, "the message is counted")
        shown, = api("GET /exchanges")["exchanges"]
        assert_has_fields(shown, {"name": "eu/shop", "type": "direct", "durable": True, "autoDelete": False, "alternate": "amq.fanout"})
        temporary, paid = shown["bindings"]
        assert_has_fields(temporary, {"keyBase64": "/w==", "poolQueue": "amq+adhoc.1", "arguments": {}, "messages": 0})
        assert_has_fields(paid, {"destination": "paid", "kind": "queue", "key": "paid", "arguments": {"n": 1}, "messages": 1})
        api("GET /exchanges/a%20b", status=400)

        channel.queue_declare("by-rest", durable=True)
        api.make("by-rest", headers={"traceparent": "00-1"})
        assert_has_fields(next(channel.consume("by-rest", auto_ack=True, inactivity_timeout=60))[1].headers, {"traceparent": "00-1"})

    task, = await_condition(lambda: api("GET /tasks?queue=paid")["tasks"], 60, "the ledger has the task")
    headers = api(f"GET /tasks/{task['taskId']}/headers")
    assert base64.b64decode(headers["headersBase64"]).startswith(b"AMQP")
    assert_has_fields(headers["amqp"],
                      {"exchange": "eu/shop", "routingKey": "paid", "properties": {"contentType": "text/plain", "deliveryMode": 2},
                       "headers": table | {"bytes": {"base64": "/w=="}, "price": 1.25}})
    assert_has_fields(api.claim("paid"), {"headers": {"text": table["text"]}})
