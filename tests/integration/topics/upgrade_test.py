"""Topics beside the real daemons of 0.2.0."""
import subprocess

import pytest

from tests.harness.old_programs import programs_of
from tests.harness.paths import BIN
from tests.harness.topics import check_numbers
from tests.harness.waiting import PATIENCE


@pytest.mark.slow
@pytest.mark.parametrize("order", (("center", "m1", "m2"), ("m1", "m2", "center")))
@pytest.mark.cluster(managers=0, start=False)
def test_topics_are_refused_in_each_step_of_an_upgrade_and_work_after_the_last(cluster, order):
    old = programs_of("0.2.0")

    def check_all_refuse() -> None:
        for manager in cluster.managers:
            for words in ("create t", "ls", "publish t", "read t", "get t e", "subscribe t -q q"):
                done = subprocess.run(cluster.command("topic", *words.split(), managers=manager.address), input=b"x", capture_output=True,
                                      timeout=PATIENCE, check=False)
                assert done.returncode == 1 and b"unsupported_version" in done.stderr, (manager.name, done)

    cluster.center.programs = old
    daemons = {"center": cluster.center.start()}
    for name in ("m1", "m2"):
        daemons[name] = cluster.add_manager(name)
        daemons[name].programs = old
        daemons[name].start()
    for name in order:
        check_all_refuse()
        daemons[name].programs = BIN
        daemons[name].restart()
    check_all_refuse()
    cluster.baton("center", "finalize", "--yes")
    cluster.baton("topic", "create", "t")
    cluster.baton("topic", "subscribe", "t", "-q", "q")
    assert cluster.baton("topic", "publish", "t", stdin="1", managers=cluster.addresses(1)) == "1\n"
    check_numbers(cluster.rows("topic", "read", "t"), 1, 1)
    assert cluster.consume("q", 1)[0]["name"] == "t@1"
