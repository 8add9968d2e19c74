"""Lists the longest build steps, tests and cases, from what Ninja and ctest recorded when they last ran.

scripts/dev times [COUNT] [--build FOLDER]

The times are those of the clock, so they include the wait for a core."""
import argparse
import re
from pathlib import Path

TEST = re.compile(r"^\d+/\d+ Test: (.+?)\n(.*?)^Test time = +([\d.]+) sec", re.MULTILINE | re.DOTALL)
CASE = re.compile(r"^(\d+\.\d+) s: (.+)", re.MULTILINE)


def text_of(file: Path) -> str:
    return file.read_text(errors="replace") if file.exists() else ""


def build_steps(folder: Path) -> dict[str, float]:
    rows = [line.split("\t") for line in text_of(folder / ".ninja_log").splitlines() if not line.startswith("#")]
    last = {row[3]: row for row in rows}
    one_for_each_command = {row[4]: row for row in last.values()}
    return {row[3]: (int(row[1]) - int(row[0])) / 1000 for row in one_for_each_command.values()}


def show(title: str, seconds: dict[str, float], count: int) -> None:
    print(f"{len(seconds)} {title}, {sum(seconds.values()):.0f} s together")
    for name in sorted(seconds, key=lambda name: -seconds[name])[:count]:
        print(f"{seconds[name]:8.1f} s  {name}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--build", dest="folder", type=Path, default="build/ci")
    parser.add_argument("count", type=int, nargs="?", default=15)
    options = parser.parse_args()
    tests = TEST.findall(text_of(options.folder / "Testing/Temporary/LastTest.log"))
    show("build steps", build_steps(options.folder), options.count)
    show("tests", {name: float(seconds) for name, _, seconds in tests}, options.count)
    show("cases and sections of Catch programs",
         {f"{name}: {case}": float(seconds) for name, output, _ in tests for seconds, case in CASE.findall(output)}, options.count)


if __name__ == "__main__":
    main()
