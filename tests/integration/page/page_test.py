"""Checks the page's sources, and runs each *.test.ts of this folder. Most of those drive a real browser against real daemons."""
import contextlib
import os
import signal
import subprocess
from pathlib import Path

import pytest

HERE = Path(__file__).parent
SKIPPED = 77
pytestmark = pytest.mark.timeout(900)


def run(name, capfd):
    with subprocess.Popen([HERE / "run.py", name], start_new_session=True) as runner:
        try:
            runner.wait()
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(runner.pid, signal.SIGINT)  # After a timeout, Node.js and the daemons still run.
    if runner.returncode == SKIPPED:
        pytest.skip(capfd.readouterr().out.strip())
    assert runner.returncode == 0


def test_the_sources_pass_the_type_checker_and_the_linter(capfd):
    run("check", capfd)


@pytest.mark.parametrize("name", sorted(file.name.removesuffix(".test.ts") for file in HERE.glob("*.test.ts")))
def test_page(name, capfd):
    run(f"{name}.test", capfd)
