"""Runs the tests and checks that the packages bring along, in a copy, with `baton` on PATH."""
import re
import shutil
import sys
import tempfile
from pathlib import Path

import pytest

from tests.harness.paths import BIN, ROOT
from tests.harness.watched import check_log
from tests.integration.packages.user_project import copy_sources, run_in

pytestmark = pytest.mark.timeout(900)
TABLES = ("tests/support/typed_values.json", "tests/support/strict_cases.json")  # The packages' tests read these.
WORKER_TESTS = [f"tests/test_{name}.py" for name in ("deaths", "failures", "operating", "stopping", "worker")]  # They take the longest.


@pytest.fixture
def packages(monkeypatch):
    monkeypatch.setenv("PATH", str(BIN), prepend=":")
    monkeypatch.setenv("BATON_SLOW", "1")  # This adds the long cases of the JavaScript package.
    monkeypatch.delenv("PYTHONPATH")
    monkeypatch.delenv("PYTEST_ADDOPTS", raising=False)
    with tempfile.TemporaryDirectory(prefix="baton-test-") as folder:
        Path(folder, "tests/support").mkdir(parents=True)
        for table in TABLES:
            shutil.copy(ROOT / table, Path(folder, table))
        shutil.copytree(ROOT / "examples/workflows", Path(folder, "examples/workflows"), ignore=shutil.ignore_patterns("node_modules"))
        yield copy_sources(ROOT / "packages", Path(folder, "packages"))


def check_passes(said: str, count: str) -> None:
    check_log("baton dev", said)
    assert re.search(count, said), f"tests are missing:\n{said}"


@pytest.mark.parametrize("files", [[f"--ignore={file}" for file in WORKER_TESTS], WORKER_TESTS], ids=["others", "workers"])
def test_the_python_package_passes_its_tests(packages, files):
    check_passes(run_in(packages / "python", sys.executable, "-m", "pytest", "--capture=no", *files), r"= \d+ passed(?!.*skipped)")


def test_the_javascript_package_passes_its_checks_and_tests(packages):
    run_in(packages / "js", "npm", "ci", "--include=dev", "--prefer-offline")
    run_in(packages / "js", "npm", "run", "check")
    check_passes(run_in(packages / "js", "npm", "test"), r" pass [1-9]")
