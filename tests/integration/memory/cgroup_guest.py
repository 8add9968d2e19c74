"""Three centers in cgroups with a real limit, and with the default --memory-max. cgroup_test.py runs this in its guest."""
import re
from pathlib import Path

import pytest

from tests.harness.cluster import Cluster
from tests.harness.paths import BIN
from tests.harness.rest import await_metrics, metrics, submit
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.centers.mishaps import back_up, go_back
from tests.integration.memory.backlog import fill, fill_with_children, status

CGROUPS = Path("/sys/fs/cgroup")
LIMIT = 48 << 20


def confine(center):
    """The limit is on the cgroup above the center's own, as with a slice of systemd or a pod."""
    (CGROUPS / "cgroup.subtree_control").write_text("+memory")
    (own := CGROUPS / center.name / "center").mkdir(parents=True)
    (own.parent / "memory.max").write_text(str(LIMIT))
    center.prefix = ["sh", "-c", f'echo $$ > {own}/cgroup.procs && exec "$@"', "sh"]


def kills_of(center):
    return int(re.search(r"^oom_kill (\d+)", (CGROUPS / center.name / "memory.events").read_text(), re.M)[1])


def tell_peak(center, step):
    peak = re.search(r"VmHWM:\s+(\d+)", Path(f"/proc/{center.process.pid}/status").read_text())[1]
    print(f"{step}: {center.name} has had at most {int(peak) >> 10} MiB resident, including the mapped program", flush=True)


@pytest.mark.timeout(800)
def test_a_backlog_gets_no_center_killed():
    flags = ["--election-timeout", "2s", "--snapshot-log-bytes", "1MiB"]
    with Cluster(centers=3, managers=1, start=False, center_arguments=flags) as cluster:
        for center in cluster.centers:
            confine(center)
        (BIN / "baton-center").read_bytes()  # So that the cache of the program counts for none of the cgroups.
        cluster.start()
        assert metrics(cluster.center.http)["baton_center_memory_max_bytes"] == LIMIT // 3
        confirmed = fill(cluster, share=0.7)
        follower = cluster.group.followers()[0]
        tell_peak(follower, f"{confirmed} tasks")
        back_up(cluster, follower)
        confirmed += fill(cluster)
        children, parents = fill_with_children(cluster)
        waiting = status(cluster)["tasks_waiting"]
        assert waiting >= confirmed + children - len(parents)
        leader = cluster.group.leader()
        tell_peak(leader, f"{waiting} tasks")

        cluster.baton("backup", "create", cluster.folder / "backup", timeout=300)
        tell_peak(leader, "snapshot")

        # The follower loads its own large ledger, and then the leader's beside it.
        go_back(follower)
        cluster.start()
        follower.await_said("caught up by transfer")
        tell_peak(follower, "catch-up")

        leader.restart()
        cluster.await_up()
        tell_peak(leader, "restart")

        assert status(cluster)["tasks_waiting"] == waiting
        cluster.consume("backlog", 100)
        cluster.baton("queue", "purge", "backlog", "--yes", "--timeout", "1m")  # The guest would take minutes to run them all.
        for center in cluster.centers:
            await_metrics(center, {"baton_center_memory_refusing": 0})
        await_condition(lambda: not status(cluster)["memory_refusing"], PATIENCE, "the leader knows it")
        submit(cluster.managers[0], "afterwards")
        assert [kills_of(center) for center in cluster.centers] == [0, 0, 0]
