"""The releases of scripts/releases.txt, and the versions that common/compat/formats.h gives each feature level."""
import re
from pathlib import Path

from scripts.lib.releases import RELEASES
from tests.harness.paths import ROOT

VERSIONS = [release.version for release in RELEASES]
WITH_COPIES = [release.version for release in RELEASES if release.level >= 6]
# For example, FORMATS[6]["identity"] is 3.
FORMATS = {int(level): {name: int(version) for name, version in re.findall(r"\.(\w+) = (\d+)", row)}
           for level, row in re.findall(r"\.level = FeatureLevel::k(\d+),([^}]*)", (ROOT / "common/compat/formats.h").read_text())}
NEWEST_LEVEL = max(FORMATS)


def golden_files(level: int) -> list[str]:
    """How the paths of a level's golden identity, entries and snapshots begin."""
    stems = {"identity": "stores/identity", "entry": "ledger_entry", "snapshot": "ledger_snapshot"}
    return [f"tests/formats/{stem}_v{FORMATS[level][name]}" for name, stem in stems.items()]


def folder_of(kind: str, version: str) -> Path:
    """The folder of a release's fixtures of one kind, such as rest_0_2_0."""
    return Path(__file__).resolve().with_name(f"{kind}_{version.replace('.', '_')}")
