"""Rights are given on topics as on queues, and a subscription needs them on both."""
import json

import pytest


pytestmark = pytest.mark.cluster(managers=2, tls=True)

DENIED, HIDDEN = 7, 3
# The rights of which each command needs one, as docs/reference/security.md gives them.
NEEDS = {"publish {} --entity e": "produce", "delete {} gone": "produce", "read {}": "look consume", "get {} e": "look consume",
         "show {}": "look consume operate", "create {} --compact": "operate", "set {} --keep-age 0": "operate"}


@pytest.fixture
def topic(cluster):
    """A function that runs `baton topic` as a user. It asks the manager that does not lead own.t, which must check what it forwards."""
    for name in ("own.t", "other.t"):
        cluster.baton("topic", "create", name, "--compact")
    cluster.baton("topic", "publish", "own.t", "--entity", "e", stdin="x")
    leader = cluster.rows("topic", "show", "own.t")[0]["leader"]
    door = next(manager.address for manager in cluster.managers if manager.name != leader)
    return lambda user, words, code=0: cluster.security.run_as(user, "topic", *words.split(), code=code, stdin="x", managers=door)


@pytest.mark.slow
def test_a_subscription_needs_rights_on_the_topic_and_on_the_queue(cluster, topic):
    cluster.security.add_user("both", "consume:own.t", "produce:q", "operate:q")
    cluster.security.add_user("no-topic", "produce:*", "operate:*")
    assert "consume" in topic("no-topic", "subscribe own.t -q q", DENIED)
    assert "produce" in topic("both", "subscribe own.t -q other", DENIED)
    topic("both", "subscribe own.t -q q --from first")
    assert [task["payload"] for task in cluster.consume("q", 1)] == ["x"]
    topic("no-topic", "seek own.t -q q --to first --purge", DENIED)
    topic("both", "publish own.t --entity e", DENIED)
    topic("both", "read other.t", HIDDEN)
    topic("both", "unsubscribe own.t -q q")


@pytest.mark.slow
def test_each_command_needs_its_right_and_foreign_topics_are_hidden(cluster, topic):
    for right in ("produce", "consume", "look", "operate"):
        cluster.security.add_user(right, f"{right}:own.*")
        for words, needs in NEEDS.items():
            topic(right, words.format("own.t"), 0 if right in needs.split() else DENIED)
            topic(right, words.format("other.t"), HIDDEN if "look" in needs else DENIED)
    cluster.baton("topic", "subscribe", "own.t", "-q", "foreign")
    listed, = map(json.loads, topic("look", "ls -o jsonl").splitlines())
    assert (listed["name"], listed["subscriptions"]) == ("own.t", [])
    topic("consume", "remove own.t --yes", DENIED)
    topic("operate", "remove own.t --yes")
