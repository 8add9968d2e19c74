"""Each column of "Partial failures" in docs/concepts/outages.md is a case. Needs root, for network namespaces."""
import contextlib
from collections.abc import Iterator

import pytest

from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon
from tests.harness.load import Load
from tests.harness.network import cut
from tests.harness.rest import ask, claims, failed_checks, new_claim, operate, submit
from tests.harness.shards import copies_of
from tests.harness.waiting import PATIENCE, Row, await_condition
from tests.integration.copies.copies import check_refuses

pytestmark = pytest.mark.rig


class Scene:
    """A manager with a task that waits in its shard, and two claims. In the end all must go on by itself."""

    def __init__(self, cluster: Cluster, manager: Daemon) -> None:
        self.cluster, self.manager, self.shard = cluster, manager, cluster.shards.owned_by(manager)
        self.plain: Row = new_claim(manager, "claimed")
        self.with_result: Row = new_claim(manager, "claimed")
        self.tasks = submit(manager, "q", "waits")
        cluster.await_known("q", 1)

    def await_failing(self, check: str) -> None:
        await_condition(lambda: check in failed_checks(self.manager), PATIENCE, f"{check} fails")

    def check(self, ledger: bool) -> None:
        """An ack without a result and a query need only the ledger. No scene takes an ack with one."""
        assert operate(self.manager, self.plain, "complete") == (200 if ledger else 503)
        assert ask(self.manager.http, "/api/v1/queues/q")[0] == (200 if ledger else 503)
        assert operate(self.manager, self.with_result, "complete", result="the result") in (429, 503)

    def check_runs_elsewhere(self) -> None:
        self.cluster.shards.await_keeper(self.shard, self.manager)
        self.cluster.check_delivers("q", self.tasks)
        first = self.cluster.addresses(self.cluster.managers.index(self.manager))
        self.tasks = dict.fromkeys(self.cluster.produce("q", ["moved"], managers=first), "moved")

    def heal(self) -> None:
        self.cluster.start()
        assert [operate(self.manager, self.plain, "complete"),
                operate(self.manager, self.with_result, "complete", result="the result")] == [200] * 2
        self.cluster.check_delivers("q", self.tasks)
        self.cluster.stop_and_verify()


@contextlib.contextmanager
def scene_of(managers: int = 3) -> Iterator[tuple[Cluster, Scene]]:
    with Cluster(centers=3, managers=managers, copies=3, namespaces=True) as cluster:
        cluster.shards.await_even()
        scene = Scene(cluster, cluster.managers[-1])
        yield cluster, scene
        scene.heal()


def kill(*daemons: Daemon) -> None:
    for daemon in daemons:
        daemon.kill()


@pytest.mark.slow
def test_without_a_majority_of_the_centers_plain_tasks_are_confirmed_also_if_a_manager_dies():
    with scene_of() as (cluster, scene):
        kill(*cluster.centers[1:])
        scene.await_failing("center")
        scene.tasks |= submit(scene.manager, "q", "meanwhile")
        kill(cluster.managers[0])
        scene.tasks |= submit(scene.manager, "q", "on two disks")
        assert ask(scene.manager.http, "/api/v1/queues/q/claims", {})[0] == 503
        scene.check(ledger=False)


@pytest.mark.slow
def test_without_a_majority_of_a_shard_its_owner_refuses_and_the_other_shards_go_on():
    with scene_of(managers=5) as (cluster, scene):
        shards = cluster.shards.rows()
        gone = [cluster.named(name) for name in copies_of(shards[scene.shard]) if name != scene.manager.name]
        whole = next(cluster.named(row["owner"]) for row in shards.values()
                     if cluster.named(row["owner"]) not in gone and not {one.name for one in gone} <= set(copies_of(row)))
        kill(*gone)
        cluster.shards.await_state(scene.shard, "unavailable")
        scene.await_failing("shard")
        check_refuses(scene.manager)
        scene.check(ledger=True)
        waited, = claims(whole, "q")
        assert {waited["taskId"]: waited["payload"]} == scene.tasks
        assert operate(whole, waited, "complete") == 200
        task, = cluster.produce("other", ["moved"], managers=f"{scene.manager.address},{whole.address}")
        assert [claim["taskId"] for claim in claims(scene.manager, "other")] == [task]
        scene.tasks = submit(whole, "q")


@pytest.mark.slow
def test_without_a_majority_of_a_shard_its_tasks_wait_once_its_leader_has_restarted():
    with scene_of() as (cluster, scene):
        kill(*cluster.managers[:2])
        scene.manager.restart()
        cluster.shards.await_state(scene.shard, "unavailable")
        assert claims(scene.manager, "q", wait=2) == []


@pytest.mark.slow
def test_without_both_majorities_nothing_is_confirmed_and_no_daemon_exits():
    with scene_of() as (cluster, scene):
        kill(*cluster.centers[1:], *cluster.managers[:2])
        scene.await_failing("center")
        scene.await_failing("shard")
        check_refuses(scene.manager)
        assert ask(scene.manager.http, "/api/v1/queues/q/claims", {})[0] == 503
        scene.check(ledger=False)


@pytest.mark.slow
def test_a_manager_that_reaches_only_the_center_loses_its_shard_to_a_keeper():
    with scene_of() as (cluster, scene), cut([scene.manager], cluster.managers[:2]):
        scene.await_failing("shard")
        check_refuses(scene.manager)
        scene.check(ledger=True)
        scene.check_runs_elsewhere()


@pytest.mark.slow
def test_a_manager_that_reaches_only_its_peers_hands_over_and_still_votes():
    with scene_of() as (cluster, scene), cut([scene.manager], cluster.centers):
        scene.await_failing("center")
        scene.await_failing("shard")
        check_refuses(scene.manager)
        scene.check(ledger=False)
        scene.check_runs_elsewhere()
        kill(cluster.managers[1])
        scene.tasks |= submit(cluster.managers[0], "q", "with its vote")


@pytest.mark.slow
@pytest.mark.cluster(centers=3, managers=4, copies=3, namespaces=True)
def test_a_manager_that_is_cut_off_is_removed_amid_kills(cluster):
    cluster.shards.await_even()
    *others, old = cluster.managers
    shard, tasks = cluster.shards.owned_by(old), submit(old, "q")
    with Load(cluster) as load, cut([old], [*cluster.centers, *others]):
        cluster.await_down(old)
        cluster.shards.await_keeper(shard, old)
        cluster.baton("manager", "remove", old.name)
        for manager in others:
            manager.restart()
            cluster.group.leader().restart()
            load.await_progress()
        old.kill()
    cluster.await_up()
    cluster.shards.await_ok()
    cluster.check_delivers("q", tasks)
    cluster.stop_and_verify()
