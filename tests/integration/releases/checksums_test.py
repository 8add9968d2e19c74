"""What is recorded from a release is never edited: recorded.sha256 has every such file, as it was.

These are the files that have a release's number in their path, the recorded replays, and the golden bytes of its formats.
"""
import re
import subprocess
from pathlib import Path

import pytest

from scripts.lib.releases import RELEASES
from tests.harness.paths import ROOT
from tests.integration.releases.levels import FORMATS, golden_files

pytestmark = pytest.mark.smoke

HERE = Path(__file__).resolve().parent
CHECKSUMS = HERE / "recorded.sha256"
RECORDED = re.compile(r"\d+([._])\d+\1\d+|^tests/formats/replay/.+/|\.hex$")
# The formats of the level that is not released yet may still change.
UNRELEASED = tuple(path for level in FORMATS if level > RELEASES[-1].level for path in golden_files(level))


def test_no_recorded_file_has_changed():
    done = subprocess.run(["sha256sum", "--check", "--strict", "--quiet", CHECKSUMS], cwd=ROOT, capture_output=True, text=True,
                          check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def test_every_recorded_file_is_listed():
    listed = {line.split(maxsplit=1)[1] for line in CHECKSUMS.read_text().splitlines()}
    files = {str(file.relative_to(ROOT)) for folder in (HERE, ROOT / "tests/formats") for file in folder.rglob("*")
             if file.is_file() and file.suffix != ".pyc"}
    missing = sorted(name for name in files - listed if RECORDED.search(name) and not name.startswith(UNRELEASED))
    assert not missing, f"add them: sha256sum {' '.join(missing)} >> {CHECKSUMS.relative_to(ROOT)}"
