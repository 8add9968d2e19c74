#!/usr/bin/python3
"""A campaign shares its time, survives its parts, leaves no process behind, and calls only what ran and passed "ok"."""
import contextlib
import itertools
import json
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path
from unittest import mock

TREE = Path(__file__).resolve().parents[3]
sys.path.insert(0, str(TREE / "scripts/lib"))
import campaign_parts as parts
from campaign import report

# Runs a campaign of fake parts, which the first argument describes.
FAKE = f"""
import itertools, json, pathlib, sys
sys.path.insert(0, "{TREE}/scripts/lib")
import campaign, campaign_runner
campaign_runner.STOP_SECONDS = 1

class Fake(campaign_runner.Part):
    build, endless, seconds_max = [], False, 600
    def builds(self): return self.build
    def jobs(self):
        commands = itertools.cycle(self.commands) if self.endless else self.commands
        return (campaign_runner.Job(command, seconds_max=self.seconds_max) for command in commands)

parts = [type(name, (Fake,), dict(fields, name=name))() for name, fields in json.loads(sys.argv[1]).items()]
sys.exit(campaign.campaign(parts, float(sys.argv[2]), 2, pathlib.Path("logs")))
"""
# It ignores SIGTERM, and has an orphan in a session of its own.
STUBBORN = "trap '' TERM; (setsid sleep 600 & echo $! >> pids); echo $$ >> pids; touch started; exec sleep 600"

SIMULATION = """#!/usr/bin/python3
import json, sys
first, last = map(int, sys.argv[2].split(".."))
bad = int(first <= 13 <= last)
print("seed 13: C1 a task is lost\\nseed 13: C2 and more" * bad)
rare = int(first <= 700 <= last)
print(json.dumps({"runs": last - first + 1, "bad_runs": bad, "sometimes": {"rare": rare}, "never": [] if rare else ["rare"]}))
"""
RECOVERY = """#!/bin/sh
echo "figures: payload 1 10 0 4 1 6 0 0 1.0"
[ "$BATON_RECOVERY_STRIDE" != 7 ] || { echo '"it rolls", kill at operation 3: lost'; exit 1; }
"""
DAMAGE = '#!/bin/sh\necho "$BATON_DAMAGE_SEED" >> "$0.seeds"\necho "log segment bit flipped  ${TRIED:-9}  7  0  2  0  9  0"\n'


def results(table):
    return dict(re.findall(r"(?m)^([\w-]+) +(ok|FAILED|NOT RUN|INCOMPLETE) ", table.partition("\npart ")[2]))


class InFolder(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="baton_campaign_")))


class Runner(InFolder):
    def start(self, seconds=600, **fakes):
        return self.enterContext(subprocess.Popen([sys.executable, "-B", "-c", FAKE, json.dumps(fakes), str(seconds)], cwd=self.folder,
                                                  stdout=subprocess.PIPE, text=True))

    def end(self, process, code):
        said = process.communicate(timeout=100)[0]
        self.assertEqual(process.returncode, code, said)
        return said

    def check_none_is_left(self):
        pids = (self.folder / "pids").read_text().split()
        self.assertEqual([Path("/proc", pid).exists() for pid in pids], [False, False])

    def test_jobs_fill_the_cores_and_one_that_waits_runs_beside_them(self):
        def meet(name):
            return f"touch {name}; until [[ -e a && -e b && -e c ]]; do sleep 0.01; done; echo met"
        said = self.end(self.start(busy={"commands": [meet("a"), meet("b")]}, idle={"commands": [meet("c")], "waits": True}), 0)
        self.assertEqual(results(said), {"busy": "ok", "idle": "ok"})
        self.assertIn("\nmet\n", (self.folder / "logs/busy-2.log").read_text())
        self.assertTrue(said.endswith((self.folder / "logs/table.txt").read_text()))

    def test_each_failure_has_its_command_and_the_other_parts_go_on(self):
        said = self.end(self.start(fails={"commands": ["exit 3", "true"]}, crashes={"commands": ["kill -KILL $$"]},
                                   unbuilt={"build": ["false"], "commands": ["touch ran"]}, good={"commands": ["true"]}), 1)
        self.assertEqual(results(said), {"fails": "FAILED", "crashes": "FAILED", "unbuilt": "FAILED", "good": "ok"})
        self.assertEqual(re.findall("repeat: (.*)", said), ["exit 3", "kill -KILL $$", "false"])
        self.assertFalse((self.folder / "ran").exists())

    def test_a_job_that_hangs_fails_and_is_ended_with_all_that_it_started(self):
        said = self.end(self.start(hangs={"commands": [STUBBORN], "seconds_max": 2}, good={"commands": ["true"]}), 1)
        self.assertEqual(results(said), {"hangs": "FAILED", "good": "ok"})
        self.assertIn("hangs: no end within 2 s", said)
        self.check_none_is_left()

    def test_the_time_begins_after_the_builds_and_ends_every_part(self):
        said = self.end(self.start(2, half={"commands": ["true", "sleep 600"], "required": 2}, slow={"commands": ["sleep 600"], "waits": 1},
                                   endless={"build": ["sleep 2"], "commands": ["true"], "endless": True}), 1)
        self.assertEqual(results(said), {"half": "INCOMPLETE", "slow": "NOT RUN", "endless": "ok"})
        self.assertIn("repeat: scripts/campaign.sh --only slow", said)

    def test_an_interrupt_ends_all_processes_and_prints_the_table_so_far(self):
        process = self.start(good={"commands": ["true"]}, first={"commands": ["sleep 600"]}, second={"commands": [STUBBORN]})
        deadline = time.monotonic() + 60
        while not (self.folder / "started").exists():  # on the core that `good` has left
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.01)
        process.send_signal(signal.SIGINT)
        self.assertEqual(results(self.end(process, 130)), {"good": "ok", "first": "NOT RUN", "second": "NOT RUN"})
        self.check_none_is_left()


class Parts(InFolder):
    """The real parts and their scripts, with fake programs."""

    def setUp(self):
        super().setUp()
        for name, text in (("baton_sim", SIMULATION), ("store_recovery_test", RECOVERY), ("trio_recovery_test", RECOVERY),
                           ("damage_test", DAMAGE)):
            (self.folder / name).write_text(text)
            (self.folder / name).chmod(0o755)
        self.enterContext(mock.patch.dict(os.environ, BATON_BIN=str(self.folder)))
        self.enterContext(contextlib.chdir(TREE))

    def run_part(self, kind, jobs, seed=1):
        """Runs the first jobs of a part, and returns its lines of the table."""
        part = kind(parts.Plan(seed, 60, 2, 100))
        for job in itertools.islice(part.jobs(), jobs):
            done = subprocess.run(["bash", "-c", job.command], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
            part.failures += part.read(job, done.stdout, done.returncode)
            part.ended += 1
        return report([part])

    def test_the_simulation_names_each_failing_seed_once(self):
        table = self.run_part(parts.Simulation, 2)
        self.assertRegex(table, "FAILED .* 800 runs from seed 1, too few to require the seldom events")
        self.assertEqual(re.findall("repeat: (.*)", table), ["scripts/sim.sh --seed 13"])

    def test_seldom_events_are_required_of_the_sum_of_all_jobs(self):
        self.enterContext(mock.patch.object(parts.Simulation, "PLAIN_SEEDS_PER_JOB", 500))
        self.assertRegex(self.run_part(parts.Simulation, 2, seed=100), " ok .* 1,000 runs from seed 100, seldom events required")
        self.assertIn("never happened: rare\n  repeat: scripts/sim.sh --seeds 2000..2999", self.run_part(parts.Simulation, 2, seed=2000))

    def test_the_table_names_the_kinds_of_run_that_were_too_few(self):
        part = parts.Simulation(parts.Plan(1, 60, 2, 100))
        piece = {"runs": 1000, "sometimes": {"run with agents": 300, "run with several centers": 299, "run with three copies": 300,
                                             "run with topics": 300}}
        part.read(next(part.jobs()), json.dumps(piece), 0)
        self.assertEqual(part.conclude(), "1,000 runs from seed 1, seldom events required, except those of a run with several centers")

    def test_every_step_takes_each_sweep_and_repeats_the_one_that_failed(self):
        table = self.run_part(parts.EveryStep, 5)
        self.assertIn("55 crashes and I/O errors in 5 sweeps", table)
        self.assertRegex(table, r'"it rolls", kill at operation 3: lost\n  repeat: scripts/every_step.sh .*--only log .*--seed \d+\n$')

    def test_each_job_has_a_fresh_seed_that_follows_from_the_campaigns(self):
        for seed in (1, 1, 2):
            self.assertRegex(self.run_part(parts.Damage, 2, seed), " ok .* 18 damaged directories")
        seeds = (self.folder / "damage_test.seeds").read_text().split()
        self.assertEqual((seeds[:2], len(set(seeds))), (seeds[2:4], 4))

    def test_a_job_that_passes_without_work_fails(self):
        os.environ["TRIED"] = "0"
        self.assertIn("damage: it passed with no cases", self.run_part(parts.Damage, 1))

    def test_what_a_job_says_of_being_cut_off_is_no_failure(self):
        for kind, said in ((parts.Planted, "no_fence: BROKEN: does not compile"), (parts.GoBack, "it goes back: FAILED: m1 ended"),
                           (parts.Fuzz, "typed_texts FAILED: see the log"), (parts.Centers, "one leads: FAILED: c1 ended"),
                           (parts.ThreadSanitizer, "The following tests FAILED:\n  7 - integration/cli (SIGTERM)")):
            with self.subTest(kind.name):
                part = kind(parts.Plan(1, 60, 2, 100))
                self.assertEqual([len(part.read(parts.Job("job"), said, code)) for code in (1, None)], [1, 0])

    def test_the_centers_need_every_script_with_its_slow_cases_and_count_those_that_passed(self):
        part = parts.Centers(parts.Plan(1, 60, 2, 100))
        jobs = list(part.jobs())
        self.assertEqual(len(jobs), part.required)
        self.assertIn("BATON_SLOW=1 tests/integration/centers/faults_test.py", [job.repeat for job in jobs])
        self.assertEqual(part.read(jobs[0], "one leads: ok (0.5 s)\nit stalls: skipped (0.0 s)\n", 0), [])
        self.assertRegex(part.conclude(), "^1 cases")

    def test_the_copies_run_the_scripts_of_their_own_folder(self):
        jobs = parts.Copies(parts.Plan(1, 60, 2, 100)).jobs()
        self.assertIn("BATON_SLOW=1 tests/integration/copies/damage_test.py", [job.repeat for job in jobs])

    def test_a_sweep_may_take_long_before_it_counts_as_hung(self):
        for kind in (parts.EveryStep, parts.Damage):
            self.assertEqual(next(kind(parts.Plan(1, 60, 2, 100)).jobs()).seconds_max, 1500)

    def test_repeating_a_planted_bug_builds_and_rewrites_no_patch(self):
        del os.environ["BATON_BIN"]
        job = next(parts.Planted(parts.Plan(1, 60, 2, 100)).jobs())
        self.assertNotRegex(job.repeat, "planted.sh|--mend|--update")
        self.assertRegex(job.repeat, f"build.py build/release baton_sim .*&& {re.escape(job.command)}$")

    def test_senseless_arguments_are_refused(self):
        for arguments in (("--only", "fuz"), ("--minutes", "0"), ("--minutes", "nan"), ("--seed", "-1")):
            with self.subTest(arguments):
                done = subprocess.run([TREE / "scripts/campaign.sh", *arguments], capture_output=True, text=True)
                self.assertEqual(done.returncode, 2)
                self.assertRegex(done.stderr, "error: (no part is called 'fuz'|--minutes must|--seed must)")


if __name__ == "__main__":
    unittest.main()
