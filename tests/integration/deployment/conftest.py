"""Gives the tests of this folder the container tools that scripts/lib/conda.sh installs."""
import os
from pathlib import Path
from unittest import mock

import pytest

TOOLS = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "baton/container-tools/bin")


@pytest.fixture(scope="module", autouse=True)
def environment():
    """Keeps kubectl away from the user's own cluster. Whatever else a file sets in the environment is undone at its end."""
    with mock.patch.dict(os.environ, PATH=f"{os.environ['PATH']}:{TOOLS}", KUBECONFIG=os.devnull):
        yield
