"""Installs the client library and finds it from a separate CMake project, as a user would."""
import shutil
import subprocess
from pathlib import Path
from typing import Any

from tests.harness.paths import BUILD

GCC = Path(shutil.which("g++-16") or shutil.which("g++") or "/usr/bin/g++")
# Lets a program find the C++ library that the build has brought along.
RPATH = f"-Wl,-rpath,{BUILD.resolve()}/lib/baton"


def run(*command: object, timeout: float = 240, **options: Any) -> str:
    """Runs a command, which must succeed, and returns its stdout."""
    done = subprocess.run([str(part) for part in command], capture_output=True, text=True, timeout=timeout, check=False, **options)
    assert done.returncode == 0, f"{' '.join(map(str, command))}: exit {done.returncode}\n{done.stdout[-3000:]}\n{done.stderr[-3000:]}"
    return done.stdout


def install(build: str | Path, prefix: Path) -> None:
    run("cmake", "--install", build, "--prefix", prefix, "--component", "client")


def gcc_folder() -> Path:
    """Returns the folder with GCC's own headers and libraries."""
    return Path(run(GCC, "-print-libgcc-file-name").strip()).resolve().parent


def library_flags(compiler: str | Path) -> list[str]:
    """Makes clang use the C++ library of GCC, as cmake/clang.cmake does."""
    return [f"--gcc-install-dir={gcc_folder()}"] if "clang" in Path(compiler).name else []


def compiler_options(compiler: str | Path, *flags: str) -> list[str]:
    """Returns CMake's options for a project that uses Baton."""
    return [f"-DCMAKE_CXX_COMPILER={compiler}", f"-DCMAKE_CXX_FLAGS={' '.join([*library_flags(compiler), *flags])}",
            f"-DCMAKE_EXE_LINKER_FLAGS={RPATH}"]


def build_program(source: str | Path, folder: Path, prefix: Path, compiler: str, sanitizers: str) -> None:
    flags = f"-fsanitize={sanitizers}" if sanitizers else ""
    run("cmake", "-S", source, "-B", folder, f"-DCMAKE_PREFIX_PATH={prefix}", *compiler_options(compiler, "-Wall -Wextra -Werror", flags))
    run("cmake", "--build", folder)
