"""Two copies of a small project with Baton's options share one ccache, for units of several sources too."""
import os
import re
import shutil
import subprocess

import pytest

from tests.harness.paths import ROOT

FILES = {
    "CMakeLists.txt": """cmake_minimum_required(VERSION 4.4)
project(small CXX)
include(cmake/BatonOptions.cmake)
add_executable(small part/main.cc part/name.cc)
""",
    "part/main.cc": 'extern "C" int puts(const char*);\nconst char* name();\nint main() { puts(name()); }\n',
    "part/name.cc": "const char* name() { return __FILE__; }\n",
}


def run_in(tree, *command):
    environment = os.environ | {"CCACHE_DIR": str(tree.parent / "cache")}
    return subprocess.run(command, cwd=tree, env=environment, stdout=subprocess.PIPE, text=True, check=True).stdout


def built(tree, *options):
    shutil.copytree(ROOT / "cmake", tree / "cmake")
    (tree / "part").mkdir()
    for name, text in FILES.items():
        (tree / name).write_text(text)
    run_in(tree, "cmake", "-G", "Ninja", "-B", "build/ci", "-DCMAKE_CXX_COMPILER=clang++-22", "-DCMAKE_UNITY_BUILD=ON", *options)
    run_in(tree, "ninja", "-C", "build/ci")
    return tree


@pytest.mark.skipif(not shutil.which("ccache"), reason="needs ccache")
def test_a_second_tree_compiles_nothing_until_it_differs(tmp_path):
    built(tmp_path / "first")
    second = built(tmp_path / "second & last")
    assert re.search(r"(?m)^direct_cache_hit\s+1$", run_in(second, "ccache", "--print-stats"))
    assert run_in(second, "build/ci/bin/small") == "part/name.cc\n"
    assert "no work to do" in run_in(second, "ninja", "-C", "build/ci")

    (second / "part/name.cc").write_text('const char* name() { return "changed"; }\n')
    run_in(second, "ninja", "-C", "build/ci")
    assert run_in(second, "build/ci/bin/small") == "changed\n"


@pytest.mark.skipif(not shutil.which("ccache"), reason="needs ccache")
def test_a_ccache_that_is_installed_later_rebuilds_nothing(tmp_path):
    hiding = tmp_path / "hide.cmake"
    hiding.write_text(f'set(CMAKE_FIND_ROOT_PATH "{tmp_path}/empty")\nset(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM ONLY)\n')
    tree = built(tmp_path / "tree", f"-DCMAKE_PROJECT_INCLUDE={hiding}", "-DBATON_LLD=OFF")
    assert "CCACHE" not in run_in(tree, "ninja", "-C", "build/ci", "-t", "commands")
    hiding.write_text("")
    run_in(tree, "cmake", "build/ci")
    assert "no work to do" in run_in(tree, "ninja", "-C", "build/ci")
