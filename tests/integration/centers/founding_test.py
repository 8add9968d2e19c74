"""Centers found one cluster and never a second, and know each other by their directories, not by their addresses."""
import itertools
import shutil

import pytest

from tests.harness.cluster import Cluster
from tests.harness.daemon import Center, peers_of, start
from tests.harness.load import Load
from tests.harness.rest import failed_checks
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.centers.centers import check_no_leader
from tests.integration.centers.machine import own_machine


def check_one_cluster(cluster: Cluster, line_may_be_lost: bool = False) -> None:
    """The founder logs the cluster after it has stored it, so a kill between the two loses the line."""
    cluster.start()
    founded = [center.log.read_text().count("new cluster") for center in cluster.centers]
    assert founded == [1, 0, 0] or (line_may_be_lost and founded == [0, 0, 0])
    assert sorted(row["role"] for row in cluster.group.members().values()) == ["leader", "voter", "voter"]


@pytest.mark.cluster(centers=3, managers=1, start=False)
def test_centers_found_nothing_until_all_run_with_the_same_list(cluster):
    first, second, third = cluster.centers
    second.peers = peers_of(second, third)  # It is the first of this list.
    start(*cluster.daemons())
    check_no_leader(cluster)
    second.kill()
    second.peers = first.peers
    check_no_leader(cluster)
    check_one_cluster(cluster)


@pytest.mark.slow
@pytest.mark.parametrize("early", itertools.permutations(range(3), 2))
@pytest.mark.cluster(centers=3, managers=1, start=False)
def test_centers_that_start_in_any_order_found_one_cluster(cluster, early):
    cluster.managers[0].start()
    for number in early:
        cluster.centers[number].start().await_said("waiting for the other centers")
    check_no_leader(cluster)
    check_one_cluster(cluster)


@pytest.mark.slow
@pytest.mark.parametrize("words", ("listening", "new cluster", "members changed"))
@pytest.mark.cluster(centers=3, managers=1, start=False)
def test_a_founder_that_is_killed_at_once_goes_on(cluster, words):
    start(*cluster.centers)
    cluster.center.await_said(words)
    cluster.center.kill()
    check_one_cluster(cluster, line_may_be_lost=words == "listening")


@pytest.mark.slow
@pytest.mark.cluster(centers=3, managers=1)
def test_two_that_return_empty_do_not_blame_the_third(cluster):
    *emptied, third = cluster.centers
    for center in cluster.centers:
        center.kill()
    for center in emptied:
        center.wipe()
        center.start()
    third.start()
    for center in emptied:
        center.await_said("c3 has a cluster already")
    check_no_leader(cluster)


@pytest.mark.slow
@pytest.mark.cluster(centers=3, managers=1)
def test_a_stranger_and_a_copy_of_a_member_disturb_nobody(cluster):
    with Load(cluster) as load:
        member, term = cluster.group.followers()[0], cluster.group.term()

        def double(name: str) -> Center:
            center = Center(cluster.folder, name, cluster.free_address(), member.arguments, {}, http=True)
            center.called = name
            center.called = member.name
            return center

        stranger, copy = double("stranger"), double("copy")
        stranger.start().await_said("serving")
        stranger.kill()
        member.kill()
        shutil.copytree(member.data, copy.data)
        stranger.address, stranger.peers = member.address, member.peers
        stranger.start()
        await_condition(lambda: "center refused" in stranger.said() + cluster.group.leader().said(), PATIENCE, "it is refused")
        cluster.group.await_rows("state", **{member.name: "down"})
        load.await_progress()
        stranger.kill()

        cluster.start()
        copy.peers = member.peers | peers_of(copy)
        copy.launch()
        copy.await_exit(1)
        assert "another process" in copy.said(), copy.said()
        cluster.await_up()
        assert (cluster.group.term(), cluster.group.members()[member.name]["address"]) == (term, member.address)


def move(cluster: Cluster, addresses: list[str], host: str = "127.0.0.1") -> None:
    """Restarts the centers at these addresses. Their --peers have this name for the host."""
    for center, address in zip(cluster.centers, addresses):
        center.kill()
        center.address = address
    for center in cluster.centers:
        center.peers = {other.name: other.address.replace("127.0.0.1", host) for other in cluster.centers}
    start(*cluster.centers)


@pytest.mark.slow
@pytest.mark.cluster(centers=3, managers=1, variables_of=own_machine)
def test_centers_may_swap_their_addresses_and_get_names_that_resolve_late(cluster):
    manager = cluster.managers[0]
    with Load(cluster) as load:
        move(cluster, [center.address for center in cluster.centers[1:] + cluster.centers[:1]])
        cluster.await_up()
        cluster.group.await_rows("address", **cluster.center.peers)
        load.await_progress()
    manager.terminate()
    move(cluster, [cluster.free_address() for _ in cluster.centers], "center.test")
    cluster.tell_managers(cluster.center.peers["c2"])
    manager.start()
    check_no_leader(cluster)
    assert all("quorum" in failed_checks(center) for center in cluster.centers)
    (cluster.folder / "names").touch()
    cluster.await_up()
    cluster.group.await_rows("address", **cluster.center.peers)
