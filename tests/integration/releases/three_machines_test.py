"""Today's programs serve what three machines of a release have stored, before and after `baton center finalize`."""
import pytest

from tests.harness.cluster import Cluster
from tests.harness.daemon import run_program
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.amqp.doors import Inbox
from tests.integration.releases.directories import answer, check_same, identity_version
from tests.integration.releases.levels import FORMATS, NEWEST_LEVEL, WITH_COPIES
from tests.integration.releases.three_machines import PROPERTIES, amqp_channel, check_recorded_state, opened_machines, send

pytestmark = pytest.mark.parametrize("version", WITH_COPIES)


def check_level(cluster: Cluster, level: int) -> None:
    status = answer(cluster, "center", "status")
    assert (status["feature_level"], status["voters"], status["replicas"]) == (level, 3, 3)
    await_condition(lambda: set(map(identity_version, cluster.daemons())) == {FORMATS[level]["identity"]}, PATIENCE,
                    f"all directories are at level {level}")


def check_arrivals(cluster: Cluster, texts: list[str]) -> None:
    cluster.await_known("billing", len(texts))
    assert sorted(row["payload"] for row in cluster.consume("billing", len(texts))) == sorted(texts)
    with amqp_channel(cluster) as channel:
        for queue in ("paid", "large"):
            inbox = Inbox(channel, queue, auto_ack=True)
            assert sorted(inbox.await_size(len(texts))) == sorted(texts)
            for method, properties, _ in inbox:
                assert (method.exchange, method.routing_key) == ("sales", "eu.paid")
                check_same(PROPERTIES, vars(properties), queue)  # A delivery adds headers of its own.


def test_all_is_served_before_and_after_finalize_and_without_one_machine(version):
    with opened_machines(version) as (cluster, told):
        check_recorded_state(cluster, told)
        check_level(cluster, told["center"][0]["feature_level"])
        if told["center"][0]["feature_level"] < 7:  # Older daemons could not read such a user.
            assert "finalize" in run_program("baton", *cluster.command("user", "add", "scraper", "--allow", "metrics")[1:], code=1)
        cluster.baton("center", "finalize", "--yes")
        check_level(cluster, NEWEST_LEVEL)

        cluster.group.leader().kill()
        cluster.managers[2].kill()
        cluster.shards.await_rows(lambda shards: all(row["leader"] in ("m1", "m2") for row in shards.values()), "the others lead")
        check_recorded_state(cluster, told, topic_state="degraded")
        send(cluster, "today")
        check_arrivals(cluster, [*told["sent"], "today"])
        cluster.start()
        cluster.stop_and_verify()


def test_subscriptions_and_bindings_work_before_finalize(version):
    with opened_machines(version) as (cluster, told):
        send(cluster, "today")
        check_arrivals(cluster, [*told["sent"], "today"])
        check_level(cluster, told["center"][0]["feature_level"])
