"""A user's project outside the source tree, with both packages installed from their archives.

It runs on the Python that runs this file, and on the Node.js on PATH. BATON_ARCHIVES names a folder with archives to use
instead of building them.
"""
import contextlib
import os
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

from tests.harness.paths import ROOT


def run_in(folder: Path, *command: object, **variables: str) -> str:
    """Returns all that a command printed. It must succeed."""
    done = subprocess.run(list(map(str, command)), cwd=folder, env=os.environ | variables, stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=600, check=False)
    assert done.returncode == 0, f"{' '.join(map(str, command))}: exit {done.returncode}\n{done.stdout[-20_000:]}"
    return done.stdout


def copy_sources(source: Path, target: Path) -> Path:
    shutil.copytree(source, target, ignore=shutil.ignore_patterns("node_modules", "dist", "__pycache__", ".venv"))
    return target


def pip_install(folder: Path, requirement: object) -> None:
    """Installs beside the project's modules. Without an index, a package that had a dependency would fail."""
    run_in(folder, "/usr/bin/python3", "-m", "pip", "install", "--no-index", "--no-build-isolation", "--no-cache-dir",
           "--target", folder, requirement)


def install_project(sources: Path, scratch: Path, with_tools: bool) -> Path:
    """The tools are the devDependencies in the package.json of `sources`."""
    folder = copy_sources(sources, Path(scratch, "project"))
    if "BATON_ARCHIVES" not in os.environ:
        run_in(folder, ROOT / "scripts/dev", "client-packages", scratch)
    archives = Path(os.environ.get("BATON_ARCHIVES", scratch)).absolute()
    pip_install(folder, *archives.glob("*.whl"))
    run_in(folder, "npm", "install", "--prefer-offline", "--include=dev" if with_tools else "--omit=dev", *archives.glob("*.tgz"))
    return folder


@contextlib.contextmanager
def user_project(sources: Path, with_tools: bool) -> Iterator[Path]:
    with tempfile.TemporaryDirectory(prefix="baton-test-") as scratch:
        yield install_project(sources, Path(scratch), with_tools)
