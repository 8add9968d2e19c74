"""Real centers with a small --memory-max refuse a backlog, let work go on, and take tasks again afterwards."""
import json
import operator

import pika
import pytest

from tests.harness.daemon import set_flag
from tests.harness.rest import ask, await_metrics, await_ready, claims, metrics, new_claim, operate, post
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.centers.mishaps import back_up, go_back
from tests.integration.memory.backlog import fill, fill_with_children, send_batch, status
from tests.integration.releases.directories import SNAPSHOTS

ROOM = 20 << 20


def limit_memory(center):
    """Restarts the center with a little more than it needs now, which depends on how it was built."""
    center.arguments += ["--memory-max", str(int(metrics(center.http)["baton_center_memory_used_bytes"]) * 3 // 2 + ROOM)]
    center.restart()


def send(manager, **options):
    code, text = ask(manager.http, "/api/v1/tasks", {"queue": "other", "payload": "x", **options})
    return code, json.loads(text)


def await_refusal(manager, center):
    def refusal():
        code, problem = send(manager)
        return code == 429 and f"center '{center.called}' is short of memory" in problem["detail"] and problem
    return await_condition(refusal, PATIENCE, f"tasks are refused because of {center.called}")


def await_room(cluster):
    await_condition(lambda: send(cluster.managers[0])[0] == 201, PATIENCE, "tasks are accepted")


def cause_snapshot(cluster, centers):
    """Waits for all of the centers, because one that is stopped with a snapshot outstanding writes it after its start."""
    def counts():
        return [metrics(center.http)["baton_ledger_snapshots_total"] for center in centers]
    before = counts()
    send_batch(cluster, 50)
    await_condition(lambda: all(map(operator.gt, counts(), before)), PATIENCE, "the centers have saved a snapshot")


@pytest.mark.cluster(managers=1, amqp=True)
def test_work_goes_on_while_a_backlog_is_refused(cluster):
    manager, center = cluster.managers[0], cluster.center
    limit_memory(center)
    cluster.await_up()
    parent = new_claim(manager, "parents")
    first = send(manager, requestId="once")[1]["taskId"]
    publisher, blocked = pika.BlockingConnection(pika.URLParameters(cluster.amqp_url())), []
    publisher.add_on_connection_blocked_callback(lambda _, frame: blocked.append(frame.method.reason))
    channel = publisher.channel()
    channel.queue_declare("amqp", durable=True)
    confirmed = fill(cluster)
    children, parents = fill_with_children(cluster)

    problem = await_refusal(manager, center)
    assert (problem["cause"], problem["retryable"]) == ("memory_full", True) and "add workers" in problem["detail"]
    assert "warning: new tasks are refused, because center 'c1' is short of memory" in cluster.run("center", "status")[2]
    assert json.loads(ask(manager.http, "/api/v1/center")[1])["memoryRefusing"]
    await_metrics(center, {"baton_center_memory_refusing": 1})
    assert 0 < center.said().find("memory is filling up") < center.said().find("new tasks are refused")
    channel.basic_publish("", "amqp", b"waits")
    await_condition(lambda: publisher.process_data_events(0.1) or blocked, PATIENCE, "the publisher is blocked")
    waiting = cluster.queue("backlog")["ready"]
    assert waiting >= confirmed + children - len(parents)

    await_condition(lambda: send(manager, requestId="once")[1].get("taskId") == first, PATIENCE, "a repeated key is answered")
    child = post(manager.http, "/tasks", {"queue": "children", "payload": "x", "parent": parent["taskId"], "parentToken": parent["token"]})
    claim, = claims(manager, "children")
    assert claim["taskId"] == child["taskId"]
    assert operate(manager, claim, "complete", result="r") == operate(manager, parent, "complete", result="r") == 200
    numbered = f"/api/v1/tasks?producer={'a' * 32}&seq=1"
    assert ask(manager.http, numbered, {"queue": "other"})[0] == 429
    assert ask(manager.http, numbered, {"queue": "other"}, **{"Baton-From-Handler": "1"})[0] == 201
    assert status(cluster)["memory_refusing"]

    cluster.baton("consume", "-q", "backlog", "-n", waiting)
    await_room(cluster)
    cluster.await_known("amqp", 1)
    await_condition(lambda: "warning" not in cluster.run("center", "status")[2], PATIENCE, "the warning ends")
    publisher.close()


@pytest.mark.cluster(centers=3, managers=1)
def test_the_center_with_the_least_memory_decides_whoever_leads(cluster):
    manager, = cluster.managers
    small, other = cluster.group.followers()
    limit_memory(small)
    cluster.await_up()
    fill(cluster)
    fill_with_children(cluster)
    await_refusal(manager, small)
    for leader in other, small:
        cluster.baton("center", "transfer", leader.called)
        assert status(cluster)["memory_refusing"]
        await_refusal(manager, small)
    cluster.baton("queue", "purge", "backlog", "--yes")
    await_room(cluster)


@pytest.mark.cluster(centers=3, managers=1, center_arguments=SNAPSHOTS)
def test_a_center_has_no_say_until_it_has_caught_up(cluster):
    manager, away = cluster.managers[0], cluster.group.followers()[0]
    back_up(cluster, away)
    others = [center for center in cluster.centers if center is not away]
    for _ in range(10):
        cause_snapshot(cluster, others)
    go_back(away)
    # The others write no more snapshots, and cannot read those that they have.
    for center in others:
        set_flag(center, "--snapshot-log-bytes", "64MiB")
        center.restart()
    await_ready(*others)  # A center listens before it has loaded its snapshot.
    hidden = {file: file.rename(cluster.folder / f"{center.name}-{file.name}")
              for center in others for file in list(center.data.glob("snapshots/*"))}
    away.arguments += ["--memory-max", "64KiB"]
    away.start()

    away.await_said("cannot catch up")
    await_metrics(away, {"baton_center_memory_refusing": 1})
    await_condition(lambda: not status(cluster)["memory_refusing"], PATIENCE, "its old ledger does not count")
    await_room(cluster)

    for place, file in hidden.items():
        file.rename(place)
    away.await_said("caught up by transfer")
    await_refusal(manager, away)
