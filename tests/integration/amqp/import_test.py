"""`baton exchange import` takes over RabbitMQ's definitions."""
import json
import subprocess

import pytest

from tests.harness.daemon import door_of
from tests.integration.amqp.doors import Inbox, await_count, channel_at, declare, drain, exists, publish, refused
from tests.integration.amqp.rabbitmq import rabbitmq, url_of

pytestmark = pytest.mark.cluster(managers=1, amqp=True, shared=True)


def binding(source: str, destination: str, key: str = "", **more: object) -> dict:
    return {"source": source, "destination": destination, "destination_type": "queue", "routing_key": key, **more}


def definitions(max_length: int = 2) -> dict:
    return {"users": [{"name": "guest"}],
            "exchanges": [{"name": "orders", "type": "topic"}, {"name": "dice", "type": "x-random"}],
            "queues": [{"name": "grüße", "arguments": {"x-max-length": 9}}, {"name": "rest", "arguments": []},
                       {"name": "log", "type": "stream"}, {"name": "grüße", "vhost": "shop"}],
            "bindings": [binding("orders", "grüße", "eu.#"), binding("amq.fanout", "rest"), binding("dice", "rest"),
                         binding("amq.match", "grüße", vhost="shop", arguments={"size": 3})],
            "policies": [{"name": "low", "pattern": "^gr", "definition": {"message-ttl": 0}},
                         {"name": "high", "pattern": r"^(?!rest$)", "priority": 1, "definition": {
                             "max-length": max_length, "dead-letter-exchange": "amq.fanout", "alternate-exchange": "amq.fanout",
                             "ha-mode": "all"}}]}


def load(cluster, content: object, *flags: str, code: int = 0):
    (file := cluster.folder / "definitions.json").write_bytes(content if isinstance(content, bytes) else json.dumps(content).encode())
    done = subprocess.run(cluster.command("exchange", "import", file, "-o", "json", *flags), capture_output=True, text=True, check=False)
    assert done.returncode == code, done
    return done.stderr if code else json.loads(done.stdout)


def test_a_wrong_file_and_a_dry_run_change_nothing(cluster):
    with channel_at(cluster.amqp_url()) as channel:
        channel.queue_declare("taken")
        for code, words, part, entry in (
                (2, '"name" is missing', "queues", {}), (2, "defined twice", "queues", {"name": "rest"}),
                (2, "x-message-ttl", "queues", {"name": "z", "arguments": {"x-message-ttl": "soon"}}),
                (4, "durable", "queues", {"name": "taken"}), (2, "not defined", "bindings", binding("orders", "missing")),
                (2, "3 KiB", "bindings", binding("orders", "rest", arguments={"a": "x" * 5000})),
                (2, 'entry 3 of "policies"', "policies", {"pattern": "("})):
            (content := definitions())[part].append(entry)
            assert words in (said := load(cluster, content, code=code)), said
        for words, content in (("too early", b'{"queues": ['), ("line 2", b"{\n'"), ("export_definitions", b"[]"),
                               ("too deeply", b"[" * 100_000 + b"]" * 100_000)):
            assert words in (said := load(cluster, content, code=2)), said
        assert load(cluster, json.dumps(definitions()).encode("utf-16"), "--dry-run")["changed"] == 7
        assert (cluster.rows("exchange", "ls"), exists(channel, "rest")) == ([], False)


def test_policies_become_arguments_that_clients_need_not_declare(cluster):
    told = load(cluster, definitions())
    assert [told[name] for name in ("exchanges", "queues", "bindings", "changed")] == [1, 3, 3, 7]
    named = ("'dice'", "'high' for queues", "'low' for queues", "'log'", "'ha-mode'", "users")
    assert all(words in line for words, line in zip(named, told["left_out"], strict=True)), told
    assert load(cluster, definitions())["changed"] == 0
    with channel_at(cluster.amqp_url()) as channel, channel_at(cluster.amqp_url(0, "shop")) as shop:
        channel.exchange_declare("orders", "topic", durable=True)
        channel.queue_declare("grüße", durable=True, arguments={"x-max-length": 9})
        publish(channel, "us", "elsewhere", exchange="orders")
        publish(channel, "eu.west", 1, 2, 3, exchange="orders")
        await_count(channel, "rest", 2)
        assert load(cluster, definitions(max_length=1))["changed"] == 1
        assert (Inbox(channel, "rest").await_size(3), drain(channel, "grüße")) == (["elsewhere", "1", "2"], ["3"])
        publish(shop, "", 1, 2, exchange="amq.match", headers={"size": 3})
        shop.queue_unbind("grüße", "amq.match", "", {"size": 3})
        publish(shop, "", 3, exchange="amq.match", headers={"size": 3})
        assert drain(shop, "grüße") == ["1", "2"]
        with refused(406):
            channel.queue_declare("grüße", durable=True)


def test_a_quorum_queue_takes_the_safer_rules_of_its_policy(cluster):
    load(cluster,
         {"queues": [{"name": "safe", "type": "quorum", "arguments": {"x-overflow": "drop-head", "x-dead-letter-exchange": "amq.direct"}}],
          "policies": [{"pattern": "", "definition": {"overflow": "reject-publish", "dead-letter-strategy": "at-least-once"}}]})
    with channel_at(cluster.amqp_url()) as channel:
        publish(channel, "safe", "m", expiration="1")
        cluster.managers[0].await_said("they reach no queue")
        channel.queue_bind(grave := declare(channel), "amq.direct", "safe")
        await_count(channel, grave, 1)


@pytest.mark.slow
def test_a_real_export_is_imported_and_a_shovel_brings_the_messages(cluster):
    with rabbitmq() as rabbit, channel_at(url_of(rabbit)) as old, channel_at(cluster.amqp_url()) as new:
        old.queue_declare("moved", durable=True, arguments={"x-queue-type": "quorum"})
        old.queue_bind("moved", "amq.topic", "a.#")
        publish(old, "moved", *range(4))
        rabbit.control("set_operator_policy", "short", "^moved$", '{"max-length": 4}', "--apply-to", "quorum_queues")
        rabbit.control("export_definitions", str(file := rabbit.folder / "definitions.json"))
        load(cluster, file.read_bytes())
        rabbit.control("set_parameter", "shovel", "moved", json.dumps({
            "src-uri": "amqp://", "src-queue": "moved", "dest-uri": f"amqp://guest:guest@{door_of(cluster.managers[0])}",
            "dest-queue": "moved", "dest-predeclared": True}))
        await_count(new, "moved", 4)
        publish(new, "a.b", 4, exchange="amq.topic")
        assert drain(new, "moved") == list("1234")
