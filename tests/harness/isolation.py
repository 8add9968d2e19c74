"""The pytest plugin for the markers `own_process` and `rig`.

A running pytest cannot move into new namespaces, or unload a native module. So a second pytest runs the marked case, or all chosen
cases of the marked file. Each case of the first pytest then reports what happened there.
"""
import functools
import os
import subprocess
import sys
import tempfile
from pathlib import Path
from xml.etree import ElementTree

import pytest

from tests.rig import enter


def failures_in(cases: list[ElementTree.Element]) -> list[str]:
    return [part.text or "" for case in cases for part in case if part.tag in ("failure", "error")]


class IsolatedRun:
    def __init__(self, in_rig: bool, python: str | Path = sys.executable) -> None:
        self.in_rig, self.python = in_rig, str(python)
        self.items: list[pytest.Item] = []

    @functools.cached_property
    def outcome(self) -> tuple[subprocess.CompletedProcess[str], list[ElementTree.Element]]:
        with tempfile.TemporaryDirectory(prefix="baton-isolated-") as folder:
            report = Path(folder, "report.xml")
            config = self.items[0].config
            limit = [] if config.option.timeout is None else [f"--timeout={config.option.timeout}"]
            command = [self.python, "-m", "pytest", "--isolated", "-n0", "-o", f"cache_dir={folder}", f"--junitxml={report}",
                       "-o", "junit_logging=system-out", *limit, *(item.nodeid for item in self.items)]
            variables = {name: value for name, value in os.environ.items() if not name.startswith("PYTEST_")}
            done = subprocess.run([enter.__file__, *command] if self.in_rig else command, cwd=config.rootpath, env=variables, text=True,
                                  errors="replace", stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
            return done, list(ElementTree.parse(report).iter("testcase")) if report.exists() else []

    def report(self, item: pytest.Item) -> None:
        if self.in_rig and (reason := enter.why_not()):
            pytest.skip(reason)
        if not os.path.exists(self.python):
            pytest.skip(f"needs {self.python}")
        done, cases = self.outcome
        own = [case for case in cases if case.get("name") == item.name]
        failures = failures_in(own)
        if not own or done.returncode != (pytest.ExitCode.TESTS_FAILED if failures_in(cases) else pytest.ExitCode.OK):
            failures.append(f"The isolated run broke off or left something behind. Its exit code was {done.returncode}.")
        if failures:
            print(done.stdout)
            pytest.fail("\n".join(failures), pytrace=False)
        print(own[0].findtext("system-out", ""))
        if (skipped := own[0].find("skipped")) is not None:
            pytest.skip(skipped.get("message", ""))


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--isolated", action="store_true", help="run the cases marked own_process or rig in this process")


@pytest.hookimpl(trylast=True)  # This runs after -k and -m have chosen the cases.
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    if config.getoption("--isolated"):
        if "RIG_FOLDER" not in os.environ and any(item.get_closest_marker("rig") for item in items):
            raise pytest.UsageError("these cases change mounts or the network, so they need the rig: run pytest under tests/rig/enter.py")
        return
    runs: dict[str, IsolatedRun] = {}
    for item in items:
        for node, marker in item.iter_markers_with_node():
            if marker.name in ("own_process", "rig"):
                run = runs.setdefault(node.nodeid, IsolatedRun(in_rig=bool(item.get_closest_marker("rig")), **marker.kwargs))
                run.items.append(item)
                # The fixtures and the time limit apply in the second pytest.
                vars(item).update(setup=lambda: None, runtest=functools.partial(run.report, item))
                item.add_marker(pytest.mark.timeout(0), append=False)
                break
