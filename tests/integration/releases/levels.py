"""The releases of scripts/releases.txt, and the versions that common/compat/formats.h gives each feature level."""
import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path.append(str(ROOT / "scripts/lib"))
from releases import RELEASES, Release  # noqa: F401  (the tests take both from here)

# For example, FORMATS[6]["identity"] is 3.
FORMATS = {int(level): {name: int(version) for name, version in re.findall(r"\.(\w+) = (\d+)", row)}
           for level, row in re.findall(r"\.level = FeatureLevel::k(\d+),([^}]*)", (ROOT / "common/compat/formats.h").read_text())}
NEWEST_LEVEL = max(FORMATS)


def golden_files(level: int) -> list[str]:
    """How the paths of a level's golden identity, entries and snapshots begin."""
    stems = {"identity": "stores/identity", "entry": "ledger_entry", "snapshot": "ledger_snapshot"}
    return [f"tests/formats/{stem}_v{FORMATS[level][name]}" for name, stem in stems.items()]
