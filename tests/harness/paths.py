"""Where the sources and the programs under test are."""
import os
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
INTEGRATION = ROOT / "tests/integration"
BIN = Path(os.environ.get("BATON_BIN") or ROOT / "build/release/bin").absolute()
BUILD = BIN.parent
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "baton"  # scripts/lib/conda.sh installs its tools here.


def build_setting(name: str) -> str:
    """Returns a CMake variable of the tree that built the programs, such as BATON_SANITIZE."""
    lines = (BUILD / "CMakeCache.txt").read_text().splitlines()
    return next(line.partition("=")[2] for line in lines if line.startswith(f"{name}:"))
