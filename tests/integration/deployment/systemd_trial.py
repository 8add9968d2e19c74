"""Boots User Mode Linux with systemd as process 1, and runs the cases of systemd_guest.py there.

The guest has no network. It sees this machine's /usr and the sources read-only, and writes to a disk image of its own.
`scripts/dev rehearse systemd` gives this file to pytest, and sets BATON_OLD_BIN.
"""
import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest

from tests.harness.paths import BUILD, ROOT
from tests.integration.deployment.engine import folder
from tests.integration.operations.operator_tools import program

SECONDS_MAX = 900
COPIED = ("/bin", "/sbin", "/lib", "/lib64", "/etc/alternatives", "/etc/ld.so.cache", "/etc/login.defs", "/etc/os-release", "/etc/pam.d",
          "/var/lib/dpkg/status", "/var/lib/dpkg/info/format")
FILES = {
    "init": """#!/bin/sh -e
export PATH=/usr/sbin:/usr/bin
mount -t proc proc /proc
[ -e /dev/ubda ] || mount -t devtmpfs dev /dev
insmod "/usr/lib/uml/modules/$(uname -r)/kernel/fs/overlayfs/overlay.ko"
mount -o noinit_itable /dev/ubda /mnt
mkdir /mnt/changes /mnt/work /mnt/root
mount -t overlay -o lowerdir=/,upperdir=/mnt/changes,workdir=/mnt/work root /mnt/root
cd /mnt/root
rm -f usr/sbin/policy-rc.d
pivot_root . mnt
exec chroot . /lib/systemd/systemd --unit=trial.service --show-status=no
""",
    "etc/systemd/system/trial.service": """[Unit]
SuccessAction=poweroff-force
FailureAction=poweroff-force
[Service]
Environment=BATON_BIN=/usr/bin NO_COLOR=1
WorkingDirectory=/root
ExecStart=/bin/sh -c '/usr/bin/python3 -m pytest -sv /source/tests/integration/deployment/systemd_guest.py; echo the guest ends with $$?'
StandardOutput=tty
""",
    "etc/hosts": "127.0.0.1 localhost h1 h2 h3\n",
    "etc/nsswitch.conf": "hosts: files\n",
    "etc/machine-id": "1" * 32 + "\n"}
# These only take time, or look after programs of this machine.
MASKED = ("ldconfig", "systemd-binfmt", "systemd-firstboot", "systemd-journal-catalog-update", "systemd-sysusers", "systemd-tmpfiles-setup",
          "systemd-udev-trigger")


def make_root() -> Path:
    root = folder("root")
    for name in ("dev", "etc/systemd/system", "mnt", "proc", "root", "run", "sys", "var/lib/dpkg/updates", "var/log"):
        folder(f"root/{name}")
    for name in ("tmp", "var/tmp"):
        folder(f"root/{name}").chmod(0o1777)
    subprocess.run(["cp", "-a", "--parents", *COPIED, root], check=True, cwd="/")
    for name in ("passwd", "group"):
        shutil.copy(f"/usr/share/base-passwd/{name}.master", root / "etc" / name)
    for name, text in FILES.items():
        (root / name).write_text(text)
    (root / "init").chmod(0o755)
    for name in MASKED:
        (root / f"etc/systemd/system/{name}.service").symlink_to(os.devnull)
    for source, target in (("/usr", "usr"), (ROOT, "source")):
        subprocess.run(["mount", "--bind", "-o", "ro", source, folder(f"root/{target}")], check=True)
    shutil.copy(Path(os.environ["BATON_OLD_BIN"]).with_name("baton.deb"), root / "root/old.deb")
    new = subprocess.check_output([ROOT / "scripts/package.sh", "--build", BUILD, "--output", root], text=True)
    os.rename(new.strip(), root / "root/new.deb")
    return root


def boot(root: Path) -> int:
    scratch, code = folder("guest"), 1
    subprocess.run([program("mkfs.ext4"), "-q", scratch / "disk", "4G"], check=True, stdout=subprocess.DEVNULL)
    with subprocess.Popen(["timeout", "-sKILL", str(SECONDS_MAX), program("linux.uml"), "mem=2G", f"ubd0={scratch}/disk", "root=/dev/root",
                           "rootfstype=hostfs", f"hostfs={root}", "ro", "init=/init", f"uml_dir={scratch}", "con=null", "con0=null,fd:1",
                           "quiet"], env={"TMPDIR": str(scratch), "HOME": str(scratch)}, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          text=True, errors="replace", start_new_session=True) as guest:
        for line in guest.stdout:
            print(line, end="", flush=True)
            if found := re.match(r"the guest ends with (\d+)", line):
                code = int(found[1])
    return code


@pytest.mark.rig
@pytest.mark.timeout(2 * SECONDS_MAX)
def test_the_cases_pass_in_the_guest():
    program("linux.uml")
    os.umask(0o022)
    assert boot(make_root()) == 0
