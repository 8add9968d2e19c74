"""Remembers which suite passed or failed on which commit. All checkouts of a user share the file, which has a line for each run."""
import os
import re
import subprocess
import time
from pathlib import Path
from typing import NamedTuple

FILE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "baton/results.txt"


class Result(NamedTuple):
    commit: str
    verdict: str
    day: str


def git(*arguments: str) -> str | None:
    """Returns None if git fails, or if the current folder is not the root of a checkout."""
    if not Path(".git").exists():
        return None
    done = subprocess.run(["git", *arguments], capture_output=True, text=True, errors="replace", check=False)
    return None if done.returncode else done.stdout.strip()


def head() -> str | None:
    return git("rev-parse", "HEAD")


def why_not_of(commit: str | None) -> str:
    """Says why a run at this moment tests something other than the whole of this commit. The text is empty if it does not."""
    if not commit:
        return "this is not a git checkout"
    if head() != commit:
        return "HEAD moved during the run"
    if git("status", "--porcelain", "--untracked-files=normal") != "":
        return "the tree has uncommitted changes"
    # These variables choose other programs, or only some of the cases.
    return ", ".join(f"{name} is set" for name, value in os.environ.items() if value and name.startswith(("BATON_", "PYTEST_ADDOPTS")))


def record(suite: str, commit: str | None, passed: bool) -> None:
    FILE.parent.mkdir(parents=True, exist_ok=True)
    with FILE.open("a") as file:
        file.write(f"{suite} {commit} {'passed' if passed else 'FAILED'} {time.strftime('%F')}\n")


def history(suite: str) -> list[Result]:
    """Returns the newest result first, and ignores damaged lines."""
    text = FILE.read_text(errors="replace") if FILE.exists() else ""
    return [Result(*row) for row in reversed(re.findall(rf"^{re.escape(suite)} ([0-9a-f]+) (passed|FAILED) (\S+)$", text, re.MULTILINE))]


def verdict(suite: str, commit: str | None) -> str:
    return next((result.verdict for result in history(suite) if result.commit == commit), "not run")


def last_pass(suite: str) -> Result | None:
    """A later failure on the same commit cancels a pass."""
    return next((result for result in history(suite) if verdict(suite, result.commit) == "passed"), None)
