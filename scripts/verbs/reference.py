"""Refreshes the parts of docs/reference that the code already knows, such as flags, defaults and routes.

A page marks each part with the lines `<!-- generated: NAME -->` and `<!-- end generated -->`. Each module
scripts/lib/reference_*.py has `sections()`, which returns the Markdown for its names. Every name must be on exactly one page.
The modules find the programs in the folder BATON_BIN, by default build/release/bin.
"""
import argparse
import importlib
import os
import re
import sys
from collections import Counter
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
GENERATED = re.compile(r"^<!-- generated: ([^\n]+) -->\n(?:(?!^<!-- generated: ).)*?^<!-- end generated -->$", re.M | re.S)


def all_sections() -> dict[str, str]:
    os.environ.setdefault("BATON_BIN", str(ROOT / "build/release/bin"))
    modules = [importlib.import_module(f"scripts.lib.{file.stem}") for file in sorted(ROOT.glob("scripts/lib/reference_*.py"))]
    return {name: text for module in modules for name, text in module.sections().items()}


def refresh(folder: Path, sections: dict[str, str], check: bool) -> list[str]:
    """Rewrites the pages below `folder`, unless `check` is set, and returns the problems that remain."""
    problems = []
    places: Counter[str] = Counter()

    def filled(part: re.Match[str]) -> str:
        name = part[1]
        places[name] += 1
        return f"<!-- generated: {name} -->\n\n{sections[name].strip()}\n\n<!-- end generated -->" if name in sections else part[0]

    for page in sorted(folder.rglob("*.md")):
        old = page.read_text()
        new = GENERATED.sub(filled, old)
        if new != old and check:
            problems.append(f"{page} is out of date: run scripts/dev reference")
        elif new != old:
            page.write_text(new)
    problems += [f"nothing generates `{name}`: remove it from its page" for name in places if name not in sections]
    return problems + [f"`<!-- generated: {name} -->` must be in one place, but is in {places[name]}"
                       for name in sections if places[name] != 1]


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--check", action="store_true", help="change nothing, and fail if a page is out of date")
    only_check = parser.parse_args().check
    sys.exit("\n".join(refresh(ROOT / "docs/reference", all_sections(), only_check)) or 0)
