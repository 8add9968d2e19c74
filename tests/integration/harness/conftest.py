"""Each case of this folder writes a small test file, runs it with the project's settings for pytest, and looks at the verdict."""
import os
import shutil
import subprocess
import sys
import textwrap

import pytest

from tests.harness.paths import ROOT

PRELUDE = """
import os, signal, sys
from pathlib import Path
import pytest
from tests.harness.agent_process import AgentProcess
from tests.harness.cluster import Cluster

def crash(one):
    os.kill(one.process.pid, signal.SIGKILL)
    one.process.wait()

def logs(one, line):
    with open(f"/proc/{one.process.pid}/fd/2", "a") as stderr:
        print(line, file=stderr)
"""


@pytest.fixture
def check_run(tmp_path):
    def check(code, phrases, cases, *arguments):
        """Runs the cases as a_test.py. pytest must exit with `code` and print all the phrases. Returns what it printed."""
        for name in ("conftest.py", "pytest.ini"):
            shutil.copy(ROOT / name, tmp_path)
        (tmp_path / "a_test.py").write_text(PRELUDE + textwrap.dedent(cases))
        variables = {name: value for name, value in os.environ.items() if not name.startswith("PYTEST_")}
        done = subprocess.run([sys.executable, "-m", "pytest", "-v", "--color=no", "-o", "testpaths=", *arguments], cwd=tmp_path,
                              env=variables, text=True, timeout=200, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        print(done.stdout)
        assert done.returncode == code
        assert [phrase for phrase in phrases if phrase not in done.stdout] == []
        return done.stdout
    return check
