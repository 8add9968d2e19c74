"""Finds the lines of C and C++ files that differ from a commit. Moving a file or changing its includes is no change."""
import difflib
import io
import subprocess
import sys
from pathlib import Path

SUFFIXES = (".h", ".cc", ".c")
# The share of its lines that a file must have in common with one that is gone, to count as moved.
MOVED_FROM_SHARE = 0.5

Lines = list[tuple[int, int]]  # ranges, with both ends


def git(root: Path, *arguments: str, given: bytes = b"") -> bytes:
    done = subprocess.run(["git", *arguments], cwd=root, input=given, capture_output=True, check=False)
    if done.returncode != 0:
        sys.exit(f"error: git {arguments[0]} failed in {root}:\n{done.stderr.decode(errors='replace').rstrip()}")
    return done.stdout


def has_commit(root: Path, commit: str) -> bool:
    return (root / ".git").exists() and git(root, "cat-file", "--batch-check=%(objecttype)", given=f"{commit}:\n".encode()) == b"tree\n"


def why_history_is_missing(root: Path) -> str:
    if not (root / ".git").exists():
        return "this is no git checkout"
    if git(root, "rev-parse", "--is-shallow-repository") == b"true\n":
        return "this clone is shallow (git fetch --unshallow)"
    return "this repository has another history"


def sources_in(listing: bytes) -> list[str]:
    return [name for name in listing.decode().split("\0") if name.endswith(SUFFIXES)]


def files_now(root: Path) -> dict[str, bytes]:
    """All that git does not ignore, committed or not."""
    names = sources_in(git(root, "ls-files", "-z", "--cached", "--others", "--exclude-standard"))
    return {name: (root / name).read_bytes() for name in names if (root / name).is_file()}


def files_at(root: Path, commit: str) -> dict[str, bytes]:
    names = sources_in(git(root, "ls-tree", "-r", "-z", "--name-only", commit))
    blobs = io.BytesIO(git(root, "cat-file", "--batch", given="".join(f"{commit}:./{name}\n" for name in names).encode()))
    return {name: blobs.read(int(blobs.readline().split()[-1]) + 1)[:-1] for name in names}


def code_of(text: bytes) -> dict[int, bytes]:
    """The lines that count, by their numbers."""
    return {number: line for number, line in enumerate(text.split(b"\n"), 1) if line.strip() and not line.startswith(b"#include")}


def whole(text: bytes) -> Lines:
    return [(1, text.count(b"\n") + 1)]


def difference(old: bytes, new: bytes) -> Lines:
    before, after = list(code_of(old).values()), code_of(new)
    if before == list(after.values()):
        return []
    numbers = list(after)
    steps = difflib.SequenceMatcher(None, before, list(after.values()), autojunk=False).get_opcodes()
    return [(numbers[first], numbers[end - 1]) for step, _, _, first, end in steps if step in ("insert", "replace")]


def moves(gone: dict[str, bytes], come: dict[str, bytes]) -> dict[str, str]:
    """Maps files that came to those that they were, the most alike first. A second copy is a new file."""
    old = {name: set(code_of(text).values()) for name, text in gone.items()}
    pairs = []
    for name, text in come.items():
        lines = set(code_of(text).values())
        for origin, others in old.items():
            longer = max(len(lines), len(others))
            share = len(lines & others) / longer if longer else 1.0
            if share > MOVED_FROM_SHARE:
                pairs.append((share, Path(name).name == Path(origin).name, name, origin))
    moved: dict[str, str] = {}
    for _, _, name, origin in sorted(pairs, reverse=True):
        if name not in moved and old.pop(origin, None) is not None:
            moved[name] = origin
    return moved


def changed_lines(root: Path, commit: str) -> dict[str, Lines]:
    """All lines of each new file, and the changed lines of the others."""
    old, new = files_at(root, commit), files_now(root)
    moved = moves({name: old[name] for name in old.keys() - new.keys()}, {name: new[name] for name in new.keys() - old.keys()})
    changes = {}
    for name, text in new.items():
        before = old.get(moved.get(name, name))
        if before != text and (lines := whole(text) if before is None else difference(before, text)):
            changes[name] = lines
    return changes
