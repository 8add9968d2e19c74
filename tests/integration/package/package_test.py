"""The Debian package is complete and runs the main job on a machine without a checkout."""
import re
import shutil
from pathlib import Path

import pytest

from tests.harness.installed import run
from tests.harness.paths import BUILD, ROOT
from tests.integration.package import scratch_root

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


@pytest.fixture(scope="module")
def package(tmp_path_factory):
    if not shutil.which("dpkg-shlibdeps") or not shutil.which("file"):
        pytest.skip("needs dpkg-shlibdeps (dpkg-dev) and file")
    return Path(run(ROOT / "scripts/package.sh", "--build", BUILD, "--output", tmp_path_factory.mktemp("package")).strip())


def test_the_package_has_its_files_and_dependencies(package):
    names = re.findall(r"\s\.(/\S*)(?: ->.*)?$", run("dpkg-deb", "--contents", package), re.MULTILINE)
    missing = [file for file in FILES if not any(name.startswith(file) for name in names)]
    assert not missing, f"not in the package: {missing}"
    assert any(re.fullmatch(r"/usr/lib/(.*/)?libbaton\.a", name) for name in names)
    depends = run("dpkg-deb", "--field", package, "Depends")
    for library in ("libc6", "libprotobuf", "libleveldb", "libprometheus-cpp-core", "libcctz", "tzdata", "adduser"):
        assert library in depends, f"{library} is no dependency: {depends}"
    assert "libstdc++6" in depends or "/usr/lib/baton/libstdc++.so.6" in names
    assert not re.search("prometheus-cpp-pu|civetweb|curl|nodejs", depends), f"needs too much: {depends}"
    assert "libpq5" in run("dpkg-deb", "--field", package, "Recommends") and "libpq5" not in depends
    assert "libcurl4" in run("dpkg-deb", "--field", package, "Recommends")
    assert "/etc/default/baton" in run("dpkg-deb", "--info", package, "conffiles")


@pytest.mark.skipif(not shutil.which("systemd-analyze"), reason="needs systemd")
def test_the_package_is_installed_used_and_purged(package):
    if reason := scratch_root.why_not():
        pytest.skip(reason)
    program = shutil.copy(Path(__file__).with_name("on_machine.py"), package.parent)
    run(scratch_root.__file__, f"{ROOT},{BUILD.resolve()}", package.parent, "/usr/bin/python3", program, package)


def test_the_unpacked_package_runs_the_main_job(package, tmp_path, monkeypatch):
    run("dpkg-deb", "--extract", package, tmp_path)
    monkeypatch.setenv("BATON_BIN", f"{tmp_path}/usr/bin")
    monkeypatch.delenv("PYTHONPATH")
    run(tmp_path / "usr/share/doc/baton/examples/main_job.py", "--limit", "40", cwd=tmp_path)


def test_the_programs_take_no_library_from_the_machine_that_built_them(package, tmp_path):
    run("dpkg-deb", "--extract", package, tmp_path)
    own = tmp_path / "usr/lib/baton/libstdc++.so.6"
    assert own.exists() == (BUILD / "lib/baton/libstdc++.so.6").exists()
    for program in ("baton", "baton-center", "baton-manager"):
        paths = re.findall(r"(?:RPATH|RUNPATH) +(.*)", run("objdump", "-p", tmp_path / "usr/bin" / program))
        assert paths == ["$ORIGIN/../lib/baton"] * own.exists()
    assert not own.exists() or not re.search("RPATH|RUNPATH", run("objdump", "-p", own))
