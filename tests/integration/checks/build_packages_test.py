"""The product's build uses no library, header or program that the packages of [build] do not bring.

The tree in which the product was built tells which headers the sources include.
All else comes from configuring preset release, as scripts/run.sh does. GCC, CMake and Node.js are left out, since
scripts/lib/toolchain.sh provides them.
"""
import os
import re
import shutil
import subprocess
from collections import defaultdict
from pathlib import Path

import pytest

from tests.harness.installed import GCC, gcc_folder
from tests.harness.paths import BUILD, ROOT, build_setting

PATH = "/usr/bin:/bin"
# CMake takes LLVM's tools where they are installed, and otherwise binutils'. It also does without the others.
OPTIONAL = re.compile(r"CMAKE_(ADDR2LINE|AR|DLLTOOL|NM|OBJCOPY|OBJDUMP|RANLIB|READELF|STRIP|CXX_COMPILER_\w+)|PKG_CONFIG_EXECUTABLE")


def output_of(*command, check=True):
    return subprocess.run(command, cwd=ROOT, env={"PATH": PATH}, capture_output=True, text=True, check=check).stdout


def with_dependencies(wanted):
    """Returns these packages, those that every Debian has, and all that they depend on."""
    depends, providers, left = {}, defaultdict(list), list(wanted)
    fields = "${db:Status-Status}\t${Package}\t${Essential}\t${Provides}\t${Pre-Depends},${Depends}\n"
    for line in re.sub(r"\(.*?\)|:any| ", "", output_of("dpkg-query", "-W", "-f", fields)).splitlines():
        state, package, essential, provides, needs = line.split("\t")
        if state == "installed":
            depends[package] = list(filter(None, needs.split(",")))
            left += [package] * (essential == "yes")
            providers[package].insert(0, package)
            for name in provides.split(","):
                providers[name].append(package)
    found = set()
    while left:
        choices = [package for name in left.pop().split("|") for package in providers[name]]
        if choices and choices[0] not in found:
            found.add(choices[0])
            left += depends[choices[0]]
    return found


def files_used(build):
    cmake = Path(build_setting("CMAKE_COMMAND"))
    output_of(cmake, "--preset", "release", "-B", build, "-DBATON_CCACHE=OFF", "-DBATON_PACKAGE_DATABASE=", f"-DBATON_GCC={GCC}")
    found = re.findall(r"^(\w+):(?:FILE)?PATH=(/.*)", (build / "CMakeCache.txt").read_text(), re.MULTILINE)
    files = {path for name, path in found if not name.startswith("CMAKE_INSTALL_")}
    commands = output_of("ninja", "-C", build, "-t", "commands", "baton_product")
    files.update(re.findall(r"(?<= )/[^\s\"]+", commands + (build / "build.ninja").read_text()))
    files.update(shutil.which(name, path=PATH) or "" for name in set(re.findall(r"(?m)(?:^|&& )(\S+)", commands)))
    for name in set(re.findall(r" -l(\S+)", commands)):
        files.update(output_of("clang++-22", f"-print-file-name=lib{name}.{kind}").strip() for kind in ("so", "a"))
    # Ninja lists only the objects that this tree has too, so none of the tests.
    shutil.copy(BUILD / ".ninja_deps", build)
    # Clang also lists tsan_interface.h, because GCC's C++ library asks whether that header exists.
    files.update(re.findall(r"(?m)^    (/.*)(?<!ignorelist\.txt)(?<!/tsan_interface\.h)$", output_of("ninja", "-C", build, "-t", "deps")))
    files -= {path for name, path in found if OPTIONAL.fullmatch(name)}
    # A link such as libfoo.so is in another package than the file that it points to, so only its folder is resolved.
    paths = {Path(file).parent.resolve() / Path(file).name for file in files if file.startswith("/") and os.path.exists(file)}
    tools = [GCC, gcc_folder(), Path(build_setting("CMAKE_ROOT")), *map(cmake.with_name, ("cmake", "ccmake", "cpack", "ctest"))]
    return {path for path in paths if not any(path.is_relative_to(own) for own in (ROOT, BUILD.resolve(), build, *tools))}


@pytest.fixture(scope="module")
def used(tmp_path_factory):
    return files_used(tmp_path_factory.mktemp("build"))


def listed():
    return set(output_of("bash", "-c", "source scripts/lib/packages.sh; packages_for build").split())


def lacking(used, packages):
    brought = set(output_of("dpkg-query", "-L", *with_dependencies(packages), check=False).splitlines())
    # Debian 12 lists some files under /bin and /lib, which are links into /usr.
    return sorted(file for file in map(str, used) if not {file, file.removeprefix("/usr")} & brought)


def test_the_listed_packages_bring_all_that_the_build_uses(used):
    assert lacking(used, listed())[:20] == [], "add their packages to [build] in scripts/packages.txt"


def test_a_package_that_is_not_listed_is_noticed(used):
    files = lacking(used, listed() - {"libleveldb-dev", "libcli11-dev", "protobuf-compiler", "libraft-dev"})
    assert {"db.h", "App.hpp", "protoc", "libraft.a"} <= {Path(file).name for file in files}
