"""An operator's procedures for the centers work, also under load and on the data of earlier releases."""
import re
import shlex
import subprocess

import pytest

from tests.harness.cluster import Cluster
from tests.harness.daemon import start
from tests.harness.load import Load
from tests.harness.paths import BIN
from tests.harness.rest import await_ready, metrics, post
from tests.harness.waiting import PATIENCE
from tests.integration.centers.centers import check_no_leader, start_on_data_of
from tests.integration.centers.manual import PROCEDURES, commands, follow
from tests.integration.releases.directories import SNAPSHOTS, answer
from tests.integration.restart.claiming import claim, complete


def test_the_flags_of_each_center_are_accepted_with_addresses_beyond_loopback():
    lines = re.findall(r"^baton-center (.*)", "\n".join(map(commands, PROCEDURES)), re.M)
    assert len(lines) > 3, lines
    for line in lines:
        # It gets as far as its directory, which cannot exist, and so touches no network.
        words = shlex.split(re.sub(r"--data \S+", "--data /dev/null/center", line))
        assert "/dev/null/center" in words, line
        done = subprocess.run([BIN / "baton-center", *words], capture_output=True, text=True, timeout=PATIENCE, check=False)
        assert "cannot be created" in done.stderr, f"{line}: {done.stderr}"


@pytest.mark.slow
@pytest.mark.cluster(centers=3, managers=1, start=False)
def test_centers_are_founded_restarted_and_replaced_under_load(cluster):
    follow(cluster, "Three centers")
    cluster.start()
    with Load(cluster):
        for center in cluster.centers:
            follow(cluster, "Restarting centers", c2=center.name)
            center.terminate()
            center.start()
        cluster.await_up()

        # The founder is the one that could found again.
        founder, ids = cluster.center, [row["id"] for row in cluster.group.members().values()]
        founder.wipe()
        founder.start().await_said("waiting to be added")
        assert "center remove c1" in founder.said(), founder.said()
        cluster.group.await_rows("state", c1="down")
        follow(cluster, "Replacing a disk")
        cluster.await_up()
        cluster.group.await_voters(3)
        assert cluster.group.members()["c1"]["id"] not in ids
    cluster.stop_and_verify()


def grows(release: str) -> None:
    with Cluster(centers=3, start=False, center_arguments=SNAPSHOTS) as cluster:
        first = cluster.center
        start_on_data_of(cluster, release)
        cluster.baton("center", "add", "c2", cluster.centers[1].address, code=1)
        dead = cluster.rows("task", "ls", "--state", "dead")
        history = cluster.rows("task", "history", dead[-1]["id"])
        with Load(cluster) as load:
            follow(cluster, "Growing to three")
            cluster.group.await_voters(3)
            cluster.await_up()
            first.kill()
            load.await_progress()
            assert cluster.rows("task", "history", dead[-1]["id"]) == history
            cluster.start()
        cluster.stop_and_verify()


def test_data_of_0_1_0_grows_to_three_centers_under_load():
    grows("0.1.0")


@pytest.mark.slow
def test_data_of_level_5_grows_to_three_centers_under_load():
    grows("0.2.0")


@pytest.mark.cluster(centers=3, managers=1)
def test_a_survivor_gets_the_tasks_that_it_missed_and_those_left_out_win_nothing_back(cluster):
    manager, (*others, survivor) = cluster.managers[0], cluster.centers
    survivor.terminate()
    keyed = {"queue": "q", "requestId": "k"}
    tasks = [post(manager.http, "/tasks", task)["taskId"] for task in (keyed, *[{"queue": "q", "orderKey": "o"}] * 2, {"queue": "q"})]
    post(manager.http, "/tasks", {"queue": "claimed"})
    task, token = old = claim(cluster, "claimed")
    for center in others:
        center.kill()

    survivor.arguments.append("--restored=2")
    survivor.start().await_said("--restored does nothing")
    survivor.arguments.pop()
    follow(cluster, "A lost majority")
    cluster.await_up()
    assert (list(cluster.group.members()), answer(cluster, "center", "status")["generation"]) == (["c3"], 2)
    assert post(manager.http, "/tasks", keyed)["taskId"] == tasks[0]
    assert sorted(row["id"] for row in cluster.consume("q", 4)) == sorted(tasks)
    again, higher = claim(cluster, "claimed")
    assert again == task and higher > token, (again, higher, old)
    assert complete(cluster, *old) == 409

    # Among themselves the others are a majority, and the manager's --center names their leader.
    survivor.terminate()
    for center in others:
        center.arguments.append("--trust-tail")  # A kill may have torn a write.
    start(*others)
    await_ready(*others)
    cluster.tell_managers(*(center.address for center in others if metrics(center.http)["baton_center_leader"]))
    manager.restart()
    cluster.baton("center", "status", "--timeout", "1s", code=5)
    survivor.start()
    for center in others:
        center.await_exit(1)
        assert "removed from the cluster" in center.said(), center.said()
    assert complete(cluster, again, higher) == 200
    cluster.stop_and_verify()


@pytest.mark.slow
@pytest.mark.cluster(centers=3, managers=1)
def test_a_backup_that_is_restored_on_another_machine_frees_its_old_address(cluster):
    first, second, _ = cluster.centers
    for center in cluster.centers:
        center.terminate()
    first.wipe()
    second.data.rename(first.data)
    first.peers, first.arguments = {}, [*first.arguments, "--restored=2"]
    first.start()
    cluster.await_up(first)
    cluster.baton("center", "add", second.name, second.address)


@pytest.mark.slow
@pytest.mark.cluster(centers=3, managers=1)
def test_two_empty_centers_do_not_hide_the_data_of_the_third(cluster):
    *wiped, survivor = cluster.centers
    tasks = cluster.produce("q", ["x"])
    for center in wiped:
        center.wipe()
    start(*wiped)
    for center in wiped:
        center.await_said("waiting to be added")
    survivor.restart()
    check_no_leader(cluster)
    follow(cluster, "A lost majority")
    cluster.await_up(survivor)
    for center in wiped:
        cluster.baton("center", "add", center.name, center.address)
    cluster.group.await_voters(3)
    survivor.kill()
    assert [row["id"] for row in cluster.consume("q", 1)] == tasks
