"""The guides and runbooks on topics, webhooks, agents, AMQP and PostgreSQL do what they say."""
import shlex
from dataclasses import replace

import pytest

from bench.lib.systems import RabbitMq
from tests.integration.manual.reader import Reader
from tests.integration.postgres.postgres_server import PROGRAMS

DECLARE_SHOP = "channel.exchange_declare('shop', durable=True)"
PUBLISH_ORDER = "channel.basic_publish('shop', 'order', b'17 EUR')"


def bind(queue: str) -> str:
    return f"channel.queue_declare('{queue}', durable=True); channel.queue_bind('{queue}', 'shop', 'order')"


def pika(host: str, *statements: str) -> str:
    """A command that runs the statements on a channel: at localhost as guest, or at a manager as admin."""
    connect = f"""import pika, ssl
parameters = pika.ConnectionParameters('{host}')
if parameters.host != 'localhost':
    tls = ssl.create_default_context(cafile='certs/admin/ca.crt')
    tls.load_cert_chain('certs/admin/tls.crt', 'certs/admin/tls.key')
    parameters.port, parameters.ssl_options = 5671, pika.SSLOptions(tls, parameters.host)
channel = pika.BlockingConnection(parameters).channel()
channel.confirm_delivery()
"""
    return "python3 -c " + shlex.quote(connect + "\n".join(statements))


def start_cluster_with_amqp(reader: Reader) -> None:
    reader.start_cluster()
    for n in "123":
        reader.run("""printf '%s\\n' 'amqp = "[::]:5671"' 'amqp-vhost = "shop"' >> /etc/baton/manager.toml""", f"h{n}")
        reader.run(f"systemctl restart baton-manager@m{n}", f"h{n}")
        reader.wait_until(pika(f"h{n}"))


def await_orders(reader: Reader, condition: str) -> None:
    reader.wait_until(f"baton topic show orders -o json | jq -en 'input | {condition}'")


def test_events_are_published_replayed_and_counted_once():
    with Reader("docs/guides/events.md") as reader:
        reader.follow()


def test_a_web_service_gets_tasks_and_events():
    with Reader("docs/guides/webhooks.md") as reader:
        reader.follow("Make a signing key", "Write the service")
        reader.wait_until("ss -ltn | grep -q ':3000 '")
        reader.follow()


def test_agents_run_scripts_and_hand_them_over():
    with Reader("docs/guides/agents.md") as reader:
        reader.follow()
        reader.wait_until("baton task history $id -o jsonl | jq -es 'any(.from_checkpoint)'")


@pytest.mark.slow
def test_celery_runs_on_baton_and_beside_the_package():
    with Reader("docs/guides/from-celery.md") as reader:
        reader.follow("Use Baton as the broker", "Move tasks to the Python package")
        reader.start_over()
        start_cluster_with_amqp(reader)
        reader.follow()
        assert "[2, 3]" in reader.run("baton consume -q shop/celery -n 1")


@pytest.mark.slow
def test_definitions_and_messages_move_from_rabbitmq():
    if not RabbitMq("classic").version():
        pytest.skip("needs RabbitMQ from conda-forge")
    with Reader("docs/guides/from-rabbitmq.md") as reader:
        reader.run(f"export PATH={RabbitMq.PREFIX}/lib/rabbitmq/sbin:{RabbitMq.PREFIX}/lib/erlang/bin:$PATH "
                   "RABBITMQ_MNESIA_BASE=/tmp/rabbit RABBITMQ_LOG_BASE=/tmp/rabbit RABBITMQ_ENABLED_PLUGINS_FILE=/tmp/plugins")
        reader.run("setsid rabbitmq-server &")  # In the background of a terminal, its script would be stopped.
        reader.wait_until("ss -ltn | grep -q ':5672 '")
        reader.run("rabbitmqctl await_startup")
        reader.run(pika("localhost", DECLARE_SHOP, bind("orders"), *[PUBLISH_ORDER] * 3))
        reader.follow()
        assert reader.run("baton consume -q orders -n 3").count("17 EUR") == 3


@pytest.mark.slow
def test_the_history_is_queried_in_postgresql():
    with Reader("docs/guides/postgres.md") as reader:
        as_nobody = f"unshare --map-user=nobody {PROGRAMS}"  # PostgreSQL refuses to run as root.
        reader.run(f"export PATH={PROGRAMS}:$PATH PGHOST=/tmp PGDATA=/tmp/postgres")
        reader.run(f"{as_nobody}/initdb --no-sync -A trust -U root && {as_nobody}/pg_ctl start -o '-F -k /tmp'")
        reader.follow()
        reader.run("echo 4 | baton produce -q squares")
        reader.wait_until("psql reports -Atc 'SELECT count(*) FROM baton.tasks' | grep -x 4")
        reader.run(f"{as_nobody}/pg_ctl stop")  # Its shared memory would outlive the namespaces.


@pytest.mark.slow
def test_a_subscription_catches_up():
    with Reader("docs/runbooks/subscription-behind.md") as reader:
        reader.start_cluster()
        reader.run("baton topic create orders --keep-age 1s && seq 20 | baton topic publish orders")
        await_orders(reader, ".first == 21")
        reader.run("baton topic set orders --keep-age 7d && baton topic subscribe orders -q billing --from 1 --ahead 100")
        reader.run("seq 150 | baton topic publish orders")
        reader.follow("Protect the waiting events", "If the workers do not keep up")
        reader.run("baton consume -q billing -n 150 && baton queue set billing --max-bytes 1KiB")
        reader.run("printf '%2000s\\n' large | baton topic publish orders")
        n = reader.run("baton topic show orders -o json | jq -j .leader").removeprefix("m")
        for block in reader.section("If the queue refuses the tasks"):  # The page takes m1 for the leader.
            reader.type(replace(block, text=block.text.replace("h1", f"h{n}").replace("m1", f"m{n}")))
            reader.untyped.discard(block)
        assert "large" in reader.run("baton consume -q billing -n 1")
        reader.follow()


@pytest.mark.slow
def test_a_sealed_topic_is_copied_and_no_event_runs_twice():
    with Reader("docs/runbooks/topic-sealed.md") as reader:
        reader.start_cluster()
        reader.run("baton topic create orders --keep-age 7d && baton topic subscribe orders -q billing --match 'orders.*.paid'")
        reader.run("seq -f order-%g 3 | baton topic publish orders --subject orders.eu.paid && baton consume -q billing -n 3")
        reader.wait_until("grep -rq order-3 /var/lib/baton/manager-m1", "h1")
        for n in "23":
            reader.run(f"systemctl stop baton-manager@m{n} && rm -r /var/lib/baton/manager-m{n}", f"h{n}")
        reader.wait_until("[ $(baton shard ls -o jsonl | jq -r .state | grep -cx unavailable) = 4 ]")
        for shard in reader.run("baton shard ls -o jsonl | jq -r .shard").split():
            reader.wait_until(f"baton shard recover {shard} --yes")
        for n in "23":
            reader.wait_until(f"baton manager remove m{n}")
            reader.run(f"systemctl start baton-manager@m{n}", f"h{n}")
        await_orders(reader, '.state == "sealed"')
        assert "data_loss: the topic is sealed" in reader.run("! echo new | baton topic publish orders")
        reader.follow()
        reader.run("echo new | baton topic publish orders2 --subject orders.eu.paid")
        assert reader.run("baton consume -q billing -n 1") == "new\n"


@pytest.mark.slow
def test_a_reconnected_manager_routes_by_the_new_binding():
    with Reader("docs/runbooks/amqp-dropped.md") as reader:
        start_cluster_with_amqp(reader)
        reader.run(pika("h2", DECLARE_SHOP))
        for host in ("h1", "h2"):
            reader.run("systemctl stop baton-center", host)
        reader.wait_until("curl -s --cacert certs/admin/ca.crt --cert certs/admin/tls.crt --key certs/admin/tls.key "
                          "https://h2:8080/api/v1/info | grep centerAwayFor")
        reader.wait_until(pika("h2", PUBLISH_ORDER))
        reader.follow("What you see")
        reader.run("ip rule add dport 10000 blackhole", "h2")  # The centers get a leader again, but m2 does not reach it.
        reader.run("systemctl start baton-center", "h1")
        reader.follow("Reconnect the manager")
        reader.run(pika("h1", bind("invoices")))
        reader.run("ip rule del dport 10000 blackhole && systemctl start baton-center", "h2")
        reader.follow()
        reader.wait_until(pika("h2", "channel.basic_publish('shop', 'order', b'again', mandatory=True)"))
        assert reader.run("baton consume -q invoices -n 1") == "again\n"
