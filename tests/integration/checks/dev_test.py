"""scripts/dev, test.sh, campaign.sh and .ci/run, in a small checkout with made-up suites."""
import os
import re
import shutil
import signal
import subprocess
from pathlib import Path

import pytest

from tests.harness.paths import ROOT

TABLE = """from scripts.suites.suite import *
def fake(name, *commands, minutes=1, **more):
    return Suite(name, minutes, "", [Check(command) if isinstance(command, str) else command for command in commands], **more)
SUITES = [{}]
SMOKE, ALWAYS_IN_CI = SUITES[0], SUITES[1:2]
"""
PROJECT = """cmake_minimum_required(VERSION 4.4)
project(small NONE)
enable_testing()
file(WRITE "${CMAKE_BINARY_DIR}/compile_commands.json" "[]")
foreach(name one two fails)
  add_custom_command(OUTPUT ${name}.made COMMAND touch ${name}.made)
  add_custom_target(${name} DEPENDS ${name}.made)
  add_test(unit/${name} sh -c "test -e ${name}.made -a ${name} != fails && echo '1.500 s: a case'")
endforeach()
"""
CTEST = """add_test(good true)
add_test(bad false)
add_test(skips sh -c "exit 77")
add_test(partly sh -c "seq 2000; echo skipped: no IPv6")
foreach(name good bad skips partly)
  set_tests_properties(${name} PROPERTIES LABELS ${name} SKIP_RETURN_CODE 77)
endforeach()
"""
HANGS = "setsid --fork sh -c 'echo daemon $$; exec sleep 600'; sleep 600"


@pytest.fixture(autouse=True)
def checkout(tmp_path, monkeypatch):
    for name in list(os.environ):
        if name.startswith(("BATON_", "PYTEST_ADDOPTS", "PYTHONPATH", "GIT_")):
            monkeypatch.delenv(name)
    for name in ("GIT_AUTHOR_NAME", "GIT_AUTHOR_EMAIL", "GIT_COMMITTER_NAME", "GIT_COMMITTER_EMAIL"):
        monkeypatch.setenv(name, "test")
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "build/cache"))
    monkeypatch.chdir(tmp_path)
    for folder in ("scripts", ".ci"):
        shutil.copytree(ROOT / folder, folder, ignore=shutil.ignore_patterns("__pycache__"))
    shutil.copy(ROOT / ".gitignore", ".")
    Path("scripts/packages.txt").write_text("")
    Path("build/bin").mkdir(parents=True)
    Path("build/CTestTestfile.cmake").write_text(CTEST)
    run("git init -q")


def run(command, code=0):
    done = subprocess.run(["bash", "-c", command], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    assert done.returncode == code, done.stdout
    return done.stdout


def commit():
    return run("git add -A && git commit -q --allow-empty -m next && git rev-parse HEAD")[:8]


def define(*suites):
    Path("scripts/suites/table.py").write_text(TABLE.format(", ".join(f"fake({suite})" for suite in suites)))
    return commit()


def started(output):
    return re.findall(r"^== (\S+):", output, re.MULTILINE)


def status(name):
    return re.search(rf"^{name} +(passed|FAILED|not run) +(\w+)", run("scripts/dev status"), re.MULTILINE).groups()


def test_a_pass_belongs_to_its_commit_and_a_failure_there_cancels_it():
    first = define("'a', 'test ! -e build/broken'")
    assert status("a") == ("not run", "never")
    run("scripts/dev suite a")
    assert status("a") == ("passed", first)
    commit()
    assert status("a") == ("not run", first)
    run("scripts/dev suite a && touch build/broken")
    run("scripts/dev suite a", 1)
    assert status("a") == ("FAILED", first)


@pytest.mark.parametrize("before, check, reason", [
    ("touch new;", "rm new", "uncommitted"), ("", "echo >>.gitignore", "uncommitted"),
    ("", "git commit -q --allow-empty -m moved", "HEAD moved"), ("rm -rf .git;", "true", "not a git checkout"),
    ("BATON_BIN=build/bin", "true", "BATON_BIN"), ("PYTEST_ADDOPTS=-kone", "true", "PYTEST_ADDOPTS"),
])
def test_a_run_of_anything_but_the_whole_commit_records_no_pass(before, check, reason):
    define(f"'a', {check!r}")
    assert re.search(f"Not recorded.*{reason}", run(f"{before} scripts/dev suite a"))
    assert status("a") == ("not run", "never")


@pytest.mark.parametrize("checks, reason", [
    ("", "tested nothing"), ("Check('echo 0 runs', '[1-9] runs')", "tested nothing"), ("ctest('build/bin', 'none')", "tested nothing"),
    ("'exit 77'", "exit code 77"), ("'echo skipped: no spin'", "skipped: no spin"),
    ("ctest('build/bin', 'good|skips')", "skipped: skips"), ("ctest('build/bin', 'partly')", "skipped: no IPv6"),
    ("ctest('build/bin', 'good|bad')", "failure: bad"), ("'true', builds=[Build('false', 1)]", "could not prepare"),
    ("*while_building(Build('false', 1), Check('true'), ctest('build/bin', 'good'))", "exit code 1"),
    ("*while_building(Build('true', 1), Check('exit 3'), Check('true'))", "exit code 3"),
])
def test_a_suite_that_is_empty_skips_or_breaks_has_failed(checks, reason):
    define(f"'a', {checks}")
    summary = run("scripts/dev suite a", 1).partition("== Summary")[2]
    assert reason in summary and summary.endswith(" passed, 1 failed\n")
    assert status("a") == ("FAILED", "never")


def test_each_failure_has_its_command_and_the_other_parts_go_on():
    define("'a/1', 'echo seed $SEED; false', 'true', builds=[Build('echo built', 1)]", "'a/2', 'true', builds=[Build('echo built', 1)]",
           "'a-sim', 'false'")
    output = run("scripts/dev suite a", 1)
    assert output.endswith("\n2 passed, 1 failed\n") and output.count("built") == 1
    seed = Path("build/suites/a/1/1.log").read_text()
    assert seed in run(re.search("To repeat the run: (.*)", output)[1], 1)
    assert seed not in run("scripts/dev suite a/1", 1)


def test_the_quick_tests_end_with_one_summary_that_names_what_was_left_out():
    define("'smoke', ctest('build/bin', 'good|partly'), may_skip=['IPv6']", "'long/1', 'false'", "'long/2', 'false'", "'other', 'false'")
    assert run("cd build && ../scripts/test.sh").endswith(
        "  skipped: no IPv6\nLeft out (scripts/dev suite NAME): long, other\n2 passed, 0 failed\n")


def test_a_job_that_hangs_fails_and_is_ended_with_all_that_it_started():
    define(f"'a', {HANGS!r}", "'b', 'true'")
    output = run("scripts/campaign.sh --minutes 0.05", 1)
    assert "unfinished when the time was over" in output and "Not started: b" in output
    assert not Path("/proc", re.search(r"^daemon (\d+)", output, re.MULTILINE)[1]).exists()
    assert started(run("scripts/campaign.sh --minutes 0.0001", 1))[0] == "b"


def test_the_time_begins_after_the_builds():
    define("'a', 'sleep 600', builds=[Build('seq 1000000 | tail -n 1', 1)]")
    assert "\n1000000\n" in run("scripts/campaign.sh --minutes 0.0000001", 1)


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_an_interrupt_ends_all_processes_and_prints_the_table_so_far(number):
    define("'a', 'true'", f"'b', {HANGS!r}", "'c', 'true'")
    with subprocess.Popen(["scripts/campaign.sh"], stdout=subprocess.PIPE, text=True) as campaign:
        daemon = next(line.split()[1] for line in campaign.stdout if line.startswith("daemon"))
        campaign.send_signal(number)
        assert campaign.stdout.read().endswith("Not started: c\n1 passed, 1 failed\n")
    assert campaign.returncode == 130 and not Path("/proc", daemon).exists()


def test_a_campaign_runs_what_has_not_passed_on_this_commit():
    define("'a', 'test -e build/mended'", "'b', 'true', builds=[Build('echo built', 1)]", "'c', 'true'")
    assert started(run("scripts/campaign.sh --only a,b", 1)) == ["a", "b"]
    assert started(run("scripts/campaign.sh --only a,b --seed 1", 1)) == ["a", "b"]
    output = run("touch build/mended; scripts/campaign.sh")
    assert started(output) == ["c", "a"] and "built" not in output
    assert started(run("scripts/campaign.sh")) == ["a", "b", "c"]
    commit()
    run("scripts/dev suite b")
    assert started(run("scripts/campaign.sh")) == ["a", "c"]


def test_everything_is_owed_if_the_progress_is_damaged():
    define("'a', 'true'", "'b', 'true'")
    run("scripts/dev suite a")
    Path("build/cache/baton/results.txt").write_bytes(b"a \xff\0 passed\n")
    assert started(run("scripts/campaign.sh")) == ["a", "b"]


def test_ci_runs_the_changed_suites_that_fit_and_names_the_others():
    released = define("'smoke', ctest('build/bin', 'good')", "'lint', 'true'", "'same', 'true', covers='old'",
                      "'new', 'true', covers='new'", "'costly', 'false', covers='new', builds=[Build('false', 40)]")
    run(f"echo 1.0.0 {released} 1 >scripts/releases.txt; touch new")
    commit()
    commit()
    assert re.findall(r"^(\w+): \d", run(".ci/run --plan"), re.MULTILINE) == ["smoke", "lint", "new"]
    assert not Path("build/suites").exists()
    output = run("bash .ci/run <&-")
    assert started(output) == ["smoke", "lint", "new"] and output.endswith("did not fit: costly\n3 passed, 0 failed\n")
    assert started(run(".ci/run")) == ["smoke", "lint"]
    assert started(run("rm -rf .git; .ci/run")) == ["smoke", "lint", "same", "new"]


def test_a_build_that_starves_beside_a_check_is_finished_at_normal_priority():
    define("'a', *while_building(Build('[ $BASHPID = $$ ] || sleep 600; echo built at $(nice)', 1), Check('true'), Check('true'))")
    assert f"built at {os.nice(0)}\n" in run("scripts/dev suite a")


@pytest.mark.parametrize("hanging", ["'sleep 600'", "'true', builds=[Build('sleep 600', 0)]"], ids=["check", "build"])
def test_ci_ends_a_changed_suite_when_its_hour_is_over(hanging):
    define("'smoke', 'true'", "'lint', 'true'", f"'hangs', {hanging}, minutes=0, covers='scripts'")
    stop_the_clock = "from scripts.suites import ci; ci.time = type('Clock', (), dict(monotonic=lambda: 0))"
    output = run(f'/usr/bin/python3 -c "{stop_the_clock}; exit(ci.run(minutes=60, smoke_seconds=3599.9))"', 1)
    assert "unfinished when the time was over: sleep 600" in output


@pytest.mark.parametrize("broken", ["smoke", "lint", "changed"])
def test_ci_fails_with_any_of_its_suites(broken):
    define(*(f"'{name}', 'test {name} != {broken}', covers='scripts'" for name in ("smoke", "lint", "changed")))
    assert run(".ci/run", 1).endswith(" passed, 1 failed\n")


def test_senseless_arguments_are_refused():
    define("'a', 'true'")
    for command in ("dev nothing", "dev suite b", "dev suite a -k one", "campaign.sh --only a,", "campaign.sh --minutes 0",
                    "campaign.sh --minutes nan", "campaign.sh --seed -1"):
        assert "error: " in run(f"scripts/{command}", 2)


def test_every_verb_is_listed_and_has_a_help():
    define("'a', 'true'")
    verbs = dict(re.findall(r"^  ([a-z-]+) +([A-Z].*\.)$", run("scripts/dev"), re.MULTILINE))
    assert set(verbs) == {file.stem.replace("_", "-") for file in Path("scripts/verbs").glob("*.*")}
    for verb, sentence in verbs.items():
        assert sentence[:30] in run(f"scripts/dev {verb} --help")


@pytest.fixture
def project():
    Path("CMakeLists.txt").write_text(PROJECT)
    shutil.copy(ROOT / "CMakePresets.json", ".")
    Path("cmake").symlink_to(ROOT / "cmake")


def test_only_what_the_chosen_tests_run_is_built(project):
    run("scripts/dev test unit/one")
    assert [file.name for file in Path("build/ci").glob("*.made")] == ["one.made"]


def test_a_failure_and_a_name_that_matches_nothing_are_errors(project):
    assert "unit/fails (Failed)" in run("scripts/dev test fails", 8)
    assert "no C++ test matches" in run("scripts/dev test misspelt", 2)


def test_the_times_of_steps_tests_and_cases_are_kept(project):
    run("scripts/dev test 'one|two'")
    assert re.search(r"(?s)2 build steps.*one\.made.*2 tests.*unit/two.*1\.5 s  unit/one: a case", run("scripts/dev times"))
