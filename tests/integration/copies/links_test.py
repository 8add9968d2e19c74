"""One broken or narrow link between three machines stops nothing. Needs root, for network namespaces."""
import contextlib
import json
import subprocess
from collections.abc import Iterator

import pika
import pytest

from tests.harness.cluster import Cluster
from tests.harness.load import Load
from tests.harness.network import cut, narrow
from tests.harness.rest import claims, new_claim, operate, submit
from tests.harness.topics import check_numbers, column, span
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.copies.sickness import THREE_MACHINES, Machine, addresses_of, create_topics_led_by, flood, machines_of

pytestmark = pytest.mark.rig


@contextlib.contextmanager
def two_followers(*flags: str) -> Iterator[tuple[Cluster, Machine, Machine]]:
    """Yields the machines whose centers do not lead. The leader reaches both, so it sees nothing wrong if they are cut apart."""
    with Cluster(**THREE_MACHINES, namespaces=True, manager_arguments=list(flags)) as cluster:
        cluster.baton("center", "transfer", "c3")
        yield cluster, machines_of(cluster)[0], machines_of(cluster)[1]
        cluster.start()
        cluster.stop_and_verify()


@pytest.mark.slow
def test_a_consumer_gets_the_tasks_of_a_manager_that_its_own_cannot_reach():
    with two_followers() as (cluster, near, far):
        tasks = submit(far.manager, "q", "in all copies")
        with cut(near.daemons, far.daemons):
            tasks |= submit(far.manager, "q", "not in the near copy")
            rows = cluster.rows("consume", "-q", "q", "-n", 2, "--wait", "25s")
            assert {row["id"]: row["payload"] for row in rows} == tasks
            assert column(rows, "attempt") == [1, 1]


@pytest.mark.slow
def test_a_payload_and_a_result_are_read_across_a_broken_link():
    with two_followers() as (cluster, near, far), cut(near.daemons, far.daemons):
        waiting, = submit(far.manager, "waiting", "the payload")
        done = new_claim(far.manager, "q")
        assert operate(far.manager, done, "complete", result="the result") == 200
        for verb, task in (("payload", waiting), ("result", done["taskId"])):
            assert cluster.baton("task", verb, task, "--timeout", "25s", managers=near.manager.address) == f"the {verb}"


@pytest.mark.slow
def test_a_task_resumes_from_a_checkpoint_across_a_broken_link():
    with two_followers() as (cluster, near, far):
        submit(near.manager, "q", "the payload")
        claim, = claims(far.manager, "q")
        with cut(near.daemons, far.daemons):
            assert operate(far.manager, claim, "checkpoint", checkpoint="half") == 200
            assert operate(far.manager, claim, "release") == 200
            assert column(claims(near.manager, "q"), "payload", "checkpoint") == [("the payload", "half")]


@pytest.mark.slow
def test_a_topic_works_through_every_manager_while_a_link_is_broken():
    with two_followers() as (cluster, near, far):
        topic, = create_topics_led_by(cluster, far.manager, 1)
        cluster.topics.run(f"subscribe {topic} -q q")
        with cut(near.daemons, far.daemons):
            for offset, manager in enumerate(reversed(cluster.managers), 1):
                assert cluster.topics.publish(f"{topic} --timeout 25s", [offset], managers=manager.address) == [offset]
                check_numbers(cluster.topics.read(f"{topic} --timeout 25s", managers=manager.address), 1, offset)
                assert column(cluster.consume("q", 1, managers=manager.address), "payload") == [str(offset)]


@pytest.mark.slow
def test_work_goes_on_while_the_leading_machine_cannot_reach_another():
    with two_followers() as (cluster, near, other), Load(cluster) as load:
        leading = machines_of(cluster)[2]
        with cut(near.daemons, leading.daemons):
            load.await_progress(200)
            for first, second in ((near, leading), (leading, near)):
                tasks = cluster.produce("q", ["x"], managers=addresses_of(first, second, other))
                assert column(cluster.consume("q", 1, managers=addresses_of(second, first, other)), "id") == tasks


@pytest.mark.slow
def test_an_amqp_consumer_is_sent_away_by_a_manager_that_cannot_reach_the_leading_center():
    with two_followers("--amqp", "0.0.0.0:5672") as (cluster, near, _):  # Each daemon has a network namespace of its own.
        connection = pika.BlockingConnection(pika.ConnectionParameters(near.manager.address.split(":")[0]))
        channel = connection.channel()
        channel.queue_declare("q", durable=True)
        channel.basic_consume("q", print)
        with cut(near.daemons, machines_of(cluster)[2].daemons):
            try:
                connection.sleep(PATIENCE)
            except pika.exceptions.ConnectionClosedByBroker as closed:
                assert closed.reply_code == 320
        assert not connection.is_open


@pytest.mark.slow
def test_the_lists_agree_about_a_machine_that_cannot_reach_the_leading_one():
    with two_followers() as (cluster, near, other):
        def listed(noun: str) -> list[dict]:
            return cluster.rows(noun, "ls", managers=other.manager.address)

        def names_the_leader() -> bool:
            command = cluster.command("center", "ls", "-o", "jsonl", "--timeout", "2s", managers=near.manager.address)
            done = subprocess.run(command, capture_output=True, text=True, check=False)
            centers = column([json.loads(line) for line in done.stdout.splitlines()], "role", "state")
            return (done.returncode == 5 and centers == [("voter", "up"), ("voter", "up"), ("leader", "up")]
                    and "c3 leads, but this manager cannot reach it. Use another manager." in done.stderr)

        def all_are_degraded() -> bool:
            rows = listed("shard") + listed("topic")
            return len(rows) == 5 and all(row["state"] == "degraded" and "m1: cannot reach c3" in row["problems"] for row in rows)

        cluster.topics.run("create t")
        cluster.shards.await_ok()
        with cut(near.daemons, machines_of(cluster)[2].daemons):
            await_condition(lambda: ("m1", "down", ["cannot reach c3"]) in column(listed("manager"), "name", "state", "problems"),
                            PATIENCE, "m1 is listed as cut off")
            await_condition(all_are_degraded, PATIENCE, "four shards and the topic name m1's problem")
            await_condition(names_the_leader, PATIENCE, "m1 says that c3 leads")
        cluster.shards.await_ok()
        assert column(listed("manager"), "problems") == [[]] * 3


@pytest.mark.slow
@pytest.mark.cluster(**THREE_MACHINES, namespaces=True, manager_arguments=["--election-timeout", "4s"])
def test_busy_topics_on_a_narrow_link_depose_no_leader(cluster):
    def leads_lost() -> int:
        return sum(manager.said().count("lead lost") for manager in cluster.managers)

    busy, *others = cluster.managers
    topics = create_topics_led_by(cluster, busy, 24)
    lost_before = leads_lost()
    with narrow(busy, others, 2_000_000):
        publishers = flood(cluster, busy, topics, events=2)
        await_condition(lambda: leads_lost() > lost_before or not any(publisher.alive() for publisher in publishers), 3 * PATIENCE,
                        "all is published")
        assert leads_lost() == lost_before, f"{leads_lost() - lost_before} leads were lost"
    for publisher in publishers:
        assert list(map(int, publisher.finish())) == span(1, 2)
    cluster.stop_and_verify()
