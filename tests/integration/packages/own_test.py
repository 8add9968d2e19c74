#!/usr/bin/python3
"""Runs the tests and checks that the packages bring along, in a copy, with `baton` on PATH."""
import os
import re
import sys
import tempfile
from pathlib import Path

from tests.harness.paths import BIN
from tests.harness.watched import check_log
from tests.integration.cases import run_cases
from tests.integration.packages.user_project import ROOT, copy_sources, run_in


def check_passes(said: str, count: str) -> None:
    check_log("baton dev", said)
    assert re.search(count, said), f"no test has run:\n{said}"


def the_python_package_passes_its_tests() -> None:
    check_passes(run_in(packages / "python", sys.executable, "-m", "unittest", "discover", "-s", "tests"), r"Ran [1-9]")


def the_javascript_package_passes_its_checks_and_tests() -> None:
    run_in(packages / "js", "npm", "ci", "--include=dev", "--prefer-offline")
    run_in(packages / "js", "npm", "run", "check")
    check_passes(run_in(packages / "js", "npm", "test"), r" pass [1-9]")


os.environ["PATH"] = f"{BIN.absolute()}:{os.environ['PATH']}"
os.environ.pop("PYTHONPATH", None)
with tempfile.TemporaryDirectory(prefix="baton-test-") as folder:
    packages = copy_sources(ROOT / "packages", Path(folder, "packages"))
    run_cases([the_python_package_passes_its_tests, the_javascript_package_passes_its_checks_and_tests])
