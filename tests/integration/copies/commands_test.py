"""The commands for copies show and change them, and refuse with the exit codes of docs/reference/commands.md."""
import json
import subprocess

import pytest

from tests.harness.cluster import Cluster
from tests.harness.daemon import set_flag
from tests.harness.load import Load
from tests.harness.paths import BIN
from tests.harness.rest import ask, await_metrics
from tests.harness.shards import copies_of
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.centers.manual import commands, follow, type_in
from tests.integration.cli.dev_process import Dev
from tests.integration.releases.directories import answer

NAMES = ["m1", "m2", "m3"]


def check_counts(cluster: Cluster, replicas: int, ok: int = 0, degraded: int = 0, unavailable: int = 0) -> None:
    counts = {"ok": ok, "degraded": degraded, "unavailable": unavailable}
    await_metrics(cluster.center, {f'baton_shards{{state="{state}"}}': count for state, count in counts.items()})
    status = answer(cluster, "center", "status")
    assert (status["replicas"], status["shards_degraded"], status["shards_unavailable"]) == (replicas, degraded, unavailable)


def one_copy_is_ok_while_its_manager_is_up_and_two_managers_get_no_more(cluster: Cluster) -> None:
    assert [list(copies_of(row)) for row in cluster.shards.rows().values()] == [[row["owner"]] for row in cluster.shards.rows().values()]
    cluster.baton("center", "set", "--replicas", 1)
    cluster.baton("manager", "can-stop", "m3", code=4)
    cluster.managers[2].kill()
    cluster.await_down(cluster.managers[2])
    check_counts(cluster, 1, ok=2, unavailable=1)
    cluster.baton("center", "set", "--replicas", 3, code=4)


def the_wish_for_three_may_be_repeated_but_not_taken_back(cluster: Cluster) -> None:
    for replicas, code in ((2, 2), (3, 0), (3, 0), (1, 4)):
        cluster.baton("center", "set", "--replicas", replicas, code=code)


def rows_status_health_and_metrics_agree(cluster: Cluster) -> None:
    rows = cluster.rows("shard", "ls")
    assert sorted(row["owner"] for row in rows) == NAMES
    for row in rows:
        assert set(row) == set("shard owner leader term state tasks sealed copies topic problems "
                             "bytes shares_zone moving_from moving_to".split())
        assert (row["leader"], row["state"], row["sealed"]) == (row["owner"], "ok", False)
        assert copies_of(row, "role") == {name: "leader" if name == row["owner"] else "voter" for name in NAMES}
        assert [set(copy) for copy in row["copies"]] == [{"manager", "role", "state", "lag", "zone", "bytes"}] * 3
    assert cluster.baton("shard", "ls").split()[:3] == ["SHARD", "OWNER", "LEADER"]
    owned = {row["owner"]: [row["shard"]] for row in rows}
    for row in cluster.rows("manager", "ls"):
        assert (row["shards"], sorted(row["copies"])) == (owned[row["name"]], sorted(sum(owned.values(), [])))
    assert "[+]shard" in ask(cluster.door().http, "/readyz?verbose")[1]
    check_counts(cluster, 3, ok=3)


def while_all_are_up_one_may_stop_but_none_is_removed_or_recovered(cluster: Cluster) -> None:
    for words, code in (("manager can-stop m2", 0), ("manager can-stop nobody", 3), ("manager remove m2", 4),
                        (f"shard recover {min(cluster.shards.rows())} --yes", 4), ("shard recover 999 --yes", 3)):
        cluster.baton(*words.split(), code=code)


def while_one_is_down_no_other_may_stop(cluster: Cluster) -> None:
    cluster.managers[2].kill()
    check_counts(cluster, 3, degraded=3)
    shards = cluster.shards.await_rows(lambda shards: all(copies_of(row)["m3"] == "down" for row in shards.values()), "its copies are down")
    refused = subprocess.run(cluster.command("manager", "can-stop", "m2"), capture_output=True, text=True, check=False)
    assert refused.returncode == 4 and all(str(shard) in refused.stderr.replace("m2", "").replace("m3", "") for shard in shards), refused
    cluster.baton("manager", "can-stop", "m3")


@pytest.mark.cluster(copies=1)
def test_the_commands_work_under_load(cluster):
    with Load(cluster):
        for step in (one_copy_is_ok_while_its_manager_is_up_and_two_managers_get_no_more,
                     the_wish_for_three_may_be_repeated_but_not_taken_back, rows_status_health_and_metrics_agree,
                     while_all_are_up_one_may_stop_but_none_is_removed_or_recovered, while_one_is_down_no_other_may_stop):
            step(cluster)
            cluster.start()
    cluster.stop_and_verify()


@pytest.mark.slow
def test_the_flag_counts_only_at_the_founding_and_several_centers_warn_of_one_copy():
    with Cluster(centers=3, copies=1) as cluster:
        cluster.group.leader().await_said("payloads have one copy")
        for center in cluster.centers:
            center.terminate()
            set_flag(center, "--replicas", "3")
        cluster.start()
        cluster.group.leader().await_said("--replicas does nothing")
        assert answer(cluster, "center", "status")["replicas"] == 1
    wrong = subprocess.run([BIN / "baton-center", "--replicas", "2", "--listen", "127.0.0.1:0", "--data", "/dev/null/center"],
                           capture_output=True, text=True, timeout=PATIENCE, check=False)
    assert wrong.returncode == 2 and "--replicas" in wrong.stderr, wrong


@pytest.mark.smoke
@pytest.mark.cluster(centers=3, copies=3, start=False)
def test_three_machines_outlive_any_one(cluster):
    for number, center in enumerate(cluster.centers, 1):
        center.arguments = ["--disk-free-min", "16MiB"]
        type_in(cluster, commands("A machine with three copies", number))
    cluster.start()
    with Load(cluster) as load:
        for machine in zip(cluster.centers, cluster.managers):
            follow(cluster, "Restarting managers", m2=machine[1].name)
            for daemon in machine:
                daemon.kill()
            load.await_progress()
            cluster.start()
    assert not any("payloads have one copy" in center.log.read_text() for center in cluster.centers)
    cluster.stop_and_verify()


@pytest.mark.slow
def test_dev_runs_three_copies():
    dev = Dev("--centers", "3", "--managers", "3", "--replicas", "3")
    try:
        dev.baton("produce", "-q", "q", stdin="x\n")
        await_condition(lambda: [(row["state"], len(row["copies"])) for row in map(
            json.loads, dev.baton("shard", "ls", "-o", "jsonl").splitlines())] == [("ok", 3)] * 3, PATIENCE, "all are ok")
        assert dev.baton("consume", "-q", "q", "-n", "1", "--wait", "60s") == "x\n"
    finally:
        dev.stop()
    assert dev.left_over() == []
