#!/usr/bin/python3
"""The gate of scripts/instructions.sh sees a slow-down, and its kept counts cover every path."""
import json
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "scripts/lib"))
from bench.instructions import ALLOCATIONS, KEPT, PATHS, compare, counts_in  # noqa: E402


class Gate(unittest.TestCase):
    def test_noise_and_gains_pass(self) -> None:
        self.assertTrue(compare({"a": 1000, "b": 1000}, {"a": 1050, "b": 400})[1])

    def test_a_gain_does_not_hide_a_slower_path(self) -> None:
        table, passed = compare({"a": 1000, "b": 1000}, {"a": 1200, "b": 400})
        self.assertFalse(passed)
        self.assertEqual(table.splitlines()[1].split(), ["a", "1000", "1200", "+20.0%", "SLOWER"])

    def test_a_path_that_one_side_lacks_fails(self) -> None:
        self.assertFalse(compare({"a": 1000}, {})[1])
        self.assertFalse(compare({}, {"a": 1000})[1])

    def test_every_path_has_a_kept_count(self) -> None:
        paths = {f"{path}, {daemon}" for path in PATHS for daemon in ("center", "manager")} | {"cycle, library"}
        self.assertEqual(set(json.loads(KEPT.read_text())["x86_64"]), paths | {path + ALLOCATIONS for path in paths})

    def test_the_allocations_of_all_callers_are_summed(self) -> None:
        with tempfile.NamedTemporaryFile("w") as profile:
            print("fn=(1) a", "cfn=(7) malloc", "calls=30 1", "cfn=(70) free", "calls=500 1",
                  "fn=(2) b", "cfn=(7)", "calls=10 1", "totals: 9000", sep="\n", file=profile, flush=True)
            self.assertEqual(counts_in(Path(profile.name), "a", 100), {"a": 90, "a" + ALLOCATIONS: 400})


if __name__ == "__main__":
    unittest.main()
