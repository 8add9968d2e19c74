"""scripts/lib/simulation.py sums what its processes say, misses no violation, and can be interrupted."""
import json
import signal
import stat
import subprocess
import time

import pytest

from scripts.lib.simulation import Sum
from tests.harness.paths import ROOT

RUNNER = ROOT / "scripts" / "lib" / "simulation.py"

# A fake baton_sim. Seed 13 reports a violation, and seed 17 crashes. Each run reports two daemon crashes, and every tenth a
# rare event.
SIMULATION = """#!/usr/bin/python3
import json, os, sys, time
with open(sys.argv[0] + ".pieces", "a") as pieces:
    pieces.write(sys.argv[2] + "\\n")
first, last = map(int, sys.argv[2].split(".."))
bad = 0
for seed in range(first, last + 1):
    if seed == 17:
        print("a check failed", file=sys.stderr)
        os.abort()
    if seed == 13:
        print("seed 13: C1 a task is lost")
        bad = 1
    time.sleep(float(os.environ.get("SLOW", "0")))
if first == last:
    print(f"seed {first}: trace ad5d90fa9d435aa2")
runs = last - first + 1
rare = sum(seed % 10 == 0 for seed in range(first, last + 1))
print(json.dumps({"runs": runs, "bad_runs": bad, "simulated_seconds": 36.0 * runs, "wall_seconds": 1, "events": runs,
                  "operations": 5 * runs, "crashes": 2 * runs, "sometimes": {"rare": rare} if rare else {},
                  "never": ["unheard of"] + ([] if rare else ["rare"])}))
sys.exit(1)
"""


class Simulation:
    def __init__(self, folder):
        self.program = folder / "stand_in"
        self.program.write_text(SIMULATION)
        self.program.chmod(stat.S_IRWXU)

    def start(self, *arguments, slow="0"):
        return subprocess.Popen([RUNNER, "--program", self.program, "--jobs", "3", *arguments], text=True,
                                stdout=subprocess.PIPE, stderr=subprocess.PIPE, env={"SLOW": slow, "PATH": "/usr/bin:/bin"})

    def run_to_end(self, *arguments):
        process = self.start(*arguments)
        out, err = process.communicate(timeout=60)
        return process.returncode, out.splitlines(), err


@pytest.fixture
def simulation(tmp_path):
    return Simulation(tmp_path)


def test_the_trace_hash_of_a_piece_with_one_seed_is_no_violation(simulation):
    _, lines, _ = simulation.run_to_end("--seeds", "100..100")
    assert [line for line in lines if line.startswith("seed ")] == []


def test_pieces_are_summed(simulation):
    status, lines, _ = simulation.run_to_end("--seeds", "100..199")
    said = json.loads(lines[-1])
    assert status == 0, lines
    assert (said["runs"], said["bad_runs"], said["crashes"], said["operations"]) == (100, 0, 200, 500)
    assert said["simulated_seconds"] == 3600
    assert said["sometimes"] == {"rare": 10}
    # An event counts if any piece saw it. Rare events are not required in so few runs.
    assert said["never"] == ["unheard of"]
    assert "never happened: unheard of" in lines


def test_what_never_happens_in_many_runs_is_a_failure(simulation):
    status, _, _ = simulation.run_to_end("--seeds", "1000..1999")
    assert status == 1


def test_the_faults_of_one_copy_are_expected_only_if_a_run_had_one_copy():
    total = Sum()
    total.add({"runs": 1000, "sometimes": {"run with three copies": 1000}, "never": ["damage", "task copied"]})
    assert total.never_happened() == ["task copied"]
    total.add({"runs": 1, "never": ["damage", "task copied"]})
    assert total.never_happened() == ["damage", "task copied"]


def test_a_violation_is_shown_and_is_a_failure(simulation):
    status, lines, _ = simulation.run_to_end("--seeds", "1..16")
    assert status == 1
    assert "seed 13: C1 a task is lost" in lines
    assert json.loads(lines[-1])["bad_runs"] == 1


def test_a_run_that_breaks_down_is_named_and_the_others_of_its_piece_count(simulation):
    status, lines, _ = simulation.run_to_end("--seeds", "14..29")
    assert status == 1
    assert "seed 17: ended by signal 6: a check failed" in lines
    assert json.loads(lines[-1])["runs"] == 16


def test_an_interrupt_ends_with_the_summary_so_far(simulation):
    process = simulation.start("--seconds", "600", "--seed", "100", slow="0.02")
    assert process.stdout.readline() == "first seed 100\n"
    pieces = simulation.program.with_suffix(".pieces")
    deadline = time.monotonic() + 60
    # More pieces than processes: at least one has ended and is counted.
    while not pieces.exists() or len(pieces.read_text().splitlines()) < 4:
        assert time.monotonic() < deadline
        time.sleep(0.01)
    process.send_signal(signal.SIGINT)
    out, _ = process.communicate(timeout=60)
    assert process.returncode == 130, out
    assert json.loads(out.splitlines()[-1])["runs"] > 0


@pytest.mark.parametrize("arguments", [("--seeds", "9..1"), ("--seeds", "1..2", "--seed", "3"), ("--seconds", "1", "--trace"), ()])
def test_senseless_arguments_are_refused(simulation, arguments):
    assert simulation.run_to_end(*arguments)[0] == 2
