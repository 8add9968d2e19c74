#!/usr/bin/python3
"""The command lines of a release are still accepted, give the same exit codes, and print the same keys and columns.

Usage: command_line_test.py VERSION [case ...]. In that release's folder, flags.txt has the commands and their flags, and
session.txt lines of a shell that use those that were new. They run one after the other in a folder of a cluster of two
managers, which BATON_MANAGER names.
"""
import json
import os
import re
import signal
import socket
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
from tests.harness.cluster import Cluster
from tests.harness.paths import BIN
from tests.harness.watched import check_log
from tests.integration.cases import run_cases
from tests.integration.shell.command_tree import Command

RELEASE = HERE / f"command_line_{sys.argv.pop(1).replace('.', '_')}"
PROGRAMS = ("baton", "baton-center", "baton-manager")
# Abbreviations used in the command lines.
GENERAL = {"G": "--manager $BATON_MANAGER --timeout 20s -v", "G2": "--manager $BATON_MANAGER -v"}
GENERAL["S2"] = "--manager $(cat secured) --tls-dir trust --secret-file secret -v"
GENERAL["S"] = GENERAL["S2"] + " --timeout 20s"


def flags() -> dict[str, list[list[str]]]:
    """The names of each flag, by command."""
    lines = [line.split(":") for line in (RELEASE / "flags.txt").read_text().splitlines()]
    return {command: [names.split(",") for names in options.split()] for command, options in lines}


def session(release: Path = RELEASE) -> list[tuple[int, str, str]]:
    """The exit code, the command and what it printed, of each line."""
    text = re.sub(r"\$([GS]2?)\b", lambda short: GENERAL[short.group(1)], (release / "session.txt").read_text())
    return [(int(code), command, said) for code, command, said in re.findall(r"^(\d+) (.*)(?:\n> (.*))?", text, re.MULTILINE)]


def keys_of(value: Any, path: str) -> Iterator[str]:
    """Every key, and unless its value is null or an empty list, also with its type."""
    if isinstance(value, dict):
        for key, inner in value.items():
            yield f"{path}.{key}".lstrip(".")
            yield from keys_of(inner, f"{path}.{key}".lstrip("."))
    elif isinstance(value, list):
        for inner in value:
            yield from keys_of(inner, path + "[]")
    elif value is not None:
        yield f"{path}:" + {str: "text", bool: "bool"}.get(type(value), "number")


def printed(output: str) -> list[str]:
    """The columns of a table with their places, or the keys of a document or of lines of JSON. Nothing of other text."""
    if header := re.match(r"[A-Z][A-Z_%]*(  +[A-Z_%]+)+\n", output):
        return [f"{place}={column}" for place, column in enumerate(header[0].split(), 1)]
    for documents in ([output], output.splitlines()):
        with suppress(json.JSONDecodeError):
            return list(dict.fromkeys(key for document in documents for key in keys_of(json.loads(document), "")))
    return []


def end_group(leader: int) -> None:
    with suppress(ProcessLookupError):
        os.killpg(leader, signal.SIGKILL)


def run_session() -> Iterator[subprocess.CompletedProcess[str]]:
    """Runs the lines. What they leave in the background ends after the last one."""
    with Cluster(managers=2) as cluster, socket.socket() as nobody, ExitStack() as background:
        nobody.bind(("127.0.0.1", 0))  # and does not listen: refused
        environment = {**os.environ, "PATH": f"{BIN}:{os.environ['PATH']}", "BATON_MANAGER": cluster.addresses(),
                       "CENTER": cluster.center.address, "NOBODY": f"127.0.0.1:{nobody.getsockname()[1]}"}
        for _, line, _ in session():
            shell = subprocess.Popen(["bash", "-c", line], cwd=cluster.folder, env=environment, text=True, process_group=0,
                                     stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
            background.callback(end_group, shell.pid)
            out, err = shell.communicate(timeout=100)
            check_log(line, err)
            yield subprocess.CompletedProcess(line, shell.returncode, out, err)
        for log in cluster.folder.glob("*.err"):
            check_log(log.name, log.read_text())


def every_command_and_flag_is_there() -> None:
    today = {str(command): set(command.flags) for program in PROGRAMS for command in Command(BIN / program, [program]).all()}
    for command, options in flags().items():
        assert command in today, f"{command} is gone"
        missing = {name for names in options for name in names} - today[command]
        assert not missing, f"{command} has no {missing}"


def every_line_ends_as_it_did() -> None:
    wrong = []
    for (code, line, said), done in zip(session(), run_session(), strict=True):
        if done.returncode != code:
            wrong.append(f"{done.returncode} instead of {code}: {line}\n{done.stdout[-500:]}{done.stderr[-500:]}")
        elif missing := set(said.split()) - set(printed(done.stdout)):
            wrong.append(f"no {missing}: {line}\n{done.stdout[-500:]}")
    assert not wrong, "\n".join(wrong)


def the_lines_use_every_flag() -> None:
    lines = [line for release in HERE.glob("command_line_[0-9]*") if release <= RELEASE for _, line, _ in session(release)]
    for command, options in flags().items():
        if command in PROGRAMS:
            continue  # the daemons' are those of tests/integration/cluster.py, and of the configuration that it tries
        words = {word for line in lines if f"{command} " in line for word in line.split()}
        missing = [names for names in options if not words & set(names)]
        assert not missing, f"{command}: no line has {missing}"


if __name__ == "__main__":
    run_cases([every_command_and_flag_is_there, the_lines_use_every_flag, every_line_ends_as_it_did])
