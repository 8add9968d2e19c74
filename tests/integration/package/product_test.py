"""Whatever `cmake --install` copies is built by target baton_product, which is all that scripts/run.sh builds."""
import re
import subprocess
from pathlib import Path

from tests.harness.paths import BUILD


def ninja(build: Path, *arguments: str) -> list[str]:
    return subprocess.run(["ninja", "-C", build, "-t", *arguments], capture_output=True, text=True, check=True).stdout.splitlines()


def test_all_that_is_installed_is_part_of_the_product():
    build = BUILD.resolve()
    made = {line.rpartition(": ")[0] for line in ninja(build, "targets", "all")}
    product = {line.strip() for line in ninja(build, "query", "baton_product")}
    copied = {name for script in build.rglob("cmake_install.cmake")
              for name in re.findall(rf'"{re.escape(str(build))}/([^"]+)"', script.read_text())} & made
    assert {"bin/baton", "bin/baton-center", "bin/baton-manager"} < copied, copied
    assert any(name.endswith("libbaton-client.a") for name in copied), copied
    assert copied <= product, f"installed, but not built: {copied - product}"
