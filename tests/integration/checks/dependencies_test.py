#!/usr/bin/python3
"""CMake accepts exactly the C-Raft that the driver was written for, and says where to get it.

The arguments are the header and the library that the build has found.
"""
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
RELEASE = Path(sys.argv[1]).read_text()
OTHERS = {
    "no version": "",
    "0.15.1": RELEASE.replace("RAFT_VERSION_MINOR 22", "RAFT_VERSION_MINOR 15"),
    "0.22.2": RELEASE.replace("RAFT_VERSION_RELEASE 1", "RAFT_VERSION_RELEASE 2"),
    "a later commit with the same number": RELEASE + "/* changed */\n",
}


def configure(header):
    with tempfile.TemporaryDirectory(prefix="baton_dependencies_") as folder:
        Path(folder, "raft.h").write_text(header)
        Path(folder, "CMakeLists.txt").write_text(
            f'cmake_minimum_required(VERSION 3.25)\nproject(small NONE)\ninclude("{ROOT}/cmake/BatonRaft.cmake")\n')
        return subprocess.run(["cmake", "-S", folder, "-B", f"{folder}/build", "-G", "Ninja", f"-DBATON_RAFT_INCLUDE={folder}",
                               f"-DBATON_RAFT_LIBRARY={sys.argv[2]}"], capture_output=True, text=True, check=False)


class Dependencies(unittest.TestCase):
    def test_any_other_c_raft_is_refused(self):
        for name, header in OTHERS.items():
            with self.subTest(name):
                done = configure(header)
                self.assertNotEqual(done.returncode, 0)
                self.assertRegex(" ".join(done.stderr.split()), r"needs exactly the release 0\.22\.1.*bookworm-backports")

    def test_the_release_is_accepted_however_it_was_configured(self):
        for header in (RELEASE, RELEASE.replace("#define RAFT__LEGACY_\n", "#define RAFT__LEGACY_yes\n")):
            done = configure(header)
            self.assertEqual(done.returncode, 0, done.stderr)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
