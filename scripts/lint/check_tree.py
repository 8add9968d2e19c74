#!/usr/bin/python3
"""Checks conventions in the files that git tracks.

Headers start with a comment and have a guard, no file contains a machine-specific path, text ends
with a newline, scripts are executable, and links, their anchors and the paths that pages name resolve.
The Python of tests, scripts and benchmarks imports from the root of the tree, and uses no unittest classes.

Run: scripts/lint/check_tree.py [ROOT]. Prints file:line: problem and exits 1 on any finding. Exits 77
with a note if ROOT is not a git checkout."""
import re
import stat
import subprocess
import sys
from pathlib import Path

# Written so that this file does not find itself.
MACHINE_PATH = re.compile(r"(?<![\w.}$])/(?:wor[k]|far[m]|roo[t]|hom[e]/\w+|User[s]/\w+)/")
UNFINISHED = re.compile(r"\b(?:TOD[O]|FIXM[E]|XX[X])\b")
RULE_NUMBER = re.compile(r"//.*\bR\d\d?\b")
LINK = re.compile(r"\]\((?!https?:)([^)#\s]*)#?([^)\s]*)")
NAMED_PATH = re.compile(r"`((?:\w[\w.-]*/)+[\w.-]*)`")
# A page that a comment or a message names. One that opens a string is a test's own file.
NAMED_PAGE = re.compile(r"""(?<![\w/"'])docs/[\w/.-]+\.md""")
# What is recorded from a release names the pages of that release.
RECORDED = re.compile(r"tests/integration/releases/\w+_\d+_\d+_\d+/")
PYTHON_RULES = {
    "import from the root of the tree instead of changing the module path":
        re.compile(r"\bsys\.path(?:\.(?:insert|append|extend)\(|(?:\[.*?\])? *\+?=(?!=))"),
    "use plain functions, assert and pytest.raises": re.compile(r"^\s*class \w+\(.*TestCase\b|\bunittest\.TestCase\("),
}
# Inputs of the fuzz targets: bytes, not text.
BYTES = "tests/fuzz/corpus/"
TEXT = {".h", ".cc", ".py", ".mjs", ".sh", ".md", ".proto", ".cmake", ".txt", ".json", ".in", ".yml", ".toml", ""}


def tracked(root):
    done = subprocess.run(["git", "-C", root, "ls-files", "-z"], capture_output=True, text=True, check=False)
    return None if done.returncode else [name for name in done.stdout.split("\0") if name]


def header_problems(name, lines):
    first_code = next((n for n, line in enumerate(lines) if line.strip() and not line.startswith("//")), None)
    if not lines or not lines[0].startswith("//"):
        yield f"{name}:1: a header opens with what its type is"
    if first_code is None or lines[first_code].strip() != "#pragma once":
        yield f"{name}:{(first_code or 0) + 1}: #pragma once comes first in a header"


def anchors(page: Path) -> set[str]:
    """The anchors that GitHub makes of a page's headings, and those that the page sets itself."""
    text = re.sub(r"^```.*?^```", "", page.read_text(), flags=re.M | re.S)
    headings = re.findall(r"^#+ (.*)", text, re.M)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings} | set(re.findall(r'<a id="(.*?)"', text))


def missing_links(root, name, number, line):
    """Links of a page, and files and folders that it names by their path from the root, that are not there."""
    for target, anchor in LINK.findall(line):
        file = (root / name).parent / target if target else root / name
        if not file.exists():
            yield f"{name}:{number}: links to {target}, which is not there"
        elif anchor and file.suffix == ".md" and anchor not in anchors(file):
            yield f"{name}:{number}: links to {target}#{anchor}, but that page has no such heading"
    for target in NAMED_PATH.findall(line):
        top = target.split("/")[0]
        if top != "build" and (root / top).is_dir() and not (root / target).exists():
            yield f"{name}:{number}: names {target}, which is not there"


def problems(root, names):
    for name in names:
        file = root / name
        if name.startswith(BYTES) or not file.is_file() or file.suffix not in TEXT:
            continue
        try:
            text = file.read_text()
        except UnicodeDecodeError:
            continue
        lines = text.splitlines()
        if file.suffix == ".h":
            yield from header_problems(name, lines)
        if text and not text.endswith("\n"):
            yield f"{name}:{len(lines)}: no newline at the end"
        if lines and lines[0].startswith("#!") and not file.stat().st_mode & stat.S_IXUSR:
            yield f"{name}:1: a script is executable"
        if file.suffix == ".py" and lines and lines[0].startswith("#!") and lines[0] != "#!/usr/bin/python3":
            yield f"{name}:1: python scripts start with #!/usr/bin/python3"
        for number, line in enumerate(lines, 1):
            if file.suffix == ".md":
                yield from missing_links(root, name, number, line)
            elif not RECORDED.match(name):
                yield from (f"{name}:{number}: names {page}, which is not there"
                            for page in NAMED_PAGE.findall(line) if not (root / page).exists())
            if file.suffix in (".h", ".cc") and RULE_NUMBER.search(line):
                yield f"{name}:{number}: give the reason in words, not a rule number: {line.strip()}"
            if file.suffix == ".py" and name.startswith(("tests/", "scripts/", "bench/")) and not RECORDED.match(name):
                yield from (f"{name}:{number}: {advice}" for advice, pattern in PYTHON_RULES.items() if pattern.search(line))
            if MACHINE_PATH.search(line):
                yield f"{name}:{number}: names a folder of one machine: {line.strip()}"
            if UNFINISHED.search(line) and file.suffix in (".h", ".cc", ".py", ".sh", ".proto"):
                yield f"{name}:{number}: says that it is unfinished: {line.strip()}"


if __name__ == "__main__":
    root = Path(sys.argv[1] if len(sys.argv) > 1 else Path(__file__).resolve().parents[2]).resolve()
    names = tracked(str(root))
    if names is None:
        print("skipped: not a git checkout")
        sys.exit(77)
    found = list(problems(root, names))
    if found:
        print("\n".join(found))
    sys.exit(1 if found else 0)
