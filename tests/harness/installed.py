"""Installs the client library and finds it from a separate CMake project, as a user would."""
import subprocess
import sys
from pathlib import Path

from tests.integration.cases import skip_part

GCC = Path("/usr/bin/g++")


def run(*command: object, timeout: float = 240) -> str:
    """Runs a command and returns its stdout. Ends the test on failure."""
    done = subprocess.run([str(part) for part in command], capture_output=True, text=True, timeout=timeout, check=False)
    if done.returncode != 0:
        sys.exit(f"{' '.join(map(str, command))}: exit {done.returncode}\n{done.stdout[-3000:]}\n{done.stderr[-3000:]}")
    return done.stdout


def install(build: str, prefix: Path) -> None:
    run("cmake", "--install", build, "--prefix", prefix, "--component", "client")


def compilers(compiler: str, sanitizers: str) -> list[str]:
    """Returns the compilers to test, including Debian's g++ unless the library is sanitized."""
    if not sanitizers and GCC.exists():
        return [compiler, str(GCC)]
    skip_part("the program built with g++ needs a library without sanitizers" if sanitizers else f"no {GCC}")
    return [compiler]


def build_program(source: str | Path, folder: Path, prefix: Path, compiler: str, sanitizers: str) -> None:
    flags = f"-fsanitize={sanitizers}" if sanitizers else ""
    run("cmake", "-S", source, "-B", folder, f"-DCMAKE_PREFIX_PATH={prefix}", f"-DCMAKE_CXX_COMPILER={compiler}",
        f"-DCMAKE_CXX_FLAGS=-Wall -Wextra -Werror {flags}")
    run("cmake", "--build", folder)
