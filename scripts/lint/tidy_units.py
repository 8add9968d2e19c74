"""Knows the sources of a build with their flags and includes, and packs sources into units for clang-tidy."""
import hashlib
import json
import os
import re
import shlex
import subprocess
from dataclasses import dataclass
from functools import cache
from pathlib import Path

INCLUDE = re.compile(rb'^[ \t]*#[ \t]*include(?:_next)?[ \t]*["<]([^">\n]+)', re.MULTILINE)
# A name that a source defines outside of any class or function; clang-format leaves those lines without indentation.
DEFINED = re.compile(r"^(?:(?:class|struct|enum class|enum|#define) (\w+)|(?!TEST_CASE)[\w\[].*?[ &*>](\w+)(?:[({;\[]| =))", re.MULTILINE)
# Reading the headers of a unit costs as much as checking ten sources.
SOURCES_PER_UNIT = 30

Flags = tuple[str, ...]


@dataclass(frozen=True)
class Source:
    path: Path
    flags: Flags


def flags_of(words: list[str], directory: Path) -> Flags:
    """Keeps the flags that change the meaning of code. Precompiled headers are left out, so nothing has to be compiled first."""
    flags = []
    for word, following in zip(words, [*words[1:], ""]):
        if word in ("-I", "-isystem", "-D", "-U"):
            word += following
        if folder := re.fullmatch("(-I|-isystem)(.+)", word):
            flags.append(f"{folder[1]}{(directory / folder[2]).resolve()}")
        elif word.startswith(("-D", "-U", "-std=", "-fsanitize=")):
            flags.append(word)
    return tuple(dict.fromkeys(flags))


def sources_of(build: Path) -> dict[Path, Source]:
    """Takes the units of a unity build apart."""
    sources: dict[Path, Source] = {}
    for command in json.loads((build / "compile_commands.json").read_text()):
        directory = Path(command["directory"])
        unit, flags = directory / command["file"], flags_of(shlex.split(command["command"]), directory)
        parts = [unit.parent / name for name in includes_of(unit)] if unit.parent.name == "Unity" else [unit]
        for part in parts:
            sources.setdefault(part.resolve(), Source(part.resolve(), flags))
    return sources


@cache
def includes_of(file: Path) -> list[str]:
    return [os.fsdecode(name) for name in INCLUDE.findall(file.read_bytes())] if file.is_file() else []


_digested: dict[Path, int] = {}  # the files' times of modification


@cache
def digest_of(file: Path) -> str:
    _digested[file] = file.stat().st_mtime_ns
    return hashlib.sha256(file.read_bytes()).hexdigest()


def changed_since_digest(file: Path) -> bool:
    """Goes by the time, so it also notices a change that was taken back."""
    return not file.exists() or file.stat().st_mtime_ns != _digested[file]


@cache
def system_folders(compiler: str) -> tuple[Path, ...]:
    said = subprocess.run([compiler, "-xc++", "-E", "-v", os.devnull], capture_output=True, text=True, check=True).stderr
    return tuple(Path(name).resolve() for name in re.findall(r"^ (/\S+)$", said, re.MULTILINE))


class Includes:
    """What files include, when headers are looked up in some folders. It ignores #if and takes every match, so it errs towards more."""

    def __init__(self, folders: tuple[Path, ...]) -> None:
        self.folders = folders
        self.direct: dict[Path, set[Path]] = {}

    def reached_from(self, source: Path) -> set[Path]:
        reached, waiting = {source}, [source]
        while waiting:
            file = waiting.pop()
            if file not in self.direct:
                folders = (file.parent, *self.folders)
                self.direct[file] = set().union(*(find(folder, name) for folder in folders for name in includes_of(file)))
            waiting += self.direct[file] - reached
            reached |= self.direct[file]
        return reached


@cache
def find(folder: Path, name: str) -> set[Path]:
    path = os.path.join(folder, name)
    return {Path(os.path.normpath(path))} if os.path.isfile(path) else set()


includes_in = cache(Includes)


def folders_of(source: Source, *options: str) -> tuple[Path, ...]:
    return tuple(Path(flag.removeprefix(option)) for flag in source.flags for option in options if flag.startswith(option))


def all_reached(source: Source, compiler: str) -> set[Path]:
    """The source and all that it includes, libraries too."""
    return includes_in(folders_of(source, "-I", "-isystem") + system_folders(compiler)).reached_from(source.path)


@cache
def ours_reached(source: Source) -> set[Path]:
    return includes_in(folders_of(source, "-I")).reached_from(source.path)


def carrier_of(file: Path, sources: dict[Path, Source], root: Path) -> Source | None:
    """The source with which a file is checked: itself, the header's own source, or the smallest that includes it.

    Tests come last, because their configuration has fewer checks.
    """
    own = sources.get(file) or sources.get(file.with_suffix(".cc"))
    if own and file in ours_reached(own):
        return own
    reaching = [source for source in sources.values() if file in ours_reached(source)]
    reaching.sort(key=lambda source: (source.path.is_relative_to(root / "tests"), len(ours_reached(source)), source.path))
    return reaching[0] if reaching else None


def pack(sources: list[Source]) -> list[list[Source]]:
    """Divides sources with the same flags into few units, and keeps those apart that seem to define the same name."""
    units: list[tuple[list[Source], set[str]]] = []
    for source in sorted(sources, key=lambda source: source.path):
        names = {kind or other for kind, other in DEFINED.findall(source.path.read_text(errors="replace"))}
        for unit, taken in units:
            if len(unit) < SOURCES_PER_UNIT and taken.isdisjoint(names):
                unit.append(source)
                taken |= names
                break
        else:
            units.append(([source], names))
    return [unit for unit, _ in units]
