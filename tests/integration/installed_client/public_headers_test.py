"""Each installed header of the client library compiles alone as C++20, from the installed folder only,
and reaches nothing but the standard library."""
import os
import subprocess

import pytest

from tests.harness.installed import GCC, gcc_folder, install
from tests.harness.paths import BUILD

FOREIGN = ("google/", "boost/", "leveldb/", "spdlog/", "openssl/")


@pytest.mark.skipif(not GCC.exists(), reason=f"needs {GCC}")
def test_each_header_compiles_alone_and_reaches_only_the_standard_library(tmp_path):
    install(BUILD, tmp_path)
    standard = ("/usr/", f"{gcc_folder()}/include/")
    root = tmp_path / "include/baton"
    headers = sorted(str(file.relative_to(root)) for file in root.rglob("*.h"))
    assert {"baton.h", "client/client.h", "client/producer.h", "client/consumer.h", "client/admin.h"} <= set(headers)
    for header in headers:
        # Compiling and listing what was read, in one go; a main, so that the header is used as a user would.
        done = subprocess.run([GCC, "-std=c++20", "-Wall", "-Wextra", "-Wpedantic", "-Wshadow", "-Werror", "-I", root,
                               "-x", "c++", "-c", "-o", "/dev/null", "-H", "-"],
                              input=f"#include <{header}>\nint main() {{}}\n", capture_output=True, text=True, check=False)
        assert done.returncode == 0, f"{header} does not compile alone:\n{done.stderr[-3000:]}"
        read = [line.lstrip(". ") for line in done.stderr.splitlines() if line.startswith(".")]
        strange = [name for name in read if any(part in name for part in FOREIGN)]
        assert not strange, f"{header} reaches {strange[0]}"
        outside = [name for name in read if name.startswith("/") and not name.startswith(str(root))
                   and not os.path.realpath(name).startswith(standard)]
        assert not outside, f"{header} reaches {outside[0]}"
