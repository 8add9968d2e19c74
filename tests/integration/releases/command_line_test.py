#!/usr/bin/python3
"""Command lines of 0.1.0 are still accepted and give the same exit codes.

command_line_0_1_0/flags.txt has the commands and their flags, session.txt lines of a shell that use all of them. They run
one after the other in a folder of a cluster of two managers, which BATON_MANAGER names.
"""
import os
import re
import socket
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent), str(HERE.parent / "shell")]
from command_tree import Command  # noqa: E402  (the paths must be set first)
from trio import BIN, Trio, run_cases  # noqa: E402

RELEASE = HERE / "command_line_0_1_0"
PROGRAMS = ("baton", "baton-center", "baton-manager")
# Abbreviations used in the command lines.
GENERAL = {"G": "--manager $BATON_MANAGER --timeout 20s -v", "G2": "--manager $BATON_MANAGER -v"}


def flags() -> dict[str, list[list[str]]]:
    """The names of each flag, by command."""
    lines = [line.split(":") for line in (RELEASE / "flags.txt").read_text().splitlines()]
    return {command: [names.split(",") for names in options.split()] for command, options in lines}


def session() -> list[tuple[int, str]]:
    lines = [line for line in (RELEASE / "session.txt").read_text().splitlines() if not line.startswith("#")]
    written_out = (re.sub(r"\$(G2?)\b", lambda short: GENERAL[short.group(1)], line) for line in lines)
    return [(int(code), command) for code, command in (line.split(" ", 1) for line in written_out)]


def every_command_and_flag_is_there() -> None:
    today = {str(command): set(command.flags) for program in PROGRAMS for command in Command(BIN / program, [program]).all()}
    for command, options in flags().items():
        assert command in today, f"{command} is gone"
        missing = {name for names in options for name in names} - today[command]
        assert not missing, f"{command} has no {missing}"


def every_line_ends_as_it_did() -> None:
    with Trio(managers=2) as trio, socket.socket() as nobody:
        nobody.bind(("127.0.0.1", 0))  # and does not listen: refused
        environment = {**os.environ, "PATH": f"{BIN}:{os.environ['PATH']}", "BATON_MANAGER": trio.addresses(),
                       "NOBODY": f"127.0.0.1:{nobody.getsockname()[1]}"}
        wrong = []
        for code, line in session():
            done = subprocess.run(["bash", "-c", line], cwd=trio.folder, env=environment, capture_output=True, text=True,
                                  stdin=subprocess.DEVNULL, timeout=100, check=False)
            if done.returncode != code:
                wrong.append(f"{done.returncode} instead of {code}: {line}\n{done.stdout[-500:]}{done.stderr[-500:]}")
        assert not wrong, "\n".join(wrong)


def the_lines_use_every_flag() -> None:
    lines = [line for _, line in session()]
    for command, options in flags().items():
        if command in PROGRAMS:
            continue  # the daemons' are those of tests/integration/trio.py, and of the configuration that it tries
        words = {word for line in lines if f"{command} " in line for word in line.split()}
        missing = [names for names in options if not words & set(names)]
        assert not missing, f"{command}: no line has {missing}"


run_cases([every_command_and_flag_is_there, the_lines_use_every_flag, every_line_ends_as_it_did])
