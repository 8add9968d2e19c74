"""The gate of scripts/dev bench instructions sees a slow-down, and its kept counts cover every path."""
import json
import tempfile
from pathlib import Path

from bench.instructions import ALLOCATIONS, KEPT, PATHS, compare, counts_in


def test_noise_and_gains_pass() -> None:
    assert compare({"a": 1000, "b": 1000}, {"a": 1050, "b": 400})[1]


def test_a_gain_does_not_hide_a_slower_path() -> None:
    table, passed = compare({"a": 1000, "b": 1000}, {"a": 1200, "b": 400})
    assert not passed
    assert table.splitlines()[1].split() == ["a", "1000", "1200", "+20.0%", "SLOWER"]


def test_a_path_that_one_side_lacks_fails() -> None:
    assert not compare({"a": 1000}, {})[1]
    assert not compare({}, {"a": 1000})[1]


def test_every_path_has_a_kept_count() -> None:
    paths = {f"{path}, {daemon}" for path in PATHS for daemon in ("center", "manager")} | {"cycle, library"}
    assert set(json.loads(KEPT.read_text())["x86_64"]) == paths | {path + ALLOCATIONS for path in paths}


def test_the_allocations_of_all_callers_are_summed() -> None:
    with tempfile.NamedTemporaryFile("w") as profile:
        print("fn=(1) a", "cfn=(7) malloc", "calls=30 1", "cfn=(70) free", "calls=500 1",
              "fn=(2) b", "cfn=(7)", "calls=10 1", "totals: 9000", sep="\n", file=profile, flush=True)
        assert counts_in(Path(profile.name), "a", 100) == {"a": 90, "a" + ALLOCATIONS: 400}
