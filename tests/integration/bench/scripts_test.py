"""Tiny runs of `scripts/dev bench`, with Baton alone, and the arithmetic behind its tables."""
import json
import os
import re
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from xml.etree import ElementTree

import pytest

from bench.__main__ import BENCHMARKS
from bench.lib.disk_probe import DiskProbe
from bench.lib.measure import slope
from bench.peers.chart import chart
from bench.peers.results import Results
from bench.peers.tables import cell, figure_tables
from tests.harness.paths import BIN, ROOT
from tests.harness.processes import birth_of, family_of


@pytest.fixture(autouse=True)
def own_folder(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """Each case runs in an empty folder, in which the benchmarks must leave no data."""
    with tempfile.TemporaryDirectory(prefix="baton bench ") as folder:
        monkeypatch.chdir(folder)
        monkeypatch.setenv("TMPDIR", folder)
        yield
        assert list(Path().glob("baton-bench-*")) + list(Path().glob("baton-test-*")) == []


def start(line: str) -> subprocess.Popen[str]:
    name, *flags = line.split()
    harmless = ["--out=out", "--systems=baton", "--runs=1"] if name == "peers" else []
    return subprocess.Popen([ROOT / "scripts/dev", "bench", name, *harmless, *flags], stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                            text=True)


def call(line: str, code: int = 0) -> str:
    process = start(line)
    out, errors = process.communicate()
    assert process.returncode == code, errors
    return errors if code else out


def test_a_comparison_writes_three_files_and_an_update_replaces_only_its_own_runs() -> None:
    call("peers --workloads Cycle-64,backlog --tasks 300 --backlog 500")
    call("peers --workloads cycle-64 --systems baton,baton-2 --tasks 100 --runs 2 --update")
    runs = json.loads(Path("out/peers.json").read_text())["runs"]
    assert {(work, system): figures["tasks"] for work in runs for system, figures in runs[work].items()} == {
        ("cycle-64", "baton"): [100, 100], ("cycle-64", "baton-2"): [100, 100], ("backlog", "baton"): [500]}
    assert runs["backlog"]["baton"]["restart_seconds"][0] > 0
    page = Path("out/peers.md").read_text()
    assert "| Baton | 700 | 0 | 0 | 0 |" in page
    assert "--backlog 500" in page
    assert len(ElementTree.parse("out/peers.svg").findall(".//*[@class='baton']")) == 4


def test_a_server_that_does_not_start_is_a_failed_run() -> None:
    for name in ("baton-center", "baton-manager"):
        Path(name).write_text("#!/bin/sh\necho out of order\n")
        Path(name).chmod(0o700)
    assert "out of order" in call("peers --baton broken=. --systems broken --workloads single", code=1)
    assert "baton-center did not start" in Path("out/peers.md").read_text()


def test_a_daemon_that_logs_a_report_is_a_failed_run() -> None:
    for name in ("baton-center", "baton-manager"):
        Path(name).write_text(f'#!/bin/sh\necho ERROR audit violation >&2\nexec "{BIN / name}" "$@"\n')
        Path(name).chmod(0o700)
    assert "audit violation" in call("peers --baton loud=. --systems loud --workloads single --tasks 5", code=1)


def test_a_signal_ends_the_servers_and_keeps_the_results() -> None:
    process = start("peers --workloads single --tasks 5 --runs 100000")
    assert "#2" in process.stderr.readline() + process.stderr.readline()
    births = {pid: birth for pid in family_of(process.pid) if (birth := birth_of(pid))}
    process.send_signal(signal.SIGTERM)
    process.communicate()
    assert process.returncode == 130
    assert [pid for pid, birth in births.items() if birth_of(pid) == birth] == []
    assert "single" in json.loads(Path("out/peers.json").read_text())["runs"]


def test_a_signal_ends_a_process_whose_start_it_interrupted() -> None:
    program = ("import os, subprocess; from bench.lib.command_line import run\n"
               "run(lambda: (print(subprocess.Popen(['sleep', '60'], stdout=-3, stderr=-3).pid), os.kill(os.getpid(), 15)))")
    done = subprocess.run([sys.executable, "-c", program], cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == 130, done.stderr
    assert not birth_of(int(done.stdout))


def test_every_part_of_the_scale_runs() -> None:
    out = call("scale --backlogs 300 --runs 1 --seconds 0.2 --rate 100 --consumers 8 --queues 8 --idle-seconds 0.01")
    _, drain, steady, crowd, elections, grow = map(json.loads, out.splitlines())
    assert (drain["tasks"], steady["lost"], crowd["consumers_served"]) == (300, 0, 8)
    assert (elections["lost"], grow["tasks"]) == (0, 300)


def test_every_part_of_the_topics_runs() -> None:
    tiny = "topics --no-nats --runs 1 --seconds 0.05 --idle-seconds 0.01 --events 300 --tasks 300 --ledger-events 500 --entities 100"
    with ThreadPoolExecutor() as pool:
        outs = pool.map(call, (f"{tiny} publish replay deliver --replicas 1", f"{tiny} fan-out ledger --replicas 1",
                                    f"{tiny} entities idle --replicas 3 --rewrites 1 --topics 2"))
    last = {figures["part"]: figures for out in outs for figures in map(json.loads, out.splitlines()[1:])}
    assert list(last) == ["publish", "replay", "deliver", "fan-out", "ledger", "entities", "idle"]
    assert (last["fan-out"]["subscriptions"], last["ledger"]["events"]) == (10, 500)
    assert last["idle"]["leads_lost"] > 0


def test_each_kind_of_fail_over_has_a_gap_and_loses_nothing() -> None:
    figures = json.loads(call("failover --count 1").splitlines()[-1])
    assert (figures["lost"], figures["duplicated"]) == (0, 0)
    assert figures["pause"]["median_seconds"] > 0.2  # Nobody can notice a pause sooner.
    assert [len(figures[kind]["gaps"]) for kind in ("kill", "pause", "transfer")] == [1, 1, 1]


def test_emulated_machines_delay_each_sync_and_each_round_trip() -> None:
    call("peers --systems baton-machines --workloads single --tasks 5 --sync-ms 8 --round-trip-ms 12")
    figures = json.loads(Path("out/peers.json").read_text())["runs"]["single"]["baton-machines"]
    assert figures["end_to_end_p50_ms"][0] > 39  # two commits in a row


def test_the_timeline_follows_a_task_through_both_daemons() -> None:
    out = call("timeline --copies 1 --workloads single --seconds 0.05 --events")
    own = [line.split("*")[1].split() for line in out.splitlines() if "*" in line]
    assert [words[-1] for words in own if words[0] == "sends"] == ["m0", "center", "m0", "client"]
    assert re.search(r"(?s)m0 .* syncs.*center .* syncs.*\| The floor, ms \| \d", out), out


def test_the_timeline_sees_the_syncs_of_emulated_machines() -> None:
    out = call("timeline --machines --workloads single --seconds 0.05 --events")
    assert re.search(r"(?s) \d{4,} +c\d +commits +syncs.*\| The floor, ms \| 3.50", out), out


def test_bad_flags_are_refused_with_the_cause() -> None:
    for line, cause in (("peers --systems kafka", "no system 'kafka'"), ("peers --workloads=", "choose from cycle-64"),
                        ("peers --sync-ms 1,5", "from 0 to 50"), ("timeline --copies 2", "choose from 1, 3"),
                        ("peers --runs 0", "whole number"), ("peers --seconds nan", "number of seconds"),
                        ("peers --baton old=nowhere", "no baton-manager"), ("scale all", "no part 'all'"),
                        ("scale --consumers 5", "--queues"), ("topics --replicas 2", "choose from 1, 3")):
        assert cause in call(line, code=2)
    assert "no results to update" in call("peers --update", code=1)


@pytest.mark.parametrize("line, figure", [
    ("audit 1", "verify_seconds"), ("jobs 1000", "longest_wait_ms"), ("memory --tasks 1500", "time to live; center"),
    ("search --tasks 1000 --seconds 1 --runs 1", "search_seconds"),
    ("idle python js native amqp --workers 2 --seconds 1", "mb_per_day"),
    ("schedules kills restart --kills 1 --seed 1 --schedules 5", '"restarted": "center", "schedules": 5')])
def test_a_small_benchmark_prints_its_last_figure(line: str, figure: str) -> None:
    assert figure in call(line).splitlines()[-1]


@pytest.mark.parametrize("name", BENCHMARKS)
def test_help_and_a_bad_flag_are_answered_without_a_build(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    Path("cmake").symlink_to("/bin/false")
    monkeypatch.setenv("PATH", os.getcwd(), prepend=os.pathsep)
    monkeypatch.delenv("BATON_BIN")
    assert f"scripts/dev bench {name} " in call(f"{name} --help")
    assert "--mistyped" in call(f"{name} --mistyped", code=2)


def test_the_list_has_a_sentence_for_each_benchmark_in_the_folder() -> None:
    listed = subprocess.check_output([ROOT / "scripts/dev", "bench"], text=True)
    names = [file.stem for file in ROOT.glob("bench/[a-z]*.py")] + [file.parent.name for file in ROOT.glob("bench/*/main.py")]
    assert re.findall(r"^  (\w+) +[A-Z].*\.$", listed, re.M) == sorted(names)


def test_a_slope_leaves_out_a_cache_that_fills_first() -> None:
    assert slope([(tasks, 20 * tasks + 256 * min(tasks, 30)) for tasks in range(100)]) == pytest.approx(20, abs=5e-8)


def test_a_stall_is_put_down_only_to_what_stood_still_in_its_time() -> None:
    probe = DiskProbe(Path())
    probe.delays = {"disk": [(10.01, 10.09), (30.0, 30.02)], "machine": [(19.99, 20.1)]}
    assert [probe.during(at, 100)["with"] for at in (10, 11, 20, 30)] == ["disk", "nothing", "machine", "nothing"]


def test_a_cell_has_the_median_and_the_range() -> None:
    results = Results()
    results.runs = {"cycle-64": {"baton": {"rate": [100, 2000, 90049]}}}
    assert cell(results, "cycle-64", "baton", "rate") == "2,000 (100–90,000)"


def test_a_smaller_backlog_is_marked_and_gets_no_bar() -> None:
    results = Results()
    results.systems = {name: {"title": name} for name in ("whole", "part")}
    results.runs = {"backlog": {"whole": {"tasks": [1000], "fill_rate": [111]}, "part": {"tasks": [50], "fill_rate": [222]}}}
    drawn = ElementTree.fromstring(chart(results))
    assert len(drawn.findall(".//*[@class='peer']")) == 1
    assert [text for text in drawn.itertext() if text in ("111", "222")] == ["111"]
    backlog = next(figure_tables(results))
    assert "| whole | 1 |" in backlog
    assert "| part (*short*) | 1 |" in backlog
