"""Two rigs at once, on a machine that has never had a named network namespace."""
import os
import subprocess
from pathlib import Path

import pytest

from tests.rig.enter import NETNS

ENTER = Path(__file__).with_name("enter.py")


def waiting_rig():
    """A rig that has made a namespace, and uses it when its input ends."""
    rig = subprocess.Popen([ENTER, "sh", "-c", "ip netns add mine && echo made && cat && ip netns exec mine true"],
                           stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    assert rig.stdout.readline() == "made\n"
    return rig


@pytest.mark.rig
def test_a_rig_that_ends_leaves_the_namespaces_of_another():
    assert "RIG_FOLDER" in os.environ
    subprocess.run(["mount", "-t", "tmpfs", "fresh", NETNS.parent], check=True)  # Only the rig of this case sees it.
    assert not NETNS.exists()
    for rig in [waiting_rig(), waiting_rig()]:
        rig.communicate(timeout=60)
        assert rig.returncode == 0
