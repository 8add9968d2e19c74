#!/usr/bin/python3
"""CMake refuses a C-Raft that is known to lose committed entries, and says where to get another.

The argument is the C++ compiler.
"""
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
HEADERS = {
    "no version": "",
    "0.15.0": "#define RAFT_VERSION_MAJOR 0\n#define RAFT_VERSION_MINOR 15\n#define RAFT_VERSION_RELEASE 0\n",
}


class Dependencies(unittest.TestCase):
    def test_an_old_c_raft_is_refused(self) -> None:
        with tempfile.TemporaryDirectory(prefix="baton_dependencies_") as folder:
            for name, header in HEADERS.items():
                with self.subTest(name):
                    (Path(folder) / "raft.h").write_text(header)
                    done = subprocess.run(["cmake", "-S", ROOT, "-B", f"{folder}/build", "-G", "Ninja",
                                           f"-DCMAKE_CXX_COMPILER={sys.argv[1]}", f"-DBATON_RAFT_INCLUDE={folder}"],
                                          capture_output=True, text=True, check=False)
                    self.assertNotEqual(done.returncode, 0)
                    self.assertRegex(" ".join(done.stderr.split()), r"needs C-Raft 0\.22\.1 or later.*bookworm-backports")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
