"""Completion and manual pages as a user gets them: installed, complete, valid, and run by real shells."""
import functools
import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

import pytest

from tests.harness.paths import BIN, BUILD
from tests.integration.shell.command_tree import Command

HERE = Path(__file__).resolve().parent
PROGRAMS = {"baton": 1, "baton-center": 8, "baton-manager": 8}
SECTIONS = ["NAME", "SYNOPSIS", "DESCRIPTION", "OPTIONS", "EXAMPLES", "EXIT STATUS", "ENVIRONMENT", "SEE ALSO"]


def run(*command, **options):
    return subprocess.run([str(part) for part in command], capture_output=True, text=True, timeout=60, check=False, **options)


def require(program):
    if not shutil.which(program):
        pytest.skip(f"{program} is not installed")


@pytest.fixture(scope="module")
def prefix():
    with tempfile.TemporaryDirectory(prefix="baton-shell-") as folder:
        subprocess.run(["cmake", "--install", BUILD, "--prefix", folder, "--component", "shell"], timeout=60, check=True)
        yield Path(folder)


@functools.cache
def trees():
    return [Command(BIN / program, [program]) for program in PROGRAMS]


def pages(prefix):
    return sorted((prefix / "share/man").glob("man*/*"))


def page_of(prefix, command):
    """Returns the manual page for a command: its own or its parent's."""
    section = PROGRAMS[command.words[0]]
    return (prefix / f"share/man/man{section}" / f"{'-'.join(command.words[:2])}.{section}").read_text()


def part_of(command, page):
    """Returns the page's section on a subcommand, or the whole page for other commands."""
    if len(command.words) < 3:
        return page
    title = f'.SS "{" ".join(command.words)}"'.replace("-", "\\-")
    assert title in page, f"{command} has no part in its page"
    return re.split(r"^\.S[SH]", page.split(title)[1], maxsplit=1, flags=re.MULTILINE)[0]


def bash(prefix, *words, folder=None, script=None):
    """What bash offers for the last of the words."""
    script = script or prefix / "share/bash-completion/completions" / words[0]
    done = run("bash", "--norc", HERE / "complete.bash", script, *words, cwd=folder)
    assert (done.returncode, done.stderr) == (0, "")
    return done.stdout.split("\n")[:-1]


def test_the_install_brings_pages_and_completions(prefix):
    for program, section in PROGRAMS.items():
        for path in (f"man/man{section}/{program}.{section}", f"bash-completion/completions/{program}",
                     f"zsh/site-functions/_{program}", f"fish/vendor_completions.d/{program}.fish"):
            assert (prefix / "share" / path).stat().st_size > 100, path
    for word in ("produce", "consume", "task", "queue"):
        assert (prefix / f"share/man/man1/baton-{word}.1").is_file(), word


def test_every_verb_and_flag_has_its_place_in_a_page(prefix):
    for program in trees():
        assert program.flags, program
        for command in program.all():
            text = part_of(command, page_of(prefix, command))
            for flag in command.flags:
                shown = "\\fB" + flag.replace("-", "\\-") + "\\fR"
                assert shown in text, f"{command} {flag} is not in its page"
    overview = page_of(prefix, Command(BIN / "baton", ["baton"]))
    for verb in trees()[0].verbs:
        assert f"\\fBbaton\\-{verb.words[1]}\\fR(1)" in overview, f"{verb} is not in baton.1"


def test_every_verb_and_flag_is_completed(prefix):
    for program in trees():
        for command in program.all():
            assert sorted(bash(prefix, *command.words, "-")) == sorted(command.flags)
            if command.verbs:
                assert sorted(bash(prefix, *command.words, "")) == sorted(verb.words[-1] for verb in command.verbs)
            for shell, path in (("zsh", "zsh/site-functions/_{}"), ("fish", "fish/vendor_completions.d/{}.fish")):
                script = (prefix / "share" / path.format(program)).read_text()
                for flag in command.flags:
                    wanted = f"'{flag}:" if shell == "zsh" else f" -l {flag[2:]} " if flag[1] == "-" else f" -s {flag[1:]} "
                    place = f"    '{command}')" if shell == "zsh" else f"_at {command}'"
                    assert any(wanted in part.split("\n    '")[0] if shell == "zsh" else wanted in part.split("\n")[0]
                               for part in script.split(place)[1:]), f"{shell}: {command} {flag}"


def test_the_comparison_notices_what_is_missing(prefix):
    command = Command(BIN / "baton", ["baton", "task", "ls"])
    page = page_of(prefix, command)
    assert "\\fB\\-\\-state\\fR" in part_of(command, page)
    show = Command(BIN / "baton", ["baton", "task", "show"])
    assert "\\fB\\-\\-state\\fR" not in part_of(show, page), "a part of a page is not cut at its end"
    assert {"--state", "-q", "--queue", "--help"} <= set(command.flags), command.flags
    assert "--state" not in show.flags, show.flags


def test_help_gives_ranges_defaults_and_conflicts_in_words():
    text = " ".join(Command(BIN / "baton-center", ["baton-center"]).help.split())
    for words in ("--tls-min 1.2|1.3 ", "(1 to 1000000; default 4096; needs --http)", "(required)"):
        assert words in text and "UINT" not in text, text
    assert "(not with --at)" in " ".join(Command(BIN / "baton", ["baton", "produce"]).help.split())


def test_bash_completes_verbs_flags_and_values(prefix):
    assert bash(prefix, "baton", "ta") == ["task"]
    assert bash(prefix, "baton", "task", "sh") == ["show"]
    assert bash(prefix, "baton", "consume", "--pi") == ["--pick"]
    assert bash(prefix, "baton", "consume", "--pick", "") == ["round-robin", "random"]
    assert bash(prefix, "baton", "consume", "--pick=ra") == ["random"]
    assert bash(prefix, "baton", "consume", "--pick=") == ["round-robin", "random"]
    states = bash(prefix, "baton", "task", "ls", "--state", "")
    assert {"ready", "delayed", "claimed", "dead", "quarantined"} <= set(states), states
    assert bash(prefix, "baton", "task", "ls", "--state", "cl") == ["claimed"]
    assert bash(prefix, "baton", "task", "ls", "-o", "") == ["table", "json", "jsonl"]
    assert bash(prefix, "baton", "consume", "-o", "") == ["table", "jsonl"]
    assert bash(prefix, "baton", "completion", "z") == ["zsh"]
    assert bash(prefix, "baton", "bench", "s") == ["single"]
    assert bash(prefix, "baton-center", "--log-level", "w") == ["warn"]


def test_bash_knows_where_it_is_whatever_stands_between(prefix):
    assert bash(prefix, "baton", "--manager", "task", "qu") == ["queue"]
    assert bash(prefix, "baton", "--manager", "127.0.0.1:7101", "task", "sh") == ["show"]
    assert bash(prefix, "baton", "--manager=127.0.0.1:7101,h:1", "task", "sh") == ["show"]
    assert bash(prefix, "baton", "-o", "json", "task", "sh") == ["show"]
    assert bash(prefix, "baton", "-v", "task", "ls", "-q", "show", "--li") == ["--limit"]
    assert bash(prefix, "baton", "task", "show", "123", "--ver") == ["--verbose"]
    assert bash(prefix, "baton", "nonsense", "") == bash(prefix, "baton", "")


def test_bash_offers_files_only_where_one_is_wanted(prefix):
    with tempfile.TemporaryDirectory() as folder:
        (Path(folder) / "a file").touch()
        (Path(folder) / "a folder").mkdir()
        both = ["a file", "a folder"]
        assert sorted(bash(prefix, "baton", "produce", "a", folder=folder)) == both
        assert sorted(bash(prefix, "baton", "produce", "a file", "a", folder=folder)) == both
        assert sorted(bash(prefix, "baton", "produce", "-q", "x", "--", "a", folder=folder)) == both
        assert sorted(bash(prefix, "baton", "bench", "--history", "a", folder=folder)) == both
        for words in (["baton", "fsck", "--data"], ["baton", "dev", "--data"], ["baton-center", "--data"]):
            assert bash(prefix, *words, "a", folder=folder) == ["a folder"]
        assert sorted(bash(prefix, "baton-manager", "--config", "a", folder=folder)) == both
        for words in (["baton", "task", "show"], ["baton", "consume"], ["baton", "consume", "-q"], ["baton", "queue", "ls"]):
            assert bash(prefix, *words, "a", folder=folder) == []
        assert sorted(bash(prefix, "baton", "fence", "a", folder=folder)) == both
        assert bash(prefix, "baton", "fence", "fence", "a", folder=folder) == []  # the token
        assert sorted(bash(prefix, "baton", "fence", "fence", "--", "cat", "a", folder=folder)) == both
    for words in (["consume", "--exec"], ["fence", "fence", "--"], ["fence", "--wait", "1s", "fence", "7", "--"]):
        assert "cat" in bash(prefix, "baton", *words, "ca"), words
    assert bash(prefix, "baton", "fence", "fence", "--", "cat", "--wa") == []  # a flag of cat


def test_the_program_prints_what_is_installed(prefix):
    for shell, path in (("bash", "bash-completion/completions/baton"), ("zsh", "zsh/site-functions/_baton"),
                        ("fish", "fish/vendor_completions.d/baton.fish")):
        done = run(BIN / "baton", "completion", shell)
        assert (done.returncode, done.stderr) == (0, "")
        assert done.stdout == (prefix / "share" / path).read_text()
    for words in (["completion"], ["completion", "tcsh"]):
        done = run(BIN / "baton", *words)
        assert (done.returncode, done.stdout) == (2, "")
        assert done.stderr.startswith("error: "), done.stderr
    for program in PROGRAMS:
        assert run(BIN / program, "--shell-files", "/dev/null/nowhere").returncode == 2


def test_a_build_is_sourced_by_bash():
    done = run("bash", "--norc", "-c", 'source <("$0" completion bash); complete -p baton', BIN / "baton")
    assert (done.returncode, done.stdout, done.stderr) == (0, "complete -F _baton baton\n", "")


@pytest.mark.parametrize("shell", ["bash", "zsh", "fish"])
def test_other_shells_accept_their_scripts(prefix, shell):
    require(shell)
    pattern = {"bash": "bash-completion/completions/*", "zsh": "zsh/site-functions/*", "fish": "fish/vendor_completions.d/*"}[shell]
    for script in sorted((prefix / "share").glob(pattern)):
        done = run(shell, "-n", script)
        assert (script.name, done.returncode, done.stderr) == (script.name, 0, "")


def test_fish_completes_verbs_flags_and_values(prefix):
    require("fish")
    script = prefix / "share/fish/vendor_completions.d/baton.fish"

    def fish(line):
        environment = {**os.environ, "HOME": str(prefix), "XDG_CONFIG_HOME": str(prefix)}
        done = run("fish", "--no-config", "-c", f"source {script}; complete -C '{line}'", env=environment)
        assert (done.returncode, done.stderr) == (0, "")
        return [answer.split("\t")[0] for answer in done.stdout.splitlines()]

    assert fish("baton ta") == ["task"]
    assert fish("baton -o json task sh") == ["show"]
    assert fish("baton consume --pi") == ["--pick"]
    assert sorted(fish("baton consume --pick r")) == ["random", "round-robin"]
    assert fish("baton task ls --state cl") == ["claimed"]
    assert fish("baton completion z") == ["zsh"]
    assert fish("baton task show x") == []


def test_zsh_completes_verbs_flags_and_values(prefix):
    require("zsh")
    script = prefix / "share/zsh/site-functions/_baton"

    def zsh(*words):
        # Stub out the completion system, which needs a terminal.
        stand_ins = ("compdef() { }; compset() { }; _message() { }; _files() { print FILES; };\n"
                     "compadd() { print -l -- ${(P)2}; };\n"
                     "_describe() { print -l -- ${${(P)@[-1]}%%:*}; };\n")
        quoted = " ".join(f"'{word}'" for word in words)
        done = run("zsh", "-f", "-c", f"{stand_ins}source {script}; words=({quoted}); CURRENT={len(words)}; _baton")
        assert (done.returncode, done.stderr) == (0, "")
        return done.stdout.split()

    assert {"task", "produce"} <= set(zsh("baton", "ta"))
    assert {"show", "ls"} <= set(zsh("baton", "-o", "json", "task", ""))
    assert "--pick" in zsh("baton", "consume", "--pi")
    assert zsh("baton", "consume", "--pick", "") == ["round-robin", "random"]
    assert zsh("baton", "consume", "--pick=r") == ["round-robin", "random"]
    assert "claimed" in zsh("baton", "task", "ls", "--state", "")
    assert zsh("baton", "produce", "") == ["FILES"]
    assert zsh("baton", "task", "show", "") == []


def test_pages_are_valid_roff_with_every_section(prefix):
    for page in pages(prefix):
        text = page.read_text()
        assert text.isascii(), page
        assert re.findall(r'^\.SH "?([A-Z ]+?)"?$', text, re.MULTILINE) == [s for s in (
            SECTIONS[:3] + ["COMMANDS"] + SECTIONS[3:] if page.name == "baton.1" else SECTIONS)]
        assert re.search(r"^\.EX\n.+\n\.EE", text, re.MULTILINE | re.DOTALL), f"{page}: no example"


@pytest.mark.parametrize("command", ["groff -man -ww -Tutf8 -z", "man --warnings -l", "mandoc -Tlint -Wwarning"])
def test_formatters_accept_the_pages(prefix, command):
    checker = command.split()
    require(checker[0])
    for page in pages(prefix):
        done = run(*checker, page, env={**os.environ, "MAN_KEEP_FORMATTING": "", "MANPAGER": "cat"})
        # A page has no date, so that two builds of one commit are the same.
        said = [line for line in (done.stdout if checker[0] == "mandoc" else done.stderr).splitlines()
                if "missing date" not in line]
        assert (page.name, said) == (page.name, [])


def test_every_variable_that_a_page_names_is_explained(prefix):
    for page in pages(prefix):
        body, environment = page.read_text().split(".SH ENVIRONMENT")
        for name in set(re.findall(r"BATON_[A-Z_]+", body)):
            assert f"\\fB{name}\\fR" in environment, f"{page.name}: {name}"
    assert "BATON_MANAGER" in page_of(prefix, Command(BIN / "baton", ["baton", "produce"])).split(".SH ENVIRONMENT")[1]


def test_help_hides_what_only_a_build_needs(prefix):
    for program in trees():
        assert "--shell-files" not in program.help, program
        assert all("shell-files" not in page.read_text() for page in pages(prefix))
