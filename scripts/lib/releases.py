"""The releases that scripts/releases.txt lists. RELEASES has them oldest first."""
from dataclasses import dataclass
from pathlib import Path


@dataclass(frozen=True)
class Release:
    version: str
    commit: str
    level: int  # The highest feature level that it knows.


def read_releases(file: Path) -> list[Release]:
    rows = (line.partition("#")[0].split() for line in file.read_text().splitlines())
    return [Release(version, commit, int(level)) for version, commit, level in filter(None, rows)]


RELEASES = read_releases(Path(__file__).resolve().parents[1] / "releases.txt")
