"""`baton center` shows and changes the members, and refuses with the exit codes of docs/reference/commands/center.md."""
import json
import re
import subprocess

import pytest

from tests.harness.cluster import Cluster
from tests.harness.daemon import Center
from tests.harness.load import Load
from tests.harness.paths import BIN
from tests.harness.rest import ask, await_metrics, metrics
from tests.harness.waiting import PATIENCE, await_condition
from tests.harness.watched import check_log
from tests.integration.cli.dev_process import Dev
from tests.integration.releases.directories import answer


def rows_status_health_and_metrics_agree_on_who_leads(cluster: Cluster) -> None:
    leader, rows = cluster.group.leader(), cluster.rows("center", "ls")
    assert [(row["name"], row["address"], row["role"], row["state"]) for row in rows] == [
        (center.name, center.address, "leader" if center is leader else "voter", "up") for center in cluster.centers]
    assert list(rows[0]) == "name id address role state index lag verified_index version feature_level_max problems".split()
    assert (rows[0]["id"], len({row["id"] for row in rows})) == ("1", 3)
    assert cluster.baton("center", "ls").split()[:5] == ["NAME", "ID", "ADDRESS", "ROLE", "STATE"]
    status = answer(cluster, "center", "status")
    for told in (status, json.loads(ask(cluster.managers[0].http, "/api/v1/center")[1])):
        assert (told["name"], told["voters"], told["tolerates"]) == (leader.name, 3, 1)
    for center in cluster.centers:
        assert "[+]quorum" in ask(center.http, "/readyz?verbose")[1]
        found = metrics(center.http)
        assert (found["baton_center_leader"], found["baton_center_term"]) == (center is leader, status["term"])
        assert [name in found for name in ("baton_center_tolerates", "baton_tasks_created_total")] == [center is leader] * 2


def an_unknown_name_gives_3_and_a_malformed_one_2(cluster: Cluster) -> None:
    for verb in ("remove", "transfer", "can-stop"):
        cluster.baton("center", verb, "nobody", code=3)
    cluster.baton("center", "add", "a=b", cluster.free_address(), code=2)
    cluster.baton("center", "add", "c4", "127.0.0.1:port", code=2)


def an_unknown_name_gives_3_during_an_election_too(cluster: Cluster) -> None:
    leader = cluster.group.leader()
    leader.pause()
    cluster.baton("center", "remove", "nobody", "--timeout", "60s", code=3)
    leader.resume()


def a_transfer_keeps_how_long_tasks_have_waited(cluster: Cluster) -> None:
    def waited() -> float:
        return metrics(cluster.group.leader().http).get('baton_queue_ready_wait_seconds{queue="idle"}', 0)
    cluster.baton("produce", "-q", "idle", stdin="x\n")
    await_condition(lambda: waited() >= 1, PATIENCE, "it has waited")
    cluster.baton("center", "transfer")
    assert waited() >= 1


def await_caught_up(cluster: Cluster, center: Center) -> None:
    """One that was away for less than a second is `up` at once, and may fall `behind` before it has stored anything."""
    now = int(cluster.group.members()[cluster.group.leader().name]["index"])
    await_condition(lambda: int(cluster.group.members()[center.name]["index"]) >= now, PATIENCE, f"{center.name} has caught up")


def a_center_that_is_stopping_neither_leads_nor_counts(cluster: Cluster) -> None:
    stopping, other = cluster.group.leader(), cluster.group.followers()[0]
    stopping.kill()
    stopping.arguments = [*stopping.arguments, "--drain", "40s"]
    cluster.start()
    await_caught_up(cluster, stopping)
    cluster.baton("center", "transfer", stopping.name)
    stopping.process.terminate()
    cluster.group.await_rows("state", **{stopping.name: "down"})
    assert stopping.alive() and cluster.group.leader() is not stopping
    cluster.baton("center", "can-stop", other.name, code=4)
    cluster.baton("center", "transfer", stopping.name, code=4)
    stopping.kill()
    del stopping.arguments[-2:]


def a_transfer_returns_once_the_other_leads(cluster: Cluster) -> None:
    target = cluster.group.followers()[0]
    await_caught_up(cluster, target)
    for _ in range(2):  # The second changes nothing.
        assert cluster.baton("center", "transfer", target.name) == ""
        assert metrics(target.http)["baton_center_leader"] == 1
    cluster.await_up()
    cluster.baton("center", "transfer")
    assert cluster.group.leader() is not target


def await_can_stop(cluster: Cluster, center: Center) -> None:
    """A restarted center is `up` once the leader has reached it. The third center dials it, and reports that, a moment later."""
    def agrees() -> bool:
        code, _, error = cluster.run("center", "can-stop", center.name)
        check_log("baton", error)
        assert code == 0 or (code == 4 and re.search(r"no majority(; c\d: cannot reach c\d)+$", error)), error
        return code == 0
    await_condition(agrees, PATIENCE, f"{center.name} can stop")


def while_one_voter_is_down_no_other_may_go(cluster: Cluster) -> None:
    await_can_stop(cluster, cluster.group.leader())
    leader, (down, other) = cluster.group.leader(), cluster.group.followers()
    down.kill()
    cluster.group.await_rows("state", **{down.name: "down"})
    await_metrics(leader, {"baton_center_tolerates": 0})
    refused = subprocess.run(cluster.command("center", "can-stop", other.name), capture_output=True, text=True, check=False)
    assert refused.returncode == 4 and f"{down.name} is down" in refused.stderr, refused
    await_can_stop(cluster, down)
    for verb, center in (("transfer", down), ("remove", other), ("remove", leader)):
        cluster.baton("center", verb, center.name, code=4)


def a_fourth_center_stays_a_standby_and_a_fifth_makes_both_vote(cluster: Cluster) -> None:
    fourth = cluster.new_center("c4")
    fourth.start().await_said("waiting to be added")
    wrong = cluster.free_address()
    cluster.baton("center", "add", "c4", wrong)
    fourth.await_said(f"the leader has not reached this center at {wrong}")
    cluster.baton("center", "remove", "c4")
    for _ in range(2):
        cluster.baton("center", "add", "c4", fourth.address)
    cluster.baton("center", "add", "c4", cluster.free_address(), code=4)
    cluster.await_up()
    cluster.baton("center", "transfer", "c4", code=4)
    assert cluster.group.members()["c4"]["role"] == "standby"
    cluster.baton("center", "add", "c5", cluster.new_center("c5").start().address)
    cluster.group.await_voters(5)
    await_metrics(cluster.group.leader(), {"baton_center_tolerates": 2})


def a_removed_center_exits_also_if_it_led_and_cannot_return(cluster: Cluster) -> None:
    for center in (cluster.group.leader(), cluster.group.followers()[0]):
        cluster.baton("center", "remove", center.name)
        center.await_exit(1)
        assert "removed from the cluster" in center.said(), center.said()
        assert center.name not in cluster.group.members()
        cluster.await_up()
    center.launch()
    center.await_exit(1)
    assert "removed from the cluster" in center.said(), center.said()


@pytest.mark.cluster(centers=3, managers=1)
def test_the_commands_work_under_load(cluster):
    with Load(cluster):
        for step in (rows_status_health_and_metrics_agree_on_who_leads, an_unknown_name_gives_3_and_a_malformed_one_2,
                     an_unknown_name_gives_3_during_an_election_too, a_transfer_keeps_how_long_tasks_have_waited,
                     a_center_that_is_stopping_neither_leads_nor_counts,
                     a_transfer_returns_once_the_other_leads, while_one_voter_is_down_no_other_may_go,
                     a_fourth_center_stays_a_standby_and_a_fifth_makes_both_vote):
            step(cluster)
            cluster.start()
        a_removed_center_exits_also_if_it_led_and_cannot_return(cluster)
    cluster.stop_and_verify()


@pytest.mark.cluster(centers=1, managers=1)
def test_only_a_sole_center_may_change_its_name(cluster):
    center = cluster.center
    for verb in ("remove", "can-stop"):
        cluster.baton("center", verb, "c1", code=4)
    cluster.baton("center", "transfer", code=4)
    center.kill()
    center.called = "first"
    center.launch()
    center.await_exit(2)
    assert "--peers" in center.said(), center.said()

    center.peers = {}
    cluster.start()
    assert [(name, row["id"]) for name, row in cluster.group.members().items()] == [("first", "1")]
    cluster.baton("center", "add", "c2", cluster.free_address())
    center.kill()
    center.called = "second"
    center.launch()
    center.await_exit(1)
    assert "first" in center.said(), center.said()


def test_dev_runs_three_centers():
    dev = Dev("--centers", "3", "--managers", "1")
    try:
        assert dev.names("center", 3) == ["c1", "c2", "c3"]
        await_condition(lambda: json.loads(dev.baton("center", "status", "-o", "json"))["tolerates"], PATIENCE, "all are up")
        dev.baton("produce", "-q", "q", stdin="x\n")
        dev.baton("center", "remove", "c1")
        await_condition(lambda: json.loads(dev.baton("center", "status", "-o", "json"))["voters"] == 2, PATIENCE, "two are left")
        dev.baton("center", "transfer")
        assert dev.baton("consume", "-q", "q", "-n", "1", "--wait", "60s") == "x\n"
    finally:
        dev.stop()
    assert dev.left_over() == []
    even = subprocess.run([BIN / "baton", "dev", "--port-base", "0", "--centers", "2"], capture_output=True, timeout=PATIENCE, check=False)
    assert even.returncode == 2
