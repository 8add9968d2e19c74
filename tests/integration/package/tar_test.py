"""The archive runs wherever it is unpacked, and takes no library but glibc from the system."""
import os
import re
import subprocess
import sys
import tarfile
from pathlib import Path

from tests.harness.paths import BUILD, ROOT

GLIBC = re.compile(r"(ld-linux.*|libc|libdl|libm|libresolv)\.so\.\d")


def loaded_by(*command):
    done = subprocess.run(command, env={"LD_DEBUG": "files"}, capture_output=True, text=True, timeout=120, check=False)
    return {Path(name) for name in re.findall("calling init: (.*)", done.stderr)}


def test_the_archive_runs_anywhere_with_its_own_libraries(tmp_path):
    packed = subprocess.check_output([ROOT / "scripts/package.sh", "--tar", "--build", BUILD, "--output", tmp_path],
                                     text=True, umask=0o077).strip()
    with tarfile.open(packed) as archive:
        archive.extractall(f"{tmp_path}/my programs: ü")
        assert all(member.mode & 0o044 == 0o044 and member.uid == 0 for member in archive), "another user could not read it"
    folder, = Path(tmp_path, "my programs: ü").iterdir()
    link = Path(tmp_path, "baton")
    link.symlink_to(folder / "bin/baton")

    usual = {library for program in folder.glob("bin/*") for library in loaded_by(program, "--version")}
    with_sql = loaded_by(link, "archive", "--once", "--postgres", "no address at all")
    assert "libpq.so.5" in {library.name for library in with_sql - usual}, with_sql
    (key := Path(tmp_path, "key")).write_text("whsec_" + "A" * 32)
    with_curl = loaded_by(link, "consume", "-q", "none", "--post", "no address at all", "--signing-key-file", key)
    assert "libcurl.so.4" in {library.name for library in with_curl - usual}, with_curl
    for library in usual | with_sql | with_curl:
        assert library.resolve().is_relative_to(folder.resolve()) != bool(GLIBC.fullmatch(library.name)), library

    subprocess.run([sys.executable, "-m", "scripts.lib.main_job", "--limit", "10"],
                   env={**os.environ, "BATON_BIN": f"{folder}/bin"}, check=True)
