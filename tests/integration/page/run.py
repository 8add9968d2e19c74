#!/usr/bin/python3
"""Runs a TypeScript program of this folder, or checks the page's sources, and leaves nothing in the source tree.

  run.py check            generates the REST API's types, then runs tsc and Biome over web/ and this folder
  run.py NAME [ARGUMENT]  runs NAME.ts, for example `live.test` or `measure http://127.0.0.1:8080`

Exits 77, skipped, if it needs npm, chromium or mkdocs and that is missing.
"""
import argparse
import fcntl
import hashlib
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
TESTS = HERE.relative_to(ROOT)
WITHOUT_BROWSER = ("check", "filter.test", "journal.test", "log.test")


def need(program: str) -> str:
    found = shutil.which(program)
    if not found:
        print(f"skipped: no {program} on PATH")
        sys.exit(77)
    return found


def install(tools: Path) -> Path:
    """Installs all packages of the lock file, once for the tests that share `tools`; returns their folder."""
    modules = tools / "node_modules"
    installed = modules / f".installed-{hashlib.sha256((ROOT / 'web/package-lock.json').read_bytes()).hexdigest()}"
    tools.mkdir(parents=True, exist_ok=True)
    with open(tools / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not installed.exists():
            for name in (".npmrc", "package.json", "package-lock.json"):
                shutil.copyfile(ROOT / "web" / name, tools / name)
            subprocess.run([need("npm"), "ci", "--include=dev", "--prefer-offline"], cwd=tools, check=True)
            installed.touch()
    return modules


def copy_sources(scratch: Path) -> None:
    """All work is done on a copy, since Node.js and tsc look for packages only above the sources."""
    for folder in ("web", TESTS):
        shutil.copytree(ROOT / folder, scratch / folder, ignore=shutil.ignore_patterns("node_modules", "dist"))


def check(scratch: Path) -> None:
    (scratch / "gateway").symlink_to(ROOT / "gateway")
    subprocess.run([need("npm"), "run", "--silent", "types"], cwd=scratch / "web", check=True)
    for folder in ("web", TESTS):
        subprocess.run(["node_modules/@typescript/native/bin/tsc", "--project", folder], cwd=scratch, check=True)
    subprocess.run(["../node_modules/.bin/biome", "ci", "--error-on-warnings", "--colors=off", "--config-path=.", ".",
                    scratch / TESTS], cwd=scratch / "web", check=True)


def run(scratch: Path, name: str, arguments: list[str]) -> None:
    variables = {"BATON_DAEMONS": str(HERE / "daemons.py"), "PYTHONPATH": str(ROOT),
                 "BATON_SOURCE": str(ROOT), "PYTHONDONTWRITEBYTECODE": "1"}
    subprocess.run([need("node"), "--test-reporter=spec", scratch / TESTS / f"{name}.ts", *arguments],
                   env={**os.environ, **variables}, check=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--tools", type=Path, default=ROOT / "build/page-tools", help="where npm installs")
    parser.add_argument("name")
    parser.add_argument("arguments", nargs="*")
    wanted = parser.parse_args()
    if wanted.name in WITHOUT_BROWSER and wanted.arguments:
        parser.error(f"{wanted.name} has no cases to choose from")
    if wanted.name not in WITHOUT_BROWSER:
        os.environ["BATON_CHROMIUM"] = need(os.environ.get("BATON_CHROMIUM", "chromium"))
    if wanted.name == "site.test":
        need("mkdocs")
    with tempfile.TemporaryDirectory(prefix="baton-test-") as folder:
        scratch = Path(folder)
        (scratch / "node_modules").symlink_to(install(wanted.tools.resolve()))
        copy_sources(scratch)
        if wanted.name == "check":
            check(scratch)
        else:
            run(scratch, wanted.name, wanted.arguments)


if __name__ == "__main__":
    try:
        main()
    except subprocess.CalledProcessError as error:
        sys.exit(f"failed: {Path(error.cmd[0]).name} ended with {error.returncode}")
