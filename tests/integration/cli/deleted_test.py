"""What was deleted is no longer served, although its bytes are still in the managers' files."""
import json

import pytest

from tests.harness.cluster import Cluster
from tests.harness.rest import ask, claims, operate, post, submit
from tests.harness.topics import column
from tests.harness.waiting import PATIENCE, await_condition

pytestmark = pytest.mark.cluster(managers=2, http=True, shared=True)

SECRET = "a-secret"
COMMANDS = (["payload"], ["result"], ["checkpoint"], ["logs"], ["logs", "-f"], ["show"])
ROUTES = ("/payload", "/result", "/checkpoint", "/headers", "/logs", "")


def work_on(manager, queue, **options):
    """Returns the claim of a new task that has a payload, a log and saved steps."""
    submit(manager, queue, SECRET, **options)
    claim, = claims(manager, queue)
    post(manager.http, "/operations", {"operations": [
        {"op": "log", "taskId": claim["taskId"], "token": claim["token"], "offset": 0, "text": SECRET}]})
    assert operate(manager, claim, "checkpoint", checkpoint=SECRET, step=True) < 300
    return claim


def where_served(cluster, claim):
    """Returns the ways to read the secret of a task that has ended, through the manager that does not store it."""
    task, other = claim["taskId"], cluster.managers[1]
    answers = {" ".join(words): cluster.run("task", *words, task, managers=other.address)[1] for words in COMMANDS}
    answers |= {route: ask(other.http, f"/api/v1/tasks/{task}{route}")[1] for route in ROUTES}
    answers["stream"] = ask(other.http, f"/api/v1/tasks/{task}/logs", Accept="text/event-stream")[1]
    return {way for way, answer in answers.items() if SECRET in answer}


def check_gone(cluster, claim):
    assert where_served(cluster, claim) == set()
    for what in ("payload", "result", "checkpoint"):
        for manager in cluster.managers:
            cluster.baton("task", what, claim["taskId"], code=3, managers=manager.address)
    assert ask(cluster.managers[0].http, f"/api/v1/tasks/{claim['taskId']}/headers")[0] == 404
    assert cluster.run("task", "retry", claim["taskId"], "--yes")[0] != 0


def rest_of_log(cluster, claim):
    """Returns what a follower gets that has reached the start of this claim's log."""
    return ask(cluster.managers[1].http, f"/api/v1/tasks/{claim['taskId']}/logs", Accept="text/event-stream",
               **{"Last-Event-ID": f"{claim['token']}.0"})[1]


@pytest.mark.parametrize("words", ["dead purge -q QUEUE --yes", "task discard TASK"])
def test_nothing_of_a_dropped_dead_task_is_served(cluster, words):
    queue, manager = words.split()[1], cluster.managers[0]
    claim = work_on(manager, queue)
    operate(manager, claim, "fail", dead=True)
    assert where_served(cluster, claim) >= {"payload", "checkpoint", "logs", "logs -f", "/payload", "/logs", "stream"}
    assert SECRET in rest_of_log(cluster, claim)
    cluster.baton(*words.replace("QUEUE", queue).replace("TASK", claim["taskId"]).split())
    assert SECRET not in rest_of_log(cluster, claim)
    check_gone(cluster, claim)


def test_nothing_of_a_purged_task_is_served(cluster):
    cluster.baton("queue", "set", "purged", "--keep", "all")
    claim = work_on(cluster.managers[0], "purged")
    operate(cluster.managers[0], claim, "release", delay="1h")
    assert cluster.baton("task", "payload", claim["taskId"]) == SECRET
    cluster.baton("queue", "purge", "purged", "--yes")
    check_gone(cluster, claim)


def test_the_last_task_of_a_long_purge_is_gone_at_once_and_those_that_it_spares_are_not(cluster):
    door = cluster.managers[0]
    parent = work_on(door, "long-parents")
    last = cluster.produce("long", [SECRET] * 50_000, managers=door.address)[-1]
    pending, = submit(door, "long", "pending", parent=parent["taskId"], parentToken=parent["token"], withCompletion=True)
    post(door.http, "/queues/long/purge", {})
    assert ask(door.http, f"/api/v1/tasks/{last}/payload")[0] == 404
    assert ask(door.http, f"/api/v1/tasks/{pending}/payload") == (200, "pending")
    later, = submit(door, "long", "later")
    assert ask(door.http, f"/api/v1/tasks/{later}/payload") == (200, "later")


def test_with_keep_none_only_a_follower_gets_the_end_of_the_log(cluster):
    cluster.baton("queue", "set", "none", "--keep", "none")
    done = []

    def follower_gets_the_end():
        """The end stays for only 10 seconds, so a machine that has stalled tries again with a new task."""
        done.append(work_on(cluster.managers[0], "none"))
        operate(cluster.managers[0], done[-1], "complete", result=SECRET)
        return SECRET in rest_of_log(cluster, done[-1])

    await_condition(follower_gets_the_end, PATIENCE, "a follower gets the end of the log")
    check_gone(cluster, done[-1])


def test_with_keep_results_the_payload_goes_and_the_result_stays(cluster):
    cluster.baton("queue", "set", "results", "--keep", "results")
    claim = work_on(cluster.managers[0], "results")
    operate(cluster.managers[0], claim, "complete", result=SECRET)
    served = where_served(cluster, claim)
    assert served >= {"result", "/result", "logs"} and not served & {"payload", "/payload"}
    cluster.baton("task", "payload", claim["taskId"], code=3)


@pytest.mark.parametrize("words", ["set QUEUE --keep-count 0", "set QUEUE --keep-bytes 1", "set QUEUE --keep-age 1s", "remove QUEUE --yes"])
def test_nothing_of_a_task_that_is_no_longer_kept_is_served(cluster, words):
    queue = words.split()[2].strip("-")
    cluster.baton("queue", "set", queue, "--keep", "all")
    claim = work_on(cluster.managers[0], queue)
    operate(cluster.managers[0], claim, "complete", result=SECRET)
    assert where_served(cluster, claim) >= {"payload", "result", "logs"}
    await_condition(lambda: cluster.run("queue", *words.replace("QUEUE", queue).split())[0] == 0, PATIENCE, "no consumer waits")
    await_condition(lambda: cluster.run("task", "result", claim["taskId"])[0] == 3, PATIENCE, "the task has expired")
    check_gone(cluster, claim)


def test_a_discarded_child_is_not_served_while_its_parent_keeps_its_outcome(cluster):
    manager = cluster.managers[0]
    cluster.baton("queue", "set", "children", "--keep", "all")
    parent = work_on(manager, "parents")
    child = work_on(manager, "children", parent=parent["taskId"], parentToken=parent["token"], awaited=True)
    operate(manager, child, "fail", dead=True)
    cluster.baton("task", "discard", child["taskId"])
    assert cluster.task(child["taskId"])["queue"] == "children"
    check_gone(cluster, child)


@pytest.mark.slow
def test_no_copy_of_a_shard_serves_a_discarded_task():
    with Cluster(copies=3, http=True) as cluster:
        owner = cluster.managers[0]
        claim = work_on(owner, "copied")
        operate(owner, claim, "fail", dead=True)
        assert where_served(cluster, claim) >= {"payload", "checkpoint", "logs"}
        cluster.baton("task", "discard", claim["taskId"])
        check_gone(cluster, claim)
        owner.kill()
        cluster.await_down(owner)
        assert where_served(cluster, claim) == set()


def test_a_task_is_served_as_soon_as_it_is_confirmed(cluster):
    for number in range(20):
        task, = submit(cluster.managers[0], "fresh", str(number))
        assert ask(cluster.managers[number % 2].http, f"/api/v1/tasks/{task}/payload") == (200, str(number))


def test_no_reader_of_a_topic_gets_the_values_of_a_deleted_entity(cluster):
    cluster.topics.run("create people --compact")
    cluster.topics.publish("people", [{"entity": "ann", "payload": SECRET}, {"entity": "bob", "payload": "old"},
                                      {"entity": "ann", "payload": SECRET}, {"entity": "bob", "payload": "new"}])
    door = cluster.managers[0].http
    cursor = json.loads(ask(door, "/api/v1/topics/people/events?from=1&limit=1")[1])["cursor"]
    cluster.topics.run("delete people ann")
    assert column(cluster.topics.read("people"), "offset") == [4, 5]
    for start in ("1", "-5", "1h"):
        assert column(cluster.topics.read(f"people --from {start}"), "offset") == [2, 4, 5], start
    for query in ("from=1", f"cursor={cursor}"):
        assert column(json.loads(ask(door, f"/api/v1/topics/people/events?{query}")[1])["events"], "offset") == [2, 4, 5], query
