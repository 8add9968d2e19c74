"""The scripts use the GCC, CMake and Node.js on the PATH if these are new enough, and otherwise fetch them."""
import shutil
import subprocess

import pytest

from tests.harness.paths import ROOT

CURRENT = {"g++": "16.2.0", "cmake": "cmake version 4.4.0", "node": "v26.1.0", "npm": "11.0.0"}
# A stand-in that installs programs which print a high version, their place and their arguments.
MICROMAMBA = """for package; do :; done
echo "$package"
mkdir -p "$5/bin"
for name in cc gcc c++ g++ cmake cpack ctest node npm npx; do
  printf '#!/bin/sh\\necho 99.0 fetched "$@"\\n' >"$5/bin/$name"
  chmod +x "$5/bin/$name"
done"""


def run_with(folder, versions, script="install_toolchain; install_node", micromamba=True):
    """Runs the script on a machine whose tools print these versions."""
    (tools := folder / "bin").mkdir(exist_ok=True)
    for name in ("bash", "chmod", "ln", "mkdir", "sort", "uname"):
        (tools / name).unlink(missing_ok=True)
        (tools / name).symlink_to(shutil.which(name))
    programs = {name: f"echo {version}" for name, version in versions.items() if version}
    for name, text in (programs | ({"micromamba": MICROMAMBA} if micromamba else {})).items():
        (tools / name).write_text(f"#!/bin/sh\n{text}\n")
        (tools / name).chmod(0o755)
    return subprocess.run([tools / "bash", "-euc", f"source {ROOT}/scripts/lib/toolchain.sh; {script}"], capture_output=True,
                          text=True, env={"PATH": str(tools), "HOME": f"{folder}/my home"}, check=False)


@pytest.mark.parametrize("others", [{}, {"cmake": "cmake version 4.10.1"}, {"g++": "12.2.0", "g++-16": "16.1.0"}])
def test_nothing_is_fetched_if_the_tools_are_new_enough(tmp_path, others):
    done = run_with(tmp_path, CURRENT | others)
    assert (done.returncode, done.stdout, done.stderr) == (0, "", "")


@pytest.mark.parametrize("tool, version, package", [("g++", "12.2.0", "gxx=16"), ("cmake", "cmake version 4.3.9", "cmake=4.4"),
                                                    ("cmake", None, "cmake=4.4"), ("node", "v18.20.4", "nodejs=26"),
                                                    ("npm", None, "nodejs=26")])
def test_a_tool_that_is_too_old_or_missing_is_fetched_once_and_then_used(tmp_path, tool, version, package):
    versions, script = CURRENT | {tool: version}, f"install_toolchain; install_node; {tool} 'a b'"
    first, second = run_with(tmp_path, versions, script), run_with(tmp_path, versions, script)
    assert first.stderr.splitlines()[1:] == [package]
    assert first.stdout.startswith("99.0 fetched") and first.stdout.endswith(" a b\n")
    assert (second.stdout, second.stderr) == (first.stdout, "")


def test_without_micromamba_each_tool_that_is_too_old_is_named(tmp_path):
    done = run_with(tmp_path, {"g++": "12.2.0", "cmake": "cmake version 3.25.1"}, "install_toolchain", micromamba=False)
    assert done.returncode == 1
    assert "needs GCC 16 or later" in done.stderr and "needs CMake 4.4 or later" in done.stderr


def test_a_nested_script_keeps_the_order_of_the_path(tmp_path):
    done = run_with(tmp_path, CURRENT, f'PATH=/older:$PATH; source {ROOT}/scripts/lib/toolchain.sh; echo "$PATH"')
    assert done.stdout.startswith("/older:")
