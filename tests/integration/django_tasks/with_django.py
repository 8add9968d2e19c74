"""Finds the Python with Django 6 that scripts/lib/conda.sh installs. Without it, importing this module skips the test."""
import os
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
from tests.integration.cases import skip

PYTHON = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "baton/django/bin/python3"
if not PYTHON.exists():
    skip("needs Django 6 from conda-forge")


def restart_with_django():
    if Path(sys.executable).resolve() != PYTHON.resolve():
        os.execv(PYTHON, [PYTHON, "-B", *sys.argv])
