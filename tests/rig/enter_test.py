#!/usr/bin/python3
"""Two rigs at once, on a machine that has never had a named network namespace."""
import os
import subprocess
import sys
from pathlib import Path

from tests.integration.cases import run_cases
from tests.rig.enter import NETNS, SKIPPED, why_not


ENTER = Path(__file__).with_name("enter.py")
FRESH = ["unshare", "--mount", "--propagation", "private", "sh", "-c", f'mount -t tmpfs fresh {NETNS.parent} && exec "$@"', "-"]


def waiting_rig():
    """A rig that has made a namespace, and uses it when its input ends."""
    rig = subprocess.Popen([ENTER, "sh", "-c", "ip netns add mine && echo made && cat && ip netns exec mine true"],
                           stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    assert rig.stdout.readline() == "made\n"
    return rig


def a_rig_that_ends_leaves_the_namespaces_of_another():
    assert not NETNS.exists()
    for rig in [waiting_rig(), waiting_rig()]:
        rig.communicate(timeout=60)
        assert rig.returncode == 0


if __name__ == "__main__":
    if reason := why_not():
        print(f"skipped: {reason}")
        sys.exit(SKIPPED)
    if os.environ.get("RIG_FRESH") is None:
        os.execvpe(FRESH[0], [*FRESH, sys.executable, *sys.argv], {**os.environ, "RIG_FRESH": "1"})
    run_cases([a_rig_that_ends_leaves_the_namespaces_of_another])
