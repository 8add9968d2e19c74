"""scripts/lint/lint.py finds a mistake of each kind, in a checkout without a single commit."""
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.harness.paths import ROOT

WRONG = {"tests/format.cc": "int  x;\n", "tests/unused.py": "import os\n", "scripts/typed.py": 'x: int = ""\n',
         "scripts/unquoted": "#!/bin/sh\nls $1\n", "packages/python/unhinted.py": "def f(x):\n    return x\n",
         "examples/shop/unhinted_too.py": "def f(x):\n    return x\n"}
FINE = {"common/good.cc": "int x;\n", "tests/untyped.py": 'x: int = ""\n', "build/ignored.py": "import os\n",
        ".gitignore": "build/\n"}


def test_a_mistake_of_each_kind_is_found(tmp_path):
    subprocess.run(["git", "init", "-q", tmp_path], check=True)
    for name in ("setup.cfg", ".clang-format"):
        shutil.copy(ROOT / name, tmp_path)
    for name, text in (WRONG | FINE).items():
        Path(tmp_path, name).parent.mkdir(parents=True, exist_ok=True)
        Path(tmp_path, name).write_text(text)
    done = subprocess.run([sys.executable, "-m", "scripts.lint.lint", tmp_path], capture_output=True, text=True, check=False)
    said = done.stdout + done.stderr
    print(said)
    if done.returncode == 77:
        pytest.skip(said)
    assert done.returncode == 1 and set(re.findall(r"^([\w/.]+):\d+:", said, re.M)) == set(WRONG)
