"""CMake accepts exactly the C-Raft that the driver was written for, and says where to get it."""
import re
import subprocess
import tempfile
from pathlib import Path

import pytest

from tests.harness.paths import ROOT, build_setting

OTHERS = {
    "no version": lambda release: "",
    "0.15.1": lambda release: release.replace("RAFT_VERSION_MINOR 22", "RAFT_VERSION_MINOR 15"),
    "0.22.2": lambda release: release.replace("RAFT_VERSION_RELEASE 1", "RAFT_VERSION_RELEASE 2"),
    "a later commit with the same number": lambda release: release + "/* changed */\n",
}


@pytest.fixture
def release():
    """The header that the build has found."""
    return Path(build_setting("BATON_RAFT_INCLUDE"), "raft.h").read_text()


def configure(header):
    with tempfile.TemporaryDirectory(prefix="baton_dependencies_") as folder:
        Path(folder, "raft.h").write_text(header)
        Path(folder, "CMakeLists.txt").write_text(
            f'cmake_minimum_required(VERSION 4.4)\nproject(small NONE)\ninclude("{ROOT}/cmake/BatonRaft.cmake")\n')
        return subprocess.run(["cmake", "-S", folder, "-B", f"{folder}/build", "-G", "Ninja", f"-DBATON_RAFT_INCLUDE={folder}",
                               f"-DBATON_RAFT_LIBRARY={build_setting('BATON_RAFT_LIBRARY')}"],
                              capture_output=True, text=True, check=False)


@pytest.mark.parametrize("name", OTHERS)
def test_any_other_c_raft_is_refused(release, name):
    done = configure(OTHERS[name](release))
    assert done.returncode != 0
    assert re.search(r"needs exactly the release 0\.22\.1.*bookworm-backports", " ".join(done.stderr.split()))


def test_the_release_is_accepted_however_it_was_configured(release):
    for header in (release, release.replace("#define RAFT__LEGACY_\n", "#define RAFT__LEGACY_yes\n")):
        done = configure(header)
        assert done.returncode == 0, done.stderr
