"""A build follows an upgrade of a system header, although the new file has an old modification time."""
import os
import subprocess
import sys

from tests.harness.paths import ROOT

PROJECT = f"""cmake_minimum_required(VERSION 4.4)
project(small CXX)
include("{ROOT}/cmake/BatonSystemUpgrades.cmake")
foreach(name plain precompiled)
  add_executable(${{name}} main.cc)
endforeach()
target_precompile_headers(precompiled PRIVATE <library.h>)
"""


def run_here(tmp_path, *command):
    done = subprocess.run(command, cwd=tmp_path / "tree", capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def install(tmp_path, version):
    header = tmp_path / "library.h"
    header.write_text(f'#pragma once\n#define VERSION "{version}"\n')
    os.utime(header, (version, version))
    (tmp_path / "status").write_text(str(version))


def test_what_included_an_upgraded_header_is_rebuilt_and_nothing_else(tmp_path):
    (tmp_path / "tree").mkdir()
    (tmp_path / "tree/CMakeLists.txt").write_text(PROJECT)
    (tmp_path / "tree/main.cc").write_text(
        '#include <library.h>\nextern "C" int puts(const char*);\nint main() { puts(VERSION); }\n')
    install(tmp_path, 1000)
    run_here(tmp_path, "cmake", "-G", "Ninja", "-B", "build", "-DCMAKE_CXX_COMPILER=clang++-22",
             f"-DCMAKE_CXX_FLAGS=-isystem {tmp_path}",
             f"-DPython3_EXECUTABLE={sys.executable}", f"-DBATON_PACKAGE_DATABASE={tmp_path}/status")
    run_here(tmp_path, "ninja", "-C", "build")

    install(tmp_path, 2000)
    run_here(tmp_path, "ninja", "-C", "build")
    assert [run_here(tmp_path, "build/plain"), run_here(tmp_path, "build/precompiled")] == ["2000\n", "2000\n"]

    (tmp_path / "status").write_text("another package")
    assert "no work to do" in run_here(tmp_path, "ninja", "-C", "build")
