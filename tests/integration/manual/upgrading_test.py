"""The guide on upgrading takes a cluster from the newest release to this version, and rolls a host back on the way.

A function stands in for apt-get. `scripts/dev rehearse` installs the real package under systemd."""
import shutil
from dataclasses import replace

import pytest

from scripts.lib.releases import RELEASES
from tests.harness.old_programs import programs_of
from tests.integration.manual.reader import Reader

OLD = RELEASES[-1].version
APT_GET = """new=$BATON_BIN; BATON_BIN=/tmp/old
apt-get() {
  case $* in *baton-new.deb) BATON_BIN=$new ;; *baton-old.deb) BATON_BIN=/tmp/old ;; esac
  systemctl restart baton-center baton-manager@m${HOSTNAME#h}
}"""


@pytest.mark.slow
def test_a_cluster_is_upgraded_rolled_back_and_finalized():
    programs = programs_of(OLD)
    with Reader("docs/guides/upgrading.md") as reader:
        shutil.copytree(programs, reader.machines.folder / "old")
        for host in ("h1", "h2", "h3"):
            reader.run(APT_GET, host)
        reader.start_cluster()
        reader.run("seq 1 3 | baton produce -q kept")
        reader.follow("Upgrade each host")
        reader.run("seq 4 6 | baton produce -q kept --manager h1:7101")
        assert reader.machines.attempt("baton center finalize --yes")[0] != 0
        reader.follow("Roll back")
        reader.wait_until(f"[ $(baton center ls | grep -c ' up .* {OLD} ') = 3 ]")
        for number in "123":
            for block in reader.section("Upgrade each host"):
                reader.type(replace(block, text=block.text.replace("1", number).replace(f"sleep {number}", "sleep 1")))
        reader.wait_until("baton center can-stop c1")
        reader.follow("Finalize")
        assert sorted(reader.run("baton consume -q kept -n 6 2> /dev/null").split()) == list("123456")
        reader.leave_to("deployment/validity_test.py", "From 0.3.0 or earlier", blocks=1)
