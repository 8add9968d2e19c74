"""Reads and runs the session.txt of a release: shell lines, with their exit codes and the shape of their output.

The lines run one after the other in the folder of a cluster of two managers, which BATON_MANAGER names.
"""
import json
import os
import re
import signal
import socket
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

from tests.harness.cluster import Cluster
from tests.harness.paths import BIN
from tests.harness.watched import check_log

PROGRAMS = ("baton", "baton-center", "baton-manager")
# Abbreviations used in the command lines.
GENERAL = {"G": "--manager $BATON_MANAGER --timeout 20s -v", "G2": "--manager $BATON_MANAGER -v"}
GENERAL["S2"] = "--manager $(cat secured) --tls-dir trust --secret-file secret -v"
GENERAL["S"] = GENERAL["S2"] + " --timeout 20s"


def session(release: Path) -> list[tuple[int, str, str]]:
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


def run_session(release: Path) -> Iterator[subprocess.CompletedProcess[str]]:
    """Runs the lines. What they leave in the background ends after the last one."""
    with Cluster(managers=2) as cluster, socket.socket() as nobody, ExitStack() as background:
        nobody.bind(("127.0.0.1", 0))  # and does not listen: refused
        environment = {**os.environ, "PATH": f"{BIN}:{os.environ['PATH']}", "BATON_MANAGER": cluster.addresses(),
                       "CENTER": cluster.center.address, "NOBODY": f"127.0.0.1:{nobody.getsockname()[1]}"}
        for _, line, _ in session(release):
            shell = subprocess.Popen(["bash", "-c", line], cwd=cluster.folder, env=environment, text=True, process_group=0,
                                     stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
            background.callback(end_group, shell.pid)
            out, err = shell.communicate(timeout=100)
            check_log(line, err)
            yield subprocess.CompletedProcess(line, shell.returncode, out, err)
        for log in cluster.folder.glob("*.err"):
            check_log(log.name, log.read_text())
