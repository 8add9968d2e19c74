"""Runs a script of the tree that starts clusters of its own."""
import contextlib
import os
import signal
import subprocess

import pytest

from tests.harness.paths import ROOT
from tests.rig.enter import SKIPPED


def run_script(line: str) -> str:
    """Runs the command line in the root of the tree. It must succeed. Returns the last line of its output."""
    printed = ""
    with subprocess.Popen(line.split(), cwd=ROOT, stdout=subprocess.PIPE, text=True, start_new_session=True) as script:
        try:
            assert script.stdout
            for printed in script.stdout:
                print(printed, end="")
            script.wait()
        finally:  # Its daemons must also end when the case runs out of time.
            with contextlib.suppress(ProcessLookupError):
                os.killpg(script.pid, signal.SIGKILL)
    if script.returncode == SKIPPED:
        pytest.skip(printed.strip().removeprefix("skipped: "))
    assert script.returncode == 0
    return printed
