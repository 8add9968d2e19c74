"""The command lines of a release are still accepted, give the same exit codes, and print the same keys and columns.

In a release's folder, flags.txt has the commands and their flags, and session.txt has shell lines that use the new ones.
"""
from pathlib import Path

import pytest

from tests.harness.paths import BIN
from tests.integration.releases.command_lines import PROGRAMS, printed, run_session, session
from tests.integration.releases.levels import VERSIONS, folder_of
from tests.integration.shell.command_tree import Command

FOLDERS = [folder_of("command_line", version) for version in VERSIONS]
pytestmark = pytest.mark.parametrize("release", FOLDERS, ids=VERSIONS)


def flags(release: Path) -> dict[str, list[list[str]]]:
    """The names of each flag, by command."""
    lines = [line.split(":") for line in (release / "flags.txt").read_text().splitlines()]
    return {command: [names.split(",") for names in options.split()] for command, options in lines}


def test_every_command_and_flag_is_there(release):
    today = {str(command): set(command.flags) for program in PROGRAMS for command in Command(BIN / program, [program]).all()}
    for command, options in flags(release).items():
        assert command in today, f"{command} is gone"
        missing = {name for names in options for name in names} - today[command]
        assert not missing, f"{command} has no {missing}"


def test_every_line_ends_as_it_did(release):
    wrong = []
    for (code, line, said), done in zip(session(release), run_session(release), strict=True):
        if done.returncode != code:
            wrong.append(f"{done.returncode} instead of {code}: {line}\n{done.stdout[-500:]}{done.stderr[-500:]}")
        elif missing := set(said.split()) - set(printed(done.stdout)):
            wrong.append(f"no {missing}: {line}\n{done.stdout[-500:]}")
    assert not wrong, "\n".join(wrong)


def test_the_lines_use_every_flag(release):
    lines = [line for earlier in FOLDERS if earlier <= release for _, line, _ in session(earlier)]
    for command, options in flags(release).items():
        if command in PROGRAMS:
            continue  # The harness and the tests of configuration use the daemons' flags.
        words = {word for line in lines if f"{command} " in line for word in line.split()}
        missing = [names for names in options if not words & set(names)]
        assert not missing, f"{command}: no line has {missing}"
