"""Reads, checks and updates the patch files. Each one is a header, a description and a diff."""
import os
import re
import shlex
import subprocess
from collections.abc import Iterator
from pathlib import Path

from tests.planted.mending import CannotMend, mend

FOLDER = Path(__file__).resolve().parent
ROOT = FOLDER.parent.parent
MODELS = ROOT / "docs/internals/models/README.md"  # its last table refers to planted bugs by name
REQUIRED_FIELDS = ("Bug", "Breaks", "Found by", "Seed")
SIMULATION = "baton_sim"


class Broken(Exception):
    """A bug cannot be planted, or its test program cannot prove anything."""


class Bug:
    def __init__(self, path: Path) -> None:
        self.path = path
        self.name = path.stem
        self.text = path.read_text()
        self.preamble = self.text.partition("\n--- a/")[0]
        header, _, self.description = self.preamble.partition("\n\n")
        self.fields: dict[str, str] = dict(re.findall(r"^([\w ]+): (.*)$", header, re.MULTILINE))
        self.program, *self.arguments = shlex.split(self.fields.get("Program") or SIMULATION)
        self.files: list[str] = re.findall(r"^\+\+\+ b/(\S+)$", self.text, re.MULTILINE)

    @property
    def seed(self) -> int | None:
        """The seed that last found the bug."""
        seed = self.fields.get("Seed", "")
        return int(seed) if seed.isdigit() else None

    @property
    def is_simulated(self) -> bool:
        return self.program == SIMULATION

    def apply(self, folder: Path, *options: str) -> str:
        """Runs `git apply` in the folder. Returns its error, or an empty string."""
        environment = {**os.environ, "GIT_CEILING_DIRECTORIES": str(folder.parent)}  # ignore an enclosing repository
        done = subprocess.run(["git", "apply", *options, self.path], cwd=folder, env=environment, capture_output=True, text=True)
        return done.stderr.strip() if done.returncode else ""

    def problems(self) -> Iterator[str]:
        if tuple(self.fields)[:len(REQUIRED_FIELDS)] != REQUIRED_FIELDS:
            yield f"does not begin with the lines {', '.join(REQUIRED_FIELDS)}"
            return
        if self.fields["Seed"] != "none" and self.seed is None:
            yield f"'{self.fields['Seed']}' is not a seed: a number or none"
        elif self.is_simulated and self.seed is None:
            yield "needs a seed or a program"
        if not self.description.strip():
            yield "has no description"
        if not self.files:
            yield "changes no file"
        for file in self.files:
            if not file.endswith((".cc", ".h")) or file.startswith("tests/"):
                yield f"changes {file}, which is not product code"
        if error := self.apply(ROOT, "--check"):
            yield f"does not apply: {error}"

    def mended(self) -> "Bug":
        """Rewrites the patch if it does not apply and its code can be found."""
        if not self.apply(ROOT, "--check"):
            return self
        try:
            self.path.write_text(self.preamble + "\n" + mend(ROOT, self.text))
            print(f"{self.name}: mended")
        except CannotMend as why:
            print(f"{self.name}: mend by hand: {why}")
        return Bug(self.path)

    def keep(self, seed: int, finders: str) -> None:
        """Records in the patch file what found the bug."""
        text = self.path.read_text()
        for field, value in (("Seed", seed), ("Found by", finders)):
            text = re.sub(rf"^{field}: .*$", lambda _: f"{field}: {value}", text, count=1, flags=re.MULTILINE)
        self.path.write_text(text)


def all_bugs() -> dict[str, Bug]:
    return {path.stem: Bug(path) for path in sorted(FOLDER.glob("*.patch"))}


def named_by_models() -> set[str]:
    rows = [line.split("|") for line in MODELS.read_text().splitlines() if re.match(r"\|.*\| `[A-Z_]+`.*\|$", line)]
    return {name for row in rows for name in re.findall(r"[a-z_]{3,}", row[-2])}


def problems_of(bugs: list[Bug]) -> Iterator[str]:
    """Checks that the patches are complete, unique and apply to the tree."""
    by_title: dict[str | None, Bug] = {}
    for bug in bugs:
        yield from (f"{bug.path.name}: {problem}" for problem in bug.problems())
        if (other := by_title.setdefault(bug.fields.get("Bug"), bug)) is not bug:
            yield f"{bug.path.name}: is the bug of {other.path.name}"
    for name in sorted(named_by_models() - all_bugs().keys()):
        yield f"{MODELS.name}: no planted bug is called {name}"
