#!/usr/bin/python3
"""scripts/lib/build.py shows the remaining time, relays compiler output, and detects an up-to-date
build."""
import os
import pty
import re
import runpy
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

BUILD = Path(__file__).resolve().parents[3] / "scripts/lib/build.py"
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


class Progress(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory(prefix="baton_build_")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        (self.folder / "compile_commands.json").write_text("[]")

    def write(self, name: str, one: str, two: str) -> None:
        (self.folder / name).write_text(NINJA.format(one=one, two=two))

    def build(self, one: str = "true", two: str = "true", **options) -> subprocess.CompletedProcess:
        self.write("next.ninja", one, two)
        self.write("build.ninja", one, two)
        return subprocess.run([BUILD, self.folder, "all"], capture_output=True, text=True, check=False, **options)

    @mock.patch.dict(os.environ, CMAKE_BUILD_PARALLEL_LEVEL="")
    def test_no_more_compilers_run_than_the_machine_and_the_container_allow(self) -> None:
        compilers = runpy.run_path(str(BUILD))["compilers_at_once"]
        self.assertEqual([compilers(64, gib << 30, self.folder) for gib in (1, 8, 256)], [1, 5, 64])
        for cpu, memory, wanted in (("max 100000", "max", 64), ("250000 100000", "max", 3), ("max 100000", 4 << 30, 2)):
            (self.folder / "cpu.max").write_text(f"{cpu}\n")
            (self.folder / "memory.max").write_text(f"{memory}\n")
            self.assertEqual(compilers(64, 256 << 30, self.folder), wanted)
        os.environ["CMAKE_BUILD_PARALLEL_LEVEL"] = "7"
        self.assertEqual(compilers(64, 256 << 30, self.folder), 7)

    def test_it_says_once_how_long_a_short_build_takes(self) -> None:
        done = self.build()
        self.assertEqual((done.returncode, done.stdout), (0, ""))
        self.assertRegex(done.stderr, r"^Building Baton: 0 of 2 steps, about \d+ s left\n$")
        self.assertTrue((self.folder / "two.o").exists())

    def test_a_plan_that_is_out_of_date_is_made_anew_first(self) -> None:
        self.write("build.ninja", "true", "true")
        os.utime(self.folder / "build.ninja", (1, 1))
        self.write("next.ninja", "true", "true")
        done = subprocess.run([BUILD, self.folder, "all"], capture_output=True, text=True, check=False)
        self.assertRegex(done.stderr, r"^Building Baton: 0 of 2 steps")

    def test_it_is_silent_when_nothing_is_to_be_done(self) -> None:
        self.build()
        done = self.build()
        self.assertEqual((done.returncode, done.stdout, done.stderr), (0, "", ""))

    def test_what_a_compiler_says_is_shown_whole(self) -> None:
        done = self.build(one="echo a warning", two="echo first; echo; echo '  last'; exit 3")
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("\na warning\n", done.stderr)
        self.assertIn("FAILED: two.o", done.stderr)
        self.assertIn("\nfirst\n\n  last\n", done.stderr)

    def test_on_a_terminal_one_line_is_rewritten(self) -> None:
        master, slave = pty.openpty()
        self.write("next.ninja", "sleep 1.2", "true")
        self.write("build.ninja", "sleep 1.2", "true")
        done = subprocess.run([BUILD, self.folder, "all"], stdout=slave, stderr=slave, check=False, env={**os.environ, "TERM": "xterm"})
        os.close(slave)
        said = os.read(master, 65536).decode()
        os.close(master)
        self.assertEqual(done.returncode, 0)
        self.assertNotIn("\n", said)
        self.assertGreater(len(re.findall(r"\r(?:Building Baton: \d of 2 steps, about \d+ s left)", said)), 1)
        self.assertTrue(said.endswith("\r\033[K"), repr(said))


if __name__ == "__main__":
    unittest.main(verbosity=1)
