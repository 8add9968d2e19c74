"""The fixtures, the project's version, the feature levels and the changelog agree with scripts/releases.txt."""
import re
from collections.abc import Iterator

import pytest

from scripts.lib.releases import RELEASES, Release
from tests.harness.paths import ROOT
from tests.integration.releases.levels import FORMATS, NEWEST_LEVEL

pytestmark = pytest.mark.smoke


def numbers(version: str) -> list[int]:
    return [int(number) for number in version.split(".")]


def fixtures_of(release: Release, previous: Release | None) -> Iterator[str]:
    directories = [release.version]
    users = ["library_{}/usage.cc", "library_{}/members.cc", "protocol_{}/proto/broker.proto", "command_line_{}/flags.txt",
             "command_line_{}/session.txt"]
    if previous:  # The first release had nothing to upgrade, and no HTTP or SQL.
        directories += [f"{release.version}-from-{previous.version}{end}" for end in ("", "-finalized")]
        users += ["protocol_{}/additions.py", "rest_{}/openapi.json", "rest_{}/usage.py", "metrics_{}/center.txt",
                  "metrics_{}/manager.txt", "sql_{}/queries.sql"]
        yield f"tests/formats/directories/{release.version}/tables.sql"
    if release.level >= 6:
        directories.append(f"{release.version}-three-machines")
    if release.level >= 7:
        directories.append(f"{release.version}-applications")
        users += ["workflows_{}/orders.py", "workflows_{}/orders.mjs", "sql_{}/enqueue.sql"]
        yield from (f"tests/formats/directories/{directories[-1]}/{file}" for file in ("backup.tar.xz", "outbox.sql"))
    yield from (f"tests/formats/directories/{folder}/{file}" for folder in directories for file in ("directories.tar.xz", "told.json"))
    yield from ("tests/integration/releases/" + user.format(release.version.replace(".", "_")) for user in users)
    yield f"tests/formats/replay/{release.version}/uses.txt"


def test_every_release_has_its_fixtures():
    missing = [name for release, previous in zip(RELEASES, [None, *RELEASES]) for name in fixtures_of(release, previous)
               if not (ROOT / name).is_file()]
    assert not missing, f"docs/internals/releasing.md says how to record {missing}"


def test_versions_rise_and_the_project_has_the_next_one():
    [current] = re.findall(r"project\(baton VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())
    for earlier, later in zip(RELEASES, [*(release.version for release in RELEASES[1:]), current]):
        assert numbers(earlier.version) < numbers(later), f"{later} must be higher than the released {earlier.version}"


def test_each_release_has_its_level_and_one_more_is_open():
    named = re.findall(r"^ +k\d+ = (\d+), +// ([\d.]*)", (ROOT / "common/compat/feature_level.h").read_text(), re.MULTILINE)
    wanted = [*((str(release.level), release.version) for release in RELEASES), (str(NEWEST_LEVEL), "")]
    assert named == wanted, f"feature_level.h has {named} instead of {wanted}"
    assert list(FORMATS) == [int(level) for level, _ in wanted], f"formats.h has the levels {list(FORMATS)}"


def test_the_changelog_opens_each_release_with_its_commit_and_headlines():
    sections = (ROOT / "CHANGELOG.md").read_text().split("\n## ")[1:]
    titles = [section.split()[0] for section in sections]
    assert titles == ["Unreleased", *(release.version for release in reversed(RELEASES))], titles
    for release, section in zip(reversed(RELEASES), sections[1:]):
        opening = section.partition("\n### ")[0]
        assert f"(commit {release.commit}, feature level {release.level})" in opening, f"{release} is described as: {opening}"
        assert 1 <= opening.count("\n- ") <= 6, f"{release.version} must open with one to six headlines"
