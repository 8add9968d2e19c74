"""Finds the blocks of commands and code in a page of the manual."""
import re
import subprocess
import textwrap
from dataclasses import dataclass

HEADING_OR_BLOCK = re.compile(r"^(#+) ([^\n]*)|^( *)```(\w*)\n(.*?)^\3```$", re.M | re.S)


@dataclass(frozen=True)
class Block:
    line: int
    headings: tuple[str, ...]  # of the sections that it is in, from the title down
    language: str
    text: str

    def hosts(self) -> list[str]:
        """The hosts that a first line such as "# On h1 and h2" names, or else the workstation."""
        first = self.text.partition("\n")[0]
        return first.startswith("# On ") and re.findall(r"\bh\d\b", first) or ["workstation"]

    def file(self) -> re.Match[str] | None:
        """Matches a first line such as "# shop.py" or "# shop.py, continued"."""
        return re.match(r"(?:#|//|--) (?P<name>[\w./-]+\.\w+)(?P<continued>, continued)?\n", self.text)

    def commands(self) -> list[tuple[str, str]]:
        """Each command, with the output that the page shows for it."""
        steps: list[tuple[str, str]] = []
        lines = iter(self.text.splitlines(keepends=True))
        prompt = "$ " if self.language == "console" else ""
        for line in lines:
            if line.startswith(prompt) and line.strip() and not line.startswith("#"):
                command = line.removeprefix(prompt)
                while not is_complete(command):
                    command += next(lines)
                steps.append((command, ""))
            elif prompt and steps:
                steps[-1] = (steps[-1][0], steps[-1][1] + line)
        assert steps, f"line {self.line}: the block has no command"
        return steps


def is_complete(command: str) -> bool:
    return not command.endswith("\\\n") and not subprocess.run(["bash", "-nc", command], capture_output=True, check=False).stderr


def blocks_in(text: str) -> list[Block]:
    """Blocks of the language `text` only show output, and are left out."""
    blocks, headings = [], ()
    for found in HEADING_OR_BLOCK.finditer(text):
        if found[1]:
            headings = (*headings[:len(found[1]) - 1], found[2])
        elif found[4] != "text":
            blocks.append(Block(text.count("\n", 0, found.start()) + 1, headings, found[4], textwrap.dedent(found[5])))
    return blocks


def agrees(shown: str, printed: str) -> bool:
    """In what a page shows, "…" stands for anything and a task id for any id. The width of white space does not count."""
    shown, printed = (re.sub(r"\d{12,}", "ID", " ".join(text.split())) for text in (shown, printed))
    return bool(re.fullmatch(".*".join(map(pattern_for, shown.split("…"))), printed))


def pattern_for(part: str) -> str:
    """A space beside "…" ends a word, so that "3 …" does not accept 30."""
    return r"(?<!\w)" * bool(re.match(r" \w", part)) + re.escape(part.strip()) + r"(?!\w)" * bool(re.search(r"\w $", part))
