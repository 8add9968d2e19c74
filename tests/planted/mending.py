"""Fits a patch to a tree that has changed since it was written.

Each change is looked up by its C++ tokens, so new comments, new line breaks and a move to another file do not matter.
A change is only placed where it matches exactly once.
"""
import difflib
import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache
from itertools import groupby
from pathlib import Path

TOKEN = re.compile(r'//.*|"(?:\\.|[^"\\\n])*"|\w+|\S')
CONTEXTS = (40, 16, 8, 0)  # tokens around a change that must match, tried in this order
TOKENS_MIN = 8             # a shorter match may be a coincidence


class CannotMend(Exception):
    """The code that a change needs is gone or ambiguous."""


@dataclass
class Change:
    file: str
    before: str
    removed: str
    added: str
    after: str


@cache
def tokens_of(text: str) -> list[re.Match[str]]:
    return [token for token in TOKEN.finditer(text) if not token.group().startswith("//")]


@cache
def words_of(text: str) -> list[str]:
    return [token.group() for token in tokens_of(text)]


def side(lines: list[str], marks: str) -> str:
    return "".join(line[1:] + "\n" for line in lines if line[0] in marks)


def changes_of(diff: str) -> Iterator[Change]:
    parts = re.split(r"^--- a/\S+\n\+\+\+ b/(\S+)\n", diff, flags=re.MULTILINE)
    for file, hunks in zip(parts[1::2], parts[2::2]):
        for hunk in re.split(r"^@@.*\n", hunks, flags=re.MULTILINE)[1:]:
            lines = [line or " " for line in hunk.splitlines()]
            at = 0
            for is_change, group in groupby(lines, lambda line: line[0] in "+-"):
                run = list(group)
                if is_change:
                    yield Change(file, side(lines[:at], " -"), side(run, "-"), side(run, "+"), side(lines[at + len(run):], " -"))
                at += len(run)


def spans_of(text: str, before: list[str], removed: list[str], after: list[str]) -> Iterator[tuple[int, int]]:
    """Where `removed` stands between the two contexts. An insertion gets an empty span at the start of a line."""
    words, tokens, wanted = words_of(text), tokens_of(text), before + removed + after
    for at, word in enumerate(words):
        if word != wanted[0] or words[at:at + len(wanted)] != wanted:
            continue
        first = at + len(before)
        if removed:
            yield tokens[first].start(), tokens[first + len(removed) - 1].end()
        else:
            line = 1 + (text.find("\n", tokens[first - 1].end()) if before else text.rfind("\n", 0, tokens[first].start()))
            yield line, line


def locate(change: Change, sources: dict[str, str]) -> tuple[str, int, int]:
    """Prefers the change's own file, and then the most context."""
    removed = words_of(change.removed)
    sizes = sorted(((front, back) for front in CONTEXTS for back in CONTEXTS), key=sum, reverse=True)
    for names in (sources.keys() & {change.file}, sources.keys()):
        for front, back in sizes:
            before, after = words_of(change.before)[-front:] if front else [], words_of(change.after)[:back]
            if len(before + removed + after) < TOKENS_MIN:
                continue
            places = [(name, *span) for name in names for span in spans_of(sources[name], before, removed, after)]
            if len(places) == 1:
                return places[0]
    raise CannotMend(f"{change.file}: no single place for: {(change.removed.strip() or change.added.strip()).splitlines()[0]}")


def replaced(text: str, start: int, end: int, added: str) -> str:
    """Replaces whole lines if the span fills them."""
    front, back = text[:start].rstrip(" "), re.match(r" *(//.*)?\n", text[end:])
    if start < end and back and front.endswith("\n"):
        return front + added + text[end + back.end():]
    if start < end and "//" not in added:  # a comment needs its line break
        added = added.strip()
    return text[:start] + added + text[end:]


def mend(root: Path, diff: str) -> str:
    """The same changes as a diff against `root`."""
    changes = [change for change in changes_of(diff) if words_of(change.removed) != words_of(change.added)]
    tops = {change.file.split("/")[0] for change in changes}
    sources = {str(file.relative_to(root)): file.read_text() for top in tops for file in (root / top).rglob("*")
               if file.suffix in (".h", ".cc")}
    patched: dict[str, str] = {}
    # From the end of each file, so that earlier offsets stay valid.
    for (name, start, end), added in sorted(((locate(change, sources), change.added) for change in changes), reverse=True):
        patched[name] = replaced(patched.get(name, sources[name]), start, end, added)
    return "".join(line for name in sorted(patched) for line in
                   difflib.unified_diff(sources[name].splitlines(True), patched[name].splitlines(True), f"a/{name}", f"b/{name}"))
