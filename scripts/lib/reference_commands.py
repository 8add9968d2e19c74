"""The usage, flags and examples of every command and daemon, for scripts/dev reference.

They are read from the manual pages that the programs write, which depend on nothing but the parser."""
import os
import re
import subprocess
import tempfile
import textwrap
from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

from scripts.lib.task_option_table import task_options

ROFF = {r"\-": "-", r"\(aq": "'", r"\(dq": '"', r"\(ga": "`", r"\(ha": "^", r"\(ti": "~", r"\e": "\\"}
DEFAULT = re.compile(r" Default: (\S+)\.| \(default:? ([^()]+)\)|; (?:by default|default:) (.+)(?=\.$)")
# What is code already, or should be: a flag, a variable, JSON, or a word with a sign that Markdown might interpret.
CODE = re.compile(r"`[^`]*`|\{.*?\}|(?<![\w-])--?[a-z][\w-]*|[\w:/]*[_*$~][\w*/-]*(?:\.\w+)?")
CONNECTION_FLAGS = ["--manager", "--tls-dir", "--secret-file", "--verbose"]


class Flag(NamedTuple):
    usage: str
    default: str
    help: str


class Command(NamedTuple):
    usage: str
    summary: str
    flags: dict[str, Flag]  # by their first long name
    examples: list[str]


def flags_in(text: str) -> dict[str, Flag]:
    flags = {}
    for usage, sentences in re.findall(r"^\.TP\n(.*)\n(.*)", text, re.M):
        default = DEFAULT.search(sentences)
        name = (re.findall(r"--[\w-]+", usage) or usage.split())[0]
        if name != "--help":
            flags[name] = Flag(usage, "".join(default.groups("")) if default else "", DEFAULT.sub("", sentences))
    return flags


def commands_in(page: Path) -> dict[str, Command]:
    """The command of a manual page and its verbs. The usage is empty for a command that needs a verb."""
    text = re.sub(r"\\(f.|\(..|.)", lambda escape: ROFF.get(escape[0], ""), page.read_text())
    parts = dict(part.split("\n", 1) for part in text.split("\n.SH ")[1:])
    own_name = page.stem.replace("-", " ") if page.suffix == ".1" else page.stem
    commands = {}
    for part in f'{own_name}"\n{parts["DESCRIPTION"]}\n{parts["OPTIONS"]}'.split('\n.SS "'):
        name, body = part.split('"\n', 1)
        usage = "".join(re.findall(rf"^{name} [-\[].*", parts["SYNOPSIS"], re.M))
        commands[name] = Command(usage, body.splitlines()[0], flags_in(body), [])
    for example in parts["EXAMPLES"].splitlines()[1:-1]:
        last_in_pipeline = max(commands, key=lambda name: (example.rfind(name), len(name)))
        commands[last_in_pipeline].examples.append(re.sub(r"(?<=  )(?=\S)", "# ", example, count=1))
    return commands


def all_commands() -> dict[str, Command]:
    with tempfile.TemporaryDirectory() as folder:
        for program in ("baton", "baton-center", "baton-manager"):
            subprocess.run([Path(os.environ["BATON_BIN"]) / program, "--shell-files", folder], check=True)
        return {name: command for page in sorted(Path(folder).glob("man/*/*")) for name, command in commands_in(page).items()}


def prose(text: str) -> str:
    marked = CODE.sub(lambda code: f"`{code[0].strip('`')}`", text)
    return marked[:1].upper() + marked[1:]


def alternatives(text: str) -> str:
    """Code for a table cell. No way to write | in it works both on GitHub and in Python-Markdown."""
    return " / ".join(f"`{part}`" for part in text.split("|"))


def value(text: str) -> str:
    return f"`{text}`" if text and " " not in text else prose(text)


def table(header: list[str], rows: Iterable[list[str]]) -> str:
    lines = [f"| {' | '.join(row)} |" for row in (header, ["---"] * len(header), *rows)]
    return "\n".join(lines) if lines[2:] else ""


def flag_table(flags: Iterable[Flag]) -> str:
    return table(["Argument", "Default", "Meaning"], ([alternatives(flag.usage), value(flag.default), prose(flag.help)] for flag in flags))


def described(command: Command, listed_elsewhere: Iterable[str]) -> str:
    flags = {name: flag for name, flag in command.flags.items() if name not in listed_elsewhere}
    common = []
    if "--secret-file" in flags:
        common.append("the [connection flags](../commands.md#common-flags)")
        flags = {name: flag for name, flag in flags.items() if name not in CONNECTION_FLAGS}
        if timeout := flags.pop("--timeout", None):
            common.append(f"`--timeout` (default `{timeout.default}`)")
    if output := flags.pop("--output", None):
        common.append(f"`-o {output.usage.split()[-1]}`")
    return "\n\n".join(filter(None, [
        textwrap.fill(prose(command.summary), 120, break_on_hyphens=False),
        f"```text\n{command.usage}\n```",
        flag_table(flags.values()),
        f"Accepts {', '.join(common)}." if common else "",
        "\n".join(["```sh", *command.examples, "```"]) if command.examples else ""]))


def settings_table(flags: dict[str, Flag]) -> str:
    rows = []
    for flag_name, flag in flags.items():
        name, form = flag_name[2:].replace("-", "_"), flag.usage.split()[-1]
        text = flag.help.split(" Cannot be combined")[0].removesuffix(".")
        meaning, _, limits = text.partition("; range: ")
        values = limits or {"N": "any number", "SIZE": "any size"}.get(form) or alternatives(form)
        rows.append([f"`{name}`", value(flag.default), prose(values), prose(meaning + ".")])
    return table(["Setting", "Default", "Values", "Meaning"], rows)


def options_table(flags: dict[str, Flag]) -> str:
    rows = []
    for option in task_options():
        flag = flags[option.flag] if option.key else Flag("", "", option.help + ".")
        rows.append([alternatives(flag.usage) if flag.usage else "", value(option.rest), value(option.name), value(flag.default),
                     str(option.level) if option.level > 1 else "", prose(flag.help)])
    return table(["Flag", "REST", "C++", "Default", "Level", "Meaning"], rows)


def shared_flags(one: Command, other: Command) -> dict[str, Flag]:
    return {name: flag for name, flag in one.flags.items() if other.flags.get(name) == flag}


def sections() -> dict[str, str]:
    commands = all_commands()
    common = commands.pop("baton").flags
    settings = {name: flag for name, flag in commands["baton queue set"].flags.items() if flag.default and name not in common}
    options = {name: flag for name, flag in commands["baton task retry"].flags.items()
               if name in commands["baton produce"].flags and name not in (*common, "--queue")}
    daemons = shared_flags(commands["baton-center"], commands["baton-manager"])
    elsewhere = {"baton queue set": settings, "baton produce": options, "baton task retry": options, "baton schedule set": options,
                 "baton-center": daemons, "baton-manager": daemons}
    index = [[f"[`{name}`](commands/{name.split()[1]}.md)", prose(re.split(r"\.(?: |$)", command.summary)[0])]
             for name, command in commands.items() if name.count(" ") == 1]
    return {name: described(command, elsewhere.get(name, {})) for name, command in commands.items() if command.usage} | {
        "list of commands": table(["Command", "Purpose"], index),
        "common flags": table(["Flag", "Meaning"], ([alternatives(flag.usage), prose(flag.help)] for flag in common.values())),
        "flags of both daemons": flag_table(daemons.values()),
        "queue settings": settings_table(settings),
        "task options": options_table(options)}
