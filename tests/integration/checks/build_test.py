"""scripts/lib/build.py shows the remaining time, relays compiler output, and detects an up-to-date
build."""
import itertools
import os
import pty
import re
import runpy
import subprocess

import pytest

from tests.harness.paths import ROOT

SCRIPT = ROOT / "scripts/lib/build.py"
NINJA = """rule compile
  command = sh -c "$do" && touch $out
  description = Building CXX object $out
build all: phony one.o two.o
build one.o: compile
  do = {one}
build two.o: compile one.o
  do = {two}
rule configure
  command = cp next.ninja build.ninja
  generator = 1
rule glob
  command = test -e globs || touch globs
  restat = 1
build always: phony
build globs: glob always
build build.ninja: configure next.ninja globs
default all
"""


class Project:
    def __init__(self, folder):
        self.folder = folder
        (self.folder / "compile_commands.json").write_text("[]")

    def write(self, name: str, one: str, two: str) -> None:
        (self.folder / name).write_text(NINJA.format(one=one, two=two))

    def build(self, one: str = "true", two: str = "true", **options) -> subprocess.CompletedProcess:
        self.write("next.ninja", one, two)
        self.write("build.ninja", one, two)
        return subprocess.run([SCRIPT, self.folder, "all"], capture_output=True, text=True, check=False, **options)


@pytest.fixture
def project(tmp_path):
    return Project(tmp_path)


def test_no_more_compilers_run_than_the_machine_and_the_container_allow(project, monkeypatch):
    monkeypatch.setenv("CMAKE_BUILD_PARALLEL_LEVEL", "")
    compilers = runpy.run_path(str(SCRIPT))["compilers_at_once"]
    assert [compilers(64, gib << 30, project.folder) for gib in (1, 8, 256)] == [1, 5, 64]
    for cpu, memory, wanted in (("max 100000", "max", 64), ("250000 100000", "max", 3), ("max 100000", 4 << 30, 2)):
        (project.folder / "cpu.max").write_text(f"{cpu}\n")
        (project.folder / "memory.max").write_text(f"{memory}\n")
        assert compilers(64, 256 << 30, project.folder) == wanted
    monkeypatch.setenv("CMAKE_BUILD_PARALLEL_LEVEL", "7")
    assert compilers(64, 256 << 30, project.folder) == 7


def test_it_says_once_how_long_a_short_build_takes(project):
    done = project.build()
    assert (done.returncode, done.stdout) == (0, "")
    assert re.search(r"^Building Baton: 0 of 2 steps, about \d+ s left\n$", done.stderr)
    assert (project.folder / "two.o").exists()


def test_a_build_of_hours_prints_ten_lines_into_a_pipe(monkeypatch, capsys):
    script = runpy.run_path(str(SCRIPT))
    steps = {f"step {number}": 1.0 for number in range(100)}
    with monkeypatch.context() as patch:
        patch.setattr("time.monotonic", itertools.count(step=60).__next__)
        remaining, line = script["Remaining"](steps, 2), script["Line"](len(steps))
        for step in steps:
            line.show(remaining)
            remaining.finish(step)
        line.show(remaining)
    assert len(capsys.readouterr().err.splitlines()) == 10


def test_a_plan_that_is_out_of_date_is_made_anew_first(project):
    project.write("build.ninja", "true", "true")
    os.utime(project.folder / "build.ninja", (1, 1))
    project.write("next.ninja", "true", "true")
    done = subprocess.run([SCRIPT, project.folder, "all"], capture_output=True, text=True, check=False)
    assert re.search(r"^Building Baton: 0 of 2 steps", done.stderr)


def test_it_is_silent_when_nothing_is_to_be_done(project):
    project.build()
    done = project.build()
    assert (done.returncode, done.stdout, done.stderr) == (0, "", "")


def test_what_a_compiler_says_is_shown_whole(project):
    done = project.build(one="echo a warning", two="echo first; echo; echo '  last'; exit 3")
    assert done.returncode != 0
    assert "\na warning\n" in done.stderr
    assert "FAILED: two.o" in done.stderr
    assert "\nfirst\n\n  last\n" in done.stderr


def test_on_a_terminal_one_line_is_rewritten(project):
    master, slave = pty.openpty()
    project.write("next.ninja", "sleep 1.2", "true")
    project.write("build.ninja", "sleep 1.2", "true")
    done = subprocess.run([SCRIPT, project.folder, "all"], stdout=slave, stderr=slave, check=False, env={**os.environ, "TERM": "xterm"})
    os.close(slave)
    said = os.read(master, 65536).decode()
    os.close(master)
    assert done.returncode == 0
    assert "\n" not in said
    assert len(re.findall(r"\r(?:Building Baton: \d of 2 steps, about \d+ s left)", said)) > 1
    assert said.endswith("\r\033[K"), repr(said)
