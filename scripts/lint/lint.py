#!/usr/bin/python3
"""Lints every C++, Python and shell file, tests too, and checks the types of the Python that is no test.

The types in packages/ and examples/ are checked strictly.
Run: scripts/lint/lint.py [ROOT]. It takes all files that git does not ignore, committed or not, so it needs no history.
Prints what the tools say; exits 1 when one found anything, 77 when a tool or the checkout is missing.
"""
import re
import shutil
import subprocess
import sys
from pathlib import Path

SKIPPED = 77
SHELL_SCRIPT = re.compile(rb"#!.*\b(?:ba)?sh\b")
# Use Debian's versions, since findings differ between versions.
TOOLS = {
    "c++": ["clang-format-22", "--dry-run", "--Werror", "--ferror-limit=1"],
    "python": ["/usr/bin/flake8", "--jobs=1"],
    "types": ["/usr/bin/mypy", "--no-error-summary", "--explicit-package-bases", "--follow-imports=silent"],
    "strict types": ["/usr/bin/mypy", "--no-error-summary", "--strict"],
    # SC2119: a function whose arguments are optional is called without any.
    "shell": ["/usr/bin/shellcheck", "--external-sources", "--format=gcc", "--exclude=SC2119"],
}


def checks_for(root: Path, name: str) -> list[str]:
    """Returns the keys of TOOLS that apply to a file."""
    file = root / name
    if not file.is_file() or name.startswith("tests/fuzz/corpus/"):
        return []
    if file.suffix in (".h", ".c", ".cc"):
        return ["c++"]
    if file.suffix == ".py":
        if name.startswith(("tests/", "packages/python/tests/")) and not name.startswith("tests/harness/"):
            return ["python"]
        return ["python", "strict types" if name.startswith(("packages/", "examples/")) else "types"]
    if file.suffix in (".sh", ".bash") or (not file.suffix and SHELL_SCRIPT.match(file.read_bytes())):
        return ["shell"]
    return []


def main(root: Path) -> int:
    missing = [command[0] for command in TOOLS.values() if not shutil.which(command[0])]
    listed = subprocess.run(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"], cwd=root,
                            capture_output=True, text=True, check=False)
    if missing or listed.returncode:
        print(f"skipped: needs {', '.join(missing) or 'a git checkout'}")
        return SKIPPED
    files: dict[str, list[str]] = {}
    for name in listed.stdout.split("\0"):
        for check in checks_for(root, name):
            files.setdefault(check, []).append(name)
    codes = [subprocess.run(TOOLS[check] + names, cwd=root, check=False).returncode for check, names in files.items()]
    return 1 if any(codes) else 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]) if len(sys.argv) > 1 else Path(__file__).resolve().parents[2]))
