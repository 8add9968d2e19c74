"""Builds a program with a bug in it. Reuses the commands and libraries of an existing build, and changes neither it nor the tree."""
import os
import re
import shlex
import shutil
import subprocess
import tempfile
import threading
from collections.abc import Iterator
from functools import cache
from pathlib import Path

from tests.planted.patches import ROOT, Broken, Bug

# Optimising a unit takes much longer than running the seed that finds its bug.
FAST_OPTIONS = ["-O0", "-g0", "-w"]
# Without this, clang refuses a header that was precompiled with another -O.
KEEP_PRECOMPILED_HEADER = ["-Xclang", "-fno-validate-pch"]
UNOPTIMISED = tempfile.TemporaryDirectory(prefix="baton-unoptimised-")


def run(build: Path, command: list[str], failure: str) -> str:
    done = subprocess.run(command, cwd=build, capture_output=True, text=True)
    if done.returncode != 0:
        raise Broken(f"{failure}:\n{done.stderr}")
    return done.stdout


@cache
def commands_of(build: Path, target: str) -> list[str]:
    """The commands that build a target. The last one links it."""
    return run(build, ["ninja", "-t", "commands", target], f"cannot list the commands of {target}").splitlines()


@cache
def includers_of(build: Path, header: Path) -> set[str]:
    """The object files that depend on a header."""
    records = run(build, ["ninja", "-t", "deps"], "cannot list the dependencies").split("\n\n")
    names = (header, os.path.relpath(header, build))  # ccache writes the second
    return {record.partition(":")[0] for record in records if any(f" {name}\n" in record + "\n" for name in names)}


class Unit:
    """One compile command, for a single source or for the sources of a unity build."""

    def __init__(self, command: str) -> None:
        words = [word for word in shlex.split(command) if word != "-MD"]
        paths = {}
        for option in {"-c", "-o", "-MT", "-MF"}.intersection(words):
            paths[option] = words.pop(words.index(option) + 1)
            words.remove(option)
        # The compiler is the word before the first option, because our launchers, such as env and ccache, take none.
        first_option = next(index for index, word in enumerate(words) if word.startswith("-"))
        self.compiler, *self.options = words[first_option - 1:]
        self.lock = threading.Lock()
        self.object = paths["-o"]
        self.sources = [Path(paths["-c"])]
        if self.sources[0].parent.name == "Unity":
            self.sources = list(map(Path, re.findall(r'^#include "(.*)"$', self.sources[0].read_text(), re.MULTILINE)))

    def compile(self, build: Path, sources: list[Path], output: Path) -> None:
        """Compiles these sources with the unit's options. Headers below the folder of `output` replace their originals."""
        source = output.with_suffix(".cc")
        source.write_text("".join(f'#include "{part}"\n' for part in sources))
        options = self.options + FAST_OPTIONS + (KEEP_PRECOMPILED_HEADER if "-include-pch" in self.options else [])
        run(build, [self.compiler, f"-I{output.parent}", *options, "-c", str(source), "-o", str(output)], "does not compile")

    def unoptimised(self, build: Path) -> Path:
        """The correct unit with no call inlined, so that the linker can replace its functions. It is compiled once for all bugs."""
        output = Path(UNOPTIMISED.name) / f"{id(self)}.o"
        with self.lock:
            if not output.exists():
                self.compile(build, self.sources, output)
        return output


unit_of = cache(Unit)


def affected_units(bug: Bug, build: Path) -> Iterator[Unit]:
    files = {ROOT / file for file in bug.files}
    includers = {name for file in files if file.suffix == ".h" for name in includers_of(build, file)}
    for unit in (unit_of(command) for command in commands_of(build, bug.program) if " -c " in command):
        if unit.object in includers or files.intersection(unit.sources):
            yield unit


def patched_copies(bug: Bug, folder: Path) -> dict[Path, Path]:
    """Maps each file that the bug changes to its patched copy in the folder."""
    copies = {ROOT / file: folder / file for file in bug.files}
    for original, copy in copies.items():
        if original.exists():  # git reports a missing one
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(original, copy)
    if error := bug.apply(folder):
        raise Broken(f"does not apply: {error}")
    return copies


def plant(bug: Bug, build: Path, folder: Path) -> Path:
    """Builds the bug's program in an empty folder and returns its path."""
    if not (build / "bin" / bug.program).exists():
        raise Broken(f"{bug.program} is not built in {build}")
    copies = patched_copies(bug, folder)
    link = commands_of(build, bug.program)[-1]
    objects: list[Path] = []
    for unit in affected_units(bug, build):
        objects.append(folder / f"{len(objects)}.o")
        if len(unit.sources) == 1 or any(file.suffix == ".h" for file in copies):
            unit.compile(build, [copies.get(part, part) for part in unit.sources], objects[-1])
        else:  # A whole unit takes many times as long as the patched files alone.
            unit.compile(build, [copies[part] for part in unit.sources if part in copies], objects[-1])
            objects.append(unit.unoptimised(build))
        link = link.replace(f" {unit.object} ", " ")
    if not objects:
        raise Broken(f"{', '.join(bug.files)} is in no object of {bug.program}")
    # The linker keeps the first definition of a function, so the patched ones come before the originals.
    program = folder / bug.program
    link = link.replace(f"-o bin/{bug.program}", shlex.join(map(str, ["-Wl,--allow-multiple-definition", *objects, "-o", program])), 1)
    run(build, ["sh", "-c", link], "does not link")
    return program
