"""The table of suites is complete, and its commands do what the table says."""
import json
import re
import subprocess

import pytest

from scripts.lib.releases import RELEASES
from scripts.suites import seldom_events
from scripts.suites.campaign import FORMER_NAMES
from scripts.suites.suite import MINUTES_MAX, select
from scripts.suites.table import SMOKE, SUITES
from tests.harness.paths import BUILD, ROOT

PARTS_OF_0_4_0 = """simulation workflows raft-asserts restores long-random every-step damage fuzz planted gcc asan go-back upgrade centers
    copies security topics amqp outbox push packages django manual deployment systemd rollout moves backup schedules schedule-sim move-sim
    backup-sim tsan fresh fresh-test""".split()


def commands(*names):
    return [check.shell for suite in (select(SUITES, names) or SUITES) for check in suite.checks]


def python_files(text):
    return set(re.findall(r"tests/\S+_test\.py", text))


def test_each_python_test_file_runs_whole_in_a_suite():
    whole = " ".join(command for command in commands() if not re.search(r"-m pytest .* -[mk] ", command))
    verbs = [ROOT / f"scripts/verbs/{verb.replace('-', '_')}.sh" for verb in re.findall(r"scripts/dev (\S+)", whole)]
    whole += " ".join(verb.read_text() for verb in verbs if verb.exists())
    assert python_files(whole) == {str(file.relative_to(ROOT)) for file in ROOT.glob("tests/**/*_test.py")}


def test_each_test_of_ctest_runs_under_asan():
    def listed(*options):
        tests = json.loads(subprocess.check_output(["ctest", "--show-only=json-v1", *options], cwd=BUILD))["tests"]
        return {test["name"] for test in tests}
    labels = re.findall(r"^ctest .* -L '(.*?)'", "\n".join(commands("asan")), re.MULTILINE)
    assert listed("-L", "|".join(labels)) == listed() != set()


def test_real_daemons_also_run_under_both_sanitizers():
    for sanitizer in ("asan", "tsan"):
        assert python_files(" ".join(commands("centers", "cli", "backup"))) < python_files(" ".join(commands(sanitizer)))


def test_each_suite_is_short_and_names_only_what_exists():
    sections = set(re.findall(r"^\[(.*)\]", (ROOT / "scripts/packages.txt").read_text(), re.MULTILINE))
    for suite in SUITES:
        assert select(SUITES, [suite.name]) == [suite] and 0 < suite.minutes < MINUTES_MAX, suite.name
        assert set(suite.packages.split()) <= sections, suite.name
        assert all((ROOT / folder).exists() for folder in suite.covers.split()), suite.name
    assert all(python_files(command) for command in commands() if "-m pytest" in command)
    subprocess.run(["bash", "-n"], input="\n".join(commands()), text=True, check=True)


def test_the_quick_tests_install_no_heavy_tool():
    script = f"source scripts/lib/packages.sh; packages_for build build-tests {SMOKE.packages}"
    packages = subprocess.check_output(["bash", "-c", script], cwd=ROOT, text=True).split()
    assert "python3-pytest" in packages
    assert not {"chromium", "php-cli", "prometheus", "postgresql", "clang-tidy-22", "mypy", "libclang-rt-22-dev"} & set(packages)


def test_the_campaign_knows_the_parts_of_earlier_releases():
    assert all(select(SUITES, [FORMER_NAMES.get(name, name)]) for name in PARTS_OF_0_4_0)


def test_each_bug_is_planted_once_and_no_patch_is_rewritten():
    words = " ".join(commands("planted")).split()
    assert {words.count(patch.stem) for patch in ROOT.glob("tests/planted/*.patch")} == {1}
    assert not {"--mend", "--update"} & set(words)


def test_the_upgrade_starts_from_every_release():
    assert commands("upgrade") == [f"scripts/dev upgrade {release.version}" for release in RELEASES]


def test_every_step_takes_each_sweep():
    sweeps = re.findall(r"^sweep (\w+)", (ROOT / "scripts/verbs/every_step.sh").read_text(), re.MULTILINE)
    assert re.findall(r"--only (\w+) .*SEED", "\n".join(commands("every-step"))) == sweeps


@pytest.mark.parametrize("runs, kinds, expected", [
    (500, [], ["never happened: b"]),
    (499, [], ["too few runs: 998"]),
    (500, ["topics"], ["too few runs with topics", "never happened: b"]),
])
def test_seldom_events_are_required_of_the_sum_of_all_jobs(tmp_path, runs, kinds, expected):
    for seen, never in ("ac", "ca"):
        (tmp_path / f"{seen}.log").write_text("a table\n" + json.dumps({"runs": runs, "sometimes": {seen: 1}, "never": ["b", never]}))
    assert seldom_events.problems(tmp_path, kinds) == expected
