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
import campaign_daemons as daemons
import campaign_parts as parts
import daemon_cases
from campaign import PARTS, packages_for, report
from campaign_progress import State
from releases import RELEASES

# Runs a campaign of fake parts, which the first argument describes.
FAKE = f"""
import itertools, json, pathlib, sys
sys.path.insert(0, "{TREE}/scripts/lib")
import campaign, campaign_runner
campaign_runner.STOP_SECONDS = 1

class Fake(campaign_runner.Part):
    build, seconds_max = [], 600
    def builds(self): return self.build
    def jobs(self):
        commands = itertools.cycle(self.commands) if self.required else self.commands
        return (campaign_runner.Job(command, seconds_max=self.seconds_max) for command in commands)

parts = [type(name, (Fake,), dict(fields, name=name))() for name, fields in json.loads(sys.argv[1]).items()]
progress = campaign.resume(parts, pathlib.Path("progress.json"))
sys.exit(campaign.campaign(parts, progress, float(sys.argv[2]), 2, pathlib.Path("logs")))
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
    return dict(re.findall(r"(?m)^([\w-]+) +(ok|FAILED|unfinished|skipped) ", table.partition("\npart ")[2]))


def in_turn(*words, **fields):
    """A fake part whose jobs run one at a time. Each appends its word to the file `ran`."""
    return {"commands": [f"echo {word} >> ran" for word in words], "alone": True, **fields}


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
        said = self.end(self.start(2, half={"commands": ["true", "sleep 600"]}, slow={"commands": ["sleep 600"], "waits": 1},
                                   endless={"build": ["sleep 2"], "commands": ["true"], "required": 1}), 0)
        self.assertEqual(results(said), {"half": "unfinished", "slow": "unfinished", "endless": "ok"})
        self.assertRegex(said, r"(?s)\nhalf .* 1 of 2 .*half still owes: job 2\nslow still owes: job 1\nThe round is not complete")

    def test_an_interrupt_ends_all_processes_and_prints_the_table_so_far(self):
        process = self.start(good={"commands": ["true"]}, first={"commands": ["sleep 600"]}, second={"commands": [STUBBORN]})
        deadline = time.monotonic() + 60
        while not (self.folder / "started").exists():  # on the core that `good` has left
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.01)
        process.send_signal(signal.SIGINT)
        self.assertEqual(results(self.end(process, 130)), {"good": "ok", "first": "unfinished", "second": "unfinished"})
        self.check_none_is_left()

    def trace(self, code=0, seconds=600, **fakes):
        """Runs a campaign, and returns the words that its jobs have appended to the file `ran`."""
        (self.folder / "ran").write_text("")
        self.said = self.end(self.start(seconds, **fakes), code)
        return (self.folder / "ran").read_text().split()

    def remember(self, **states):
        (self.folder / "progress.json").write_text(json.dumps({
            part: {f"job {number}": state for number, state in enumerate(own, 1)} for part, own in states.items()}))

    def test_a_campaign_goes_on_where_the_last_stopped_and_then_a_new_round_begins(self):
        fakes = {"one": in_turn("a", build=["echo built >> ran"]), "two": in_turn("b", "c", "d")}
        self.remember(one=["passed"], two=["passed", "not run", "cut off"])
        self.assertEqual(self.trace(**fakes), ["d", "c"])
        self.assertIn("The round is complete", self.said)
        self.assertEqual(self.trace(**fakes), ["built", "a", "b", "c", "d"])

    def test_a_job_that_is_longer_than_a_campaign_is_cut_off_only_once(self):
        long = {"commands": ["until [[ -e go ]]; do sleep 0.01; done"]}
        self.assertEqual(results(self.end(self.start(0.5, long=long), 0)), {"long": "unfinished"})
        process = self.start(0.5, long=long)
        self.assertIn("The time is over. Waiting for long: job 1\n", process.stdout)
        (self.folder / "go").touch()
        self.assertEqual(results(self.end(process, 0)), {"long": "ok"})

    def test_a_failure_is_tried_first_and_keeps_no_other_job_from_its_next_round(self):
        fakes = {"one": in_turn("a", "b"), "unbuilt": in_turn("c", build=["test -e mended"])}
        fakes["one"]["commands"][1] += "; test -e mended"
        self.assertEqual([self.trace(1, **fakes) for _ in range(2)], [["a", "b"], ["b", "a"]])
        (self.folder / "mended").touch()
        self.assertCountEqual(self.trace(**fakes), ["a", "b", "c"])

    def test_a_job_that_keeps_failing_comes_last_and_is_not_forgotten(self):
        self.remember(bad=["failed again"])
        self.assertEqual(self.trace(1, 0.5, bad=in_turn("a"), long={"commands": ["sleep 600"]}), [])
        self.assertIn("bad: failed in an earlier campaign and has not passed since: job 1", self.said)

    def test_a_campaign_of_some_parts_keeps_the_progress_of_the_others(self):
        self.remember(one=["passed"], two=["passed", "not run"])
        self.assertEqual(self.trace(one=in_turn("a")), ["a"])
        self.assertEqual(self.trace(one=in_turn("a"), two=in_turn("b", "c")), ["c"])

    def test_everything_is_owed_if_the_progress_is_damaged(self):
        for damage in (b'{"one": {"jo', b"\xff", b'{"one": []}', b'{"one": {"job 1": 7}}'):
            (self.folder / "progress.json").write_bytes(damage)
            self.assertEqual(self.trace(one=in_turn("a")), ["a"])

    def test_a_part_that_needs_all_cores_runs_before_the_others(self):
        self.remember(other=["cut off"])
        self.assertEqual(self.trace(other=in_turn("c", alone=False), whole=in_turn("a", "b")), ["a", "b", "c"])

    def test_a_skip_needs_a_reason_and_a_part_needs_a_job(self):
        self.trace(1, says={"commands": ["echo skipped: no root; exit 77"]}, silent={"commands": ["exit 77"]}, empty={"commands": []})
        self.assertEqual(results(self.said), {"says": "skipped", "silent": "FAILED", "empty": "FAILED"})
        self.assertIn("\n  skipped: no root\n", self.said)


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
            part.states[job.command] = State.PASSED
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
                                             "run with topics": 300, "run with three machines": 300}}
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
        for kind, said in ((parts.Planted, "no_fence: BROKEN: does not compile"), (daemons.GoBack, "it goes back: FAILED: m1 ended"),
                           (parts.Fuzz, "typed_texts FAILED: see the log"), (daemons.Centers, "one leads: FAILED: c1 ended"),
                           (daemons.ThreadSanitizer, "The following tests FAILED:\n  7 - integration/cli (SIGTERM)")):
            with self.subTest(kind.name):
                part = kind(parts.Plan(1, 60, 2, 100))
                self.assertEqual([len(part.read(parts.Job("job"), said, code)) for code in (1, None)], [1, 0])

    def test_the_centers_need_every_script_with_its_slow_cases_and_count_those_that_passed(self):
        part = daemons.Centers(parts.Plan(1, 60, 2, 100))
        jobs = list(part.jobs())
        self.assertEqual([job.name for job in jobs], sorted(path.name for path in TREE.glob("tests/integration/centers/*_test.py")))
        self.assertIn("BATON_SLOW=1 tests/integration/centers/faults_test.py", [job.repeat for job in jobs])
        self.assertEqual(part.read(jobs[0], "one leads: ok (0.5 s)\nit stalls: skipped (0.0 s)\n", 0), [])
        self.assertRegex(part.conclude(), "^1 cases")

    def test_the_copies_run_the_scripts_of_their_own_folder(self):
        jobs = daemons.Copies(parts.Plan(1, 60, 2, 100)).jobs()
        self.assertIn("BATON_SLOW=1 tests/integration/copies/damage_test.py", [job.repeat for job in jobs])

    def test_a_sweep_may_take_long_before_it_counts_as_hung(self):
        for kind in (parts.EveryStep, parts.Damage):
            self.assertEqual(next(kind(parts.Plan(1, 60, 2, 100)).jobs()).seconds_max, 1500)

    def test_repeating_a_planted_bug_builds_and_rewrites_no_patch(self):
        del os.environ["BATON_BIN"]
        job = next(parts.Planted(parts.Plan(1, 60, 2, 100)).jobs())
        self.assertNotRegex(job.repeat, "planted.sh|--mend|--update")
        self.assertRegex(job.repeat, rf"build_release \w+ && {re.escape(job.command)}$")

    def test_every_case_that_ci_leaves_out_has_a_job_and_most_also_run_under_asan(self):
        plan = parts.Plan(1, 60, 2, 100)
        commands = {job.repeat for kind in PARTS if issubclass(kind, daemons.Centers) for job in kind(plan).jobs()}
        scripts = daemon_cases.scripts()
        commands = {command.replace("runtimes.py ", "") for command in commands}  # It runs the script beside it that it is given.
        self.assertLessEqual({f"BATON_SLOW=1 {script.path.relative_to(TREE)}" for script in scripts}, commands)
        sanitized = {job.name for job in daemons.AddressSanitizer(plan).jobs() if "build/ci/bin" in job.command}
        left = [(f"{script.area}/{script.path.name}", case) for script in scripts for case in script.left]
        self.assertGreater(sum(file in sanitized or f"{file} {case}" in sanitized for file, case in left), 0.8 * len(left))

    def test_the_upgrade_starts_from_every_release(self):
        self.assertCountEqual([job.repeat for job in daemons.Upgrade(parts.Plan(1, 60, 2, 100)).jobs()],
                              [f"scripts/upgrade.sh {release.version}" for release in RELEASES])

    def test_nothing_is_installed_for_a_part_that_has_no_work(self):
        del os.environ["BATON_BIN"]
        amqp, fresh = (kind(parts.Plan(1, 60, 2, 100)) for kind in (daemons.Amqp, daemons.Fresh))
        self.assertLessEqual({"amqp", "build"}, set(packages_for([amqp, fresh])))
        amqp.states = {"pool_test.py": State.PASSED}
        self.assertEqual(packages_for([amqp, fresh]), ["fresh"])

    def test_a_given_seed_leaves_the_progress_alone(self):
        for name in parts.LongRandom.PROGRAMS:
            (self.folder / name).write_text('#!/bin/sh\n[ "$BATON_SLOW" = 1 ] && echo All tests passed\n')
            (self.folder / name).chmod(0o755)
        for arguments, is_kept in ((["--seed", "0"], False), ([], True)):
            subprocess.run([TREE / "scripts/lib/campaign.py", "--only", "long-random", *arguments], cwd=self.folder, check=True,
                           stdout=subprocess.DEVNULL)
            self.assertEqual((self.folder / "build/campaign/progress.json").exists(), is_kept)

    def test_the_help_and_the_docs_name_every_part(self):
        for kind in PARTS:
            self.assertIn(f" {kind.name}", Path("scripts/campaign.sh").read_text())
            self.assertIn(f"| `{kind.name}` |", Path("docs/internals/testing.md").read_text())

    def test_senseless_arguments_are_refused(self):
        for arguments in (("--only", "fuz"), ("--minutes", "0"), ("--minutes", "nan"), ("--seed", "-1")):
            with self.subTest(arguments):
                done = subprocess.run([TREE / "scripts/campaign.sh", *arguments], capture_output=True, text=True)
                self.assertEqual(done.returncode, 2)
                self.assertRegex(done.stderr, "error: (no part is called 'fuz'|--minutes must|--seed must)")


if __name__ == "__main__":
    unittest.main()
