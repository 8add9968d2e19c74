#!/usr/bin/python3
"""Tiny runs of the scripts bench_peers.sh, bench_scale.sh, bench_topics.sh, failover.sh and timeline.sh, with Baton alone."""
import json
import os
import signal
import subprocess
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from xml.etree import ElementTree

SCRIPTS = Path(__file__).resolve().parents[3] / "scripts"

from scripts.lib.demo_cluster import birth_of
from bench.peers.chart import chart
from bench.lib.disk_probe import DiskProbe
from bench.lib.measure import PROGRAMS, slope
from bench.peers.results import Results
from bench.lib.server import family_of
from bench.peers.tables import cell, figure_tables


class Scripts(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="baton bench ")))

    def tearDown(self) -> None:
        self.assertEqual(list(self.folder.glob("baton-bench-*")), [])

    def start(self, line: str) -> subprocess.Popen[str]:
        name, *flags = line.split()
        harmless = ["--out=out", "--systems=baton", "--runs=1"] if name == "peers" else []
        script = f"{name}.sh" if name in ("failover", "timeline") else f"bench_{name}.sh"
        return subprocess.Popen([SCRIPTS / script, *harmless, *flags], stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                text=True, cwd=self.folder, env={**os.environ, "TMPDIR": str(self.folder)})

    def call(self, line: str, code: int = 0) -> str:
        process = self.start(line)
        out, errors = process.communicate()
        self.assertEqual(process.returncode, code, errors)
        return errors if code else out

    def test_a_comparison_writes_three_files_and_an_update_replaces_only_its_own_runs(self) -> None:
        self.call("peers --workloads Cycle-64,backlog --tasks 300 --backlog 500")
        self.call("peers --workloads cycle-64 --systems baton,baton-2 --tasks 100 --runs 2 --update")
        runs = json.loads((self.folder / "out/peers.json").read_text())["runs"]
        self.assertEqual({(work, system): figures["tasks"] for work in runs for system, figures in runs[work].items()},
                         {("cycle-64", "baton"): [100, 100], ("cycle-64", "baton-2"): [100, 100], ("backlog", "baton"): [500]})
        self.assertGreater(runs["backlog"]["baton"]["restart_seconds"][0], 0)
        page = (self.folder / "out/peers.md").read_text()
        self.assertIn("| Baton | 700 | 0 | 0 | 0 |", page)
        self.assertIn("--backlog 500", page)
        self.assertEqual(len(ElementTree.parse(self.folder / "out/peers.svg").findall(".//*[@class='baton']")), 4)

    def test_a_server_that_does_not_start_is_a_failed_run(self) -> None:
        for name in ("baton-center", "baton-manager"):
            (self.folder / name).write_text("#!/bin/sh\necho out of order\n")
            (self.folder / name).chmod(0o700)
        self.assertIn("out of order", self.call("peers --baton broken=. --systems broken --workloads single", code=1))
        self.assertIn("baton-center did not start", (self.folder / "out/peers.md").read_text())

    def test_a_daemon_that_logs_a_report_is_a_failed_run(self) -> None:
        for name in ("baton-center", "baton-manager"):
            (self.folder / name).write_text(f'#!/bin/sh\necho ERROR audit violation >&2\nexec "{PROGRAMS / name}" "$@"\n')
            (self.folder / name).chmod(0o700)
        self.assertIn("audit violation", self.call("peers --baton loud=. --systems loud --workloads single --tasks 5", code=1))

    def test_a_signal_ends_the_servers_and_keeps_the_results(self) -> None:
        process = self.start("peers --workloads single --tasks 5 --runs 100000")
        self.assertIn("#2", process.stderr.readline() + process.stderr.readline())
        births = {pid: birth for pid in family_of(process.pid) if (birth := birth_of(pid))}
        process.send_signal(signal.SIGTERM)
        process.communicate()
        self.assertEqual(process.returncode, 130)
        self.assertEqual([pid for pid, birth in births.items() if birth_of(pid) == birth], [])
        self.assertIn("single", json.loads((self.folder / "out/peers.json").read_text())["runs"])

    def test_a_signal_ends_a_process_whose_start_it_interrupted(self) -> None:
        program = ("import os, subprocess; from bench.lib.command_line import run\n"
                   "run(lambda: (print(subprocess.Popen(['sleep', '60'], stdout=-3, stderr=-3).pid), os.kill(os.getpid(), 15)))")
        done = subprocess.run([sys.executable, "-c", program], cwd=SCRIPTS / "lib", capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 130, done.stderr)
        self.assertFalse(birth_of(int(done.stdout)))

    def test_every_part_of_the_scale_runs(self) -> None:
        out = self.call("scale --backlogs 300 --runs 1 --seconds 0.2 --rate 100 --consumers 8 --queues 8 --idle-seconds 0.01")
        _, drain, steady, crowd, elections, grow = map(json.loads, out.splitlines())
        self.assertEqual((drain["tasks"], steady["lost"], crowd["consumers_served"]), (300, 0, 8))
        self.assertEqual((elections["lost"], grow["tasks"]), (0, 300))

    def test_every_part_of_the_topics_runs(self) -> None:
        tiny = "topics --no-nats --runs 1 --seconds 0.05 --idle-seconds 0.01 --events 300 --tasks 300 --ledger-events 500 --entities 100"
        with ThreadPoolExecutor() as pool:
            outs = pool.map(self.call, (f"{tiny} publish replay deliver --replicas 1", f"{tiny} fan-out ledger --replicas 1",
                                        f"{tiny} entities idle --replicas 3 --rewrites 1 --topics 2"))
        last = {figures["part"]: figures for out in outs for figures in map(json.loads, out.splitlines()[1:])}
        self.assertEqual(list(last), ["publish", "replay", "deliver", "fan-out", "ledger", "entities", "idle"])
        self.assertEqual((last["fan-out"]["subscriptions"], last["ledger"]["events"]), (10, 500))
        self.assertGreater(last["idle"]["leads_lost"], 0)

    def test_each_kind_of_fail_over_has_a_gap_and_loses_nothing(self) -> None:
        figures = json.loads(self.call("failover --count 1").splitlines()[-1])
        self.assertEqual((figures["lost"], figures["duplicated"]), (0, 0))
        self.assertGreater(figures["pause"]["median_seconds"], 0.2)  # Nobody can notice a pause sooner.
        self.assertEqual([len(figures[kind]["gaps"]) for kind in ("kill", "pause", "transfer")], [1, 1, 1])

    def test_emulated_machines_delay_each_sync_and_each_round_trip(self) -> None:
        self.call("peers --systems baton-machines --workloads single --tasks 5 --sync-ms 8 --round-trip-ms 12")
        figures = json.loads((self.folder / "out/peers.json").read_text())["runs"]["single"]["baton-machines"]
        self.assertGreater(figures["end_to_end_p50_ms"][0], 39)  # two commits in a row

    def test_the_timeline_follows_a_task_through_both_daemons(self) -> None:
        out = self.call("timeline --copies 1 --workloads single --seconds 0.05 --events")
        own = [line.split("*")[1].split() for line in out.splitlines() if "*" in line]
        self.assertEqual([words[-1] for words in own if words[0] == "sends"], ["m0", "center", "m0", "client"])
        self.assertRegex(out, r"(?s)m0 .* syncs.*center .* syncs.*\| The floor, ms \| \d")

    def test_the_timeline_sees_the_syncs_of_emulated_machines(self) -> None:
        out = self.call("timeline --machines --workloads single --seconds 0.05 --events")
        self.assertRegex(out, r"(?s) \d{4,} +center\d? +commits +syncs.*\| The floor, ms \| 3.50")

    def test_bad_flags_are_refused_with_the_cause(self) -> None:
        for line, cause in (("peers --systems kafka", "no system 'kafka'"), ("peers --workloads=", "choose from cycle-64"),
                            ("peers --sync-ms 1,5", "from 0 to 50"), ("timeline --copies 2", "choose from 1, 3"),
                            ("peers --runs 0", "whole number"), ("peers --seconds nan", "number of seconds"),
                            ("peers --baton old=nowhere", "no baton-manager"), ("scale all", "no part 'all'"),
                            ("scale --consumers 5", "--queues"), ("topics --replicas 2", "choose from 1, 3")):
            with self.subTest(line):
                self.assertIn(cause, self.call(line, code=2))
        self.assertIn("no results to update", self.call("peers --update", code=1))


class Arithmetic(unittest.TestCase):
    def test_a_slope_leaves_out_a_cache_that_fills_first(self) -> None:
        self.assertAlmostEqual(slope([(tasks, 20 * tasks + 256 * min(tasks, 30)) for tasks in range(100)]), 20)

    def test_a_stall_is_put_down_only_to_what_stood_still_in_its_time(self) -> None:
        probe = DiskProbe(Path())
        probe.delays = {"disk": [(10.01, 10.09), (30.0, 30.02)], "machine": [(19.99, 20.1)]}
        self.assertEqual([probe.during(at, 100)["with"] for at in (10, 11, 20, 30)], ["disk", "nothing", "machine", "nothing"])

    def test_a_cell_has_the_median_and_the_range(self) -> None:
        results = Results()
        results.runs = {"cycle-64": {"baton": {"rate": [100, 2000, 90049]}}}
        self.assertEqual(cell(results, "cycle-64", "baton", "rate"), "2,000 (100–90,000)")

    def test_a_smaller_backlog_is_marked_and_gets_no_bar(self) -> None:
        results = Results()
        results.systems = {name: {"title": name} for name in ("whole", "part")}
        results.runs = {"backlog": {"whole": {"tasks": [1000], "fill_rate": [111]}, "part": {"tasks": [50], "fill_rate": [222]}}}
        drawn = ElementTree.fromstring(chart(results))
        self.assertEqual(len(drawn.findall(".//*[@class='peer']")), 1)
        self.assertEqual([text for text in drawn.itertext() if text in ("111", "222")], ["111"])
        backlog = next(figure_tables(results))
        self.assertIn("| whole | 1 |", backlog)
        self.assertIn("| part (*short*) | 1 |", backlog)


if __name__ == "__main__":
    unittest.main()
