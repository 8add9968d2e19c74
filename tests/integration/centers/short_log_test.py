"""A center whose log ends before its archive: what fsck says, what the center does, and the runbook's way out."""
import re
import shutil

import pytest

from tests.harness.backups import backup_of
from tests.harness.cluster import Cluster
from tests.harness.daemon import Center, examine
from tests.harness.rest import submit
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.centers.mishaps import back_up, go_back
from tests.integration.releases.directories import answer

MANY_SEGMENTS = ["--snapshot-log-bytes", "1KiB"]


def lose_end_of_log(cluster: Cluster, center: Center) -> dict[str, str]:
    """Leaves the center stopped, with an older log beside its present archive. Returns the tasks that the log lacks."""
    def segments() -> int:
        return len(list((center.data / "archive").glob("segment-*")))
    back_up(cluster, center)
    wanted, tasks = segments() + 3, {}

    def has_archived() -> bool:
        tasks.update(submit(cluster.door(), "q", "lost"))
        cluster.baton("queue", "set", f"q{len(tasks)}", "--lease", "1m")
        return segments() >= wanted
    await_condition(has_archived, PATIENCE, "segments of the archive were finished")
    center.terminate()
    shutil.rmtree(backup_of(center) / "archive")
    shutil.copytree(center.data / "archive", backup_of(center) / "archive")
    go_back(center)
    return tasks


def refusal_of(center: Center) -> str:
    center.launch()
    center.await_exit(1)
    found = re.search(r"the log has lost its end: it stops at entry \d+", center.said())
    assert found, center.said()
    return found[0]


@pytest.mark.cluster(centers=1, managers=1, center_arguments=MANY_SEGMENTS)
def test_a_sole_center_refuses_until_the_loss_is_accepted(cluster):
    center = cluster.center
    tasks = lose_end_of_log(cluster, center)
    said = examine(center, "fsck", 1)
    assert "has lost its end" in said and "the center refuses to start with this directory" in said, said
    # A service manager starts it again and again, which must not fill the gap with new entries.
    assert refusal_of(center) == refusal_of(center) == refusal_of(center)

    (center.data / "archive").rename(cluster.folder / "archive.old")
    center.arguments.append("--restored=2")
    cluster.start()

    assert answer(cluster, "center", "status")["generation"] == 2
    cluster.await_known("q", len(tasks))
    cluster.check_delivers("q", tasks)
    cluster.stop_and_verify()


@pytest.mark.cluster(centers=3, managers=1, center_arguments=MANY_SEGMENTS)
def test_fsck_warns_of_a_center_with_other_voters_but_does_not_say_that_it_refuses(cluster):
    center = cluster.group.followers()[0]
    tasks = lose_end_of_log(cluster, center)

    said = examine(center, "fsck", 1)
    assert "has lost its end" in said and "do not start the center" in said, said
    assert "the center starts with this directory" in said and "refuses" not in said, said

    cluster.start()
    cluster.baton("center", "transfer", center.name)
    cluster.check_delivers("q", tasks)
    cluster.stop_and_verify()
