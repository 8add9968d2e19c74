"""A program that asks for an earlier version gets this one, and finds every name that it could have used."""
import re
from pathlib import Path

from tests.harness.installed import compiler_options, install, run
from tests.harness.paths import BUILD, build_setting

HERE = Path(__file__).resolve().parent

# Each folder of a project has imported targets of its own, as each program has.
PROJECT = """cmake_minimum_required(VERSION 4.4)
project(programs LANGUAGES CXX)
add_subdirectory(earlier)
add_subdirectory(unstated)
add_subdirectory(today)
add_subdirectory(versions)
"""
VERSIONS = """foreach(version "" 0.1 0.1.0 0.1...99 {version} {next})
  find_package(baton ${{version}} CONFIG QUIET)
  message(STATUS "asked for '${{version}}': ${{baton_FOUND}}")
endforeach()
"""
PROGRAM = """find_package(baton {version} CONFIG REQUIRED)
add_library({name} OBJECT {source})
target_link_libraries({name} PRIVATE baton::client)
"""
TODAY = """#include <baton.h>
#if defined(BATON_CHECK) || defined(BATON_CONCAT) || defined(BATON_RETURN_IF_ERROR)
#error "a macro of the tree"
#endif
// Names of the program's own, where the headers have none.
enum RegisterResult { kFine };
enum SettleVerdict { kKept };
using namespace baton;
RegisterResult result = kFine;
SettleVerdict verdict = kKept;
Status status;
"""


def installed_version(prefix: Path) -> tuple[int, int]:
    text = next(prefix.rglob("baton-config-version.cmake")).read_text()
    major, minor = re.search(r'PACKAGE_VERSION "(\d+)\.(\d+)', text).groups()
    return int(major), int(minor)


def test_the_library_serves_programs_that_ask_for_an_earlier_version(tmp_path):
    prefix, project = tmp_path / "prefix", tmp_path / "project"
    install(BUILD, prefix)
    major, minor = installed_version(prefix)
    assert (major, minor) > (0, 1), "the tree is newer than 0.1"
    this, following = f"{major}.{minor}", f"{major}.{minor + 1}"
    for name, version, source in (("earlier", "0.1", HERE / "names_of_0_1_0.cc"),
                                  ("unstated", "", HERE / "names_of_0_1_0.cc"), ("today", this, "today.cc")):
        (project / name).mkdir(parents=True)
        (project / name / "CMakeLists.txt").write_text(PROGRAM.format(name=name, version=version, source=source))
    (project / "today/today.cc").write_text(TODAY)
    (project / "versions").mkdir()
    (project / "versions/CMakeLists.txt").write_text(VERSIONS.format(version=this, next=following))
    (project / "CMakeLists.txt").write_text(PROJECT)
    said = run("cmake", "-S", project, "-B", project / "build", f"-DCMAKE_PREFIX_PATH={prefix}",
               *compiler_options(build_setting("CMAKE_CXX_COMPILER"), "-Wall -Wextra -Werror"))
    found = dict(re.findall(r"asked for '(.*)': (\d)", said))
    wanted = {"": "1", "0.1": "1", "0.1.0": "1", "0.1...99": "1", this: "1", following: "0"}
    assert found == wanted, f"{found} instead of {wanted}"
    run("cmake", "--build", project / "build")
