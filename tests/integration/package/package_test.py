#!/usr/bin/python3
"""The Debian package is complete and runs the main job on a machine without a checkout.

Usage: package_test.py BUILD. Packs what is in BUILD.
"""
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
TREE = HERE.parents[2]
FILES = ["/usr/bin/baton", "/usr/bin/baton-center", "/usr/bin/baton-manager", "/usr/include/baton/baton.h",
         "/usr/share/man/man1/baton.1.gz", "/usr/share/man/man8/baton-center.8.gz",
         "/usr/share/bash-completion/completions/baton", "/usr/share/zsh/", "/usr/share/fish/",
         "/usr/lib/systemd/system/baton-center.service", "/usr/lib/systemd/system/baton-manager@.service", "/etc/default/baton",
         "/usr/lib/systemd/system/baton-agent@.service", "/usr/lib/systemd/system/baton-daemons.target",
         "/usr/lib/systemd/system/baton-outbox@.service",
         "/usr/lib/systemd/system/baton-backup.service", "/usr/lib/systemd/system/baton-backup.timer",
         "/usr/share/doc/baton/copyright", "/usr/share/doc/baton/examples/main_job.py",
         "/usr/share/doc/baton/examples/haproxy.cfg", "/usr/share/doc/baton/examples/grafana/baton.json",
         "/usr/share/doc/baton/examples/prometheus/alerts.yml"]


def run(*command: object) -> str:
    done = subprocess.run([str(part) for part in command], capture_output=True, text=True, timeout=280, check=False)
    if done.returncode != 0:
        sys.exit(f"{' '.join(map(str, command))}: exit {done.returncode}\n{done.stdout[-3000:]}\n{done.stderr[-3000:]}")
    return done.stdout


def look_into(package: Path) -> None:
    names = re.findall(r"\s\.(/\S*)(?: ->.*)?$", run("dpkg-deb", "--contents", package), re.MULTILINE)
    missing = [file for file in FILES if not any(name.startswith(file) for name in names)]
    assert not missing, f"not in the package: {missing}"
    assert any(re.fullmatch(r"/usr/lib/(.*/)?libbaton\.a", name) for name in names)
    depends = run("dpkg-deb", "--field", package, "Depends")
    for library in ("libc6", "libstdc++6", "libprotobuf", "libleveldb", "libprometheus-cpp-core", "libcctz", "tzdata", "adduser"):
        assert library in depends, f"{library} is no dependency: {depends}"
    assert not re.search("prometheus-cpp-pu|civetweb|curl|nodejs", depends), f"needs too much: {depends}"
    assert "libpq5" in run("dpkg-deb", "--field", package, "Recommends") and "libpq5" not in depends
    assert "libcurl4" in run("dpkg-deb", "--field", package, "Recommends")
    assert "/etc/default/baton" in run("dpkg-deb", "--info", package, "conffiles")


def main() -> int:
    if not shutil.which("dpkg-shlibdeps") or not shutil.which("file"):
        print("skipped: needs dpkg-shlibdeps (dpkg-dev) and file")
        return 77
    build = Path(sys.argv[1]).resolve()
    with tempfile.TemporaryDirectory(prefix="baton-package-") as temporary:
        package = Path(run(TREE / "scripts/package.sh", "--build", build, "--output", temporary).strip())
        look_into(package)
        program = shutil.copy(HERE / "on_machine.py", temporary)
        done = subprocess.run([HERE / "scratch_root.py", f"{TREE},{build}", temporary, "/usr/bin/python3", program, package],
                              check=False)
        if done.returncode != 77:
            return done.returncode
        # Without a scratch machine, at least run the programs from outside the checkout.
        run("dpkg-deb", "--extract", package, f"{temporary}/root")
        environment = {**os.environ, "BATON_BIN": f"{temporary}/root/usr/bin"}
        job = f"{temporary}/root/usr/share/doc/baton/examples/main_job.py"
        return subprocess.run([job, "--limit", "40"], env=environment, cwd=temporary, check=False).returncode or 77


if __name__ == "__main__":
    sys.exit(main())
