"""Installs the client library and finds it from a separate CMake project, as a user would."""
import shutil
import subprocess
from pathlib import Path
from typing import Any

GCC = Path(shutil.which("g++-16") or shutil.which("g++") or "/usr/bin/g++")


def run(*command: object, timeout: float = 240, **options: Any) -> str:
    """Runs a command, which must succeed, and returns its stdout."""
    done = subprocess.run([str(part) for part in command], capture_output=True, text=True, timeout=timeout, check=False, **options)
    assert done.returncode == 0, f"{' '.join(map(str, command))}: exit {done.returncode}\n{done.stdout[-3000:]}\n{done.stderr[-3000:]}"
    return done.stdout


def install(build: str | Path, prefix: Path) -> None:
    run("cmake", "--install", build, "--prefix", prefix, "--component", "client")


def build_program(source: str | Path, folder: Path, prefix: Path, compiler: str, sanitizers: str) -> None:
    flags = f"-fsanitize={sanitizers}" if sanitizers else ""
    run("cmake", "-S", source, "-B", folder, f"-DCMAKE_PREFIX_PATH={prefix}", f"-DCMAKE_CXX_COMPILER={compiler}",
        f"-DCMAKE_CXX_FLAGS=-Wall -Wextra -Werror {flags}")
    run("cmake", "--build", folder)
