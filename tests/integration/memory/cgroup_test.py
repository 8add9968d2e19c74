"""Boots User Mode Linux, and runs cgroup_guest.py there. The guest has cgroups v2 of its own, whatever this machine has."""
import subprocess

import pytest

from tests.harness.paths import BIN, ROOT
from tests.integration.deployment.engine import folder
from tests.integration.deployment.systemd_trial import COPIED, SECONDS_MAX, boot

INIT = """#!/bin/sh
export PATH=/usr/sbin:/usr/bin BATON_BIN=/programs/bin NO_COLOR=1 PYTHONDONTWRITEBYTECODE=1
mount -t proc proc /proc
mount -t sysfs sys /sys
mount -t cgroup2 cgroups /sys/fs/cgroup
[ -e /dev/ubda ] || mount -t devtmpfs dev /dev
mount -o noinit_itable /dev/ubda /tmp
ip link set lo up
cd /tmp
python3 -m pytest -sv -p no:cacheprovider /source/tests/integration/memory/cgroup_guest.py
echo the guest ends with $?
echo o > /proc/sysrq-trigger
"""


@pytest.mark.rig
@pytest.mark.slow
@pytest.mark.timeout(2 * SECONDS_MAX)
def test_centers_under_a_real_limit():
    root = folder("root")
    for name in ("dev", "proc", "sys", "tmp"):
        folder(f"root/{name}")
    subprocess.run(["cp", "-a", "--parents", *COPIED, root], check=True, cwd="/")
    for source, target in (("/usr", "usr"), (ROOT, "source"), (BIN.parent, "programs")):
        subprocess.run(["mount", "--bind", "-o", "ro", source, folder(f"root/{target}")], check=True)
    (root / "init").write_text(INIT)
    (root / "init").chmod(0o755)
    assert boot(root) == 0
