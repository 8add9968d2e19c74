"""Records the flags, the output and the metrics of a release, once, with its own programs.

    BATON_BIN=<folder of the release's programs> /usr/bin/python3 -m tests.integration.releases.record VERSION

Write the lines of its session.txt first. This adds what they print.
"""
import re
import sys
from pathlib import Path

from tests.harness.paths import BIN
from tests.integration.releases.command_lines import PROGRAMS, printed, run_session, session
from tests.integration.releases.levels import folder_of
from tests.integration.releases.metric_series import series_by_daemon
from tests.integration.shell.command_tree import FLAG_LINE, Command


def flags() -> str:
    lines = []
    for command in (command for program in PROGRAMS for command in Command(BIN / program, [program]).all()):
        names = [found[1] for found in map(FLAG_LINE.match, command.help.splitlines()) if found]
        lines.append(" ".join([f"{command}:", *(name for name in names if name != "-h,--help" and name.split(",")[0] in command.flags)]))
    return "\n".join(lines) + "\n"


def session_with_output(release: Path) -> str:
    outputs = []
    for (code, _, _), done in zip(session(release), run_session(release), strict=True):
        assert done.returncode == code, done
        keys = printed(done.stdout)
        outputs.append(" ".join(key for key in keys if not any(re.match(re.escape(key) + r"[:.\[]", other) for other in keys)))
    return re.sub(r"^\d+ .*", lambda line: f"{line[0]}\n> {outputs.pop(0)}".removesuffix("\n> "),
                  (release / "session.txt").read_text(), flags=re.MULTILINE)


def main(version: str) -> None:
    release, metrics = folder_of("command_line", version), folder_of("metrics", version)
    files = {release / "session.txt": session_with_output(release), release / "flags.txt": flags()}
    files |= {metrics / f"{name}.txt": "\n".join(dict.fromkeys(lines)) + "\n" for name, lines in series_by_daemon().items()}
    metrics.mkdir()  # Fails for a release that is recorded already.
    for file, text in files.items():
        file.write_text(text)


main(*sys.argv[1:])
