"""Finds the real programs of an earlier release."""
import subprocess
from pathlib import Path

import pytest

from tests.harness.paths import INTEGRATION


def programs_of(release: str) -> Path:
    """The folder of that release's real programs. Skips the case if they are not built."""
    programs = Path(subprocess.check_output(["bash", "-c", f"source scripts/lib/old_programs.sh; programs_of {release}"], text=True,
                                            cwd=INTEGRATION.parents[1]).strip())
    if not programs.exists():
        pytest.skip(f"needs the programs that `scripts/dev go-back --build-only {release}` builds")
    return programs
